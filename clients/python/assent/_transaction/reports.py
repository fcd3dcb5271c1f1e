"""Reports finished branches and unused transactions. A report travels with the next Commit to its
group. If none follows, a thread sends it: an event loop might be blocked or closed by then."""
import os
import threading
import time
import weakref
from collections import defaultdict
from typing import Any, Dict, Iterable, List

from .._branch import scope
from .._transport.coordinators import Coordinators, is_transient
from .._transport.failure import CallFailed
from .._transport.io import finish
from .._transport.routes import group_of
from ..v1.transaction_service_pb2 import ReportFinishedRequest

# A report waits for one to two intervals, well within finish_grace (2 s).
_INTERVAL = 0.125
_TIMEOUT = 1.0
# Outlasts an election: the next leader learns a one-phase commit's outcome only from the report.
_RETRIED_FOR = 30.0
_PER_CALL_MAX = 256

Finished = Dict[str, float]  # The time at which each gid was committed, oldest first.


class Reports:
    def __init__(self, coordinators: Coordinators) -> None:
        self._coordinators = coordinators
        self.reset()
        _all.add(self)

    def reset(self) -> None:
        """A forked child leaves its parent's reports and transactions alone."""
        self._lock = threading.RLock()  # Garbage collection may close the client in any thread.
        self.sending = threading.RLock()
        self._finished: Dict[str, Finished] = defaultdict(dict)  # By group.
        self._running = False
        self._coordinators.ahead.reset()

    def add(self, gtrid: str, gids: Iterable[str]) -> None:
        self.put_back(group_of(gtrid), dict.fromkeys(gids, time.monotonic()))

    def take(self, group: str) -> Finished:
        """For a request that is about to be sent."""
        with self._lock:
            if len(self._finished[group]) <= _PER_CALL_MAX:
                return self._finished.pop(group)
            waiting = self._finished[group]
            return {gid: waiting.pop(gid) for gid in list(waiting)[:_PER_CALL_MAX]}

    def put_back(self, group: str, finished: Finished) -> None:
        if finished:
            with self._lock:
                self._finished[group].update(finished)
            self.send_later()

    def send_later(self) -> None:
        with self._lock:
            if not self._running:
                try:
                    with scope.detached():
                        threading.Thread(target=self._run, name="assent-report",
                                         daemon=True).start()
                except RuntimeError:  # No threads are left, or the interpreter is exiting.
                    return
                self._running = True

    async def send_now(self, gtrid: str) -> None:
        """For a caller that depends on the end of this transaction."""
        await self._send(self._coordinators, group_of(gtrid), [], _RETRIED_FOR)

    async def report(self, gtrid: str, gids: Iterable[str]) -> None:
        """Returns when the leader has these gids. In the queue, another call could delay them."""
        if finished := dict.fromkeys(gids, time.monotonic()):
            await self._call(self._coordinators, group_of(gtrid), finished, [], _RETRIED_FOR)

    async def send_all(self) -> None:
        for group in list(self._finished):
            await self._send(self._coordinators, group, [], _RETRIED_FOR)

    def flush(self, retry_for: float = _RETRIED_FOR) -> None:
        self._coordinators.ahead.expire()
        self._send_due(0, retry_for)

    def close(self) -> None:
        self.flush(retry_for=0)

    def _run(self) -> None:
        while True:
            time.sleep(_INTERVAL)
            self._send_due(_INTERVAL, _RETRIED_FOR)
            with self._lock:
                if not (self._finished or self._coordinators.ahead):
                    self._running = False
                    return

    def _send_due(self, waited: float, retry_for: float) -> None:
        with self.sending:
            with self._lock:
                due: Dict[str, List[str]] = {
                    group: [] for group, finished in self._finished.items()
                    if time.monotonic() - min(finished.values()) >= waited}
            for gtrid in self._coordinators.ahead.take_unused():
                due.setdefault(group_of(gtrid), []).append(gtrid)
            for group, unused in due.items():
                finish(self._send(self._coordinators.blocking, group, unused, retry_for))

    async def _send(self, coordinators: Coordinators, group: str, unused: List[str],
                    retry_for: float) -> None:
        finished = self.take(group)
        while finished or unused:
            if not await self._call(coordinators, group, finished, unused[:_PER_CALL_MAX],
                                    retry_for):
                return
            unused = unused[_PER_CALL_MAX:]
            finished = self.take(group) if len(finished) == _PER_CALL_MAX else {}

    async def _call(self, coordinators: Coordinators, group: str, finished: Finished,
                    unused: List[str], retry_for: float) -> bool:
        request = ReportFinishedRequest(gids=list(finished), unused=unused)
        try:
            await coordinators.call("ReportFinished", request, time.monotonic() + _TIMEOUT,
                                    is_transient, group=group)
        except CallFailed as failed:
            if is_transient(failed.failure):
                self.put_back(group, {gid: since for gid, since in finished.items()
                                      if time.monotonic() - since < retry_for})
            return False
        return True


_all: "weakref.WeakSet[Reports]" = weakref.WeakSet()
_forking = threading.local()


def _before_fork() -> None:
    """A thread that is inside gRPC during a fork leaves it unusable in the child."""
    held: List[Any] = sorted((reports.sending for reports in _all), key=id)
    for lock in held:
        lock.acquire()
    _forking.held = held


def _in_parent() -> None:
    for lock in _forking.held:
        lock.release()


def _in_child() -> None:
    for reports in _all:
        reports.reset()


os.register_at_fork(before=_before_fork, after_in_parent=_in_parent, after_in_child=_in_child)
