"""The handling of a join's borrowed connection, for each reply of the coordinator."""
import asyncio
import os
import subprocess
import sys
import threading
from concurrent.futures import Future
from dataclasses import replace
from queue import Queue
from typing import Any, List
from unittest import mock

import assent
import fake
import grpc
import test_faults
from assent._transport import background
from assent.v1 import common_pb2
from assent.v1 import transaction_service_pb2 as api
from test_faults import CONTEXT
from test_outcomes import AWAY, WithServers
from test_own_connections import Connection
from timeouts import HANG_TIMEOUT, PATIENCE

GID = f"{fake.GTRID}:my"
PREPARED = ["begin my", "end my", "prepare my"]
EXITING = """
import sys, assent, timeouts
with assent.Client(sys.argv[1], patience=timeouts.PATIENCE).join(sys.argv[2]) as tx:
    tx.borrow("my", lambda: assent.Session(1, print), lambda _: print("returned"))
"""


def outcome(name: str, **more: Any) -> fake.Answer:
    return lambda *_: api.AwaitJoinReply(outcome=f"OUTCOME_{name}", **more)


class Coordinator(test_faults.Coordinator):
    AwaitJoin = test_faults.answers("AwaitJoin", api.AwaitJoinReply())

    def AddBranch(self, request: Any, call: grpc.ServicerContext) -> Any:
        return self._answer("AddBranch", request, call,
                            lambda *_: api.AddBranchReply(branch=self._registered(request.branch)))


class FinishedJoins(WithServers):
    def setUp(self) -> None:
        super().setUp()
        self.coordinator = Coordinator()
        self.addCleanup(self.coordinator.stop)
        self.give_up_after(hold=HANG_TIMEOUT)
        self.enterContext(mock.patch("assent._transaction.finished_join._WAIT", 0.01))
        for module in ("activity", "shared"):
            self.enterContext(mock.patch(f"assent._transaction.{module}.CLOSING_WAIT", 60))
        self.my = Connection(12)
        self.returned: "Queue[List[str]]" = Queue()

    def borrow(self, tx: Any, **options: Any) -> Any:
        return tx.borrow("my", lambda: self.my.session,
                         lambda _: self.returned.put(list(self.my.ran)), **options)

    def serve(self, context: str = CONTEXT, **options: Any) -> None:
        with self.client.join(context) as tx:
            self.borrow(tx, **options)

    def assert_ended(self, *ran: str, released: bool = False) -> None:
        """The connection is returned once, after these statements."""
        self.assertEqual(self.returned.get(timeout=HANG_TIMEOUT), [*ran])
        self.client.close()
        self.assertTrue(self.returned.empty())
        self.assertEqual(released, any(GID in request.released for method in (
            "FinishJoin", "AwaitJoin") for request in self.coordinator.requests(method)))

    def test_callback_follows_the_commit_and_its_report(self) -> None:
        self.coordinator.then("AwaitJoin", AWAY, outcome("UNKNOWN"), outcome("COMMITTED"))
        self.coordinator.then("Get", lambda *_: api.GetReply(
            transaction=api.Transaction(outcome=common_pb2.OUTCOME_COMMITTED)))
        seen: List[Any] = []
        with self.client.join(CONTEXT) as tx:
            self.borrow(tx)
            tx.on_commit(lambda: seen.extend(self.coordinator.requests("ReportFinished")[0].gids))
        self.assert_ended(*PREPARED, "commit my")
        self.assertEqual((seen, self.agent.asked), ([GID], []))

    def test_outcome_that_is_not_a_decision_releases_the_branch(self) -> None:
        denied = fake.refuse(grpc.StatusCode.PERMISSION_DENIED, "denied")
        for answer, told in ((denied, False), (outcome("EXPIRED"), True)):
            self.my = Connection(12)
            self.coordinator.then("AwaitJoin", answer)
            self.serve()
            self.assert_ended(*PREPARED, "(closed)", released=told)

    def test_contended_pool_releases_the_branch(self) -> None:
        self.serve(contended=lambda: True)
        self.assert_ended(*PREPARED, "(closed)", released=True)

    def test_holding_can_be_turned_off(self) -> None:
        self.client = self.connect(self.coordinator.address, max_held_sessions=0)
        self.serve()
        self.assert_ended(*PREPARED, "(closed)")
        self.assertEqual(self.coordinator.requests("AddBranch")[0].branch.app_held.finisher,
                         common_pb2.FINISHER_AGENT)
        self.assertRaisesRegex(ValueError, "max_held_sessions", assent.Client, max_held_sessions=-1)

    def test_unconfirmed_finish_does_not_end_the_branch(self) -> None:
        self.give_up_after(commit=0.01, rollback=0.01, hold=HANG_TIMEOUT)
        for method in ("FinishJoin", "Rollback"):
            self.coordinator.then(method, *[AWAY] * 100)
        self.assertRaises(assent.OutcomeUnknown, self.serve)
        self.assertEqual(self.my.ran, PREPARED)
        self.coordinator.then("AwaitJoin", outcome("COMMITTED"))
        self.assert_ended(*PREPARED, "commit my")

    def test_rollback_after_the_end_is_left_to_the_background(self) -> None:
        tx = self.client.join(CONTEXT).begin()
        self.borrow(tx)
        tx.finish()
        tx.rollback()
        self.assertEqual(self.my.ran, PREPARED)
        self.coordinator.then("AwaitJoin", outcome("ABORTED"))
        self.assert_ended(*PREPARED, "rollback my")

    def test_failed_prepare_of_another_branch(self) -> None:
        with self.assertRaises(assent.Aborted), self.client.join(CONTEXT) as tx:
            self.borrow(tx)
            tx.enlist("pg", Connection(11, fails="prepare pg").session)
        self.assert_ended(*PREPARED, "rollback my")

    def test_connection_stays_with_the_body_of_a_transaction(self) -> None:
        with self.client.transaction() as tx:
            self.borrow(tx)
            tx.rollback()
            self.assertTrue(self.returned.empty())
        self.assert_ended("begin my", "abandon my")

    def test_commit_with_a_lost_reply_is_logged_and_not_released(self) -> None:
        self.my.fails = "commit my"
        self.coordinator.then("AwaitJoin", outcome("COMMITTED"))
        with self.assertLogs("assent", "WARNING") as logs:
            self.serve()
            self.assert_ended(*PREPARED, "commit my", "(closed)")
        self.assertIn("could not commit", logs.output[0])

    def test_missing_branch_is_logged_as_a_violation(self) -> None:
        def execute(sql: str) -> None:
            if sql == "commit my":
                raise LookupError("no such branch")

        self.my.session = assent.Session(12, execute)
        self.coordinator.then("AwaitJoin", outcome("COMMITTED"))
        self.coordinator.then("Get", lambda *_: api.GetReply(transaction=api.Transaction(
            outcome=common_pb2.OUTCOME_COMMITTED, state=api.STATE_HEURISTIC)))
        callback = mock.Mock()
        with self.assertLogs("assent", "ERROR") as logs:
            with self.client.join(CONTEXT) as tx:
                self.borrow(tx)
                tx.on_commit(callback)
            self.assert_ended()
        self.assertIn("heuristic outcome", logs.output[0])
        self.assertEqual(self.coordinator.requests("Get")[0].missing, [GID])
        callback.assert_not_called()

    def test_older_leader_is_asked_once_in_its_term(self) -> None:
        old = fake.refuse(grpc.StatusCode.UNIMPLEMENTED, "", with_detail=False)
        self.coordinator.then("AddBranch", old, old)  # The first answer might be a follower's.
        for _ in range(2):
            self.my = Connection(12)
            self.serve()
            self.assert_ended("begin my", "prepare my", "(closed)")
        self.assertEqual(len(self.coordinator.requests("AddBranch")), 2)
        self.assertEqual([one.app_held.finisher for one in self.agent.requests("Enlist")],
                         [common_pb2.FINISHER_AGENT] * 2)
        self.my = Connection(12)
        self.coordinator.then("AwaitJoin", outcome("COMMITTED"))
        self.serve(CONTEXT.replace(".00000001.", ".00000002."))
        self.assert_ended(*PREPARED, "commit my")

    def test_end_of_the_event_loop_releases_the_branch(self) -> None:
        async def main() -> None:
            async with client.join(CONTEXT) as tx:
                await self.borrow(tx)

        client = assent.AsyncClient(self.coordinator.address, patience=replace(PATIENCE, hold=60))
        asyncio.run(main())
        self.assert_ended(*PREPARED, "(closed)", released=True)

    def test_process_finishes_its_branch_before_it_exits(self) -> None:
        self.coordinator.then("AwaitJoin", outcome("COMMITTED"))
        ran = subprocess.run([sys.executable, "-c", EXITING, self.coordinator.address, CONTEXT],
                             env={"PYTHONPATH": os.pathsep.join(sys.path)}, check=True, text=True,
                             stdout=subprocess.PIPE, timeout=HANG_TIMEOUT)
        self.assertEqual(ran.stdout.splitlines(), [*PREPARED, "commit my", "returned"])


def test_parked_steps_have_no_thread_and_do_not_block_each_other() -> None:
    event: "Future[None]" = Future()
    all_running = threading.Barrier(11, timeout=HANG_TIMEOUT)

    async def step() -> None:
        await background.park(event)
        all_running.wait()

    before = set(threading.enumerate())
    for _ in range(10):
        background.start(step())
    assert len(set(threading.enumerate()) - before) <= 1
    event.set_result(None)
    all_running.wait()
