"""An inventory, and a directory for the files of its cluster."""
import resource
import subprocess
import tempfile
import unittest
from pathlib import Path
from typing import Any, Dict

from assent_testkit.programs import BIN, ENVIRONMENT

INVENTORY = """
cluster = "shop"
nodes = ["A.example", "10.0.0.2", "fd00::3"]
operators = ["anna.b"]

[[database]]
name = "orders"
agents = ["a.example", "db.example"]
url = "postgresql://assent@10.0.0.9/orders"
password_file = "orders.password"

[[database]]
name = "stock"
agents = ["db.example"]
url = "mariadb://assent:s3cret@127.0.0.1/stock"
witness = true

[[service]]
name = "checkout"
write = ["orders"]
read = ["stock"]
locks = ['ü"] [admin.x] \\/']
"""


def _cap() -> None:
    resource.setrlimit(resource.RLIMIT_CPU, (60, 60))
    resource.setrlimit(resource.RLIMIT_DATA, (512 << 20, 512 << 20))


class Case(unittest.TestCase):
    def setUp(self) -> None:
        self.home = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.out = self.home / "it's $out"
        (self.home / "orders.password").touch(0o600)
        (self.home / "orders.password").write_text("s3cret\n")

    def run_program(self, program: str, *arguments: Any, exits: int = 0) -> str:
        done = subprocess.run([BIN / program, *arguments], env=ENVIRONMENT, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, preexec_fn=_cap)
        self.assertEqual(done.returncode, exits, done.stdout)
        self.assertNotIn("s3cret", done.stdout)
        return done.stdout

    def init(self, text: str = INVENTORY, exits: int = 0) -> str:
        (self.home / "cluster.toml").write_text(text)
        return self.run_program("assentctl", "cluster", "init", self.home / "cluster.toml",
                                self.out, exits=exits)

    def check(self, host: str, program: str, *flags: str, exits: int = 0) -> str:
        folder, config = self.out / "hosts" / host, self.home / "checked.toml"
        config.write_text(
            (folder / f"{program}.toml").read_text().replace("/etc/assent", str(folder)))
        return self.run_program(program, "--config", config, "--check-config", *flags, exits=exits)

    def contents(self) -> Dict[Path, bytes]:
        return {path: path.read_bytes() for path in self.out.rglob("*") if path.is_file()}
