"""Shares one enlisted connection among the SQLAlchemy Connections of a transaction. Separate
connections would not see each other's changes, and would wait for each other's locks."""
import asyncio
import itertools
import threading
import weakref
from contextlib import contextmanager, nullcontext, suppress
from contextvars import ContextVar
from typing import Any, Dict, Iterator, Optional, Set

from sqlalchemy import util

from ..._branch import threads
from ..._branch.guard import guard_of, late_work
from ..._drivers import screening
from ..._drivers.base import Driver, begin_modes
from ..._drivers.detection import driver_of
from ..._drivers.loan import Loan
from ..._transaction.unit import Unit
from ..._transport.io import AsyncIo, finish
from ..._values import private

_await = getattr(util, "await_", None) or util.await_only
_savepoint_numbers = itertools.count()
_reported = ContextVar("assent_reported", default=False)
_POOL_ATTRIBUTES = ("info", "record_info", "is_valid", "is_detached")


@contextmanager
def reported() -> Iterator[None]:
    """The statements in this block are known to their lease already."""
    token = _reported.set(True)
    try:
        yield
    finally:
        _reported.reset(token)


class Checkout:
    """A pooled connection that the unit holds until it ends."""

    def __init__(self, unit: Unit, resource: str, engine: Any, pooled: Any) -> None:
        self.unit = unit
        self.resource = resource
        self.engine = engine
        self.pooled = pooled
        self.raw = pooled.driver_connection
        self.enlisted = False
        self.invalid = False
        self.loan: Optional[Loan] = None  # Set before it is enlisted.
        self.characteristics: Dict[str, Any] = {}  # Such as isolation_level.
        self.statements = 0
        self.writes = 0
        self.writers: Dict["Lease", Optional[threads.Job]] = {}  # Of uncommitted changes.
        self.exposed: Set["Lease"] = set()  # The application has their cursor or driver connection.
        self.leases: "weakref.WeakSet[Lease]" = weakref.WeakSet()  # Those that are not closed.
        self._lock: Any = asyncio.Lock() if engine.dialect.is_async else threading.Lock()
        # Held during a statement. SQLAlchemy's asynchronous adapters have their own mutex.
        self.busy: Any = nullcontext() if engine.dialect.is_async else threading.RLock()
        self._adapter_state: Dict[str, Any] = {}

    def driver(self) -> Driver:
        driver = driver_of(self.raw)
        driver.lazy = False  # A passed Session may have a transaction, which must be refused.
        if self.engine.dialect.driver == "asyncpg":  # SQLAlchemy's adapter keeps the modes.
            adapter = self.pooled.dbapi_connection
            level = self._adapter_state["isolation_level"] = adapter.isolation_level
            driver.modes = begin_modes(None if level == "autocommit" else level,
                                       adapter.readonly or None, adapter.deferrable or None)
            adapter.isolation_level = "autocommit"
        return driver

    def enlist(self) -> None:
        """Called before each statement, when the application has chosen its isolation level."""
        if self.unit.sealed:
            raise late_work(self.resource)
        if self.enlisted:
            return
        if not self.engine.dialect.is_async:
            with self._lock:
                self._enlist_from_thread()
        elif isinstance(self.unit.shared.io, AsyncIo):
            _await(self._enlist_from_task())
        else:
            raise self.unit.refuse(f"{self.resource}: an AsyncEngine needs assent.AsyncClient")

    async def _enlist_once(self) -> None:
        if not self.enlisted:
            with self.unit.working():
                driver = self.driver()
                driver.managed, driver.loan = True, self.loan
                await self.unit.enlist(self.resource, driver)
            self.enlisted = True

    async def _enlist_from_task(self) -> None:
        async with self._lock:
            await self._enlist_once()

    def _enlist_from_thread(self) -> None:
        owner = self.unit.owner
        if not (isinstance(self.unit.shared.io, AsyncIo) and isinstance(owner, asyncio.Task)):
            finish(self._enlist_once())
        elif private.running_loop() is owner.get_loop():
            raise self.unit.refuse(f"{self.resource}: a blocking Engine was used in the event "
                                   "loop: use an AsyncEngine, or asyncio.to_thread")
        else:
            asyncio.run_coroutine_threadsafe(self._enlist_once(), owner.get_loop()).result()

    def may_write(self, sql: str) -> bool:
        return not sql or screening.may_write(sql, self.engine.dialect.name == "postgresql")

    def on_driver_statement(self, sql: str) -> None:
        """A statement that bypasses SQLAlchemy may belong to any of the exposed leases."""
        if not _reported.get():
            for lease in list(self.exposed) or [Lease(self, savepoints=False)]:
                lease.count(self.may_write(sql))

    @reported()
    def execute(self, sql: str) -> None:
        cursor = self.pooled.cursor()
        try:
            cursor.execute(sql)
        finally:
            cursor.close()

    def restore(self) -> bool:
        """Returns whether the connection can be used again."""
        for name, value in self._adapter_state.items():
            setattr(self.pooled.dbapi_connection, name, value)
        return not (self.invalid or self.unit.discarded(self.raw))

    def _may_lack_cleanup(self) -> bool:
        """Whether a statement was refused, or will be, because the transaction has failed. It may
        be the one that restores a setting or frees a lock of the session."""
        return bool(self.leases and not self.unit.kept) or any(
            guard.refused for guard in self.unit.guards if guard.driver.connection is self.raw)

    def release(self) -> None:
        with self.busy:
            if self.restore() and not self._may_lack_cleanup():
                self.pooled.close()
            else:
                self.pooled.invalidate()


class Lease:
    """Stands in for the pooled connection in one Connection. commit() accepts the work so far into
    the global transaction. rollback() returns to the last commit(), or else prevents the global
    commit."""

    def __init__(self, checkout: Checkout, savepoints: bool) -> None:
        self.checkout = checkout
        self._use_savepoints = savepoints
        self._savepoint: Optional[str] = None
        self._statements = 0  # Equals the checkout's count unless other leases have run some.
        self._own_writes = 0
        self._nested: Dict[str, int] = {}  # The writes of other leases, at each begin_nested().

    def __getattr__(self, name: str) -> Any:
        if name == private.ALCHEMY_CLOSE.name:
            return lambda **_: self.close()
        value = getattr(self.checkout.pooled, name)
        # SQLAlchemy itself needs the driver's connection before the branch begins, to set modes.
        if name not in _POOL_ATTRIBUTES and not private.caller_is_in(("sqlalchemy.", "assent.")):
            if not (self in self.checkout.exposed or self.checkout.unit.sealed):
                self.expose()
        return value

    def expose(self) -> None:
        """Called before the application can run statements without SQLAlchemy."""
        self.checkout.enlist()
        guard = guard_of(self.checkout.raw)
        if guard is not None and not _reported.get():
            self._set_savepoint()
            self.checkout.exposed.add(self)
            guard.observer = self.checkout.on_driver_statement

    @property
    def uncommitted(self) -> bool:
        return self in self.checkout.writers

    def cursor(self, *args: Any, **kwargs: Any) -> Any:
        self.expose()
        return self.checkout.pooled.cursor(*args, **kwargs)

    def before_statement(self, sql: str) -> None:
        if sql.lstrip()[:4].upper() != "SET ":  # SET TRANSACTION fails after a savepoint.
            self._set_savepoint()
        self.count(self.checkout.may_write(sql))
        command, _, name = sql.rpartition(" ")
        foreign_writes = self.checkout.writes - self._own_writes
        if command == "SAVEPOINT":
            self._nested[name] = foreign_writes
        elif command == "ROLLBACK TO SAVEPOINT" and self._nested.get(name, 0) != foreign_writes:
            self._fail("the rollback of begin_nested() would undo the work of another session")

    def _set_savepoint(self) -> None:
        if self._use_savepoints and self._savepoint is None and not self.uncommitted:
            self._savepoint = f"assent_{next(_savepoint_numbers)}"
            self._statements = self.checkout.statements
            self.count(write=False)
            self.checkout.execute(f"SAVEPOINT {self._savepoint}")

    def count(self, write: bool) -> None:
        self._statements += 1
        self.checkout.statements += 1
        self._own_writes += write
        self.checkout.writes += write
        if write:
            self.checkout.writers[self] = threads.job()

    def _end_savepoint(self, *commands: str) -> bool:
        """False if there is no savepoint that covers only this lease's statements."""
        savepoint, self._savepoint = self._savepoint, None
        with self.checkout.busy if not self.checkout.unit.sealed else nullcontext():
            if savepoint is None or self._statements != self.checkout.statements:
                return False
            for command in commands if not self.checkout.unit.sealed else ():
                if self._statements != self.checkout.statements:
                    break  # RELEASE would destroy a savepoint that another task has just set.
                self.checkout.execute(f"{command} SAVEPOINT {savepoint}")
        return True

    def commit(self) -> None:
        self.checkout.writers.pop(self, None)
        self._end_savepoint("RELEASE")

    def rollback(self) -> None:
        uncommitted = self.uncommitted
        self.checkout.writers.pop(self, None)
        # The guard records a failure. Raising it would hide the error that caused the rollback.
        with suppress(Exception):
            if not self._end_savepoint("ROLLBACK TO", "RELEASE") and uncommitted:
                self._fail("rollback() can't undo only this session's changes: use begin_nested()")

    def close(self) -> None:
        self.checkout.leases.discard(self)
        self.checkout.exposed.discard(self)
        if self.uncommitted:
            self._fail("a session or connection was closed with uncommitted changes: call commit() "
                       "or rollback() first, or close it after the transaction")

    def invalidate(self, *_args: Any, **_kwargs: Any) -> None:
        self.checkout.invalid = True
        self._fail("its connection was invalidated")

    def _fail(self, why: str) -> None:
        checkout = self.checkout
        guard = guard_of(checkout.raw)
        if guard is not None and guard.failure is not None:
            checkout.unit.fail(guard.failure)
        checkout.unit.refuse(f"{checkout.resource}: {why}")


def lease_of(connection: Any) -> Optional[Lease]:
    pooled = private.ALCHEMY_POOLED.get(connection)
    return pooled if isinstance(pooled, Lease) else None
