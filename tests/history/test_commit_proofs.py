"""Commits that no mark covers. The agent is stopped meanwhile, and the sessions vote themselves."""
import os
import unittest
from contextlib import ExitStack, closing, contextmanager
from typing import Callable, Iterator, Set, Tuple

from assent_testkit.installation import LOSSES, statements
from assent_testkit.testbed import unique
from scenario_case import Scenario

NO_POSITIONS = ("REVOKE EXECUTE ON FUNCTION pg_current_wal_insert_lsn FROM PUBLIC",)


class Proofs(Scenario):
    setup: Tuple[str, ...] = ()

    def setUp(self) -> None:
        self.install(setup=self.setup)
        self.commit_past_a_logged_mark()

    @contextmanager
    def own_votes(self, *session_setup: str) -> Iterator[Callable[[], Set[str]]]:
        """Yields a function that commits two transactions, and returns their gtrids."""
        def commit() -> str:
            with client.transaction(connections=connections) as tx:
                for resource, sql in statements(unique()):
                    connections[resource].cursor().execute(sql)
                return str(tx.gtrid)

        bed = self.bed
        with ExitStack() as cleanup:
            client = cleanup.enter_context(bed.client_of(bed.primary))
            connections = {
                name: cleanup.enter_context(closing(host.database.connect_as_application()))
                for name, host in (("bank", bed.primary), ("ledger", bed.ledger))}
            for sql in session_setup:
                connections["bank"].cursor().execute(sql)
            commit()  # The agents verify the sessions.
            yield lambda: {commit(), commit()}

    def commit_without_a_mark(self, *session_setup: str) -> None:
        with self.own_votes(*session_setup) as commit:
            self.bed.primary.agent.stop()
            commit()

    def assert_no_alarm(self) -> None:
        self.bed.transfer_and_mark()
        self.assertEqual(self.bed.differences(), set())
        self.bed.wait_until_healthy()

    def restart(self) -> None:
        """MariaDB gets another name, which includes its directory as it does the host name."""
        database = self.bed.primary.database
        database.shut_down()
        if self.kind == "mariadb":
            database.data = database.data.rename(database.data.with_name("moved"))
        database.boot()
        self.bed.primary.agent.start()


class Postgresql(Proofs):
    lag = 4  # Marks.

    def test_switchover_raises_no_alarm(self) -> None:
        bed = self.bed
        bed.build_standby()
        self.commit_without_a_mark()
        bed.primary.database.demote()
        bed.standby.database.promote(bed.primary.database)
        bed.swap_roles()
        bed.standby.database.follow(bed.primary.database)
        bed.standby.agent.start()
        self.assert_no_alarm()

    def test_failover_to_a_lagging_standby_lists_exactly_the_lost_commits(self) -> None:
        bed = self.bed
        bed.build_standby()
        old, new = bed.primary.database, bed.standby.database
        bed.standby.agent.stop()
        with self.own_votes() as commit:
            bed.primary.agent.stop()
            commit()
            bed.expect("the standby has them", lambda: new.has_replayed(old))
            new.stop()
            lost = commit()
        if self.lag:
            bed.primary.agent.start()
        for _ in range(self.lag):
            lost |= bed.transfer_and_mark()
        position = old.position()
        bed.primary.stop()
        bed.swap_roles()
        new.boot(*([f"--primary_conninfo=port={old.port}"] if self.kind == "postgresql" else []))
        new.take_over()
        new.overtake([counter + 100 for counter in position])  # It assigns the xids again.
        bed.primary.agent.start()
        bed.expect("the loss is reported", lambda: LOSSES & set(bed.findings()))
        self.assertEqual(len(bed.differences()), len(lost))
        self.assertEqual(set(bed.torn()), lost)


class PostgresqlWithoutPositions(Postgresql):
    setup = NO_POSITIONS

    def test_restart_raises_no_alarm(self) -> None:
        self.commit_without_a_mark()
        self.restart()
        self.assert_no_alarm()

    def test_old_rows_are_deleted(self) -> None:
        database, table = self.bed.primary.database, "assent_history.commits"
        self.bed.transfer_and_mark()
        database.run(f"INSERT INTO {table} VALUES ('1', now(), now() - interval '1 minute')")
        self.bed.transfer_and_mark()
        self.bed.expect("it is deleted",
                        lambda: not database.run(f"SELECT FROM {table} WHERE xid = '1'"))


class Mariadb(Postgresql):
    kind = "mariadb"

    def test_new_name_raises_no_alarm(self) -> None:
        self.commit_without_a_mark()
        self.restart()
        self.assert_no_alarm()

    def test_rows_are_deleted_once_marks_cover_them(self) -> None:
        with self.own_votes() as commit:
            commit()
        self.bed.expect("no row is left",
                        lambda: not self.bed.primary.database.run("SELECT 1 FROM assent_names"))

    def test_oracle_mode_leaves_the_proof(self) -> None:
        self.commit_without_a_mark("SET sql_mode = ORACLE")
        self.restart()
        self.assert_no_alarm()

    def test_commit_without_its_row_is_unproven(self) -> None:
        database = self.bed.primary.database
        with self.own_votes() as commit, closing(database.connect()) as dump:
            self.bed.primary.agent.stop()
            dump.cursor().execute("LOCK TABLES assent_names READ")
            unproven = commit()
        self.restart()
        self.bed.wait_for_finding("commits_unproven")
        self.assertEqual(set(self.bed.torn()), unproven)

    def test_agent_commits_beside_a_dump_that_has_locked_the_table(self) -> None:
        with closing(self.bed.primary.database.connect()) as dump:
            dump.cursor().execute("LOCK TABLES assent_names READ")
            self.bed.transfer(5)
            with self.bed.client_of(self.bed.primary) as client, client.transaction() as tx:
                for resource, sql in statements(unique()):
                    tx.execute(resource, sql)
        self.assert_no_alarm()

    def test_branches_commit_where_the_row_cannot_be_prepared(self) -> None:
        self.bed.primary.database.run("SET GLOBAL max_prepared_stmt_count = 0")
        with self.own_votes() as commit:
            commit()
        self.assert_no_alarm()


@unittest.skipUnless(os.environ.get("ASSENT_MYSQL"), "MySQL could not be fetched")
class Mysql(Postgresql):
    kind = "mysql"
    lag = 0


class ManualRollback(Scenario):
    """A backup has a branch prepared, and the last mark covers it."""
    kind = "mariadb"

    def restore_and_roll_back(self) -> str:
        bed = self.install(finish_grace_ms=600_000)
        database, work = bed.primary.database, dict(statements(unique()))
        bed.transfer_and_mark()
        with closing(database.connect_as_application()) as connection:
            begun = bed.begin("", branches=[{"resource": "bank", "app_held": {
                "finisher": "FINISHER_APP", "connection_id": str(connection.thread_id())}}])
            branch = begun.branches[0]
            bed.open("", begun, "ledger", work["ledger"])
            for sql in *branch.statements.begin, work["bank"], *branch.statements.prepare:
                connection.cursor().execute(sql)
            self.assertEqual(bed.commit("", begun), "COMMITTED")
            bed.expect("a mark covers it", lambda: database.covered() == 2)
            database.back_up(bed.backup)
            mark = database.mark()
            connection.cursor().execute(branch.statements.commit)
        bed.node.call("", "Commit", gtrid=begun.gtrid, finished=[branch.gid])
        if self.kind == "mariadb":
            bed.expect("a further mark is written", lambda: database.mark() > mark)
        self.commit_past_a_logged_mark()
        bed.primary.stop()
        database.restore(bed.backup)
        database.boot()
        database.roll_back_prepared()
        bed.primary.agent.start()
        bed.wait_for_finding("commits_lost")
        return str(begun.gtrid)

    def test_is_listed(self) -> None:
        gtrid = self.restore_and_roll_back()
        self.assertIn(gtrid, self.bed.torn())
        self.assertEqual(len(self.bed.torn()), len(self.bed.differences()))


@unittest.skipUnless(os.environ.get("ASSENT_MYSQL"), "MySQL could not be fetched")
class ManualRollbackOnMysql(ManualRollback):
    kind = "mysql"
