"""A join that runs under savepoints, in the sessions of its transaction's parking."""
from contextlib import suppress
from typing import Any, Dict, Hashable, List, Mapping, Optional, Sequence

from ... import context
from ..._branch.member import Member
from ..._branch.own_branch import OwnBranch, prepare_all
from ..._drivers.connect_errors import is_connect_failure
from ..._drivers.loan import Lease
from ..._transport.failure import CallFailed
from ..._values.aborts import WorkFailed, aborted, transient
from ..._values.options import SessionOptions
from ...errors import Aborted, Error, InvalidArgument
from ...outcome import BranchCause
from ...v1 import transaction_service_pb2 as api
from .. import callbacks
from ..join import JoinCore
from ..parkings import Seat
from ..registration import Registration
from ..shared import Shared
from .agent_work import ParkedAgentWork
from .parking import Parking
from .sessions import AgentSession, OwnSession, ParkedSession

_TOO_OLD = ("the coordinator is too old to resume a service's sessions, which safeguards require: "
            "upgrade the coordinators, or turn safeguards off")
_NO_TURN = ("another call of this transaction has used the service's databases for longer than "
            "join_lock_timeout: raise ASSENT_JOIN_LOCK_TIMEOUT_MS, or make the calls one after "
            "another. A call back into a service that waits for a reply can't use its databases")


class HeldElsewhere(Error):
    """The join has not started, because another worker of this server has the sessions."""

    def __init__(self, holder: str, gtrid: str) -> None:
        super().__init__("another worker has the transaction's sessions", gtrid=gtrid)
        self.holder = holder


class CallCore(JoinCore):
    """Connections that the application enlists itself are prepared at its end, as in any join."""

    def __init__(self, shared: Shared, carrier: context.Carrier,
                 connections: Optional[Mapping[str, Any]], key: Optional[str], fingerprint: str,
                 label: str) -> None:
        super().__init__(shared, carrier, connections, key, fingerprint, label)
        self.seat: Seat = shared.parkings.seat  # Middleware may replace it before begin().
        self.agent_work = ParkedAgentWork(self)
        self._parking: Optional[Parking] = None  # From its start until it has left.
        self._sessions: Dict[str, ParkedSession] = {}  # Those in which it has a savepoint.
        self._entering = shared.io.lock()
        self._spoiled = False  # Assent has refused something, or a database has failed.
        self._undoable = self._undone = self._wrote = False

    @property
    def parking(self) -> Parking:
        if self._parking is None:
            raise InvalidArgument("the join has ended", gtrid=self.gtrid)
        return self._parking

    async def _start(self) -> None:
        shared = self.shared
        self._parking = shared.parkings.enter(self.gtrid, self, lambda: Parking(shared, self.gtrid))
        self._request.parking.MergeFrom(
            api.Parking(id=self._parking.id, server=self.seat.server, process=self.seat.process))
        await super()._start()

    def _accept(self, reply: api.StartJoinReply) -> None:
        if reply.holder:
            raise HeldElsewhere(reply.holder, self.gtrid)
        super()._accept(reply)
        if not reply.resumable:
            self._started = True
            raise self._too_old()
        self.parking.token, self.parking.deadline = self.token, self.deadline

    def _start_untracked(self) -> None:
        self._started, self._tracked = True, False
        raise self._too_old()

    def _too_old(self) -> Aborted:
        return Aborted(_TOO_OLD, gtrid=self.gtrid, retryable=False)

    async def give_up(self, why: str, retryable: bool) -> Aborted:
        """Aborts the transaction after HeldElsewhere."""
        self._doom = transient(why) if retryable else aborted(why)
        self._doom.gtrid = self.gtrid
        await self.shared.io.shielded(self._roll_back(self._failure()))
        return self._doom

    async def _take_turn(self) -> None:
        """The timeout restarts whenever the turn passes to another call."""
        holder, limit = self.parking.holder, self.shared.service.lock_timeout_ms / 1000
        granted = holder.request_turn(self)
        while not granted.done():
            turns = holder.turns
            await self.shared.io.wait_for(granted, min(limit or self.remaining, self.remaining))
            if not granted.done() and (holder.turns == turns or not self.remaining):
                raise transient(_NO_TURN, cause=BranchCause.LOCK_TIMEOUT)
        self.check_open()
        if not granted.result():
            raise await self._too_late(f"transaction {self.gtrid} has ended, or another call of it "
                                       "to this service has failed")

    async def resume(self, resource: str, owner: Hashable,
                     savepoints: Sequence[str]) -> Optional[OwnSession]:
        """A framework calls it before it opens a connection. If there is no parked one, it passes
        its own to use(), with a Lease of this `owner` and these `savepoints`."""
        with self.working():
            async with self._entering:
                await self._take_turn()
                session = self.parking.sessions.get(resource)
                if session is None:
                    return None
                if resource in self._sessions or not (
                        isinstance(session, OwnSession) and session.lease.owner == owner):
                    raise self._second_session(resource)
                self.own.append(session.member)
                await self._start_call(resource, session, savepoints)
                return session

    def _second_session(self, resource: str) -> InvalidArgument:
        return InvalidArgument(
            f"{resource}: the service already has a session of this transaction there, whose "
            "writes another could not see: use one engine, database alias or agent for it",
            gtrid=self.gtrid)

    async def _start_call(self, resource: str, session: ParkedSession,
                          savepoints: Sequence[str] = ()) -> None:
        self._sessions[resource] = session
        await session.start_call(savepoints)

    async def _activate(self, own: OwnBranch, role: str = "") -> None:
        lease = own.driver.loan
        if not (isinstance(own, Member) and isinstance(lease, Lease)):
            await super()._activate(own, role)
            return
        if own.resource in self.parking.sessions:
            raise self._second_session(own.resource)
        session = OwnSession(self.shared.io, own, lease, self.shared.service)
        self.parking.add(own.resource, session)
        with session.first_call():
            await super()._activate(own, role)
        self._sessions[own.resource] = session

    async def _add_branch(self, own: OwnBranch, registration: Registration) -> Any:
        branch = await super()._add_branch(own, registration)
        if branch is not None and self._is_parked(own):
            self.parking.added.add(own.resource)
        return branch

    def _party(self, own: OwnBranch) -> str:
        return self.parking.id if self._is_parked(own) else super()._party(own)

    @staticmethod
    def _is_parked(own: OwnBranch) -> bool:
        return isinstance(own.driver.loan, OwnSession)

    async def agent_session(self, resource: str, options: Optional[SessionOptions]) -> AgentSession:
        """`options`: those of Transaction.open."""
        async with self._entering:
            await self._take_turn()
            session = self.parking.sessions.get(resource) or await self._open_at_agent(
                resource, options or SessionOptions())
            if not isinstance(session, AgentSession):
                raise self._second_session(resource)
            if options is not None and options != session.options:
                raise InvalidArgument(
                    f"{resource} is already open in this transaction, with {session.options}: pass "
                    "the same options in every call of the service", gtrid=self.gtrid)
            if resource not in self._sessions:
                await self._start_call(resource, session)
            return session

    async def _open_at_agent(self, resource: str, options: SessionOptions) -> AgentSession:
        branch, kinds = self.parking.agent_work.branch(resource, options), self.shared.kinds
        await branch.open()
        if not kinds.knows(resource):
            await kinds.learn(resource, self.gtrid, self.deadline)
        session = AgentSession(branch, options, kinds.is_postgresql(resource), self.shared.service)
        self.parking.add(resource, session)
        return session

    def lacks_connection(self, resource: str, error: BaseException, timed_out: bool) -> None:
        """A framework could not open one. `timed_out`: its pool had none left."""
        may_pass = timed_out or is_connect_failure(error)
        self.fail(transient(f"{resource}: the called service got no connection: {error}", resource)
                  if may_pass else error)

    def check_outside_read(self, resource: str) -> None:
        session = self._parking and self._parking.sessions.get(resource)
        if session and session.has_writes:
            raise self.refuse(
                f"{resource}: this connection can't see the writes of the transaction's calls: "
                "read through the handler's own connection or Session, or inside `with "
                "assent.detached():` if committed rows suffice")

    def note_statement(self, member: Member, sql: str) -> None:
        if session := self._sessions.get(member.resource):
            session.note_statement(sql)

    def omits(self, member: Member, sql: str) -> bool:
        session = self._sessions.get(member.resource)
        return isinstance(session, OwnSession) and session.omits(sql)

    def note_failure(self, member: Member, error: Exception) -> None:
        super().note_failure(member, error)
        failure, session = member.guard.last_failure, self._sessions.get(member.resource)
        if session is not None and failure is not None and failure.retryable:
            session.conflict = session.conflict or failure

    def database_failure(self, undone: bool = False) -> Optional[Aborted]:
        conflicts = [one.conflict for one in self._sessions.values() if undone]
        return super().database_failure() or next(filter(None, conflicts), None) or (
            super().database_failure(undone))

    def fail(self, error: BaseException) -> None:
        self._spoiled |= not isinstance(error, WorkFailed)
        super().fail(error)

    async def leave(self, error: Optional[BaseException]) -> None:
        self._undoable = (isinstance(error, Exception) and not isinstance(error, Error) and
                          not (self._spoiled or self.sealed))
        await super().leave(error)

    async def _close_cursors(self) -> None:
        """They could otherwise write between calls, or into a later call."""
        self.sealed = True
        for session in list(self._sessions.values()):
            await session.close_cursors()

    async def _prepare(self) -> None:
        await self._close_cursors()
        await prepare_all(self.shared.io, [own for own in self.own if not self._is_parked(own)])
        for session in self._sessions.values():
            self._wrote |= await session.keep_call()

    def _has_effects(self) -> bool:
        return self._wrote or bool(self.callbacks) or self._has_effects_elsewhere()

    def _has_effects_elsewhere(self) -> bool:
        return self._has_passed_work_on() or any(
            own.used and not self._is_parked(own) for own in self.own)

    def _note_agent_sessions(self) -> None:
        """They are parked."""

    async def _send_finish(self) -> None:
        """The receipt of a call that has written does not depend on the leader's reply. The next
        call does, unless the leader has registered all the sessions."""
        if (self._wrote and self._request.call_id and not self._unregistered() and
                all(map(self._is_parked, self.own))):
            self.parking.finish_call(self._finish_request())
            self._issue_receipt(self._request.join_id, effects=True)
        else:
            await super()._send_finish()

    def _unregistered(self) -> List[str]:
        """FinishJoinRequest.parked."""
        return [resource for resource in self._sessions if resource not in self.parking.added]

    def _finish_request(self) -> api.FinishJoinRequest:
        """The hooks move first, because the order to prepare may precede the reply."""
        request = super()._finish_request()
        request.parked.extend(self._unregistered())
        self.parking.callbacks += self.callbacks
        self.callbacks = []
        return request

    async def _abort(self) -> None:
        await self._close_cursors()
        if not (self._can_undo() and await self._undo()):
            await super()._abort()

    def _can_undo(self) -> bool:
        if not (self._undoable and self._started and self._request.call_id):
            return False
        return not (self.operations or self._has_effects_elsewhere() or self._seal() or
                    self._failure().branch_cause)

    async def _undo(self) -> bool:
        """Returns whether the leader has recorded that the call is undone."""
        failure = self._failure()
        failure.undone = True
        try:
            for session in self._sessions.values():
                await session.undo_call()
        except Exception:  # The failure that is reported instead has the cause.
            return False
        await self._leave_to_agents()  # For connections that it was given, and has not used.
        with suppress(CallFailed):
            self._note(await self._call("FinishJoin", api.FinishJoinRequest(
                gtrid=self.gtrid, join_id=self._request.join_id, token=self.token, failure=failure,
                parked=self._unregistered(), account=self.account.message(undone=True)),
                self.shared.patience.commit))
            self._undone = self.result is None
        if self._undone:
            self._issue_receipt(self._request.join_id, undone=True)
        return self._undone

    def _needs_release(self) -> bool:
        return self._parking is not None or super()._needs_release()

    async def _follow_up(self, pending: callbacks.Callbacks) -> None:
        """`pending`: only a call that has failed still has hooks."""
        try:
            await super()._follow_up([])
        finally:
            if self._parking is not None and not self._in_block:
                parking, self._parking = self._parking, None
                self.own = [own for own in self.own if own.escaped or not self._is_parked(own)]
                failed = self._started and not (self.kept or self._undone)
                await parking.dismiss(self, failed, bool(self._sessions))
