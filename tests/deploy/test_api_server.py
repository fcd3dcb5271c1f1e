"""Installations and upgrades on a private kube-apiserver. No controller or kubelet runs."""
import json
import secrets
import shutil
from pathlib import Path
from typing import Any

from sandbox import USER, SandboxTest
from tools import ETCD, TOOLS, Failed, block, example, render, retry, run

RELEASED = ("b9a1a7c", "83dad9e")
RELEASE = "assent deploy/helm/assent -n assent"
UUID = example()["cluster"]["uuid"]


class ApiServerTest(SandboxTest):
    def setUp(self) -> None:
        super().setUp()
        self.server = self.host()
        self.start_etcd(self.server, "http://127.0.0.1:2379")
        files, token = self.volume("api"), secrets.token_hex()
        (files / "tokens").write_text(f"{token},test,test,system:masters\n")
        run("openssl", "genrsa", "-out", files / "key")
        shutil.chown(files / "key", USER)
        self.server.mount(files, "/api", writable=True)
        self.server.mount(Path(str(shutil.which("kube-apiserver", path=TOOLS))), "/kube-apiserver")
        self.start(self.server, "/kube-apiserver", "--etcd-servers=http://127.0.0.1:2379",
                   "--bind-address=127.0.0.1", f"--advertise-address={self.server.address}",
                   "--cert-dir=/api", "--token-auth-file=/api/tokens", "--authorization-mode=RBAC",
                   "--service-cluster-ip-range=198.51.100.0/24", "--service-account-issuer=test",
                   "--service-account-key-file=/api/key",
                   "--service-account-signing-key-file=/api/key")
        (self.dir / "kubeconfig").write_text(json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}],
            "users": [{"name": "test", "user": {"token": token}}],
            "clusters": [{"name": "test", "cluster": {
                "server": "https://127.0.0.1:6443",
                "certificate-authority": str(files / "apiserver.crt")}}]}))
        run("cp", "-r", "deploy", self.dir)
        retry(lambda: self.sh("kubectl get --raw /readyz"))
        for name in ("assent", "shop"):
            self.sh(f"kubectl create namespace {name}")
            self.sh(f"kubectl label namespace {name} pod-security.kubernetes.io/warn=restricted")

    def sh(self, script: str, stdin: str = "") -> str:
        return run(*self.server.network, "bash", "-ec", script, stdin=stdin, cwd=self.dir,
                   env={"KUBECONFIG": str(self.dir / "kubeconfig"), "HOME": str(self.dir)})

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
        self.install_and_upgrade_raft()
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

    def install_and_upgrade_raft(self) -> None:
        (self.dir / "values.yaml").write_text(block("cluster:"))
        self.assertIn("node bootstrap", self.sh(block("helm install")))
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
            self.assertEqual(generations[0], generations[-1], "the same image must restart no pod")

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
