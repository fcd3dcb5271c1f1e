"""The rendered chart as real processes, with the manual's certificates, values and commands."""
import re
import shutil

from pod import Pod
from sandbox import USER, SandboxTest, kill
from tools import ETCD, PAGE, Failed, block, only, render, retry, run
from transaction import expect_rows, insert

NODE = "/etc/assent/raft/node"
PASSWORD = "it's \"$(POD_IP)\" \\ #1"


class ProcessTest(SandboxTest):
    def install(self, *settings: str) -> None:
        self.objects = render("httpApi=true", *settings)
        self.pods: dict[str, Pod] = {}
        self.commits = 0
        self.create_secrets()
        self.postgres = self.host("orders-db")
        self.start_postgres(self.postgres, PASSWORD, "postgres", "--max_prepared_transactions=200")
        self.client = self.host()
        self.client.mount(self.dir / "certs", "/certs")
        self.admin = self.pod("StatefulSet/assentctl", "assentctl-0")
        self.admin.start()
        self.agent = self.pod("StatefulSet/orders-agent", "orders-agent-0")
        self.agent.start()

    def create_secrets(self) -> None:
        agent_host, node_hosts = re.findall(r"`(--host=\S+)`", PAGE)
        script = re.sub("certs node .*", rf"\g<0> {node_hosts}", block("certs init"))
        script = re.sub("certs agent .*", rf"\g<0> {agent_host}", script)
        run("bash", "-ec", script + f"""
            assentctl certs init etcd
            assentctl certs node etcd server --host etcd
            assentctl certs client etcd client
            chown -R {USER} certs etcd""", cwd=self.dir)
        (self.dir / "password").write_text(PASSWORD + "\n")
        for secret, flags in re.findall(r"generic (\S+) (.*)", block("create secret")):
            for key, file in re.findall(r"--from-file=(\S+)=(\S+)", flags):
                shutil.copy(self.dir / file.replace("etcd-", "etcd/"), self.volume(secret) / key)

    def pod(self, workload: str, name: str) -> Pod:
        self.pods[name] = Pod(self, self.objects, self.objects[workload], name)
        return self.pods[name]

    def raft_pod(self, ordinal: int, lose_volume: bool = False) -> Pod:
        name = f"assentd-{ordinal}"
        if name in self.pods:
            kill(self.pods[name].process)
        if lose_volume:
            self.volume(f"claim-{name}").rename(self.dir / f"lost-{name}")
        pod = self.pod("StatefulSet/assentd", name)
        service = self.objects["StatefulSet/assentd"]["spec"]["serviceName"]
        self.assertTrue(self.objects[f"Service/{service}"]["spec"]["publishNotReadyAddresses"])
        self.resolve(pod.host, f"{name}.{service}.assent.svc")
        pod.start_init()
        return pod

    def serve(self, *pods: Pod) -> None:
        """Starts coordinators, and routes the Service to the first."""
        self.resolve(pods[0].host, "assentd", "assentd.assent.svc")
        for pod in pods:
            pod.start()
        for pod in pods:
            pod.wait_ready()

    def apply_policy(self) -> None:
        retry(Pod(self, self.objects, only(self.objects, "Job"), "policy").run)
        with self.assertRaisesRegex(Failed, "access denied"):
            insert(self.client, "denied", "orders_pg", caller="prometheus")

    def commit(self) -> None:
        self.commits += 1
        self.agent.wait_ready()
        retry(lambda: insert(self.client, str(self.commits), "orders_pg"))
        expect_rows(self.postgres, "orders", self.commits)
        # A new cluster would have forgotten the first key.
        self.assertTrue(insert(self.client, "1", "orders_pg")["already_committed"])

    def exec_commands(self, containing: str) -> list[tuple[Pod, list[str]]]:
        lines = run("bash", "-ec", 'kubectl() { echo "$*"; }\n' + block(containing))
        return [(self.pods[name], words.split())
                for name, words in re.findall(r"exec (\S+) .*?-- (.*)", lines)]

    def install_raft(self) -> None:
        self.install()
        pods = [self.raft_pod(ordinal) for ordinal in range(3)]
        for pod, words in self.exec_commands("node bootstrap"):
            pod.host.run(*words)
        self.serve(*pods)
        self.apply_policy()
        self.commit()

    def assert_waits(self, pod: Pod) -> None:
        with self.assertRaisesRegex(Failed, "exit code 124"):
            pod.host.run("timeout", "4", *pod.spec["initContainers"][0]["command"])
        self.assertRaises(Failed, pod.host.run, *pod.main["command"])
        self.assertEqual(list(pod.volumes["data"].iterdir()), [])

    def test_raft_replaces_a_lost_volume_and_restarts(self) -> None:
        self.install_raft()
        with self.assertRaisesRegex(Failed, "already belongs to node 1"):
            self.pods["assentd-0"].host.run(NODE, "bootstrap")
        empty = self.raft_pod(1, lose_volume=True)
        self.assertRaisesRegex(Failed, "node-id", empty.host.run, NODE, "join", "four")
        self.assert_waits(empty)
        self.commit()
        for pod, words in self.exec_commands("node join"):
            retry(lambda: pod.host.run(*words))
            if pod is empty:
                pod.start()
        for ordinal in (2, 1, 0):
            pod = self.pods[f"assentd-{ordinal}"]
            retry(lambda: pod.host.run(*pod.main["lifecycle"]["preStop"]["exec"]["command"]))
            self.serve(self.raft_pod(ordinal))
        self.commit()
        retry(lambda: self.admin.host.run("assentctl", "status"))

    def test_raft_waits_for_a_restore_after_losing_all_volumes(self) -> None:
        self.install_raft()
        self.admin.host.run("assentctl", "backup", "/tmp/backup")
        first, second, _ = [self.raft_pod(ordinal, lose_volume=True) for ordinal in range(3)]
        self.assert_waits(first)
        run("cp", "-p", self.admin.volumes["tmp"] / "backup", first.volumes["data"])
        output = first.host.run(NODE, "restore", "/var/lib/assent/backup")
        [incarnation] = re.findall(r"incarnation is (\d+)", output)
        kill(self.agent.process)
        self.serve(first)
        second.host.run(NODE, "join", "2", incarnation)
        second.start()
        self.admin.host.run("assentctl", "member", "add", "2",
                            *(second.host.env[f"ASSENT_{key}ADDRESS"] for key in ("PEER_", "")))
        retry(lambda: self.admin.host.run("assentctl", "member", "promote", "2"))
        self.agent.main["env"].append({"name": "ASSENT_REPIN", "value": "true"})
        self.agent.start()
        self.commit()

    def test_etcd_needs_the_bootstrap_job(self) -> None:
        self.install(*ETCD)
        etcd = self.host("etcd")
        etcd.mount(self.dir / "etcd", "/tls")
        self.start_etcd(etcd, f"https://{etcd.address}:2379", "--client-cert-auth",
                        "--trusted-ca-file=/tls/ca.pem", "--cert-file=/tls/server.pem",
                        "--key-file=/tls/server.key")
        retry(lambda: etcd.run("curl", "--fail", "--cacert", "/tls/ca.pem", "--cert",
                               "/tls/client.pem", "--key", "/tls/client.key",
                               "https://etcd:2379/health"))
        first, second = [self.pod("Deployment/assentd", name) for name in ("first", "second")]
        self.assertRaisesRegex(Failed, "there is no group", first.run)
        Pod(self, self.objects, only(self.objects, "CronJob")["spec"]["jobTemplate"], "job").run()
        self.serve(first)
        self.apply_policy()
        self.commit()
        self.serve(second)
        kill(first.process)
        self.commit()
