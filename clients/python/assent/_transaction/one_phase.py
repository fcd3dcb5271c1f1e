"""The application's rules of one-phase commit (docs/internals/protocols.md 5.6)."""
from contextlib import suppress
from dataclasses import replace
from typing import Optional, Sequence

from .._branch.own_branch import OwnBranch
from .._transport.coordinators import is_transient
from .._transport.failure import CallFailed, denied_work
from .._values import replies
from ..errors import Aborted, OutcomeUnknown
from ..outcome import Abort, AbortCause, Outcome, Result
from ..v1 import common_pb2
from ..v1 import transaction_service_pb2 as api
from .ending import Ending
from .shared import Shared


class OnePhaseCommit:
    def __init__(self, shared: Shared, ending: Ending, writer: OwnBranch,
                 tickets: Sequence[common_pb2.Ticket]) -> None:
        self.sent = False  # The local COMMIT may have reached the database.
        self.failure: Optional[Aborted] = None  # Its error.
        self._shared = shared
        self._ending = ending
        self._writer = writer
        self._tickets = tickets
        self._result: Optional[Result] = None

    async def ask(self) -> bool:
        """False: use two phases. After an exception the caller must roll back."""
        ending = self._ending
        try:
            ending.local_commit = api.LOCAL_COMMIT_WANTED
            reply = await ending.commit(
                self._tickets, self._shared.patience.commit,
                lambda reply: replies.is_settled(reply) or reply.one_phase in (
                    api.ONE_PHASE_GRANTED, api.ONE_PHASE_DECLINED))
        except CallFailed as failed:
            failure = failed.failure
            if failure.denied:
                raise denied_work(failure, ending.gtrid) from failed
            raise Aborted(
                failure.message, gtrid=ending.gtrid, retryable=is_transient(failure),
                abort=Abort(AbortCause.CLIENT_ROLLBACK, message=failure.message)) from failed
        finally:
            ending.local_commit = api.LOCAL_COMMIT_NEVER
        if replies.is_settled(reply):
            self._result = replace(replies.from_commit(ending.gtrid, reply),
                                   outcome=Outcome.ABORTED)  # Nobody else can commit the session.
            await self._writer.abandon()
        return self._result is not None or reply.one_phase == api.ONE_PHASE_GRANTED

    async def outcome(self, patience: float) -> Result:
        """Commits at the first call. It can be called again after any exception."""
        if self._result is None and not self.sent:
            await self._commit()
        if self._result is None:
            self._result = await self._inquire(patience)
        return self._result

    async def _commit(self) -> None:
        shared, ending = self._shared, self._ending
        self.sent, ending.local_commit = True, api.LOCAL_COMMIT_SENT
        try:
            self.failure = await self._writer.commit_locally()
            if self.failure is None:
                self._result = Result(ending.gtrid, Outcome.COMMITTED, applied=True)
                shared.reports.add(ending.gtrid, [self._writer.gid])
        finally:
            await self._writer.end_local_commit(committed=self._result is not None)
        if self.failure is not None and self._writer.rejected:
            self._result = Result(ending.gtrid, Outcome.ABORTED, abort=self.failure.abort)
            ending.local_commit = api.LOCAL_COMMIT_NEVER
            with suppress(CallFailed):
                await ending.roll_back(shared.coordinators, shared.patience.rollback)

    async def _inquire(self, patience: float) -> Result:
        gtrid = self._ending.gtrid
        reply = await self._ending.commit(
            self._tickets, patience,
            lambda reply: replies.is_settled(reply) or reply.one_phase == api.ONE_PHASE_UNPROVABLE)
        if not replies.is_settled(reply):
            raise OutcomeUnknown(
                f"transaction {gtrid}: the reply to its one-phase COMMIT was lost, and "
                f"{self._writer.resource} can't prove the outcome. Check the data before you "
                "repeat the work", gtrid=gtrid) from (self.failure and self.failure.__cause__)
        result = replies.from_commit(gtrid, reply)
        if result.aborted and self.failure is not None:
            return replace(result, abort=self.failure.abort)
        return result
