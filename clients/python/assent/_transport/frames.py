"""The frames of a direct connection (docs/internals/direct-connections.md). The methods raise
OSError if the connection breaks, or the peer does not follow the protocol."""
import socket
import struct
import time
from typing import NamedTuple, Optional

from grpc import StatusCode

from .backoff import left
from .encryption import Encryption
from .failure import RpcFailed
from .io import Io

HELLO, PING, MESSAGE = 1, 2, 5
_HEADER = struct.Struct("<IBQ")  # The payload's size, the kind and the id.
_FIRST_BYTE = b"\xa5"
_REPLY_BYTES_MAX = 16 << 20
_PING_AFTER, _PING_TIMEOUT = 1.0, 1.5
# A firewall may silently drop an idle connection.
IDLE_MAX = 30.0


class Frame(NamedTuple):
    kind: int
    id: int
    payload: bytes


class Connection:
    def __init__(self, io: Io, connected: socket.socket, encryption: Optional[Encryption]) -> None:
        self.used_at = time.monotonic()
        self.socket = connected
        self._io = io
        self._encryption = encryption
        self._received = b""
        connected.setblocking(False)
        connected.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def close(self) -> None:
        self.socket.close()

    __del__ = close

    async def open(self, offer: bytes, timeout: float) -> None:
        self.socket.sendall(_FIRST_BYTE)
        if self._encryption is not None:
            await self._shake_hands(self._encryption, time.monotonic() + timeout)
        await self.exchange(HELLO, offer, timeout)

    async def _shake_hands(self, encryption: Encryption, deadline: float) -> None:
        received = b""
        while not encryption.continue_handshake(received):
            self.socket.sendall(encryption.output())
            if not (left(deadline) and await self._io.readable(self.socket, left(deadline))):
                raise TimeoutError
            received = self._read()

    def send(self, kind: int, call_id: int, payload: bytes) -> None:
        data = _HEADER.pack(len(payload), kind, call_id) + payload
        self.socket.sendall(self._encryption.encrypt(data) if self._encryption else data)

    def receive(self) -> None:
        """When the socket is readable."""
        data = self._read()
        self._received += self._encryption.decrypt(data) if self._encryption else data

    def _read(self) -> bytes:
        data = self.socket.recv(1 << 16)
        if not data:
            raise ConnectionResetError
        return data

    def next_frame(self) -> Optional[Frame]:
        received = self._received
        if len(received) < _HEADER.size:
            return None
        size, kind, call_id = _HEADER.unpack_from(received)
        if size > _REPLY_BYTES_MAX:
            raise ConnectionError(f"a frame of {size} bytes")
        end = _HEADER.size + size
        if len(received) < end:
            return None
        self._received = received[end:]
        return Frame(kind, call_id, received[_HEADER.size:end])

    async def exchange(self, kind: int, payload: bytes, timeout: float) -> bytes:
        """For a connection that carries one call at a time."""
        self.used_at = time.monotonic()
        self.send(kind, kind == MESSAGE, payload)
        while True:
            frame = self.next_frame()
            if frame is None:
                await self._wait_for_data(self.used_at + timeout)
                self.receive()
            elif frame.kind == kind:
                return frame.payload
            elif frame.kind != PING:
                raise ConnectionError(f"unexpected frame of kind {frame.kind}")

    async def _wait_for_data(self, deadline: float) -> None:
        for silence in (_PING_AFTER, _PING_TIMEOUT):
            if await self._io.readable(self.socket, min(silence, left(deadline))):
                return
            if not left(deadline):
                raise RpcFailed(StatusCode.DEADLINE_EXCEEDED, "Deadline Exceeded")
            self.send(PING, 0, b"")
        raise RpcFailed(StatusCode.UNAVAILABLE, "the server did not answer a ping")
