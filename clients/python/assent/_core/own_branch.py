"""An app-held branch. Implements the application's rules in docs/internals/protocols.md 5: a branch
that may be prepared is never ended before the outcome is known."""
import enum
import logging
import time
from contextlib import suppress
from dataclasses import replace
from typing import Any, List, Optional, Sequence
from weakref import WeakKeyDictionary

from .._drivers import pools
from .._drivers.base import IN_TRANSACTION, Driver
from .._drivers.hooks import exempt
from ..errors import Aborted, InvalidArgument
from ..outcome import Abort, AbortCause, BranchCause
from ..v1 import common_pb2
from . import postgresql_marker, threads
from .backoff import left
from .database_errors import classify, from_driver
from .guard import Guard
from .io import Io

log = logging.getLogger("assent")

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
    OVER = enum.auto()      # The connection is the user's again.


class OwnBranch:
    """Used by one thread at a time, as its connection is."""

    def __init__(self, io: Io, resource: str, driver: Driver,
                 finisher: common_pb2.Finisher) -> None:
        self.resource = resource
        self.driver = driver
        self.guard = Guard(resource, driver)
        self.gid = ""
        self.held = common_pb2.AppHeld(finisher=finisher)
        self.state = State.NEW
        self.discarded = False  # The connection was closed instead of being given back.
        self.escaped = False  # The application ended the transaction on it.
        self._io = io
        self._starting = io.lock()  # Another task may abandon the branch while it starts.
        self._statements = common_pb2.BranchStatements()
        self._ties_prepared = True  # To the session; all but PostgreSQL may.
        self._marked = False
        self._xa_checks: List[str] = []

    async def take(self) -> None:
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
            self.state = State.TAKEN

    async def begin(self, gtrid: str, branch: Any) -> None:
        """`branch`: a RegisteredBranch or an EnlistReply."""
        self.gid, self._statements = branch.gid, branch.statements
        self._ties_prepared = branch.kind != "postgresql"
        # A demoted MySQL or MariaDB still executes XA statements, which the new primary never sees.
        if self._ties_prepared and self._statements.check_primary:
            self._xa_checks = [self._statements.check_primary]
        statements = list(self._statements.begin)
        self._marked = statements == ["BEGIN"]
        if self._marked:
            statements = postgresql_marker.begin(self.driver.modes, self.driver.commit_guard)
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
            lost = cause is BranchCause.CONNECTION_LOST or self.driver.closed()
            if lost:
                await self._close()
            why = f"{IN_TRANSACTION} ({error})" if code in ("1400", "XAE09") else error
            raise Aborted(f"{self.resource}: its connection could not begin a branch: {why}",
                          gtrid=gtrid, abort=Abort(AbortCause.BRANCH_LOST, self.resource),
                          retryable=lost) from error

    async def _start(self, statements: List[str]) -> None:
        async with self._starting:
            if self.state is State.TAKEN and self._statements.check_primary:
                await self._check_primary()
            for sql in self._combined(statements) if self.state is State.TAKEN else ():
                await self.driver.run(self._io, sql)
                self.state = State.WORKING
            self.guard.started = True

    async def _check_primary(self) -> None:
        now = time.monotonic()
        if now >= _next_check.get(self.driver.connection, now):
            await self.driver.run_before_branch(self._io, self._statements.check_primary)
            _next_check[self.driver.connection] = now + _CHECK_INTERVAL

    def _combined(self, statements: List[str]) -> List[str]:
        return ["; ".join(statements)] if self.driver.multi_statement else statements

    async def prepare(self) -> Optional[Aborted]:
        """Why the transaction can't be committed, if so."""
        if self.state is not State.WORKING:
            return None
        checks = postgresql_marker.before_prepare(self.driver.commit_guard) if self._marked else []
        *first, last = self._combined([*checks, *self._statements.prepare])
        try:
            await self.driver.before_prepare(self._io)
            for sql in first + self._xa_checks:
                await self.driver.run(self._io, sql)
            self.state = State.PREPARED
            await self.driver.run(self._io, last)
        except Exception as error:
            self.escaped = postgresql_marker.was_ended(error)
            if self.state is State.PREPARED and not self._ties_prepared:
                # Frees the session of a failed transaction, and leaves alone what is prepared.
                await self._try(self._statements.abandon)
            self.guard.last_failure = from_driver(
                self.resource, "PREPARE failed on its connection", error, self.driver.closed())
            return self.guard.last_failure
        return None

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
            await self._give_back(await self._finish(self._statements.rollback))

    async def _finish(self, sql: str) -> Optional[Exception]:
        return await self._try(self._xa_checks) or await self._try([sql])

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
                await self.driver.run(self._io, sql)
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
        try:
            with exempt(self.driver.connection):
                await self.driver.close(self._io)
        except Exception as failed:
            log.info("%s: its connection could not be closed: %s", self.resource, failed)
        finally:
            self.guard.detach()


async def prepare_all(io: Io, branches: Sequence[OwnBranch]) -> None:
    """At the same time. Raises the first failure."""
    for failure in await io.together([one.prepare() for one in branches]):
        if failure is not None:
            raise failure
