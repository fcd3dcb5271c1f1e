"""Every private member of another library that this package depends on. No optional library is
imported here. A version that lacks a member is refused by name."""
import asyncio
import functools
import gc
import inspect
import pkgutil
import platform
import sys
import threading
import traceback
from typing import Any, List, Tuple

from ..errors import InvalidArgument


def unsupported(path: str, why: str) -> InvalidArgument:
    """`path`: a dotted name that starts with the library's package."""
    package = "mysql.connector" if path.startswith("mysql.") else path.partition(".")[0]
    # PyMySQL's __version__ is that of the driver which it imitates.
    found = (getattr(sys.modules.get(package), name, None)
             for name in ("VERSION_STRING", "__version__", "version_info"))
    version = next(filter(None, found), f"on Python {platform.python_version()}")
    return InvalidArgument(f"{package} {version} is not supported: {why}. Use a tested version on "
                           "CPython, or describe the connection with assent.Session")


class Member:
    def __init__(self, path: str, declared: bool = False) -> None:
        """`declared`: its class or module has it, so require() can check it before its use."""
        self.owner, _, self.name = path.rpartition(".")
        if declared:
            _declared.append(self)

    def missing(self) -> InvalidArgument:
        return unsupported(self.owner, f"{self.owner} has no member {self.name}")

    def get(self, target: Any) -> Any:
        try:
            return getattr(target, self.name)
        except AttributeError:
            raise self.missing() from None

    def find(self, target: Any, default: Any = None) -> Any:
        """For a member that only some of the supported objects have."""
        return getattr(target, self.name, default)

    def set(self, target: Any, value: Any) -> None:
        self.get(target)  # Assigning an attribute that the library no longer reads would succeed.
        setattr(target, self.name, value)


_declared: List[Member] = []


@functools.cache
def require(package: str) -> None:
    """Raises unless the installed version has all declared members."""
    for member in _declared:
        if member.owner.startswith(package + "."):
            try:
                member.get(pkgutil.resolve_name(member.owner))
            except (AttributeError, ImportError):
                raise member.missing() from None


AIOMYSQL_ACQUIRE = Member("aiomysql.Pool._acquire")
AIOMYSQL_CONNECT = Member("aiomysql.Connection._connect", declared=True)

ASYNCPG_OWNER = Member("asyncpg.connresource.ConnectionResource._connection", declared=True)
ASYNCPG_PROXIED = Member("asyncpg.pool.PoolConnectionProxy._con", declared=True)
ASYNCPG_QUERY = Member("asyncpg.prepared_stmt.PreparedStatement._query", declared=True)
ASYNCPG_READ_ONLY = Member("asyncpg.transaction.Transaction._readonly", declared=True)
ASYNCPG_RELEASES = Member("asyncpg.Connection._pool_release_ctr", declared=True)
ASYNCPG_TRANSACTION = Member("asyncpg.Connection._top_xact", declared=True)

CONNECTOR_OWNER = Member("mysql.connector.cursor.MySQLCursor._connection")
# Also the connection of a cursor, in older versions.
CONNECTOR_PROXIED = Member("mysql.connector.pooling.PooledMySQLConnection._cnx")

MYSQLDB_EXTENSION = Member("MySQLdb._mysql")
MYSQLDB_HANDLE = Member("MySQLdb.connection._get_native_connection")

PSYCOPG_COMMAND = Member("psycopg.Connection._exec_command", declared=True)
PSYCOPG_ERROR = Member("psycopg.errors.error_from_result", declared=True)
PSYCOPG_HANDLE = Member("psycopg.Cursor._pgconn")  # Also of Copy.
PSYCOPG_WITH_HOLD = Member("psycopg.ServerCursor._withhold")
PSYCOPG2_ACQUIRE = Member("psycopg2.pool.AbstractConnectionPool._getconn")

PYMYSQL_CLOSED = Member("pymysql.connections.Connection._closed")
PYMYSQL_RECEIVE = Member("pymysql.connections.Connection._read_query_result", declared=True)
# Also of aiomysql.
PYMYSQL_SEND = Member("pymysql.connections.Connection._execute_command", declared=True)

_WRAPPER = "django.db.backends.base.base.BaseDatabaseWrapper"
DJANGO_FROM_TESTCASE = Member("django.db.transaction.Atomic._from_testcase")  # Since 4.1.
DJANGO_NON_ATOMIC = Member("django.View._non_atomic_requests")
DJANGO_RELEASE = Member(f"{_WRAPPER}._savepoint_commit", declared=True)
DJANGO_ROLLBACK_TO = Member(f"{_WRAPPER}._savepoint_rollback", declared=True)
DJANGO_SAVEPOINT = Member(f"{_WRAPPER}._savepoint", declared=True)

_CONNECTION, _TRANSACTION = "sqlalchemy.engine.Connection", "sqlalchemy.orm.SessionTransaction"
ALCHEMY_AUTOCOMMITS = Member(f"{_CONNECTION}._is_autocommit_isolation", declared=True)
ALCHEMY_BINDS = Member("sqlalchemy.orm.Session._Session__binds")
ALCHEMY_CHARACTERISTICS = Member(
    "sqlalchemy.engine.default.DefaultDialect._set_connection_characteristics", declared=True)
ALCHEMY_CLOSE = Member("sqlalchemy.pool.PoolProxiedConnection._close_special")
ALCHEMY_CONNECTIONS = Member(f"{_TRANSACTION}._connections")
ALCHEMY_DELETED = Member(f"{_TRANSACTION}._deleted")
ALCHEMY_EXECUTE = Member(f"{_CONNECTION}._execute_context", declared=True)
ALCHEMY_MODIFIED = Member("sqlalchemy.orm.state.InstanceState._modified_event", declared=True)
ALCHEMY_NEW = Member(f"{_TRANSACTION}._new")
ALCHEMY_POOLED = Member(f"{_CONNECTION}._dbapi_connection")
ALCHEMY_PREPARE = Member(f"{_TRANSACTION}._prepare_impl", declared=True)
ALCHEMY_RESTORE = Member(f"{_TRANSACTION}._restore_snapshot", declared=True)
ALCHEMY_SESSIONS = Member("sqlalchemy.orm.session._sessions", declared=True)

TASK_EXCEPTION = Member("asyncio.Task._exception")
_frame_at = Member("sys._getframe").get(sys)
running_loop = Member("asyncio._get_running_loop").get(asyncio)

_EXIT_STATUSES = {"multiprocessing.process._bootstrap": "exitcode",
                  "multiprocessing.popen_fork._launch": "code",
                  "multiprocessing.forkserver.main": "code"}


def multiprocessing_failed() -> bool:
    """multiprocessing catches the exception of a child, and keeps only a local variable."""
    frame = inspect.currentframe()
    while frame is not None:
        status = _EXIT_STATUSES.get(f"{frame.f_globals.get('__name__')}.{frame.f_code.co_name}")
        if status:
            return bool(frame.f_locals.get(status))
        frame = frame.f_back
    return False


def caller_is_django_add() -> bool:
    """Whether a many-to-many add() of Django has called the calling function."""
    return bool(_frame_at(2).f_code.co_name == "_get_add_plan")


def caller_is_in(packages: Tuple[str, ...]) -> bool:
    """Whether a module of these packages has called the calling function."""
    return bool(_frame_at(2).f_globals.get("__name__", "").startswith(packages))


def caller_forwards_attribute() -> bool:
    """Whether a proxy, such as Django's cursor, has called the calling function."""
    return bool(_frame_at(2).f_code.co_name == "__getattr__")


def raised_in_connect(error: BaseException, packages: Tuple[str, ...]) -> bool:
    """Whether the error has passed through a function of these packages that opens a connection."""
    return any(frame.f_code.co_name.lower() in ("connect", "_connect") and
               frame.f_globals.get("__name__", "").startswith(packages)
               for frame, _ in traceback.walk_tb(error.__traceback__))


def is_grpc_aio_poller(thread: threading.Thread) -> bool:
    return getattr(getattr(thread, "_target", None), "__name__", "") == "_poll_wrapper"


def set_on_extension_type(cls: type, name: str, method: Any) -> None:
    """For psycopg2, whose C types reject setattr and offer no hook for commit() or rollback().
    Does what an extension module would do: updates tp_dict and calls PyType_Modified."""
    import ctypes  # Optional in some builds of Python, and only needed here.

    modified = ctypes.PYFUNCTYPE(None, ctypes.py_object)(("PyType_Modified", ctypes.pythonapi))
    attributes, = gc.get_referents(vars(cls))
    attributes[name] = method
    modified(cls)
