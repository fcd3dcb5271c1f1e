"""`assentctl cluster update` on the output of `cluster init`. The section `packages` installs the
changes on a running cluster."""
import json
import shutil
import subprocess
import tomllib
from typing import Any, Dict, Set

from cluster_case import INVENTORY, Case

# The new host comes first, so that numbering the agents again would rename the others.
EXTENDED = INVENTORY.replace("[[database]]", """[[database]]
name = "billing"
agents = ["new.example", "db.example"]
url = "mysql://assent@10.0.0.8/billing"
password_file = "orders.password"

[[database]]""", 1) + """
[[service]]
name = "invoices"
write = ["billing", "orders"]
"""


class ClusterUpdate(Case):
    def setUp(self) -> None:
        super().setUp()
        self.init()
        for permit in self.out.glob("hosts/*/bootstrap"):
            permit.unlink()

    def update(self, text: str, *flags: str, exits: int = 0) -> str:
        (self.home / "cluster.toml").write_text(text)
        return self.run_program("assentctl", "cluster", "update", self.home / "cluster.toml",
                                self.out, *flags, exits=exits)

    def changed_by(self, text: str, *flags: str) -> Set[str]:
        before = self.contents()
        self.update(text, "--apply", *flags)
        self.assertIn("is up to date", self.update(text))
        after = self.contents()
        self.assertLessEqual(before.keys(), after.keys())
        return {str(path.relative_to(self.out)) for path in before if before[path] != after[path]}

    def refused(self, text: str, message: str, exits: int = 1) -> None:
        before = self.contents()
        self.assertIn(message, self.update(text, "--apply", exits=exits))
        self.assertEqual(self.contents(), before)

    def edit(self, path: str, old: str, new: str) -> None:
        text = (self.out / path).read_text()
        self.assertIn(old, text)
        (self.out / path).write_text(text.replace(old, new))

    def read(self, path: str) -> Dict[str, Any]:
        return tomllib.loads((self.out / path).read_text())

    def test_an_unchanged_file_changes_nothing(self) -> None:
        self.assertEqual(self.changed_by(INVENTORY), set())

    def test_the_plan_changes_nothing(self) -> None:
        before = self.contents()
        self.assertRegex(self.update(EXTENDED), r"(?s)add resource billing.*repeat with --apply")
        plan = json.loads(self.update(EXTENDED, "--json"))
        self.assertEqual((plan["applied"], plan["hosts"], plan["callers"]),
                         (False, ["db.example", "new.example"], ["invoices"]))
        self.assertEqual(self.contents(), before)

    def test_a_database_a_host_and_a_service_are_added(self) -> None:
        self.assertEqual(self.changed_by(EXTENDED),
                         {"policy.toml", "hosts/db.example/assent-agent.toml"})
        policy = self.read("policy.toml")
        self.assertEqual(policy["agent"], {
            "agent1": {"resources": ["orders"]}, "agent3": {"resources": ["billing"]},
            "agent2": {"resources": ["orders", "stock", "billing"]}})
        self.assertEqual(policy["service"]["invoices"], {"write": ["billing", "orders"]})
        for host in ("db.example", "new.example"):
            self.assertEqual(self.check(host, "assent-agent"),
                             "assent-agent: the configuration is valid\n")
        self.assertEqual({path.name for path in (self.out / "callers/invoices").iterdir()},
                         {"ca.pem", "env", "invoices.key", "invoices.pem"})
        self.assertEqual(list(self.out.glob("hosts/*/bootstrap")), [])
        for path in self.contents():
            self.assertTrue(path.suffix == ".pem" or path.stat().st_mode & 0o077 == 0, path)

    def test_edits_by_hand_are_kept(self) -> None:
        config = "hosts/db.example/assent-agent.toml"
        self.edit(config, "data_dir", "sessions_max = 7  # Tuned.\ndata_dir")
        self.edit("policy.toml", 'write = [\n  "orders"\n]',
                  'identities = ["checkout"]\n"write" = ["pay_*", "orders"]  # Reviewed.')
        self.edit("policy.toml", "[admin.admin]", "[service.legacy]\n[admin.admin]")
        text = EXTENDED.replace('write = ["orders"]', 'write = ["billing"]').replace(
            "10.0.0.9", "10.0.0.10")
        self.assertIn("[service.legacy] is not listed", self.update(text))
        self.changed_by(text)
        self.assertIn("sessions_max = 7  # Tuned.", (self.out / config).read_text())
        self.assertIn("10.0.0.10", self.read(config)["resource"][0]["url"])
        self.assertIn('["pay_*","billing"]  # Reviewed.', (self.out / "policy.toml").read_text())
        self.assertEqual(self.read("policy.toml")["service"]["legacy"], {})

    def test_only_a_changed_url_asks_for_a_restart(self) -> None:
        self.assertNotIn("restart", self.update(EXTENDED, "--apply"))
        self.assertIn("\nssh root@db.example systemctl restart assent-agent\n",
                      self.update(EXTENDED.replace("assent:s3cret", "other:s3cret"), "--apply"))

    def test_a_grant_is_added_to_a_section_and_withdrawn(self) -> None:
        self.changed_by(INVENTORY + '[[service]]\nname = "audit"\n')
        self.changed_by(INVENTORY + '[[service]]\nname = "audit"\nread = ["stock"]\nlocks = ["ü"]')
        self.assertEqual(self.read("policy.toml")["service"]["audit"],
                         {"read": ["stock"], "locks": ["ü"]})
        self.changed_by(INVENTORY + '[[service]]\nname = "audit"\n')
        self.assertEqual(self.read("policy.toml")["service"]["audit"], {"read": [], "locks": []})

    def test_a_file_that_an_editor_has_saved_differently_is_updated(self) -> None:
        policy = self.out / "policy.toml"
        policy.write_bytes(policy.read_text().rstrip().replace("\n", "\r\n").encode("utf-8-sig"))
        self.changed_by(EXTENDED)
        self.assertIn("billing", self.read("policy.toml")["agent"]["agent2"]["resources"])

    def test_a_new_password_reaches_each_host_of_its_database(self) -> None:
        (self.home / "orders.password").write_text("s3cret2\n")
        self.assertEqual(self.changed_by(INVENTORY), {
            f"hosts/{host}/assent-agent/orders.password" for host in ("a.example", "db.example")})

    def test_only_expiring_certificates_are_renewed(self) -> None:
        certs = self.out / "certs"
        self.run_program("assentctl", "certs", "agent", certs, "agent2", "--force", "--days", "9")
        self.assertEqual(self.changed_by(INVENTORY), {
            f"{folder}/agent2.{suffix}" for suffix in ("pem", "key")
            for folder in ("certs", "hosts/db.example/assent-agent")})
        self.run_program("assentctl", "certs", "show", certs)
        self.assertIn("is valid", self.check("db.example", "assent-agent"))

    def test_renew_replaces_every_certificate_but_the_ca(self) -> None:
        self.assertEqual(self.changed_by(INVENTORY, "--renew"), {
            str(path.relative_to(self.out)) for path in self.contents()
            if path.suffix in (".pem", ".key") and path.stem != "ca"})
        self.assertIn("is valid", self.check("fd00::3", "assentd"))

    def test_install_refuses_a_folder_with_an_outdated_certificate(self) -> None:
        self.run_program("assentctl", "certs", "agent", self.out / "certs", "agent2", "--force")
        done = subprocess.run([self.out / "hosts/db.example/install", "--local"], text=True,
                              capture_output=True)
        self.assertIn("run assentctl cluster update", done.stderr)
        self.assertEqual(done.returncode, 1)
        self.assertEqual(len(self.changed_by(INVENTORY)), 2)

    def test_a_replaced_ca_is_not_brought_back(self) -> None:
        self.run_program("assentctl", "certs", "init", self.home / "new-certs")
        shutil.copy(self.home / "new-certs/ca.pem", self.out / "callers/admin")
        self.refused(EXTENDED, "has a newer CA")

    def test_impossible_changes_are_refused(self) -> None:
        self.refused(EXTENDED.replace('"shop"', '"other"'), "restore `cluster` and `nodes`")
        self.refused(EXTENDED.replace("10.0.0.2", "10.0.0.4"), "assentctl member")
        self.refused(INVENTORY.replace("operators", "monitors"), "one role", exits=2)
        self.edit("hosts/db.example/assent-agent.toml", 'stock"\nwitness', "stock\nwitness")
        self.refused(EXTENDED, "not valid TOML")
        shutil.rmtree(self.out)
        self.refused(EXTENDED, "that `cluster init` has written")
