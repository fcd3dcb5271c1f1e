"""A task or thread that has outlived its transaction may get the same connection from a pool. That
is a new use of the connection, and no late work."""
import sys
from operator import attrgetter
from typing import Any, Callable

from ..._values import private
from .. import scope
from ..patching import is_async, wrap_method
from ..stragglers import inherited_guards

# Module, class, method, and the attribute of its result that is the driver's connection.
# For asyncpg, see Driver.recycled.
_CHECKOUTS = (("psycopg2.pool", "AbstractConnectionPool", private.PSYCOPG2_ACQUIRE.name, ""),
              ("psycopg_pool", "ConnectionPool", "getconn", ""),
              ("psycopg_pool", "AsyncConnectionPool", "getconn", ""),
              ("aiomysql", "Pool", private.AIOMYSQL_ACQUIRE.name, ""),
              ("mysql.connector.pooling", "MySQLConnectionPool", "get_connection",
               private.CONNECTOR_PROXIED.name),
              ("sqlalchemy.pool", "Pool", "connect", "driver_connection"))


def install_hooks() -> None:
    """Without a hook, the new use is refused."""
    for module, name, method, attribute in _CHECKOUTS:
        if module not in sys.modules:
            continue
        cls: Any = getattr(sys.modules[module], name, None)
        if hasattr(cls, method):
            wrap_method(cls, method, _checkout(attribute))


def _checkout(attribute: str) -> Callable[..., Any]:
    def note(result: Any) -> Any:
        connection = attrgetter(attribute)(result) if attribute else result
        for guard in inherited_guards():
            if guard.sealed and guard.driver.connection is connection:
                guard.borrowers.add(scope.caller())
        return result

    async def awaited(checkout: Any) -> Any:
        with scope.detached():
            result = await checkout
        return note(result)

    def around(original: Any, /, *args: Any, **kwargs: Any) -> Any:
        if not inherited_guards():
            return original(*args, **kwargs)
        with scope.detached():  # The pool may test the connection with a statement.
            result = original(*args, **kwargs)
        return awaited(result) if is_async(original) else note(result)

    return around
