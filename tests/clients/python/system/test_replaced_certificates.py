"""A client keeps working when the files of its certificates are replaced."""
import asyncio
import gc
import os
import tempfile
import unittest
import uuid
from contextlib import ExitStack, closing
from pathlib import Path
from typing import Any, Callable
from unittest import mock

import assent
from assent._transport import attendance, direct, tls_files
from assent_testkit.certificates import Authority, Certificate
from assent_testkit.clients import PATIENCE
from assent_testkit.cluster import shared
from assent_testkit.member import Member, bootstrap
from assent_testkit.ports import HOST, reserve_address
from assent_testkit.programs import resource_tables
from assent_testkit.timeouts import HANG_TIMEOUT
from assent_testkit.waiting import wait_until


def commit(client: assent.Client) -> None:
    client.run(lambda tx: tx.execute("bank_pg", "SELECT 1"))


def direct_pool(client: Any) -> Any:
    node, = client._shared.coordinators._nodes.values()
    return node.direct


def connections_to(address: str) -> int:
    """Those that are established, of any process."""
    port = f":{int(address.rpartition(':')[2]):04X}"
    rows = [line.split() for table in Path("/proc/net").glob("tcp*")
            for line in table.read_text().splitlines()]
    return sum(row[2].endswith(port) and row[3] == "01" for row in rows)


class ReplacedCertificates(unittest.TestCase):
    def setUp(self) -> None:
        self.enterContext(mock.patch.object(tls_files, "CHECK_INTERVAL", 0))
        self.enterContext(mock.patch.multiple(direct, _BUSY_CALLS=1, _BUSY_PAUSE=HANG_TIMEOUT,
                                              _OPEN_TIMEOUT=HANG_TIMEOUT, _RETRY_MIN=0))
        self.directory = Path(self.enterContext(tempfile.TemporaryDirectory()))
        cleanup = self.enterContext(ExitStack())
        self.old, self.new = (Authority(self.directory / name) for name in ("old", "new"))
        for name in ("node", "agent"):
            (self.directory / name).mkdir()
        identity = str(uuid.uuid4())
        self.node = Member(cleanup, self.directory, "assentd", "node", node_id=1,
                           cluster=f"c{identity[:8]}", cluster_uuid=identity,
                           peer_listen=reserve_address(cleanup))
        self.agent = Member(cleanup, self.directory, "assent-agent", "agent", agent_id="agent",
                            coordinators=[self.node.address])
        self.agent.tables = resource_tables({"bank_pg": shared().resources(identity)["bank_pg"]})
        self.configure_servers(self.old)
        bootstrap([self.node])
        self.restart_servers(self.old)
        self.secret = self.directory / "secret"
        self.tls = assent.Tls(*(str(self.secret / name) for name in Certificate._fields))
        self.install(self.old.issue("service", "shop"))
        self.options: Any = dict(agents=self.agent.address, tls=self.tls, patience=PATIENCE)

    def configure_servers(self, authority: Authority) -> None:
        for server in (self.node, self.agent):
            server.monitor = authority.issue(server.name, server.name, "--host", HOST)
            server.options.update(server.monitor.options())

    def restart_servers(self, authority: Authority) -> None:
        self.configure_servers(authority)
        for server in (self.agent, self.node):
            server.stop()
        for server in (self.node, self.agent):
            server.start()
        wait_until("the agent knows the leader",
                   lambda: self.agent.total("assent_agent_linked_to_leader"))

    def install(self, files: Certificate) -> None:
        """Swaps a symbolic link, as Kubernetes does. The files' times stay the same."""
        folder = Path(tempfile.mkdtemp(dir=self.directory))
        for name, source in files._asdict().items():
            (folder / name).write_bytes(Path(source).read_bytes())
            os.utime(folder / name, (0, 0))
        folder.with_suffix(".link").symlink_to(folder)
        folder.with_suffix(".link").replace(self.secret)

    def check_replacement(self, client: Any, run: Callable[[], None]) -> None:
        """The servers then refuse the old certificate, and the old CA refuses them."""
        def connects_directly() -> bool:
            run()
            return bool(direct_pool(client)._idle)

        wait_until("it has a direct connection", connects_directly)
        self.restart_servers(self.new)
        self.install(self.new.issue("service", "shop"))
        run()
        direct_pool(client).close()
        wait_until("it has a direct connection again", connects_directly)

    def test_blocking_client_commits_after_the_ca_is_replaced(self) -> None:
        with assent.Client(self.node.address, **self.options) as client:
            self.check_replacement(client, lambda: commit(client))

    def test_asyncio_client_commits_after_the_ca_is_replaced(self) -> None:
        async def work(tx: Any) -> None:
            await tx.execute("bank_pg", "SELECT 1")

        run = self.enterContext(closing(asyncio.new_event_loop())).run_until_complete
        client = assent.AsyncClient(self.node.address, **self.options)
        self.addCleanup(lambda: run(client.close()))
        self.check_replacement(client, lambda: run(client.run(work)))

    def test_slow_liveness_stream_reopens_after_its_certificate_was_refused(self) -> None:
        """Otherwise the coordinator would not notice the death of the process."""
        with assent.Client(self.node.address, **self.options) as client:
            commit(client)
            place: attendance._Place = client._shared.attendance._places[self.node.address]
            self.restart_servers(self.new)
            wait_until("the call waits for a connection", lambda: place._stuck_at < float("inf"))
            self.install(self.new.issue("service", "shop"))

            def attends() -> bool:
                commit(client)
                return bool(place._server and not place._server.outdated and
                            place._stuck_at == float("inf") and place._call.is_active())

            wait_until("the coordinator has answered", attends)

    def test_running_work_is_not_disturbed(self) -> None:
        """The servers refuse the last set. The channel that only the stream uses ends with it."""
        with assent.Client(self.node.address, **self.options) as client:
            with client.transaction() as tx, client.transaction() as other:
                rows = iter(tx.stream("bank_pg", "SELECT repeat('x', 1000) FROM "
                                                 "generate_series(1, 10000)"))
                next(rows)
                for files in (self.old.issue("service", "renewed"), self.old.issue("service", "b"),
                              self.new.issue("service", "shop")):
                    self.install(files)
                    other.execute("bank_pg", "SELECT 1")
                    gc.collect()
                self.assertEqual(sum(1 for _ in rows), 9999)
            self.assertTrue(tx.result and tx.result.committed)
            self.assertTrue(other.result and other.result.committed)
            del rows, tx

            def has_one_connection() -> bool:
                gc.collect()
                return connections_to(self.agent.address) == 1

            wait_until("the previous channels have closed", has_one_connection)

    def test_half_replaced_files_keep_the_last_good_set(self) -> None:
        good, renewed = self.old.issue("service", "shop"), self.old.issue("service", "renewed")
        with assent.Client(self.node.address, **self.options) as client:
            for path, content in ((self.tls.cert_file, Path(renewed.cert_file).read_bytes()),
                                  (self.tls.key_file, b""),
                                  (self.tls.ca_file, Path(good.ca_file).read_bytes()[:200]),
                                  (self.tls.ca_file, None)):
                self.install(good)
                if content is None:
                    os.unlink(path)
                else:
                    Path(path).write_bytes(content)
                with self.assertLogs("assent", "WARNING") as logs:
                    for _ in range(2):
                        client.close()  # It connects again.
                        commit(client)
                self.assertEqual([path in line for line in logs.output], [True])
            self.check_replacement(client, lambda: commit(client))
