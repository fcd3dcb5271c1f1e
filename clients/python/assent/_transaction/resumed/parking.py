"""The sessions and commit hooks that a process keeps for one transaction between its calls. To the
leader, it is a join that finishes when the caller commits."""
import asyncio
import math
import threading
import time
from contextvars import Context
from typing import Dict, Optional, Set

from ... import context
from ..._branch.own_branch import State
from ..._transport.backoff import left
from ..._transport.coordinators import is_transient, may_ask_again
from ..._transport.failure import CallFailed
from ..._values import replies
from ..._values.aborts import aborted, transient
from ..._values.log import log
from ...errors import Aborted
from ...v1 import transaction_service_pb2 as api
from .. import callbacks
from ..activity import Work
from ..finished_join import FinishedJoin
from ..join import JoinCore
from ..shared import Shared
from .holder import Duty, Holder, Verdict
from .sessions import OwnSession, ParkedSession

_WAIT = 0.5  # Seconds for one AwaitJoin. In between, it checks whether the process is stopping.
_CALL_TIMEOUT = 1.0
_AFTER_DEADLINE = 1.0  # Seconds in which the leader reports the transaction's timeout.
_STOPPING = ("the called service is stopping, and PREPARE would release its read locks on MariaDB "
             "or MySQL: retry the transaction")


class Parking(JoinCore):
    def __init__(self, shared: Shared, gtrid: str) -> None:
        super().__init__(shared, context.write(gtrid, 0), None, None, "", "parking")
        self.id = self._request.join_id
        self.holder = Holder()
        self.sessions: Dict[str, ParkedSession] = {}  # By resource.
        self.added: Set[str] = set()  # The resources that the leader knows from AddBranch.
        self.scoped = False
        self.bindings.append(self)
        self._begun = self._started = True
        self._registered = False  # The leader will send an order for it.
        self._stop_at = math.inf
        self._why = aborted("a call to the service has failed")
        self._decided = False
        self._unconfirmed: Dict[Work, api.FinishJoinRequest] = {}  # Of calls that have replied.

    def admit(self, call: object) -> bool:
        return self.holder.enter(call)

    def stop_within(self, seconds: float) -> None:
        self._stop_at = min(self._stop_at, time.monotonic() + seconds)

    def add(self, resource: str, session: ParkedSession) -> None:
        self.sessions[resource] = session
        if isinstance(session, OwnSession):
            self.own.append(session.member)

    async def dismiss(self, call: object, failed: bool, has_used_sessions: bool) -> None:
        """The call has ended, and its framework has released the connections."""
        self._registered |= has_used_sessions
        await self._perform(self.holder.leave(call, failed, bool(self.sessions or self.callbacks)))

    def finish_call(self, request: api.FinishJoinRequest) -> None:
        """Sends the FinishJoin of a successful call in the background."""
        work = self.shared.activity.expect(self.shared.patience.commit)
        self._unconfirmed[work] = request
        self.shared.io.spawn_parking(self._confirm(work, request))

    async def _confirm(self, work: Work, request: api.FinishJoinRequest) -> None:
        """The watcher learns of an outcome that the reply may have."""
        try:
            await self.shared.coordinators.call_leader("FinishJoin", request, work.until,
                                                       is_transient, parked=True)
        except Exception as error:
            if self.holder.verdict is None:  # An order to prepare shows that the leader has it.
                log.warning("transaction %s: the end of a call could not be reported, so its "
                            "sessions are rolled back: %s", self.gtrid, error)
                self._why = transient(f"the service could not report the end of a call: {error}")
                await self._perform(self.holder.close(Verdict.ROLL_BACK))
        self._unconfirmed.pop(work, None)
        work.end()

    async def _perform(self, duty: Duty) -> None:
        if duty is Duty.WATCH:
            self.shared.io.spawn_parking(self._watch())
        elif duty is Duty.END:
            await self.shared.io.shielded(self._end())

    async def _watch(self) -> None:
        duty = Duty.NONE
        try:
            while self.holder.verdict is None:
                if verdict := await self._await_verdict():
                    duty = self.holder.close(verdict)
        except asyncio.CancelledError:  # The event loop is ending.
            if pending := self.callbacks[:]:
                self.callbacks.clear()
                callbacks.not_run(self.gtrid, pending, "not known at the end of the event loop")
            if (duty := self.holder.close(Verdict.PREPARE_EARLY)) is Duty.NONE:
                duty = self.holder.close(Verdict.ROLL_BACK)
            await self._perform(duty)
            raise
        except Exception as error:
            self._why = aborted(f"the service could not wait for its caller's commit: {error}")
            duty = self.holder.close(Verdict.ROLL_BACK)
        await self._perform(duty)

    async def _await_verdict(self) -> Optional[Verdict]:
        if not threading.main_thread().is_alive():  # The interpreter waits for this parking.
            self.stop_within(self.shared.stopping_grace)
        start, reply = time.monotonic(), api.AwaitJoinReply()
        wait = max(min(_WAIT, left(self._stop_at)), _WAIT / 10)
        request = api.AwaitJoinRequest(gtrid=self.gtrid, wait_ms=round(1000 * wait),
                                       token=self.token,
                                       parking_id=self.id if self._registered else "")
        try:
            reply = await self.shared.coordinators.call_leader(
                "AwaitJoin", request, start + _CALL_TIMEOUT, may_ask_again, server_wait=wait,
                parked=True)
        except CallFailed as failed:
            if not may_ask_again(failed.failure):
                raise
        if reply.order == api.PARKING_ORDER_PREPARE:
            return Verdict.PREPARE
        self._decided = replies.is_settled(reply)
        if self._decided or reply.order == api.PARKING_ORDER_ROLL_BACK or not left(
                self.deadline + _AFTER_DEADLINE):
            self._why = aborted("the transaction has ended, or its deadline has passed")
            return Verdict.ROLL_BACK
        if left(start + wait):
            await self.shared.io.sleep(left(start + wait))
        return None if left(self._stop_at) else Verdict.PREPARE_EARLY

    async def _end(self) -> None:
        try:
            if self.sessions:
                await self.leave(self._obstacle())
            else:  # The leader has forgotten it. Its hooks depend only on the outcome.
                await self._release()
        except Aborted as error:
            log.info("%s", error)
        except Exception:
            log.exception("transaction %s: the end of its parked sessions has failed", self.gtrid)
        finally:
            for work in list(self._unconfirmed):
                work.end()
            self.shared.parkings.remove(self)

    def _obstacle(self) -> Optional[Aborted]:
        if self.holder.verdict is Verdict.ROLL_BACK or any(
                own.state is not State.WORKING for own in self.own):
            return self._why
        if self.holder.verdict is Verdict.PREPARE_EARLY:
            self.holds_sessions = False
            for resource, session in self.sessions.items():
                if isinstance(session, OwnSession) and not session.postgresql:
                    return transient(f"{resource}: {_STOPPING}", resource)
        return None

    def _await_outcome(self, finished: FinishedJoin, pending: callbacks.Callbacks) -> None:
        """The hooks of one call must not inherit the context variables of another."""
        Context().run(finished.start, pending, self.remaining)

    async def _abort(self) -> None:
        await (self._abandon_own() if self._decided else super()._abort())

    async def flush(self) -> None:
        """An error that a call has handled is not the cause of a failure here."""
        for own in self.own:
            own.guard.last_failure = None
        if self.holder.verdict is Verdict.PREPARE_EARLY:  # Their tasks may have been cancelled.
            for request in list(self._unconfirmed.values()):
                await self._call("FinishJoin", request, self.shared.patience.commit)
        for session in self.sessions.values():
            if isinstance(session, OwnSession):
                await session.unpark()

    async def _prepare(self) -> None:
        try:
            await super()._prepare()
        except Aborted as failure:
            session = self.sessions.get(failure.resource)
            if isinstance(session, OwnSession):
                raise session.explained(failure)
            raise

    async def release(self, kept: bool) -> None:
        for resource, session in self.sessions.items():
            try:
                if isinstance(session, OwnSession):
                    await session.end_unless_held()
            except Exception:
                log.exception("%s: a connection could not be returned to its pool", resource)
