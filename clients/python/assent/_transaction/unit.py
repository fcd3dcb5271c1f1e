"""A unit of work in one process: a transaction that the process began, or a join. Decides whether
the work is complete enough to count. The subclasses talk to the coordinator."""
import functools
import os
import time
from abc import abstractmethod
from contextlib import asynccontextmanager
from dataclasses import replace
from typing import (Any, AsyncIterator, Callable, ClassVar, ContextManager, Dict, List, Optional,
                    Protocol, Set)

from .._branch import scope, stragglers
from .._branch.account import Account
from .._branch.calls import Calls
from .._branch.guard import Guard
from .._branch.interception.guard import InterceptingGuard
from .._branch.member import Member
from .._branch.own_branch import OwnBranch, State, each, prepare_all
from .._branch.patching import restore_wrappers
from .._drivers.base import Driver
from .._drivers.database_errors import Diagnosis, is_database_error
from .._drivers.detection import behind_proxies, driver_of
from .._drivers.loan import Loan
from .._drivers.local import Ends
from .._generated.database_errors import Condition
from .._transport.backoff import left
from .._values.aborts import aborted
from .._values.log import log
from .._values.options import BeginOptions
from ..errors import Aborted, AtomicityViolated, Error, InvalidArgument, StatementError
from ..outcome import Abort, AbortCause, BranchCause, Result
from ..v1 import common_pb2
from ..v1.transaction_service_pb2 import RollbackRequest
from . import callbacks, locks
from .agent_work import AgentWork
from .beginning import trace_headers
from .borrowing import Borrowed, call_pool
from .carrying import Callback, carry
from .registration import Registration
from .shared import Shared

# The statement that waited was cancelled, and only the coordinator knows why.
_DEADLOCKS = (AbortCause.DEADLOCK, AbortCause.SELF_DEADLOCK)


class Binding(Protocol):
    """Keeps a framework's own transaction state consistent with the unit."""

    async def flush(self) -> None:
        """Writes pending changes. Raises if the work must not be committed."""

    async def release(self, kept: bool) -> None:
        """Called after the branches have ended. `kept`: committed, or finished as a join."""


class Frameworks(Protocol):
    """Recognizes the connections that a framework manages."""

    def claim(self, unit: "Unit", resource: str, given: Any) -> bool:
        """Whether an integration has taken `given`, and will call Unit.use at its first use."""

    def postpone(self, unit: "Unit", resource: str, given: Any, may_enlist: bool) -> bool:
        """Whether a framework will open the connection, and enlist it, at its first use."""

    async def adopt(self, unit: "Unit", given: Any, lazily: bool) -> Driver:
        """Binds the framework above `given`, if any, to the unit. Returns the connection's driver.
        `lazily`: the branch may wait for the first use of the connection."""


class _Operation:
    def __init__(self, unit: "Unit") -> None:
        self._unit = unit

    def __enter__(self) -> None:
        self._unit.operations.add(self)  # Before the check, so that _finish_work can't miss it.
        try:
            self._unit.check_open()
        except BaseException as error:
            self.__exit__(type(error), error, None)
            raise

    def __exit__(self, _kind: object, error: Optional[BaseException], _traceback: object) -> None:
        try:
            # After a StatementError, only that statement was undone.
            if error is not None and not isinstance(error, StatementError):
                self._unit.fail(error)
        finally:
            self._unit.operations.discard(self)


class Unit(scope.Scope):
    """Several threads or tasks may work in it at once; one of them ends it."""

    finisher: ClassVar["common_pb2.Finisher"]
    holds_sessions = False  # It may keep a connection whose driver has a loan beyond its end.
    frameworks: ClassVar[Frameworks]  # Set when the package is imported.
    # Integrations that are notified of each unit as it begins.
    observers: ClassVar[List[Callable[["Unit"], object]]] = []
    # Each returns whether its integration may enlist connections that no unit was given.
    enlisters: ClassVar[List[Callable[[], bool]]] = []

    def __init__(self, shared: Shared, options: BeginOptions) -> None:
        super().__init__()
        options.check()
        self.local_first = shared.local_first  # The option, even if the unit can't be local.
        self.shared = shared
        self.gtrid = ""
        self.token = ""  # A secret: it must not appear in messages or logs.
        self.traceparent = ""
        self.deadline = time.monotonic()
        self.result: Optional[Result] = None
        self.public: Any = None  # The Transaction or AsyncTransaction, while the unit is open.
        self.owner: object = None  # The task or thread that began it.
        self.sealed = False  # It accepts no more work.
        self.repeatable = True  # False if it includes work that was done before it began.
        self.across_retries: Dict[object, Any] = {}  # Shared by the attempts of Client.run.
        self.own: List[OwnBranch] = []
        self.deferred = False  # Its Begin call is left to its first use.
        self.local = False  # It is local first, and has not been promoted.
        self.exported = False  # Its context may have reached another service.
        self.headers_read = False  # The application has its context, and may send it at any time.
        self.account = Account()  # Of its collected calls.
        self.checks_accounts = False  # The leader checks accounts, so calls may be collected.
        # Relates its calls to its savepoints.
        self.calls = Calls(self, self.account)
        self.unpromotable = ""  # If set, why a promotion fails.
        self.locking = False  # It has requested a named lock.
        self.bindings: List[Binding] = []
        # Called when the unit and its block have both ended. Their exceptions propagate.
        self.exits: List[Callable[[], None]] = []
        self.callbacks: List[Callable[[], Any]] = []
        self.operations: Set[object] = set()  # Those that have not returned.
        self.agent_work = AgentWork(self)
        self._borrowed: List[Borrowed] = []
        self._options = options
        self._begun = False
        self._work = shared.activity.work(0)
        self._enlisting = shared.io.lock()
        self._in_block = False
        self._pid = os.getpid()
        self._doom: Optional[BaseException] = None  # The first failure: it can only roll back.
        self._unaccounted: Optional[Aborted] = None  # The failure that `account` has found.

    @property
    def remaining(self) -> float:
        return left(self.deadline)

    @property
    def isolation(self) -> Optional[str]:
        """None in a join, which does not receive the level."""
        return self._options.isolation

    @property
    def trace_context(self) -> str:
        """For its messages. Unlike `traceparent`, it is known before a promotion."""
        return trace_headers(self._options.traceparent).get("traceparent", "")

    @property
    def keyed(self) -> bool:
        return bool(self._options.client_key)

    @property
    def failed(self) -> bool:
        return self._doom is not None

    @property
    def in_block(self) -> bool:
        return self._in_block

    @property
    def abandoned(self) -> bool:
        return not self._in_block and self.remaining == 0

    @property
    def may_have_committed(self) -> bool:
        return bool(self.gtrid) and not (self.result is not None and self.result.aborted)

    @abstractmethod
    async def _start(self) -> None: ...

    @abstractmethod
    async def _complete(self) -> None:
        """Ends a unit whose body has succeeded."""

    @abstractmethod
    async def _abort(self) -> None:
        """Ends a unit that has failed."""

    @abstractmethod
    async def commit(self) -> Result: ...

    @abstractmethod
    async def rollback(self) -> None: ...

    async def begin(self, public: Any, in_block: bool, admitted: bool = False) -> None:
        """`in_block`: leave() is certain to be called. `admitted`: its body is already running, so
        a client that is closing accepts it."""
        if self._begun:
            raise InvalidArgument(f"transaction {self._name} has already begun: create another "
                                  "with Client.transaction", gtrid=self.gtrid)
        patience = self.shared.patience
        activity = self.shared.activity
        self._work = (activity.work if admitted else activity.admit)(
            patience.begin + patience.one_try, self)
        self._work.enter()
        self._begun, self._in_block, self._pid = True, in_block, os.getpid()
        self.public, self.owner = public, scope.caller()
        try:
            restore_wrappers()
            with scope.detached():
                await self._start()
            for observer in self.observers:
                observer(self)
        except BaseException as error:
            await self.leave(error)
            raise
        self._work.until = self.deadline
        if not in_block:
            self._work.end()
        if self.scoped:
            scope.enter(self)

    async def ensure_gtrid(self) -> None:
        """Makes the Begin call, if it was deferred."""

    def identify(self) -> None:
        """ensure_gtrid() for a caller that can't await."""

    async def promote(self) -> None:
        await self.ensure_gtrid()

    async def lock(self, options: locks.LockOptions) -> int:
        self.locking = True
        await self.ensure_gtrid()
        owner = common_pb2.LockOwner(gtrid=self.gtrid)
        return (await locks.acquire(self.shared, options, owner, self.token)).token

    async def use(self, resource: str, connection: Any, ends: Optional[Ends] = None,
                  local_name: str = "", loan: Optional[Loan] = None,
                  without_xa: Optional[Ends] = None) -> Member:
        """Adds a connection that a framework owns, before its first statement. The driver is not
        intercepted, so the framework must call check_open() before each later statement.
        `local_name`: that of an XA transaction which the framework has begun with xa_id().
        `without_xa`: ends the plain transaction that it has begun on MariaDB or MySQL instead. The
        caller has set `unpromotable`."""
        with self.working():
            driver = driver_of(connection)
            if any(own.driver.connection is driver.connection for own in self.own):
                raise InvalidArgument(f"{resource}: the connection is already part of the "
                                      "transaction", gtrid=self.gtrid)
            driver.managed, driver.loan = True, loan
            member = Member(self.shared.io, Guard(resource, driver), self.finisher,
                            self.shared.attendance.client, ends)
            if without_xa is not None:
                member.adopt_without_xa(without_xa)
            else:
                await (member.adopt(local_name) if local_name else member.take())
            self.own.append(member)
            await self._activate(member)
            return member

    def check_outside_read(self, resource: str) -> None:
        """A framework calls it before a query of the unit's code on a connection outside it."""

    def note_isolation(self, level: Optional[str]) -> None:
        """A framework calls it for work that would have this level in a transaction of its own."""

    def note_statement(self, member: Member, sql: str) -> None:
        """A framework calls it before each statement."""

    def omits(self, member: Member, sql: str) -> bool:
        """Whether the framework need not send this statement for one of its savepoints."""
        return False

    def note_failure(self, member: Member, error: Exception) -> None:
        """A framework calls it after a statement has failed."""
        member.note_failure(error)

    async def _activate(self, own: OwnBranch, role: str = "") -> None:
        if not await self._begin_locally(own):
            await self.ensure_gtrid()
            if own.local or not own.used:
                await self._begin_branch(own, role)
            else:  # A promotion has begun it, or has failed to.
                self.check_open()

    async def _begin_locally(self, own: OwnBranch) -> bool:
        """Begins a local transaction on the connection, if the unit allows one."""
        return False

    def _new_branch(self, resource: str, driver: Driver) -> OwnBranch:
        return OwnBranch(self.shared.io, InterceptingGuard(resource, driver), self.finisher,
                         self.shared.attendance.client)

    async def _take_given(self, may_enlist: bool) -> bool:
        """Takes `connections`. Returns whether some are not opened before their first use, which
        is possible only if agents `may_enlist` them."""
        postponed = False
        for resource, connection in self._options.connections.items():
            needed_for_key = bool(self._options.client_key) and not self.own
            if self.frameworks.claim(self, resource, connection) or (
                    not needed_for_key and
                    self.frameworks.postpone(self, resource, connection, may_enlist)):
                postponed = True
            else:
                await self._take(resource, connection, lazily=True)
        return postponed

    async def _take(self, resource: str, connection: Any, lazily: bool = False) -> OwnBranch:
        io = self.shared.io
        try:
            driver = await self.frameworks.adopt(self, connection, lazily and io.blocks)
            self.check_open()
            own = self._new_branch(resource, driver)
            self.own.append(own)
            self.guards.append(own.guard)
            own.guard.writers = None if driver.managed else self.writers
            own.guard.calls = self.calls
            await own.take()
        except InvalidArgument as error:
            raise InvalidArgument(f"{resource}: {error}") from error
        # Errors are better reported before the body, where a connection is certain to be needed.
        optional = driver.managed or (self.finisher == common_pb2.FINISHER_APP and
                                      len(self._options.connections) > 1)
        if lazily and optional and driver.lazy and driver.asynchronous != io.blocks:
            own.guard.wake = functools.partial(self._wake, own)
        return own

    async def _wake(self, own: OwnBranch) -> None:
        with self.working():
            if await self._begin_locally(own):
                return
            await self.ensure_gtrid()
            async with self._enlisting:
                try:
                    if own.guard.wake is not None:
                        await self._begin_branch(own)
                except BaseException as error:
                    # The body is running, and its next statement would be outside the branch.
                    own.guard.seal()
                    if isinstance(error, Aborted):
                        own.guard.failure = error
                    raise

    async def enlist(self, resource: str, connection: Any, role: str = "") -> None:
        with self.working():
            if not self.frameworks.claim(self, resource, connection):
                await self._activate(await self._take(resource, connection), role)

    async def borrow(self, resource: str, acquire: Callable[[], Any], release: Callable[[Any], Any],
                     contended: Optional[Callable[[], object]]) -> Any:
        """Enlists a connection of a pool, and returns it."""
        for name, function in (("acquire", acquire), ("release", release),
                               ("contended", contended or bool)):
            if not callable(function):
                raise InvalidArgument(f"{name} is {function!r}: pass a function")
        io = self.shared.io
        with scope.detached():
            connection = await call_pool(io, acquire)
        loan = Borrowed(io, connection, release, contended)
        self._borrowed.append(loan)
        try:
            self.check_open()
            loan.own = await self._take(resource, loan.driver())
            await self._activate(loan.own)
        finally:
            if self.sealed and not self._in_block:  # Another thread or task has ended the unit.
                await io.shielded(self._return_borrowed())
        return connection

    async def _return_borrowed(self) -> None:
        with scope.detached():
            while self._borrowed:
                await self._borrowed.pop().end_unless_held()

    async def _begin_branch(self, own: OwnBranch, role: str = "") -> None:
        if not own.gid:
            await own.identify()
            registration = Registration(self.shared, self.gtrid, self.token, self.deadline)
            # Only an agent can check a role.
            branch = None if role else await self._add_branch(own, registration)
            if branch is None:
                own.withdraw_vote()
                own.held.finisher = self.finisher
                branch = await registration.enlist(own, role)
            self.shared.kinds.note(own.resource, branch.kind)
            self.check_open()
            registration.apply(own, branch)
        await own.begin(self.gtrid)

    async def _add_branch(self, own: OwnBranch, registration: Registration) -> Any:
        own.offer_vote()
        return await registration.add(own, join_id="")

    async def _begin_eager_branches(self) -> None:
        for own in self.own:
            if own.guard.wake is None and not own.used:
                await self._begin_branch(own)

    def has_connection(self, resource: str) -> bool:
        return resource in self._options.connections or any(
            own.resource == resource for own in self.own)

    def discarded(self, connection: Any) -> bool:
        """Whether the branch on this driver connection has closed it."""
        connection = behind_proxies(connection)
        return any(own.discarded for own in self.own if own.driver.connection is connection)

    def _check_process(self) -> None:
        if self._pid != os.getpid():
            raise InvalidArgument(f"transaction {self._name} was begun before a fork and belongs "
                                  "to the parent process: use Client.join in the child",
                                  gtrid=self.gtrid)

    def check_open(self) -> None:
        if self._begun and self._doom is None and not self.sealed and self._pid == os.getpid():
            return
        self._check_process()
        if not self._begun:
            raise InvalidArgument("the transaction has not begun: use it in a with statement, or "
                                  "call begin()")
        if self._doom is not None:
            raise self._doomed() from self._doom
        raise InvalidArgument(f"transaction {self._name} has ended and accepts no more work: "
                              "begin another", gtrid=self.gtrid)

    def working(self) -> ContextManager[None]:
        """A failure in this block prevents the commit, even if the application catches it."""
        return _Operation(self)

    def fail(self, error: BaseException) -> None:
        """Prevents the commit."""
        if self._doom is None and self._begun and not self.sealed:
            self._doom = error

    def refuse(self, message: str) -> InvalidArgument:
        """Prevents the commit, and returns the error to raise."""
        error = InvalidArgument(message, gtrid=self.gtrid)
        self.fail(error)
        return error

    def database_failure(self, undone: bool = False) -> Optional[Aborted]:
        """The failure on an own connection. `undone`: even one that a savepoint has undone."""
        failures = [own.guard.failure for own in self.own]
        if undone:
            failures += [own.guard.last_failure for own in self.own]
        return next(filter(None, failures), None)

    def _has_first_cause(self, result: Result) -> bool:
        """Whether the local failure only follows from the coordinator's abort. A call fails if its
        service has aborted the transaction, and that abort may be transient."""
        abort = result.abort
        return abort.cause in _DEADLOCKS or (
            self._unaccounted is not None and self._doom is self._unaccounted and result.aborted and
            (abort.retryable or bool(abort.message)))

    def _doomed(self) -> Error:
        doom = self._doom
        if self.result is not None and self._has_first_cause(self.result):
            return self._aborted(self.result)
        message = f"transaction {self._name} is rolled back, since a call in it failed: {doom}"
        cause = doom if isinstance(doom, Aborted) else self.database_failure(
            undone=doom is not None and is_database_error(doom))
        if cause is not None:
            return Aborted(message, gtrid=self.gtrid, abort=cause.abort, retryable=cause.retryable)
        return Aborted(message, gtrid=self.gtrid,
                       abort=Abort(AbortCause.CLIENT_ROLLBACK, message=str(doom)))

    def _aborted(self, result: Result) -> Aborted:
        return Aborted(f"transaction {self._name} was aborted, and nothing is kept: "
                       f"{result.abort}", gtrid=self.gtrid, abort=result.abort)

    def _rollback_request(self) -> RollbackRequest:
        return RollbackRequest(gtrid=self.gtrid, token=self.token)

    def _explained(self, result: Result) -> Result:
        """Adds the local cause to the result of a rollback."""
        cause = self._doom if isinstance(self._doom, Aborted) else self.database_failure()
        if cause is None or not result.aborted or self._has_first_cause(result):
            return result
        return replace(result, abort=cause.abort)

    async def leave(self, error: Optional[BaseException]) -> None:
        """The end of a with statement; `error` is what its body raised."""
        self._in_block = False
        if error is not None and self._pid != os.getpid():
            return  # For example, sys.exit() in a forked child.
        async with self._ending():
            if self.result is not None:
                return
            if error is None:
                await self._complete()
                return
            self.fail(error)
            self._seal()
            await self.shared.io.shielded(self._abort())
            self._raise_deadlock(error)

    def _raise_deadlock(self, error: BaseException) -> None:
        if self.result is None or self.result.abort.cause not in _DEADLOCKS:
            return
        if Diagnosis(error).has(Condition.CANCELLED) or isinstance(error, Error):
            raise self._aborted(self.result) from error

    @asynccontextmanager
    async def _ending(self) -> AsyncIterator[None]:
        """Surrounds each way of ending the unit."""
        self._check_process()
        # Time for the decision, for the branches and for a verdict.
        with self.shared.activity.work(3 * self.shared.patience.commit, self):
            try:
                yield
            finally:
                await self._after_end()

    async def _after_end(self) -> None:
        scope.leave(self)
        if self.owner not in (None, scope.caller()) and (self.kept or not self._in_block):
            # Another task's context can't be changed, and the owner's later work must succeed.
            self.stragglers = scope.tasks_beside(self.owner)
        if not self._in_block:
            self.owner = self.public = None
            self._work.end()
        try:
            while self.exits and not self._in_block:
                self.exits.pop()()
        finally:
            if self._needs_release():
                await self.shared.io.shielded(self._release())
        self._raise_violation()

    def _needs_release(self) -> bool:
        return bool(self.bindings or self.callbacks or self._borrowed)

    async def _release(self) -> None:
        with scope.detached():
            while self.bindings:
                try:
                    await self.bindings.pop(0).release(self.kept)
                except Exception:
                    log.exception("transaction %s: cleanup failed", self.gtrid)
            if not self._in_block:  # The body may still refer to them.
                await self._return_borrowed()
            pending, self.callbacks = self.callbacks, []
            await self._follow_up(pending)

    def portable(self, callback: Callback) -> Callback:
        """The form in which `callbacks` keeps it."""
        return callback

    async def _follow_up(self, pending: callbacks.Callbacks) -> None:
        """The last step, after the frameworks have finished with the connections."""
        if pending and self.result is None and any(own.missing for own in self.own):
            callbacks.not_run(self.gtrid, pending, "not confirmed")
        elif pending and self._doom is None:
            if self.result is None:  # They will run in the background.
                pending = [carry(self, one) for one in pending]
            await callbacks.run(self.shared, self.gtrid, self.result, self.remaining, pending)

    @property
    def _name(self) -> str:
        return self.gtrid or "(local)"

    def _raise_violation(self) -> None:
        escaped = [own.resource for own in self.own if own.escaped]
        if escaped and not any(own.trapped(self._doom) for own in self.own):
            raise AtomicityViolated(
                f"transaction {self._name}: COMMIT or ROLLBACK was sent on the connection of "
                f"{', '.join(escaped)}. Data may have been kept there, while the other databases "
                "were rolled back: check the data before you retry", gtrid=self.gtrid)

    def _check_complete(self) -> None:
        failure = self._doom or self.database_failure()
        if failure is not None:
            raise failure
        if obstacle := self.account.obstacle():
            self._unaccounted = aborted(obstacle)
            raise self._unaccounted
        if self.operations:
            message = "an operation was still running or was never awaited"
        elif self.writers and (writer := stragglers.unfinished(self.writers, self.owner)):
            message = (f"a task or thread that has written was still running ({writer!r}): wait "
                       "for it before the end of the block. Start a worker that outlives the block "
                       "inside `with assent.detached():`")
            if not self.local_first:  # Released programs may leave an idle worker behind.
                self.writers.clear()
                log.warning("transaction %s may commit half of a task's work; with local_first it "
                            "would abort, because %s", self._name, message)
                return
        else:
            return
        raise Aborted(message, abort=Abort(AbortCause.CLIENT_ROLLBACK, message=message,
                                           branch_cause=BranchCause.STATEMENT_RUNNING))

    async def _finish_work(self) -> None:
        """Prepares the own connections. If anything has failed, aborts the unit and raises."""
        try:
            await self.shared.io.start_scheduled()
            self._check_complete()
            for binding in list(self.bindings):
                await binding.flush()
            failure = self._seal()
            self._doom = self._doom or failure
            self._check_complete()
            await self.agent_work.settle()
            await self._prepare()
        except BaseException as error:
            self._doom = self._doom or error
            await self.shared.io.shielded(self._abort())
            if not isinstance(error, Exception):  # Cancelled or interrupted.
                raise
            raise self._doomed() from self._doom

    async def _prepare(self) -> None:
        await prepare_all(self.shared.io, self.own)

    def _seal(self) -> Optional[Aborted]:
        self.sealed = True
        return next(filter(None, [own.guard.seal() for own in self.own]), None)

    async def _abandon_own(self) -> None:
        self._seal()
        await each(self.shared.io, lambda own: own.abandon(), self.own)

    async def _leave_to_agents(self) -> None:
        """Also releases the connections that were never used."""
        for own in self.own:
            if own.state is State.PREPARED:
                await own.leave_to_agent()
            elif own.state is State.TAKEN:
                await own.abandon()
