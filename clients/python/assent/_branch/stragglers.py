"""Recognizes tasks and threads that outlive their transaction."""
import asyncio
import threading
from typing import Any, List, Optional, Set, Tuple

from .._drivers.screening import may_write
from . import scope, threads
from .guard import Guard, late_work


def inherited_guards() -> List[Guard]:
    """The guards of the units that the caller belongs to, innermost first."""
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


def note_statement(writers: Optional[Set[Any]], sql: str) -> None:
    """Adds the caller to a unit's `writers`, if it was started in that unit and `sql` may write.
    A worker that is older than the unit, or detached from it, is expected to outlive it."""
    if writers is None or writers.issuperset(workers := threads.workers()):
        return
    if any(unit and unit.writers is writers for unit in (*scope.units(), threads.starter())) and (
            not sql or may_write(sql, True) or may_write(sql, False)):
        writers.update(workers)


def unfinished(writers: Set[Any], owner: object) -> Optional[threads.Worker]:
    """A writer that may be halfway through its work, although the caller is ending the unit."""
    others = writers - {owner, *threads.workers()}
    return next((worker for worker in others if _is_working(worker)), None)


def _is_working(worker: threads.Worker) -> bool:
    if isinstance(worker, threading.Thread):
        # The threads of multiprocessing's ThreadPool outlive their jobs.
        return worker.is_alive() and not type(worker).__module__.startswith("multiprocessing.")
    # A middleware's call_next() returns when the route has, while its task still sends the body.
    return not (worker.done() or isinstance(worker, asyncio.Task) and
                worker.get_name().startswith("starlette.middleware."))
