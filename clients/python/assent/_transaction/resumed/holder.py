"""Decides which call may use a parking's sessions, and who ends them. It does no I/O."""
import enum
import threading
from concurrent.futures import Future
from typing import Dict, Optional, Set


class Verdict(enum.Enum):
    PREPARE = enum.auto()
    PREPARE_EARLY = enum.auto()  # The process is stopping.
    ROLL_BACK = enum.auto()


class Duty(enum.Enum):
    """The action that the caller of a method must take. A holder assigns each at most once."""

    NONE = enum.auto()
    WATCH = enum.auto()  # Wait for the leader's order.
    END = enum.auto()    # Carry out the verdict. No call uses the sessions any more.


class Holder:
    """Any thread may use it."""

    def __init__(self) -> None:
        self.verdict: Optional[Verdict] = None
        self.turns = 0  # The number of calls that have got the turn.
        self._lock = threading.RLock()  # A future's callbacks run under it.
        self._calls: Set[object] = set()
        self._turn: object = None
        self._waiting: Dict[object, "Future[bool]"] = {}  # In the order of their arrival.
        self._watched = self._ended = False

    def enter(self, call: object) -> bool:
        with self._lock:
            if self.verdict is None:
                self._calls.add(call)
            return self.verdict is None

    def request_turn(self, call: object) -> "Future[bool]":
        """The result is false if the call will never get the turn. It keeps it until leave()."""
        granted: "Future[bool]" = Future()
        granted.set_running_or_notify_cancel()  # A cancelled waiter must not cancel it.
        with self._lock:
            if self.verdict is not None or call not in self._calls:
                granted.set_result(False)
            elif self._turn is call:
                granted.set_result(True)
            else:
                granted = self._waiting.setdefault(call, granted)
                self._pass_turn()
        return granted

    def _pass_turn(self) -> None:
        if self._turn is None and self._waiting:
            self._turn = next(iter(self._waiting))
            self.turns += 1
            self._waiting.pop(self._turn).set_result(True)

    def leave(self, call: object, failed: bool, left_work: bool) -> Duty:
        """`failed`: its failure aborts the transaction. `left_work`: the parking now has a session
        or a commit hook."""
        with self._lock:
            self._calls.remove(call)
            if waiting := self._waiting.pop(call, None):
                waiting.set_result(False)
            if self._turn is call:
                self._turn = None
            if failed or not (left_work or self._watched or self._calls or self.verdict):
                return self.close(Verdict.ROLL_BACK)
            if self.verdict is not None:
                return self._end_if_free()
            self._pass_turn()
            if self._watched or not left_work:
                return Duty.NONE
            self._watched = True
            return Duty.WATCH

    def close(self, verdict: Verdict) -> Duty:
        """PREPARE_EARLY is ignored while a call runs. Until the end has begun, ROLL_BACK replaces
        another verdict."""
        with self._lock:
            if self._ended or verdict is Verdict.PREPARE_EARLY and self._calls:
                return Duty.NONE
            if self.verdict is None or verdict is Verdict.ROLL_BACK:
                self.verdict = verdict
            while self._waiting:
                self._waiting.popitem()[1].set_result(False)
            return self._end_if_free()

    def _end_if_free(self) -> Duty:
        if self._ended or self._turn is not None:
            return Duty.NONE
        self._ended = True
        return Duty.END
