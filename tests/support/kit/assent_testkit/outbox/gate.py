"""A relay in front of a database, which can keep prepared branches from committing."""
import select
import socket
import threading
from contextlib import contextmanager, suppress
from typing import Callable, Iterator, List, Optional

from assent_testkit.relay import HOST, Address


def _commits_a_branch(request: bytes) -> bool:
    return b"COMMIT PREPARED" in request or (
        b"XA COMMIT" in request and b"ONE PHASE" not in request)


class Gate(Address):
    def __init__(self) -> None:
        super().__init__()
        self._open = threading.Event()
        self._open.set()
        self._held: Callable[[bytes], bool] = _commits_a_branch
        self._recorded: Optional[List[bytes]] = None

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

    def _relay(self, client: socket.socket) -> None:
        with client, suppress(OSError), socket.create_connection((HOST, self._target)) as server:
            ends = select.poll()
            for end in (client, server):
                end.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                ends.register(end, select.POLLIN)
            while True:
                source = client if ends.poll()[0][0] == client.fileno() else server
                if not (data := source.recv(1 << 16)):
                    return
                if source is client:
                    self._admit(data)
                (server if source is client else client).sendall(data)

    def _admit(self, request: bytes) -> None:
        if (recorded := self._recorded) is not None:
            recorded.append(request)
        if self._held(request):
            self._open.wait()
