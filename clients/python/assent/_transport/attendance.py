"""The liveness stream, by which a coordinator detects the death of this process and rolls back its
uncommitted transactions within seconds. One thread keeps the stream open, on its own connection."""
import math
import os
import secrets
import threading
import time
import weakref
from typing import Any, Callable, Dict, List, Optional

import grpc
from grpc import StatusCode

from .._values.log import log
from ..v1 import transaction_service_pb2 as api
from . import greenlets
from .channels import Server
from .failure import read
from .io import finish

# No thread waits for the end of the stream: it would take part in every reply that other threads
# wait for, which slows a transaction by a fifth. The stream is reopened instead, in case it broke.
_RENEWED_EVERY = 1.0
# How long a fork waits for the reply to a call before it cancels the call.
_FORK_PATIENCE = 0.05
# The timeout of the final report, which is not retried.
_GOODBYE_TIMEOUT = 1.0


# The limit on streams. A dead node is retried until more recently used nodes evict it.
_PLACES_MAX = 8


class Attendance:
    """One stream for each leader. A cluster with several groups has several leaders."""

    def __init__(self, dial: Callable[[str], Server]) -> None:
        """`dial` is called with an address, and its server is used by one thread."""
        self._dial = dial
        self.reset()
        _attendances.add(self)

    def reset(self) -> None:
        """A forked child is a new client, with its own transactions."""
        self.client = secrets.randbits(63) + 1  # Sent with each Begin.
        self._lock = threading.Lock()
        self._places: Dict[str, _Place] = {}  # Least recently used first.

    def attend(self, address: str) -> None:
        """Opens a stream to the node that has begun a transaction, unless one is open."""
        place = self._places.get(address)
        if place is None or len(self._places) > 1:
            place = self._find(address)
        place.attend(address)

    def attend_and_wait(self, address: str, timeout: float) -> None:
        """Returns when the coordinator has seen this client, or after the timeout."""
        place = self._find(address)
        place.attend(address)
        place.answered.wait(timeout)

    def _find(self, address: str) -> "_Place":
        dropped = []
        with self._lock:
            place = self._places.pop(address, None) or _Place(self._dial, self.client)
            self._places[address] = place
            while len(self._places) > _PLACES_MAX:
                dropped.append(self._places.pop(next(iter(self._places))))
        for one in dropped:
            one.stop()
        return place

    def leave(self) -> None:
        """Closes the streams without aborting open transactions, which another process may
        continue."""
        with self._lock:
            places = list(self._places.values())
        for place in places:
            place.leave()


class _Place:
    def __init__(self, dial: Callable[[str], Server], client: int) -> None:
        self._dial = dial
        self.client = client
        self._warned = False
        self._reset()
        _all.add(self)

    def _reset(self) -> None:
        self.address = ""  # The node of the current or last attempted stream.
        self._lock = threading.Lock()
        self._calling = threading.Lock()  # Held by the stream's thread while it is in gRPC.
        self._thread: Optional[threading.Thread] = None
        self._call: Any = None
        self._server: Optional[Server] = None
        self._stuck_at = math.inf  # The call counts as stuck if it has no reply by then.
        self.answered = threading.Event()
        self._ending = threading.Event()

    def attend(self, address: str) -> None:
        """Opens the stream, unless it is already open to this address."""
        if self._attends(address):
            return
        with self._lock:
            if self._attends(address):
                return
            self._stop()
            self.address = address
            self._start()

    def _attends(self, address: str) -> bool:
        """With certificates that have expired, the call would wait for a connection forever."""
        server = self._server
        return address == self.address and not (
            time.monotonic() > self._stuck_at and server is not None and server.outdated)

    def stop(self) -> None:
        with self._lock:
            self._stop()
            self.address = ""

    def _start(self) -> None:
        self._ending = threading.Event()
        self._thread = threading.Thread(target=self._run, args=(self.address, self._ending),
                                        name="assent-attend", daemon=True)
        self._thread.start()

    def _stop(self) -> None:
        if self._thread is None:
            return
        self._ending.set()
        call = self._call
        if call is not None:
            call.cancel()
        if self._thread is not threading.current_thread():  # Garbage collection may run there.
            self._thread.join()
        self._thread = None

    def _run(self, address: str, ending: threading.Event) -> None:
        server = self._server = self._dial(address)
        before = None
        while not ending.is_set():
            with self._calling:
                finish(server.renew(_RENEWED_EVERY))
                self._stuck_at = time.monotonic() + _RENEWED_EVERY
                call = self._call = server.stub.Attend(api.AttendRequest(client=self.client),
                                                       wait_for_ready=True)
                if ending.is_set():  # _stop() may have cancelled only the previous call.
                    call.cancel()
                try:
                    next(call)
                except StopIteration:
                    pass
                except grpc.RpcError as error:
                    if error.code() is StatusCode.UNIMPLEMENTED:
                        break  # The coordinator is too old for Attend. Do not retry.
                    failure = read(error, f"Attend at coordinator {address}")
                    if failure.denied and not self._warned:
                        self._warned = True
                        log.warning("%s", failure.message)
                    if not ending.is_set() and failure.answered:
                        self.address = ""  # Denied, or not the leader: wait for the next Begin.
                        break
                finally:
                    self._stuck_at = math.inf
                    self.answered.set()
                if before is not None:
                    before.cancel()
                before = call
            ending.wait(_RENEWED_EVERY)
        with self._calling:
            finish(server.close())

    def leave(self) -> None:
        with self._lock:
            if self._thread is None or not self._thread.is_alive():
                return
            server = self._dial(self.address)
            try:
                greenlets.shielded(server.stub.ReportFinished,
                                   api.ReportFinishedRequest(leaving=self.client),
                                   timeout=_GOODBYE_TIMEOUT)
            except grpc.RpcError:
                pass  # The coordinator is unreachable, so the report is dropped.
            finish(server.close())
            self._stop()
            self.address = ""

    # A thread that is in gRPC during a fork leaves gRPC unusable in the child.

    def before_fork(self) -> None:
        self._lock.acquire()
        # Repeated, because the thread may still be starting the call that has to be cancelled.
        while not self._calling.acquire(timeout=_FORK_PATIENCE):
            if self._call is not None:
                self._call.cancel()

    def after_fork_in_parent(self) -> None:
        self._calling.release()
        self._lock.release()

    def after_fork_in_child(self) -> None:
        _of_parents.extend([self._call, self._server])
        self._reset()


_attendances: "weakref.WeakSet[Attendance]" = weakref.WeakSet()
_all: "weakref.WeakSet[_Place]" = weakref.WeakSet()
_held: List[_Place] = []  # During a fork.
_of_parents: List[Any] = []  # Calls and channels that a child must not end.


def _before_fork() -> None:
    _held.extend(_all)
    for one in _held:
        one.before_fork()


def _after_fork_in_parent() -> None:
    while _held:
        _held.pop().after_fork_in_parent()


def _after_fork_in_child() -> None:
    while _held:
        _held.pop().after_fork_in_child()
    for one in _attendances:
        one.reset()


os.register_at_fork(before=_before_fork, after_in_parent=_after_fork_in_parent,
                    after_in_child=_after_fork_in_child)
