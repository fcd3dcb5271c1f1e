"""Routes the methods of a driver through the guard of their connection. Calls on a connection that
is not enlisted pass through unchanged."""
import functools
import sys
from typing import Any, Callable, Dict, Iterator, Optional, Tuple

from ..._drivers.exemption import exempt, exempted
from ..._drivers.session_state import note_reset
from ..._transport.io import finish
from ..guard import Guard, guard_of
from ..patching import is_async, unguardable, wrap_method
from ..stragglers import note_statement, refuse_late_work

Arguments = Tuple[Any, ...]
Keywords = Dict[str, Any]

_SQL_KEYWORDS = ("query", "sql", "operation", "command", "statement", "statements")


def _invoke(guard: Guard, sql: str, rewritable: bool, asynchronous: bool,
            call: Callable[[Optional[str]], Any]) -> Any:
    """Makes one call of the driver. `call` receives the SQL to run instead of `sql`, if any."""
    if not asynchronous:
        if wake := guard.wake:
            finish(wake())
        replacement, found = guard.enter(sql, rewritable)
        try:
            with exempt(guard.driver.connection):
                result = call(replacement)
        except BaseException as error:
            guard.leave(found, error)
            raise
        guard.leave(found, None)
        return result

    async def awaited() -> Any:
        guard.unawaited.discard(call)
        if wake := guard.wake:
            await wake()
        replacement, found = guard.enter(sql, rewritable)
        try:
            with exempt(guard.driver.connection):
                result = await call(replacement)
        except BaseException as error:
            guard.leave(found, error)
            raise
        guard.leave(found, None)
        return result

    guard.unawaited.add(call)
    return awaited()


def _report(guard: Guard, sql: str, ends_nested: bool = False) -> None:
    """Precedes each call that does work."""
    guard.observer(sql)
    # A nested transaction shows where a task's work ends, and prevents the commit until then.
    if not (guard.nested or ends_nested):
        note_statement(guard.writers, sql)


def _statement(rewritable: bool, guard: Guard, original: Any, target: Any, args: Arguments,
               kwargs: Keywords) -> Any:
    query = args[0] if args else next((kwargs[k] for k in _SQL_KEYWORDS if k in kwargs), "")

    def call(replacement: Optional[str]) -> Any:
        _report(guard, replacement or sql, ends_nested=bool(replacement))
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
            connection = self._connection_of(target)
            if connection in exempted.get():
                return original(target, *args, **kwargs)
            refuse_late_work(connection)
            guard = guard_of(connection)
            if guard is None:
                return original(target, *args, **kwargs)
            return handler(guard, original, target, args, kwargs)

        return self._wrap(names, around)

    def statements(self, names: str, rewritable: bool = False) -> "Hooks":
        """Methods whose first argument is SQL. `rewritable`: they run it at once, one time."""
        return self.custom(names, functools.partial(_statement, rewritable))

    def streams(self, names: str) -> "Hooks":
        """Blocking generators whose first argument is SQL. Each step may report a failure."""
        def steps(guard: Guard, results: Iterator[Any]) -> Iterator[Any]:
            def step(_: Optional[str]) -> Any:
                return next(results, None)

            while (result := _invoke(guard, "", False, False, step)) is not None:
                yield result

        def handler(guard: Guard, *call: Any) -> Any:
            return steps(guard, _statement(False, guard, *call))

        return self.custom(names, handler)

    def operations(self, names: str, sql_of: Callable[[Any], str] = lambda _: "") -> "Hooks":
        """Methods that do work without an SQL argument."""
        def handler(guard: Guard, original: Any, target: Any, args: Arguments,
                    kwargs: Keywords) -> Any:
            def call(_: Optional[str]) -> Any:
                _report(guard, sql_of(target))
                return original(target, *args, **kwargs)

            return _invoke(guard, sql_of(target), False, is_async(original), call)

        return self.custom(names, handler)

    def functions(self, names: str) -> "Hooks":
        """Blocking methods whose first argument is the name of an SQL function to call."""
        def handler(guard: Guard, original: Any, target: Any, args: Arguments,
                    kwargs: Keywords) -> Any:
            def call(_: Optional[str]) -> Any:
                _report(guard, "")
                return original(target, *args, **kwargs)

            return _invoke(guard, f"SELECT {args[0]}()" if args else "", False, False, call)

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
            note_reset(self._connection_of(target))
            return original(target, *args, **kwargs)

        return self._wrap(names, around)

    def first_use(self, names: str) -> "Hooks":
        """Methods through which every request passes, even one that has bypassed other hooks."""
        def around(original: Any, connection: Any, /, *args: Any, **kwargs: Any) -> Any:
            guard = None if connection in exempted.get() else guard_of(connection)
            if guard is None or guard.started:
                return original(connection, *args, **kwargs)
            return _invoke(guard, "", False, is_async(original),
                           lambda _: original(connection, *args, **kwargs))

        return self._wrap(names, around)

    def pings(self, names: str) -> "Hooks":
        """Methods whose argument turns silent reconnection on or off."""
        def around(original: Any, connection: Any, /, *args: Any) -> Any:
            if connection not in exempted.get():
                refuse_late_work(connection)
                if guard := guard_of(connection):
                    return _invoke(guard, "", False, False, lambda _: original(connection))
            if any(args):
                note_reset(connection)
            return original(connection, *args)

        return self._wrap(names, around)

    def results(self, names: str) -> "Hooks":
        """Methods that may report the failure of an earlier statement."""
        def around(original: Any, target: Any, /, *args: Any, **kwargs: Any) -> Any:
            guard = None if exempted.get() else guard_of(self._connection_of(target))
            if guard is None or guard.sealed or guard.wake:
                return original(target, *args, **kwargs)
            return _invoke(guard, "", False, is_async(original),
                           lambda _: original(target, *args, **kwargs))

        return self._wrap(names, around)


def control(guard: Guard, sql: str) -> Any:
    """Runs the savepoint operation that replaces BEGIN, COMMIT or ROLLBACK, or refuses it."""
    return _invoke(guard, sql, True, guard.driver.asynchronous,
                   lambda replacement: guard.driver.execute(replacement or sql))
