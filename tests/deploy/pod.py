"""Starts the containers of a rendered pod as processes, in place of the kubelet."""
import os
import re
import subprocess

from sandbox import SandboxTest
from tools import Object, retry


class Pod:
    """A Secret is the sandbox volume of that name. A new Pod has a new address."""

    def __init__(self, test: SandboxTest, objects: Object, workload: Object, name: str) -> None:
        self.test, self.objects, self.name = test, objects, name
        self.spec = workload["spec"]["template"]["spec"]
        [self.main] = self.spec["containers"]
        self.host = test.host()
        self.host.user = self.spec["securityContext"]["runAsUser"]
        self.image_mounts = self.host.mounts
        self.volumes = {claim["metadata"]["name"]: test.volume(f"claim-{name}")
                        for claim in workload["spec"].get("volumeClaimTemplates", [])}
        for volume in self.spec["volumes"]:
            path = test.volume(volume.get("secret", {}).get("secretName", name + volume["name"]))
            self.volumes[volume["name"]] = path
            if "configMap" in volume:
                for key, text in self.config(volume["configMap"]).items():
                    (path / key).write_text(text)
            if source := volume.get("secret") or volume.get("configMap"):
                for file in path.iterdir():
                    file.chmod(source.get("defaultMode", 0o644))
                    os.chown(file, 0, self.spec["securityContext"]["fsGroup"])

    def config(self, reference: Object) -> dict[str, str]:
        return dict(self.objects[f"ConfigMap/{reference['name']}"]["data"])

    def variable(self, entry: Object) -> str:
        if "value" in entry:
            return re.sub(r"\$\((\w+)\)", lambda match: self.host.env[match[1]], entry["value"])
        if secret := entry["valueFrom"].get("secretKeyRef"):
            return self.test.volume(secret["name"]).joinpath(secret["key"]).read_text()
        fields = {"metadata.name": self.name, "status.podIP": self.host.address}
        return fields[entry["valueFrom"]["fieldRef"]["fieldPath"]]

    def enter(self, container: Object) -> list[str]:
        """Gives the host the container's mounts and environment, and returns its command."""
        self.host.mounts, self.host.env = list(self.image_mounts), {}
        for mount in container["volumeMounts"]:
            self.host.mount(self.volumes[mount["name"]], mount["mountPath"],
                            writable=not mount.get("readOnly"))
        for source in container.get("envFrom", []):
            self.host.env |= self.config(source["configMapRef"])
        for entry in container.get("env", []):
            self.host.env[entry["name"]] = self.variable(entry)
        return [*container["command"], *container.get("args", [])]

    def start_init(self) -> None:
        [container] = self.spec["initContainers"]
        self.process: subprocess.Popen[bytes] = self.test.start(self.host, *self.enter(container))

    def start(self) -> None:
        if "initContainers" in self.spec:
            self.test.assertEqual(self.process.wait(120), 0)
        self.process = self.test.start(self.host, *self.enter(self.main))

    def run(self) -> str:
        return self.host.run(*self.enter(self.main))

    def wait_ready(self) -> None:
        for probe in ("startupProbe", "readinessProbe", "livenessProbe"):
            if probe in self.main:
                retry(lambda: self.host.run(*self.main[probe]["exec"]["command"]))
