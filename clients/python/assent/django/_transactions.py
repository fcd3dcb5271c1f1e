"""Transactions and joins over Django's connections."""
import functools
import inspect
from contextlib import contextmanager
from typing import Any, Callable, Dict, Iterator, List, TypeVar, overload

from django.db.backends.utils import CursorWrapper

from .._branch import threads
from .._branch.guard import guard_of, late_work
from .._branch.patching import returns_coroutine, wrap_method
from .._drivers.screening import may_write
from .._integrations import django_binding, django_exposure
from .._integrations.django_dormant import dormant_of
from .._transaction import running
from .._values import private
from ..client import Transaction
from ..context import Carrier
from ..errors import InvalidArgument
from ._config import RESOURCE, Aliases, client, databases, resources

T = TypeVar("T")
Function = TypeVar("Function", bound=Callable[..., Any])


def _refuse_escape(original: Any, cursor: Any, sql: Any, *args: Any, **kwargs: Any) -> Any:
    unit, database = running.unit() or running.starter(), cursor.db
    django_binding.note_refusal(database)  # callproc() bypasses Django's execute wrappers.
    resource = database.settings_dict.get(RESOURCE, "")
    if (unit is None or resource is None or guard_of(database.connection) is not None or
            not may_write(str(sql), database.vendor == "postgresql")):
        return original(cursor, sql, *args, **kwargs)
    if unit.sealed:
        raise late_work(database.alias)
    remedy = ("use assent.django.atomic() or assent.django.Middleware, include the alias in "
              "`using`, and write from the thread that began the transaction" if resource else
              f"set its {RESOURCE}, to None if it is to commit independently")
    raise unit.refuse(f"a write to the database {database.alias!r} would not be part of the "
                      f"transaction: {remedy}")


threads.install_hooks()
django_exposure.install_hooks()
for _name in ("execute", "executemany", "callproc"):
    wrap_method(CursorWrapper, _name, _refuse_escape)


def _idle_databases(using: Aliases) -> Dict[str, Any]:
    found = databases(using)
    for database in found.values():
        if database.in_atomic_block:
            raise InvalidArgument(
                f"the database {database.alias!r} is already in an atomic block: make the Assent "
                "transaction the outermost one. With ATOMIC_REQUESTS, install "
                "assent.django.Middleware, or decorate the view with assent.django.atomic")
    return found


@contextmanager
def _block(using: Aliases, options: Dict[str, Any]) -> Iterator[Transaction]:
    unit = running.unit()
    if unit is None or unit.sealed:
        with client().transaction(connections=_idle_databases(using), **options) as tx:
            yield tx
        return
    # A savepoint can't undo the work of other services, so a failure here aborts everything.
    with unit.working():
        satisfied = {"isolation"} if options.get("isolation") in (None, unit.isolation) else set()
        for name in options.keys() - {"label"} - satisfied:
            raise InvalidArgument(f"{name} can't be applied inside another Assent transaction: "
                                  "pass it to the outermost one")
        if not isinstance(unit.public, Transaction):
            raise InvalidArgument("Django can't take part in a transaction of AsyncClient: use "
                                  "assent.django.Middleware, also under ASGI")
        missing = [one.alias for one in databases(using).values()
                   if not (dormant_of(one) or guard_of(one.connection))]
        for resource, database in _idle_databases(missing).items():
            unit.public.enlist(resource, database)
        yield unit.public


class Atomic:
    """A context manager and a decorator."""

    def __init__(self, using: Aliases, options: Dict[str, Any]) -> None:
        self._block = functools.partial(_block, using, options)
        self._open: List[Any] = []

    def __enter__(self) -> Transaction:
        block = self._block()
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
        wrapped = self._block()(function)
        # On a view, it takes the place of ATOMIC_REQUESTS.
        exempt = {*private.DJANGO_NON_ATOMIC.find(function, ()), *resources()}
        setattr(wrapped, private.DJANGO_NON_ATOMIC.name, exempt)
        return wrapped


@overload
def atomic(using: Aliases = None, **options: Any) -> Atomic: ...


@overload
def atomic(using: Function) -> Function: ...


def atomic(using: Any = None, **options: Any) -> Any:
    """Like django.db.transaction.atomic, for several databases. Inside another Assent transaction
    it becomes part of that one.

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
    return client().run(work, connections=_idle_databases(using), retry_for=retry_for, **options)


def join(carrier: Carrier, *, using: Aliases = None, **options: Any) -> Transaction:
    """Client.join with Django's connections, for calls that do not pass through the middleware."""
    return client().join(carrier, connections=_idle_databases(using), **options)
