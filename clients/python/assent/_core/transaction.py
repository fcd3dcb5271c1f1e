"""One transaction, from Begin to its outcome. The rules of safety live here: when Commit may be
sent at all, and what may be said of its end."""
import time
from contextlib import suppress
from dataclasses import replace
from typing import Set

from grpc import StatusCode

from ..errors import (AccessDenied, AlreadyCommitted, Error, InvalidArgument, KeyInUse,
                      OutcomeUnknown, Unavailable)
from ..outcome import Abort, AbortCause, Outcome, Result
from ..v1 import common_pb2
from ..v1 import transaction_service_pb2 as api
from . import replies
from .coordinators import is_transient, may_ask_again
from .failure import CallFailed, Failure
from .own_branch import State, log
from .unit import Unit

# How long leaving a failed transaction tries to say so; its deadline does it otherwise.
_LEAVING = 1.0
# A report that is lost costs the agent a look into the database.
_REPORT_TIMEOUT = 1.0

# The header of W3C Trace Context.
_TRACEPARENT = "traceparent"


class TransactionCore(Unit):
    finisher = common_pb2.FINISHER_APP
    _commit_sent = False

    async def _start(self) -> None:
        for resource, connection in self._options.connections.items():
            await self._take(resource, connection)
        await self._send_begin()

    async def _send_begin(self) -> None:
        options = self._options
        three_phase = options.protocol == "3pc"
        request = api.BeginRequest(
            timeout_ms=round(1000 * options.timeout), client_key=options.client_key,
            label=options.label,
            protocol=api.PROTOCOL_THREE_PHASE if three_phase else api.PROTOCOL_UNSPECIFIED,
            client=self.shared.attendance.client)
        for resource in options.resources:
            request.branches.add(resource=resource)
        for own in self.own:
            request.branches.add(resource=own.resource, app_held=own.held)
        # gRPC refuses to send what can't be one; the coordinator ignores what is none.
        passable = options.traceparent.isascii() and options.traceparent.isprintable()
        trace = {_TRACEPARENT: options.traceparent} if options.traceparent and passable else {}
        try:
            reply = await self.shared.coordinators.call(
                "Begin", request, time.monotonic() + self.shared.patience.begin,
                is_transient, headers=trace)
        except CallFailed as failed:
            raise _not_begun(failed.failure) from failed
        if reply.outcome == common_pb2.OUTCOME_COMMITTED:
            raise AlreadyCommitted(f"client_key '{options.client_key}': transaction {reply.gtrid} "
                                   "has already committed with this key", gtrid=reply.gtrid)
        self.shared.attendance.attend(self.shared.coordinators.leader_of(reply.gtrid))
        self.gtrid, self.token = reply.gtrid, reply.token
        self.traceparent = trace.get(_TRACEPARENT, "")
        self.deadline = time.monotonic() + reply.remaining_ms / 1000
        if three_phase and reply.protocol != api.PROTOCOL_THREE_PHASE:
            raise InvalidArgument("protocol is '3pc', but the coordinator is too old for it: "
                                  "upgrade the coordinator, or use '2pc'", gtrid=self.gtrid)
        for branch in reply.branches:
            self.shared.kinds.note(branch.resource, branch.kind)
        planned = len(options.resources)
        # Without a gid it was not registered, since several agents serve it: opening it does that.
        self.agent_work.registered = {one.resource: one for one in reply.branches[:planned]
                                      if one.gid}
        for own, branch in zip(self.own, reply.branches[planned:]):
            await own.begin(self.gtrid, branch)

    async def commit(self) -> Result:
        if not self._begun:
            raise InvalidArgument("the transaction has not begun", gtrid=self.gtrid)
        async with self._ending():
            await self._complete()
        assert self.result is not None
        return self.result

    async def _complete(self) -> None:
        if self.result is None:
            if not self._commit_sent:
                await self._finish_work()
            self._commit_sent = True
            await self.shared.io.shielded(self._decide())
        assert self.result is not None
        self._say(self.result)

    async def _decide(self) -> None:
        try:
            await self._apply(await self._send_commit(self.shared.patience.commit))
        except BaseException as error:
            # An exception from a signal handler can't be deferred as a cancellation can.
            if self.result is None and not isinstance(error, Error):
                with suppress(OutcomeUnknown):
                    await self._apply(await self._send_commit(self.shared.patience.rollback))
            raise
        finally:
            # Where the outcome is not known, no connection may be used that it would still need.
            await self._leave_to_agents()

    async def _apply(self, result: Result) -> None:
        self.result, self.kept = result, result.committed
        self.result = await self._end_own(result)

    async def rollback(self) -> None:
        async with self._ending():
            if self.result is None and self._begun:
                await self.shared.io.shielded(self._roll_back(self.shared.patience.rollback))
        if self.result is not None and self.result.committed:
            raise AlreadyCommitted(f"transaction {self.gtrid} can't be rolled back: it has "
                                   "committed", gtrid=self.gtrid)

    async def _abort(self) -> None:
        # After an unclear Commit the outcome is the caller's to learn, not ours to change.
        if not self._commit_sent:
            prepared = any(own.state is State.PREPARED for own in self.own)
            await self._roll_back(self.shared.patience.commit if prepared else _LEAVING)

    async def _send_commit(self, patience: float) -> Result:
        acknowledgement = (api.ACKNOWLEDGEMENT_APPLIED if self._options.wait_applied else
                           api.ACKNOWLEDGEMENT_DECIDED)
        request = api.CommitRequest(gtrid=self.gtrid, acknowledgement=acknowledgement,
                                    tickets=self.agent_work.tickets)
        try:
            reply = await self.shared.coordinators.call(
                "Commit", request, time.monotonic() + patience,
                may_ask_again, replies.is_settled)
        except CallFailed as failed:
            raise OutcomeUnknown(
                f"transaction {self.gtrid}: its outcome is not known ({failed.failure.message}). "
                "It may have committed or aborted: do not repeat the work, and call "
                f"Client.resolve('{self.gtrid}')", gtrid=self.gtrid) from failed
        return replies.from_commit(self.gtrid, reply)

    async def _end_own(self, result: Result) -> Result:
        """Ends the branches on connections of the user's as the outcome says."""
        if result.aborted:
            await self.shared.io.together([own.roll_back() for own in self.own])
        if not result.committed or not self.own:
            return result
        done = await self.shared.io.together([own.commit() for own in self.own])
        gids = {own.gid for own, committed in zip(self.own, done) if committed}
        if not gids:
            return result
        self.shared.coordinators.tell(self.gtrid, "ReportFinished",
                                      api.ReportFinishedRequest(gids=gids), _REPORT_TIMEOUT)
        known = _without(result, gids)
        if not known.pending or not all(done) or not self._options.wait_applied:
            return known
        # The coordinator did not wait for the others while it waited for ours.
        try:
            return _without(await self._send_commit(self.shared.patience.commit), gids)
        except OutcomeUnknown:
            return known

    async def _roll_back(self, retry_for: float) -> None:
        await self._abandon_own()
        try:
            if self.gtrid:
                await self._apply(self._explained(await self._send_rollback(retry_for)))
        finally:
            await self._leave_to_agents()

    async def _send_rollback(self, retry_for: float) -> Result:
        try:
            reply = await self.shared.coordinators.call(
                "Rollback", self._rollback_request(), time.monotonic() + retry_for,
                may_ask_again, replies.is_settled)
            return replies.from_rollback(self.gtrid, reply)
        except CallFailed as failed:
            why = failed.failure.message
            if self._commit_sent:
                raise OutcomeUnknown(f"transaction {self.gtrid}: whether it was rolled back is not "
                                     f"known ({why}); call Client.resolve('{self.gtrid}')",
                                     gtrid=self.gtrid) from failed
            # Nobody has sent Commit, and nobody will: it ends at its deadline.
            return Result(self.gtrid, Outcome.ABORTED,
                          abort=Abort(AbortCause.CLIENT_ROLLBACK, message=why))

    def _say(self, result: Result) -> None:
        if result.heuristic:
            log.error("transaction %s has a heuristic outcome: a database or an operator ended a "
                      "branch independently; inspect it with assentctl show", self.gtrid)
        if result.aborted:
            raise self._aborted(result)
        if not result.committed:
            raise OutcomeUnknown(f"the outcome of transaction {self.gtrid} has expired: "
                                 "inspect the databases", gtrid=self.gtrid)


def _without(result: Result, gids: Set[str]) -> Result:
    """As it is once these branches have committed."""
    pending = tuple(one for one in result.pending if one.gid not in gids)
    done = len(pending) < len(result.pending) and not pending
    return replace(result, pending=pending, applied=result.applied or done and not result.heuristic)


def _not_begun(failure: Failure) -> Error:
    if failure.denied:
        return AccessDenied(failure.message)
    if failure.code is StatusCode.ALREADY_EXISTS:
        return KeyInUse(f"{failure.message}; it ends by its deadline: wait for its outcome with "
                        f"Client.resolve('{failure.gtrid}')", gtrid=failure.gtrid)
    if failure.code in (StatusCode.INVALID_ARGUMENT, StatusCode.NOT_FOUND,
                        StatusCode.FAILED_PRECONDITION):
        return InvalidArgument(failure.message)
    return Unavailable(failure.message, retryable=is_transient(failure))
