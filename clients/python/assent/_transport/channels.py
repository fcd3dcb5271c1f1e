"""Where servers are, and how they are dialled."""
import ipaddress
import os
import threading
from dataclasses import dataclass
from typing import Any, Callable, List, NamedTuple, Optional, Tuple
from urllib.request import proxy_bypass

import grpc

from ..errors import InvalidArgument
from . import forks
from .io import AsyncIo, BlockingIo, ChannelOptions, Io

_REPLY_BYTES_MAX = 16 << 20  # Results have at most 12 MiB, plus their wrapping.


@dataclass(frozen=True)
class Tls:
    """Paths of PEM files, read when a client is created. Renewed certificates need a new client."""

    # The CA certificates that verify the servers.
    ca_file: str
    # The client's certificate and private key, if the servers require them.
    cert_file: str = ""
    key_file: str = ""
    # The name to verify in a server's certificate. Default: the host of its address.
    server_name: str = ""

    def credentials(self) -> grpc.ChannelCredentials:
        if bool(self.cert_file) != bool(self.key_file):
            given, missing = (("cert_file", "key_file") if self.cert_file else
                              ("key_file", "cert_file"))
            raise InvalidArgument(f"{given} is set without {missing}: set both, or neither")
        return grpc.ssl_channel_credentials(
            read_pem("ca_file", self.ca_file), read_pem("key_file", self.key_file),
            read_pem("cert_file", self.cert_file))


def read_pem(option: str, path: str) -> Optional[bytes]:
    if not path:
        return None
    try:
        with open(path, "rb") as file:
            content = file.read()
    except OSError as error:
        raise InvalidArgument(f"{option} '{path}' can't be read: {error.strerror}") from error
    if b"-----BEGIN " not in content:
        raise InvalidArgument(f"{option} '{path}' is not a PEM file: it must contain "
                              "-----BEGIN")
    return content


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


def _options(target: str, tls: Optional[Tls], connect_max: float) -> ChannelOptions:
    options: List[Tuple[str, Any]] = [
        ("grpc.max_receive_message_length", _REPLY_BYTES_MAX),
        # Repeating is our business: we know which repeats are safe.
        ("grpc.enable_retries", 0),
        # The pause before the next try to connect, which grows; and, despite its name, how long one
        # try may take.
        ("grpc.initial_reconnect_backoff_ms", 100),
        ("grpc.max_reconnect_backoff_ms", 500),
        ("grpc.min_reconnect_backoff_ms", round(1000 * connect_max)),
        # By default gRPC looks a name up every 30 s, and dials a server that is back no sooner.
        ("grpc.dns_min_time_between_resolutions_ms", 100),
        # A host that was cut off says nothing: while a call waits, ask whether anybody is there.
        ("grpc.keepalive_time_ms", 1_000),
        ("grpc.keepalive_timeout_ms", 1_500),
        # Newer versions of gRPC apply this timeout to keepalive pings.
        ("grpc.http2.ping_timeout_ms", 1_500),
        ("grpc.http2.max_pings_without_data", 0),
    ]
    if not _goes_by_proxy(target):
        options.append(("grpc.enable_http_proxy", 0))
    if tls is not None and tls.server_name:
        options.append(("grpc.ssl_target_name_override", tls.server_name))
    return options


class _Link(NamedTuple):
    place: object
    channel: Any
    stub: Any


class Server:
    """A server that is dialled at the first call, and anew in another process or event loop."""

    def __init__(self, io: Io, address: str, tls: Optional[Tls], credentials: Any,
                 make_stub: Callable[[Any], Any], connect_max: float = 5) -> None:
        """`connect_max`: how many seconds TCP, TLS and the first words of HTTP/2 may take."""
        self.address = address
        self._io = io
        self._tls = tls
        self._credentials = None if address.startswith("unix:") else credentials
        self._make_stub = make_stub
        self._connect_max = connect_max
        self._lock = threading.Lock()
        self._link: Optional[_Link] = None

    def _linked(self) -> _Link:
        place = self._io.place()
        with self._lock:
            if self._link is None or self._link.place != place:
                dial = (self.address, self._credentials,
                        _options(self.address, self._tls, self._connect_max))
                forks.check(isinstance(self._io, AsyncIo), lambda: BlockingIo().channel(*dial))
                channel = self._io.channel(*dial)
                self._link = _Link(place, channel, self._make_stub(channel))
            return self._link

    def use_plaintext(self) -> None:
        with self._lock:
            self._tls = self._credentials = self._link = None

    @property
    def stub(self) -> Any:
        return self._linked().stub

    async def close(self) -> None:
        link, self._link = self._link, None
        if link is not None and link.place == self._io.place():
            await self._io.close(link.channel)
