"""Server addresses and gRPC channels."""
import ipaddress
import os
import threading
import time
from typing import Any, Callable, List, NamedTuple, Optional, Tuple
from urllib.request import proxy_bypass

import grpc

from ..errors import InvalidArgument
from . import forks, tls_files
from .io import AsyncIo, BlockingIo, ChannelOptions, Io
from .tls_files import Credentials, Security

_REPLY_BYTES_MAX = 16 << 20  # Results have at most 12 MiB, plus their envelope.
_NO_METHOD = "/assent.v1.Handshake/None"  # Its refusal shows that the handshake has succeeded.
_NOT_CONNECTED = (grpc.StatusCode.UNAVAILABLE, grpc.StatusCode.DEADLINE_EXCEEDED)


def is_address(address: str) -> bool:
    if address.startswith("unix:"):
        return len(address) > len("unix:")
    host, _, port = address.rpartition(":")
    if "=" in host or " " in host:
        return False
    bare = ":" not in host or (host.startswith("[") and host.endswith("]"))
    return bool(host) and bare and port.isascii() and port.isdigit() and 0 < int(port) <= 65535


def check_address(option: str, address: object) -> str:
    if isinstance(address, str) and is_address(address.strip()):
        return address.strip()
    raise InvalidArgument(f"{option}: {address!r} is not a valid address; use HOST:PORT, such "
                          "as 127.0.0.1:7400, or unix:/path/to/socket")


def entries(text: str) -> List[str]:
    return [entry.strip() for entry in text.split(",")]


def agent_entry(option: str, entry: object) -> Tuple[str, str]:
    """Splits RESOURCE=ADDRESS. The resource of a bare address is empty."""
    if isinstance(entry, str) and "=" in entry and not entry.startswith(("unix:", "=")):
        resource, _, address = entry.partition("=")
        return resource.strip(), check_address(option, address)
    return "", check_address(option, entry)


def _goes_by_proxy(target: str) -> bool:
    host = target.rpartition(":")[0].strip("[]")
    try:
        loopback = ipaddress.ip_address(host).is_loopback
    except ValueError:
        loopback = host == "localhost"
    return not (loopback or target.startswith("unix:") or proxy_bypass(target))


def is_unproxied_tcp(target: str) -> bool:
    proxied = _goes_by_proxy(target) and any(
        os.environ.get(f"{scheme}_proxy") for scheme in ("grpc", "https", "http"))
    return not proxied and not target.startswith("unix:")


def _options(target: str, server_name: str, connect_max: float) -> ChannelOptions:
    options: List[Tuple[str, Any]] = [
        ("grpc.max_receive_message_length", _REPLY_BYTES_MAX),
        # The client retries calls itself, because only it knows which retries are safe.
        ("grpc.enable_retries", 0),
        # The reconnect backoff. Despite its name, min_reconnect_backoff_ms is the timeout of one
        # connection attempt.
        ("grpc.initial_reconnect_backoff_ms", 100),
        ("grpc.max_reconnect_backoff_ms", 500),
        ("grpc.min_reconnect_backoff_ms", round(1000 * connect_max)),
        # By default gRPC resolves a name at most every 30 s, which delays reconnection.
        ("grpc.dns_min_time_between_resolutions_ms", 100),
        # Keepalive pings detect an unreachable host while a call waits.
        ("grpc.keepalive_time_ms", 1_000),
        ("grpc.keepalive_timeout_ms", 1_500),
        # Newer versions of gRPC apply this timeout to keepalive pings.
        ("grpc.http2.ping_timeout_ms", 1_500),
        ("grpc.http2.max_pings_without_data", 0),
    ]
    if not _goes_by_proxy(target):
        options.append(("grpc.enable_http_proxy", 0))
    if server_name:
        options.append(("grpc.ssl_target_name_override", server_name))
    return options


class _Link(NamedTuple):
    place: object
    credentials: Optional[Credentials]
    channel: Any
    stub: Any


class Server:
    """Connects at the first call, and again in another process or event loop."""

    def __init__(self, io: Io, address: str, security: Optional[Security],
                 make_stub: Callable[[Any], Any], connect_max: float = 5) -> None:
        """`connect_max`: the timeout in seconds for the TCP, TLS and HTTP/2 handshakes."""
        self.address = address
        self._io = io
        self._security = None if address.startswith("unix:") else security
        self._make_stub = make_stub
        self._connect_max = connect_max
        self._lock = threading.Lock()
        self._link: Optional[_Link] = None
        self._renew_at = 0.0

    def _linked(self) -> _Link:
        place = self._io.place()
        with self._lock:
            if self._link is None or self._link.place != place:
                self._link = self._dial(place)
            return self._link

    def _dial(self, place: object) -> _Link:
        security = self._security
        credentials = security.files.read() if security else None
        dial = (self.address, credentials and credentials.for_grpc,
                _options(self.address, security.server_name if security else "", self._connect_max))
        forks.check(isinstance(self._io, AsyncIo), lambda: BlockingIo().channel(*dial))
        channel = self._io.channel(*dial)
        return _Link(place, credentials, channel, self._make_stub(channel))

    @property
    def outdated(self) -> bool:
        """Whether the TLS files were replaced after its channel was made."""
        link, security = self._link, self._security
        return not (link is None or security is None or link.credentials is security.files.recent())

    async def renew(self, timeout: float) -> None:
        """Precedes a call. A channel of grpcio keeps its credentials, so replaced files need
        another channel. That one takes over only if it connects: the server may not have the new
        CA yet. The previous one closes when its last call has ended and nothing refers to it."""
        if not self.outdated or time.monotonic() < self._renew_at:
            return
        old, timeout = self._linked(), min(timeout, self._connect_max)
        self._renew_at = time.monotonic() + timeout + tls_files.CHECK_INTERVAL
        new = self._dial(old.place)
        try:
            if await self._connects(new, timeout):
                with self._lock:
                    if self._link is old:
                        self._link = new
        finally:
            self._renew_at = time.monotonic() + tls_files.CHECK_INTERVAL
            if self._link is not new:
                await self._io.close(new.channel)

    async def _connects(self, link: _Link, timeout: float) -> bool:
        try:
            await self._io.call(link.channel.unary_unary(_NO_METHOD), b"", timeout)
        except grpc.RpcError as error:
            return error.code() not in _NOT_CONNECTED
        return True

    def use_plaintext(self) -> None:
        with self._lock:
            self._security = self._link = None

    @property
    def stub(self) -> Any:
        return self._linked().stub

    async def close(self) -> None:
        link, self._link = self._link, None
        if link is not None and link.place == self._io.place():
            await self._io.close(link.channel)
