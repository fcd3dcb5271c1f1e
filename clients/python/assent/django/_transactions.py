"""Transactions and joins over Django's connections."""
import functools
import inspect
from contextlib import ExitStack, contextmanager
from typing import (Any, Callable, Container, Dict, Iterator, List, Optional, TypeVar, cast,
                    overload)

from django.db import IntegrityError

from .._branch import scope as context
from .._branch.patching import returns_coroutine
from .._drivers.local import is_interruption
from .._integrations.django.backend import ScopeMixin
from .._integrations.django.errors import also, as_django_error, django_cause
from .._integrations.django.member import aborted
from .._integrations.django.scope import BackendScope, enter_atomic, scope_of
from .._transaction import running
from .._transaction.pending import PendingUnit
from .._transaction.unit import Unit
from .._values import private
from ..client import Transaction
from ..context import Carrier
from ..errors import Aborted, InvalidArgument, OutcomeUnknown
from . import _own_backends
from ._config import Aliases, client, databases, is_test_mode, resources, uses_scopes

T = TypeVar("T")
Function = TypeVar("Function", bound=Callable[..., Any])


@contextmanager
def django_errors() -> Iterator[None]:
    try:
        yield
    except Aborted as error:
        wrappers = databases(None).values()
        converted = as_django_error(error, wrappers)
        if not uses_scopes(wrappers):  # Programs on Django's own backends catch Aborted.
            violated = isinstance(converted, IntegrityError)
            converted = also(error, IntegrityError) if violated else error
        if converted is error:
            raise
        raise converted.with_traceback(error.__traceback__) from converted.__cause__
    except OutcomeUnknown as error:
        wrappers = databases(None).values()
        lost = None if error.gtrid or not uses_scopes(wrappers) else django_cause(error, wrappers)
        if lost is None or is_interruption(lost):
            raise
        raise lost from lost.__cause__  # As without Assent: no coordinator knows more.


def end_if_marked(tx: Transaction) -> None:
    """Rolls back without an exception where an atomic block would."""
    scope = scope_of(tx._core)
    if scope is not None and scope.rolls_back_quietly():
        tx.rollback()


def _idle_databases(using: Aliases) -> Dict[str, Any]:
    found = databases(using)
    if not uses_scopes(found.values()):
        _own_backends.load().require_idle(found)
    return found


def _transaction_options(using: Aliases, options: Dict[str, Any]) -> Dict[str, Any]:
    found = _idle_databases(using)
    options = {"local_first": uses_scopes(found.values()) or None, **options}
    return dict(connections=found, **options)


@contextmanager
def _block(using: Aliases, options: Dict[str, Any]) -> Iterator[Transaction]:
    unit = running.unit()
    if unit is None or unit.sealed:
        with django_errors(), client().transaction(**_transaction_options(using, options)) as tx:
            yield tx
            end_if_marked(tx)
        return
    with unit.working():
        satisfied = {"isolation"} if options.get("isolation") in (None, unit.isolation) else set()
        for name in options.keys() - {"label", "local_first"} - satisfied:
            raise InvalidArgument(f"{name} can't be applied inside another Assent transaction: "
                                  "pass it to the outermost one")
        if not isinstance(unit.public, Transaction):
            raise InvalidArgument("Django can't take part in a transaction of AsyncClient: use "
                                  "assent.django.Middleware, also under ASGI")
        found = databases(using)
    inner = _savepoints if uses_scopes(found.values()) else _own_backends.load().inner_block
    with inner(unit, found):
        yield unit.public


@contextmanager
def _savepoints(unit: Unit, found: Dict[str, Any]) -> Iterator[None]:
    """Savepoints can't undo the work of other services or agents, so after that a rollback aborts
    everything."""
    undone, releasing, callbacks = True, False, len(unit.callbacks)
    try:
        with ExitStack() as stack:
            for resource, database in found.items():
                unit.public.enlist(resource, database)
            entered = [one for one in found.values() if enter_atomic(stack, one)]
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
        if undone and (unit.exported or not unit.agent_work.empty):
            unit.fail(aborted("an inner block was rolled back, but a savepoint can't undo the work "
                              "of another service or of an agent"))


class _PendingTransaction(Transaction):
    def __init__(self, pending: PendingUnit) -> None:
        self._pending = pending

    @property
    def _core(self) -> Unit:  # type: ignore[override]
        return self._pending.resolve()


class OutermostScope:
    """A transaction over Assent's backends. Its caller adds the databases to `scope`."""

    def __init__(self, options: Dict[str, Any], guard_writes: bool,
                 resources: Container[str] = ()) -> None:
        self.tx: Transaction
        source: Any
        if options.keys() <= {"label"} and not Unit.observers:
            source = PendingUnit(client()._shared, options.get("label", ""))
            self.tx = source.public = _PendingTransaction(source)
            context.enter(source)
        else:
            options = {"local_first": True, **options}
            with django_errors():
                self.tx = client().transaction(**options).__enter__()
            source = self.tx._core
        self.scope = BackendScope(source, guard_writes, resources)

    def __exit__(self, _type: object, error: Optional[BaseException], _traceback: object) -> None:
        context.leave(self.scope.source)
        if error is None and self.scope.commit_if_pending():
            return
        with django_errors():
            try:
                if error is None:
                    end_if_marked(self.tx)
            finally:
                self.tx.__exit__(None, error, None)
                self.scope.source.kept = self.tx._core.kept


def _begin_on_backends(using: Aliases, options: Dict[str, Any]) -> Optional[OutermostScope]:
    """The short way for the most common block. None if it does not apply."""
    if options.keys() - {"label"} or context.units() or is_test_mode():
        return None
    found = databases(using)
    if not found or not all(isinstance(one, ScopeMixin) for one in found.values()):
        return None
    block = OutermostScope(options, True, found)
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
        if (returns_coroutine(function) or inspect.isgeneratorfunction(function) or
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
    unit = running.unit()
    if unit is not None and not unit.sealed:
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
