"""Sessions that stay inside aborted branches. The applications use the bare API and then do
nothing, which the servers can't distinguish from a frozen process or a lost host."""
import os
import time
import unittest
import uuid
from contextlib import closing
from typing import Any, Optional

import assent
import psycopg2
import pymysql
from assent_testkit.installation import Installation
from assent_testkit.testbed import insert, unique
from assent_testkit.waiting import wait_until

HOUR_MS = 3_600_000  # No timeout of a server expires during a test.
CLOSED = (psycopg2.Error, pymysql.Error)


class Application:
    """One connection, and the row that it locks."""

    def __init__(self, bed: Installation, connection: Any = None) -> None:
        self.bed = bed
        self.database = bed.primary.database
        self.row = unique()
        self.lock_sql = f"SELECT id FROM entries WHERE id = '{self.row}' FOR UPDATE"
        self.database.run(insert(self.row))
        self.connection = bed.enter_context(
            closing(connection or self.database.connect_as_application()))
        if bed.kind == "postgresql":
            self.connection.autocommit = True
        self.id = str(self.run("SELECT pg_backend_pid()" if bed.kind == "postgresql"
                               else "SELECT CONNECTION_ID()").fetchone()[0])

    def run(self, *statements: str) -> Any:
        cursor = self.connection.cursor()
        for sql in statements:
            cursor.execute(sql)
        return cursor

    def begin(self, timeout_ms: int = HOUR_MS, tag: bool = True,
              named: Optional[str] = None, **app_held: Any) -> "Application":
        self.begun = self.bed.begin("", timeout_ms=timeout_ms, branches=[
            {"resource": "bank", "app_held": {"connection_id": named or self.id, **app_held}}])
        self.sql = self.begun.branches[0].statements
        self.run(*self.sql.begin, *self.sql.steps.promote, *(self.sql.tag if tag else ()),
                 self.lock_sql)
        return self

    def promote(self, **options: Any) -> "Application":
        """MariaDB and MySQL only."""
        name = uuid.uuid4().hex
        self.run(f"XA START '{name}','bank',1095978572")
        return self.begin(promoted=True, local_name=name, **options)

    def abort(self, roll_back: bool = False) -> "Application":
        if roll_back:
            self.run(*self.sql.abandon)
        self.bed.command("rollback", self.begun.gtrid)
        return self

    def is_free(self) -> bool:
        time.sleep(0.2)  # Each call opens a connection.
        return bool(self.database.run(self.lock_sql + " SKIP LOCKED"))

    def wait_until_free(self) -> None:
        self.bed.expect("the row is free", self.is_free)


class Sessions(unittest.TestCase):
    kind = "postgresql"

    def setUp(self) -> None:
        self.bed = self.enterContext(Installation(self.kind))
        self.bed.wait_until_healthy()

    def follow_finding(self, stuck: Application) -> None:
        message = self.bed.wait_for_finding("resource_problem")
        self.assertIn(f"session {stuck.id} ", message)
        self.assertFalse(stuck.is_free())
        stuck.database.run(message.rpartition("run: ")[2])
        stuck.wait_until_free()
        self.bed.wait_until_healthy()

    def assert_free_in_time(self, stuck: Application, deadline: float) -> None:
        stuck.wait_until_free()
        late = time.monotonic() - deadline
        print(f"{self.id()}: free {late:.1f} s after the deadline", flush=True)
        self.assertLess(late, 15)


class Sample(Sessions):
    def test_only_sessions_inside_aborted_branches_are_ended(self) -> None:
        ordinary = Application(self.bed).begin().abort(roll_back=True)
        ordinary.run("BEGIN", ordinary.lock_sql)
        reused = Application(self.bed).begin().abort(roll_back=True).begin()
        undecided = Application(self.bed).begin()
        stuck = Application(self.bed).begin().abort()
        busy = Application(self.bed).begin().abort()
        with self.assertRaises(CLOSED):  # As a persistent connection that serves later requests.
            wait_until("it is closed", lambda: not busy.run(insert(unique())))
        stuck.wait_until_free()
        for spared in ordinary, reused, undecided:
            spared.run("SELECT 1")
            self.assertFalse(spared.is_free())
        self.assertEqual(self.bed.findings(), {})


class Faults(Sessions):
    def test_branch_of_a_lost_leader_is_ended(self) -> None:
        stuck = Application(self.bed).begin()
        Application(self.bed).begin().abort().wait_until_free()  # The agent now knows of both.
        self.bed.node.stop()
        self.bed.node.start()
        stuck.wait_until_free()

    def test_branch_unknown_to_all_agents_is_reported(self) -> None:
        stuck = Application(self.bed).begin(named="999999", tag=False)
        self.bed.node.stop()
        self.bed.node.start()
        self.bed.wait_until_ready()
        self.bed.wait_for_finding("resource_problem")
        stuck.run(*stuck.sql.abandon)
        self.bed.wait_until_healthy()

    def test_abort_reaches_an_agent_that_was_down(self) -> None:
        stuck = Application(self.bed).begin()
        self.bed.primary.agent.stop()
        stuck.abort()
        self.bed.primary.agent.start()
        stuck.wait_until_free()

    def test_session_that_the_agent_may_not_end_is_a_finding(self) -> None:
        database = self.bed.primary.database
        if self.kind != "postgresql":
            admin = "CONNECTION ADMIN" if self.kind == "mariadb" else "CONNECTION_ADMIN"
            database.run(f"REVOKE {admin} ON *.* FROM ordinary")
        self.follow_finding(Application(self.bed, database.connect()).begin().abort())

    def perf_locks_of_a_silent_application(self) -> None:
        deadline = time.monotonic() + 12
        stuck = Application(self.bed).begin(timeout_ms=12_000)
        time.sleep(11)
        stuck.run("SELECT 1")
        self.assert_free_in_time(stuck, deadline)

    def perf_locks_of_a_frozen_agent(self) -> None:
        stuck, deadline = Application(self.bed), time.monotonic() + 12
        with self.bed.client_of(self.bed.primary) as client:
            with self.assertRaises(assent.Aborted), client.transaction(timeout=12) as tx:
                tx.execute("bank", stuck.lock_sql)
                time.sleep(11)
                tx.execute("bank", "SELECT 1")
                self.bed.primary.agent.freeze()
                self.assert_free_in_time(stuck, deadline)
                self.bed.primary.agent.thaw()


class OnlyPostgresql(Sessions):
    def test_tagged_branch_unknown_to_all_agents_is_ended(self) -> None:
        stuck = Application(self.bed).begin(named="999999")
        self.bed.node.stop()
        self.bed.node.start()
        self.bed.wait_until_ready()
        undecided = Application(self.bed).begin()
        stuck.wait_until_free()
        self.assertFalse(undecided.is_free())

    def test_untagged_session_is_only_reported(self) -> None:
        self.follow_finding(Application(self.bed).begin(tag=False).abort())

    def test_server_ends_the_session_without_assent(self) -> None:
        stuck = Application(self.bed).begin(timeout_ms=1000)
        self.bed.primary.agent.stop()
        self.bed.node.stop()
        wait_until("the row is free", stuck.is_free)

    def test_undecided_branch_behind_a_pooler_is_spared(self) -> None:
        moved = Application(self.bed).begin().abort(roll_back=True).begin(named="999999")
        stuck = Application(self.bed).begin(timeout_ms=3000)
        stuck.wait_until_free()
        self.assertFalse(moved.is_free())

    def test_tag_takes_no_snapshot(self) -> None:
        application = Application(self.bed)
        application.lock_sql = "SET TRANSACTION ISOLATION LEVEL SERIALIZABLE"
        level = application.begin().run("SHOW transaction_isolation").fetchone()
        self.assertEqual(level, ("serializable",))

    def test_granted_one_phase_commit_is_ended(self) -> None:
        def begin() -> Any:
            begun = self.bed.begin("", timeout_ms=5000, one_phase=True, branches=[{
                "resource": "bank", "app_held": {"connection_id": stuck.id, "mark": "m",
                                                 "tells": True, "finisher": "FINISHER_APP"}}])
            branch = begun.branches[0]
            sql = branch.statements
            stuck.run(sql.mark, *sql.begin, sql.tag[0], stuck.lock_sql)  # Without the idle limit.
            return begun, branch.gid, sql

        stuck = Application(self.bed)
        evidence = ""
        begun, gid, sql = begin()
        while not (evidence and begun.one_phase):
            stuck.run(*sql.prepare)
            reply = self.bed.node.call("", "Commit", gtrid=begun.gtrid)
            evidence = reply.pending[0].later_evidence
            stuck.run(sql.commit)
            begun, gid, sql = begin()
        token = stuck.run(sql.one_phase_check).fetchone()[0].split()[1]
        reply = self.bed.node.call(
            "", "Commit", gtrid=begun.gtrid, local_commit="LOCAL_COMMIT_WANTED",
            tickets=[{"gid": gid, "evidence": evidence.replace("{}", token)}])
        self.assertIn("ONE_PHASE_GRANTED", str(reply))
        stuck.wait_until_free()
        wait_until("it is aborted", lambda: self.bed.batches.outcome(begun.gtrid).aborted)


class MariadbSample(Sample):
    kind = "mariadb"


class MariadbFaults(Faults):
    kind = "mariadb"

    def test_anchors_name_the_sessions_unknown_to_all_agents(self) -> None:
        current: Any = {"mark": "m", "proofs": True}
        self.bed.transfer_and_mark()
        prepared, promoted = Application(self.bed), Application(self.bed)
        self.bed.primary.agent.stop()
        prepared.begin(**current)
        prepared.run(prepared.sql.mark, *prepared.sql.prepare)
        promoted.promote(named="999999", **current)
        self.bed.node.stop()
        self.bed.node.start()
        self.bed.primary.agent.start()
        self.bed.transfer_and_mark()
        undecided = Application(self.bed).promote(**current)
        for stuck in prepared, promoted:
            stuck.wait_until_free()
        self.assertFalse(undecided.is_free())

    def test_attached_prepared_branch_is_rolled_back(self) -> None:
        stuck = Application(self.bed).begin()
        stuck.run(insert(unique()), *stuck.sql.prepare)
        stuck.abort().wait_until_free()

    def test_attached_prepared_branch_of_a_lost_leader_is_rolled_back(self) -> None:
        stuck = Application(self.bed).begin()
        stuck.run(insert(unique()), *stuck.sql.prepare)
        Application(self.bed).begin().abort().wait_until_free()
        self.bed.node.stop()
        self.bed.node.start()
        stuck.wait_until_free()


@unittest.skipUnless(os.environ.get("ASSENT_MYSQL"), "MySQL could not be fetched")
class Mysql(Sample, Faults):
    kind = "mysql"

    def test_performance_schema_shows_a_branch_that_no_server_remembers(self) -> None:
        self.bed.primary.database.run(*(f"GRANT SELECT ON performance_schema.{table} TO ordinary"
                                        for table in ("threads", "events_transactions_current")))
        stuck = Application(self.bed).begin()
        for server in self.bed.primary.agent, self.bed.node:
            server.stop()
        for server in self.bed.node, self.bed.primary.agent:
            server.start()
        stuck.wait_until_free()
