"""Lets the coordinator notice when this process dies, so that what it has not committed is rolled
back after seconds. One thread holds a call open there, over a connection of its own."""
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

# Nobody waits for the end of the call: a thread that did would take part in each answer that others
# wait for, which makes a transaction a fifth slower. So the call is made anew, in case it broke.
_RENEWED_EVERY = 1.0
# How long a fork waits for a call to be answered; then it is given up.
_FORK_PATIENCE = 0.05
# Of the last word, which is lost where nobody hears it in time.
_GOODBYE_TIMEOUT = 1.0


# Nodes that may lead; a dead one is asked until others have taken its place here.
_PLACES_MAX = 8


class Attendance:
    """Several coordinators lead where there are several groups of them."""

    def __init__(self, dial: Callable[[str], Server]) -> None:
        """`dial` is called with an address, and its server is used by one thread."""
        self._dial = dial
        self.reset()
        _attendances.add(self)

    def reset(self) -> None:
        """Another process begins transactions of its own."""
        self.client = secrets.randbits(63) + 1  # Goes with each Begin.
        self._lock = threading.Lock()
        self._places: Dict[str, _Place] = {}  # The one that was used last at the end.

    def attend(self, address: str) -> None:
        """A transaction was begun there."""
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
        """Transactions that are open now are left to whoever goes on with them."""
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
        self.address = ""  # Where we attend, or have tried to.
        self._lock = threading.Lock()
        self._calling = threading.Lock()  # Held by our thread while it is inside of gRPC.
        self._thread: Optional[threading.Thread] = None
        self._call: Any = None
        self._server: Optional[Server] = None
        self._stuck_at = math.inf  # If the call is still unanswered then.
        self.answered = threading.Event()
        self._ending = threading.Event()

    def attend(self, address: str) -> None:
        """A transaction was begun there."""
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
        if self._thread is not threading.current_thread():  # Which may collect garbage.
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
                if ending.is_set():  # Whoever set it may have seen the call before.
                    call.cancel()
                try:
                    next(call)
                except StopIteration:
                    pass
                except grpc.RpcError as error:
                    if error.code() is StatusCode.UNIMPLEMENTED:
                        break  # The coordinator is older than this call: never again there.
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
                pass  # Nobody is there who could miss us.
            finish(server.close())
            self._stop()
            self.address = ""

    # ---- Forks: who is inside of gRPC then leaves it so that the child can't use it --------------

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
