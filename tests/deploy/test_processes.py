"""The rendered chart as real processes, with the manual's certificates, values and commands."""
import re

from installation import NODE, InstallationTest
from sandbox import kill
from tools import ETCD, MANUAL, TEXT, Failed, example, platform_values, retry, run
from transaction import expect_rows, insert_at_agent


class ProcessTest(InstallationTest):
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
        self.install(*ETCD, *MANUAL)
        self.start_log_etcd()
        first, second = [self.pod("Deployment/assentd", name) for name in ("first", "second")]
        self.assertRaisesRegex(Failed, "there is no group", first.run)
        self.job("assentd-bootstrap", "CronJob").run()
        self.serve(first)
        self.apply_policy()
        self.commit()
        self.serve(second)
        kill(first.process)
        self.commit()

    def test_pod_settings_reach_the_processes(self) -> None:
        self.install_raft(values=platform_values())
        for pod in (self.pods["assentd-0"], self.agent, self.admin):
            self.assertEqual(pod.host.run("id", "-u"), "1000680000\n")
            self.assertEqual(pod.host.run("printenv", "NOTE"), TEXT + "\n")
            self.assertEqual(pod.host.run("cat", "/extra/note"), TEXT)
        for pod in (self.pods["assentd-0"], self.agent):
            self.assertEqual(pod.host.run(*pod.enter(pod.spec["containers"][1])), TEXT)
        self.assertEqual(self.job("assentd-backup", "CronJob").run(), TEXT)
        self.assertEqual(len(list(self.volume("assentd-backup").glob("*/*/backup"))), 1)

    def test_service_reaches_an_agent_with_a_database_down(self) -> None:
        values = example()
        resources = values["agents"]["orders"]["options"]["resource"]
        resources.append(resources[0] | {"name": "stock_pg",
                                         "url": "postgresql://assent@stock-db/stock"})
        self.host("stock-db")  # No server listens there.
        self.install(*MANUAL, values=values)
        self.bootstrap_raft()
        self.resolve(self.agent.host, "orders-agent.shop.svc")
        retry(lambda: insert_at_agent(self.client, "orders-agent.shop.svc", "orders_pg"))
        expect_rows(self.postgres, "orders", 1)
        *shell, script = self.agent.main["readinessProbe"]["exec"]["command"]
        self.agent.host.run(*shell, script)
        with self.assertRaisesRegex(Failed, "503"):  # As with an image of 0.4.0.
            self.agent.host.run(*shell, script.replace("readyz", "missing"))
