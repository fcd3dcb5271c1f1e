"""The blocks and atomic requests of assent.django on Django's own backends. Importing this module
wraps methods of Django."""
import sys
from contextlib import contextmanager
from typing import Any, Dict, Iterator

from ..._integrations.django.hooks import wrap_on_instance
from ..._integrations.django.scope import require_autocommit
from ..._transaction.unit import Unit
from ...django._requests import SurroundedBlocks
from ...django._transactions import atomic
from ...errors import InvalidArgument
from . import escapes
from .binding import is_enlisted

escapes.install_hooks()


def require_idle(databases: Dict[str, Any]) -> None:
    for database in databases.values():
        if database.in_atomic_block:
            raise InvalidArgument(
                f"the database {database.alias!r} is already in an atomic block: make the Assent "
                "transaction the outermost one. With ATOMIC_REQUESTS, install "
                "assent.django.Middleware, or decorate the view with assent.django.atomic. In a "
                "TestCase, set ASSENT['TEST_MODE']")


@contextmanager
def inner_block(unit: Unit, databases: Dict[str, Any]) -> Iterator[None]:
    """It sets no savepoint, so any failure aborts the whole transaction."""
    with unit.working():
        missing = {resource: one for resource, one in databases.items() if not is_enlisted(one)}
        require_idle(missing)
        for resource, database in missing.items():
            unit.public.enlist(resource, database)
        yield


class RequestBlocks(SurroundedBlocks):
    """The transaction of an atomic request covers all databases that have a resource."""

    def watch(self) -> None:
        require_autocommit(self._databases[0])  # atomic() checks the others.
        super().watch()
        wrap_on_instance(self._stack, self._databases[0], "get_autocommit", self._get_autocommit)

    def _closed(self) -> bool:
        """A block's calls at its start and end must not open a database that it does not use."""
        database = self._databases[0]
        return bool(not database.in_atomic_block and database.connection is None and
                    database.settings_dict["AUTOCOMMIT"])

    def _get_autocommit(self, original: Any) -> Any:
        return self._closed() or original()

    def _set_autocommit(self, original: Any, autocommit: bool, **by_atomic: bool) -> None:
        if autocommit and self._closed():
            return
        if not (any(by_atomic.values()) and self._expected and self.unit is None):
            original(autocommit, **by_atomic)
            return
        self._rolled_back, self._outer_error = False, sys.exc_info()[1]
        self.unit = self._transaction.enter_context(atomic(**self._options))._core
        database = self._databases[0]
        try:
            database.savepoint_ids.append(database.savepoint())  # The block releases it at its end.
        except BaseException:
            self._block_has_ended()
            raise
