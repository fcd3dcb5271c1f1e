"""The driver interface of a branch."""
import enum
from abc import ABC, abstractmethod
from contextlib import closing
from typing import Any, Callable, NamedTuple, Optional, Sequence

from .._transport.io import Io
from ..errors import InvalidArgument
from . import screening
from .exemption import exempt
from .loan import Loan
from .session_state import state_of

IN_TRANSACTION = "the connection is already in a transaction: commit it or roll it back first"


class Status(enum.Enum):
    """The transaction status of a connection."""

    UNKNOWN = enum.auto()
    IDLE = enum.auto()
    OPEN = enum.auto()
    FAILED = enum.auto()


class Prepared(NamedTuple):
    """The results of PostgreSQL's `prepare`. NULL is ""."""

    told: str  # Of its first statement.
    position: str
    warned: bool  # The server sent a notice, or the driver can't detect notices.


def begin_modes(isolation: Optional[str], read_only: Optional[bool],
                deferrable: Optional[bool]) -> str:
    """The arguments of PostgreSQL's BEGIN. None keeps the session's default."""
    modes = [f"ISOLATION LEVEL {isolation.replace('_', ' ').upper()}"] if isolation else []
    if read_only is not None:
        modes.append("READ ONLY" if read_only else "READ WRITE")
    if deferrable is not None:
        modes.append("DEFERRABLE" if deferrable else "NOT DEFERRABLE")
    return " ".join(modes)


def first_field(row: Any) -> Any:
    return next(iter(row.values())) if isinstance(row, dict) else row[0]


class Driver(ABC):
    """Adapts one connection for one branch."""

    package = ""  # The module of the driver, if Assent can intercept its calls.
    asynchronous = False
    placeholder = "%s"  # A format for the number of a parameter, which counts from 1.
    multi_statement = False  # execute() accepts several statements in one string.
    compound = False  # It reads all results of a compound statement of MariaDB.
    interruptible = False  # terminate() is safe while a call is running.
    commit_guard = False  # The database itself has to refuse COMMIT.
    votes = True  # Its session may be marked, and then vote for its own branches.
    tells = False  # It implements tell() and prepare(), and not read_position().
    pauses = False  # run_paused() lets other branches work in the same thread.
    lazy = False  # No first use can bypass the hooks, so the branch may wait for it.
    managed = False  # It was enlisted by a framework integration.
    loan: Optional[Loan] = None  # Set by an owner that lets a join finish the branch.
    on_begun: Optional[Callable[[], None]] = None  # Called when a lazy branch has begun.

    def __init__(self, connection: Any) -> None:
        self.connection = connection
        self.session = state_of(connection)
        self.modes = ""  # See begin_modes().

    @abstractmethod
    async def take(self, io: Io) -> Optional[int]:
        """Readies the connection for a branch. Returns its ID on the server, unless it is lost."""

    async def hold(self, io: Io) -> None:
        """The first part of take(). It sends nothing."""

    async def identify(self, io: Io) -> Optional[int]:
        """The second part of take(). It may run inside a transaction."""
        raise NotImplementedError

    def known_id(self) -> Optional[int]:
        """The result of identify(), if that would send nothing."""
        return None

    def status(self) -> Status:
        return Status.UNKNOWN

    @abstractmethod
    def execute(self, sql: str) -> Any:
        """Runs a statement. A coroutine function if the driver is asynchronous."""

    def execute_with(self, sql: str, parameters: Sequence[Any]) -> Any:
        """Like execute(), with parameters. It discards the result."""
        with closing(self.connection.cursor()) as cursor:
            cursor.execute(sql, parameters)

    @abstractmethod
    def terminate(self) -> None:
        """Closes the connection without resetting the session."""

    async def run(self, io: Io, sql: str) -> Any:
        return await self._call(io, self.execute, sql)

    async def run_guarded(self, io: Io, sql: str, parameters: Sequence[Any]) -> None:
        """Runs a statement on behalf of the application, so it passes the connection's guard."""
        await self._dispatch(io, self.execute_with, sql, parameters)

    async def _call(self, io: Io, method: Callable[..., Any], *arguments: Any) -> Any:
        with exempt(self.connection):
            return await self._dispatch(io, method, *arguments)

    async def _dispatch(self, io: Io, method: Callable[..., Any], *arguments: Any) -> Any:
        if io.blocks and not self.asynchronous:
            return method(*arguments)
        call = (io.outside if self.asynchronous else io.unqueued)(method, *arguments)
        # A cancelled call would continue in its thread, concurrently with the rollback.
        return await (call if self.asynchronous else io.shielded(call))

    async def run_paused(self, io: Io, sql: str) -> None:
        """Runs a statement without a result, in a step of Io.together."""
        await self.run(io, sql)

    async def tell(self, io: Io, statements: Sequence[str], before: Sequence[str] = ()) -> str:
        """Runs `before` and the statements as one text. Returns the first field of the first of
        the statements; "" for NULL."""
        raise NotImplementedError

    async def prepare(self, io: Io, statements: Sequence[str], position: str,
                      before: Sequence[str]) -> Prepared:
        """Like tell(). The text ends with `position`, unless that is empty."""
        raise NotImplementedError

    def reads_positions(self) -> bool:
        """AppHeld.positions."""
        return False

    async def read_position(self, io: Io, sql: str) -> str:
        """Returns the statement's value; "" for NULL."""
        raise NotImplementedError

    async def run_before_branch(self, io: Io, sql: str) -> None:
        """Leaves no transaction open."""
        await self.run(io, sql)

    async def close(self, io: Io) -> None:
        self.terminate()

    async def give_back(self, io: Io) -> None:
        """Reverses take(). Raises if the connection is not clean."""

    def cancel(self) -> None:
        """Asks the server to cancel the running statement, if the driver can."""

    def before_statement(self, cursor: Any, sql: str) -> None:
        """Called before each statement of the application."""

    async def before_prepare(self, io: Io) -> None:
        """Raises if the driver knows that the work can't be kept."""

    def closed(self) -> bool:
        return False

    def streaming(self) -> bool:
        """Whether a partly read result would make the next statement wait forever."""
        return False

    def recycled(self) -> bool:
        """Whether a pool has revoked the handle that was enlisted."""
        return False

    def dialect(self, sql: str) -> screening.Dialect:
        return screening.POSTGRESQL

    def text(self, query: Any) -> str:
        if type(query) is str:
            return query
        if isinstance(query, (bytes, bytearray)):
            return query.decode("latin-1")
        return str(query.as_string(self.connection) if hasattr(query, "as_string") else query)

    def require_idle(self, idle: bool) -> None:
        if self.closed():
            raise InvalidArgument("the connection is closed: open a new one")
        if not idle:
            raise InvalidArgument(IN_TRANSACTION)
