"""Recognizes tasks and threads that have outlived their transaction."""
from typing import Any, List, Optional, Tuple

from . import scope, threads
from .guard import Guard, late_work


def inherited_guards() -> List[Guard]:
    """Those of the units that the caller belongs to, innermost first."""
    return [guard for unit in (*scope.units(), threads.starter()) if unit for guard in unit.guards]


def refuse_late_work(connection: Any) -> None:
    """Raises if the caller belongs to a transaction that has finished with this connection."""
    guard = _innermost_guard(scope.units(), connection) or _innermost_guard(
        (threads.starter(),), connection)
    if guard is not None and guard.sealed and scope.caller() not in guard.borrowers:
        raise late_work(guard.resource)


def _innermost_guard(units: Tuple[Optional[scope.Scope], ...], connection: Any) -> Optional[Guard]:
    for unit in units:
        for guard in unit.guards if unit else ():
            if guard.driver.connection is connection and not guard.driver.recycled():
                return guard
    return None
