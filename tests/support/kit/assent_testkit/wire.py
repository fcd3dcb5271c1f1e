"""Every call of proto/assent/v1 on every transport, without a client library and without retries.
Requests are given as keyword arguments, and a failed call raises Refused."""
import functools
import http.client
import json
import queue
import socket
import ssl
import struct
import subprocess
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path
from typing import Any, Dict, Iterator, Optional, Tuple
from urllib.parse import quote, urlencode

import assent
import grpc
from assent_testkit.certificates import Certificate
from assent_testkit.programs import ROOT
from assent_testkit.timeouts import HANG_TIMEOUT
from google.protobuf import descriptor_pb2, message_factory

_CODES = {code.value[0]: code.name for code in grpc.StatusCode}


def _load() -> Tuple[Dict[str, Any], Dict[str, Any]]:
    sources = sorted(ROOT.glob("proto/assent/v1/*.proto"))
    files = descriptor_pb2.FileDescriptorSet.FromString(subprocess.check_output(
        ["protoc", f"-I{ROOT}/proto", "--include_imports", "-o/dev/stdout", *sources])).file
    calls = {}
    for file in files:
        for service in file.service:
            for method in service.method:
                path = f"/{file.package}.{service.name}/{method.name}"
                name = "AskVoters" if path.endswith(".VoterService/Ask") else method.name
                assert name not in calls, f"two calls are named {name}"
                calls[name] = (path, method)
    return message_factory.GetMessages(files), calls


_TYPES, CALLS = _load()


def message_type(name: str) -> Any:
    return _TYPES["assent.v1." + name.rpartition(".")[2]]


def request_type(call: str) -> Any:
    return message_type(CALLS[call][1].input_type)


def reply_type(call: str) -> Any:
    return message_type(CALLS[call][1].output_type)


# The calls that Converse carries, and their fields in ClientCall.
MULTIPLEXED = {field.message_type.name.removesuffix("Request"): field.name
               for field in message_type("ClientCall").DESCRIPTOR.oneofs_by_name["call"].fields}


class Refused(Exception):
    def __init__(self, code: str, message: str) -> None:
        super().__init__(f"{code}: {message}")
        self.code = code
        self.message = message


@contextmanager
def _as_refusal() -> Iterator[None]:
    try:
        yield
    except grpc.RpcError as error:
        raise Refused(error.code().name, error.details()) from None
    except (ConnectionError, ssl.SSLError) as error:
        raise Refused("UNAVAILABLE", repr(error)) from None


@functools.lru_cache(maxsize=None)
def _client_context(tls: assent.Tls) -> ssl.SSLContext:
    return Certificate(tls.ca_file, tls.cert_file, tls.key_file).client_context()


def _unpack(call: str, answer: Any) -> Any:
    if answer.HasField("error"):
        raise Refused(_CODES[answer.error.code], answer.error.message)
    return getattr(answer, MULTIPLEXED[call])


class Grpc:
    """One connection, which no other channel shares."""

    def __init__(self, address: str, tls: Optional[assent.Tls]) -> None:
        self.address = address
        self.tls = tls
        options = [("grpc.use_local_subchannel_pool", 1), ("grpc.enable_http_proxy", 0)]
        if tls is None:
            self.channel = grpc.insecure_channel(address, options)
        else:
            credentials = grpc.ssl_channel_credentials(*(
                Path(str(file)).read_bytes()
                for file in (tls.ca_file, tls.key_file, tls.cert_file)))
            self.channel = grpc.secure_channel(address, credentials, options)
        self.cleanup = ExitStack()
        self.cleanup.callback(self.channel.close)

    def close(self) -> None:
        self.cleanup.close()

    def call(self, call: str, /, **fields: Any) -> Any:
        """Of a stream, returns the first reply."""
        path, method = CALLS[call]
        if method.client_streaming:
            return Stream(self, call).exchange(**fields)
        request = request_type(call)(**fields).SerializeToString()
        with _as_refusal():
            if not method.server_streaming:
                reply = self.channel.unary_unary(path)(request, timeout=HANG_TIMEOUT)
            else:
                reply = next(self.channel.unary_stream(path)(request, timeout=HANG_TIMEOUT))
        return reply_type(call).FromString(reply)


class Stream:
    """A bidirectional gRPC stream. It is closed with its channel."""

    def __init__(self, connection: Grpc, call: str = "Converse") -> None:
        self._request_type = request_type(call)
        self._requests: queue.SimpleQueue[Optional[bytes]] = queue.SimpleQueue()
        start = connection.channel.stream_stream(CALLS[call][0], None, reply_type(call).FromString)
        self.replies = start(iter(self._requests.get, None), timeout=2 * HANG_TIMEOUT)
        connection.cleanup.callback(self._requests.put, None)

    def exchange(self, **fields: Any) -> Any:
        self._requests.put(self._request_type(**fields).SerializeToString())
        with _as_refusal():
            return next(self.replies)

    def call(self, call: str, /, **fields: Any) -> Any:
        return _unpack(call, self.exchange(calls=[{"id": 1, MULTIPLEXED[call]: fields}]).answers[0])


class Direct:
    """A direct connection (docs/internals/direct-connections.md). It is closed with the channel
    that obtained its ticket, and uses the same certificate unless `tls` is given."""

    PURPOSES = {**dict.fromkeys(MULTIPLEXED, "TRANSACTIONS"),
                "Open": "BRANCHES", "Execute": "BRANCHES", "Connect": "LINK"}
    _HEADER = struct.Struct("<IBQ")
    _HELLO, _PING, _END, _ERROR, _MESSAGE, _OPEN, _EXECUTE = range(1, 8)

    def __init__(self, connection: Grpc, purpose: str, tls: Optional[assent.Tls] = None) -> None:
        offer = connection.call("Offer", purpose=f"DIRECT_PURPOSE_{purpose}")
        host, _, rest = connection.address.partition(":")
        keep = connection.cleanup.enter_context
        self._socket = keep(socket.socket(socket.AF_UNIX if host == "unix" else socket.AF_INET))
        self._socket.settimeout(HANG_TIMEOUT)
        with _as_refusal():
            self._socket.connect(rest if host == "unix" else (host, int(rest)))
            self._socket.sendall(b"\xa5")
            if tls := tls or connection.tls:
                self._socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                self._socket = keep(_client_context(tls).wrap_socket(self._socket,
                                                                     server_hostname=host))
        self._exchange(self._HELLO, offer)

    def call(self, call: str, /, **fields: Any) -> Any:
        if call in MULTIPLEXED:
            request = message_type("ClientCall")(id=1, **{MULTIPLEXED[call]: fields})
            reply = self._exchange(self._MESSAGE, request)
            return _unpack(call, message_type("ClientAnswer").FromString(reply))
        kind = {"Open": self._OPEN, "Execute": self._EXECUTE, "Connect": self._MESSAGE}[call]
        return reply_type(call).FromString(self._exchange(kind, request_type(call)(**fields)))

    def is_closed(self) -> bool:
        """Discards what has arrived, and sends nothing."""
        self._socket.setblocking(False)
        try:
            while self._socket.recv(65536):
                pass
        except (BlockingIOError, ssl.SSLWantReadError):
            return False
        except (ConnectionError, ssl.SSLError):
            pass
        finally:
            self._socket.settimeout(HANG_TIMEOUT)
        return True

    def _exchange(self, kind: int, request: Any) -> bytes:
        payload = request.SerializeToString()
        with _as_refusal():
            self._socket.sendall(self._HEADER.pack(len(payload), kind, 1) + payload)
            size, kind, _ = self._HEADER.unpack(self._read(self._HEADER.size))
            reply = self._read(size)
        if kind in (self._END, self._ERROR):
            error = message_type("DirectError").FromString(reply)
            raise Refused(_CODES[error.code], error.message.decode())
        return reply

    def _read(self, size: int) -> bytes:
        data = b""
        while len(data) < size:
            part = self._socket.recv(size - len(data))
            if not part:
                raise ConnectionResetError("the server closed the connection")
            data += part
        return data


class Http:
    def __init__(self, address: str, tls: Optional[assent.Tls]) -> None:
        self._address = address
        self._context = _client_context(tls) if tls else None

    def fetch(self, path: str, body: Optional[str] = None) -> Tuple[int, str]:
        connection = (
            http.client.HTTPSConnection(self._address, timeout=HANG_TIMEOUT, context=self._context)
            if self._context else http.client.HTTPConnection(self._address, timeout=HANG_TIMEOUT))
        with closing(connection), _as_refusal():
            connection.request("POST" if body else "GET", path, body,
                               {"Content-Type": "application/json"} if body else {})
            response = connection.getresponse()
            return response.status, response.read().decode()

    def routes(self) -> Dict[str, Tuple[str, str]]:
        """The method and path of each call in the server's OpenAPI description."""
        paths = json.loads(self.fetch("/v1/openapi.json")[1])["paths"]
        return {operation["operationId"]: (method, path)
                for path in paths for method, operation in paths[path].items()}

    def call(self, route: Tuple[str, str], /, **fields: Any) -> Any:
        """A missing path parameter is 99. Of a stream, returns the first reply."""
        method, template = route
        path = "/".join(quote(str(fields.pop(part[1:-1], 99)), safe="") if "{" in part else part
                        for part in template.split("/"))
        status, text = (self.fetch(f"{path}?{urlencode(fields)}") if method == "get" else
                        self.fetch(path, json.dumps(fields)))
        reply = json.loads(text.splitlines()[0])
        if status != 200:
            assert (status == 403) == (reply["code"] == "PERMISSION_DENIED"), (status, text)
            raise Refused(reply["code"], reply["detail"])
        return reply
