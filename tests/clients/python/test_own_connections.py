"""The statements that run on the application's connections, and their order. Only the outcome ends
a branch that may be prepared."""
import asyncio
import unittest
from typing import List, Optional, Sequence, Tuple

import assent
from assent.v1 import common_pb2
from assent.v1 import transaction_service_pb2 as api
from test_outcomes import AWAY, WithServers, commits_with
from timeouts import HANG_TIMEOUT

ABORTED = commits_with(outcome=common_pb2.OUTCOME_ABORTED)


class Connection:
    """Records its statements. One of them can be set to fail."""

    def __init__(self, number: int, fails: Optional[str] = None) -> None:
        self.ran: List[str] = []
        self.fails = fails
        self.session = assent.Session(number, self.execute, self.close)

    def execute(self, sql: str) -> None:
        self.ran.append(sql)
        if sql == self.fails:
            raise OSError("connection reset")

    def close(self) -> None:
        self.ran.append("(closed)")


class PooledMysqlConnector:
    """A fake of mysql-connector's pooled connection, whose close() resets it for reuse."""

    __module__ = "mysql.connector.pooling"

    def __init__(self) -> None:
        self.ran: List[str] = []
        self.description: Optional[Sequence[str]] = None

    def cursor(self) -> "PooledMysqlConnector":
        return self

    def execute(self, sql: str) -> None:
        self.ran.append(sql)
        self.description = ["id"] if sql.startswith("SELECT") else None

    def fetchall(self) -> List[Tuple[int]]:
        return [(12,)]

    def close(self) -> None:
        """For use as a cursor. The client must not call it on the connection."""

    def disconnect(self) -> None:
        self.ran.append("(disconnected)")


class OwnConnections(WithServers):
    def setUp(self) -> None:
        super().setUp()
        self.pg, self.my = Connection(11), Connection(12)

    def transaction(self) -> assent.Transaction:
        return self.client.transaction(connections={"pg": self.pg.session, "my": self.my.session})

    def test_commit(self) -> None:
        with self.transaction():
            self.assertEqual(self.pg.ran, ["begin pg"])
        self.assertEqual(self.pg.ran, ["begin pg", "end pg", "prepare pg", "commit pg"])
        self.assertEqual(self.my.ran, ["begin my", "end my", "prepare my", "commit my"])
        held = [branch.app_held for branch in self.coordinator.requests("Begin")[0].branches]
        self.assertEqual([(one.connection_id, one.finisher) for one in held],
                         [("11", common_pb2.FINISHER_APP), ("12", common_pb2.FINISHER_APP)])
        self.client.close()  # Waits until the report is sent.
        reported = self.coordinator.requests("ReportFinished")[0].gids
        self.assertEqual([gid[-3:] for gid in sorted(reported)], [":my", ":pg"])

    def test_tag_follows_begin(self) -> None:
        self.coordinator.tag = ["lock", "limit"]
        with self.transaction():
            self.assertEqual(self.pg.ran, ["begin pg", "lock", "limit"])

    def test_steps_of_the_server_are_sent_unchanged(self) -> None:
        self.coordinator.steps = common_pb2.BranchSteps(
            marker="mark", commit_trap="trap", marker_check="check", release_trap="release",
            commit=["primary", "finish"])
        self.pg.session.commit_guard, self.my.fails = True, "primary"
        with self.transaction():
            pass
        self.assertEqual(self.pg.ran, ["begin pg", "mark", "trap", "check", "release", "end pg",
                                       "prepare pg", "primary", "finish"])
        self.assertEqual(self.my.ran[1:], ["mark", "check", "end my", "prepare my", "primary"])

    def test_own_pending_branches_count_as_applied(self) -> None:
        pending = [api.PendingBranch(gid=f"{gid}", resource=gid[-2:], yours=True)
                   for gid in (self.gid("pg"), self.gid("my"))]
        self.coordinator.then("Commit", commits_with(outcome=common_pb2.OUTCOME_COMMITTED,
                                                     pending=pending))
        with self.transaction() as tx:
            pass
        assert tx.result is not None
        self.assertTrue(tx.result.applied)
        self.assertEqual(tx.result.pending, ())

    def test_outcome_stays_committed_after_the_coordinator_stops_responding(self) -> None:
        self.give_up_after(commit=0.3)
        pending = [api.PendingBranch(gid=self.gid("pg"), resource="pg", yours=True),
                   api.PendingBranch(gid="other", resource="stock", reason="agent away")]
        self.coordinator.then("Commit", commits_with(outcome=common_pb2.OUTCOME_COMMITTED,
                                                     pending=pending), *[AWAY] * 100)
        with self.transaction() as tx:
            pass
        self.assertEqual(str(tx.result), "COMMITTED, not yet applied; stock: agent away")
        self.assertGreater(len(self.asked()), 1)

    def gid(self, resource: str) -> str:
        return f"bank.0000000000001.0000.00000001.00000000:{resource}"

    def test_body_raises(self) -> None:
        with self.assertRaises(ZeroDivisionError):
            with self.transaction():
                raise ZeroDivisionError
        self.assertEqual(self.pg.ran, ["begin pg", "abandon pg"])
        self.assertEqual(self.asked(), ["Rollback"])

    def test_aborted(self) -> None:
        self.coordinator.then("Commit", ABORTED)
        with self.assertRaises(assent.Aborted):
            with self.transaction():
                pass
        self.assertEqual(self.my.ran[-2:], ["prepare my", "rollback my"])

    def test_unclear_prepare_is_never_committed(self) -> None:
        self.my.fails = "prepare my"
        with self.assertRaisesRegex(assent.Aborted, "my: PREPARE failed on its connection: conn"):
            with self.transaction():
                pass
        self.assertEqual(self.asked(), ["Rollback"])
        self.assertEqual(self.pg.ran[-2:], ["prepare pg", "rollback pg"])
        self.assertEqual(self.my.ran[-2:], ["prepare my", "rollback my"])

    def test_unknown_outcome_ends_nothing(self) -> None:
        self.give_up_after(commit=0.3)
        self.coordinator.then("Commit", *[AWAY] * 100)
        with self.assertRaises(assent.OutcomeUnknown):
            with self.transaction():
                pass
        # MariaDB ties a prepared branch to its session, which no pool may reset.
        self.assertEqual(self.my.ran[-2:], ["prepare my", "(closed)"])
        self.assertEqual(self.pg.ran[-1], "prepare pg")

    def test_unknown_outcome_with_a_pool_of_mysql_connector(self) -> None:
        self.give_up_after(commit=0.3)
        self.coordinator.then("Commit", *[AWAY] * 100)
        pooled = PooledMysqlConnector()
        with self.assertRaises(assent.OutcomeUnknown):
            with self.client.transaction(connections={"my": pooled}):
                pass
        self.assertEqual(pooled.ran, ["SELECT CONNECTION_ID() + 0", "begin my", "end my",
                                      "prepare my", "(disconnected)"])

    def test_commit_that_fails_here_is_left_to_the_agent(self) -> None:
        self.my.fails = "commit my"
        with self.assertLogs("assent", "INFO") as logs:
            with self.transaction() as tx:
                pass
        self.assertIn("so the agent will: connection reset", logs.output[0])
        self.assertEqual(self.my.ran[-2:], ["commit my", "(closed)"])
        assert tx.result is not None
        self.assertTrue(tx.result.committed)

    def test_connection_that_can_not_begin(self) -> None:
        self.my.fails = "begin my"
        with self.assertRaisesRegex(assent.Aborted, "my: its connection could not begin"):
            self.transaction().begin()
        self.assertEqual(self.pg.ran, ["begin pg", "abandon pg"])
        self.assertEqual(self.my.ran, ["begin my"])  # Its existing transaction is unaffected.
        self.assertEqual(self.asked(), ["Rollback"])

    def test_execute_is_refused_on_an_enlisted_resource(self) -> None:
        with self.assertRaisesRegex(assent.InvalidArgument, "pg uses an enlisted connection"):
            with self.transaction() as tx:
                tx.execute("pg", "SELECT 1")

    def test_joined_transaction_only_prepares(self) -> None:
        with self.client.transaction() as tx:
            at_most = tx.remaining
            headers = [("User-Agent", "x"), *tx.headers().items()]
            with self.client.join(headers, connections={"my": self.my.session}) as joined:
                self.assertEqual(joined.gtrid, tx.gtrid)
                self.assertLessEqual(joined.remaining, at_most + 0.01)
                self.assertGreaterEqual(joined.remaining, tx.remaining - 0.01)
                joined.execute("pg", "SELECT 1")
            self.assertEqual(self.my.ran, ["begin my", "prepare my", "(closed)"])
            self.assertEqual(self.asked(), [])
        enlisted = self.agent.requests("Enlist")[0]
        self.assertEqual(enlisted.app_held.finisher, common_pb2.FINISHER_AGENT)

    def test_joined_transaction_that_fails_prevents_the_commit(self) -> None:
        context = self.client.transaction().begin().headers()
        with self.assertRaises(ZeroDivisionError):
            with self.client.join(context, connections={"my": self.my.session}):
                raise ZeroDivisionError
        self.assertEqual(self.my.ran, ["begin my", "abandon my"])
        self.assertEqual(self.asked(), ["Rollback"])

    def test_unknown_drivers_and_wrong_contexts(self) -> None:
        with self.assertRaisesRegex(assent.InvalidArgument, "pg: .*builtins.int.*assent.Session"):
            self.client.transaction(connections={"pg": 5}).begin()
        for carrier, words in (({}, "header 'assent-transaction' is missing"),
                               ("a b;remaining-ms=1", "does not begin with a gtrid"),
                               ("a;x=1", "lacks remaining-ms"), ("a;remaining-ms=-1", "86400000")):
            with self.assertRaisesRegex(assent.InvalidArgument, words):
                self.client.join(carrier)

    def test_asynchronous_connection_in_a_blocking_client(self) -> None:
        async def execute(sql: str) -> None:
            self.fail(f"it ran {sql}")

        session = assent.Session(1, execute)
        with self.assertRaisesRegex(assent.InvalidArgument, "execute.* use AsyncClient"):
            self.client.transaction(connections={"pg": session}).begin()

    def test_cancelled_while_it_prepares(self) -> None:
        async def main() -> None:
            preparing = asyncio.Event()

            async def execute(sql: str) -> None:
                self.my.execute(sql)
                if sql == "prepare my":
                    preparing.set()
                    await asyncio.Event().wait()

            session = assent.Session(12, execute, self.my.close)
            client = assent.AsyncClient(self.coordinator.address, agents=self.agent.address)
            async with client:
                tx = await client.transaction(connections={"my": session}).begin()
                committing = asyncio.ensure_future(tx.commit())
                await asyncio.wait_for(preparing.wait(), HANG_TIMEOUT)
                with self.assertRaises(TimeoutError):
                    await asyncio.wait_for(committing, 0.1)

        asyncio.run(main())
        self.assertEqual(self.asked(), ["Rollback"])
        self.assertEqual(self.my.ran[-2:], ["prepare my", "rollback my"])

    def test_asyncio(self) -> None:
        async def main() -> None:
            client = assent.AsyncClient(self.coordinator.address, agents=self.agent.address)
            async with client:
                sessions = {"pg": self.pg.session, "my": self.my.session}
                async with client.transaction(connections=sessions):
                    pass

        asyncio.run(main())
        self.assertEqual(self.pg.ran, ["begin pg", "end pg", "prepare pg", "commit pg"])


if __name__ == "__main__":
    unittest.main()
