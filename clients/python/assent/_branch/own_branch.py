"""An app-held branch. Implements the application's rules in docs/internals/protocols.md 5: a branch
that may be prepared is never ended before the outcome is known."""
import enum
import time
from contextlib import suppress
from dataclasses import replace
from typing import Any, Callable, Coroutine, Hashable, List, Optional, Sequence, TypeVar
from weakref import WeakKeyDictionary

from .._drivers.base import IN_TRANSACTION, Driver
from .._drivers.database_errors import Diagnosis, from_driver
from .._drivers.exemption import exempt
from .._drivers.screening import without_isolation
from .._generated.database_errors import Condition, Phase
from .._transport.backoff import left
from .._transport.io import Io
from .._values.log import log
from ..errors import Aborted, InvalidArgument
from ..outcome import Abort, AbortCause, BranchCause
from ..v1 import common_pb2
from .branch_sql import UNREGISTERED, BranchSql
from .guard import Guard
from .own_vote import OwnVote

T = TypeVar("T")

# Seconds that a rollback waits for a running statement before it closes the connection.
_STATEMENT_WAIT = 1.0
# Seconds for which a connection that has passed check_primary begins branches without it.
_CHECK_INTERVAL = 1.0
_next_check: "WeakKeyDictionary[Any, float]" = WeakKeyDictionary()
_NOT_SUPPORTED = "0A000"
_NOTIFY_REMEDY = (
    "Send NOTIFY from an on_commit callback instead. If the trigger of a job queue such as "
    "Procrastinate sends it, disable that trigger and let the workers poll: see \"Procrastinate\" "
    "in Assent's docs/reference/django.md")


def _diagnosis(error: BaseException, phase: Phase = Phase.STATEMENT) -> Diagnosis:
    return Diagnosis(error, phase, own_statement=True)


class State(enum.Enum):
    NEW = enum.auto()
    TAKEN = enum.auto()     # The connection is ready for a branch.
    WORKING = enum.auto()   # PREPARE was not sent, so a rollback is safe.
    PREPARED = enum.auto()  # PREPARE was sent, and has or may have taken effect.
    COMMITTING = enum.auto()  # A one-phase COMMIT may have been sent.
    OVER = enum.auto()      # The connection is returned to the application.


class OwnBranch:
    """Used by one thread at a time, as its connection is."""

    def __init__(self, io: Io, guard: Guard, finisher: common_pb2.Finisher,
                 client: Hashable) -> None:
        self.resource = guard.resource
        self.driver = guard.driver
        self.guard = guard
        self.gid = ""
        self.held = common_pb2.AppHeld(finisher=finisher)
        self.state = State.NEW
        self.vote = OwnVote(self.driver.session, (client, self.resource))
        self.used = False  # The branch was begun on the connection, or that was tried.
        self.local = False  # Its transaction has begun, and is not a branch (see member.py).
        self.discarded = False  # The connection was closed instead of being returned.
        self.escaped = False  # The application ended the transaction on it.
        self.missing = False  # The prepared branch was gone at its commit.
        self.commit_refused = False  # That commit has certainly had no effect.
        self.rejected = False  # The database has rolled back at a one-phase COMMIT.
        self.opening: Sequence[str] = ()  # Statements that follow `begin`, in one text if possible.
        self.opening_rows: Any = None  # The result of the last one, on MariaDB and MySQL.
        self.closing: Sequence[str] = ()  # They precede `prepare` in its text, and return nothing.
        self.compound = False  # Its statements can be joined into a compound statement of MariaDB.
        self._io = io
        self._starting = io.lock()  # Another task may abandon the branch while it starts.
        self._sql = UNREGISTERED

    async def take(self) -> None:
        async with self._starting:
            self.guard.attach()
            try:
                self._note_session(await self._take_connection())
            except BaseException as error:
                self.guard.detach()
                if not isinstance(error, InvalidArgument):
                    self.guard.record(error)
                lost = _diagnosis(error).cause is BranchCause.CONNECTION_LOST
                self.discarded = lost or self.driver.closed()
                raise
            self.state = State.TAKEN

    async def _take_connection(self) -> Optional[int]:
        return await self.driver.take(self._io)

    async def _release_connection(self) -> None:
        await self.driver.give_back(self._io)

    def _note_session(self, session: Optional[int]) -> None:
        self.held.connection_id = "" if session is None else str(session)
        self.held.age_ms = self.driver.session.age_ms()

    def recognize(self) -> bool:
        """Completes `held`, unless take() has done so. False: that needs identify()."""
        return True

    async def identify(self) -> None:
        """Like recognize(), but it may send a query."""

    def offer_vote(self) -> None:
        """Before the leader registers it. A branch that an agent enlists can't vote itself."""
        held, driver = self.held, self.driver
        if driver.votes:
            held.mark, held.tells = driver.session.mark, driver.tells
            held.evidence = self.vote.evidence
            held.proofs = bool(held.mark)
            held.positions = bool(held.mark) and driver.reads_positions()

    def withdraw_vote(self) -> None:
        self.held.mark = self.held.evidence = ""
        self.held.tells = self.held.positions = self.held.proofs = False

    @property
    def fits_one_phase(self) -> bool:
        return self.held.tells and bool(self.vote.evidence)

    def register(self, gid: str, sql: BranchSql) -> None:
        self.gid, self._sql = gid, sql
        self.compound = self._allows_compound(sql)

    def _allows_compound(self, sql: BranchSql) -> bool:
        """The server sends `prepare_unmarked` only beside compound statements of its own. The
        level that SET TRANSACTION chooses is specified only for separate statements."""
        return self.driver.compound and sql.has("prepare_unmarked") and not sql.serializable

    @property
    def _xa_checks(self) -> List[str]:
        """A demoted MySQL or MariaDB still executes XA statements, which the new primary never
        sees."""
        check = self._sql.tied_to_session and self._sql.check_primary
        return [check] if check else []

    async def begin(self, gtrid: str) -> None:
        self.used = True
        statements = self._begin_statements()
        try:
            await self._io.shielded(self._start(statements))
        except InvalidArgument:
            raise
        except Exception as error:
            found = _diagnosis(error)
            cause = found.cause
            if cause is BranchCause.NOT_PRIMARY:
                await self._close()
                message = "its connection is to a standby or a read-only server"
                raise Aborted(f"{self.resource}: {message}", gtrid=gtrid, abort=Abort(
                    AbortCause.BRANCH_LOST, self.resource, cause, message=message)) from error
            if found.retryable and cause is not BranchCause.CONNECTION_LOST:
                conflict = from_driver(self.resource, "its connection could not begin a branch",
                                       error, lost=False)
                conflict.gtrid = gtrid
                raise conflict from error
            lost = cause is BranchCause.CONNECTION_LOST or self.driver.closed()
            if lost:
                await self._close()
            why = f"{IN_TRANSACTION} ({error})" if found.has(Condition.IN_TRANSACTION) else error
            raise Aborted(f"{self.resource}: its connection could not begin a branch: {why}",
                          gtrid=gtrid, abort=Abort(AbortCause.BRANCH_LOST, self.resource),
                          retryable=lost) from error

    def _begin_statements(self) -> List[str]:
        steps, modes = self._sql, self.driver.modes
        self.guard.serializable = steps.serializable
        if steps.serializable:
            modes = without_isolation(modes)
            if "READ ONLY" in modes:
                raise InvalidArgument(f"{self.resource}: a serializable branch writes a row, but "
                                      "the connection is read-only: use a writable one, or "
                                      "Client.snapshot")
        own = [modes and f"SET TRANSACTION {modes}", steps.marker,
               steps.commit_trap if self.driver.commit_guard else ""]
        return [*steps.begin, *filter(None, own), *steps.tag]

    async def _start(self, statements: List[str]) -> None:
        async with self._starting:
            if self.state is not State.TAKEN:
                return
            check, mark = self._due_check(), "" if self.driver.session.marked else self._sql.mark
            first = [sql for sql in (check, mark) if sql]
            if first and not self.compound:
                await self._run_before_branch(first)
                self._note_checked(check, mark)
                first = []
            await self._send_begin([*first, *statements])
            if first:
                self._note_checked(check, mark)
            self.guard.started, self.guard.wake = True, None
            if self.driver.on_begun is not None:
                self.driver.on_begun()

    def _due_check(self) -> str:
        due = time.monotonic() >= _next_check.get(self.driver.connection, 0)
        return self._sql.check_primary if due else ""

    async def _run_before_branch(self, statements: List[str]) -> None:
        for sql in self.combined(statements):
            await self.driver.run_before_branch(self._io, sql)

    def _note_checked(self, check: str, mark: str) -> None:
        self.driver.session.marked |= bool(mark)
        if check:
            _next_check[self.driver.connection] = time.monotonic() + _CHECK_INTERVAL

    async def _send_begin(self, statements: List[str]) -> None:
        texts = self.combined([*statements, *self.opening])
        try:
            await self._send_opening(texts)
        except BaseException as error:
            # That phase also recognizes an XA transaction of the application.
            refused = _diagnosis(error, Phase.FINISH).has(Condition.IN_TRANSACTION)
            if self.compound and texts != statements and not refused:
                self.state = State.WORKING  # The error may have followed XA START.
            raise

    async def _send_opening(self, texts: List[str]) -> None:
        send = self.driver.run if self.opening else self.driver.run_paused
        for sql in texts:
            self.opening_rows = await send(self._io, sql)
            self.state = State.WORKING

    def combined(self, statements: List[str]) -> List[str]:
        """The fewest texts that run Assent's own statements. On MariaDB, only the last one may
        return rows."""
        if len(statements) < 2 or not (self.compound or self.driver.multi_statement):
            return statements
        text = "; ".join(statements)
        return [f"BEGIN NOT ATOMIC {text}; END" if self.compound else text]

    async def prepare(self) -> Optional[Aborted]:
        """Returns the reason if the transaction can't commit."""
        if self.state is not State.WORKING:
            return None
        try:
            await self.driver.before_prepare(self._io)
            if not self._sql.has("mark"):
                await self._prepare()
            elif self._sql.prepare_tells:
                await self._prepare_telling()
            else:
                await self._prepare_marked_xa()
        except Exception as error:
            return await self._not_prepared("PREPARE", error)
        return None

    async def _prepare(self) -> None:
        checks = [self._sql.marker_check,
                  self._sql.release_trap if self.driver.commit_guard else ""]
        *first, last = self.combined([*self.closing, *filter(None, checks), *self._sql.prepare])
        await self._send_prepare([*first, *self._xa_checks, last])

    async def _send_prepare(self, statements: Sequence[str]) -> None:
        """Only the last statement prepares."""
        for sql in statements[:-1]:
            await self.driver.run(self._io, sql)
        self.state = State.PREPARED
        await self.driver.run_paused(self._io, statements[-1])

    async def _prepare_telling(self) -> None:
        """The statements for a marked session contain all checks."""
        self.state, position = State.PREPARED, self._sql.position
        try:
            prepared = await self.driver.prepare(self._io, self._sql.prepare, position,
                                                 self.closing)
        except Exception:
            if position:  # If that statement has failed, it would abort every transaction.
                self.vote.drop_evidence()
            raise
        if not self.vote.told(prepared.told):
            self.vote.drop_evidence()
        elif position:
            self.vote.positioned(prepared.position)
        if prepared.warned and self.held.positions:
            self.vote.abstain()

    async def _prepare_marked_xa(self) -> None:
        try:
            await self._send_prepare(self.combined([*self.closing, *self._sql.prepare]))
        except Exception as error:
            refused = _diagnosis(error, Phase.PREPARE).shows(self._sql.other_session_token)
            if refused and await self._prepare_unmarked():
                return
            raise
        self.vote.prepared()
        if self._sql.position:
            await self._read_position()
        # On MySQL only the position's query checks the mark. Older servers mark only MariaDB.
        elif not (self._sql.has("prepare_unmarked") or self._sql.legacy):
            self.vote.abstain()

    async def _read_position(self) -> None:
        try:
            self.vote.positioned(await self.driver.read_position(self._io, self._sql.position))
        except Exception as error:
            self.vote.abstain()
            log.info("%s: its connection could not read the position of branch %s, so the agent "
                     "will vote: %s", self.resource, self.gid, error)

    async def _prepare_unmarked(self) -> bool:
        """For a session that has lost its mark unseen. False if it has lost the branch too."""
        steps = self._sql.prepare_unmarked
        if not steps or await self._run_until_error(steps[:-1]):
            return False
        self.driver.session.lose_mark()
        self.driver.session.reset()
        await self.driver.run_paused(self._io, steps[-1])
        return True

    async def _not_prepared(self, verb: str, error: Exception) -> Aborted:
        lost, found = self.driver.closed(), _diagnosis(error, Phase.PREPARE)
        other_session = found.shows(self._sql.other_session_token)
        if found.code == _NOT_SUPPORTED and "NOTIFY" in found.message:
            # Frameworks raise the driver's error, so it has to carry the remedy.
            error.args = (f"{found.message.rstrip()}\n{_NOTIFY_REMEDY}",)
        if not self._sql.tied_to_session:
            self.escaped = other_session or found.shows(self._sql.ended_token)
            if self.state is State.PREPARED:
                # Frees the session of a failed transaction, and leaves alone what is prepared.
                await self._try(self._sql.abandon)
        elif other_session:  # Before XA END: a demotion, or another session.
            self.state = State.WORKING
            if ended := await self._try(self._sql.abandon[:1]):
                self.escaped = _diagnosis(ended).has(Condition.BRANCH_LEFT)
            demotion = await self._try(self._xa_checks)
            error, lost = demotion or error, demotion is None
            # The undetected loss of the mark would recur, and abort every transaction.
            self.driver.session.lose_mark(permanently=lost)
            self.driver.session.reset()
        self.guard.last_failure = from_driver(self.resource, f"{verb} failed on its connection",
                                              error, lost, Phase.PREPARE)
        return self.guard.last_failure

    def ticket(self) -> Optional[common_pb2.Ticket]:
        """None: the agent has to vote."""
        if not self.used:
            return common_pb2.Ticket(gid=self.gid, read_only=True) if self.gid else None
        return self.vote.cast(self.gid)

    async def check_for_one_phase(self) -> bool:
        """Whether ticket() now allows a one-phase commit. Raises what prepare() would return."""
        if self._sql.position or not (self._sql.one_phase_check and self.fits_one_phase):
            return False
        try:
            await self.driver.before_prepare(self._io)
            self.vote.told(await self.driver.tell(self._io, [self._sql.one_phase_check]))
        except Exception as error:
            raise await self._not_prepared("the check before COMMIT", error)
        return self.vote.possible

    async def commit_locally(self) -> Optional[Aborted]:
        """After GRANTED. The error that it returns does not by itself prove a rollback."""
        self.state = State.COMMITTING
        error = await self._try([self._sql.one_phase_commit])
        if error is None:
            return None
        self.rejected = _diagnosis(error, Phase.COMMIT).has(Condition.COMMIT_REJECTED)
        return from_driver(self.resource, "COMMIT failed on its connection", error,
                           self.driver.closed(), Phase.COMMIT)

    async def end_local_commit(self, committed: bool) -> None:
        """Afterwards the database does not wait for this session to end the transaction."""
        try:
            if committed or not await self._try(self._sql.abandon):
                await self._give_back(None)
        finally:
            if self.state is not State.OVER:
                await self._close()

    async def abandon(self) -> None:
        """Rolls the branch back, unless it may be prepared."""
        async with self._starting:
            if self.state is State.TAKEN:
                await self._give_back(None)
            elif self.state is State.WORKING and await self._stop_statements():
                if self._sql.marker_check and not self.escaped:
                    if error := await self._try([self._sql.marker_check]):
                        self.escaped = _diagnosis(error).shows(self._sql.ended_token)
                failed = await self._try(self._sql.abandon)
                await (self._close() if await self._demoted() or failed else self._give_back(None))

    async def _demoted(self) -> bool:
        """Whether the work failed because the server is read-only. If so, the failure says so."""
        failure, check = self.guard.last_failure, self._sql.check_writable
        if failure is None:
            return False
        if failure.branch_cause is BranchCause.READ_ONLY_VIOLATION and check:
            error = await self._try([check])
            if error is not None and _diagnosis(error).cause is BranchCause.NOT_PRIMARY:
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
        if not (self.guard.running or self.driver.streaming()):
            return True
        if self.driver.interruptible or not self.guard.running:
            await self._close()
        else:
            self.state, self.discarded = State.OVER, True
            self.guard.discard_when_idle()
        return False

    async def commit(self) -> bool:
        """After COMMITTED. False: the agent does it, or finds out how the branch has ended."""
        if self.state is not State.PREPARED:
            return False
        error = await self._finish(self._sql.commit)
        if error is not None:
            self.missing = self._may_be_missing(error)
            self.commit_refused = not self.missing and self._is_refusal(error)
            log.info("%s: its connection could not commit branch %s, so the agent will: %s",
                     self.resource, self.gid, error)
        await self._give_back(error)
        return error is None

    async def roll_back(self) -> bool:
        """After ABORTED. False: the agent does it, if it is necessary."""
        if self.state is not State.PREPARED:
            return False
        error = await self._finish(self._sql.rollback)
        # MySQL detaches a prepared branch, so the agent may be first. The session is clean.
        if error and _diagnosis(error, Phase.FINISH).has(Condition.BRANCH_MISSING):
            error = None
        await self._give_back(error)
        return error is None

    async def continue_on(self, driver: Driver) -> "OwnBranch":
        """The same prepared branch on another connection, if it is not tied to its session."""
        other = OwnBranch(self._io, Guard(self.resource, driver), self.held.finisher, None)
        await driver.hold(self._io)
        other.gid, other._sql, other.state = self.gid, self._sql, State.PREPARED
        return other

    async def _finish(self, statements: Sequence[str]) -> Optional[Exception]:
        return await self._run_until_error(statements)

    async def _run_until_error(self, statements: Sequence[str]) -> Optional[Exception]:
        try:
            for check in statements[:-1]:
                await self.driver.run(self._io, check)
            await self.driver.run_paused(self._io, statements[-1])
        except Exception as error:
            return error
        return None

    def _may_be_missing(self, error: Exception) -> bool:
        found = _diagnosis(error, Phase.FINISH)
        # The function of a Session may raise errors without a code.
        unexplained = not (found.code or found.retryable or self.driver.package or
                           isinstance(error, OSError))
        return (unexplained or found.has(Condition.BRANCH_MISSING) or
                found.has(Condition.PREPARED_ROLLED_BACK))

    def _is_refusal(self, error: Exception) -> bool:
        """MariaDB and MySQL can also report an error after the commit has taken effect."""
        found = _diagnosis(error, Phase.FINISH)
        if self._sql.tied_to_session:
            return found.cause is BranchCause.NOT_PRIMARY
        lost = self.driver.closed() or found.cause is BranchCause.CONNECTION_LOST
        return bool(found.code) and not lost

    def trapped(self, error: Optional[BaseException]) -> bool:
        """Whether this is the error of a COMMIT that the database has refused and rolled back."""
        return bool(self._sql.trap_token) and self._sql.trap_token in str(error)

    async def leave_to_agent(self) -> None:
        """Leaves a prepared branch to its agent. A session that the branch is tied to is closed,
        because a reset by a pool would discard the work."""
        if self.state is State.PREPARED:
            self.state = State.OVER
            await (self._close() if self._sql.tied_to_session else self._give_back(None))

    async def discard(self) -> None:
        """Ends the session."""
        await self._close()

    async def discard_if_refused(self) -> None:
        """Ends the session if a statement was refused, which may have been its cleanup."""
        if self.guard.refused and not self.discarded:
            await self._close()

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
        """`error`: the failure, if any, of the statement that ended the branch."""
        self.state = State.OVER
        if error is not None and self._sql.tied_to_session:
            await self._close()  # The session may still hold part of the branch.
            return
        try:
            with exempt(self.driver.connection):
                await self._release_connection()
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


async def _failure_of(step: Coroutine[Any, Any, None]) -> Optional[Exception]:
    try:
        await step
    except Exception as error:
        return error
    return None


async def all_or_raise(io: Io, steps: Sequence[Coroutine[Any, Any, None]],
                       pausing: Sequence[bool]) -> None:
    """Like Io.together, but raises the first failure once all steps have ended."""
    try:
        failures = await io.together([*map(_failure_of, steps)], pausing)
    finally:
        for step in steps:
            step.close()  # A cancellation may have preceded its start.
    for failure in failures:
        if failure is not None:
            raise failure


async def identify_all(io: Io, branches: Sequence[OwnBranch]) -> None:
    """New sessions are queried at the same time."""
    if new := [one for one in branches if not one.recognize()]:
        # Only the query of PostgreSQL can pause.
        await all_or_raise(io, [one.identify() for one in new],
                           [one.driver.pauses and one.driver.tells for one in new])


async def prepare_all(io: Io, branches: Sequence[OwnBranch]) -> None:
    """At the same time. Raises the first failure."""
    for failure in await each(io, OwnBranch.prepare, [one for one in branches if one.used]):
        if failure is not None:
            raise failure
