"""Tracks whether the application can use a Django connection without passing the driver hooks.
The branch of such a connection can't wait for its first use."""
import functools
import importlib
from contextlib import suppress
from typing import Any
from weakref import WeakValueDictionary

from django.db.backends.base.base import BaseDatabaseWrapper

from ..._branch.guard import guard_of, late_work
from ..._branch.interception import driver_hooks
from ..._branch.patching import set_attribute, wrap_method
from ..._drivers.base import Driver
from ..._drivers.detection import driver_of
from ..._drivers.exemption import is_exempt
from ..._drivers.postgresql import Psycopg
from ..._drivers.session_state import state_of
from ..._transport.io import finish
from ..._values import private
from ...errors import InvalidArgument

_LIBRARIES = ("psycopg.", "psycopg_pool.", "django.db.", "assent.")
# psycopg's connections, by id() of their PGconn.
_owners: "WeakValueDictionary[int, Any]" = WeakValueDictionary()


def sees_first_use(driver: Driver) -> bool:
    return driver.lazy or (driver.session.opened_with_hooks and not driver.session.exposed)


def _begin(connection: Any) -> None:
    guard = guard_of(connection)
    if guard is None or guard.started or is_exempt(connection):
        return
    if wake := guard.wake:
        finish(wake())
    if guard.sealed and not guard.started:
        raise guard.failure or late_work(guard.resource)


def _expose(connection: Any) -> None:
    """The application takes the handle of the C library, whose calls can't be intercepted."""
    state_of(connection).exposed = True
    _begin(connection)


def _using(original: Any, connection: Any, /, *args: Any, **kwargs: Any) -> Any:
    _begin(connection)
    return original(connection, *args, **kwargs)


def _exposing(original: Any, connection: Any) -> Any:
    _expose(connection)
    return original(connection)


def _enter_transaction(original: Any, transaction: Any) -> Any:
    _begin(transaction.connection)
    return original(transaction)


class _Pgconn:
    """Notices when the application reads an attribute in which psycopg keeps a PGconn."""

    def __init__(self, name: str, slot: Any, owns: bool) -> None:
        self._name = name
        self._slot = slot
        self._owns = owns

    def __set__(self, holder: Any, pgconn: Any) -> None:
        if self._owns:
            _owners[id(pgconn)] = holder
        if self._slot:
            self._slot.__set__(holder, pgconn)
        else:
            vars(holder)[self._name] = pgconn

    def __get__(self, holder: Any, _owner: object = None) -> Any:
        if holder is None:
            return self
        try:
            pgconn = self._slot.__get__(holder) if self._slot else vars(holder)[self._name]
        except KeyError:
            raise AttributeError(self._name) from None
        if not private.caller_is_in(_LIBRARIES) or private.caller_forwards_attribute():
            if (connection := _owners.get(id(pgconn))) is not None:
                _expose(connection)
        return pgconn


def _watch_psycopg(module: Any) -> None:
    driver_hooks.install_hooks("psycopg")
    # Connection is last: a connection is in _owners only if every attribute is watched.
    for holder, name in (("ConnectionInfo", "pgconn"), ("Transaction", "pgconn"),
                         ("Pipeline", "pgconn"), ("Cursor", private.PSYCOPG_HANDLE.name),
                         ("Copy", private.PSYCOPG_HANDLE.name), ("Connection", "pgconn")):
        cls = getattr(module, holder, None)
        slot = getattr(cls, name, None)
        if cls is not None and not isinstance(slot, _Pgconn):
            set_attribute(cls, name, _Pgconn(name, slot, owns=holder == "Connection"))
    # It chooses between BEGIN and SAVEPOINT by the state of the session.
    wrap_method(module.Transaction, "__enter__", _enter_transaction)
    if hasattr(module.Connection, "pipeline"):  # A branch can't begin in pipeline mode.
        wrap_method(module.Connection, "pipeline", _using)


def _watch_psycopg2(module: Any) -> None:
    driver_hooks.install_hooks("psycopg2")
    cls = module.extensions.connection
    wrap_method(cls, "get_native_connection", _exposing)
    set_attribute(cls, "pgconn_ptr", property(functools.partial(_exposing, cls.pgconn_ptr.__get__)))


def _watch_mysqlclient(module: Any) -> None:
    importlib.import_module("MySQLdb.connections")  # The driver imports it only in connect().
    driver_hooks.install_hooks("MySQLdb")
    cls = private.MYSQLDB_EXTENSION.get(module).connection
    for name in ("query", "send_query"):
        wrap_method(cls, name, _using)
    if hasattr(cls, private.MYSQLDB_HANDLE.name):
        wrap_method(cls, private.MYSQLDB_HANDLE.name, _exposing)


@functools.cache
def _hook_driver(module: Any) -> bool:
    watch = {"psycopg": _watch_psycopg, "psycopg2": _watch_psycopg2,
             "MySQLdb": _watch_mysqlclient}.get(getattr(module, "__name__", ""))
    if watch is not None:
        watch(module)
    return watch is not None


def _connect(original: Any, wrapper: Any, *args: Any, **kwargs: Any) -> Any:
    hooked = False
    with suppress(InvalidArgument):  # Enlisting the connection reports an unsupported driver.
        hooked = _hook_driver(getattr(wrapper, "Database", None))
    result = original(wrapper, *args, **kwargs)
    if hooked:
        with suppress(InvalidArgument):
            driver = driver_of(wrapper.connection)
            # Django's pool may have opened it earlier.
            driver.session.opened_with_hooks = (not isinstance(driver, Psycopg) or
                                                id(driver.connection.pgconn) in _owners)
    return result


def install_hooks() -> None:
    private.require("django")
    wrap_method(BaseDatabaseWrapper, "connect", _connect)
