"""Each state in which a crash of MariaDB can leave a transaction, with a real replica.
The remedies are those of docs/operations/mariadb-crashes.md."""
import os
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing

import remedies
from assent_testkit.testbed import insert, unique
from crash_site import Site
from interruptions import ENDED, Interruptions, Local, seeded_bug

HELD_BEFORE_REPORT = 60  # Seconds, as in adapters/mysql/crash/local_recovery.h.


class Recovery(Interruptions):
    @classmethod
    def setUpClass(cls) -> None:
        cls.site = cls.enterClassContext(
            Site(cls.kind, replica_key="watched_replicas", apply_wait_ms=200))

    def setUp(self) -> None:
        super().setUp()
        self.site.set_binlog_grants(False)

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

    def test_slow_session_is_reported_and_its_commit_completed_after_kill(self) -> None:
        local = self.begin().prepare()
        began = time.monotonic()
        while time.monotonic() < began + HELD_BEFORE_REPORT:
            self.wait_for_scans(1)
        session = local.connection.thread_id()
        self.reported(f"session {session} has not ended it", local)
        self.primary.run(f"KILL {session}")
        self.assert_settled(local.name, present=True)

    def test_only_the_last_marker_of_a_recent_run_is_kept(self) -> None:
        now = int(time.time())
        runs = {"a": (901, now - 5), "b": (901, now - 5), "c": (901, now - 9), "d": (902, now - 9),
                "e": (903, now - 3600)}
        self.addCleanup(self.primary.run, "DELETE FROM assent_names")
        self.primary.run("INSERT INTO assent_names VALUES " + ", ".join(
            f"('{name}', 'local {server} 1 {now} {run}')" for name, (server, run) in runs.items()))
        self.wait_for_scans(2)
        self.assertEqual(self.primary.run(
            "SELECT name FROM assent_names WHERE LENGTH(name) = 1 ORDER BY name"), [("b",), ("d",)])

    def test_logged_end_is_not_logged_again(self) -> None:
        self.site.set_binlog_grants(True)
        for user, verb in (("shop", "COMMIT"), ("shop", "ROLLBACK"), ("restricted", "COMMIT")):
            local = self.begin(user).prepare()
            self.crash_after_logging(lambda: local.run(f"XA {verb} {{xid}}"))
            self.assert_settled(local.name, present=verb == "COMMIT")

    def test_seeded_second_end_stops_the_replica(self) -> None:
        with seeded_bug(self.site.agent, "logged_end_ignored"):
            self.assertRaisesRegex(AssertionError, "XAER_NOTA",
                                   self.test_logged_end_is_not_logged_again)
        self.assertTrue(remedies.skip_repeated_finish(self.replica))
        self.site.wait_for_replica()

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
        self.site.wait_for_problem(f"{remedies.STOPPED} {self.site.replica_address}")
        self.site.agent.stop()
        self.site.expect("the finding is gone", lambda: not self.site.problems())
        self.site.agent.start()  # This run has not seen the replica stop.
        self.site.wait_for_problem(remedies.STOPPED)
        self.assertEqual([remedies.skip_repeated_finish(self.replica)], remedies.xids_in(local.xid))
        self.assert_settled(local.name, present=True)

    def test_commit_that_the_log_lacks_is_reported(self) -> None:
        self.site.set_binlog_grants(True)
        local = self.begin("privileged", "SET sql_log_bin = 0")
        local.run("INSERT INTO assent_names VALUES ('{name}', CONCAT_WS(' ', 'local', @@server_id, "
                  "CONNECTION_ID(), UNIX_TIMESTAMP(), UUID_SHORT() << 8 >> 32))")
        local.prepare()
        self.crash()
        self.commit_and_seed_replica(self.reported("interrupted local commit", local), local)

    def test_only_a_recent_commit_of_an_earlier_primary_is_completed(self) -> None:
        recent, old = self.begin(), self.begin()
        for local, age in ((recent, 0), (old, 3600)):
            marker = f"local {self.replica.server_id} 1 {int(time.time()) - age} 1"
            local.run(f"INSERT INTO assent_names VALUES ('{local.name}', '{marker}')",
                      "XA END {xid}", "XA PREPARE {xid}")
        self.crash()
        remedies.finish_unidentified(self.primary, self.reported("interrupted local commit", old))
        self.assert_settled(recent.name, present=True)
        self.assert_settled(old.name, present=False)

    def test_evidence_against_an_old_commit_does_not_expire(self) -> None:
        self.site.agent.stop()
        local, now = self.begin(), int(time.time())
        local.run(f"INSERT INTO assent_names VALUES ('{local.name}', 'local 904 1 {now - 3600} 1')",
                  "XA END {xid}", "XA PREPARE {xid}")
        self.primary.run(f"INSERT INTO assent_names VALUES ('later', 'local 904 1 {now} 2')")
        self.crash()
        self.site.agent.start()
        self.wait_for_scans(4)
        remedies.finish_unidentified(self.primary, self.reported("has since restarted", local))
        self.assert_settled(local.name, present=False)
        self.site.expect("the evidence is deleted", lambda: not self.primary.run(
            "SELECT 1 FROM assent_names WHERE name = 'later'"))

    # Transactions without a row

    def test_unmarked_commit_is_reported(self) -> None:
        local = self.begin("restricted").prepare()
        self.crash()
        remedies.finish_unidentified(self.primary, self.reported(remedies.UNIDENTIFIED, local))
        self.assert_settled(local.name, present=False)

    def test_idle_session_does_not_hide_an_unmarked_commit(self) -> None:
        self.site.node.stop()  # The agent suspects the sessions that begin while it has no leader.
        idle, local = self.begin(), self.begin("restricted").prepare()
        local.close()
        self.site.node.start()
        session = idle.connection.thread_id()
        self.site.wait_for_problem(f"session {session} is idle")
        xid = self.reported(remedies.UNIDENTIFIED, local)
        message, = self.site.problems()
        self.assertTrue(message.endswith(f"run: KILL CONNECTION {session}"), message)
        idle.close()
        remedies.finish_unidentified(self.primary, xid)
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

    def test_seeded_commit_of_a_branch_without_its_row_is_detected(self) -> None:
        with seeded_bug(self.site.agent, "unmarked_is_local"):
            self.assertRaisesRegex(
                AssertionError, ENDED,
                self.test_aborted_promoted_branch_without_its_row_is_not_committed)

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
            self.crash_after_logging(local.commit, repeat_work_before_the_agent_returns)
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

        def wait_for_samples(count: int) -> None:
            enough = samples() + count
            self.site.expect("the agent has checked the replica", lambda: samples() > enough)

        local = self.begin().prepare()
        self.site.wait_for_replica()
        wait_for_samples(2)
        self.replica.run("STOP REPLICA SQL_THREAD")
        local.run("XA COMMIT {xid}")
        wait_for_samples(15)
        advice = self.doctor()
        self.assertNotIn(remedies.ONLY_ON_REPLICA, advice)
        self.assertNotIn(remedies.STOPPED, advice)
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
