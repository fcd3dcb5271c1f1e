"""The output of `assentctl cluster init`, and --check-config on it. The section `packages` installs
such a cluster."""
import json
import subprocess
import tomllib

from cluster_case import INVENTORY, Case


class ClusterInit(Case):
    def test_every_configuration_is_valid_without_a_warning(self) -> None:
        self.init()
        configs = list(self.out.glob("hosts/*/*.toml"))
        self.assertEqual(len(configs), 5)
        for config in configs:
            self.assertEqual(self.check(config.parent.name, config.stem),
                             f"{config.stem}: the configuration is valid\n")

    def test_the_policy_has_only_the_listed_grants(self) -> None:
        self.init()
        self.assertEqual(tomllib.loads((self.out / "policy.toml").read_text()), {
            "mode": "enforce", "node": {"node1": {}, "node2": {}, "node3": {}},
            "agent": {"agent1": {"resources": ["orders"]},
                      "agent2": {"resources": ["orders", "stock"]}},
            "service": {"checkout": {"write": ["orders"], "read": ["stock"],
                                     "locks": ['ü"] [admin.x] \\/']}},
            "operator": {"anna.b": {}}, "admin": {"admin": {}}})

    def test_a_folder_has_only_its_own_secrets(self) -> None:
        self.init()
        secrets = {folder.name: {path.name for path in folder.rglob("*")
                                 if path.suffix in (".key", ".password")}
                   for folder in self.out.glob("*/*") if folder.is_dir()}
        self.assertEqual(secrets, {
            "a.example": {"node1.key", "agent1.key", "orders.password"}, "10.0.0.2": {"node2.key"},
            "fd00::3": {"node3.key"}, "db.example": {"agent2.key", "orders.password"},
            "checkout": {"checkout.key"}, "anna.b": {"anna.b.key"}, "admin": {"admin.key"}})
        for path in (self.out, *self.contents()):
            self.assertTrue(path.suffix == ".pem" or path.stat().st_mode & 0o077 == 0, path)

    def test_the_printed_command_loads_the_environment(self) -> None:
        source, = (line for line in self.init().splitlines() if line.startswith("source "))
        shown = subprocess.check_output(
            ["bash", "-c", f"{source}; printenv ASSENT_COORDINATORS ASSENT_TLS_KEY_FILE"],
            text=True)
        self.assertEqual(shown.splitlines(), ["a.example:7400,10.0.0.2:7400,[fd00::3]:7400",
                                              f"{self.out.resolve()}/callers/admin/admin.key"])

    def test_an_existing_directory_is_unchanged(self) -> None:
        self.init()
        before = self.contents()
        self.assertIn("choose a new directory", self.init(exits=1))
        self.assertEqual(self.contents(), before)

    def test_an_invalid_inventory_creates_nothing(self) -> None:
        for old, new, message in (
                ('"shop"', '"My Shop"', '"My Shop": must be a letter'),
                (', "fd00::3"', "", "nodes has 2 hosts"),
                ("10.0.0.2", "10.0.0.2:7400", "without a port"),
                ("10.0.0.2", "../up", '"../up": must be a host name'),
                ("10.0.0.2", "a.example", "listed twice"),
                ("10.0.0.2", "localhost", "unreachable for the other hosts"),
                ("operators", "operator", "operator: no such key"),
                ("anna.b", "node2", '"node2": belongs to a server'),
                ("anna.b", "../anna", "'../anna' is invalid"),
                ('read = ["stock"]', 'read = ["stocks"]', '"stocks" is not a database'),
                ("assent@10", "10", "names no user"),
                ("assent@10", "assent:s3cret@10", "keep one"),
                ("mariadb:", "postgres:", "postgresql needs no witness"),
                ("mariadb:", "oracle:", 'database "stock": url'),
                ("orders.password", "missing", "missing"),
                ('["anna.b"]', json.dumps([f"o{n}" for n in range(50_000)]), "at most 2000")):
            with self.subTest(message):
                self.assertIn(message, self.init(INVENTORY.replace(old, new), exits=2))
                self.assertFalse(self.out.exists())


class CertificateNames(Case):
    def setUp(self) -> None:
        super().setUp()
        self.init()

    def test_a_member_needs_its_host_in_its_certificate(self) -> None:
        for host, name in (("a.example", "node2"), ("10.0.0.2", "admin"), ("fd00::3", "node1")):
            files = self.out / "certs" / name
            self.assertIn(f"{files}.pem does not cover {host} (members)", self.check(
                host, "assentd", f"--tls-cert-file={files}.pem", f"--tls-key-file={files}.key",
                exits=2))

    def test_a_name_that_callers_can_override_causes_a_warning(self) -> None:
        for program, option, *flags in (
                ("assentd", "coordinator_tls_name", "--coordinator-tls-name=b.example"),
                ("assentd", "members", "--members=1=a.example:7401,b.example:7400",
                 "--address=b.example:7400"),
                ("assent-agent", "advertise", "--advertise=b.example:7410"),
                ("assent-agent", "voter_address", "--voter-listen=b.example:7411")):
            self.assertIn(f"does not cover b.example ({option})",
                          self.check("a.example", program, *flags))
