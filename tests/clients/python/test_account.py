"""A caller's account, and calls that are collected by hand. system/test_receipts.py tests the HTTP
libraries."""
import asyncio
import pickle
from typing import Any, List, Optional

import assent
import fake
import pytest
from assent._branch.account import Account, Entry
from assent._branch.calls import Calls
from assent._branch.moments import START, now
from assent._values.aborts import aborted, transient
from assent.v1 import common_pb2
from assent.v1 import transaction_service_pb2 as api
from test_outcomes import AWAY, WithServers
from timeouts import PATIENCE

URL = "grpc://user:secret@stock/Reserve?secret=1"
UNHANDLED = "has not acknowledged"


def answered(account: Account, status: int, flags: Optional[str], **options: Any) -> Entry:
    """`flags`: None for a reply without a receipt."""
    call = account.start("POST /", **options)
    account.answer(call, status, "" if flags is None else f"{call.id};join=j{call.id};{flags}")
    return call


class Caller:
    def __init__(self) -> None:
        self.failures: List[BaseException] = []
        self.account = Account()
        self.last_failure: Optional[assent.Aborted] = None
        self.calls = Calls(self, self.account)

    def database_failure(self, undone: bool = False) -> Optional[assent.Aborted]:
        return self.last_failure

    def fail(self, error: BaseException) -> None:
        self.failures.append(error)


@pytest.mark.parametrize(  # type: ignore[untyped-decorator]
    "status, flags, obstacle, kept, acknowledged",
    [(200, "effects", "", 1, 0), (409, "", "", 1, 0), (303, "effects", "", 1, 0),
     (307, None, "", 0, 1), (404, "undone", UNHANDLED, 0, 0), (200, "undone", UNHANDLED, 0, 0),
     (502, None, UNHANDLED, 0, 0), (200, None, "without a receipt", 0, 0),
     (304, None, "without a receipt", 0, 0)])
def test_reply(status: int, flags: Optional[str], obstacle: str, kept: int,
               acknowledged: int) -> None:
    account = Account()
    call = answered(account, status, flags)
    assert obstacle in account.obstacle() and bool(obstacle) == bool(account.obstacle())
    assert account.message() == api.CallAccount(
        receipts=[f"j{call.id}"] * kept, acknowledged=[call.id] * acknowledged,
        unanswered=bool(acknowledged))
    account.acknowledge(call)
    assert bool(account.obstacle()) == (obstacle == "without a receipt")


def test_acknowledgement_does_not_cover_a_later_failure() -> None:
    account = Account()
    call = answered(account, 200, "effects")
    account.acknowledge(call)
    account.lose(call)
    assert "got no reply" in account.obstacle()


def test_only_a_later_success_that_is_kept_acknowledges_a_request() -> None:
    account = Account()
    answered(account, 200, "effects", request="a")
    answered(account, 503, None, request="a")
    answered(account, 200, "effects", request="b")
    answered(account, 200, "effects")
    account.lose(answered(account, 200, "effects", request="a"))
    assert UNHANDLED in account.obstacle()
    answered(account, 200, "effects", request="a")
    assert not account.obstacle()


def test_undone_join_keeps_nothing_and_acknowledges_everything() -> None:
    account = Account()
    calls = [answered(account, 200, ""), answered(account, 404, "undone")]
    assert not account.has_effects
    assert account.message(undone=True) == api.CallAccount(acknowledged=[one.id for one in calls])
    for flags in ("effects", None):
        answered(account := Account(), 200, flags)
        assert account.has_effects


def test_rollback_acknowledges_only_the_failures_that_it_encloses() -> None:
    caller = Caller()
    outer = now()
    overlapping = caller.account.start("POST /overlapping")
    inner = now()
    caller.account.lose(overlapping)
    answered(caller.account, 404, "undone")
    answered(caller.account, 200, "")
    caller.calls.note_rollback(START)
    caller.calls.note_rollback(outer, exact=False)
    assert not getattr(caller.account.message(), "acknowledged")
    caller.calls.note_rollback(inner)
    assert "/overlapping" in caller.account.obstacle()
    caller.calls.note_rollback(outer)
    assert not (caller.account.obstacle() or caller.failures)


def test_rollback_across_effects_or_a_running_call_aborts() -> None:
    caller = Caller()
    before = now()
    answered(caller.account, 200, "effects")
    caller.calls.note_rollback(now())
    assert not caller.failures
    caller.calls.note_rollback(before)
    caller.account.start("GET /", reads=True)
    caller.calls.note_rollback(now())
    assert len(caller.failures) == 2


def test_account_that_the_leader_would_refuse_is_an_obstacle() -> None:
    account = Account()
    for _ in range(10_000):
        answered(account, 404, None, reads=True)
    assert not account.obstacle()
    answered(account, 404, None, reads=True)
    assert "the limit is 10000" in account.obstacle()


class ByHand(WithServers):
    def setUp(self) -> None:
        super().setUp()
        self.coordinator.checks_accounts = True
        self.client = self.connect(self.coordinator.address, safeguards=True)

    @staticmethod
    def receipt(call: assent.Call, fields: str) -> str:
        return f"{call.headers['assent-call']};{fields}"

    def test_each_commit_has_the_account(self) -> None:
        self.coordinator.then("Commit", AWAY)
        with self.client.transaction() as tx:
            with tx.call("POST", URL) as kept:
                kept.finish(200, self.receipt(kept, "join=j1;effects"))
            failed = tx.call("POST", URL)
            failed.finish(500, self.receipt(failed, "join=j2;undone"))
            assent.acknowledge(failed)
            assent.acknowledge(kept)
        self.assertTrue(kept.headers[assent.HEADER].startswith(fake.GTRID))
        expected = api.CallAccount(receipts=["j1"], acknowledged=[failed.headers["assent-call"]])
        self.assertEqual([one.account for one in self.coordinator.requests("Commit")],
                         [expected] * 2)

    def test_exception_loses_the_reply(self) -> None:
        with self.client.transaction() as tx:
            with self.assertRaises(OSError) as raised, tx.call("POST", URL) as call:
                call.finish(200, self.receipt(call, "join=j1;effects"))
                raise OSError
            assent.acknowledge(pickle.loads(pickle.dumps(raised.exception)))
            self.assertIn(UNHANDLED, tx._core.account.obstacle())
            assent.acknowledge(raised.exception)
            assent.acknowledge(unfinished := tx.call("POST", URL))
        self.assertEqual(self.coordinator.requests("Commit")[0].account, api.CallAccount(
            acknowledged=[one.headers["assent-call"] for one in (call, unfinished)],
            unanswered=True))

    def test_retry_with_a_key(self) -> None:
        with self.client.transaction() as tx:
            tx.call("POST", URL, key="k", body="1").finish(503, None)
            call = tx.call("POST", URL, key="k", body=b"1")
            call.finish(200, self.receipt(call, "join=j1"))
        self.assertEqual(self.asked(), ["Commit"])

    def test_conditions_that_prevent_the_commit(self) -> None:
        with self.assertRaisesRegex(assent.Aborted, "POST grpc://stock/Reserve has not ended"):
            with self.client.transaction() as tx:
                tx.call("POST", URL)
        with self.assertRaisesRegex(assent.Aborted, "status 409.*assent.acknowledge"):
            with self.client.transaction() as tx:
                tx.call("POST", URL).finish(409, None)
        reply: Any
        for reply, why in (((200, "other;join=j1"), "without a receipt"), (("OK", ""), "'OK'"),
                           ((200, b"c"), "pass a string")):
            with self.assertRaisesRegex(assent.Aborted, why), self.client.transaction() as tx:
                call = tx.call("GET", URL)
                self.assertRaisesRegex(assent.InvalidArgument, why, call.finish, *reply)
                assent.acknowledge(call)
        self.assertEqual(self.asked(), ["Rollback"] * 5)

    def test_transient_abort_by_the_service_is_retried(self) -> None:
        def work(tx: assent.Transaction) -> None:
            call = tx.call("POST", URL)
            call.finish(*((200, self.receipt(call, "join=j1")) if self.asked() else (500, None)))

        self.coordinator.then("Rollback", lambda *_: api.RollbackReply(
            outcome=common_pb2.OUTCOME_ABORTED, abort=common_pb2.Abort(
                cause=common_pb2.ABORT_CAUSE_BRANCH_VOTED_NO,
                branch_cause=common_pb2.BRANCH_CAUSE_DEADLOCK)))
        self.client.run(work)
        self.assertEqual(self.asked(), ["Rollback", "Commit"])

    def test_older_leader_is_refused(self) -> None:
        self.coordinator.checks_accounts = False
        with self.assertRaises(assent.Aborted), self.client.transaction() as tx:
            with self.assertRaisesRegex(assent.InvalidArgument, "upgrade the coordinators"):
                tx.call("POST", URL)

    def test_without_safeguards(self) -> None:
        self.coordinator.checks_accounts = False
        with self.connect(self.coordinator.address).transaction() as tx:
            for status in (200, 409):
                with tx.call("POST", URL) as call:
                    call.finish(status, None)
            assent.acknowledge(call)
        self.assertEqual(list(call.headers), [assent.HEADER])
        self.assertFalse(self.coordinator.requests("Commit")[0].HasField("account"))
        for anything in (None, 404, OSError(), call):
            assent.acknowledge(anything)

    def test_asyncio(self) -> None:
        async def main() -> None:
            async with assent.AsyncClient(self.coordinator.address, patience=PATIENCE,
                                          safeguards=True) as client, client.transaction() as tx:
                with tx.call("POST", URL) as call:
                    call.finish(200, self.receipt(call, "join=j1"))

        asyncio.run(main())
        self.assertEqual(self.coordinator.requests("Commit")[0].account.receipts, ["j1"])


@pytest.mark.parametrize("failure, retryable", [  # type: ignore[untyped-decorator]
    (None, False), (aborted("a duplicate key"), False), (transient("a lock timeout"), True)])
def test_rollback_across_a_call_is_as_transient_as_its_cause(failure: Optional[assent.Aborted],
                                                             retryable: bool) -> None:
    caller, savepoint = Caller(), now()
    answered(caller.account, 200, "effects")
    caller.last_failure = failure
    caller.calls.note_rollback(savepoint)
    error, = caller.failures
    assert isinstance(error, assent.Aborted) and error.retryable == retryable
    assert "can't undo the call" in str(error)
