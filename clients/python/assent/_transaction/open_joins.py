"""Joins that a program starts with begin() and never ends. The coordinator counts them only while
the client is connected, so a client that leaves without a sign of failure finishes them."""
import asyncio
import functools
import os
import sys
import threading
import weakref
from typing import Any, Dict, List, Optional, Protocol, Set

from .._branch import scope
from .._branch.guard import Guard
from .._transport.backoff import left
from .._transport.coordinators import Coordinators
from .._values import private
from ..v1 import transaction_service_pb2 as api

_failed_threads: "weakref.WeakSet[threading.Thread]" = weakref.WeakSet()


class _Unit(Protocol):
    gtrid: str
    token: str
    deadline: float
    sealed: bool
    operations: Set[object]
    guards: List[Guard]

    @property
    def shared(self) -> object: ...


def _is_failure(error: Optional[BaseException]) -> bool:
    return error.code not in (None, 0) if isinstance(error, SystemExit) else error is not None


@functools.cache
def _watch_failures() -> None:
    """Python passes exit handlers neither the exit status nor how a thread ended."""
    excepthook, exit_ = threading.excepthook, sys.exit

    def thread_failed(failure: Any) -> None:
        if _is_failure(failure.exc_value):
            _failed_threads.add(threading.current_thread())
        excepthook(failure)

    @functools.wraps(exit_)
    def exiting(status: Any = None, /) -> Any:
        if _is_failure(SystemExit(status)):
            _failed_threads.add(threading.current_thread())
        exit_(status)

    threading.excepthook = thread_failed
    setattr(sys, "exit", exiting)


def _process_failed() -> bool:
    return (threading.main_thread() in _failed_threads or _is_failure(sys.exc_info()[1]) or
            private.multiprocessing_failed())


class _Join:
    """Does not keep the unit alive, nor with it the client."""

    def __init__(self, unit: _Unit) -> None:
        self.gtrid, self.token, self.deadline = unit.gtrid, unit.token, unit.deadline
        self._unit = weakref.ref(unit)
        self._owner = scope.caller()
        self._pid = os.getpid()
        self._uncaught = getattr(sys, "last_value", None)

    def close(self) -> bool:
        """Refuses further work, and returns whether the work so far is to count."""
        unit, owner = self._unit(), self._owner
        if self._pid != os.getpid():
            return False
        if isinstance(owner, asyncio.Task):
            # exception() would suppress asyncio's report of an exception that nobody retrieves.
            failed = owner.cancelled() or _is_failure(private.TASK_EXCEPTION.get(owner))
            running = not owner.done()
        else:
            failed, running = owner in _failed_threads, owner in threading.enumerate()
        if unit is not None:
            unit.sealed = True
            if unit.operations or unit.guards or running and owner is not scope.caller():
                return False
        return not failed and getattr(sys, "last_value", None) is self._uncaught


class OpenJoins:
    def __init__(self, coordinators: Coordinators, timeout: float) -> None:
        self._coordinators = coordinators
        self._timeout = timeout
        self._joins: Dict[str, _Join] = {}
        self._complete: Dict[str, _Join] = {}
        self._prune_at = 1
        self._pid = 0

    def add(self, join_id: str, unit: _Unit) -> None:
        _watch_failures()
        util = sys.modules.get("multiprocessing.util")
        if util is not None and self._pid != os.getpid():  # Its children skip atexit.
            self._pid = os.getpid()
            util.Finalize(unit.shared, self.finish, exitpriority=0)
        if len(self._joins) >= self._prune_at:
            for name, join in self._joins.copy().items():
                if not left(join.deadline):
                    self.discard(name)
            self._prune_at = 2 * len(self._joins)
        self._joins[join_id] = _Join(unit)

    def discard(self, join_id: str) -> None:
        self._joins.pop(join_id, None)

    def close(self) -> None:
        """Decides which joins are complete. Runs in the task or thread that closes the client."""
        joins, self._joins = self._joins, {}
        failed = bool(joins) and _process_failed()
        self._complete.update({name: join for name, join in joins.copy().items()
                               if join.close() and not failed and left(join.deadline)})

    def finish(self) -> None:
        """Blocks. A join that stays unfinished aborts its transaction."""
        self.close()
        complete, self._complete = self._complete, {}
        self._coordinators.tell_now("FinishJoin", [
            api.FinishJoinRequest(gtrid=join.gtrid, join_id=name, token=join.token)
            for name, join in reversed(complete.items())], self._timeout)
