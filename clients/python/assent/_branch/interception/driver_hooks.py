"""The methods of each driver that pass through the guard."""
import functools
import sys
from operator import attrgetter
from typing import Any

from ..._values import private
from ..guard import Guard
from .hooks import Arguments, Hooks, Keywords, control

_FETCHES = "fetchone fetchmany fetchall"


@functools.cache
def install_hooks(package: str) -> None:
    """`package`: that of the driver. Raises if its version is not supported."""
    private.require(package)
    if package in ("MySQLdb", "pymysql", "aiomysql"):
        _hook_mysql(package)
    elif package:
        {"psycopg2": _hook_psycopg2, "psycopg": _hook_psycopg, "asyncpg": _hook_asyncpg,
         "mysql.connector": _hook_connector}[package]()


def _hook_psycopg2() -> None:
    def enter(guard: Guard, _original: Any, connection: Any, *_: Any) -> Any:
        control(guard, "BEGIN")
        return connection

    (Hooks("psycopg2.extensions.connection").control("commit rollback").custom("__enter__", enter)
     .control("__exit__", lambda failed, *_: "ROLLBACK" if failed else "COMMIT")
     .forbidden("reset tpc_begin"))
    (Hooks("psycopg2.extensions.cursor", attrgetter("connection"))
     .statements("execute", rewritable=True).statements("executemany copy_expert")
     .functions("callproc").operations("copy_from copy_to"))


def _hook_psycopg() -> None:
    for prefix in ("psycopg.", "psycopg.Async"):
        # transaction() sends its savepoints through PSYCOPG_COMMAND.
        (Hooks(prefix + "Connection").control("commit rollback").forbidden("tpc_begin?")
         .statements("execute", rewritable=True).statements(private.PSYCOPG_COMMAND.name))
        (Hooks(prefix + "Cursor", attrgetter("connection"))
         .statements("execute", rewritable=True).statements("executemany stream copy"))
        Hooks(prefix + "ServerCursor", attrgetter("connection")).statements("execute")


def _hook_asyncpg() -> None:
    async def start(guard: Guard, original: Any, nested: Any, _args: Arguments,
                    _kwargs: Keywords) -> None:
        try:
            await original(nested)
        except Exception as error:
            guard.record(error)
            raise
        # asyncpg ignores this for a savepoint. It ends with the savepoint.
        if private.ASYNCPG_READ_ONLY.get(nested):
            await guard.driver.execute("SET TRANSACTION READ ONLY")

    owner = private.ASYNCPG_OWNER.get
    (Hooks("asyncpg.Connection").statements("execute fetch fetchrow fetchval", rewritable=True)
     .statements("executemany fetchmany? prepare cursor copy_from_query")
     .operations("copy_from_table copy_to_table copy_records_to_table").forbidden("reset"))
    Hooks("asyncpg.prepared_stmt.PreparedStatement", owner).operations(
        "fetch fetchrow fetchval fetchmany? executemany cursor", private.ASYNCPG_QUERY.get)
    Hooks("asyncpg.transaction.Transaction", owner).custom("start", start)


def _hook_cursor(cursor: Hooks) -> None:
    (cursor.statements("execute", rewritable=True).statements("executemany")
     .operations("callproc").results("nextset?"))


def _hook_mysql(package: str) -> None:
    module = "connection" if package == "aiomysql" else "connections"
    connection = (Hooks(f"{package}.{module}.Connection").statements("query", rewritable=True)
                  .control("begin commit rollback").results("next_result")
                  .forbidden(f"connect? {private.AIOMYSQL_CONNECT.name}? change_user?"))
    owner = attrgetter("connection")
    if package == "MySQLdb":
        (connection.statements("send_query").pings("ping")
         .results("read_query_result store_result use_result discard_result?"))
        _hook_cursor(Hooks("MySQLdb.cursors.BaseCursor", owner).results("close"))
        Hooks("MySQLdb.cursors.CursorUseResultMixIn", owner).results(_FETCHES)
    else:
        connection.operations("ping").first_use(private.PYMYSQL_SEND.name)
        _hook_cursor(Hooks(f"{package}.cursors.Cursor", owner))
        Hooks(f"{package}.cursors.SSCursor", owner).results(f"{_FETCHES} scroll close read_next?")


def _hook_connector() -> None:
    def begin(consistent_snapshot: bool = False, isolation_level: str = "",
              readonly: bool = False) -> str:
        return " ".join(["START TRANSACTION", "WITH CONSISTENT SNAPSHOT" * consistent_snapshot,
                         isolation_level or "", "READ ONLY" if readonly else ""])

    def owner(cursor: Any) -> Any:
        try:  # The cursor may hold a weak proxy.
            return (private.CONNECTOR_OWNER.find(cursor) or
                    private.CONNECTOR_PROXIED.find(cursor)).cursor.__self__
        except (AttributeError, ReferenceError):
            return None

    for name in ("connection.MySQLConnection", "connection_cext.CMySQLConnection"):
        if f"mysql.connector.{name}".rpartition(".")[0] not in sys.modules:
            continue  # The C extension is optional.
        (Hooks(f"mysql.connector.{name}").statements("cmd_query", rewritable=True)
         .statements("info_query cmd_stmt_prepare").streams("cmd_query_iter?")
         .operations("cursor cmd_stmt_execute").control("commit rollback")
         .control("start_transaction", begin).results("get_rows next_result?")
         .forbidden("connect reconnect reset_session cmd_reset_connection? cmd_change_user"))
    for module in ("mysql.connector.cursor", "mysql.connector.cursor_cext"):
        for name, cls in getattr(sys.modules.get(module), "__dict__", {}).items():
            if isinstance(cls, type) and cls.__module__ == module and "execute" in vars(cls):
                _hook_cursor(Hooks(f"{module}.{name}", owner))
