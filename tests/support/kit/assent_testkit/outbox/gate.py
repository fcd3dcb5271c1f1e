"""A relay in front of a database, which can keep prepared branches from committing."""
import threading
from contextlib import contextmanager
from typing import Callable, Iterator, List, Optional

from assent_testkit.relay import Filter, Relay


def _commits_a_branch(request: bytes) -> bool:
    return b"COMMIT PREPARED" in request or (
        b"XA COMMIT" in request and b"ONE PHASE" not in request)


class Gate(Relay):
    def __init__(self, target: int) -> None:
        self._open = threading.Event()
        self._open.set()
        self._held: Callable[[bytes], bool] = _commits_a_branch
        self._recorded: Optional[List[bytes]] = None
        super().__init__(target)

    @contextmanager
    def closed(self, held: Callable[[bytes], bool] = _commits_a_branch) -> Iterator[None]:
        """Delays these requests of all connections until the block ends."""
        self._held = held
        self._open.clear()
        try:
            yield
        finally:
            self._open.set()

    @contextmanager
    def recording(self) -> Iterator[List[bytes]]:
        """Yields the requests of all connections."""
        self._recorded = []
        try:
            yield self._recorded
        finally:
            self._recorded = None

    def new_filter(self) -> Filter:
        return self._admit

    def _admit(self, data: bytes, from_client: bool) -> bytes:
        if from_client:
            if (recorded := self._recorded) is not None:
                recorded.append(data)
            if self._held(data):
                self._open.wait()
        return data
