"""The features that every client has: expect, batches, ask and named locks."""
import os
import signal
from decimal import Decimal

from assent_testkit.timeouts import LONG_MS
from assent_testkit.waiting import wait_until
from deployments import deployment
from scenario import BOTH, MY, PG, Scenario, insert, observer, run

_UPDATE = "UPDATE kept SET n = n + 1"


class Statements(Scenario):
    variants = BOTH

    def setUp(self) -> None:
        super().setUp()
        self.app = self.driver()
        self.app.begin()
        self.write(self.app, "a")

    def test_expect_counts_changed_and_returned_rows(self) -> None:
        for sql, rows in ((_UPDATE, 1), ("SELECT 1 UNION SELECT 2", 2),
                          ("DELETE FROM kept WHERE n < 0", 0)):
            self.app.call("execute", resource=self.variant, sql=sql, expect=rows)
        self.app.finish()
        self.assert_kept("a", "a")

    def test_unexpected_row_count_prevents_the_commit(self) -> None:
        self.app.fails("execute", resource=self.variant, sql=_UPDATE, expect=0)
        self.assert_aborted(self.app.end(), retryable=False)

    def test_batch_runs_in_order(self) -> None:
        counts = self.app.call("batch", resource=self.variant, statements=[
            {"sql": insert("b")}, {"sql": _UPDATE, "expect": 2}, {"sql": insert("c")}])
        self.assertEqual(counts, [1, 2, 1])
        self.app.finish()
        self.assertEqual(run(observer(self.variant), "SELECT n FROM kept ORDER BY id"), [1, 1, 0])

    def test_error_in_a_batch_prevents_the_commit(self) -> None:
        self.app.fails("batch", resource=self.variant,
                       statements=[{"sql": insert(row)} for row in "bac"])
        self.assert_aborted(self.app.end(), retryable=False)

    def test_unexpected_row_count_in_a_batch_prevents_the_commit(self) -> None:
        self.app.fails("batch", resource=self.variant,
                       statements=[{"sql": _UPDATE, "expect": 2}, {"sql": insert("b")}])
        self.assert_aborted(self.app.end(), retryable=False)


class Exactness(Scenario):
    def test_equal_statements_all_run(self) -> None:
        app = self.driver()
        app.begin()
        self.write(app, "a")
        for resource in 3 * BOTH:
            app.call("execute", resource=resource, sql=_UPDATE)
        app.finish()
        for resource in BOTH:
            self.assertEqual(run(observer(resource), "SELECT n FROM kept"), [3])

    def test_decimal_with_an_exponent_keeps_all_digits(self) -> None:
        run(observer(MY), "CREATE OR REPLACE TABLE wallet (n decimal(38, 18)) "
            "SELECT 1234567890.123456789012345678 AS n")
        app = self.driver()
        app.begin()
        for amount in ("5.0e-5", "1E-18", "1E+3"):
            app.call("execute", resource=MY, sql="UPDATE wallet SET n = n + ?", decimal=amount)
        app.finish()
        self.assertEqual(run(observer(MY), "SELECT n FROM wallet"),
                         [Decimal("1234568890.123506789012345679")])


class Batches(Scenario):
    inserts = [{"resource": resource, "sql": insert("a")} for resource in BOTH]

    def test_batch_commits_once_for_its_key(self) -> None:
        app = self.driver()
        statements = [*self.inserts, {"resource": PG, "sql": insert("b")},
                      {"resource": PG, "sql": _UPDATE, "expect": 2}]
        self.assertEqual(app.call("run_batch", statements=statements, key=self.id()), [1, 1, 1, 2])
        app.call("run_batch", statements=statements, key=self.id())
        self.assert_kept("ab", "a")

    def test_failed_batch_keeps_nothing(self) -> None:
        app = self.driver()
        for last in (self.inserts[0], {"resource": MY, "sql": _UPDATE, "expect": 0}):
            self.assert_aborted(app.attempt("run_batch", statements=[*self.inserts, last]),
                                retryable=False)


class Procedures(Scenario):
    variants = ("execute", "batch", "stream")

    def test_every_result_set_and_out_value_is_returned(self) -> None:
        run(observer(MY), "CREATE OR REPLACE PROCEDURE report(INOUT x int) BEGIN "
            "SELECT 1 UNION SELECT 2; SELECT n FROM kept; SELECT 3; SET x = x + 1; END")
        app = self.driver()
        app.begin()
        for sql, expected in (("CALL report(?)", [[1, 2], [], [3], [6]]), ("SELECT ?", [[5]])):
            self.assertEqual(app.call("result_sets", resource=MY, sql=sql, way=self.variant),
                             expected)
        app.finish()


class Ask(Scenario):
    def test_rows_are_combined(self) -> None:
        for resource, row in ((PG, "a"), (MY, "b"), (MY, "c")):
            run(observer(resource), insert(row))
        app, count = self.driver(), "SELECT count(*) AS n FROM kept"
        self.assertCountEqual(
            app.call("ask", sql="SELECT id FROM kept", resources=BOTH, reduce="union"), "abc")
        self.assertEqual(app.call("ask", sql=count, resources=BOTH, reduce="sum"), ["3"])
        self.assertEqual(app.call("ask", sql=count, resources=[MY], reduce="sum"), ["2"])

    def test_partial_result_is_an_error(self) -> None:
        reply = self.driver().fails("ask", sql="SELECT 1::int", resources=BOTH, reduce="sum")
        self.assertIn(MY, reply["message"])

    def test_write_is_refused(self) -> None:
        reply = self.driver().fails("ask", sql=insert("a"), resources=BOTH, reduce="union")
        self.assertRegex(reply["message"], "(?i)read|SELECT")
        self.assert_kept("", "")


class Locks(Scenario):
    def test_next_holder_sees_the_commit(self) -> None:
        holder, waiter = self.driver(), self.driver()
        holder.begin(BOTH)
        token = holder.call("lock", name=self.id())
        self.write(holder, "a", BOTH)
        waiter.fails("lock", name=self.id())
        holder.send("return", value="")
        self.assertGreater(waiter.call("lock", name=self.id(), wait_ms=LONG_MS), token)
        for resource in BOTH:
            self.assertEqual(run(observer(resource), "SELECT id FROM kept"), ["a"])
        self.assertIn("value", holder.receive())
        waiter.call("unlock")

    def test_failed_wait_prevents_the_commit(self) -> None:
        holder, waiter = self.driver(), self.driver()
        holder.call("lock", name=self.id())
        waiter.begin()
        self.write(waiter, "a")
        waiter.fails("lock", name=self.id(), wait_ms=10)
        self.assert_aborted(waiter.end())
        holder.call("unlock")

    def test_shared_holders_exclude_a_writer(self) -> None:
        *readers, writer = (self.driver() for _ in range(3))
        tokens = [reader.call("lock", name=self.id(), shared=True) for reader in readers]
        for reader in readers:
            writer.fails("lock", name=self.id())
            reader.call("unlock")
        self.assertGreater(writer.call("lock", name=self.id(), wait_ms=LONG_MS), max(tokens))
        writer.call("unlock")

    def test_lease_is_renewed_unless_the_holder_is_frozen(self) -> None:
        running, frozen, waiter = (self.driver(deployment(lock_lease_ms=2000)) for _ in range(3))
        running.call("lock", name=f"{self.id()} older")
        token = frozen.call("lock", name=self.id())
        frozen.process.send_signal(signal.SIGSTOP)
        self.assertGreater(waiter.call("lock", name=self.id(), wait_ms=LONG_MS), token)
        frozen.process.send_signal(signal.SIGCONT)
        waiter.call("unlock")
        # The younger lease has expired, so only a renewal can have kept the older one.
        waiter.fails("lock", name=f"{self.id()} older")
        self.assertTrue(running.call("held"))
        running.call("unlock")
        wait_until("the holder notices its loss", lambda: not frozen.call("held"))
        frozen.attempt("unlock")


class FrozenWaiter(Scenario):
    runs_all_clients = True  # Their grants expire concurrently.

    def test_grant_that_was_passed_on_is_not_used(self) -> None:
        servers = deployment(lock_lease_ms=2000)
        holder = self.driver(servers)
        waiters = {f"frozen {number}": waiter
                   for number, waiter in enumerate(self.driver_of_each_client(servers))}
        holder.begin()
        for name, waiter in waiters.items():
            holder.call("lock", name=name)
            waiter.send("lock", name=name, wait_ms=LONG_MS)
        wait_until("all wait", lambda: servers.metric("assent_lock_waiters") == [len(waiters)])
        for waiter in waiters.values():
            waiter.process.send_signal(signal.SIGSTOP)
            os.waitpid(waiter.process.pid, os.WUNTRACED)
        holder.finish()
        holder.begin()
        tokens = {name: holder.call("lock", name=name, wait_ms=LONG_MS) for name in waiters}
        for waiter in waiters.values():
            waiter.process.send_signal(signal.SIGCONT)
        holder.finish()
        for name, waiter in waiters.items():
            reply = waiter.receive()
            self.assertGreater(reply.get("value", 0), tokens[name], (waiter.process.args, reply))
            waiter.attempt("unlock")
