"""Work in a transaction that another process began. The join reports its start and its end to the
coordinator, so that its work commits completely or not at all."""
import contextlib
import json
import os
import sys
import time
import uuid
from typing import Any, Callable, ClassVar, Dict, List, Mapping, Optional, Set

from grpc import StatusCode

from .. import context
from .._branch.held_branch import HeldBranch
from .._branch.member import Member
from .._branch.own_branch import OwnBranch, State, each
from .._drivers.connect_errors import is_connect_failure
from .._drivers.local import is_resource
from .._transport.backoff import Backoff, left
from .._transport.coordinators import is_transient, may_ask_again
from .._transport.failure import CallFailed, Failure, denied_work
from .._values import replies
from .._values.aborts import WorkFailed, aborted
from .._values.log import log
from .._values.options import BeginOptions, check_text, truncated
from .._values.receipts import Receipt
from ..errors import (Aborted, AccessDenied, AlreadyCommitted, AlreadyJoined, Error,
                      InvalidArgument, JoinTooLate, KeyInUse, KeyMismatch, OutcomeUnknown,
                      Unavailable)
from ..outcome import Abort, AbortCause, BranchCause, Result
from ..v1 import common_pb2
from ..v1 import transaction_service_pb2 as api
from . import callbacks
from .carrying import Callback, carry
from .finished_join import FinishedJoin
from .holding import Slot
from .registration import Registration
from .shared import Shared
from .unit import Unit

_RESULT_BYTES_MAX = 1 << 20
_RESOURCES_MAX = 64
_NOT_SERIALIZABLE = ("the called service sets isolation, but its caller's transaction is not "
                     "serializable: pass isolation='serializable' where that transaction begins")


def _is_left_to_service(own: OwnBranch) -> bool:
    return own.state is State.PREPARED and own.held.finisher == common_pb2.FINISHER_APP


class JoinCore(Unit):
    finisher = common_pb2.FINISHER_AGENT  # Of the branches that it can't hold.
    # Those for which the process has created an engine. Any join may use them.
    declared_resources: ClassVar[Set[str]] = set()

    def __init__(self, shared: Shared, carrier: context.Carrier,
                 connections: Optional[Mapping[str, Any]], key: Optional[str], fingerprint: str,
                 label: str) -> None:
        super().__init__(shared, BeginOptions(label=label, connections=connections or {}))
        check_text("key", "" if key is None else key, 256)
        check_text("fingerprint", fingerprint, 128)
        received = context.read(carrier)
        self.gtrid, self.token = received.gtrid, received.token
        self.deadline = time.monotonic() + received.remaining
        self._request = api.StartJoinRequest(
            gtrid=self.gtrid, join_id=uuid.uuid4().hex, key=key, fingerprint=fingerprint,
            label=label or truncated(os.path.basename("".join(sys.argv[:1])), 128),
            token=self.token, service=shared.service.name, call_id=received.call_id,
            resources=self._resources())
        self.receipt: Optional[Receipt] = None  # Set at its end, if the caller gets one.
        self._started = False
        self._tracked = True  # False if the coordinator is too old for joins.
        self._needs_serializable = False
        self._stored = b""
        self._rollback_failure = ""
        self.holds_sessions = shared.holding.maximum > 0
        self._held: Dict[HeldBranch, Slot] = {}  # From FinishJoin until the frameworks are done.
        self._released: List[str] = []  # Gids that the leader still assigns to this service.

    def _resources(self) -> List[str]:
        """An incomplete list could make a retry look like the request of another service."""
        found = {*self._options.connections} or self.declared_resources.copy()
        valid = len(found) <= _RESOURCES_MAX and all(map(is_resource, found))
        return sorted(found) if valid else []

    def set_result(self, value: Any) -> None:
        if self._request.key:
            try:
                self._stored = json.dumps(value).encode()
            except (TypeError, ValueError) as error:
                raise self.refuse(f"the result of a join with a key is stored as JSON: {error}; "
                                  "convert it to strings, numbers, lists and dicts") from error

    async def run(self, public: Any, work: Callable[[Any], Any]) -> Any:
        try:
            await self.begin(public, in_block=True)
        except AlreadyJoined as earlier:
            if earlier.result_dropped:
                raise
            return earlier.result
        try:
            value = await self.shared.io.outside(work, public)
            self.set_result(value)
        except BaseException as error:
            await self.leave(error)
            raise
        await self.leave(None)
        return value

    async def _start(self) -> None:
        # A program that calls begin() has never had to mark the end of its work.
        request = self._request
        if not (self._in_block or request.key or self._options.connections or request.call_id or
                request.parking.id):
            self._request.open_ended_client = self.shared.attendance.client
            self.scoped = bool(self.observers or self.shared.hosts)
            if not self.scoped:
                self.public = None  # A reference cycle would hide that the program has dropped it.
        try:
            await self._register()
        except CallFailed as failed:
            if failed.failure.reason == common_pb2.REASON_NOT_ACTIVE:
                raise await self._too_late(failed.failure.message) from failed
            if failed.failure.code is not StatusCode.UNIMPLEMENTED:
                raise self._not_started(failed.failure) from failed
            self._start_untracked()
        self._started = True
        if self._request.open_ended_client and self._tracked:
            self.shared.open_joins.add(self._request.join_id, self)
            address = self.shared.coordinators.leader_of(self.gtrid)
            await self.shared.io.outside(self.shared.attendance.attend_and_wait, address,
                                         self.shared.patience.work)
        await self._take_given(may_enlist=True)
        await self._begin_eager_branches()

    async def _register(self) -> None:
        give_up_at = time.monotonic() + self.shared.patience.work
        backoff = Backoff()
        while True:
            try:
                reply = await self._call("StartJoin", self._request, self.shared.patience.begin)
                break
            except CallFailed as failed:
                if failed.failure.code is not StatusCode.ALREADY_EXISTS or not left(give_up_at):
                    raise
                await self.shared.io.sleep(backoff.next(failed.failure.retry_delay))
        self._accept(reply)

    def _accept(self, reply: api.StartJoinReply) -> None:
        if reply.already_finished:
            self._issue_receipt(reply.first_join_id, effects=reply.effects)
            raise self._already_joined(reply)
        self.checks_accounts = reply.resumable
        self.deadline = time.monotonic() + reply.remaining_ms / 1000

    def _issue_receipt(self, join_id: str, undone: bool = False, effects: bool = False) -> None:
        if self._request.call_id and join_id:
            self.receipt = Receipt(self._request.call_id, join_id, undone, effects)

    def _already_joined(self, reply: api.StartJoinReply) -> AlreadyJoined:
        try:
            result = json.loads(reply.result or b"null")
        except ValueError:  # Stored by a client in another language.
            result = reply.result
        dropped = ", and its result was too large to store" if reply.result_dropped else ""
        return AlreadyJoined(f"the work with key {self._request.key!r} has already been done in "
                             f"transaction {self.gtrid}{dropped}", gtrid=self.gtrid, result=result,
                             result_dropped=reply.result_dropped)

    async def _call(self, verb: str, request: Any, patience: float) -> Any:
        return await self.shared.coordinators.call_leader(verb, request,
                                                          time.monotonic() + patience, is_transient)

    async def _add_branch(self, own: OwnBranch, registration: Registration) -> Any:
        if not self._tracked:
            return None
        if self.holds_sessions and own.driver.loan is not None:
            own.held.finisher = common_pb2.FINISHER_APP
            own.offer_vote()
        return await registration.add(own, self._party(own))

    def _party(self, own: OwnBranch) -> str:
        """The join or parking that a new branch belongs to."""
        self.shared.join_hazards.note_session(self.gtrid, own.resource, self._request.join_id)
        return self._request.join_id

    def _note_agent_sessions(self) -> None:
        for resource in self.agent_work.resources:
            self.shared.join_hazards.note_session(self.gtrid, resource, self._request.join_id)

    def note_statement(self, member: Member, sql: str) -> None:
        if not member.driver.tells:
            self.shared.join_hazards.note_mysql_statement(sql)

    def note_isolation(self, level: Optional[str]) -> None:
        self._needs_serializable |= level is not None

    def _check_complete(self) -> None:
        """A join learns the transaction's level from its branches."""
        super()._check_complete()
        if self._needs_serializable and any(
                own.used and not own.guard.serializable for own in self.own
        ) and self.shared.safeguards.apply(_NOT_SERIALIZABLE):
            raise aborted(_NOT_SERIALIZABLE)

    def _start_untracked(self) -> None:
        if self._request.key:
            raise InvalidArgument(f"key is {self._request.key!r}, but the coordinator is too old "
                                  "for joins with a key: upgrade it", gtrid=self.gtrid)
        self._tracked = False
        if not self.shared.warned_of_untracked_joins:
            self.shared.warned_of_untracked_joins = True
            log.warning("the coordinator is too old to track joins, so a caller can commit part "
                        "of this service's work: upgrade the coordinators")

    async def _too_late(self, message: str) -> Error:
        with contextlib.suppress(CallFailed):
            result = replies.from_get(await self._call("Get", api.GetRequest(gtrid=self.gtrid),
                                                       self.shared.patience.rollback))
            if result.aborted:
                return self._aborted(result)
        if self._request.key:
            return JoinTooLate(message, gtrid=self.gtrid)
        # Released programs expect Aborted, which is true of this join's work.
        return Aborted(message, gtrid=self.gtrid, retryable=False,
                       abort=Abort(AbortCause.BRANCH_LOST, message=message))

    def _not_started(self, failure: Failure) -> Error:
        if failure.denied:
            return AccessDenied(failure.message, gtrid=self.gtrid)
        if failure.code is StatusCode.ALREADY_EXISTS:
            return KeyInUse(failure.message, gtrid=self.gtrid)
        if failure.code in (StatusCode.INVALID_ARGUMENT, StatusCode.FAILED_PRECONDITION):
            mismatch = self._request.key and "fingerprint" in failure.message
            return (KeyMismatch if mismatch else InvalidArgument)(failure.message, gtrid=self.gtrid)
        return Unavailable(failure.message, gtrid=self.gtrid, retryable=is_transient(failure))

    def fail(self, error: BaseException) -> None:
        super().fail(error)
        if self._doom is error and self._started and self._request.open_ended_client:
            self.shared.open_joins.discard(self._request.join_id)
            # No end may follow at which to report it.
            self.shared.coordinators.tell_now("Rollback", [self._rollback_request()],
                                              self.shared.patience.rollback)

    def _seal(self) -> Optional[Aborted]:
        self.shared.open_joins.discard(self._request.join_id)
        return super()._seal()

    async def commit(self) -> Result:
        if self.result is not None and self.result.aborted:
            raise self._aborted(self.result)
        raise InvalidArgument("a joined service can't commit the transaction", gtrid=self.gtrid)

    async def rollback(self) -> None:
        async with self._ending():
            if self.result is None:
                await self.shared.io.shielded(self._roll_back(None))
        if self.result is None:
            raise self._unknown(f"the rollback could not be confirmed: {self._rollback_failure}")
        if self.result.committed:
            raise AlreadyCommitted(f"transaction {self.gtrid} can't be rolled back: it has "
                                   "committed", gtrid=self.gtrid)

    async def _complete(self) -> None:
        if self.kept:
            return
        if self.sealed:
            raise self._unknown("the join has already failed, or its client was closed")
        await self._finish_work()
        await self.shared.io.shielded(self._send_finish())
        self.kept = True

    async def _send_finish(self) -> None:
        await self._hold_or_leave()
        if not self._tracked:
            return
        self._note_agent_sessions()
        request = self._finish_request()
        effects = not request.no_effects
        try:
            reply = await self._call("FinishJoin", request, self.shared.patience.commit)
            self._note(reply)
            effects |= reply.effects
            self._released = []
        except CallFailed as failed:
            await self._roll_back(None)
            if self.result is None:
                raise self._unknown(failed.failure.message) from failed
            if failed.failure.denied and self.result.aborted:
                raise denied_work(failed.failure, self.gtrid) from failed
        if self.result is not None and self.result.aborted:
            raise self._aborted(self.result)
        if self.result is not None and not self.result.committed:
            raise self._unknown("its outcome has expired")
        self._issue_receipt(self._request.join_id, effects=effects)

    def _finish_request(self) -> api.FinishJoinRequest:
        dropped = len(self._stored) > _RESULT_BYTES_MAX
        tickets = [ticket for branch in self._held if (ticket := branch.own.ticket()) is not None]
        return api.FinishJoinRequest(
            gtrid=self.gtrid, join_id=self._request.join_id, token=self.token, tickets=tickets,
            result=b"" if dropped else self._stored, result_dropped=dropped,
            released=self._released, account=self.account.message(),
            no_effects=not self._has_effects())

    def _has_effects(self) -> bool:
        """Any session counts, because its statements are not screened."""
        return bool(self._held or self.callbacks or not self.agent_work.empty or
                    any(own.used for own in self.own) or self._has_passed_work_on())

    def _has_passed_work_on(self) -> bool:
        return self.headers_read or self.calls.any_uncollected or self.account.has_effects

    async def _hold_or_leave(self) -> None:
        """Only FinishedJoin ends a branch that is held here, even if FinishJoin fails."""
        until = time.monotonic() + self.shared.patience.hold
        for own in list(self.own):
            loan, slot = own.driver.loan, Slot(until)
            if (loan is not None and self.holds_sessions and _is_left_to_service(own) and
                    self.shared.holding.take(slot)):
                branch = HeldBranch(own, loan)
                self._held[branch] = slot
                await branch.leave_join()
                if loan.held:
                    self.own.remove(own)
        self._released += [own.gid for own in self.own if _is_left_to_service(own)]
        await self._leave_to_agents()

    def _needs_release(self) -> bool:
        return bool(self._held or self._released) or super()._needs_release()

    def portable(self, callback: Callback) -> Callback:
        """Its callbacks run after the request has ended."""
        return carry(self, callback)

    async def _follow_up(self, pending: callbacks.Callbacks) -> None:
        if self.result is not None and not (self._held or self._released):
            await super()._follow_up(pending)
            return
        finished = FinishedJoin(self.shared, self.gtrid, self.token, self._tracked,
                                self._request.join_id)
        finished.held, self._held = self._held, {}
        finished.released, self._released = self._released, []
        failed = self._doom is not None or self.result is not None and self.result.aborted
        self._await_outcome(finished, [] if failed else pending)

    def _await_outcome(self, finished: FinishedJoin, pending: callbacks.Callbacks) -> None:
        finished.start(pending, self.remaining)

    def _note(self, reply: Any) -> None:
        if replies.is_settled(reply):
            self.result = self._explained(replies.from_rollback(self.gtrid, reply))

    def _unknown(self, why: str) -> OutcomeUnknown:
        return OutcomeUnknown(f"transaction {self.gtrid}: the outcome of this join is not known "
                              f"({why}); call Client.resolve('{self.gtrid}')", gtrid=self.gtrid)

    async def _abort(self) -> None:
        if self._started:
            await self._abandon_own()  # This may reveal the cause.
            await self._roll_back(self._failure() if self._tracked and not self.kept else None)

    def _failure(self) -> api.JoinFailure:
        failure = api.JoinFailure(
            message=truncated(f"{type(self._doom).__name__}: {self._doom}", 1024))
        cause = self.database_failure(undone=True)
        if isinstance(self._doom, Aborted) and not isinstance(self._doom, WorkFailed):
            cause = self._doom
        if cause is not None and cause.retryable:
            known = cause.branch_cause is not BranchCause.UNSPECIFIED
            failure.MergeFrom(api.JoinFailure(
                branch_cause=f"BRANCH_CAUSE_{cause.branch_cause.name if known else 'UNAVAILABLE'}",
                database_code=cause.abort.database_code, resource=cause.resource))
        elif self._doom is not None and is_connect_failure(self._doom):
            failure.branch_cause = common_pb2.BRANCH_CAUSE_UNAVAILABLE
        return failure

    async def _roll_back(self, failure: Optional[api.JoinFailure]) -> None:
        """Leaves `result` unset if no coordinator confirms the rollback."""
        patience = self.shared.patience.rollback
        await self._abandon_own()
        try:
            if failure is not None:
                self._note(await self._call("FinishJoin", api.FinishJoinRequest(
                    gtrid=self.gtrid, join_id=self._request.join_id, failure=failure,
                    token=self.token), patience))
            if self.result is None:
                self._note(await self.shared.coordinators.call(
                    "Rollback", self._rollback_request(), time.monotonic() + patience,
                    may_ask_again, replies.is_settled))
            if self.result is not None and self.result.aborted:
                await each(self.shared.io, OwnBranch.roll_back, self.own)
        except CallFailed as failed:
            self._rollback_failure = failed.failure.message
            log.warning("transaction %s: the rollback was not confirmed: %s", self.gtrid, failed)
        finally:
            await self._leave_to_agents()

    def _doomed(self) -> Error:
        # Only a tracked join with an explicit end prevents the commit by staying unfinished.
        unprotected = not self._tracked or self._request.open_ended_client
        if unprotected and self.sealed and not (self.result and self.result.aborted):
            return self._unknown(f"a call failed, and no rollback was confirmed: {self._doom}")
        return super()._doomed()
