"""Follows the procedures of docs/operations/database-changes.md."""
import shutil
import signal
import subprocess
import unittest
from contextlib import closing
from typing import Any, Callable, List, Set

from assent_testkit.databases.postgresql import Postgresql
from assent_testkit.databases.templates import template
from assent_testkit.installation import LOSSES, Installation, statements
from assent_testkit.testbed import unique
from assent_testkit.timeouts import HANG_TIMEOUT
from scenario_case import Scenario


class Procedure(Scenario):
    def commit_serializable(self, bed: Installation) -> None:
        with bed.client_of(bed.primary) as client:
            client.run(lambda tx: [tx.execute(*one) for one in statements(unique())],
                       isolation="serializable", retry_for=HANG_TIMEOUT)

    def pause_during_a_transaction(self) -> None:
        bed = self.bed
        with bed.client_of(bed.primary) as client, client.transaction() as tx:
            for one in statements(unique()):
                tx.execute(*one)
            bed.command("pause", "bank")
            self.assertIn(tx.gtrid, bed.command("list"))
        bed.expect("no transaction is left", lambda: not bed.report("list")["transactions"])
        bed.expect("nothing is prepared", lambda: not bed.primary.database.prepared())

    def wait_for_last_mark(self) -> None:
        """Each entry was inserted by one branch."""
        database = self.bed.primary.database
        self.bed.expect("a mark covers every commit", lambda: len(database.entries()) ==
                        database.value(f"SELECT SUM(branches) FROM {database.mark_table}"))

    def assert_intact(self, bed: Installation) -> None:
        bed.transfer_and_mark()
        bed.wait_until_healthy()
        self.assertEqual(bed.torn(), {})
        self.assertEqual(bed.differences(), set())


class Upgrade(Procedure):
    def migrate(self, copy: Callable[[], None]) -> None:
        bed = self.bed
        bed.transfer_and_mark()
        self.commit_serializable(bed)
        self.pause_during_a_transaction()
        self.wait_for_last_mark()
        bed.primary.agent.stop(signal.SIGTERM)
        copy()
        bed.primary.agent.start()
        if self.kind == "postgresql":
            bed.wait_for_finding("server_refused")
            bed.command("resource", "accept", "bank")
        bed.command("resume", "bank")
        self.commit_serializable(bed)

    def dump_into_new_server(self, *afterwards: str) -> None:
        database = self.bed.primary.database
        dump = database.dump()
        database.restore(template(self.kind, "ledger"))
        database.boot()
        database.reload(dump)
        database.run(*afterwards)

    def test_pg_upgrade(self) -> None:
        data = template(self.kind, "bank", compact=False)
        database = self.install(data=data).primary.database
        assert isinstance(database, Postgresql)
        self.migrate(database.upgrade)
        self.assert_intact(self.bed)

    def test_postgresql_dump(self) -> None:
        self.install()
        self.migrate(self.dump_into_new_server)
        self.assert_intact(self.bed)

    def test_mariadb_dump(self) -> None:
        self.kind = "mariadb"
        self.install()
        self.migrate(self.dump_into_new_server)
        self.assert_intact(self.bed)

    def test_dump_without_the_history_table_is_reported(self) -> None:
        self.install()
        self.migrate(lambda: self.dump_into_new_server("DROP SCHEMA assent_history CASCADE"))
        self.assertTrue(LOSSES & set(self.bed.findings()))


class PointInTime(Procedure):
    """The restored server has an unwanted branch prepared, and the operator rolls it back."""

    def finish_recovery(self, unwanted: str, later: Set[str]) -> None:
        bed = self.bed
        self.assertIn(unwanted, str(bed.primary.database.prepared()))
        bed.primary.database.roll_back_prepared()
        bed.primary.agent.start()
        bed.transfer()
        bed.wait_for_finding("commits_lost")
        self.assertEqual(len(bed.differences()), len(later) + 1)
        self.assertLessEqual({unwanted, *later}, set(bed.torn()))
        bed.ledger.database.run(*(f"DELETE FROM entries WHERE id = '{entry}'"
                                  for entry in bed.differences()))
        bed.clear()
        self.assert_intact(bed)

    def test_postgresql_recovery_target(self) -> None:
        bed = self.install()
        database = bed.primary.database
        assert isinstance(database, Postgresql)
        database.back_up(bed.backup)
        bed.transfer_and_mark()
        unwanted = bed.batches.batch(statements("unwanted")).result.gtrid
        xid = database.value("SELECT xmin FROM entries WHERE id = 'unwanted'")
        later = self.commit_past_a_logged_mark()
        bed.primary.agent.stop(signal.SIGTERM)
        database.recover_to_before(bed.backup, xid)
        self.finish_recovery(unwanted, later)

    def test_postgresql_branch_that_a_mark_covers(self) -> None:
        bed = self.install(finish_grace_ms=60_000)
        database = bed.primary.database
        assert isinstance(database, Postgresql)
        database.back_up(bed.backup)
        bed.transfer_and_mark()
        begun = bed.begin("", branches=[{"resource": "bank",
                                         "app_held": {"finisher": "FINISHER_APP"}}])
        steps, work = begun.branches[0].statements, dict(statements("unwanted"))
        bed.open("", begun, "ledger", work["ledger"])
        database.run("SET ROLE ordinary", *steps.begin, work["bank"], *steps.prepare)
        self.assertEqual(bed.commit("", begun), "COMMITTED")
        bed.expect("a mark covers the prepared branch", lambda: len(database.entries()) <
                   database.value(f"SELECT SUM(branches) FROM {database.mark_table}"))
        database.run(steps.commit)
        bed.node.call("", "ReportFinished", gids=[begun.branches[0].gid])
        bed.expect("it has ended", lambda: not bed.report("list")["transactions"])
        xid = database.value("SELECT xmin FROM entries WHERE id = 'unwanted'")
        bed.primary.agent.stop(signal.SIGTERM)
        database.recover_to_before(bed.backup, xid)
        self.finish_recovery(begun.gtrid, set())

    def test_mariadb_snapshot(self) -> None:
        self.kind = "mariadb"
        bed = self.install()
        bed.transfer_and_mark()
        with self.between_vote_and_decision("COMMITTED") as unwanted:
            bed.primary.database.back_up(bed.backup)
        later = self.commit_past_a_logged_mark()
        bed.primary.agent.stop(signal.SIGTERM)
        bed.primary.database.restore(bed.backup)
        bed.primary.database.boot()
        self.finish_recovery(unwanted, later)


class StagingClone(Procedure):
    def foreign_branches(self, bed: Installation) -> List[Any]:
        return [check for one in bed.report("doctor", "bank")["examinations"]
                for check in one["checks"] if check["name"] == "branches of other clusters"]

    def test_inherited_branch(self) -> None:
        bed = self.install()
        bed.transfer_and_mark()
        self.commit_serializable(bed)
        with self.between_vote_and_decision("COMMITTED") as gtrid:
            bed.primary.database.back_up(bed.backup)
        staging = self.enterContext(Installation(self.kind, data=bed.backup))
        copy = staging.primary.database
        [locked] = bed.primary.database.entries() - copy.entries()
        staging.transfer_and_mark()
        self.assertIn(gtrid, str(copy.prepared()))
        self.assertEqual(self.foreign_branches(bed), [])
        [check] = self.foreign_branches(staging)
        self.assertIn(gtrid, check["found"])
        copy.run(check["remedy"].rpartition(", run ")[2])
        self.assertEqual(self.foreign_branches(staging), [])
        staging.batches.batch(statements(locked), retry_for=HANG_TIMEOUT)
        self.commit_serializable(staging)
        staging.wait_until_healthy()
        self.assert_intact(bed)


class StagingCloneOnMariadb(StagingClone):
    kind = "mariadb"


@unittest.skipUnless(shutil.which("mariadb-dump"), "mariadb-dump is not installed")
class ReplicaFromDump(Procedure):
    kind = "mariadb"

    def test_replica_can_be_promoted(self) -> None:
        bed = self.install()
        primary, replica = bed.primary.database, bed.standby.database
        login = ["--no-defaults", "--user=privileged", "--socket"]
        bed.transfer_and_mark()
        self.pause_during_a_transaction()
        with closing(primary.connect()) as locks:
            locks.cursor().execute("LOCK TABLES assent_names READ, entries READ, totals READ")
            dump = subprocess.check_output([
                "mariadb-dump", *login, primary.directory / "socket", "--single-transaction",
                "--master-data", "--gtid", "bank"])
        bed.command("resume", "bank")
        self.commit_past_a_logged_mark()

        replica.restore(template(self.kind, "ledger"))
        replica.boot("--read-only")
        replica.run("RESET MASTER", f"CHANGE MASTER TO MASTER_HOST = '{primary.machine.address}', "
                    f"MASTER_PORT = {primary.port}, MASTER_USER = 'privileged'")
        subprocess.check_output(["mariadb", *login, replica.directory / "socket", "bank"],
                                input=b"SET sql_log_bin = 0;\n" + dump)
        replica.run("START REPLICA")
        bed.standby.agent.start()
        self.commit_past_a_logged_mark()
        primary.demote()
        replica.promote(primary)
        bed.swap_roles()
        self.assert_intact(bed)
