"""Retries and reported outcomes, against servers that lose replies, refuse calls and change their
leader."""
import asyncio
import os
import socket
import subprocess
import sys
import threading
import time
import unittest
from dataclasses import replace
from typing import Any, List

import assent
import fake
import grpc
from assent.v1 import branch_service_pb2 as work
from assent.v1 import common_pb2
from assent.v1 import transaction_service_pb2 as api
from timeouts import HANG_TIMEOUT, PATIENCE

SQL = "UPDATE account SET balance = balance + %s"

AWAY = fake.refuse(grpc.StatusCode.UNAVAILABLE, "Socket closed", with_detail=False)
NOT_LEADER = fake.refuse(grpc.StatusCode.UNAVAILABLE, "not leader",
                         reason=common_pb2.REASON_NOT_LEADER)


def commits_with(**reply: Any) -> fake.Answer:
    return lambda _request, _call: api.CommitReply(**reply)


def fails_with(**error: Any) -> fake.Answer:
    return lambda _request, _call: work.ExecuteReply(
        results=[work.StatementResult(error=work.StatementError(**error))])


class WithServers(unittest.TestCase):
    def setUp(self) -> None:
        self.coordinator, self.agent = fake.Coordinator(), fake.Agent()
        self.addCleanup(self.coordinator.stop)
        self.addCleanup(self.agent.stop)
        self.client = self.connect(self.coordinator.address)

    def connect(self, coordinators: Any, **options: Any) -> assent.Client:
        options = {"agents": self.agent.address, "patience": PATIENCE, **options}
        client = assent.Client(coordinators, **options)
        self.addCleanup(client.close)
        return client

    def give_up_after(self, **seconds: float) -> None:
        """Only for calls that are to fail, since on a busy machine the others need their time."""
        self.client = self.connect(self.coordinator.address, patience=replace(PATIENCE, **seconds))

    def asked(self, *servers: Any) -> List[str]:
        """The Commit and Rollback calls, in order."""
        return [method for server in servers or (self.coordinator,) for method, _ in server.asked
                if method in ("Commit", "Rollback")]


class Traces(WithServers):
    """The W3C Trace Context header in requests and replies."""
    CALLER = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01"
    OWN = "00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b8-01"

    def setUp(self) -> None:
        super().setUp()
        self.came: List[Any] = []

        def begin(request: api.BeginRequest, call: grpc.ServicerContext) -> api.BeginReply:
            self.came.append(dict(call.invocation_metadata()).get("traceparent"))
            if self.came[-1] is not None:
                call.send_initial_metadata((("traceparent", self.OWN),))
            return api.BeginReply(gtrid=fake.GTRID, remaining_ms=60_000)

        # The first attempt fails, and the retry sends the header again.
        self.coordinator.then("Begin", AWAY, *[begin] * 3)

    def test_header_is_sent_with_begin_and_returned(self) -> None:
        with self.client.transaction(traceparent=self.CALLER) as tx:
            self.assertEqual(tx.traceparent, self.OWN)
        with self.client.transaction() as tx:
            self.assertEqual(tx.traceparent, "")
        with self.client.transaction(traceparent="no header\n\u00e9") as tx:
            self.assertEqual(tx.traceparent, "")
        self.assertEqual(self.came, [self.CALLER, None, None])

    def test_header_with_asyncio(self) -> None:
        async def work() -> None:
            async with assent.AsyncClient(self.coordinator.address,
                                          agents=self.agent.address, patience=PATIENCE) as client:
                async with client.transaction(traceparent=self.CALLER) as tx:
                    self.assertEqual(tx.traceparent, self.OWN)

        asyncio.run(work())
        self.assertEqual(self.came, [self.CALLER])


class Ends(WithServers):
    def test_commits(self) -> None:
        with self.client.transaction(label="order", timeout=500) as tx:
            tx.execute("pg", SQL, 5)
            tx.execute("my", SQL, 5)
        assert tx.result is not None
        self.assertTrue(tx.result.committed and tx.result.applied)
        self.assertEqual(self.asked(), ["Commit"])
        begun = self.coordinator.requests("Begin")[0]
        self.assertEqual((begun.label, begun.timeout_ms), ("order", 500_000))

    def test_exception_of_the_body_rolls_back_and_propagates(self) -> None:
        with self.assertRaisesRegex(ZeroDivisionError, "mine"):
            with self.client.transaction() as tx:
                raise ZeroDivisionError("mine")
        self.assertEqual(self.asked(), ["Rollback"])
        assert tx.result is not None
        self.assertTrue(tx.result.aborted)

    def test_call_to_a_hung_agent_times_out_soon_after_the_deadline(self) -> None:
        call_timeouts: List[float] = []  # As the agent receives them; a delay only reduces them.

        def hang(_request: Any, call: grpc.ServicerContext) -> work.OpenReply:
            call_timeouts.append(call.time_remaining())
            given_up = threading.Event()
            if call.add_callback(given_up.set):
                given_up.wait(HANG_TIMEOUT)
            return work.OpenReply()

        self.agent.then("Open", hang)
        with self.assertRaisesRegex(assent.Aborted, "Open .*Deadline Exceeded"):
            with self.client.transaction(timeout=0.2) as tx:
                tx.execute("pg", SQL, 5)
        self.assertLess(max(call_timeouts, default=0), 3)
        self.assertEqual(self.asked(), ["Rollback"])

    def test_failed_statement_reports_its_cause(self) -> None:
        self.agent.then("Execute", fails_with(
            cause=common_pb2.BRANCH_CAUSE_DEADLOCK, database_code="1213/40001",
            message="Deadlock found", branch_doomed=True))
        with self.assertRaisesRegex(assent.Aborted, "my: DEADLOCK 1213/40001: Deadlock") as raised:
            with self.client.transaction() as tx:
                tx.execute("my", "SELECT 1")
                tx.execute("my", "SELECT 2")
        aborted = raised.exception
        self.assertEqual((aborted.sqlstate, aborted.resource, aborted.branch_cause),
                         ("40001", "my", assent.BranchCause.DEADLOCK))
        self.assertTrue(aborted.retryable)
        self.assertEqual(self.asked(), ["Rollback"])

    def test_failure_that_was_caught_still_prevents_the_commit(self) -> None:
        self.agent.then("Open", fake.refuse(grpc.StatusCode.ABORTED, "too many sessions"))
        with self.assertRaisesRegex(assent.Aborted, "a call in it failed: pg: Open .*too many"):
            with self.client.transaction() as tx:
                try:
                    tx.execute("pg", "SELECT 1")
                except assent.Aborted:
                    pass
        self.assertEqual(self.asked(), ["Rollback"])

    def test_wrong_arguments_prevent_the_commit_too(self) -> None:
        with self.assertRaisesRegex(assent.Aborted, "1 %s, and 2 parameters"):
            with self.client.transaction() as tx:
                try:
                    tx.execute("pg", SQL, 1, 2)
                except ValueError:
                    pass
        self.assertEqual(self.asked(), ["Rollback"])

    def test_statement_that_may_fail(self) -> None:
        self.agent.then("Execute", fails_with(cause=common_pb2.BRANCH_CAUSE_STATEMENT_FAILED,
                                              database_code="23505", message="duplicate key"))
        with self.client.transaction() as tx:
            tx.execute("pg", "SELECT 1")
            with self.assertRaises(assent.StatementError) as raised:
                tx.try_execute("pg", "INSERT INTO a VALUES (1)")
        self.assertEqual(raised.exception.sqlstate, "23505")
        self.assertTrue(self.agent.requests("Execute")[0].statements[0].keep_on_error)
        self.assertEqual(self.asked(), ["Commit"])

    def test_unexpected_number_of_rows(self) -> None:
        with self.assertRaisesRegex(assent.Aborted, "pg: .* 1 rows, not 2"):
            with self.client.transaction() as tx:
                tx.execute("pg", "UPDATE account SET balance = 0", expect=2)
        self.assertEqual(self.asked(), ["Rollback"])

    def test_aborted_by_the_coordinator(self) -> None:
        for name in ("PRESUMED", "DEADLOCK"):
            self.coordinator.then("Commit", commits_with(
                outcome=common_pb2.OUTCOME_ABORTED,
                abort=common_pb2.Abort(cause=f"ABORT_CAUSE_{name}", message="why")))
            with self.assertRaisesRegex(assent.Aborted, f"{name}: why") as raised:
                with self.client.transaction():
                    pass
            self.assertTrue(raised.exception.retryable)

    def test_last_statement_carries_the_vote(self) -> None:
        with self.client.transaction() as tx:
            tx.execute("pg", "SELECT 1", last=True)
            with self.assertRaisesRegex(assent.InvalidArgument, "pg accepts no more .* last=True"):
                tx.execute("pg", "SELECT 2")
            self.assertRaises(assent.Aborted, tx.commit)
        with self.client.transaction() as tx:
            tx.execute("pg", "SELECT 1", last=True)
        self.assertEqual([ticket.agent_incarnation for ticket in
                          self.coordinator.requests("Commit")[0].tickets], [7])


class Doubt(WithServers):
    def test_commit_is_repeated_until_the_outcome_is_known(self) -> None:
        self.coordinator.then("Commit", AWAY, commits_with(outcome=common_pb2.OUTCOME_UNKNOWN),
                              fake.refuse(grpc.StatusCode.RESOURCE_EXHAUSTED, "busy"))
        with self.client.transaction() as tx:
            pass
        self.assertEqual(self.asked(), ["Commit"] * 4)
        self.assertEqual({request.gtrid for request in self.coordinator.requests("Commit")},
                         {tx.gtrid})

    def test_unknown_outcome_is_never_reported_as_aborted(self) -> None:
        self.give_up_after(commit=0.3)
        self.coordinator.then("Commit", *[AWAY] * 100)
        with self.assertRaisesRegex(assent.OutcomeUnknown, "resolve\\('bank") as raised:
            with self.client.transaction() as tx:
                pass
        self.assertNotIsInstance(raised.exception, assent.Aborted)
        self.assertEqual(raised.exception.gtrid, tx.gtrid)
        self.assertIsNone(tx.result)
        self.assertNotIn("Rollback", self.asked())
        self.coordinator.answers["Commit"].clear()
        self.assertTrue(tx.commit().committed)  # Asks again.
        self.assertTrue(tx.commit().committed)

    def test_outcome_query_from_another_process(self) -> None:
        def is_active(request: Any, _call: Any) -> Any:
            return api.GetReply(transaction=api.Transaction(
                gtrid=request.gtrid, outcome=common_pb2.OUTCOME_UNKNOWN, state=api.STATE_ACTIVE))

        def is_committed(request: Any, _call: Any) -> Any:
            return api.GetReply(transaction=api.Transaction(
                gtrid=request.gtrid, outcome=common_pb2.OUTCOME_COMMITTED, state=api.STATE_ENDED))

        self.assertTrue(self.client.outcome(fake.GTRID).unknown)
        self.assertTrue(self.client.resolve(fake.GTRID, timeout=0.1).unknown)
        # The retries are checked without the short timeout, since 0.1 s may allow none.
        asked = len(self.coordinator.requests("Get"))
        self.coordinator.then("Get", is_active, is_active, AWAY, is_committed)
        self.assertEqual(str(self.client.resolve(fake.GTRID)), "COMMITTED")
        self.assertGreater(len(self.coordinator.requests("Get")) - asked, 2)
        self.coordinator.then("Get", fake.refuse(grpc.StatusCode.INVALID_ARGUMENT, "gtrid: short"))
        with self.assertRaisesRegex(assent.InvalidArgument, "gtrid: short"):
            self.client.outcome("x")

    def test_statement_is_retried_after_a_lost_reply(self) -> None:
        self.agent.then("Open", fake.lost(self.agent.usual_open))
        self.agent.then("Execute", fake.lost(self.agent.usual_execute))
        with self.client.transaction() as tx:
            tx.execute("pg", SQL, 1)
            tx.execute("pg", SQL, 2)
        opens, executes = self.agent.requests("Open"), self.agent.requests("Execute")
        self.assertEqual([request.open_id for request in opens], [opens[0].open_id] * 2)
        self.assertEqual([request.seq for request in executes], [1, 1, 2])
        self.assertEqual(executes[0], executes[1])

    def test_statement_with_an_unknown_result_is_never_committed(self) -> None:
        self.give_up_after(work=0.3)
        self.agent.then("Execute", *[AWAY] * 100)
        with self.assertRaisesRegex(assent.Aborted, "may or may not have been executed") as raised:
            with self.client.transaction() as tx:
                tx.execute("pg", SQL, 1)
        self.assertTrue(raised.exception.retryable)
        self.assertEqual(self.asked(), ["Rollback"])

    def test_undelivered_rollback_still_prevents_the_commit(self) -> None:
        self.give_up_after(commit=0.3, rollback=0.3)
        self.coordinator.then("Rollback", *[AWAY] * 100)
        tx = self.client.transaction().begin()
        tx.rollback()
        with self.assertRaises(assent.Aborted):
            tx.commit()
        self.assertNotIn("Commit", self.asked())


class Leaders(WithServers):
    def setUp(self) -> None:
        super().setUp()
        self.other = fake.Coordinator()
        self.addCleanup(self.other.stop)

    def test_follows_a_redirect_to_the_leader(self) -> None:
        self.coordinator.then("Begin", fake.refuse(
            grpc.StatusCode.UNAVAILABLE, "not leader", reason=common_pb2.REASON_NOT_LEADER,
            leader=self.other.address))
        with self.client.transaction():
            pass
        self.assertEqual(self.asked(), [])
        self.assertEqual(self.asked(self.other), ["Commit"])

    def test_reads_the_bare_details_of_older_servers(self) -> None:
        detail = common_pb2.ErrorDetail(
            reason=common_pb2.REASON_NOT_LEADER, retry_delay_ms=1, leader=self.other.address)
        self.coordinator.then("Begin", fake.refuse_with(
            grpc.StatusCode.UNAVAILABLE, detail.SerializeToString()))
        with self.client.transaction():
            pass
        self.assertEqual(self.asked(self.other), ["Commit"])

    def test_retries_despite_unreadable_details(self) -> None:
        self.coordinator.then("Commit", fake.refuse_with(grpc.StatusCode.UNAVAILABLE, b"\xff\xff"))
        with self.client.transaction() as tx:
            pass
        self.assertIsNotNone(tx.result)

    def test_tries_the_next_node_when_one_is_down(self) -> None:
        client = self.connect(f"{self.coordinator.address},{self.other.address}")
        with client.transaction():
            self.coordinator.stop()
        self.assertEqual(self.asked(self.other), ["Commit"])

    def test_does_not_wait_for_a_silent_host(self) -> None:
        with socket.create_server(("127.0.0.1", 0)) as silent:
            client = self.connect([f"127.0.0.1:{silent.getsockname()[1]}", self.other.address])
            client.transaction().begin()

    def perf_leaves_a_silent_host_within_four_seconds(self) -> None:
        began = time.monotonic()
        self.test_does_not_wait_for_a_silent_host()
        self.assertLess(time.monotonic() - began, 4)

    def test_retries_while_there_is_no_leader(self) -> None:
        client = self.connect([self.coordinator.address, self.other.address])
        self.coordinator.then("Begin", *[NOT_LEADER] * 3)
        self.other.then("Begin", *[NOT_LEADER] * 3)
        with client.transaction():
            pass
        self.assertEqual(len(self.asked(self.coordinator, self.other)), 1)


class Beginning(WithServers):
    def test_no_reachable_coordinator(self) -> None:
        self.give_up_after(begin=0.3)
        self.coordinator.stop()
        with self.assertRaisesRegex(assent.Unavailable, "Begin at coordinator 127.0.0.1") as raised:
            self.client.transaction().begin()
        self.assertTrue(raised.exception.retryable)

    def test_client_keys(self) -> None:
        self.coordinator.then(
            "Begin",
            lambda *_: api.BeginReply(gtrid=fake.GTRID, outcome=common_pb2.OUTCOME_COMMITTED),
            fake.refuse(grpc.StatusCode.ALREADY_EXISTS, "client_key 'order-1' is in use",
                        reason=common_pb2.REASON_KEY_IN_USE, gtrid=fake.GTRID))
        for expected in (assent.AlreadyCommitted, assent.KeyInUse):
            with self.assertRaisesRegex(expected, "order-1") as raised:
                with self.client.transaction(client_key="order-1"):
                    self.fail("the body must not run")
            self.assertEqual(raised.exception.gtrid, fake.GTRID)

    def test_options_are_checked(self) -> None:
        for options, words in (({"timeout": -1}, "timeout is -1"), ({"label": "ü" * 65}, "130 byt"),
                               ({"protocol": "4pc"}, "'2pc' or '3pc'")):
            with self.assertRaisesRegex(assent.InvalidArgument, words):
                self.client.transaction(**options)
        for address in ("", "host", "host:", "host:0", "host:99999", "::1:7400", "unix:"):
            with self.assertRaisesRegex(ValueError, "coordinators: .*use HOST:PORT"):
                assent.Client(address)
        with self.assertRaisesRegex(ValueError, "ca_file '/nowhere' can't be read: No such file"):
            assent.Client(tls=assent.Tls("/nowhere"))

    def test_older_coordinator_and_three_phase_commit(self) -> None:
        self.coordinator.then("Begin", lambda *_: api.BeginReply(gtrid=fake.GTRID))
        with self.assertRaisesRegex(assent.InvalidArgument, "too old for"):
            self.client.transaction(protocol="3pc").begin()
        self.assertEqual(self.asked(), ["Rollback"])

    def test_older_coordinator_and_isolation(self) -> None:
        for enter in (self.client.transaction(isolation="serializable").__enter__,
                      self.client.snapshot(["pg"]).__enter__):
            self.assertRaisesRegex(assent.InvalidArgument, "too old for isolation", enter)
        self.assertEqual(self.asked(), ["Rollback"] * 2)

    def test_resource_without_the_feature_is_not_retried(self) -> None:
        self.agent.then("Open", fake.refuse(grpc.StatusCode.FAILED_PRECONDITION, "too old"))
        with self.assertRaisesRegex(assent.Aborted, "too old"):
            self.client.run(lambda tx: tx.execute("pg", "SELECT 1"))

    def test_wrong_isolation_arguments(self) -> None:
        for level in ("snapshot", "repeatable read", ""):
            self.assertRaises(assent.InvalidArgument, self.client.transaction, isolation=level)
        resources: object
        for resources in ([], "pg"):
            self.assertRaises(assent.InvalidArgument, self.client.snapshot, resources)

    def test_snapshot_ignores_its_outcome_and_is_not_begun_ahead(self) -> None:
        for _ in range(3):
            self.coordinator.then("Begin", lambda request, _: api.BeginReply(
                gtrid=fake.GTRID, remaining_ms=60_000, isolation=request.isolation))
            self.coordinator.then("Commit", lambda *_: api.CommitReply(outcome="OUTCOME_ABORTED"))
            with self.client.snapshot(["pg"]) as view:
                view.execute("pg", "SELECT 1")
            self.assertTrue(self.agent.requests("Open")[-1].read_only)
            self.assertFalse(self.coordinator.requests("Commit")[-1].HasField("next"))

    def test_deprecated_parallel_option_commits_in_two_phases(self) -> None:
        with self.client.transaction(protocol="parallel") as tx:
            tx.execute("pg", SQL, 1)
        begin, = self.coordinator.requests("Begin")
        self.assertEqual((begin.protocol, str(tx.result)), (api.PROTOCOL_UNSPECIFIED, "COMMITTED"))

    def test_planned_resources_are_opened_by_gid(self) -> None:
        with self.client.transaction(resources=["pg"]) as tx:
            tx.execute("pg", SQL, 1)
        opened = self.agent.requests("Open")[0]
        self.assertEqual((opened.gid, opened.agent_incarnation, opened.gtrid),
                         (f"{tx.gtrid}:pg", 7, ""))
        self.assertEqual(opened.statements[0].sql, "UPDATE account SET balance = balance + $1")


class FindingAgents(WithServers):
    def test_tries_each_agent_until_one_serves_the_resource(self) -> None:
        other = fake.Agent(["stock"])
        self.addCleanup(other.stop)
        client = self.connect(self.coordinator.address, patience=replace(PATIENCE, work=0.3),
                              agents=["127.0.0.1:1", self.agent.address, other.address])
        for _ in range(2):
            with client.transaction() as tx:
                tx.execute("stock", "SELECT 1")
        self.assertEqual(len(self.agent.requests("Open")), 1)  # It is remembered.
        with self.assertRaisesRegex(assent.Error, "can't|connect"):
            with client.transaction() as tx:
                tx.execute("nothing", "SELECT 1")
        client = self.connect(self.coordinator.address, agents=[self.agent.address, other.address])
        with self.assertRaisesRegex(assent.InvalidArgument, "serves: pg, my.*serves: stock"):
            with client.transaction() as tx:
                tx.execute("nothing", "SELECT 1")


class Repeating(WithServers):
    def test_run_retries_only_transient_errors(self) -> None:
        self.give_up_after(commit=0.3)
        presumed = commits_with(outcome=common_pb2.OUTCOME_ABORTED,
                                abort=common_pb2.Abort(cause=common_pb2.ABORT_CAUSE_PRESUMED))
        self.coordinator.then("Commit", presumed, presumed)
        calls: List[str] = []

        def transfer(tx: assent.Transaction) -> int:
            calls.append(tx.gtrid)
            return 42

        self.assertEqual(self.client.run(transfer, label="again"), 42)
        self.assertEqual(len(calls), 3)
        self.coordinator.then("Commit", *[AWAY] * 100)
        self.assertRaises(assent.OutcomeUnknown, self.client.run, transfer)
        self.assertEqual(len(calls), 4)


FORKS = """
import os, sys, assent, timeouts
assent._transport.forks._PROBE_WAIT = timeouts.HANG_TIMEOUT
client = assent.Client(sys.argv[1], agents=sys.argv[2])

def work():
    with client.transaction() as tx:
        tx.execute("pg", "SELECT 1")

work()
child = os.fork()
work()
if child:
    sys.exit(os.waitpid(child, 0)[1])
os._exit(0)
"""


class Forks(WithServers):
    def test_each_process_connects_by_itself(self) -> None:
        subprocess.run([sys.executable, "-Bc", FORKS, self.coordinator.address, self.agent.address],
                       env={"PYTHONPATH": os.pathsep.join(sys.path)}, check=True, timeout=60)
        self.assertEqual(self.asked(), ["Commit"] * 3)


class Streams(WithServers):
    def parts(self, *_: Any) -> Any:
        yield work.ExecutePart(columns=[work.Column(name="n", type="int8")])
        for start in (0, 2):
            yield work.ExecutePart(rows=[work.Row(values=[common_pb2.Value(integer=start + more)])
                                         for more in (0, 1)])
        yield work.ExecutePart(end=True, rows_affected=4)

    def test_rows_are_streamed(self) -> None:
        self.agent.then("ExecuteStream", self.parts, self.parts)
        with self.client.transaction() as tx:
            self.assertEqual([row["n"] for row in tx.stream("pg", "SELECT n")], [0, 1, 2, 3])
            for row in tx.stream("pg", "SELECT n"):
                break  # Unread rows are discarded.
            tx.execute("pg", SQL, 1)
        self.assertEqual([request.seq for request in self.agent.requests("Execute")], [3])

    def test_broken_stream_is_never_committed(self) -> None:
        def breaks(request: Any, call: Any) -> Any:
            yield work.ExecutePart(columns=[work.Column(name="n", type="int8")])
            AWAY(request, call)

        self.agent.then("ExecuteStream", breaks)
        with self.assertRaisesRegex(assent.Aborted, "may or may not"):
            with self.client.transaction() as tx:
                list(tx.stream("pg", "SELECT n"))
        self.assertEqual(self.asked(), ["Rollback"])


class Asyncio(WithServers):
    def test_same_rules(self) -> None:
        async def main() -> None:
            client = assent.AsyncClient(self.coordinator.address, agents=self.agent.address,
                                        patience=replace(PATIENCE, commit=0.3))
            async with client:
                async with client.transaction() as tx:
                    await asyncio.gather(tx.execute("pg", SQL, 1), tx.execute("my", SQL, 1))
                self.coordinator.then("Commit", *[AWAY] * 100)
                with self.assertRaises(assent.OutcomeUnknown):
                    async with client.transaction():
                        pass
                self.coordinator.answers["Commit"].clear()
                self.assertEqual(self.asked()[-1], "Commit")
                # Only a transaction that has begun is rolled back, so the timeout starts after
                # Begin.
                begun = asyncio.Event()
                working = asyncio.ensure_future(self.cancelled(client, begun))
                await asyncio.wait_for(begun.wait(), HANG_TIMEOUT)
                with self.assertRaises(TimeoutError):
                    await asyncio.wait_for(working, 0.1)
                self.assertEqual(self.asked()[-1], "Rollback")

        asyncio.run(main())

    async def cancelled(self, client: assent.AsyncClient, begun: asyncio.Event) -> None:
        async with client.transaction():
            begun.set()
            await asyncio.Event().wait()


if __name__ == "__main__":
    unittest.main()
