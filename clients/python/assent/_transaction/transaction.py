"""One transaction, from Begin to its outcome. Implements the safety rules: when Commit may be sent,
and which outcome may be reported."""
import threading
import time
from contextlib import suppress
from typing import Iterable, List, Optional, Sequence, Set

from .._branch import scope
from .._branch.own_branch import OwnBranch, State, each
from .._transport.coordinators import Coordinators
from .._transport.failure import CallFailed
from .._transport.io import finish
from .._values import replies
from .._values.log import log
from .._values.options import DEFAULT_TIMEOUT, PROTOCOLS, BeginOptions
from ..errors import AlreadyCommitted, Error, InvalidArgument, OutcomeUnknown
from ..outcome import Abort, AbortCause, Outcome, Result
from ..v1 import common_pb2
from ..v1 import transaction_service_pb2 as api
from .beginning import Beginning
from .ending import Ending, heuristic_outcome, outcome_unknown
from .one_phase import OnePhaseCommit
from .shared import Shared
from .unit import Unit

# Seconds for which a failed transaction retries Rollback. Otherwise it aborts at its deadline.
_LEAVING = 1.0
_UNDEFERRED_LABELS_MAX = 64


class TransactionCore(Unit):
    finisher = common_pb2.FINISHER_APP

    def __init__(self, shared: Shared, options: BeginOptions) -> None:
        super().__init__(shared, options)
        self._commit_sent = False
        self._rolling_back = False
        self._calls: Optional[Ending] = None  # Set by Begin.
        self._adopting = threading.Lock()
        self._begun_with: Sequence[OwnBranch] = ()  # The connections that Begin has registered.
        self._tickets: List[common_pb2.Ticket] = []
        self._one_phase: Optional[OnePhaseCommit] = None

    async def _start(self) -> None:
        postponed = await self._take_given(may_enlist=self.shared.agents_configured)
        # Only a connection that Begin registers can commit in one phase.
        if (postponed or any(active() for active in self.enlisters)) and self._may_defer():
            self.deferred = True
            self.deadline = time.monotonic() + (self._options.timeout or DEFAULT_TIMEOUT)
        else:
            await self._send_begin(self.shared.coordinators)
            await self._begin_eager_branches()

    def _may_defer(self) -> bool:
        options, labels = self._options, self.shared.undeferred_labels
        return (not (options.client_key or options.resources) and options.protocol == "2pc" and
                all(own.driver.managed and own.guard.wake for own in self.own) and
                options.label not in labels and len(labels) < _UNDEFERRED_LABELS_MAX)

    async def ensure_gtrid(self) -> None:
        if self._calls is None:
            async with self._enlisting:
                if self._calls is None:
                    with scope.detached():
                        await self._send_begin(self.shared.coordinators)

    def identify(self) -> None:
        if self._calls is not None or not self.deferred or self.sealed or self._doom:
            return
        with self.working(), scope.detached():
            if self.shared.io.blocks:
                finish(self.ensure_gtrid())
            else:  # This blocks the event loop, so later transactions like this begin at once.
                self.shared.undeferred_labels.add(self._options.label)
                finish(self._send_begin(self.shared.coordinators.blocking))

    def _may_commit_in_one_phase(self, own: List[OwnBranch]) -> bool:
        """A one-phase gtrid loses presumed abort, so it is requested only where it can be used."""
        options = self._options
        # Only the statements of PREPARE order a serializable commit.
        if options.isolation or options.protocol != "2pc":
            return False
        allowed = self.shared.one_phase if options.one_phase is None else options.one_phase
        if allowed is None:
            allowed = all(one.driver.managed for one in own)
        if not allowed or options.client_key or options.resources or self.exported or self.locking:
            return False
        eager = [one for one in own if one.guard.wake is None]
        return len(eager) < 2 and any(one.fits_one_phase for one in eager or own)

    async def _beginning(self) -> Beginning:
        # The agent checks the role of a connection that is passed to enlist().
        own = [one for one in self.own
               if one.state is State.TAKEN and (one.driver.managed or not self.deferred)]
        for one in own:
            await one.identify()
            one.offer_vote()
        return Beginning(self.shared, self._options, own, self._may_commit_in_one_phase(own))

    async def _send_begin(self, coordinators: Coordinators) -> None:
        beginning = await self._beginning()
        reply = await beginning.obtain(coordinators)
        calls = Ending(self.shared, beginning, reply, self._options.wait_applied, self.account)
        with self._adopting:
            if self._calls is None and self.result is None:
                self._adopt(reply, beginning)
                self.traceparent, self._calls = beginning.traceparent, calls
        if self._calls is not calls:  # identify() or a rollback came first.
            with suppress(CallFailed):
                await calls.roll_back(coordinators, _LEAVING)
            self.check_open()
        protocol = self._options.protocol
        if protocol == "3pc" and reply.protocol != PROTOCOLS[protocol]:
            raise InvalidArgument(f"protocol is {protocol!r}, but the coordinator is too old for "
                                  "it: upgrade the coordinator, or use '2pc'", gtrid=self.gtrid)
        if reply.isolation != self._options.level:
            raise InvalidArgument("the coordinator is too old for isolation across databases: "
                                  "upgrade it", gtrid=self.gtrid)

    def _adopt(self, reply: api.BeginReply, beginning: Beginning) -> None:
        self.gtrid, self.token = reply.gtrid, reply.token
        self.checks_accounts = reply.checks_accounts
        self.deadline = time.monotonic() + reply.remaining_ms / 1000
        self._work.until = max(self._work.until, self.deadline)
        planned = len(self._options.resources)
        # Without a gid it was not registered, because several agents serve it. Open registers it.
        self.agent_work.registered = {one.resource: one for one in reply.branches[:planned]
                                      if one.gid}
        self._begun_with = beginning.own
        for own, (gid, sql) in zip(beginning.own, beginning.branches):
            own.register(gid, sql)

    async def _prepare(self) -> None:
        self._refuse_after_rollback()
        await self.ensure_gtrid()
        assert self._calls is not None
        used = [own for own in self.own if own.used]
        if self.own and not used and (self._options.client_key or not self.own[0].driver.managed):
            # The outcome and the key are logged only if a branch is prepared. Released programs
            # expect both, even if they ran no statement.
            await self._begin_branch(self.own[0])
        alone = len(used) == 1 and self.agent_work.empty and not (self.exported or self.locking)
        if (self._calls.one_phase and alone and used[0] in self._begun_with and
                await used[0].check_for_one_phase()):
            one_phase = OnePhaseCommit(self.shared, self._calls, used[0], self._own_tickets())
            if await one_phase.ask():
                self._refuse_after_rollback()
                self._one_phase = one_phase
                return
        if used and self.checks_accounts:
            self._calls.seal()
        await super()._prepare()
        self._refuse_after_rollback()
        self._tickets = self.agent_work.tickets + self._own_tickets()

    def _refuse_after_rollback(self) -> None:
        """An unfinished rollback() has abandoned the work, and may have sent NEVER."""
        if self._rolling_back:
            raise InvalidArgument("rollback() was called", gtrid=self.gtrid)

    def _own_tickets(self) -> List[common_pb2.Ticket]:
        return [ticket for own in self.own if (ticket := own.ticket()) is not None]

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
            decided = self.result is not None or any(own.missing for own in self.own)
            if not (decided or isinstance(error, Error)):
                with suppress(OutcomeUnknown):
                    await self._apply(await self._send_commit(self.shared.patience.rollback))
            raise
        finally:
            # If the outcome is unknown, a connection that is tied to a branch must not be reused.
            await self._leave_to_agents()

    async def _apply(self, result: Result) -> None:
        self._record(result)
        try:
            result = await self._end_own(result)
        finally:
            missing = {own.gid for own in self.own if own.missing}
            unconfirmed = missing and not (result.applied or result.heuristic)
            self._record(None if unconfirmed else result)
        if unconfirmed:
            self._record(await self._verdict(missing))

    def _record(self, result: Optional[Result]) -> None:
        self.result = result
        self.kept = result is not None and result.committed and not result.heuristic

    async def _verdict(self, missing: Set[str]) -> Result:
        verdict = await self.shared.verdict(self.gtrid, missing)
        if verdict.heuristic or verdict.committed:
            return verdict
        raise OutcomeUnknown(
            f"transaction {self.gtrid}: another session has ended a prepared branch, and its agent "
            f"has not confirmed the commit. Do not repeat the work: Client.outcome('{self.gtrid}') "
            "will be either `applied` or `heuristic`", gtrid=self.gtrid)

    async def rollback(self) -> None:
        async with self._ending():
            if self.result is None and self._begun:
                await self.shared.io.shielded(self._roll_back(self.shared.patience.rollback))
        if self.result is not None and self.result.heuristic:
            raise heuristic_outcome(self.gtrid)
        if self.result is not None and self.result.committed:
            raise AlreadyCommitted(f"transaction {self.gtrid} can't be rolled back: it has "
                                   "committed", gtrid=self.gtrid)

    async def _abort(self) -> None:
        # After an unclear Commit the caller resolves the outcome, so Rollback is not sent.
        if not self._commit_sent:
            prepared = any(own.state is State.PREPARED for own in self.own)
            await self._roll_back(self.shared.patience.commit if prepared else _LEAVING)

    async def _send_commit(self, patience: float, committed: Iterable[str] = ()) -> Result:
        assert self._calls is not None
        try:
            if self._one_phase is not None:
                return await self._one_phase.outcome(patience)
            reply = await self._calls.commit(self._tickets, patience, committed=committed)
        except CallFailed as failed:
            raise outcome_unknown(self.gtrid, failed.failure.message) from failed
        evidence = {one.gid: one.later_evidence for one in reply.pending}
        for own in self.own:
            if evidence.get(own.gid) and own.state is State.PREPARED:
                own.vote.verify(evidence[own.gid])
        return replies.from_commit(self.gtrid, reply)

    async def _end_own(self, result: Result) -> Result:
        """Ends the app-held branches according to the outcome."""
        used = [own for own in self.own if own.used]
        if result.aborted:
            await each(self.shared.io, OwnBranch.roll_back, used)
        if not result.committed or not used or self._one_phase is not None:
            return result
        done = await each(self.shared.io, OwnBranch.commit, used)
        gids = {own.gid for own, committed in zip(used, done) if committed}
        if not gids:
            return result
        if self.locking:  # Its locks are held until the report arrives.
            await self.shared.reports.report(self.gtrid, gids)
        else:
            self.shared.reports.add(self.gtrid, gids)
        known = _without(result, gids)
        if known.heuristic or not (known.pending and all(done) and self._options.wait_applied):
            return known
        # The coordinator did not wait for the other branches while these were pending.
        try:
            return _without(await self._send_commit(self.shared.patience.commit, gids), gids)
        except OutcomeUnknown:
            return known

    async def _roll_back(self, retry_for: float) -> None:
        if self._one_phase is not None and self._one_phase.sent:
            # Only the database knows the outcome.
            await self._apply(await self._send_commit(retry_for))
            return
        if self._one_phase is not None:  # Gives up the permission for a local COMMIT.
            self._one_phase, self._commit_sent = None, False
        self._rolling_back = True
        await self._abandon_own()
        with self._adopting:
            if self._calls is None and self.deferred:
                self.result = self._explained(
                    Result("", Outcome.ABORTED, abort=Abort(AbortCause.CLIENT_ROLLBACK)))
        try:
            if self._calls is not None:
                result = await self._send_rollback(self._calls, retry_for)
                await self._apply(self._explained(result))
        finally:
            await self._leave_to_agents()

    async def _send_rollback(self, calls: Ending, retry_for: float) -> Result:
        try:
            return await calls.roll_back(self.shared.coordinators, retry_for)
        except CallFailed as failed:
            why = failed.failure.message
            if self._commit_sent:
                raise OutcomeUnknown(f"transaction {self.gtrid}: whether it was rolled back is not "
                                     f"known ({why}); call Client.resolve('{self.gtrid}')",
                                     gtrid=self.gtrid) from failed
            # Commit was not sent and never will be, so the transaction aborts at its deadline.
            return Result(self.gtrid, Outcome.ABORTED,
                          abort=Abort(AbortCause.CLIENT_ROLLBACK, message=why))

    def _say(self, result: Result) -> None:
        if result.heuristic:
            violation = heuristic_outcome(self.gtrid)
            log.error("%s", violation)
            raise violation
        if result.aborted:
            if self._one_phase is not None and self._one_phase.failure is not None:
                raise self._aborted(result) from self._one_phase.failure
            raise self._aborted(result)
        if not result.committed:
            raise OutcomeUnknown(f"the outcome of transaction {self.gtrid} has expired: "
                                 "inspect the databases", gtrid=self.gtrid)


def _without(result: Result, gids: Set[str]) -> Result:
    """The result after these branches have committed."""
    pending = tuple(one for one in result.pending if one.gid not in gids)
    done = len(pending) < len(result.pending) and not pending
    applied = result.applied or done and not result.heuristic
    return Result(result.gtrid, result.outcome, applied, pending, result.abort, result.heuristic)
