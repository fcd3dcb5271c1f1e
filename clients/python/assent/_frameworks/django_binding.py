"""Makes Django treat an Assent transaction as its outermost atomic block."""
import functools
import threading
from typing import TYPE_CHECKING, Any, Callable

from django.conf import settings
from django.db import DEFAULT_DB_ALIAS, connection, connections, transaction
from django.db.backends.base.base import BaseDatabaseWrapper

from .._core.guard import guard_of
from .._core.io import BACKGROUND_THREAD
from ..errors import Aborted
from ..outcome import Abort, AbortCause

if TYPE_CHECKING:
    from .._core.unit import Unit


def adopt(unit: "Unit", given: Any) -> Any:
    """Accepts Django's connection, or the driver's connection beneath it. Returns the latter."""
    if given is connection:
        given = connections[DEFAULT_DB_ALIAS]
    if isinstance(given, BaseDatabaseWrapper):
        if hasattr(given, "close_if_health_check_failed"):
            given.close_if_health_check_failed()
        given.ensure_connection()
        wrapper = given
    else:
        wrappers = connections.all() if settings.configured else []
        wrapper = next((one for one in wrappers if one.connection is given), None)
        if wrapper is None or given is None:
            return given
    if guard_of(wrapper.connection) is None:  # Otherwise the caller refuses it.
        unit.bindings.append(DjangoBinding(unit, wrapper))
    return wrapper.connection


def _run_hook(hook: Callable[[], Any]) -> None:
    try:
        hook()
    finally:
        if threading.current_thread().name == BACKGROUND_THREAD:
            connections.close_all()


class DjangoBinding:
    """Inside an atomic block Django uses savepoints, defers on_commit, refuses commit() and
    rollback(), and does not reconnect."""

    def __init__(self, unit: "Unit", wrapper: Any) -> None:
        self.wrapper = wrapper
        self._unit = unit
        self._connection = wrapper.connection
        state = {"in_atomic_block": True, "autocommit": False, "commit_on_exit": True,
                 "needs_rollback": wrapper.needs_rollback, "savepoint_ids": [], "run_on_commit": [],
                 "atomic_blocks": [transaction.atomic(wrapper.alias)]}
        self._saved = {name: getattr(wrapper, name) for name in state if hasattr(wrapper, name)}
        for name in self._saved:
            setattr(wrapper, name, state[name])

    async def flush(self) -> None:
        wrapper = self.wrapper
        if wrapper.needs_rollback:
            problem = "is marked for rollback, by set_rollback(True) or by a caught exception"
        elif wrapper.savepoint_ids:
            problem = "is still inside an inner atomic block"
        elif wrapper.connection is not self._connection:
            problem = "has reconnected"
        else:
            return
        message = f"Django's database {wrapper.alias!r} {problem}"
        raise Aborted(message, abort=Abort(AbortCause.CLIENT_ROLLBACK, message=message))

    async def release(self, kept: bool) -> None:
        wrapper = self.wrapper
        self._unit.callbacks += [functools.partial(_run_hook, entry[1])
                                 for entry in wrapper.run_on_commit]
        for name, value in self._saved.items():
            setattr(wrapper, name, value)
        if self._unit.discarded(self._connection) or wrapper.closed_in_transaction:
            if getattr(wrapper, "pool", None):
                wrapper.close()  # Frees its slot.
            if wrapper.in_atomic_block:
                wrapper.closed_in_transaction = wrapper.needs_rollback = True
            else:
                wrapper.connection = None  # Django reconnects at the next query.
