"""psycopg2, psycopg 3 and asyncpg."""
import itertools
import re
import sys
from abc import abstractmethod
from contextlib import suppress
from typing import Any, List, Optional, Sequence, Tuple, Type

from .._transport.io import Io, finish
from .._values import private
from ..errors import InvalidArgument
from ..outcome import BranchCause
from . import libpq, screening
from .base import Driver, Prepared, Status, begin_modes, first_field
from .database_errors import Diagnosis
from .exemption import exempt
from .notices import AsyncpgNotices, Notices, Psycopg2Notices, PsycopgNotices

_IDLE, _ACTIVE = 0, 1  # PGTransactionStatusType
_STATUSES = {_IDLE: Status.IDLE, 2: Status.OPEN, 3: Status.FAILED}
_PSYCOPG2_READY = 1
_BACKEND_PID = "SELECT pg_backend_pid()::text"
_LOCKS_ROWS = re.compile(r"\bFOR\s+(?:NO\s+)?(?:KEY\s+)?(?:UPDATE|SHARE)\b", re.I)
_PSYCOPG2_LEVELS = {1: "read committed", 2: "repeatable read", 3: "serializable",
                    4: "read uncommitted"}
_SHOW_TOLD = "SHOW assent.told"
_serials = itertools.count()


def _dialect(standard_conforming_strings: str) -> screening.Dialect:
    return (screening.POSTGRESQL_BACKSLASHES if standard_conforming_strings == "off" else
            screening.POSTGRESQL)


def _storing_first_field(statements: Sequence[str], before: Sequence[str]) -> Tuple[str, str]:
    """For drivers that drop the first result of a text: stores it in a setting, which outlasts
    PREPARE. Returns the text, and a prefix that distinguishes this value from earlier ones."""
    prefix = f"{next(_serials)}:"
    storing = (f"SELECT set_config('assent.told', concat('{prefix}', told), false), t.* "
               f"FROM ({statements[0]}) t(told)")
    return "; ".join([*before, storing, *statements[1:]]), prefix


def _appending_to_stored(query: str) -> str:
    """A statement that adds a line break and the query's value to that setting."""
    return ("SELECT set_config('assent.told', "
            f"concat(current_setting('assent.told'), chr(10), ({query})), false)")


def _stored(value: Any, prefix: str) -> str:
    return value[len(prefix):] if isinstance(value, str) and value.startswith(prefix) else ""


class Postgresql(Driver):
    multi_statement = tells = True
    sends_directly = False  # run() bypasses the driver's implicit BEGIN.
    _notices: Type[Notices]

    def reads_positions(self) -> bool:
        return self._notices(self.connection).visible()

    async def prepare(self, io: Io, statements: Sequence[str], position: str,
                      before: Sequence[str]) -> Prepared:
        notices = self._notices(self.connection)
        with notices.watch():
            if position:
                told, value = await self._tell_with_position(io, statements, position, before)
            else:
                told, value = await self.tell(io, statements, before), ""
        return Prepared(told, value, warned=notices.possible)

    async def _tell_with_position(self, io: Io, statements: Sequence[str], position: str,
                                  before: Sequence[str]) -> Tuple[str, str]:
        both = await self.tell(io, [*statements, _appending_to_stored(position)], before)
        told, _, value = both.partition("\n")
        return told, value

    @abstractmethod
    def _announced_id(self) -> int:
        """The process ID in the login message, which a pooler invents."""

    def known_id(self) -> Optional[int]:
        known = not self.closed() and self.session.handshake == self._announced_id()
        return self.session.backend_pid if known else None

    async def identify(self, io: Io) -> Optional[int]:
        session, announced = self.session, self._announced_id()
        if session.handshake != announced:
            try:
                session.backend_pid = await self._query_pid(io)
            except Exception as error:
                if self.closed() or Diagnosis(error).cause is BranchCause.CONNECTION_LOST:
                    return None  # The branch fails to begin, with a transient error.
                raise
            session.handshake = announced
        return session.backend_pid

    async def _query_pid(self, io: Io) -> int:
        return int(await self.tell(io, [_BACKEND_PID]))

    def begins_implicitly(self) -> bool:
        """Whether the driver sends BEGIN before a statement that is outside a transaction."""
        return False

    def configured_modes(self) -> str:
        """The arguments of the driver's own BEGIN."""
        return ""

    def assumes_transaction(self) -> bool:
        """Whether the driver has missed the end of its transaction, and so sends no BEGIN."""
        return False

    async def set_autocommit(self, io: Io, value: bool) -> None:
        """For a driver that can begin implicitly."""

    async def forget_transaction(self, io: Io) -> None:
        """After a transaction that began implicitly was ended by SQL text."""

    @abstractmethod
    async def end(self, io: Io, commit: bool) -> bool:
        """Ends the transaction. False: the driver reports that the server rolled back."""


class _Libpq(Postgresql):
    """The driver is in autocommit mode during the branch, so that it sends no BEGIN itself."""

    def __init__(self, connection: Any) -> None:
        super().__init__(connection)
        self._named_cursors: List[Any] = []

    async def set_autocommit(self, io: Io, value: bool) -> None:
        self.connection.autocommit = value

    def begins_implicitly(self) -> bool:
        return not self.connection.autocommit

    def status(self) -> Status:
        if self.closed():
            return Status.UNKNOWN
        return _STATUSES.get(self.connection.info.transaction_status, Status.UNKNOWN)

    async def end(self, io: Io, commit: bool) -> bool:
        if self.connection.autocommit:
            await self.run(io, "COMMIT" if commit else "ROLLBACK")
        else:
            await self._call(io, self.connection.commit if commit else self.connection.rollback)
        return commit

    async def forget_transaction(self, io: Io) -> None:
        await self.end(io, commit=False)  # It sends nothing if there is none.

    def _announced_id(self) -> int:
        return int(self.connection.info.backend_pid)

    async def hold(self, io: Io) -> None:
        self.require_idle(self.connection.info.transaction_status == _IDLE)
        self.modes = self.configured_modes()
        self._autocommit = self.connection.autocommit
        await self.set_autocommit(io, True)

    async def take(self, io: Io) -> Optional[int]:
        await self.hold(io)
        try:
            return await self.identify(io)
        except BaseException:
            with suppress(Exception), exempt(self.connection):
                await self.give_back(io)
            raise

    async def before_prepare(self, io: Io) -> None:
        # PREPARE refuses a cursor WITH HOLD, and a later CLOSE would fail the next transaction.
        while self._named_cursors:
            with exempt(self.connection):
                await io.outside(self._named_cursors.pop().close)

    async def give_back(self, io: Io) -> None:
        self.require_idle(self.connection.info.transaction_status == _IDLE)
        await self.set_autocommit(io, self._autocommit)

    def cancel(self) -> None:
        self.connection.cancel()

    def closed(self) -> bool:
        return bool(self.connection.closed)

    def dialect(self, sql: str) -> screening.Dialect:
        return _dialect("" if self.closed() else
                        self.connection.info.parameter_status("standard_conforming_strings"))


class Psycopg2(_Libpq):
    package = "psycopg2"
    _notices = Psycopg2Notices

    def __init__(self, connection: Any) -> None:
        super().__init__(connection)
        self.modes = self.configured_modes()  # A framework's member never calls hold().

    def configured_modes(self) -> str:
        return begin_modes(_PSYCOPG2_LEVELS.get(self.connection.isolation_level),
                           self.connection.readonly, self.connection.deferrable)

    def execute(self, sql: str) -> None:
        with self.connection.cursor() as cursor:
            cursor.execute(sql)

    def _fetch(self, sql: str) -> Any:
        with self.connection.cursor() as cursor:
            cursor.execute(sql)
            return first_field(cursor.fetchone())

    async def tell(self, io: Io, statements: Sequence[str], before: Sequence[str] = ()) -> str:
        if len(statements) == 1 and not before:
            return _stored(await self._call(io, self._fetch, statements[0]), "")
        sql, prefix = _storing_first_field(statements, before)
        return _stored(await self._call(io, self._fetch, f"{sql}; {_SHOW_TOLD}"), prefix)

    async def _query_pid(self, io: Io) -> int:
        idle = self.status() is Status.IDLE
        pid = int(await self._call(io, self._fetch, _BACKEND_PID))
        if idle:
            with exempt(self.connection):
                self.connection.commit()  # See give_back.
        return pid

    def assumes_transaction(self) -> bool:
        return self.connection.status != _PSYCOPG2_READY and self.status() is Status.IDLE

    async def forget_transaction(self, io: Io) -> None:
        if self.assumes_transaction():
            await self.run(io, "BEGIN")  # Otherwise the server would log a warning.
        await super().forget_transaction(io)

    async def run_before_branch(self, io: Io, sql: str) -> None:
        await self.run(io, sql)
        with exempt(self.connection):
            self.connection.commit()  # See give_back.

    def before_statement(self, cursor: Any, sql: str) -> None:
        # Autocommit mode allows only cursors WITH HOLD, and those can't lock rows. Outside that
        # mode the driver sends a second BEGIN, which costs a warning in the server's log.
        if cursor.name:
            if self.connection.autocommit and _LOCKS_ROWS.search(sql):
                self.connection.autocommit = False
            cursor.withhold = self.connection.autocommit
            self._named_cursors.append(cursor)

    async def before_prepare(self, io: Io) -> None:
        if self.configured_modes() != self.modes:
            raise InvalidArgument(f"its mode was changed to '{self.configured_modes()}' during "
                                  "the transaction: set it before the connection is enlisted")
        await super().before_prepare(io)

    async def give_back(self, io: Io) -> None:
        # Inside `with connection:` the driver believes that it has a transaction of its own.
        # Otherwise this sends nothing.
        self.connection.rollback()
        await super().give_back(io)

    def terminate(self) -> None:
        self.connection.close()


class _Psycopg(_Libpq):
    """Its execute() returns a PGresult for each statement."""

    package = "psycopg"
    _notices = PsycopgNotices

    def configured_modes(self) -> str:
        level = self.connection.isolation_level
        return begin_modes(level and level.name, self.connection.read_only,
                           self.connection.deferrable)

    def _announced_id(self) -> int:
        return int(self.connection.pgconn.backend_pid)

    def status(self) -> Status:
        return _STATUSES.get(self.connection.pgconn.transaction_status, Status.UNKNOWN)

    async def tell(self, io: Io, statements: Sequence[str], before: Sequence[str] = ()) -> str:
        results = await self.run(io, "; ".join([*before, *statements]))
        return _value(results[len(before)])

    async def _tell_with_position(self, io: Io, statements: Sequence[str], position: str,
                                  before: Sequence[str]) -> Tuple[str, str]:
        results = await self.run(io, "; ".join([*before, *statements, position]))
        return _value(results[len(before)]), _value(results[-1])

    def before_statement(self, cursor: Any, sql: str) -> None:
        if getattr(cursor, "withhold", False):  # Django asks for it in autocommit mode.
            private.PSYCOPG_WITH_HOLD.set(cursor, False)
            self._named_cursors.append(cursor)

    def text(self, query: Any) -> str:
        if hasattr(query, "interpolations"):  # A template string.
            return str(sys.modules["psycopg.sql"].as_string(query, self.connection))
        return super().text(query)

    def streaming(self) -> bool:
        pgconn = self.connection.pgconn
        return pgconn.transaction_status == _ACTIVE and not pgconn.pipeline_status

    def terminate(self) -> None:
        self.connection.pgconn.finish()


def _value(result: Any) -> str:
    return bytes(result.get_value(0, 0) or b"").decode()


def _results(cursor: Any) -> List[Any]:
    results = [cursor.pgresult]
    while cursor.nextset():
        results.append(cursor.pgresult)
    return results


class Psycopg(_Psycopg):
    pauses = sends_directly = True

    def execute(self, sql: str) -> List[Any]:
        return _results(self.connection.execute(sql, prepare=False))

    async def run(self, io: Io, sql: str) -> Any:
        pgconn = self.connection.pgconn
        # The driver has to see a rollback, at which it discards its prepared statements.
        if pgconn.pipeline_status or (sql.startswith("ROLLBACK") and
                                      pgconn.transaction_status != _IDLE):
            return await super().run(io, sql)
        if io.blocks:
            return await libpq.exchange(self.connection, sql)
        return await self._dispatch(io, lambda: finish(libpq.exchange(self.connection, sql)))


class AsyncPsycopg(_Psycopg):
    asynchronous = True

    async def set_autocommit(self, io: Io, value: bool) -> None:
        await io.outside(self.connection.set_autocommit, value)

    async def execute(self, sql: str) -> List[Any]:
        return _results(await self.connection.execute(sql, prepare=False))

    async def execute_with(self, sql: str, parameters: Sequence[Any]) -> None:
        await self.connection.execute(sql, parameters)


class Asyncpg(Postgresql):
    package = "asyncpg"
    asynchronous = interruptible = True
    placeholder = "${}"
    _notices = AsyncpgNotices

    def __init__(self, connection: Any) -> None:
        super().__init__(private.ASYNCPG_PROXIED.find(connection, connection))
        if self.connection is None:
            raise InvalidArgument("the connection has been released to its pool: acquire one")
        self._releases = private.ASYNCPG_RELEASES.get(self.connection)

    async def take(self, io: Io) -> Optional[int]:
        self.require_idle(not self.closed() and not self.connection.is_in_transaction())
        pid = await self.identify(io)
        if self.closed():
            return None
        await self.hold(io)
        return pid

    async def hold(self, io: Io) -> None:
        self.require_idle(not self.closed() and not self.connection.is_in_transaction())
        # With an outer transaction registered, transaction() uses savepoints and cursors work.
        private.ASYNCPG_TRANSACTION.set(self.connection, self.connection.transaction())

    def _announced_id(self) -> int:
        return int(self.connection.get_server_pid())

    def status(self) -> Status:
        if self.closed():
            return Status.UNKNOWN
        return Status.OPEN if self.connection.is_in_transaction() else Status.IDLE

    async def end(self, io: Io, commit: bool) -> bool:
        with exempt(self.connection):
            tag: str = await self.connection.execute("COMMIT" if commit else "ROLLBACK")
        return tag == "COMMIT"

    async def _query_pid(self, io: Io) -> int:
        received = bytearray()

        async def receive(data: bytes) -> None:
            received.extend(data)

        async def copy() -> None:  # fetchval() prepares a statement, which a pooler may lose.
            await self.connection.copy_from_query(_BACKEND_PID, output=receive)

        try:
            await self._call(io, copy)
        except Exception as error:
            # After the server's final error, COPY leaves the connection open, but permanently busy.
            if Diagnosis(error).cause is BranchCause.CONNECTION_LOST:
                self.terminate()
            raise
        return int(received)

    async def execute(self, sql: str) -> None:
        await self.connection.execute(sql)

    async def execute_with(self, sql: str, parameters: Sequence[Any]) -> None:
        await self.connection.execute(sql, *parameters)

    async def tell(self, io: Io, statements: Sequence[str], before: Sequence[str] = ()) -> str:
        # Only prepared statements return rows, and one for each gid would flush the driver's cache.
        sql, prefix = _storing_first_field(statements, before)
        await self.run(io, sql)
        try:
            with exempt(self.connection):
                return _stored(await self.connection.fetchval(_SHOW_TOLD), prefix)
        except Exception:
            if len(statements) == 1 or self.connection.is_in_transaction():
                raise
            return ""  # After PREPARE, a pooler may have switched to another session.

    async def give_back(self, io: Io) -> None:
        private.ASYNCPG_TRANSACTION.set(self.connection, None)
        self.require_idle(not self.connection.is_in_transaction())

    def terminate(self) -> None:
        self.connection.terminate()

    def closed(self) -> bool:
        return bool(self.connection.is_closed())

    def recycled(self) -> bool:
        return bool(private.ASYNCPG_RELEASES.get(self.connection) != self._releases)

    def dialect(self, sql: str) -> screening.Dialect:
        settings = None if self.closed() else self.connection.get_settings()
        return _dialect(getattr(settings, "standard_conforming_strings", ""))
