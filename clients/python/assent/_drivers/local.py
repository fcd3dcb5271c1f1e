"""Begins and ends a database's own transaction (docs/internals/promotion.md)."""
import os
import re
from abc import ABC, abstractmethod
from contextlib import closing, suppress
from typing import Any, Awaitable, Callable, Coroutine, List, NamedTuple, Optional, TypeVar

from .._generated.database_errors import Condition, Phase
from .._transport.io import Io
from ..errors import InvalidArgument, OutcomeUnknown
from .base import Driver, Status
from .database_errors import CONFLICTS, Diagnosis
from .mysql import Mysql
from .postgresql import Postgresql

T = TypeVar("T")
_FORMAT_ID = 1095978572
_RESOURCE = re.compile(r"[a-z][a-z0-9_]{0,31}")

# MySQL ignores /*M! */. MariaDB with a binary log can't recover a one-phase XA COMMIT, so there
# these write a commit marker and prepare. After a failure of XA_COMMIT, the session may hold a
# prepared transaction, which an agent commits once the session has closed.
XA_END = (
    "/*M! BEGIN NOT ATOMIC DECLARE EXIT HANDLER FOR 1044, 1046, 1104, 1142, 1143, 1146, 1290, "
    "1665, 1792 XA END {xid}; BEGIN IF @@log_bin AND @@sql_log_bin AND CONCAT(@@read_only) IN "
    "('0', 'OFF') THEN SET @assent_before = IFNULL(@assent_writes, 0), @assent_writes = (SELECT "
    "SUM(variable_value) FROM information_schema.session_status WHERE variable_name IN "
    "('HANDLER_WRITE', 'HANDLER_UPDATE', 'HANDLER_DELETE')); IF @assent_writes <> @assent_before "
    "THEN BEGIN DECLARE EXIT HANDLER FOR 1205 DO SLEEP(1); BEGIN SET STATEMENT lock_wait_timeout "
    "= 0 FOR EXECUTE IMMEDIATE CONCAT('INSERT INTO assent_names (name, gid) VALUES (''{name}'', "
    "''local ', @@server_id, ' ', CONNECTION_ID(), ' ', UNIX_TIMESTAMP(), ' ', UUID_SHORT() "
    "<< 8 >> 32, ''')'); SET @assent_writes = @assent_writes + 1; END; END; END IF; END IF; */ XA "
    "END {xid} /*M! ; END; END */")
XA_COMMIT = (
    "/*M! IF @@log_bin AND @@sql_log_bin THEN BEGIN DECLARE EXIT HANDLER FOR 1399 DO 0; BEGIN IF "
    "CONCAT(@@read_only) NOT IN ('0', 'OFF') THEN XA COMMIT {xid}; END IF; END; END; XA PREPARE "
    "{xid}; BEGIN DECLARE EXIT HANDLER FOR SQLEXCEPTION SIGNAL SQLSTATE '08007' SET MYSQL_ERRNO = "
    "1180, MESSAGE_TEXT = 'assent: the commit was interrupted, and its outcome is unknown'; BEGIN "
    "XA COMMIT {xid}; END; END; ELSE */ XA COMMIT {xid} ONE PHASE /*M! ; END IF */")


def new_local_name() -> str:
    return os.urandom(16).hex()


def is_resource(name: object) -> bool:
    return isinstance(name, str) and _RESOURCE.fullmatch(name) is not None


def xa_id(local_name: str, resource: str) -> str:
    """The arguments of the XA statements."""
    if not is_resource(resource):
        raise InvalidArgument(f"the resource is {resource!r}: pass its name in the agent's "
                              "configuration, of up to 32 lowercase letters, digits or '_'")
    return f"'{local_name}','{resource}',{_FORMAT_ID}"


def xa_commit(xid: str, local_name: str, mariadb: bool = False) -> List[str]:
    """The statements that commit a local transaction. MariaDB needs only one round trip."""
    end, commit = XA_END.format(xid=xid, name=local_name), XA_COMMIT.format(xid=xid)
    return [f"BEGIN NOT ATOMIC {end}; {commit}; END"] if mariadb else [end, commit]


def xa_rollback(xid: str, send: Callable[[str], None]) -> None:
    with suppress(Exception):  # It fails in a deadlock victim, and after a failed commit.
        send(f"XA END {xid}")
    send(f"XA ROLLBACK {xid}")


def has_given_up(error: Exception, send: Callable[[str], None]) -> bool:
    """Whether MariaDB or MySQL has rolled back a transaction without XA, and not only the failed
    statement. The later statements would then run in a new transaction."""
    found = Diagnosis(error)
    if not (found.cause in CONFLICTS or found.has(Condition.BRANCH_ROLLED_BACK)):
        return False
    try:
        send("SET TRANSACTION READ WRITE")  # It fails in a transaction.
    except Exception as refusal:
        return not Diagnosis(refusal).has(Condition.IN_TRANSACTION)
    return True


def is_interruption(error: Optional[BaseException]) -> bool:
    """Such an error of a commit looks like a refusal, but may follow XA PREPARE or XA COMMIT.
    The outcome is unknown even after XA ROLLBACK, which a crash can undo."""
    return error is not None and Diagnosis(error, Phase.COMMIT).has(Condition.COMMIT_INTERRUPTED)


def unknown_outcome(failure: Optional[BaseException]) -> OutcomeUnknown:
    return OutcomeUnknown(f"the outcome of a local transaction is not known ({failure}). No "
                          "coordinator has seen it: check the data before you repeat the work")


class Ends(NamedTuple):
    """A framework's own calls that end a transaction which it has begun."""

    commit: Callable[[], Any]
    rollback: Callable[[], Any]


class LocalTransaction(ABC):
    """The methods raise the driver's errors."""

    name = ""  # AppHeld.local_name
    implicit = False  # The driver sends BEGIN before the application's first statement.
    precedes_own = False  # It also does so before Assent's own statements.

    def __init__(self, io: Io, driver: Driver) -> None:
        self._io = io
        self._driver = driver

    @abstractmethod
    async def begin(self) -> None: ...

    def due_begin(self) -> List[str]:
        """The BEGIN that the driver has yet to send, if Assent's statements would not cause it."""
        return []

    async def end_work(self) -> None:
        """Precedes commit(). After an error, nothing was committed."""

    @abstractmethod
    async def commit(self) -> bool:
        """False: the database has rolled back instead."""

    @abstractmethod
    async def rollback(self) -> None: ...

    async def settle(self) -> None:
        """Notifies the driver that SQL text has ended its transaction."""

    def outside(self, step: Coroutine[Any, Any, T]) -> Awaitable[T]:
        """The statements of the step do not begin a transaction."""
        return step


class _Xa(LocalTransaction):
    """A plain transaction could not be prepared."""

    def __init__(self, io: Io, driver: Driver, resource: str, name: str) -> None:
        super().__init__(io, driver)
        self.name = name or new_local_name()
        self._xid = xa_id(self.name, resource)

    async def begin(self) -> None:
        await self._driver.run(self._io, f"XA START {self._xid}")

    async def end_work(self) -> None:
        await self._driver.run(self._io, XA_END.format(xid=self._xid, name=self.name))

    async def commit(self) -> bool:
        await self._driver.run(self._io, XA_COMMIT.format(xid=self._xid))
        return True

    async def rollback(self) -> None:
        with suppress(Exception):  # It fails in a deadlock victim.
            await self._driver.run(self._io, f"XA END {self._xid}")
        await self._driver.run(self._io, f"XA ROLLBACK {self._xid}")


class Unpreparable(LocalTransaction):
    """A framework has begun it on MariaDB or MySQL, without XA START."""

    def __init__(self, io: Io, driver: Driver, ends: Ends) -> None:
        super().__init__(io, driver)
        self._ends = ends

    async def begin(self) -> None:
        pass

    async def commit(self) -> bool:
        await self._io.outside(self._ends.commit)
        return True

    async def rollback(self) -> None:
        await self._io.outside(self._ends.rollback)


class _Plain(LocalTransaction):
    _driver: Postgresql

    def __init__(self, io: Io, driver: Postgresql, ends: Optional[Ends]) -> None:
        super().__init__(io, driver)
        self.implicit = driver.begins_implicitly()
        self.precedes_own = self.implicit and not driver.sends_directly
        self._ends = ends

    def due_begin(self) -> List[str]:
        if not self.implicit or self._would_begin() or self._driver.status() is not Status.IDLE:
            return []
        return [f"BEGIN {self._driver.configured_modes()}".rstrip()]

    async def begin(self) -> None:
        if not self.implicit and self._driver.status() is Status.IDLE:
            await self._driver.run(self._io, f"BEGIN {self._driver.modes}".rstrip())

    async def commit(self) -> bool:
        if self._ends is None:
            return await self._driver.end(self._io, commit=True)
        await self._io.outside(self._ends.commit)
        return True

    async def rollback(self) -> None:
        if self._ends is None:
            await self._driver.end(self._io, commit=False)
        else:
            await self._io.outside(self._ends.rollback)

    async def settle(self) -> None:
        if self.precedes_own or self.implicit and self._driver.status() is not Status.IDLE:
            await self._driver.forget_transaction(self._io)

    def outside(self, step: Coroutine[Any, Any, T]) -> Awaitable[T]:
        return self._in_autocommit(step) if self._would_begin() else step

    def _would_begin(self) -> bool:
        """Whether the driver would send BEGIN before a statement of Assent on an idle session."""
        return self.precedes_own and not self._driver.assumes_transaction()

    async def _in_autocommit(self, step: Coroutine[Any, Any, T]) -> T:
        with closing(step):  # It may not start.
            await self.settle()
            await self._driver.set_autocommit(self._io, True)
            try:
                return await step
            finally:
                if not self._driver.closed():
                    await self._driver.set_autocommit(self._io, False)


def supports_local(driver: Driver) -> bool:
    return isinstance(driver, (Mysql, Postgresql))


def local_transaction(io: Io, driver: Driver, resource: str, ends: Optional[Ends],
                      local_name: str = "") -> LocalTransaction:
    if isinstance(driver, Postgresql):
        return _Plain(io, driver, ends)
    if isinstance(driver, Mysql):
        return _Xa(io, driver, resource, local_name)
    raise InvalidArgument("a local transaction needs a connection of a supported driver, not an "
                          "assent.Session")
