"""One change of a database in each test, with the exact report that it must cause."""
import os
import signal
import unittest
from contextlib import closing, suppress
from typing import Any, List, Set

import assent
from assent_testkit.clients import PATIENCE
from assent_testkit.databases.postgresql import Postgresql
from assent_testkit.databases.templates import template
from assent_testkit.installation import LOSSES, statements
from assent_testkit.testbed import insert, unique
from assent_testkit.waiting import wait_until
from scenario_case import Scenario


class Standbys(Scenario):
    def test_promoted_copy_takes_no_branch(self) -> None:
        bed = self.install()
        bed.build_standby()
        bed.transfer(5)
        bed.standby.database.take_over()
        bed.transfer(10)
        self.assertIn("agent db2 ", bed.wait_for_finding("server_refused"))
        bed.transfer(10)
        bed.primary.agent.stop(signal.SIGTERM)
        with self.assertRaises(assent.Aborted):
            self.try_batch(retry_for=3)
        bed.primary.agent.start()
        bed.transfer(10)
        self.assertEqual(bed.differences(), set())
        self.assertEqual(bed.torn(), {})
        self.assertIn("agent db2 ", bed.findings()["server_refused"])
        self.assert_needs_operator()

    def test_host_is_lost_with_its_agent(self) -> None:
        bed = self.install()
        lost = self.lose_host_and_commits()
        self.assert_lost(lost)
        bed.standby.agent.tables = bed.primary.agent.tables
        bed.standby.agent.start()
        wait_until("the old agent is back", lambda: bed.is_connected(bed.standby))
        bed.transfer(4)
        self.assert_lost(lost)

    def test_agent_beside_standby_is_healthy(self) -> None:
        def check() -> None:
            bed.transfer(6)
            bed.wait_until_healthy()
            for command in ["status"], ["doctor"], ["orphans"], ["ask", "SELECT 1", "--consistent"]:
                with self.subTest(primary=bed.primary.agent.name, command=command):
                    bed.ctl("", *command)
            client.run(lambda tx: [tx.execute(*one) for one in statements(unique())])
            with client.snapshot(["bank", "ledger"]) as view:
                self.assertEqual(view.execute("bank", "SELECT 1").scalar(), 1)
            self.assertEqual(bed.differences(), set())

        bed = self.install()
        bed.build_standby()
        client = self.enterContext(assent.Client(bed.addresses, patience=PATIENCE, agents=[
            host.agent.options["listen"] for host in (bed.standby, bed.primary, bed.ledger)]))
        check()
        bed.primary.database.shut_down()
        bed.standby.database.take_over()
        # Otherwise its agent may notice the restart only after health was seen to be ok.
        bed.expect("the old primary's outage is reported", lambda: any(
            "by agent db1" in one["message"] for one in bed.health()["findings"]))
        bed.swap_roles()
        bed.standby.database.boot_as_standby(bed.primary.database)
        check()


class Failback(Scenario):
    """The role moves between agents, of which only one knows how a branch ended."""

    def fail_over(self) -> None:
        self.bed.primary.database.stop()
        self.bed.standby.database.take_over()
        self.bed.swap_roles()

    def fail_back(self) -> None:
        bed = self.bed
        bed.build_standby(synchronous=True)
        self.commit_past_a_logged_mark()
        self.fail_over()
        bed.build_standby(synchronous=True)
        for _ in range(3):  # Marks are a second apart, so this spans the agent's inquiry age.
            self.commit_past_a_logged_mark()
        self.assertEqual(bed.findings(), {})

    def accept_standby(self) -> None:
        self.bed.wait_for_finding("server_refused")
        self.bed.accept(self.bed.standby)
        self.bed.swap_roles()

    def test_commit_by_the_other_agent(self) -> None:
        bed = self.install()
        bed.build_standby(synchronous=True)
        bed.transfer_and_mark()
        with self.between_vote_and_decision("COMMITTED"):
            bed.primary.database.set_synchronous(False)
            bed.standby.database.take_over()
            self.accept_standby()
        self.fail_back()
        self.assertEqual(bed.differences(), set())

    def test_unacknowledged_commit(self) -> None:
        bed = self.install()
        bed.build_standby(synchronous=True)
        bed.transfer_and_mark()
        with self.between_vote_and_decision("COMMITTED") as gtrid:
            bed.primary.agent.freeze()
            bed.ledger.agent.thaw()
            bed.expect("it is decided", lambda: bed.report("show", gtrid)["outcome"] == "COMMITTED")
            [sql] = [one["hand_sql"][0]["commit"] for one in bed.report("show", gtrid)["branches"]
                     if one["resource"] == "bank"]
            bed.primary.agent.stop()
            wait_until("the agent's sessions have ended", lambda: self.kind == "postgresql" or not
                       bed.primary.database.run("SELECT 1 FROM information_schema.processlist "
                                                "WHERE user = 'ordinary'"))
            bed.primary.database.run(sql)  # Stands for the agent's last statement.
            self.fail_over()
        self.assertEqual(bed.differences(), set())
        self.assertEqual(set(bed.findings()), {"agent_absent"})

    def test_abort_while_refused(self) -> None:
        # The clone has the same timeline, and assigns the branch's xid to another transaction.
        bed = self.install()
        bed.transfer_and_mark()
        bed.standby.database.clone(bed.primary.database)
        bed.standby.database.boot()
        bed.standby.agent.start()
        with self.between_vote_and_decision("ABORTED") as gtrid:
            self.accept_standby()
            bed.primary.database.overtake(bed.standby.database.position())
            bed.standby.database.stop()
            bed.command("rollback", gtrid)
        self.fail_back()
        self.assertEqual(bed.differences(), set())

    def test_cleared_loss_stays_cleared(self) -> None:
        bed = self.install()
        bed.transfer_and_mark()
        bed.build_standby()
        bed.standby.database.take_over()
        bed.wait_for_finding("server_refused")
        lost = self.commit_past_a_logged_mark()
        self.accept_standby()
        self.assert_lost(lost)
        bed.clear()
        self.fail_back()


class FailbackOnMariadb(Failback):
    kind = "mariadb"


class OwnVotes(Scenario):
    def commit_on_replaced_server(self, mutant: str = "") -> bool:
        """Returns whether a session of the old primary commits after another one is accepted."""
        bed = self.install(mutant=mutant)
        client = self.enterContext(bed.client_of(bed.primary))
        connections = {name: self.enterContext(closing(host.database.connect_as_application()))
                       for name, host in (("bank", bed.primary), ("ledger", bed.ledger))}

        def commit(entry: str) -> None:
            with client.transaction(connections=connections):
                for resource, sql in statements(entry):
                    connections[resource].cursor().execute(sql)

        for _ in range(3):  # After its first commit a session votes for itself.
            commit(unique())
        bed.build_standby()
        bed.standby.database.take_over()
        bed.wait_for_finding("server_refused")
        commit(unique())
        bed.accept(bed.standby)
        for _ in range(3):
            with suppress(assent.Aborted, assent.InvalidArgument):  # The client may close it.
                commit("stale")
                return True
        self.assertNotIn("stale", bed.ledger.database.entries() | bed.primary.database.entries())
        return False

    def test_session_on_replaced_server_cannot_commit(self) -> None:
        self.assertFalse(self.commit_on_replaced_server())

    def test_seeded_bug_lets_it_commit(self) -> None:
        self.assertTrue(self.commit_on_replaced_server("stale_vote_counts"))


class OwnVotesOnMariadb(OwnVotes):
    kind = "mariadb"


class Findings(Scenario):
    def test_survives_restart_of_all_coordinators(self) -> None:
        def restart() -> None:
            for node in bed.nodes:
                node.stop()
            for node in bed.nodes:
                node.start()
            bed.transfer()

        bed = self.install(nodes=3)
        lost = self.lose_host_and_commits()
        self.assert_lost(lost)
        restart()
        self.assert_lost(lost)
        bed.clear()
        restart()
        self.assertEqual(bed.torn(), {})
        self.assertFalse(LOSSES & set(bed.findings()))

    def test_survives_backup_and_restore(self) -> None:
        bed = self.install()
        lost = self.lose_host_and_commits()
        self.assert_lost(lost)
        bed.command("backup", "saved")
        for server in (bed.primary.agent, bed.ledger.agent, bed.node):
            server.stop(signal.SIGTERM)
        bed.node.options["data_dir"] = str(bed.directory / "restored")
        bed.node.initialize("--restore", str(bed.directory / "saved"))
        bed.node.start()
        for host in (bed.primary, bed.ledger):
            host.agent.start("--repin")
        bed.transfer()
        self.assert_lost(lost)

    def test_two_groups(self) -> None:
        def commit_in_both_groups() -> Set[str]:
            gtrids: Set[str] = set()

            def both() -> bool:  # The key selects the group.
                gtrids.add(bed.batches.batch(statements(unique()),
                                             client_key=unique()).result.gtrid)
                return len({gtrid.rpartition(".")[0] for gtrid in gtrids}) == 2

            wait_until("both groups have committed", both)
            return gtrids

        def refuse(agent: str) -> bool:
            return any(one["code"] == "server_refused" and f"agent {agent} " in one["message"]
                       and one["groups"] == [0, 1] for one in bed.health()["findings"])

        bed = self.install(groups=2)
        commit_in_both_groups()
        bed.build_standby()
        bed.standby.database.take_over()
        bed.expect("both groups refuse the copy", lambda: refuse("db2"))
        lost = commit_in_both_groups()
        bed.accept(bed.standby)
        bed.swap_roles()
        bed.expect("both groups refuse the old primary", lambda: refuse("db1"))
        commit_in_both_groups()
        self.assert_lost(lost)
        bed.clear()
        bed.build_standby()
        bed.wait_until_healthy()


class ReplacedData(Scenario):
    revoke = "REVOKE CREATE ON DATABASE bank FROM ordinary"

    def test_different_database(self) -> None:
        def identity() -> str:
            return next(str(one["identity"]) for one in bed.report("resource", "list")["resources"]
                        if one["name"] == "bank")

        bed = self.install()
        lost = self.commit_past_a_logged_mark()
        original = identity()
        bed.primary.agent.stop(signal.SIGTERM)
        bed.primary.database.restore(template(self.kind, "ledger"))
        bed.primary.database.boot()
        bed.primary.agent.start()
        message = bed.wait_for_finding("server_refused")
        self.assertIn("agent db1 ", message)
        self.assertIn(original, message)
        with self.assertRaises(assent.Aborted):
            self.try_batch(retry_for=0)
        self.assertEqual(bed.primary.database.entries(), set())
        self.assertEqual(identity(), original)
        bed.ctl("", "resource", "accept", "bank", "--reason", "migrated")
        self.assertRegex(bed.command("audit", "list"), "accept.* bank .*migrated")
        bed.transfer()
        wait_until("the catalog has the new identity", lambda: identity() != original)
        self.assertIn(identity(), message)
        self.assertEqual(set(bed.torn()), lost)
        bed.clear()
        self.assertRegex(bed.command("audit", "list"), "clear.* bank")
        bed.wait_until_healthy()

    def test_dump_is_reloaded_into_running_server(self) -> None:
        bed = self.install()
        bed.transfer_and_mark()
        dump = bed.primary.database.dump()
        lost = self.commit_past_a_logged_mark()
        bed.primary.database.reload(dump)
        self.assert_lost(lost)
        bed.transfer_and_mark()
        bed.clear()
        bed.wait_until_healthy()

    def test_missing_table(self) -> None:
        def advice() -> List[Any]:
            return [check for one in bed.report("doctor", "bank")["examinations"]
                    for check in one["checks"]
                    if check["name"] == "history table" and check["level"].lower() != "ok"]

        def restart() -> None:
            bed.primary.database.stop()
            bed.primary.database.boot()
            bed.transfer()

        bed = self.install(setup=tuple(self.revoke.split(";")))
        bed.transfer(3)
        [check] = advice()
        self.assertEqual(check["level"].lower(), "advice")
        restart()
        self.assertIn("history table", bed.wait_for_finding("commits_unproven"))
        bed.expect("health is unknown", lambda: bed.health()["state"] == "unknown")
        printed = bed.command("doctor", "bank").splitlines()
        bed.primary.database.run(*(line for line in printed if line.endswith(";")))
        bed.clear()
        self.assertEqual(advice(), [])
        bed.transfer_and_mark()
        restart()
        bed.wait_until_healthy()


class ReplacedDataOnMariadb(ReplacedData):
    kind = "mariadb"
    revoke = ("REVOKE CREATE ON bank.* FROM ordinary;GRANT CREATE ON assent_witness TO ordinary;"
              "GRANT CREATE ON assent_identity TO ordinary")


class StaleOrder(Scenario):
    """A former primary's agent receives COMMIT while the primary is down, and keeps retrying."""

    def test_failover_does_not_report_a_repaired_loss_again(self) -> None:
        bed = self.install(apply_wait_ms=100)
        bed.transfer_and_mark()
        bed.build_standby(synchronous=True)
        bed.transfer_and_mark()
        bed.primary.database.stop()  # Only an agent that has served announces the resource.
        bed.standby.database.take_over()
        bed.swap_roles()
        self.commit_past_a_logged_mark()
        bed.primary.database.back_up(bed.backup)
        self.commit_past_a_logged_mark()
        with self.between_vote_and_decision("COMMITTED") as gtrid:
            bed.primary.stop()
        bed.expect("the order has arrived", lambda: gtrid in bed.standby.agent.log.read_text())
        bed.primary.database.restore(bed.backup)
        bed.primary.database.boot()
        bed.primary.agent.start()
        bed.wait_for_finding("heuristic_outcome")
        bed.command("forget", gtrid)
        bed.clear()
        bed.build_standby(synchronous=True)
        bed.wait_until_healthy()
        bed.primary.stop()
        bed.standby.database.take_over()
        bed.expect("the report has arrived", lambda: "heuristic_outcome" in bed.findings() or
                   "absence_dismissed" in bed.node.log.read_text())
        self.assertNotIn("heuristic_outcome", bed.findings())


class OrderAtStandby(Scenario):
    """The standby's agent receives COMMIT while the primary's agent is down."""

    def test_report_before_the_new_generation_is_dismissed(self) -> None:
        bed = self.install(apply_wait_ms=100)
        bed.build_standby(synchronous=True)
        bed.transfer_and_mark()
        bed.primary.database.stop()  # Only an agent that has served announces the resource.
        bed.standby.database.take_over()
        bed.swap_roles()
        bed.build_standby(synchronous=True)
        # An attempt on a session from before the rebuild counts as a possible commit.
        for _ in range(3):
            self.commit_past_a_logged_mark()
            with self.between_vote_and_decision("COMMITTED") as gtrid:
                bed.primary.agent.stop()
            bed.expect("the order has arrived", lambda: gtrid in bed.standby.agent.log.read_text())
            bed.primary.agent.start()
            bed.expect("it has ended", lambda: not bed.report("list")["transactions"])
        bed.primary.agent.freeze()  # The next generation waits for its check.
        bed.primary.database.stop()
        bed.standby.database.take_over()
        bed.expect("the report has arrived", lambda: "heuristic_outcome" in bed.findings() or
                   "absence_dismissed" in bed.node.log.read_text())
        bed.primary.agent.thaw()
        self.assertNotIn("heuristic_outcome", bed.findings())


class LateRollback(Scenario):
    """After a failover, a branch of an ended commit is prepared, and the agent can't commit it."""

    def test_manual_rollback_is_reported(self) -> None:
        bed = self.install()
        bed.transfer_and_mark()
        bed.build_standby(synchronous=True)
        begun, work = bed.begin(""), dict(statements(unique()))
        gid = bed.open("", begun, "bank", work["bank"]).gid
        bed.open("", begun, "ledger", work["ledger"])
        self.assertEqual(bed.commit("", begun), "COMMITTED")
        self.commit_past_a_logged_mark()
        bed.primary.stop()
        bed.standby.database.take_over()
        bed.swap_roles()
        bed.transfer_and_mark()
        bed.primary.database.run("BEGIN", insert(unique()), f"PREPARE TRANSACTION '{gid}'")
        bed.expect("the agent's commit is refused",
                   lambda: "finish_waits" in bed.primary.agent.log.read_text())
        bed.primary.database.run(f"ROLLBACK PREPARED '{gid}'")
        bed.wait_for_finding("heuristic_outcome")


class MissedCommit(Scenario):
    """An administrator rolls back a branch just before its application commits it."""
    kind = "mariadb"

    def test_absence_is_not_taken_for_the_commit(self) -> None:
        bed = self.install(finish_grace_ms=600_000)
        database, work = bed.primary.database, dict(statements(unique()))
        with closing(database.connect_as_application()) as connection:
            begun = bed.begin("", branches=[{"resource": "bank", "app_held": {
                "finisher": "FINISHER_APP", "connection_id": str(connection.thread_id())}}])
            branch = begun.branches[0]
            bed.open("", begun, "ledger", work["ledger"])
            for sql in *branch.statements.begin, work["bank"], *branch.statements.prepare:
                connection.cursor().execute(sql)
            self.assertEqual(bed.commit("", begun), "COMMITTED")
            session = connection.thread_id()
        bed.expect("the session has ended", lambda: not database.run(
            f"SELECT id FROM information_schema.processlist WHERE id = {session}"))
        database.run(branch.statements.rollback)
        bed.node.call("", "Get", gtrid=begun.gtrid, missing=[branch.gid])
        bed.wait_for_finding("heuristic_outcome")
        states = {one["gid"]: one["state"] for one in bed.report("show", begun.gtrid)["branches"]}
        self.assertEqual(states[branch.gid], "HAZARD")


@unittest.skipUnless(os.environ.get("ASSENT_MYSQL"), "MySQL could not be fetched")
class MissedCommitOnMysql(MissedCommit):
    kind = "mysql"


class UnfinishedCommit(Scenario):
    """The agent is pointed at a different database before it has committed a branch."""

    def setUp(self) -> None:
        bed = self.install(apply_wait_ms=100)
        bed.transfer_and_mark()
        with self.between_vote_and_decision("COMMITTED") as self.gtrid:
            bed.primary.stop()
        bed.standby.database.restore(template(self.kind, "ledger"))
        bed.standby.database.boot()
        self.original_address = bed.primary.agent.tables
        bed.primary.agent.tables = bed.standby.agent.tables
        bed.primary.agent.start()
        bed.wait_for_finding("server_refused")

    def test_waits_for_the_original_database(self) -> None:
        bed = self.bed
        bed.wait_for_finding("branch_stuck")
        self.assertEqual(bed.report("show", self.gtrid)["state"], "COMMITTED")
        bed.primary.agent.stop()
        bed.primary.agent.tables = self.original_address
        bed.primary.database.boot()
        bed.primary.agent.start()
        bed.wait_until_healthy()
        self.assertEqual(bed.differences(), set())

    def test_becomes_a_hazard_when_the_database_is_accepted(self) -> None:
        bed = self.bed
        self.assertEqual(bed.report("show", self.gtrid)["state"], "COMMITTED")
        bed.accept(bed.primary)
        bed.wait_for_finding("heuristic_outcome")
        self.assertEqual([one["state"] for one in bed.report("show", self.gtrid)["branches"]
                          if one["resource"] == "bank"], ["HAZARD"])
        self.assertIn(self.gtrid, bed.torn())
        bed.command("forget", self.gtrid)
        bed.clear()
        bed.transfer()
        bed.wait_until_healthy()


class UnfinishedCommitOnMariadb(UnfinishedCommit):
    kind = "mariadb"


@unittest.skipUnless(os.environ.get("ASSENT_MYSQL"), "MySQL could not be fetched")
class UnfinishedCommitOnMysql(UnfinishedCommit):
    kind = "mysql"


class PostgresqlBackups(Scenario):
    def test_recovery_to_just_before_a_commit(self) -> None:
        """The recovered server has the branch prepared, so the unwanted commit is repeated."""
        bed = self.install()
        database = bed.primary.database
        assert isinstance(database, Postgresql)
        bed.transfer_and_mark()
        database.back_up(bed.backup)
        kept = bed.transfer_and_mark()
        unwanted = bed.batches.batch(statements("unwanted")).result.gtrid
        xid = database.value("SELECT xmin FROM entries WHERE id = 'unwanted'")
        lost = self.commit_past_a_logged_mark()
        database.recover_to_before(bed.backup, xid)
        bed.expect("the commit is repeated", lambda: "unwanted" in database.entries())
        self.assert_lost(lost)
        self.assertEqual(bed.torn().get(unwanted), "recommitted")
        self.assertFalse(kept & set(bed.torn()))

    def test_owner_can_dump_the_history_table(self) -> None:
        bed = self.install(setup=(
            "CREATE ROLE keeper LOGIN", "ALTER DATABASE bank OWNER TO keeper",
            "ALTER TABLE entries OWNER TO keeper", "ALTER TABLE totals OWNER TO keeper"))
        bed.transfer_and_mark()
        database = bed.primary.database
        assert isinstance(database, Postgresql)
        self.assertRegex(database.dump("keeper").decode(), r"COPY assent_history\.marks .*\nbank\.")
