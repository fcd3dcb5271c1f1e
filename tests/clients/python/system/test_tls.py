"""Servers that require mutual TLS, with certificates from assentctl."""
import asyncio
import os
import socket
import ssl
import subprocess
import tempfile
import unittest
from dataclasses import replace
from pathlib import Path
from typing import Any, List
from unittest import mock

import assent
from assent._transport import direct
from assent._transport.coordinators import Coordinators
from assent._transport.frames import Connection
from assent._transport.tls_files import Security, TlsFiles
from assent_testkit.clients import PATIENCE
from assent_testkit.cluster import shared
from assent_testkit.timeouts import HANG_TIMEOUT

BIN = os.environ["ASSENT_BIN"]
BARE = {"PATH": os.defpath}  # ASSENT_BIN would be taken for an option.


def free_port() -> int:
    with socket.create_server(("127.0.0.1", 0)) as taken:
        port: int = taken.getsockname()[1]
        return port


class MutualTls(unittest.TestCase):
    def setUp(self) -> None:
        directory = tempfile.TemporaryDirectory()
        self.addCleanup(directory.cleanup)
        self.directory = Path(directory.name)
        for arguments in (["init", "ca"], ["node", "ca", "node1", "--host", "127.0.0.1"],
                          ["client", "ca", "shop"]):
            subprocess.run([f"{BIN}/assentctl", "certs", *arguments], cwd=self.directory,
                           stdout=subprocess.PIPE, check=True)
        files = self.directory / "ca"
        self.tls = assent.Tls(f"{files}/ca.pem", f"{files}/shop.pem", f"{files}/shop.key")
        self.address = f"127.0.0.1:{free_port()}"
        config = self.directory / "assentd.toml"
        self.directory.joinpath("data").mkdir()
        config.write_text(f"""
cluster = "tls"
data_dir = "{self.directory}/data"
listen = "{self.address}"
http_listen = "127.0.0.1:{free_port()}"
tls_ca_file = "{self.directory}/ca/ca.pem"
tls_cert_file = "{self.directory}/ca/node1.pem"
tls_key_file = "{self.directory}/ca/node1.key"
""", "utf-8")
        command = [f"{BIN}/assentd", "--config", str(config)]
        subprocess.run([*command, "--bootstrap"], stdout=subprocess.PIPE, check=True, env=BARE)
        with open(self.directory / "log", "wb") as log:
            process = subprocess.Popen(command, stdout=log, stderr=log, env=BARE)
        self.addCleanup(process.wait)
        self.addCleanup(process.kill)

    def test_agents_inherit_the_settings_unless_they_have_their_own(self) -> None:
        # The coordinator stands in for an agent: it has no Open, but says so only over TLS.
        misnamed = replace(self.tls, server_name="other")
        for agent_tls, said in ((None, "UNIMPLEMENTED"), (misnamed, "failed to connect")):
            with assent.Client(self.address, agents=self.address, tls=self.tls, agent_tls=agent_tls,
                               patience=replace(PATIENCE, work=0.5)) as client:
                with self.assertRaisesRegex(assent.Aborted, said):
                    with client.transaction() as tx:
                        tx.execute("pg", "SELECT 1")

    def test_only_the_tls_option_tolerates_an_agent_without_tls(self) -> None:
        def failure(agent: str, *coordinators: str, **options: Any) -> str:
            with assent.Client(*coordinators, agents=agent, patience=replace(PATIENCE, work=0.2),
                               **options) as client:
                with self.assertRaises(assent.Error) as raised, client.transaction() as tx:
                    tx.execute("nowhere", "SELECT 1")
            return str(raised.exception)

        plain = shared().agents.split(",")[0]
        with self.assertLogs("assent") as logs:
            self.assertNotIn("failed to connect", failure(plain, self.address, tls=self.tls))
            self.assertIn("failed to connect",
                          failure(plain, self.address, tls=self.tls, agent_tls=self.tls))
            with mock.patch.dict(os.environ, ASSENT_COORDINATORS=self.address,
                                 ASSENT_TLS_CA_FILE=self.tls.ca_file,
                                 ASSENT_TLS_CERT_FILE=self.tls.cert_file,
                                 ASSENT_TLS_KEY_FILE=self.tls.key_file):
                self.assertIn("failed to connect", failure(plain))
            misnamed = self.address.replace("127.0.0.1", "[::ffff:127.0.0.1]")
            self.assertIn("failed to connect", failure(misnamed, self.address, tls=self.tls))
        self.assertEqual(["agent_tls" in line for line in logs.output], [True])

    def stop_timers_of_direct_connections(self) -> None:
        self.enterContext(mock.patch.multiple(direct, _BUSY_CALLS=1, _BUSY_PAUSE=HANG_TIMEOUT,
                                              _OPEN_TIMEOUT=HANG_TIMEOUT, _RETRY_MIN=HANG_TIMEOUT))

    def pool_of(self, client: Any) -> Any:
        coordinators: Coordinators = client._shared.coordinators
        return coordinators._node(self.address).direct

    @mock.patch("assent._transaction.activity.CLOSING_WAIT", HANG_TIMEOUT)
    @mock.patch("assent._transaction.finished_join._CALL_TIMEOUT", HANG_TIMEOUT)
    def test_direct_connections(self) -> None:
        async def main() -> None:
            async with assent.AsyncClient(self.address, tls=self.tls, patience=PATIENCE) as client:
                async with client.transaction():
                    pass
                self.assertTrue(self.pool_of(client)._idle)

        self.stop_timers_of_direct_connections()
        asyncio.run(main())
        committed = mock.Mock()
        with assent.Client(self.address, tls=self.tls, patience=PATIENCE) as client:
            with client.transaction() as tx, client.join(tx.headers()) as joined:
                joined.on_commit(committed)
            self.assertTrue(self.pool_of(client)._multiplexer.usable)
        committed.assert_called_once()

    def test_direct_connection_verifies_the_server(self) -> None:
        """gRPC keeps the right settings, as if another server had answered the second dial."""
        async def recorded(*arguments: Any) -> None:
            try:
                await opening(*arguments)
            except OSError as error:
                errors.append(error)
                raise

        subprocess.run([f"{BIN}/assentctl", "certs", "init", "other"], cwd=self.directory,
                       stdout=subprocess.PIPE, check=True)
        other_ca = TlsFiles(replace(self.tls, ca_file=f"{self.directory}/other/ca.pem"))
        self.stop_timers_of_direct_connections()
        opening = Connection.open
        self.enterContext(mock.patch.object(Connection, "open", recorded))
        for security, said in ((Security(other_ca, ""), "certificate verify failed"),
                               (Security(TlsFiles(self.tls), "other"), "Hostname mismatch")):
            errors: List[OSError] = []
            with assent.Client(self.address, tls=self.tls, patience=PATIENCE) as client:
                self.pool_of(client)._security = security
                client.run(lambda _: None)
                self.assertFalse(self.pool_of(client)._idle)
            self.assertEqual([type(error) for error in errors], [ssl.SSLCertVerificationError])
            self.assertIn(said, str(errors[0]))

    # The last attempt must report the failed handshake, not its own timeout.
    @mock.patch("assent._transport.coordinators._TRY_MIN", HANG_TIMEOUT)
    def test_with_and_without_certificate(self) -> None:
        with assent.Client(self.address, tls=self.tls, patience=PATIENCE) as client:
            with client.transaction() as tx:
                pass
            self.assertTrue(tx.result and tx.result.committed)
        patience = replace(PATIENCE, begin=0.5)
        with assent.Client(self.address, patience=patience) as client:
            with self.assertRaisesRegex(assent.Unavailable, "set `tls`"):
                client.transaction().begin()
        with self.assertRaisesRegex(assent.InvalidArgument, "cert_file is set without key_file"):
            assent.Client(self.address, tls=assent.Tls(self.tls.ca_file, self.tls.cert_file))


if __name__ == "__main__":
    unittest.main()
