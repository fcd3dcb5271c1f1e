"""Local commits on a MariaDB with a binary log, where they have two phases. No agent serves that
server, so whatever a client leaves prepared stays visible."""
import atexit
import functools
import os
import time
import uuid
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, contextmanager
from typing import Any, Iterator

from assent_testkit.databases.mariadb import Mariadb
from assent_testkit.driver import Client, Driver, Reply
from assent_testkit.ports import HOST
from assent_testkit.waiting import wait_until
from scenario import MY, POOLER, Scenario, run

# The second one has no grant on assent_names.
_USERS = ("ordinary", "restricted")


class _Server(Mariadb):
    def has_session(self, condition: str) -> bool:
        return bool(self.run(f"SELECT 1 FROM information_schema.processlist WHERE {condition}"))


@functools.lru_cache(maxsize=None)
def _server() -> _Server:
    cleanup = ExitStack()
    atexit.register(cleanup.close)
    # The periodic flush would hide a commit that is not durable.
    server = _Server(cleanup, options=["--innodb-flush-log-at-timeout=2700"])
    server.run("CREATE TABLE assent_names (name char(32) PRIMARY KEY, gid varchar(200) NOT NULL)",
               f"CREATE USER restricted@'{HOST}'",
               f"GRANT SELECT, INSERT ON entries TO restricted@'{HOST}'")
    return server


class _LocalCommit(Scenario):
    for_scopes = True

    def setUp(self) -> None:
        super().setUp()
        if POOLER:
            self.skipTest("this database has no pooler")
        if os.getenv("ASSENT_RELEASED_SOURCES"):
            self.skipTest("clients up to 0.4.0 commit in one phase")
        self.server = _server()
        self.addCleanup(self.finish_prepared, "ROLLBACK")

    def finish_prepared(self, verb: str) -> None:
        for *_, xid in self.server.run("XA RECOVER FORMAT = 'SQL'"):
            self.server.run(f"XA {verb} {xid}")

    def application(self, client: Client, user: str, **options: Any) -> Driver:
        login = {"host": HOST, "port": self.server.port, "user": user, "database": "bank"}
        if client.name == "java_jta":  # `java` covers the other JDBC driver.
            login["connector"] = "mysql"
        return self.driver(client=client, mariadb=login, **options)

    def query(self, app: Driver, sql: str) -> str:
        return str(app.call("query", resource=MY, sql=sql))

    def begin_with_row(self, app: Driver, **options: Any) -> str:
        row = uuid.uuid4().hex
        app.begin([MY], local_first=True, **options)
        self.query(app, f"INSERT INTO entries VALUES ('{row}')")
        return row

    def stored(self, row: str) -> bool:
        """Fails if the row is locked."""
        return bool(self.server.run(f"SELECT 1 FROM entries WHERE id = '{row}' FOR UPDATE NOWAIT"))


class CrashAfterLocalCommit(_LocalCommit):
    """The clients share a restart, although each commit also makes the earlier ones durable.
    LoggedLocalCommit shows that they all commit in the same way."""

    variants = _USERS
    runs_all_clients = True

    def test_acknowledged_commit_survives(self) -> None:
        apps = [self.application(client, self.variant) for client in self.installed_clients()]
        rows = [self.begin_with_row(app) for app in apps]
        for app in apps:
            app.finish()
        self.server.crash_and_restart()
        self.assertEqual(self.server.prepared(), set())
        self.assertEqual(list(filter(self.stored, rows)), rows)


class LoggedLocalCommit(_LocalCommit):
    variants = _USERS

    def commit(self, app: Driver) -> str:
        """Returns the events that it adds to the binary log."""
        file, position, *_ = self.server.run("SHOW MASTER STATUS")[0]
        app.finish()
        events = self.server.run(f"SHOW BINLOG EVENTS IN '{file}' FROM {position}")
        return "; ".join(text for _, _, kind, _, _, text in events if kind != "Binlog_checkpoint")

    def test_only_a_writer_is_logged_and_marked(self) -> None:
        app = self.application(self.client, self.variant)
        started = self.server.value("SELECT UNIX_TIMESTAMP() - CAST(variable_value AS UNSIGNED) "
                                    "FROM information_schema.global_status "
                                    "WHERE variable_name = 'UPTIME'")
        for _ in range(2):  # The second reader follows a writer on its session.
            app.begin([MY], local_first=True)
            session = self.query(app, "SELECT CONNECTION_ID(), count(*) FROM entries")
            self.assertEqual(self.commit(app), "")

            self.server.run("DELETE FROM assent_names")
            row, began = self.begin_with_row(app), int(time.time())
            events = self.commit(app)
            self.assertTrue(self.stored(row))
            self.assertRegex(events, r"bank\.entries.*XA PREPARE.*XA COMMIT")
            markers = self.server.run("SELECT name, gid FROM assent_names")
            self.assertEqual(len(markers), int(self.variant == "ordinary"))
            for name, gid in markers:
                self.assertRegex(events, rf"bank\.assent_names.*XA PREPARE X'{name.encode().hex()}")
                self.assertIn(gid, [f"local {self.server.server_id} {session} {second} {started}"
                                    for second in range(began, int(time.time()) + 1)])


class InterruptedLocalCommit(_LocalCommit):
    variants = ("connection", "pool")

    def setUp(self) -> None:
        super().setUp()
        if self.variant == "pool":
            self.needs("pools")
        self.app = self.application(self.client, "ordinary", pool=self.variant == "pool")

    def begin(self, retry: bool) -> None:
        self.row = self.begin_with_row(self.app, retry=retry)
        self.session = self.query(self.app, "SELECT CONNECTION_ID()")

    def waits(self, statement: str, state: str) -> bool:
        return self.server.has_session(
            f"id = {self.session} AND info LIKE '{statement}%' AND state LIKE '%{state}%'")

    @contextmanager
    def blocked_after_prepare(self) -> Iterator[None]:
        """Starts the commit. While XA PREPARE waits for a replica, a backup requests the lock that
        XA COMMIT and XA ROLLBACK need. It holds that lock during the block."""
        with closing(self.server.connect()) as backup, ThreadPoolExecutor(1) as thread:
            run(backup, "BACKUP STAGE START")
            run(backup, "BACKUP STAGE BLOCK_DDL")
            run(backup, "SET GLOBAL rpl_semi_sync_master_enabled = ON")
            try:
                self.app.send("return", value="")
                wait_until("XA PREPARE waits", lambda: self.waits("XA PREPARE", "semi-sync"))
                locked = thread.submit(run, backup, "BACKUP STAGE BLOCK_COMMIT")
                wait_until("the backup waits",
                           lambda: self.server.has_session("state LIKE '%backup lock'"))
            finally:
                self.server.run("SET GLOBAL rpl_semi_sync_master_enabled = OFF")
            locked.result()
            yield

    def kill_commit(self, target: str) -> Reply:
        with self.blocked_after_prepare():
            wait_until("XA COMMIT waits", lambda: self.waits("XA COMMIT", "backup lock"))
            self.server.run(f"KILL {target} {self.session}")
            wait_until("XA COMMIT has failed", lambda: not self.waits("XA COMMIT", "backup lock"))
        return self.app.receive()

    def assert_left_to_agent(self, reply: Reply, native: bool = False) -> None:
        """A reset of the session would have lost the row."""
        self.assertEqual(reply.get("error"), "other" if native else "unknown", reply)
        self.assertFalse(reply.get("retryable"), reply)
        wait_until("the session has ended",
                   lambda: not self.server.has_session(f"id = {self.session}"))
        # It leaves InnoDB later. INNODB_TRX is refreshed only after 0.1 s without a reader.
        wait_until("the transaction is detached", lambda: [(0, )] == self.server.run(
            "DO SLEEP(0.11)", "SELECT trx_mysql_thread_id FROM information_schema.innodb_trx "
            "WHERE trx_rows_modified > 0"))
        self.assertEqual(len(self.server.prepared()), 1)
        self.finish_prepared("COMMIT")
        self.assertTrue(self.stored(self.row))
        if self.variant == "pool":
            self.assert_commits_again()

    def assert_commits_again(self) -> None:
        row = self.begin_with_row(self.app)
        self.app.finish()
        self.assertTrue(self.stored(row))

    def test_killed_statement_is_unknown_even_after_a_rollback(self) -> None:
        """A crash could undo the rollback."""
        self.begin(retry=True)
        reply = self.kill_commit("QUERY")
        if self.server.prepared():
            self.assert_left_to_agent(reply)
            return
        self.assertEqual(reply.get("error"), "unknown", reply)
        self.assertFalse(self.stored(self.row))
        if self.variant == "pool":
            self.assert_commits_again()

    def test_killed_session_is_unknown(self) -> None:
        self.begin(retry=True)
        self.assert_left_to_agent(self.kill_commit("CONNECTION"),
                                  self.differs("native_error_of_lost_commit_reply"))

    def test_refused_commit_and_rollback_are_unknown(self) -> None:
        self.begin(retry=True)
        self.query(self.app, "SET lock_wait_timeout = 0")
        with self.blocked_after_prepare():
            reply = self.app.receive()
        self.assert_left_to_agent(reply)
