"""An agent refuses to start with an invalid [[destination]] or [[service]], and says why."""
import os
import subprocess
import tempfile
import unittest
from contextlib import ExitStack
from pathlib import Path
from typing import Any, Dict

from assent_testkit.ports import HOST, reserve_port
from assent_testkit.programs import BIN, ENVIRONMENT, toml
from assent_testkit.timeouts import HANG_TIMEOUT

_SECRET = "whsec_" + "A" * 44


class Config(unittest.TestCase):
    def setUp(self) -> None:
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        self.port = reserve_port(self.enterContext(ExitStack()))
        self.address = f"{HOST}:{self.port}"  # Nothing listens there.

    def table(self, table: str, **changes: Any) -> str:
        """A valid table with keys added, replaced, or removed by None."""
        keys: Dict[str, Any] = {
            "name": "events", "resource": "bank", "url": f"http://{self.address}/",
            "kind": "webhook" if table == "destination" else None, "secret_env": "SECRET",
            **changes}
        return f"[[{table}]]\n" + toml({key: one for key, one in keys.items() if one is not None})

    def assert_refused(self, tables: str, *texts: str) -> str:
        config = self.directory / "agent.toml"
        config.write_text(toml({
            "agent_id": "agent", "data_dir": f"{self.directory}/data", "http_listen": "",
            "listen": f"unix:{self.directory}/socket", "coordinators": [self.address],
        }) + "[[resource]]\n" + toml({
            "name": "bank", "url": f"postgresql://ordinary@{self.address}/bank"}) + tables)
        done = subprocess.run(
            [BIN / "assent-agent", "--config", config], text=True, capture_output=True,
            env={**ENVIRONMENT, "SECRET": _SECRET, "WEAK": "whsec_c2hvcnQ="}, timeout=HANG_TIMEOUT)
        self.assertEqual(done.returncode, 2, done)
        for text in texts:
            self.assertIn(text, done.stderr)
        for secret in (_SECRET, "c2hvcnQ"):
            self.assertNotIn(secret, done.stderr)
        return str(done.stderr)

    def test_invalid_keys(self) -> None:
        cases: Dict[str, Dict[str, Any]] = {
            "must be a lowercase letter": {"name": "Events"},
            "name a [[resource]] of this agent": {"resource": "other"},
            "use http://HOST": {"url": f"ftp://{self.address}/"},
            "the signing secret is missing": {"secret_env": None},
            "the signing secret is invalid": {"secret_env": "WEAK"},
            "UNSET": {"secret_env": "UNSET"},
            "both given": {"secret_file": os.devnull},
            "TLS is off": {"tls_ca_file": os.devnull},
            "concurrency": {"concurrency": 0},
            "message_bytes_max": {"message_bytes_max": 2 << 20},
            "retries": {"retries": 3}}
        for table in ("destination", "service"):
            for text, changes in cases.items():
                with self.subTest(table, **changes):
                    self.assert_refused(self.table(table, **changes), text)

    def test_invalid_brokers(self) -> None:
        self.assert_refused(self.table("destination", kind="nats"), "kafka", "rabbitmq")
        self.assert_refused(self.table("destination", kind="kafka"), "brokers is empty",
                            "topic is ''", "url does not apply to the kind kafka")
        message = self.assert_refused(
            self.table("destination", kind="rabbitmq", url=f"amqp://guest:hunter2@{self.address}"),
            "url contains a user", "user is missing")
        self.assertNotIn("hunter2", message)

    def test_conflicting_names(self) -> None:
        for second in ("destination", "service"):
            self.assert_refused(self.table("destination") + self.table(second), "is used twice")
        self.assert_refused(self.table("service", name="bank"), "is also that of a resource")

    def test_a_secret_file_that_others_can_read(self) -> None:
        file = self.directory / "secret"
        file.write_text(_SECRET)
        file.chmod(0o644)
        self.assert_refused(self.table("destination", secret_env=None, secret_file=str(file)),
                            str(file), "chmod")
