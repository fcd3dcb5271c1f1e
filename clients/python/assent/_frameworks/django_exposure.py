"""Tracks whether the application can use a Django connection without passing the driver hooks.
The branch of such a connection can't wait for its first use."""
import importlib
import sys
from contextlib import suppress
from typing import Any

from django.db.backends.base.base import BaseDatabaseWrapper

from .._core.guard import guard_of
from .._core.io import finish
from .._core.patching import wrap_method
from .._core.session_state import state_of
from .._drivers import driver_of
from .._drivers.base import Driver
from .._drivers.hooks import is_exempt
from .._drivers.mysql import hook_mysql
from .._drivers.postgresql import hook_psycopg, hook_psycopg2
from ..errors import InvalidArgument

_LIBRARIES = ("psycopg.", "psycopg_pool.", "django.db.", "assent.")


def sees_first_use(driver: Driver) -> bool:
    return driver.lazy or (driver.session.opened_with_hooks and not driver.session.exposed)


class _Pgconn:
    """Notices when the application reads psycopg's `pgconn`, whose calls can't be intercepted."""

    def __set__(self, connection: Any, pgconn: Any) -> None:
        vars(connection)["pgconn"] = pgconn

    def __get__(self, connection: Any, _owner: object = None) -> Any:
        if connection is None or "pgconn" not in vars(connection):
            raise AttributeError("pgconn")
        if not sys._getframe(1).f_globals.get("__name__", "").startswith(_LIBRARIES):
            state_of(connection).exposed = True
            guard = guard_of(connection)
            if guard is not None and guard.wake is not None and not is_exempt(connection):
                finish(guard.wake())
        return vars(connection)["pgconn"]


def _hook_driver(module: Any) -> bool:
    name = getattr(module, "__name__", "")
    if name == "psycopg":
        hook_psycopg()
        if "pgconn" not in vars(module.Connection):
            module.Connection.pgconn = _Pgconn()
    elif name == "psycopg2":
        hook_psycopg2()
    elif name == "MySQLdb":
        importlib.import_module("MySQLdb.connections")  # The driver imports it only in connect().
        hook_mysql(name)
    else:
        return False
    return True


def _connect(original: Any, wrapper: Any, *args: Any, **kwargs: Any) -> Any:
    hooked = False
    with suppress(InvalidArgument):  # Enlisting the connection reports an unsupported driver.
        hooked = _hook_driver(getattr(wrapper, "Database", None))
    result = original(wrapper, *args, **kwargs)
    if hooked:
        with suppress(InvalidArgument):
            driver_of(wrapper.connection).session.opened_with_hooks = True
    return result


def install_hooks() -> None:
    wrap_method(BaseDatabaseWrapper, "connect", _connect)
