"""A whole transaction in one call: Client.batch, and POST /v1/batches."""
import asyncio
import datetime
from decimal import Decimal
from typing import Any, Tuple

import assent
from assent_testkit.solo import AGENT
from entries import execute, insert
from metered import VIOLATION, WRITE, MeteredTest

ADD = "INSERT INTO entries (v) VALUES (%s)"
BOTH = [("bank_pg", ADD, ["a"], 1), ("bank_my", ADD, ["a"], 1)]


class ThroughClient(MeteredTest):
    def aborted(self, *more: Any) -> assent.Aborted:
        with self.assertRaises(assent.Aborted) as raised:
            self.client.batch([*BOTH, *more])
        self.assertFalse(raised.exception.retryable)
        self.assert_kept("", "")
        return raised.exception

    def test_one_call(self) -> None:
        with self.costs("GetStatus Batch", decisions=1):
            self.assertEqual(str(self.client.batch(BOTH).result), "COMMITTED")
        self.assert_kept("a", "a")
        with self.costs("Batch", decisions=1):
            self.client.batch([("bank_pg", ADD, ["b"]), ("bank_my", WRITE)])
        with self.costs("Batch", decisions=0):
            self.client.batch([("bank_pg", "SELECT 1")])

    def test_results_in_the_order_of_the_request(self) -> None:
        day, price = datetime.date(2024, 2, 29), Decimal("1.50")
        results = self.client.batch([
            ("bank_pg", "SELECT %(day)s::date", {"day": day}),
            ("bank_my", "SELECT CAST(%s AS DECIMAL(5, 2))", [price], 1),
            ("bank_pg", "SHOW transaction_isolation")], isolation="serializable")
        self.assertEqual([rows.scalar() for rows in results], [day, price, "serializable"])

    def test_missed_expect(self) -> None:
        error = self.aborted(("bank_my", "DELETE FROM entries", [], 0))
        self.assertEqual((error.cause.name, error.branch_cause.name, error.failed_statement),
                         ("CLIENT_ROLLBACK", "STATEMENT_FAILED", 2))

    def test_database_errors(self) -> None:
        for sql, index in ((insert("a"), 2), (VIOLATION, None)):
            error = self.aborted(("bank_pg", sql))
            self.assertEqual(
                (error.cause.name, error.resource, error.sqlstate, error.failed_statement),
                ("BRANCH_VOTED_NO", "bank_pg", "23505", index))
        self.aborted(("bank_pg", "COMMIT"))

    def test_serialization_failure_is_retried(self) -> None:
        execute(self.pg, "CREATE SEQUENCE batch_attempts")
        self.client.batch([*BOTH, ("bank_pg", "DO $$ BEGIN IF nextval('batch_attempts') = 1 THEN "
                                   "RAISE serialization_failure; END IF; END $$")])
        self.assertEqual(self.calls.count("Batch"), 2)
        self.assert_kept("a", "a")

    def test_key(self) -> None:
        first = self.client.batch(BOTH, client_key=self.id())
        with self.assertRaises(assent.AlreadyCommitted) as raised:
            self.client.batch(BOTH, client_key=self.id())
        self.assertEqual(raised.exception.gtrid, first.result.gtrid)

    def test_limits(self) -> None:
        self.assertEqual(len(self.client.batch([("bank_pg", WRITE)] * 100)), 100)
        self.aborted(*[(name, "SELECT repeat('x', 600000)") for name in ("bank_pg", "bank_my")])
        for parameters in ([], ["a"]):
            with self.assertRaisesRegex(assent.InvalidArgument, "nowhere"):
                self.client.batch([("nowhere", ADD, parameters)])

    def test_asyncio(self) -> None:
        async def main() -> None:
            async with self.new_client(assent.AsyncClient) as client:
                self.assertEqual([rows.rowcount for rows in await client.batch(BOTH)], [1, 1])

        with self.costs("GetStatus Batch", decisions=1):
            asyncio.run(main())
        self.assert_kept("a", "a")

    def test_slow_agent_is_down(self) -> None:
        self.servers.kill(AGENT)
        with self.impatient(), self.assertRaises(assent.Aborted) as raised:
            self.client.batch(BOTH, retry_for=0)
        self.assertTrue(raised.exception.retryable)
        self.servers.start()
        self.client.batch(BOTH)
        self.assert_kept("a", "a")


class OverHttp(MeteredTest):
    def post(self, *more: Any, **options: Any) -> Tuple[int, Any]:
        both = [{"resource": resource, "sql": ADD % place, "parameters": ["a"], "expect": 1}
                for resource, place in (("bank_pg", "$1"), ("bank_my", "?"))]
        return self.servers.post("/v1/batches", {"statements": [*both, *more], **options})

    def test_commit_and_key(self) -> None:
        with self.costs("", decisions=1):
            status, first = self.post({"resource": "bank_pg", "sql": "SELECT v FROM entries"},
                                      client_key=self.id())
            _, again = self.post(client_key=self.id())
        self.assertEqual((status, first["outcome"], first["results"][2]["rows"]),
                         (200, "COMMITTED", [["a"]]))
        self.assertEqual((again["gtrid"], again["outcome"], again["already_committed"]),
                         (first["gtrid"], "COMMITTED", True))
        self.assert_kept("a", "a")

    def test_failures(self) -> None:
        for sql, cause in ((WRITE, "CLIENT_ROLLBACK"), (insert("a"), "BRANCH_VOTED_NO")):
            status, reply = self.post({"resource": "bank_my", "sql": sql, "expect": 0})
            self.assertEqual((status, reply["outcome"], reply["abort"]["cause"],
                              reply["failed_statement"]), (200, "ABORTED", cause, 2))
        self.assert_kept("", "")

    def test_limits(self) -> None:
        self.assertEqual(self.post(statements=[])[0], 400)
        self.assertEqual(self.post(*[{"resource": "bank_pg", "sql": WRITE}] * 99)[0], 400)
        self.assertEqual(self.post({"resource": "nowhere", "sql": WRITE})[0], 404)
        self.assert_kept("", "")

    def test_slow_agent_is_down(self) -> None:
        self.servers.kill(AGENT)
        self.assertEqual(self.post()[0], 429)
        self.assert_kept("", "")
