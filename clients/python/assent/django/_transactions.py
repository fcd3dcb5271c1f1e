"""Transactions and joins over Django's connections."""
import functools
import inspect
from contextlib import ExitStack, contextmanager
from typing import Any, Callable, Dict, Iterator, List, Optional, TypeVar, cast, overload

from .._branch import moments
from .._branch import scope as context
from .._integrations.django.backend import ScopeMixin
from .._integrations.django.rules import Rules, declare_distributed
from .._integrations.django.scope import (belongs_to_thread, enter_atomic, require_autocommit,
                                          scope_of)
from .._transaction import running
from .._transaction.resumed.call import CallCore
from .._transaction.unit import Unit
from .._values import private
from .._values.aborts import aborted
from ..client import Transaction
from ..context import Carrier
from ..errors import InvalidArgument
from . import _own_backends
from ._config import Aliases, client, databases, is_test_mode, resources, safeguards, uses_scopes
from ._enclosing import adopt_block_of_middleware, surrounded_in_test
from ._outermost import OutermostScope, django_errors, end_if_marked

T = TypeVar("T")
Function = TypeVar("Function", bound=Callable[..., Any])


def _idle_databases(using: Aliases) -> Dict[str, Any]:
    found = databases(using)
    if not uses_scopes(found.values()):
        _own_backends.load().require_idle(found)
    elif is_test_mode() and not context.units() and (
            inside := surrounded_in_test(found.values())) and safeguards().apply(
            "a test begins a scope inside transaction.atomic, which is refused outside test mode"):
        require_autocommit(inside)
    return found


def _transaction_options(using: Aliases, options: Dict[str, Any]) -> Dict[str, Any]:
    found = _idle_databases(using)
    options = {"local_first": uses_scopes(found.values()) or None, **options}
    return dict(connections=found, **options)


def _surrounding_unit(using: Aliases, options: Dict[str, Any]) -> Optional[Unit]:
    if not context.units() and not is_test_mode():
        inherited = {name: options[name] for name in ("label", "isolation") if options.get(name)}
        adopt_block_of_middleware(databases(using).values(), inherited,
                                  Rules(safeguards(), exclusive=False))
    unit = running.unit()
    return None if unit is None or unit.sealed else unit


@contextmanager
def _block(using: Aliases, options: Dict[str, Any]) -> Iterator[Transaction]:
    unit = _surrounding_unit(using, options)
    if unit is None:
        with django_errors(), client().transaction(**_transaction_options(using, options)) as tx:
            yield tx
            end_if_marked(tx)
        return
    with unit.working():
        level = options.get("isolation")
        # The end of a call checks the level.
        allowed = "serializable" if isinstance(unit, CallCore) else unit.isolation
        satisfied = {"isolation"} if level in (None, allowed) else set()
        unit.note_isolation(level)
        for name in options.keys() - {"label", "local_first"} - satisfied:
            raise InvalidArgument(f"{name} can't be applied inside another Assent transaction: "
                                  "pass it to the outermost one")
        if not isinstance(unit.public, Transaction):
            raise InvalidArgument("Django can't take part in a transaction of AsyncClient: use "
                                  "assent.django.Middleware, also under ASGI")
        found = databases(using)
    declare_distributed()
    inner = _savepoints if uses_scopes(found.values()) else _own_backends.load().inner_block
    with inner(unit, found):
        yield unit.public


@contextmanager
def _savepoints(unit: Unit, found: Dict[str, Any]) -> Iterator[None]:
    """Savepoints can't undo the work of other services or agents, so after that a rollback aborts
    everything."""
    undone, releasing, callbacks = True, False, len(unit.callbacks)
    start = moments.now()
    try:
        with ExitStack() as stack:
            for resource, database in found.items():
                unit.public.enlist(resource, database)
            # The first database's block ends first, which gives a join's hooks their order.
            entered = [one for one in _undoable(unit, found)[::-1] if enter_atomic(stack, one)]
            yield
            releasing = not any(one.needs_rollback for one in entered)
            for database in () if releasing else entered:
                database.set_rollback(True)
        undone = not releasing
    finally:
        if undone:
            del unit.callbacks[callbacks:]
        if undone and releasing and not unit.local:
            unit.fail(aborted("an inner block failed at its end, when another database may already "
                              "have released its savepoint"))
        if undone:
            unit.calls.note_rollback(start)
            _abort_if_inexact(unit)


def _undoable(unit: Unit, found: Dict[str, Any]) -> List[Any]:
    """With safeguards, also the databases of the outer scope that `using` omits."""
    scope, named = scope_of(unit), list(found.values())
    outer = scope.wrappers if scope is not None and unit.shared.safeguards.on else []
    return named + [one for one in outer if one not in named and belongs_to_thread(one)]


def _abort_if_inexact(unit: Unit) -> None:
    """Each savepoint checks for the calls that it spans. Without safeguards, an earlier one counts
    too."""
    guards, scope = unit.shared.safeguards, scope_of(unit)
    if not guards.on and (unit.headers_read or not unit.agent_work.empty):
        unit.fail(aborted("an inner block was rolled back, but a savepoint can't undo the work of "
                          "another service or of an agent"))
    elif scope is not None and not unit.failed and scope.has_other_connections() and guards.apply(
            "an inner scope was rolled back, but not on the connections that are not Django's"):
        unit.fail(aborted("an inner block was rolled back, but it has no savepoint on an enlisted "
                          "connection that is not Django's: let the exception end the transaction"))


def _begin_on_backends(using: Aliases, options: Dict[str, Any]) -> Optional[OutermostScope]:
    """The fast path for the most common block. None if it does not apply."""
    if options.keys() - {"label"} or context.units() or is_test_mode():
        return None
    found = databases(using)
    if not found or not all(isinstance(one, ScopeMixin) and not one.in_atomic_block
                            for one in found.values()):
        return None
    block = OutermostScope(options, Rules(safeguards(), members=found))
    try:
        for resource, database in found.items():
            block.scope.add(resource, database)
    except BaseException as error:
        block.__exit__(None, error, None)
        raise
    return block


class Atomic:
    """A context manager and a decorator."""

    def __init__(self, using: Aliases, options: Dict[str, Any]) -> None:
        self._arguments = using, options
        self._open: List[Any] = []

    def __enter__(self) -> Transaction:
        if outermost := _begin_on_backends(*self._arguments):
            self._open.append(outermost)
            return outermost.tx
        block = _block(*self._arguments)
        tx = block.__enter__()
        self._open.append(block)
        return tx

    def __exit__(self, *error: Any) -> None:
        self._open.pop().__exit__(*error)

    def __call__(self, function: Function) -> Function:
        if (inspect.iscoroutinefunction(function) or inspect.isgeneratorfunction(function) or
                inspect.isasyncgenfunction(function)):
            raise InvalidArgument(f"{function!r} would run after the transaction has ended: "
                                  "decorate a plain function, and call it with sync_to_async")

        @functools.wraps(function)
        def wrapped(*args: Any, **kwargs: Any) -> Any:
            with Atomic(*self._arguments):
                return function(*args, **kwargs)

        # On a view, it takes the place of ATOMIC_REQUESTS.
        exempt = {*private.DJANGO_NON_ATOMIC.find(function, ()), *resources()}
        setattr(wrapped, private.DJANGO_NON_ATOMIC.name, exempt)
        return cast(Function, wrapped)


@overload
def atomic(using: Aliases = None, **options: Any) -> Atomic: ...


@overload
def atomic(using: Function) -> Function: ...


def atomic(using: Any = None, **options: Any) -> Any:
    """Like django.db.transaction.atomic, for several databases. Inside another Assent transaction
    it becomes part of that one. With Assent's backend it is local first.

    using: aliases; by default, all that have an ASSENT_RESOURCE.
    options: those of Client.transaction."""
    if callable(using):
        return Atomic(None, options)(using)
    return Atomic(using, options)


def run(work: Callable[[Transaction], T], *, using: Aliases = None, retry_for: float = 30,
        **options: Any) -> T:
    """Calls work(tx) as in atomic(), and retries after transient errors as Client.run does. Inside
    another Assent transaction, only that transaction can be retried."""
    if _surrounding_unit(using, options) is not None:
        with _block(using, options) as tx:
            return work(tx)

    def attempt(tx: Transaction) -> T:
        result = work(tx)
        end_if_marked(tx)
        return result

    with django_errors():
        return client().run(attempt, retry_for=retry_for, **_transaction_options(using, options))


def join(carrier: Carrier, *, using: Aliases = None, **options: Any) -> Transaction:
    """Client.join with Django's connections, for calls that do not pass through the middleware."""
    return client().join(carrier, connections=_idle_databases(using), **options)
