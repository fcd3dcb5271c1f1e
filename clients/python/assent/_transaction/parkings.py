"""The parkings of a client (docs/internals/resumed-joins.md)."""
import os
import secrets
import threading
import time
from typing import Callable, Dict, Hashable, NamedTuple, Protocol, Set, Tuple, TypeVar, cast

from .._transport.backoff import left
from .._transport.io import Io

_POLL_INTERVAL = 0.01


class Seat(NamedTuple):
    """Parking.server and Parking.process."""

    server: str
    process: str


class _Parking(Protocol):
    def admit(self, call: object) -> bool:
        """False if it takes no more calls."""

    def stop_within(self, seconds: float) -> None: ...


P = TypeVar("P", bound=_Parking)


class _OfProcess:
    def __init__(self) -> None:
        name = secrets.token_hex(8)
        self.seat = Seat(name, name)
        self.lock = threading.Lock()
        self.newest: Dict[Tuple[Hashable, str], _Parking] = {}
        self.all: Dict[_Parking, Tuple[Hashable, str]] = {}


class Parkings:
    """A forked child has its own. It keeps its parent's alive, because garbage collection would
    close their connections."""

    def __init__(self, io: Io) -> None:
        self._io = io
        self._processes: Dict[int, _OfProcess] = {}

    @property
    def _own(self) -> _OfProcess:
        pid = os.getpid()
        return self._processes.get(pid) or self._processes.setdefault(pid, _OfProcess())

    @property
    def seat(self) -> Seat:
        """The seat of a join that no other process can forward to this one."""
        return self._own.seat

    def enter(self, gtrid: str, call: object, create: Callable[[], P]) -> P:
        """Sessions can't move to another event loop, so each loop has its own parking."""
        own, key = self._own, (self._io.place(), gtrid)
        with own.lock:
            parking = own.newest.get(key)
            if parking is None or not parking.admit(call):
                parking = own.newest[key] = create()
                own.all[parking] = key
                parking.admit(call)
        return cast(P, parking)

    def remove(self, parking: _Parking) -> None:
        own = self._own
        with own.lock:
            key = own.all.pop(parking)
            if own.newest.get(key) is parking:
                del own.newest[key]

    async def drain(self, grace: float, patience: float) -> None:
        """Each parking waits `grace` seconds for its caller, and then ends by itself. The further
        `patience` is for one whose call is still running, or whose event loop has stopped."""
        own = self._own
        with own.lock:
            stopping: Set[_Parking] = set(own.all)
        for parking in stopping:
            parking.stop_within(grace)
        give_up_at = time.monotonic() + grace + patience
        while any(parking in own.all for parking in stopping) and left(give_up_at):
            await self._io.sleep(_POLL_INTERVAL)
