"""Applying, checking, storing and restoring a policy."""
import re
import signal
import subprocess
import unittest
from concurrent.futures import ThreadPoolExecutor
from typing import Any, Dict, Set, Tuple

from assent_testkit.policies import Sections, certificate, policy, serial
from assent_testkit.programs import BIN, ENVIRONMENT
from assent_testkit.testbed import Daemon, Testbed, denied, hello, insert, retry, stored_in, unique
from assent_testkit.waiting import wait_until
from assent_testkit.wire import Refused


def save(bed: Testbed, text: str) -> str:
    (bed.directory / "policy.toml").write_text(text)
    return "policy.toml"


def start_and_expect_denial(node: Daemon) -> None:
    """Polls without a pause, to reach the node before it has read its log."""
    for name in ("stranger", "prometheus"):  # Issuing them would delay the first call.
        certificate(name)
    with ThreadPoolExecutor(1) as pool:
        answer = pool.submit(retry, lambda: node.call("stranger", "GetStatus"), pause=0)
        node.start()
        with denied():
            answer.result()


class Refusals(unittest.TestCase):
    bed: Testbed

    @classmethod
    def setUpClass(cls) -> None:
        cls.bed = cls.enterClassContext(Testbed(policy()))

    def tearDown(self) -> None:
        shown = self.bed.ctl_json("anna", "policy", "show")
        self.assertEqual((shown["version"], shown["text"]), (1, policy()))
        with denied():
            self.bed.begin("stranger")

    def test_malformed(self) -> None:
        bed, line = self.bed, policy().count("\n") + 2
        for wrong in ('wirte = ["bank_pg"]', 'write = "bank_pg"', "write = [bank_pg]",
                      'write = ["*_pg"]', "[wizard.merlin]", "[service.shop]"):
            with self.subTest(wrong):
                text = f"{policy()}[service.stranger]\n{wrong}\n"
                file, expected = save(bed, text), rf"policy\.toml:{line}: .+; .+"
                for command in (["apply", file], ["check", file, "--offline"]):
                    self.assertRegex(bed.ctl("root", "policy", *command, exits=[2]), expected)
                with self.assertRaisesRegex(Refused, f"INVALID_ARGUMENT: .*{expected}"):
                    bed.node.call("root", "ApplyPolicy", text=text, file_name=file)

    def test_no_admin(self) -> None:
        for text in (policy({"admin.root": None}), policy({"revoked": {"names": ["root"]}})):
            self.assertIn("lock out every admin", self.bed.ctl(
                "root", "policy", "apply", save(self.bed, text), "--force", exits=[2]))

    def expect_refusal(self, changes: Sections, named: str, *flags: str) -> None:
        with self.subTest(changes):
            file = save(self.bed, policy(changes))
            for command in ("check", "apply"):
                self.assertIn(named,
                              self.bed.ctl("root", "policy", command, file, *flags, exits=[1]))

    def test_lock_out(self) -> None:
        self.expect_refusal({"admin.root": None, "admin.other": {}}, "root", "--force")
        self.expect_refusal({"revoked": {"serials": [serial("root")]}}, "root", "--force")
        self.expect_refusal({"node.node1": None}, "node1")
        self.expect_refusal({"agent.agent-pg": None}, "agent-pg")
        self.expect_refusal({"agent.agent-pg": {"resources": ["bank_my"]}}, "bank_pg")

    def test_changes_that_need_force(self) -> None:
        cases: Tuple[Sections, ...] = (
            {"revoked": {"names": ["agent-pg"]}},
            {"revoked": {"names": ["ana"]}},
            {"service.shop": None, "service.store": {"identities": ["shop"]}})
        for changes in cases:
            self.expect_refusal(changes, "--force")
            self.bed.ctl("root", "policy", "check", save(self.bed, policy(changes)), "--force")

    def test_same_text_makes_no_version(self) -> None:
        reply = self.bed.ctl_json("root", "policy", "apply", save(self.bed, policy()))
        self.assertEqual((reply["version"], reply["changed"]), (1, False))


class Revocations(unittest.TestCase):
    def test_an_older_file_does_not_drop_one(self) -> None:
        bed = self.enterContext(Testbed(policy()))
        for revoked in ({"names": ["shop"]}, {"serials": [serial("shop")]}):
            bed.apply(policy({"revoked": revoked}))
            apply = ("root", "policy", "apply", save(bed, policy()))
            self.assertIn("would no longer be revoked", bed.ctl(*apply, exits=[1]))
            self.assertEqual(bed.ctl("anna", "policy", "show"), policy({"revoked": revoked}))
            bed.ctl(*apply, "--force")
            self.assertTrue(bed.begin("shop").gtrid)

    def test_a_new_one_that_cannot_be_verified_causes_a_warning(self) -> None:
        bed = self.enterContext(Testbed(tls=False))
        file = save(bed, policy({"revoked": {"names": ["ana", "shop"], "serials": ["41"]}},
                                "report"))
        for expected in (["name ana", "serial number 41"], []):
            done = subprocess.run(
                [BIN / "assentctl", "--endpoint", bed.addresses[0], "policy", "apply", file,
                 "--wait-ms", "60000"],
                cwd=bed.directory, env=ENVIRONMENT, text=True, capture_output=True, check=True)
            self.assertEqual(re.findall("has the revoked (.+);", done.stderr), expected)


class Adoption(unittest.TestCase):
    def test_from_no_policy_through_report_to_enforce(self) -> None:
        bed = self.enterContext(Testbed())

        def exceed_grants() -> None:
            begun, entry = bed.begin("shop"), unique()
            bed.open("shop", begun, "bank_my", insert(entry))
            bed.commit("shop", begun)
            self.assertEqual(stored_in(entry), ["bank_my"])
            bed.node.call("stranger", "ListActs")

        def reported() -> Set[Tuple[str, str, int]]:
            servers = bed.ctl_json("anna", "policy", "check", exits=[3])["servers"]
            return {(one["caller"], one["action"], one["count"])
                    for server in servers for one in server["denials"]}

        def apply(mode: str, version: int) -> None:
            bed.ctl("root", "policy", "apply", save(bed, policy(mode=mode)), "--reason", "adoption")
            expected: object = [(version, [])] * len(bed.servers)
            wait_until("all servers report the version", lambda: expected == [
                (server["version"], server["denials"])
                for server in bed.ctl_json("anna", "policy", "check", exits=[0, 3])["servers"]])
            bed.ctl("anna", "policy", "check")
            self.assertEqual(bed.ctl("anna", "policy", "show"), policy(mode=mode))

        def doctor_advises() -> bool:
            return any("access policy" in line and not line.strip().startswith("ok")
                       for line in bed.ctl("anna", "doctor").splitlines())

        exceed_grants()
        self.assertEqual(bed.begin("stranger").token, "")
        bed.ctl("anna", "policy", "show", exits=[1])
        bed.ctl("anna", "policy", "check", exits=[3])
        self.assertTrue(doctor_advises())

        apply("report", 1)
        exceed_grants()
        exceed_grants()
        wait_until("both servers report their denials",
                   lambda: reported() == {("shop", "Open", 2), ("stranger", "ListActs", 2)})
        for server in (bed.node, bed.my):
            self.assertEqual((server.denials("report"), server.denials()), (2, 0))
        self.assertTrue(doctor_advises())

        apply("enforce", 2)
        self.assertFalse(doctor_advises())
        with denied():
            exceed_grants()


class Durability(unittest.TestCase):
    def test_servers_restart_without_a_leader(self) -> None:
        bed = self.enterContext(Testbed(policy({"revoked": {"names": ["billing"]}}), nodes=3))
        begun = retry(lambda: bed.leader().call("shop", "Begin"))
        for server in (bed.node, bed.my):
            wait_until("it is saved", (bed.directory / server.name / "access-policy").exists)
        for server in bed.servers:
            server.stop()
        bed.my.start()
        for caller, missing in (("shop", "write"), ("billing", "revoked"), ("anna", "role")):
            with denied(missing):
                retry(lambda: bed.open(caller, begun, "bank_my"))
        start_and_expect_denial(bed.node)

    def test_node_restarts_on_etcd(self) -> None:
        bed = self.enterContext(Testbed(policy(), engine="etcd"))
        for _ in range(3):
            bed.node.stop()
            start_and_expect_denial(bed.node)

    def restore(self, offline: bool, **options: Any) -> None:
        text = policy({"agent.agent-probe": {"agent_ids": ["*"]}})
        bed = self.enterContext(Testbed(text, **options))
        node, file = bed.node, bed.directory / "backup"

        def token_key() -> str:
            reply = node.call("agent-probe", "Connect", hello=hello(unique()))
            return str(reply.welcome.policy.secret)

        old_key = token_key()
        if not offline:
            bed.ctl("anna", "backup", str(file))
            bed.apply(policy({"service.shop": None}))  # The agents must return to version 1.
        for server in bed.servers:
            server.stop(signal.SIGTERM)
        if offline:
            subprocess.check_output([BIN / "assentd", "backup", node.options["data_dir"], file],
                                    env=ENVIRONMENT)
        self.assertIn(text.encode(), file.read_bytes())
        self.assertNotIn(old_key.encode(), file.read_bytes())
        empty: Dict[str, str] = ({"etcd_prefix": "restored"} if "engine" in options else
                                 {"data_dir": str(bed.directory / "restored")})
        node.options.update(empty)
        node.initialize("--restore", str(file))
        start_and_expect_denial(node)
        for agent in bed.agents.values():
            agent.start("--repin")
        bed.wait_until_ready()
        self.assertEqual(bed.ctl("anna", "policy", "show"), text)
        self.assertNotIn(token_key(), ("", old_key))
        entry, billing = unique(), bed.client("billing")
        with bed.client("shop").transaction() as tx:
            tx.execute("bank_pg", insert(entry))
            with billing.join(tx.headers()) as joined:
                joined.execute("bank_my", insert(entry))
        self.assertEqual(stored_in(entry), ["bank_pg", "bank_my"])

    def test_backup(self) -> None:
        self.restore(offline=False, groups=2)

    def test_backup_on_etcd(self) -> None:
        self.restore(offline=False, engine="etcd")

    def test_offline_backup(self) -> None:
        self.restore(offline=True)
