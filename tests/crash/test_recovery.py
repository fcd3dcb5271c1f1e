"""Each state in which a crash of MariaDB can leave a transaction, with a real replica.
The remedies are those of docs/operations/mariadb-crashes.md."""
import json
import os
import time
import unittest
import uuid
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from typing import Callable

import pymysql
import remedies
from crash_site import Site
from testbed import insert, unique
from wire import ROOT

TEMPLATES = json.loads((ROOT / "tests/clients/vectors/local_commit.json").read_text())


class Local:
    """A local transaction with one entry, which the test takes through a client's statements."""

    def __init__(self, site: Site, user: str, *setup: str) -> None:
        self.name = uuid.uuid4().hex
        self.xid = f"'{self.name}','bank',1095978572"
        self.connection = site.connect(user)
        self.run(*setup, "XA START {xid}", insert(self.name))

    def run(self, *statements: str) -> None:
        for sql in statements:
            self.connection.cursor().execute(sql.format(xid=self.xid, name=self.name))

    def prepare(self) -> "Local":
        self.run(TEMPLATES["end"], "XA PREPARE {xid}")
        return self

    def close(self) -> None:
        if self.connection.open:
            self.connection.close()


class Recovery(unittest.TestCase):
    kind = "mariadb"
    site: Site

    @classmethod
    def setUpClass(cls) -> None:
        cls.site = cls.enterClassContext(
            Site(cls.kind, replica_key="watched_replicas", apply_wait_ms=200))

    def setUp(self) -> None:
        self.primary, self.replica = self.site.database, self.site.replica
        self.site.set_binlog_grants(False)

    def begin(self, user: str = "shop", *setup: str) -> Local:
        return self.enterContext(closing(Local(self.site, user, *setup)))

    def crash(self) -> None:
        self.site.crash()
        self.site.restart()

    def crash_after_logging(self, statement: Callable[[], object],
                            while_down: Callable[[], object] = lambda: None) -> None:
        """The statement waits for the replica after its log write, before InnoDB executes it."""
        site = self.site
        site.agent.stop()
        site.expect("the agent's statements have ended", lambda: not self.primary.run(
            "SELECT 1 FROM information_schema.processlist WHERE user = 'assent'"))
        site.wait_for_replica()
        self.replica.run("STOP REPLICA IO_THREAD")
        with ThreadPoolExecutor(1) as thread:
            running = thread.submit(statement)
            site.expect("the statement is logged", lambda: self.primary.run(
                "SHOW STATUS LIKE 'Rpl_semi_sync_master_wait_sessions'")[0][1] == "1")
            site.crash()
            self.assertIsInstance(running.exception(), pymysql.OperationalError)
        while_down()
        self.replica.run("START REPLICA IO_THREAD")
        site.restart()
        site.agent.start()

    def wait_until_finished(self) -> None:
        self.site.expect("nothing is prepared", lambda: not self.primary.prepared())

    def wait_for_scans(self, count: int) -> None:
        """Each recovery scan deletes the committed names."""
        for _ in range(count):
            self.primary.run("INSERT INTO assent_names VALUES ('scan', '')")
            self.site.expect("the agent has scanned", lambda: not self.primary.run(
                "SELECT 1 FROM assent_names WHERE name = 'scan'"))

    def assert_settled(self, entry: str, *, present: bool) -> None:
        self.wait_until_finished()
        self.site.wait_for_replica()
        self.assertEqual(self.replica.prepared(), set())
        self.assertEqual(entry in self.primary.entries(), present)
        self.assertEqual(self.site.replica_differences(), [])
        self.site.wait_until_healthy()

    def reported(self, finding: str, local: Local) -> str:
        """Returns the XID from the finding."""
        message = self.site.wait_for_problem(local.xid)
        self.assertIn(finding, message)
        xid, = remedies.xids_in(message)
        return xid

    def doctor(self) -> str:
        return " ".join(self.site.command("doctor").split())

    # Marked commits

    def test_prepared_commit_is_completed(self) -> None:
        for grants in (False, True):
            self.site.set_binlog_grants(grants)
            local = self.begin().prepare()
            self.crash()
            self.assert_settled(local.name, present=True)

    def test_live_session_keeps_its_transaction(self) -> None:
        kept, abandoned = self.begin().prepare(), self.begin().prepare()
        abandoned.close()
        self.site.expect("the other is committed", lambda: abandoned.name in self.primary.entries())
        self.wait_for_scans(4)
        self.assertEqual(self.site.problems(), [])
        kept.run("XA ROLLBACK {xid}")
        self.assert_settled(kept.name, present=False)

    def test_logged_end_is_not_logged_again(self) -> None:
        self.site.set_binlog_grants(True)
        for user, verb in (("shop", "COMMIT"), ("shop", "ROLLBACK"), ("restricted", "COMMIT")):
            local = self.begin(user).prepare()
            self.crash_after_logging(lambda: local.run(f"XA {verb} {{xid}}"))
            self.assert_settled(local.name, present=verb == "COMMIT")

    def test_logged_end_is_found_in_a_long_torn_log_after_a_second_crash(self) -> None:
        def tear_log_and_crash_again() -> None:
            os.truncate(log, log.stat().st_size + 10)
            self.primary.boot(hidden=True)
            self.primary.run("FLUSH LOCAL BINARY LOGS")
            self.site.crash()

        self.site.set_binlog_grants(True)
        local, log = self.begin().prepare(), max(self.primary.data.glob("binlog.0*"))
        self.primary.run("BEGIN", "INSERT INTO totals VALUES ('filler', 0)",
                         "FOR i IN 1..20000 DO UPDATE totals SET n = i; END FOR",
                         "DELETE FROM totals", "COMMIT")
        self.crash_after_logging(lambda: local.run("XA COMMIT {xid}"), tear_log_and_crash_again)
        self.wait_until_finished()
        os.truncate(log, log.stat().st_size - 10)  # MariaDB can't replicate past a torn event.
        self.crash()
        self.assert_settled(local.name, present=True)

    def test_without_grants_the_replica_must_skip_the_second_commit(self) -> None:
        self.assertIn("GRANT BINLOG MONITOR, BINLOG ADMIN", self.doctor())
        local = self.begin().prepare()
        self.crash_after_logging(lambda: local.run("XA COMMIT {xid}"))
        self.site.expect("the replica stops", lambda: remedies.skip_repeated_finish(self.replica))
        self.assert_settled(local.name, present=True)

    def test_commit_that_the_log_lacks_is_reported(self) -> None:
        self.site.set_binlog_grants(True)
        local = self.begin("privileged", "SET sql_log_bin = 0")
        local.run("INSERT INTO assent_names VALUES ('{name}', CONCAT_WS(' ', 'local', @@server_id, "
                  "CONNECTION_ID(), UNIX_TIMESTAMP()))")
        local.prepare()
        self.crash()
        self.commit_and_seed_replica(self.reported("interrupted local commit", local), local)

    def test_only_a_recent_commit_of_an_earlier_primary_is_completed(self) -> None:
        recent, old = self.begin(), self.begin()
        for local, age in ((recent, 0), (old, 3600)):
            marker = f"local {self.replica.server_id} 1 {int(time.time()) - age}"
            local.run(f"INSERT INTO assent_names VALUES ('{local.name}', '{marker}')",
                      "XA END {xid}", "XA PREPARE {xid}")
        self.crash()
        remedies.finish_unidentified(self.primary, self.reported("interrupted local commit", old))
        self.assert_settled(recent.name, present=True)
        self.assert_settled(old.name, present=False)

    # Transactions without a row

    def test_unmarked_commit_is_reported(self) -> None:
        local = self.begin("restricted").prepare()
        self.crash()
        remedies.finish_unidentified(self.primary, self.reported(remedies.UNIDENTIFIED, local))
        self.assert_settled(local.name, present=False)

    def test_commit_that_a_backup_blocks_is_not_reported(self) -> None:
        def scans() -> int:
            return int(self.primary.run("SHOW GLOBAL STATUS LIKE 'Com_xa_recover'")[0][1])

        self.site.agent.stop()
        local = self.begin("restricted").prepare()
        with ThreadPoolExecutor(1) as thread, closing(self.primary.connect()) as backup:
            for stage in ("START", "BLOCK_COMMIT"):
                backup.cursor().execute(f"BACKUP STAGE {stage}")
            thread.submit(local.run, "XA COMMIT {xid}")
            self.site.agent.start()
            enough = scans() + 25
            self.site.expect("the agent has scanned", lambda: scans() > enough)
            self.assertNotIn(local.name, str(self.site.problems()))
        self.assert_settled(local.name, present=True)

    def test_aborted_promoted_branch_without_its_row_is_not_committed(self) -> None:
        self.site.set_binlog_grants(True)
        local = self.begin()
        begun = self.site.begin("", branches=[{"resource": "bank", "app_held": {
            "finisher": "FINISHER_APP", "connection_id": str(local.connection.thread_id()),
            "promoted": True, "local_name": local.name}}])
        row, *prepare = begun.branches[0].statements.prepare
        self.assertIn("assent_names", row)
        local.run(*prepare)
        self.crash()
        self.site.leader().call("", "Rollback", gtrid=begun.gtrid)
        xid = self.reported(remedies.UNIDENTIFIED, local)
        self.wait_for_scans(4)
        self.assertEqual(remedies.finish_unidentified(self.primary, xid), "PREPARE")
        self.assert_settled(local.name, present=False)

    def test_advice_keeps_the_logged_commit_of_a_released_client(self) -> None:
        self.site.set_binlog_grants(True)
        local = self.begin()
        self.crash_after_logging(lambda: local.run("XA END {xid}", "XA COMMIT {xid} ONE PHASE"))
        xid = self.reported("may have been acknowledged", local)
        self.assertIn("run XA COMMIT after SET sql_log_bin = 0", self.doctor())
        self.assertIsNone(remedies.finish_unidentified(self.primary, xid))
        self.assert_settled(local.name, present=True)

    def test_advice_covers_the_unlogged_commit_of_a_released_client(self) -> None:
        local = self.begin("privileged", "SET sql_log_bin = 0")
        local.run("XA END {xid}", "XA PREPARE {xid}")
        self.crash()
        self.commit_and_seed_replica(self.reported(remedies.UNIDENTIFIED, local), local)

    def commit_and_seed_replica(self, xid: str, local: Local) -> None:
        self.assertIsNone(remedies.finish_unidentified(self.primary, xid))
        self.site.wait_for_replica()
        self.assertEqual(self.site.replica_differences(), [(local.name,)])
        self.site.seed_replica()
        self.assert_settled(local.name, present=True)

    # Branches that only the replica has

    def test_global_branch_on_the_replica_is_reported(self) -> None:
        entry, connection = unique(), self.site.connect()
        begun = self.site.begin("", branches=[{"resource": "bank", "app_held": {
            "finisher": "FINISHER_APP", "connection_id": str(connection.thread_id())}}])
        sql = begun.branches[0].statements
        self.crash_after_logging(lambda: [
            connection.cursor().execute(one) for one in (*sql.begin, insert(entry), *sql.prepare)])
        self.site.leader().call("", "Rollback", gtrid=begun.gtrid)
        message = self.site.wait_for_problem(
            f"{remedies.ONLY_ON_REPLICA} {self.site.replica_address}")
        self.assertIn(begun.gtrid, message)
        remedies.roll_back_on_replica(self.primary, self.replica, *remedies.xids_in(message))
        self.assert_settled(entry, present=False)

    def test_branch_that_blocks_the_replica_is_reported(self) -> None:
        def repeat_work_before_the_agent_returns() -> None:
            self.primary.boot(hidden=True)
            self.primary.run(insert(local.name))
            self.primary.shut_down()

        self.addCleanup(self.limit_replica, "DEFAULT", "DEFAULT")
        for lock_wait, retries, running in (("DEFAULT", "DEFAULT", "Yes"), ("1", "0", "No")):
            self.limit_replica(lock_wait, retries)
            local = self.begin()
            self.crash_after_logging(lambda: local.run(TEMPLATES["end"], TEMPLATES["commit"]),
                                     repeat_work_before_the_agent_returns)
            xid = self.reported(remedies.ONLY_ON_REPLICA, local)
            self.assertEqual(self.replica.run("SHOW REPLICA STATUS")[0][11], running)
            remedies.roll_back_on_replica(self.primary, self.replica, xid)
            self.assert_settled(local.name, present=True)

    def limit_replica(self, lock_wait: str, retries: str) -> None:
        self.replica.run("STOP REPLICA SQL_THREAD",
                         f"SET GLOBAL innodb_lock_wait_timeout = {lock_wait}",
                         f"SET GLOBAL slave_transaction_retries = {retries}", "START REPLICA")

    def test_paused_replica_is_not_reported(self) -> None:
        def samples() -> int:
            return int(self.replica.run("SHOW GLOBAL STATUS LIKE 'Com_xa_recover'")[0][1])

        local = self.begin().prepare()
        self.site.wait_for_replica()
        self.replica.run("STOP REPLICA SQL_THREAD")
        local.run("XA COMMIT {xid}")
        enough = samples() + 15
        self.site.expect("the agent has checked the replica", lambda: samples() > enough)
        self.assertNotIn(remedies.ONLY_ON_REPLICA, self.doctor())
        self.replica.run("START REPLICA")
        self.assert_settled(local.name, present=True)

    # Dumps

    def test_table_locks_wait_for_local_commits_and_do_not_fail_them(self) -> None:
        local = self.begin()
        with closing(self.primary.connect()) as dump, ThreadPoolExecutor(1) as thread:
            locked = thread.submit(dump.cursor().execute,
                                   "LOCK TABLES assent_names READ, entries READ, totals READ")
            self.site.expect("the lock waits", lambda: self.primary.run(
                "SELECT 1 FROM information_schema.processlist WHERE info LIKE 'LOCK%' "
                "AND state LIKE 'Waiting%'"))
            local.prepare()
            self.assertFalse(locked.done())
            local.run("XA COMMIT {xid}")
            locked.result()
            self.assertEqual(self.primary.prepared(), set())
        self.assert_settled(local.name, present=True)

    # Branches without changes

    def test_reader_of_a_called_service_survives_a_restart(self) -> None:
        site, connection = self.site, self.enterContext(closing(self.site.connect()))
        call, begun, entry = site.leader().call, site.begin(""), unique()
        site.open("", begun, "ledger", insert(entry))
        join = {"gtrid": begun.gtrid, "join_id": "prices"}
        call("", "StartJoin", **join)
        branch = call("", "AddBranch", **join, open_id="prices", branch={
            "resource": "bank", "app_held": {
                "finisher": "FINISHER_APP", "connection_id": str(connection.thread_id())}}).branch
        for sql in (*branch.statements.begin, "SELECT * FROM totals", *branch.statements.prepare):
            connection.cursor().execute(sql)
        self.primary.shut_down()
        site.restart()
        self.assertIn(begun.gtrid, str(self.primary.prepared()))
        call("", "Rollback", gtrid=begun.gtrid)
        self.assert_settled(entry, present=False)


class RecoveryOnMariadb11(Recovery):
    kind = "mariadb11"
