"""Begins and ends a transaction over Assent's backends."""
import sys
from contextlib import contextmanager
from typing import Any, Callable, Dict, Iterator, Optional

from django.db import DatabaseError, IntegrityError

from .._branch import scope as context
from .._drivers.local import is_interruption
from .._integrations.django import query_caches
from .._integrations.django.backend import block_observer
from .._integrations.django.errors import also, as_django_error, django_cause
from .._integrations.django.member import Membership
from .._integrations.django.rules import Rules
from .._integrations.django.scope import BackendScope, scope_of
from .._transaction.pending import PendingUnit
from .._transaction.unit import Unit
from ..client import Transaction
from ..errors import Aborted, OutcomeUnknown
from . import _config
from ._config import databases, uses_scopes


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


class _PendingTransaction(Transaction):
    def __init__(self, pending: PendingUnit) -> None:
        self._pending = pending

    @property
    def _core(self) -> Unit:  # type: ignore[override]
        return self._pending.resolve()


class OutermostScope:
    """A transaction over Assent's backends. Its caller adds the databases to `scope`."""

    def __init__(self, options: Dict[str, Any], rules: Rules) -> None:
        self.tx: Transaction
        source: Any
        if options.keys() <= {"label"} and not Unit.observers:
            source = PendingUnit(_config.client()._shared, options.get("label", ""))
            self.tx = source.public = _PendingTransaction(source)
            context.enter(source)
        else:
            options = {"local_first": True, **options}
            with django_errors():
                self.tx = _config.client().transaction(**options).__enter__()
            source = self.tx._core
        self.scope = BackendScope(source, rules)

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


class BlockScope(OutermostScope):
    """It ends with an atomic block that Django or a middleware has begun. `attach` adds that
    block's database to the scope."""

    ended = False

    def __init__(self, options: Dict[str, Any], rules: Rules,
                 attach: Callable[[BackendScope], Membership]) -> None:
        self._outer_error = sys.exc_info()[1]
        super().__init__(options, rules)
        try:
            self.outermost = attach(self.scope)
        except BaseException as error:
            self.__exit__(None, error, None)
            raise
        self.outermost.on_block_end = self._end

    def _end(self) -> None:
        self.ended, self.outermost.on_block_end = True, None
        error = sys.exc_info()[1]
        if error is self._outer_error or not self.outermost.rolled_back:
            error = None
        observing = block_observer.set(None)  # The commit hooks may begin blocks.
        try:
            self.__exit__(None, error, None)
        except BaseException as failure:
            if not isinstance(failure, DatabaseError):
                query_caches.abandon_outermost_block(self.outermost.wrapper.alias)
            raise
        finally:
            block_observer.reset(observing)
