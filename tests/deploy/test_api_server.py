"""Installations and upgrades on a private kube-apiserver. No controller or kubelet runs."""
import json
from typing import Any

import yaml

from api_server import ApiServer
from sandbox import SandboxTest
from tools import (ETCD, Failed, block, example, platform_values, released_chart, released_values,
                   render, run)

RELEASED = ("b9a1a7c", "83dad9e")
RELEASE = "assent deploy/helm/assent -n assent"
UUID = example()["cluster"]["uuid"]


class ApiServerTest(SandboxTest):
    def setUp(self) -> None:
        super().setUp()
        self.api = ApiServer(self)
        self.sh = self.api.sh

    def get(self, kinds: str, field: str) -> dict[str, Any]:
        items = json.loads(self.sh(f"kubectl get {kinds} --all-namespaces -o json"))["items"]
        return {item["metadata"]["name"]: item["metadata"][field] for item in items}

    def policy_job(self) -> str:
        """Also asserts that there is no other Job."""
        [name] = self.get("jobs", "uid")
        self.assertRegex(name, "^assentd-policy-")
        return name

    def test_life_cycle(self) -> None:
        """The steps share one server, which is slow to start."""
        self.validate_optional_fields()
        self.validate_pod_settings()
        self.install_and_upgrade_raft()
        self.upgrade_released_chart()
        self.upgrade_released_manifests()
        self.adopt_manifests()

    def validate_optional_fields(self) -> None:
        settings = [f"{server}.{setting}" for server in ("coordinator", "agents.orders")
                    for setting in ("secretMounts={a.b,no}", "storage.className=fast",
                                    "secretEnv.X.name=no", "secretEnv.X.key=on",
                                    "podAnnotations.a=b", "scheduling.nodeSelector.disk=ssd")]
        for engine in (["engine=raft"], ETCD):
            objects = render(*settings, *engine, "httpApi=true", "ipv6=true", "forcePolicy=true",
                             "image.pullSecrets={registry}", "agents.orders.namespace=assent")
            self.sh("kubectl -n assent create --dry-run=server --validate=strict "
                    "--warnings-as-errors -f -", "\n".join(map(json.dumps, objects.values())))

    def validate_pod_settings(self) -> None:
        """The namespaces warn of any pod that the restricted profile would refuse."""
        for settings in (["backup.restoring=true"], ETCD):
            objects = render(*settings, "agents.orders.namespace=assent", values=platform_values())
            self.sh("kubectl -n assent create --dry-run=server --validate=strict "
                    "--warnings-as-errors -f -", "\n".join(map(json.dumps, objects.values())))
        objects = render("securityContext.allowPrivilegeEscalation=true")
        with self.assertRaisesRegex(Failed, "violate PodSecurity"):
            self.sh("kubectl -n assent create --dry-run=server --warnings-as-errors -f -",
                    json.dumps(objects["StatefulSet/assentd"]))

    def install_and_upgrade_raft(self) -> None:
        (self.dir / "values.yaml").write_text(block("cluster:"))
        self.assertIn("bootstraps itself", self.sh(block("helm install")))
        first = self.policy_job()
        self.assertNotIn("bootstrap", self.sh(f"helm upgrade {RELEASE}"))
        self.assertNotEqual(self.policy_job(), first)
        self.sh(f"helm upgrade {RELEASE} --reuse-values --set image.tag=next")
        for change in ("cluster.name=other", "cluster.uuid=other", ",".join(ETCD)):
            with self.assertRaisesRegex(Failed, "describe another cluster"):
                self.sh(f"helm upgrade {RELEASE} --reuse-values --set '{change}'")
        self.sh("helm rollback assent 1 -n assent")
        self.assertEqual(self.policy_job(), first)
        self.sh("helm uninstall assent -n assent")
        self.assertEqual(list(self.get("persistentvolumeclaims", "uid")), ["assentd-backup"])

    def upgrade_released_chart(self) -> None:
        old = released_chart(self.dir)
        (self.dir / "old.yaml").write_text(yaml.dump(released_values()))
        (self.dir / "platform.yaml").write_text(yaml.dump(platform_values()))
        workloads = "deployments,statefulsets"
        for engine in ("engine=raft", ",".join(ETCD)):
            settings = f"--set '{engine},image.tag=same'"
            self.sh(f"helm install assent {old} -n assent -f old.yaml {settings}")
            uids, generations = self.get(workloads, "uid"), self.get(workloads, "generation")
            generations["orders-agent"] += 1  # Its readiness probe has changed.
            for values in ("--reuse-values", f"-f old.yaml {settings}"):
                self.sh(f"helm upgrade {RELEASE} {values}")
                self.assertEqual(self.get(workloads, "generation"), generations, "pods restart")
            self.sh(f"helm upgrade {RELEASE} -f platform.yaml {settings}")
            self.assertEqual(self.get(workloads, "uid"), uids)
            self.sh("helm rollback assent 1 -n assent; helm uninstall assent -n assent")

    def upgrade_released_manifests(self) -> None:
        for commit in RELEASED:
            run("git", "archive", f"--prefix={commit}/", "-o", self.dir / "old.tar", commit,
                "deploy")
            self.sh("tar -xf old.tar")
        generations = []
        for folder in (f"{tree}/deploy/kubernetes" for tree in (*RELEASED, ".")):
            self.sh(f"""sed -i 's/change me.*/{UUID}/' {folder}/config.yaml
                sed -i -E 's/(newTag: "|image: "?assent:)[0-9.]+/\\1same/' {folder}/{{k,agent/}}*
                kubectl apply -k {folder}
                kubectl -n shop apply -f {folder}/agent/orders.yaml""")
            generations.append(self.get("deployments,statefulsets,jobs", "generation"))
            changed = {"orders-agent": 2} if folder.startswith("./") else {}  # Its probe.
            self.assertEqual(generations[0] | changed, generations[-1],
                             "the same image must restart no other pod")

    def adopt_manifests(self) -> None:
        before = self.get("deployments,statefulsets", "uid")
        self.sh("kubectl -n assent delete job assentd-bootstrap assentd-policy")
        install = f"helm install {RELEASE} --take-ownership"
        if not self.sh("helm version --short").startswith("v3"):
            install += " --force-conflicts"
        self.assertRaisesRegex(Failed, "ASSENT_ENGINE", self.sh, f"{install} -f values.yaml")
        self.sh(f"{install} -f deploy/helm/kustomize.yaml --set cluster.uuid={UUID}")
        self.sh(f"helm upgrade {RELEASE} --reuse-values --set image.tag=next")
        self.assertEqual(self.get("deployments,statefulsets", "uid"), before)
        self.policy_job()
        self.sh(block("--from=cronjob"))
        self.assertIn("assentd-bootstrap", self.get("jobs", "uid"))
