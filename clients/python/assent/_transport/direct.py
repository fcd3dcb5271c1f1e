"""Direct connections to a coordinator (docs/internals/direct-connections.md). A call on one takes a
fraction of grpcio's CPU time. Each carries one call at a time, so no reader thread is needed."""
import os
import socket
import struct
import time
from collections import deque
from typing import Any, Deque, Optional, Tuple

import grpc
from grpc import StatusCode

from ..v1 import direct_pb2
from ..v1 import transaction_service_pb2 as api
from .backoff import left
from .channels import Server
from .failure import RpcFailed
from .io import Io

_HEADER = struct.Struct("<IBQ")  # The payload's size, the kind and the id.
_HELLO, _PING, _MESSAGE = 1, 2, 5
_FIRST_BYTE = b"\xa5"
# These calls may be repeated over gRPC if the connection breaks.
_FIELDS = {"Begin": "begin", "Commit": "commit", "Rollback": "rollback",
           "ReportFinished": "report_finished"}
_CODES = {code.value[0]: code for code in StatusCode}
_REQUEST_BYTES_MAX = 8 << 10  # Fits an empty socket buffer, so sending never waits.
_REPLY_BYTES_MAX = 16 << 20
_CONNECTIONS_MAX = 32

_PING_AFTER, _PING_TIMEOUT = 1.0, 1.5
_OPEN_TIMEOUT = 1.0
_RETRY_MIN, _RETRY_MAX = 1.0, 600.0
# A firewall may silently drop an idle connection.
_IDLE_MAX = 30.0
# A connection is opened only after this many gRPC calls, with pauses of less than _BUSY_PAUSE.
_BUSY_CALLS, _BUSY_PAUSE = 8, 1.0


class _Connection:
    """Raises OSError if the connection breaks, or the peer does not follow the protocol."""

    def __init__(self, io: Io, connected: socket.socket) -> None:
        self.used_at = time.monotonic()
        self._io = io
        self._socket = connected
        self._received = b""
        connected.setblocking(False)
        connected.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)

    def close(self) -> None:
        self._socket.close()

    __del__ = close

    async def exchange(self, kind: int, payload: bytes, timeout: float) -> bytes:
        self.used_at = time.monotonic()
        start = _FIRST_BYTE if kind == _HELLO else b""
        self._socket.sendall(start + _HEADER.pack(len(payload), kind, kind == _MESSAGE) + payload)
        while True:
            frame = self._next_frame()
            if frame is None:
                await self._receive(self.used_at + timeout)
            elif frame[0] == kind:
                return frame[1]
            elif frame[0] != _PING:
                raise ConnectionError(f"unexpected frame of kind {frame[0]}")

    def _next_frame(self) -> Optional[Tuple[int, bytes]]:
        received = self._received
        if len(received) < _HEADER.size:
            return None
        size, kind, _ = _HEADER.unpack_from(received)
        if size > _REPLY_BYTES_MAX:
            raise ConnectionError(f"a frame of {size} bytes")
        end = _HEADER.size + size
        if len(received) < end:
            return None
        self._received = received[end:]
        return kind, received[_HEADER.size:end]

    async def _receive(self, deadline: float) -> None:
        for silence in (_PING_AFTER, _PING_TIMEOUT):
            if await self._io.readable(self._socket, min(silence, left(deadline))):
                data = self._socket.recv(1 << 16)
                if not data:
                    raise ConnectionResetError
                self._received += data
                return
            if not left(deadline):
                raise RpcFailed(StatusCode.DEADLINE_EXCEEDED, "Deadline Exceeded")
            self._socket.sendall(_HEADER.pack(0, _PING, 0))
        raise RpcFailed(StatusCode.UNAVAILABLE, "the server did not answer a ping")


class DirectPool:
    """The connections to one node. It needs no lock: a race costs one call over gRPC."""

    def __init__(self, io: Io, server: Server) -> None:
        self._io = io
        self._server = server
        self._idle: Deque[_Connection] = deque()
        self._calls: Deque[None] = deque()  # One entry for each running call.
        self._pid = os.getpid()
        self._grpc_calls = 0
        self._answered_at = self._open_at = 0.0
        self._retry_delay = _RETRY_MIN

    def note_grpc_reply(self) -> None:
        now = time.monotonic()
        self._grpc_calls = self._grpc_calls + 1 if now - self._answered_at < _BUSY_PAUSE else 1
        self._answered_at = now

    def close(self) -> None:
        self._idle.clear()
        self._grpc_calls = 0

    async def call(self, verb: str, request: Any, timeout: float) -> Any:
        """The reply, or grpc.RpcError. None: make the call over gRPC."""
        field = _FIELDS.get(verb)
        if field is None or request.ByteSize() > _REQUEST_BYTES_MAX:
            return None
        connection = self._take() or await self._open()
        if connection is None:
            return None
        self._calls.append(None)
        try:
            answer = api.ClientAnswer.FromString(await connection.exchange(
                _MESSAGE, api.ClientCall(**{field: request}).SerializeToString(), timeout))
        except BaseException as error:
            connection.close()  # A late reply must not be taken for that of the next call.
            self.close()
            if isinstance(error, OSError):
                return None
            raise
        finally:
            self._calls.pop()
        self._idle.append(connection)
        if answer.WhichOneof("answer") != field:
            raise RpcFailed(_CODES.get(answer.error.code, StatusCode.UNKNOWN), answer.error.message,
                            answer.error.detail.SerializeToString())
        return getattr(answer, field)

    def _take(self) -> Optional[_Connection]:
        if self._pid != os.getpid():
            self.close()
            self._calls.clear()
            self._pid = os.getpid()
        try:
            while time.monotonic() - self._idle[0].used_at > _IDLE_MAX:
                self._idle.popleft()
            return self._idle.pop()
        except IndexError:
            return None

    async def _open(self) -> Optional[_Connection]:
        now = time.monotonic()
        if (self._grpc_calls < _BUSY_CALLS or now - self._answered_at >= _BUSY_PAUSE or
                now < self._open_at or len(self._calls) >= _CONNECTIONS_MAX):
            return None
        self._open_at = now + self._retry_delay
        host, _, port = self._server.address.rpartition(":")
        try:
            offer = await self._io.call(self._server.stub.Offer, direct_pb2.DirectRequest(
                purpose=direct_pb2.DIRECT_PURPOSE_TRANSACTIONS), _OPEN_TIMEOUT)
            connection = _Connection(self._io, await self._io.connect(
                host.strip("[]"), int(port), _OPEN_TIMEOUT))
            await connection.exchange(_HELLO, offer.SerializeToString(), _OPEN_TIMEOUT)
        except (grpc.RpcError, OSError):
            self._open_at = time.monotonic() + self._retry_delay
            self._retry_delay = min(2 * self._retry_delay, _RETRY_MAX)
            return None
        self._open_at, self._retry_delay = 0, _RETRY_MIN
        return connection
