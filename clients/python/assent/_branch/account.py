"""A caller's record of its collected calls (docs/internals/resumed-joins.md)."""
import enum
import threading
from dataclasses import dataclass
from typing import Callable, Dict, Hashable, List, Optional, Set

from .._values import receipts
from .._values.receipts import Receipt
from ..v1.transaction_service_pb2 import CallAccount
from .moments import START, now

_REDIRECTS = (301, 302, 303, 307, 308)
_ENTRIES_MAX = 10_000  # Of each list of CallAccount.


class State(enum.Enum):
    RUNNING = enum.auto()
    KEPT = enum.auto()
    FAILED = enum.auto()
    NOT_JOINED = enum.auto()  # It has succeeded without a receipt.


@dataclass(eq=False)
class Entry:
    """One call. Only its account changes it."""

    id: str
    name: str  # For messages.
    request: Optional[Hashable]  # Equal for the retries of a request with an idempotency key.
    acknowledged: bool
    # Whether the program has stopped waiting for the call's job.
    is_abandoned: Optional[Callable[[], bool]]
    started: int
    ended: int = START
    state: State = State.RUNNING
    status: Optional[int] = None
    receipt: Optional[Receipt] = None


class Account:
    """The calls of one transaction or join. It does no I/O, and is thread-safe."""

    def __init__(self) -> None:
        self._lock = threading.RLock()  # Garbage collection may roll a Session back.
        self._calls: List[Entry] = []
        self._running: Set[Entry] = set()
        self._open_failures: List[Entry] = []  # In the order of their end.
        self._last_effect = START
        self._repeated = False

    def start(self, name: str, request: Optional[Hashable] = None, reads: bool = False,
              is_abandoned: Optional[Callable[[], bool]] = None) -> Entry:
        """`reads`: its failure needs no acknowledgement."""
        call = Entry(receipts.new_id(), name, request, reads, is_abandoned, started=now())
        with self._lock:
            self._calls.append(call)
            self._running.add(call)
        return call

    def answer(self, call: Entry, status: int, header: str, repeated: bool = False) -> None:
        """`header`: the value of Assent-Receipt. `repeated`: the HTTP library has sent the request
        more than once, and has discarded the earlier replies."""
        receipt = receipts.read(header, call.id)
        with self._lock:
            if call.state is not State.RUNNING:
                return
            call.status, call.receipt = status, receipt
            self._repeated |= repeated
            if receipt is not None:
                self._end(call, State.FAILED if receipt.undone else State.KEPT)
            elif status in _REDIRECTS or status >= 400:
                call.acknowledged |= status in _REDIRECTS
                self._end(call, State.FAILED)
            else:
                self._end(call, State.NOT_JOINED)

    def lose(self, call: Entry) -> None:
        """The application did not get the whole reply, even if its head has arrived."""
        with self._lock:
            if call.state in (State.RUNNING, State.KEPT):
                call.status = call.receipt = None
                self._end(call, State.FAILED)

    def _end(self, call: Entry, state: State) -> None:
        call.state, call.ended = state, now()
        if state is State.FAILED:
            self._open_failures.append(call)
        elif call.receipt is None or call.receipt.effects:
            self._last_effect = call.ended
        self._running.discard(call)

    def acknowledge(self, call: Entry) -> None:
        """It has no effect on a call that has not failed."""
        with self._lock:
            call.acknowledged |= call.state is State.FAILED

    def is_running(self, call_id: str) -> bool:
        with self._lock:
            return any(call.id == call_id for call in self._running)

    def has_effects_since(self, moment: int) -> bool:
        """Whether a rollback to that moment would leave the work of a call behind."""
        with self._lock:
            return bool(self._running) or self._last_effect > moment

    @property
    def has_effects(self) -> bool:
        """If true, a join can't be undone alone, and must not claim `no_effects`."""
        return self.has_effects_since(START)

    def acknowledge_since(self, moment: int) -> None:
        """For a rollback to a savepoint that was set at that moment."""
        with self._lock:
            earlier = []
            while self._open_failures and self._open_failures[-1].ended > moment:
                call = self._open_failures.pop()
                call.acknowledged |= call.started > moment
                if not call.acknowledged:
                    earlier.append(call)
            self._open_failures += reversed(earlier)

    def _handled(self) -> List[Entry]:
        """The failed calls that the application, a rollback or a retry has acknowledged."""
        for call in self._calls:
            if call.state is State.KEPT and call.is_abandoned is not None and call.is_abandoned():
                self.lose(call)
        successes: Dict[Hashable, int] = {}
        for call in self._calls:
            if call.state is State.KEPT and call.request is not None:
                successes[call.request] = max(call.ended, successes.get(call.request, START))
        return [call for call in self._calls if call.state is State.FAILED and (
            call.acknowledged or successes.get(call.request, START) > call.started)]

    def obstacle(self) -> str:
        """Why the work of the caller must not be kept. Empty if it may."""
        if not self._calls:
            return ""
        with self._lock:
            handled = set(self._handled())
            for call in self._calls:
                if call.state is not State.KEPT and call not in handled:
                    return describe(call)
            if max(len(handled), len(self._calls) - len(handled)) > _ENTRIES_MAX:
                return (f"it has made {len(self._calls)} calls to services, and the limit is "
                        f"{_ENTRIES_MAX}: split the transaction")
        return ""

    def message(self, undone: bool = False) -> Optional[CallAccount]:
        """For Commit or FinishJoin; None if there was no call. `undone`: the join has been rolled
        back, so it keeps no receipt, and acknowledges all its calls."""
        if not self._calls:
            return None
        with self._lock:
            handled = self._calls if undone else self._handled()
            kept = [call.receipt.join_id for call in self._calls
                    if call.state is State.KEPT and call.receipt is not None and not undone]
            return CallAccount(
                receipts=dict.fromkeys(kept), acknowledged=[call.id for call in handled],
                unanswered=self._repeated or any(call.receipt is None for call in handled))


def describe(call: Entry) -> str:
    """Why a call that was not kept prevents the commit."""
    if call.state is State.RUNNING:
        return (f"the call {call.name} has not ended: wait for its reply before the end of the "
                "transaction")
    if call.state is State.NOT_JOINED:
        return (f"the call {call.name} was answered with status {call.status} but without a "
                "receipt, so the service may have committed by itself: upgrade its Assent client, "
                "add Assent's middleware to it, let the headers Assent-Call and Assent-Receipt "
                "pass every proxy, or remove the host from propagate_to")
    if call.is_abandoned is not None and call.is_abandoned():
        return (f"the application has stopped waiting for the job that made the call {call.name}: "
                "use the timeout of the HTTP library, or retry the call with an idempotency key")
    result = "got no reply" if call.status is None else f"failed with status {call.status}"
    return (f"the call {call.name} {result}, and the application has not acknowledged that: if it "
            "handles the failure, pass the response or the exception to assent.acknowledge()")
