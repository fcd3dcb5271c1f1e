"""PyMySQL, mysqlclient, mysql-connector and aiomysql. The server applies the session's isolation
level to an XA branch, and refuses XA START inside a transaction."""
import functools
import sys
from contextlib import suppress
from operator import attrgetter
from typing import Any

from .._core import screening
from .._core.guard import Guard
from .._core.io import Io
from .base import Driver
from .hooks import Hooks, exempt

_FETCHES = "fetchone fetchmany fetchall"


class Mysql(Driver):
    """PyMySQL, and the base class of the others."""

    def __init__(self, connection: Any, package: str) -> None:
        super().__init__(connection)
        _hook(package)

    async def take(self, io: Io) -> int:
        # The driver's own ID may be that of a proxy.
        row, = await self.run(io, "SELECT CONNECTION_ID() + 0")
        return int(next(iter(row.values())) if isinstance(row, dict) else row[0])

    def execute(self, sql: str) -> Any:
        cursor = self.connection.cursor()
        try:
            cursor.execute(sql)
            return list(cursor.fetchall()) if cursor.description else None
        finally:
            cursor.close()

    def terminate(self) -> None:
        with suppress(Exception):  # Both drivers raise if it is closed already.
            self.connection.close()
        # The owner or its pool will close it again, which must not fail.
        if hasattr(self.connection, "_closed"):
            self.connection._closed = False
        elif not self.asynchronous:
            self.connection.close = lambda: None

    def closed(self) -> bool:
        return not getattr(self.connection, "open", not getattr(self.connection, "closed", False))

    def dialect(self) -> screening.Dialect:
        return screening.MYSQL


class Mysqlclient(Mysql):
    async def take(self, io: Io) -> int:
        connection_id = await super().take(io)
        # After ping(True) the C library reconnects silently. Only ping(False) turns that off.
        with exempt(self.connection):
            await io.shielded(io.outside(self.connection.ping, False))
        return connection_id


class MysqlConnector(Mysql):
    def __init__(self, connection: Any) -> None:
        super().__init__(getattr(connection, "_cnx", connection), "mysql.connector")

    def terminate(self) -> None:
        # close() of a pooled connection resets it, and a prepared branch would lose its work.
        self.connection.disconnect()


class Aiomysql(Mysql):
    asynchronous = interruptible = True

    async def execute(self, sql: str) -> Any:
        async with self.connection.cursor() as cursor:
            await cursor.execute(sql)
            return list(await cursor.fetchall()) if cursor.description else None


def _ping_without_reconnect(guard: Guard, original: Any, connection: Any, *_: Any) -> None:
    with guard.call("", rewritable=False):
        original(connection, False)


def _hook_cursor(cursor: Hooks) -> None:
    (cursor.statements("execute", rewritable=True).statements("executemany")
     .operations("callproc").results("nextset?"))


@functools.cache
def _hook(package: str) -> None:
    if package == "mysql.connector":
        _hook_connector()
        return
    module = "connection" if package == "aiomysql" else "connections"
    connection = (Hooks(f"{package}.{module}.Connection").statements("query", rewritable=True)
                  .control("begin commit rollback").results("next_result")
                  .forbidden("connect? _connect? change_user?"))
    owner = attrgetter("connection")
    if package == "MySQLdb":
        connection.results("store_result").custom("ping", _ping_without_reconnect)
        _hook_cursor(Hooks("MySQLdb.cursors.BaseCursor", owner))
        Hooks("MySQLdb.cursors.CursorUseResultMixIn", owner).results(_FETCHES)
    else:
        connection.operations("ping")
        _hook_cursor(Hooks(f"{package}.cursors.Cursor", owner))
        Hooks(f"{package}.cursors.SSCursor", owner).results(_FETCHES)


def _hook_connector() -> None:
    def begin(consistent_snapshot: bool = False, isolation_level: str = "",
              readonly: bool = False) -> str:
        return " ".join(["START TRANSACTION", "WITH CONSISTENT SNAPSHOT" * consistent_snapshot,
                         isolation_level or "", "READ ONLY" if readonly else ""])

    def owner(cursor: Any) -> Any:
        try:  # The cursor may hold a weak proxy.
            return (getattr(cursor, "_connection", None) or cursor._cnx).cursor.__self__
        except (AttributeError, ReferenceError):
            return None

    for name in ("connection.MySQLConnection", "connection_cext.CMySQLConnection"):
        if f"mysql.connector.{name}".rpartition(".")[0] not in sys.modules:
            continue  # The C extension is optional.
        (Hooks(f"mysql.connector.{name}").statements("cmd_query", rewritable=True)
         .statements("cmd_query_iter?").operations("cursor").control("commit rollback")
         .control("start_transaction", begin).results("get_rows")
         .forbidden("connect reconnect reset_session cmd_reset_connection? cmd_change_user"))
    for module in ("mysql.connector.cursor", "mysql.connector.cursor_cext"):
        for name, cls in getattr(sys.modules.get(module), "__dict__", {}).items():
            if isinstance(cls, type) and cls.__module__ == module and "execute" in vars(cls):
                _hook_cursor(Hooks(f"{module}.{name}", owner))
