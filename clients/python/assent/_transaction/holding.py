"""Limits the sessions that a client's finished joins hold, in number and in time."""
import os
import time
from typing import Set

from .._transport.backoff import left
from .._transport.io import Io
from ..errors import InvalidArgument

_RELEASE_WAIT = 3.0  # For the last call that waits, and for the report.
_POLL_INTERVAL = 0.01


class Slot:
    """The right to hold one session."""

    def __init__(self, until: float) -> None:
        self.until = until


class Holding:
    """Needs no lock: a race can only refuse a slot."""

    def __init__(self, io: Io, maximum: int) -> None:
        if not isinstance(maximum, int) or isinstance(maximum, bool) or maximum < 0:
            raise InvalidArgument(f"max_held_sessions is {maximum!r}: pass 0 or a larger integer")
        self.maximum = maximum
        self._io = io
        self._slots: Set[Slot] = set()
        self._pid = os.getpid()

    def _taken(self) -> Set[Slot]:
        if self._pid != os.getpid():
            self._pid, self._slots = os.getpid(), set()
        return self._slots

    def take(self, slot: Slot) -> bool:
        taken = self._taken()
        taken.add(slot)
        if len(taken) > self.maximum:
            taken.discard(slot)
        return slot in taken

    def free(self, slot: Slot) -> None:
        self._taken().discard(slot)

    def expire_within(self, seconds: float) -> None:
        for slot in self._taken().copy():
            slot.until = min(slot.until, time.monotonic() + seconds)

    async def drain(self) -> None:
        """The limit is for a slot whose event loop has stopped."""
        for slot in self._taken().copy():
            while slot in self._slots and left(slot.until + _RELEASE_WAIT):
                await self._io.sleep(_POLL_INTERVAL)
