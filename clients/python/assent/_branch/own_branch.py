"""An app-held branch. Implements the application's rules in docs/internals/protocols.md 5: a branch
that may be prepared is never ended before the outcome is known."""
import enum
import time
from contextlib import suppress
from dataclasses import replace
from typing import Any, Callable, Coroutine, Hashable, List, Optional, Sequence, TypeVar
from weakref import WeakKeyDictionary

from .._drivers.base import IN_TRANSACTION, Driver
from .._drivers.database_errors import CONFLICTS, classify, from_driver
from .._drivers.exemption import exempt
from .._drivers.screening import without_isolation
from .._transport.backoff import left
from .._transport.io import Io
from .._values.log import log
from ..errors import Aborted, InvalidArgument
from ..outcome import Abort, AbortCause, BranchCause
from ..v1 import common_pb2
from . import driver_hooks, pools, postgresql_marker, threads
from .guard import Guard
from .own_vote import OwnVote

T = TypeVar("T")

_SERIALIZABLE = "ISOLATION LEVEL SERIALIZABLE"
# The error numbers and states of XA START and SET TRANSACTION inside a transaction.
_IN_TRANSACTION_CODES = ("1400", "XAE09", "1568", "25001")
# Seconds that a rollback waits for a running statement before it gives the connection up.
_STATEMENT_WAIT = 1.0
# Seconds for which a connection that has passed check_primary begins branches without it.
_CHECK_INTERVAL = 1.0
_next_check: "WeakKeyDictionary[Any, float]" = WeakKeyDictionary()


class State(enum.Enum):
    NEW = enum.auto()
    TAKEN = enum.auto()     # The connection is ready for a branch.
    WORKING = enum.auto()   # PREPARE was not sent: the work may be given up at will.
    PREPARED = enum.auto()  # PREPARE was sent, and had its effect, or may have had it.
    COMMITTING = enum.auto()  # A one-phase COMMIT may have been sent.
    OVER = enum.auto()      # The connection is the user's again.


class OwnBranch:
    """Used by one thread at a time, as its connection is."""

    def __init__(self, io: Io, resource: str, driver: Driver, finisher: common_pb2.Finisher,
                 client: Hashable) -> None:
        self.resource = resource
        self.driver = driver
        self.guard = Guard(resource, driver)
        self.gid = ""
        self.held = common_pb2.AppHeld(finisher=finisher)
        self.state = State.NEW
        self.vote = OwnVote(driver.session, (client, resource))
        self.used = False  # The branch was begun on the connection, or that was tried.
        self.discarded = False  # The connection was closed instead of being given back.
        self.escaped = False  # The application ended the transaction on it.
        self._io = io
        self._starting = io.lock()  # Another task may abandon the branch while it starts.
        self._statements = common_pb2.BranchStatements()
        self._ties_prepared = True  # To the session; all but PostgreSQL may.
        self._marked = False
        self._xa_checks: List[str] = []

    async def take(self) -> None:
        driver_hooks.install_hooks(self.driver.package)
        threads.install_hooks()
        pools.install_hooks()
        async with self._starting:
            self.guard.attach()
            try:
                self.held.connection_id = str(await self.driver.take(self._io))
            except BaseException as error:
                self.guard.detach()
                if not isinstance(error, InvalidArgument):
                    self.guard.record(error)
                lost = classify(error)[0] is BranchCause.CONNECTION_LOST
                self.discarded = lost or self.driver.closed()
                raise
            if age_ms := self.driver.session.age_ms():
                self.held.age_ms = age_ms
            self.state = State.TAKEN

    def offer_vote(self) -> None:
        """Before Begin, since only a branch that it registers can vote itself."""
        if self.driver.votes:
            self.held.mark, self.held.tells = self.driver.session.mark, self.driver.tells

    def register(self, branch: Any) -> None:
        """`branch`: a RegisteredBranch or an EnlistReply."""
        self.gid, self._statements = branch.gid, branch.statements
        self._ties_prepared = branch.kind != "postgresql"
        # A demoted MySQL or MariaDB still executes XA statements, which the new primary never sees.
        if self._ties_prepared and self._statements.check_primary:
            self._xa_checks = [self._statements.check_primary]

    async def begin(self, gtrid: str) -> None:
        self.used = True
        statements = self._begin_statements()
        try:
            await self._io.shielded(self._start(statements))
        except InvalidArgument:
            raise
        except Exception as error:
            cause, code = classify(error)
            if cause is BranchCause.NOT_PRIMARY:
                await self._close()
                message = "its connection is to a standby or a read-only server"
                raise Aborted(f"{self.resource}: {message}", gtrid=gtrid, abort=Abort(
                    AbortCause.BRANCH_LOST, self.resource, cause, message=message)) from error
            if cause in CONFLICTS:
                conflict = from_driver(self.resource, "its connection could not begin a branch",
                                       error, lost=False)
                conflict.gtrid = gtrid
                raise conflict from error
            lost = cause is BranchCause.CONNECTION_LOST or self.driver.closed()
            if lost:
                await self._close()
            why = f"{IN_TRANSACTION} ({error})" if code in _IN_TRANSACTION_CODES else error
            raise Aborted(f"{self.resource}: its connection could not begin a branch: {why}",
                          gtrid=gtrid, abort=Abort(AbortCause.BRANCH_LOST, self.resource),
                          retryable=lost) from error

    def _begin_statements(self) -> List[str]:
        statements, modes = list(self._statements.begin), self.driver.modes
        self.guard.serializable = any(_SERIALIZABLE in sql for sql in statements)
        if self.guard.serializable:
            modes = without_isolation(modes)
            if "READ ONLY" in modes:
                raise InvalidArgument(f"{self.resource}: a serializable branch writes a row, but "
                                      "the connection is read-only: use a writable one, or "
                                      "Client.snapshot")
        self._marked = self._statements.prepare_tells or statements in (
            ["BEGIN"], [f"BEGIN {_SERIALIZABLE}"])
        if self._marked:
            statements[:1] = postgresql_marker.begin(statements[0], modes, self.driver.commit_guard)
        return [*statements, *self._statements.tag]

    async def _start(self, statements: List[str]) -> None:
        async with self._starting:
            if self.state is not State.TAKEN:
                return
            await self._check_and_mark()
            for sql in self._combined(statements):
                await self.driver.run_paused(self._io, sql)
                self.state = State.WORKING
            self.guard.started, self.guard.wake = True, None
            if self.driver.on_begun is not None:
                self.driver.on_begun()

    async def _check_and_mark(self) -> None:
        now, session = time.monotonic(), self.driver.session
        check = now >= _next_check.get(self.driver.connection, now) and (
            self._statements.check_primary)
        mark = not session.marked and self._statements.mark
        if check or mark:
            for sql in self._combined([sql for sql in (check, mark) if sql]):
                await self.driver.run_before_branch(self._io, sql)
            session.marked |= bool(mark)
            if check:
                _next_check[self.driver.connection] = now + _CHECK_INTERVAL

    def _combined(self, statements: List[str]) -> List[str]:
        return ["; ".join(statements)] if self.driver.multi_statement else statements

    async def prepare(self) -> Optional[Aborted]:
        """Why the transaction can't be committed, if so."""
        if self.state is not State.WORKING:
            return None
        try:
            await self.driver.before_prepare(self._io)
            await (self._prepare_and_vote() if self._statements.mark else self._prepare())
        except Exception as error:
            return await self._not_prepared("PREPARE", error)
        return None

    async def _prepare(self) -> None:
        checks = postgresql_marker.before_prepare(self.driver.commit_guard) if self._marked else []
        *first, last = self._combined([*checks, *self._statements.prepare])
        for sql in first + self._xa_checks:
            await self.driver.run(self._io, sql)
        self.state = State.PREPARED
        await self.driver.run_paused(self._io, last)

    async def _prepare_and_vote(self) -> None:
        """The statements for a marked session contain all checks."""
        self.state = State.PREPARED
        if self._statements.prepare_tells:
            self.vote.told(await self.driver.tell(self._io, self._statements.prepare[:]))
            return
        for sql in self._statements.prepare[:]:
            await self.driver.run_paused(self._io, sql)
        self.vote.mark_checked()

    async def _not_prepared(self, verb: str, error: Exception) -> Aborted:
        lost = self.driver.closed()
        if not self._ties_prepared:
            self.escaped = postgresql_marker.was_ended(error) or self.vote.check_failed(error)
            if self.state is State.PREPARED:
                # Frees the session of a failed transaction, and leaves alone what is prepared.
                await self._try(self._statements.abandon)
        elif self.vote.check_failed(error):  # Before XA END: a demotion, or another session.
            self.state = State.WORKING
            self.escaped = "NON-EXISTING" in str(await self._try(self._statements.abandon[:1]))
            demotion = await self._try(self._xa_checks)
            error, lost = demotion or error, demotion is None
            # Whatever has removed the mark unseen would abort every transaction.
            self.driver.session.lose_mark(permanently=lost)
            self.driver.session.reset()
        self.guard.last_failure = from_driver(self.resource, f"{verb} failed on its connection",
                                              error, lost)
        return self.guard.last_failure

    def ticket(self) -> Optional[common_pb2.Ticket]:
        """None: the agent has to vote."""
        if not self.used:
            return common_pb2.Ticket(gid=self.gid, read_only=True) if self.gid else None
        evidence = self.vote.cast()
        return common_pb2.Ticket(gid=self.gid, evidence=evidence) if evidence else None

    async def check_for_one_phase(self) -> bool:
        """Whether ticket() now allows a one-phase commit. Raises what prepare() would return."""
        if not (self._statements.one_phase_check and self.vote.verified):
            return False
        try:
            await self.driver.before_prepare(self._io)
            self.vote.told(await self.driver.tell(self._io, [self._statements.one_phase_check]))
        except Exception as error:
            raise await self._not_prepared("the check before COMMIT", error)
        return self.vote.verified

    async def commit_locally(self) -> Optional[Aborted]:
        """After GRANTED. The error that it returns does not by itself prove a rollback."""
        self.state = State.COMMITTING
        error = await self._try([self._statements.one_phase_commit])
        if error is None:
            return None
        return from_driver(self.resource, "COMMIT failed on its connection", error,
                           self.driver.closed())

    async def end_local_commit(self, committed: bool) -> None:
        """Afterwards the database does not wait for this session to end the transaction."""
        try:
            if committed or not await self._try(self._statements.abandon):
                await self._give_back(None)
        finally:
            if self.state is not State.OVER:
                await self._close()

    async def abandon(self) -> None:
        """Gives the work up, unless it may be prepared."""
        async with self._starting:
            if self.state is State.TAKEN:
                await self._give_back(None)
            elif self.state is State.WORKING and await self._stop_statements():
                if self._marked and not self.escaped:
                    checked = await self._try([postgresql_marker.CHECK])
                    self.escaped = postgresql_marker.was_ended(checked)
                failed = await self._try(self._statements.abandon)
                await (self._close() if await self._demoted() or failed else self._give_back(None))

    async def _demoted(self) -> bool:
        """Whether the work failed because the server is read-only. If so, the failure says so."""
        failure, check = self.guard.last_failure, self._statements.check_writable
        if failure is None:
            return False
        if failure.branch_cause is BranchCause.READ_ONLY_VIOLATION and check:
            error = await self._try([check])
            if error is not None and classify(error)[0] is BranchCause.NOT_PRIMARY:
                failure.abort = replace(failure.abort, branch_cause=BranchCause.NOT_PRIMARY)
                failure.retryable = True
        return failure.branch_cause is BranchCause.NOT_PRIMARY

    async def _stop_statements(self) -> bool:
        """False if a statement keeps running. Closing the connection then rolls the work back."""
        if self.guard.running:
            with suppress(Exception):
                await self._io.outside(self.driver.cancel)
        give_up_at = time.monotonic() + _STATEMENT_WAIT
        while self.guard.running and left(give_up_at):
            await self._io.sleep(0.005)
        if not self.guard.running:
            return True
        if self.driver.interruptible:
            await self._close()
        else:
            self.state, self.discarded = State.OVER, True
            self.guard.discard_when_idle()
        return False

    async def commit(self) -> bool:
        """After COMMITTED. False: the agent does it."""
        if self.state is not State.PREPARED:
            return False
        error = await self._finish(self._statements.commit)
        if error is not None:
            log.info("%s: its connection could not commit branch %s, so the agent will: %s",
                     self.resource, self.gid, error)
        await self._give_back(error)
        return error is None

    async def roll_back(self) -> None:
        """After ABORTED."""
        if self.state is State.PREPARED:
            error = await self._finish(self._statements.rollback)
            # MySQL detaches a prepared branch, so the agent may be first. The session is clean.
            await self._give_back(None if "XAER_NOTA" in str(error) else error)

    async def _finish(self, sql: str) -> Optional[Exception]:
        if self._xa_checks and self._statements.mark:  # MariaDB, which has compound statements.
            return await self._try([f"BEGIN NOT ATOMIC {self._xa_checks[0]}; {sql}; END"])
        try:
            for check in self._xa_checks:
                await self.driver.run(self._io, check)
        except Exception as error:
            return error
        return await self._try([sql])

    async def leave_to_agent(self) -> None:
        """Of a prepared branch. Where that is tied to its session, nobody else may use it: a pool
        that resets it would take the work along."""
        if self.state is State.PREPARED:
            self.state = State.OVER
            await (self._close() if self._ties_prepared else self._give_back(None))

    async def _try(self, statements: Sequence[str]) -> Optional[Exception]:
        """Runs all of them, and returns the error of the last. (XA END fails in a deadlock victim,
        and XA ROLLBACK then succeeds.)"""
        failed: Optional[Exception] = None
        for sql in statements:
            try:
                await self.driver.run_paused(self._io, sql)
                failed = None
            except Exception as error:
                failed = error
        return failed

    async def _give_back(self, error: Optional[Exception]) -> None:
        """`error`: of what ended the branch there."""
        self.state = State.OVER
        if error is not None and self._ties_prepared:
            await self._close()  # Some rest of the branch may be on it.
            return
        try:
            with exempt(self.driver.connection):
                await self.driver.give_back(self._io)
        except Exception as failed:
            log.info("%s: its connection could not be released: %s", self.resource, failed)
            await self._close()
        finally:
            self.guard.detach()

    async def _close(self) -> None:
        self.state, self.discarded = State.OVER, True
        # Its server may be demoted, where other connections would wait for this branch's locks.
        _next_check.clear()
        self.driver.session.reset()
        try:
            with exempt(self.driver.connection):
                await self.driver.close(self._io)
        except Exception as failed:
            log.info("%s: its connection could not be closed: %s", self.resource, failed)
        finally:
            self.guard.detach()


async def each(io: Io, step: Callable[[OwnBranch], Coroutine[Any, Any, T]],
               branches: Sequence[OwnBranch]) -> List[T]:
    """Runs a step on the branches at the same time."""
    return await io.together([step(one) for one in branches],
                             [one.driver.pauses or not one.used for one in branches])


async def prepare_all(io: Io, branches: Sequence[OwnBranch]) -> None:
    """At the same time. Raises the first failure."""
    for failure in await each(io, OwnBranch.prepare, [one for one in branches if one.used]):
        if failure is not None:
            raise failure
