"""Relates the calls that have carried a transaction to its savepoints, which can't undo them."""
import threading
import weakref
from typing import Dict, List, Optional, Protocol, Set

from .._values.aborts import aborted
from ..errors import Aborted
from .account import Account
from .moments import START, now

_KEPT = ("a savepoint or a Session was rolled back, but that can't undo the call to another "
         "service that lies in between: run the statements that may fail before the call, or let "
         "the failure end the transaction")


class _Unit(Protocol):
    def fail(self, error: BaseException) -> None: ...

    def database_failure(self, undone: bool = False) -> Optional[Aborted]: ...


class Calls:
    """The calls of one unit. Unlike headers that the application has read, each has a known end."""

    def __init__(self, unit: _Unit, account: Account) -> None:
        self._unit = weakref.ref(unit)
        self._account = account
        self._lock = threading.RLock()  # Garbage collection may roll a Session back.
        self._running: Set[object] = set()  # Those that are not collected.
        self._last_end = self._last_headers = START
        self._postponed: Optional[List[Aborted]] = None

    @property
    def any_uncollected(self) -> bool:
        return bool(self._running) or self._last_end != START

    def start(self, call: object) -> None:
        self._running.add(call)

    def end(self, call: object) -> None:
        with self._lock:
            self._last_end = now()
            self._running.discard(call)

    def note_headers(self) -> None:
        """The application has read the headers, for a call that it sends itself."""
        self._last_headers = now()

    def note_rollback(self, since: int, exact: bool = True, wrote: bool = False) -> None:
        """Aborts the unit if a call may have had effects since that moment. `exact`: the savepoint
        was set then, so it encloses the failed calls too. Otherwise it may be younger, and a read
        of the headers counts only if the rollback undoes a write (`wrote`)."""
        by_hand = (exact or wrote) and START < since < self._last_headers
        if (by_hand or self._running or self._last_end > since or
                self._account.has_effects_since(since)):
            self.abort(self._kept())
        elif exact and since != START:
            self._account.acknowledge_since(since)

    def _kept(self) -> Aborted:
        """The abort is transient if a transient error may have caused the rollback."""
        unit = self._unit()
        cause = unit.database_failure(undone=True) if unit else None
        if cause is None or not cause.retryable:
            return aborted(_KEPT)
        return Aborted(f"{cause}; then {_KEPT}", abort=cause.abort, retryable=True)

    def postpone(self, failures: Optional[List[Aborted]]) -> None:
        """While it has a list, abort() only adds to that, and its owner must fail the unit."""
        with self._lock:
            self._postponed = failures

    def abort(self, failure: Aborted) -> None:
        """For a rollback that can't undo a call."""
        with self._lock:
            if self._postponed is not None:
                self._postponed.append(failure)
            elif unit := self._unit():
                unit.fail(failure)


class Savepoints:
    """The moments at which the savepoints of one connection were set."""

    def __init__(self) -> None:
        self._moments: Dict[str, int] = {}

    def note(self, name: str) -> None:
        self._moments[name.upper()] = now()

    def moment(self, name: str) -> int:
        return self._moments.get(name.upper(), START)
