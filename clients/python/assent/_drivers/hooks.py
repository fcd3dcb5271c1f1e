"""Routes the methods of a driver through the guard of their connection. Calls on a connection that
is not enlisted pass through unchanged."""
import sys
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any, Callable, Dict, Iterator, List, Optional, Tuple

from .._core.guard import Guard, guard_of, refuse_late_work
from .._core.patching import is_async, unguardable, wrap_method

Arguments = Tuple[Any, ...]
Keywords = Dict[str, Any]

# A list, so that a task which inherits the value loses the exemption when the call returns.
_exempt: ContextVar[List[Any]] = ContextVar("assent_exempt", default=[])
_SQL_KEYWORDS = ("query", "sql", "operation", "command", "statement")


@contextmanager
def exempt(connection: Any) -> Iterator[None]:
    """For Assent's own statements, and for calls that a guarded method makes internally."""
    holder = [connection]
    token = _exempt.set(holder)
    try:
        yield
    finally:
        holder.clear()
        _exempt.reset(token)


def _active_guard(connection: Any) -> Optional[Guard]:
    if any(one is connection for one in _exempt.get()):
        return None
    refuse_late_work(connection)
    return guard_of(connection)


def _invoke(guard: Guard, sql: str, rewritable: bool, asynchronous: bool,
            call: Callable[[Optional[str]], Any]) -> Any:
    if not asynchronous:
        with guard.call(sql, rewritable) as replacement, exempt(guard.driver.connection):
            return call(replacement)

    async def awaited() -> Any:
        guard.unawaited.discard(call)
        with guard.call(sql, rewritable) as replacement, exempt(guard.driver.connection):
            return await call(replacement)

    guard.unawaited.add(call)
    return awaited()


class Hooks:
    """The hooks of one class. Each method takes method names, separated by spaces. A name that
    ends with ? exists only in some versions of the driver."""

    def __init__(self, path: str, connection_of: Callable[[Any], Any] = lambda self: self) -> None:
        module, _, name = path.rpartition(".")
        self._class: Any = getattr(sys.modules.get(module), name, None)
        if not isinstance(self._class, type):
            raise unguardable(path, "no such class")
        self._connection_of = connection_of

    def _wrap(self, names: str, around: Callable[..., Any]) -> "Hooks":
        for name in names.split():
            if not name.endswith("?") or hasattr(self._class, name[:-1]):
                wrap_method(self._class, name.rstrip("?"), around)
        return self

    def custom(self, names: str,
               handler: Callable[[Guard, Any, Any, Arguments, Keywords], Any]) -> "Hooks":
        def around(original: Any, target: Any, /, *args: Any, **kwargs: Any) -> Any:
            guard = _active_guard(self._connection_of(target))
            if guard is None:
                return original(target, *args, **kwargs)
            return handler(guard, original, target, args, kwargs)

        return self._wrap(names, around)

    def statements(self, names: str, rewritable: bool = False) -> "Hooks":
        """Methods whose first argument is SQL. `rewritable`: they run it at once, one time."""
        def handler(guard: Guard, original: Any, target: Any, args: Arguments,
                    kwargs: Keywords) -> Any:
            query = args[0] if args else next((kwargs[k] for k in _SQL_KEYWORDS if k in kwargs), "")

            def call(replacement: Optional[str]) -> Any:
                guard.observer(replacement or sql)
                guard.driver.before_statement(target, sql)
                if replacement:
                    return original(target, replacement)
                return original(target, *args, **kwargs)

            try:
                sql = guard.driver.text(query)
            except Exception as error:
                guard.record(error)
                raise
            return _invoke(guard, sql, rewritable, is_async(original), call)

        return self.custom(names, handler)

    def operations(self, names: str, sql_of: Callable[[Any], str] = lambda _: "") -> "Hooks":
        """Methods that do work without an SQL argument."""
        def handler(guard: Guard, original: Any, target: Any, args: Arguments,
                    kwargs: Keywords) -> Any:
            def call(_: Optional[str]) -> Any:
                guard.observer(sql_of(target))
                return original(target, *args, **kwargs)

            return _invoke(guard, sql_of(target), False, is_async(original), call)

        return self.custom(names, handler)

    def control(self, names: str, sql_of: Optional[Callable[..., str]] = None) -> "Hooks":
        """Methods that stand for BEGIN, COMMIT or ROLLBACK: by default, for their own name."""
        return self.custom(names, lambda guard, original, _target, args, kwargs: control(
            guard, sql_of(*args, **kwargs) if sql_of else original.__name__))

    def forbidden(self, names: str) -> "Hooks":
        """Methods that would reset or replace the session, even if the driver calls them itself."""
        def around(original: Any, target: Any, /, *args: Any, **kwargs: Any) -> Any:
            guard = guard_of(self._connection_of(target))
            if guard is not None:
                raise guard.refuse(f"{original.__name__}()", "call it after the transaction")
            return original(target, *args, **kwargs)

        return self._wrap(names, around)

    def results(self, names: str) -> "Hooks":
        """Methods that may report the failure of an earlier statement."""
        def around(original: Any, target: Any, /, *args: Any, **kwargs: Any) -> Any:
            guard = guard_of(self._connection_of(target))
            if guard is None or guard.sealed or _exempt.get():
                return original(target, *args, **kwargs)
            return _invoke(guard, "", False, is_async(original),
                           lambda _: original(target, *args, **kwargs))

        return self._wrap(names, around)


def control(guard: Guard, sql: str) -> Any:
    """Runs the savepoint operation that replaces BEGIN, COMMIT or ROLLBACK, or refuses it."""
    return _invoke(guard, sql, True, guard.driver.asynchronous,
                   lambda replacement: guard.driver.execute(replacement or sql))
