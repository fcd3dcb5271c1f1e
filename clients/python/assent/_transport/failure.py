"""Classifies the errors of gRPC calls."""
from dataclasses import dataclass
from typing import Any, TypeVar

import grpc
from google.protobuf.message import DecodeError, Message
from grpc import StatusCode

from ..errors import Aborted
from ..outcome import Abort, AbortCause, BranchCause
from ..v1 import common_pb2, status_details_pb2

_Parsed = TypeVar("_Parsed", bound=Message)

# Codes that the gRPC library never generates itself.
_ONLY_SERVERS_SAY = frozenset({
    StatusCode.INVALID_ARGUMENT, StatusCode.NOT_FOUND, StatusCode.ALREADY_EXISTS,
    StatusCode.FAILED_PRECONDITION, StatusCode.ABORTED, StatusCode.OUT_OF_RANGE,
    StatusCode.DATA_LOSS, StatusCode.PERMISSION_DENIED})

# Prefixes of gRPC's message when it had no connection, and so sent nothing.
_NEVER_SENT = ("failed to connect to all addresses", "DNS resolution failed", "empty address list")

_NOT_TLS = ("wrong version number", "WRONG_VERSION_NUMBER")

# gRPC's connection errors and their explanations. The first match applies.
_HINTS = (
    (("DNS resolution failed",), "the host name is unknown, or the DNS server is unreachable"),
    (_NOT_TLS,
     "the client uses TLS, but the server does not: configure TLS on both or on neither"),
    (("certificate verify failed", "CERTIFICATE_VERIFY_FAILED"),
     "the server's certificate is not signed by the CA in ca_file, or has expired; "
     "check it with `assentctl certs show`"),
    (("is not in peer certificate",),
     "the server's certificate does not match the host name; `assentctl certs show` "
     "lists its host names"),
    (("Socket closed", "Connection reset by peer", "Broken pipe"),
     "the server closed the connection immediately; it may require TLS and a client certificate "
     "signed by its CA: set `tls`"),
    (("Connection refused",), "is the server running at this address?"),
)


@dataclass(frozen=True)
class Failure:
    code: StatusCode
    message: str
    # The error came from the server. Otherwise the request may have taken effect, unless it was
    # never sent: gRPC returns UNAVAILABLE both for a refused connection and for one that broke
    # during the call.
    answered: bool = False
    never_sent: bool = False
    reason: int = common_pb2.REASON_UNSPECIFIED
    retry_delay: float = 0
    leader: str = ""
    gtrid: str = ""

    @property
    def server_lacks_tls(self) -> bool:
        return self.never_sent and any(words in self.message for words in _NOT_TLS)

    @property
    def denied(self) -> bool:
        return self.code is StatusCode.PERMISSION_DENIED


def denied_work(failure: Failure, gtrid: str, resource: str = "") -> Aborted:
    """The error for work that the access policy has denied. It is not retryable."""
    abort = Abort(AbortCause.BRANCH_VOTED_NO, resource, BranchCause.PERMISSION,
                  message=failure.message)
    return Aborted(f"{resource}: {failure.message}" if resource else failure.message, gtrid=gtrid,
                   abort=abort)


class CallFailed(Exception):
    """Internal to this package."""

    def __init__(self, failure: Failure, address: str = "") -> None:
        super().__init__(failure.message)
        self.failure = failure
        self.address = address


class RpcFailed(grpc.RpcError):  # type: ignore[misc]
    """The gRPC error that corresponds to a failure on a direct connection."""

    def __init__(self, code: StatusCode, message: str, detail: bytes = b"") -> None:
        super().__init__(message)
        self._code, self._detail = code, detail

    def code(self) -> StatusCode:
        return self._code

    def details(self) -> str:
        return str(self)

    def trailing_metadata(self) -> Any:
        return [("grpc-status-details-bin", self._detail)]


def _parsed(message: _Parsed, data: bytes) -> _Parsed:
    """Empty if the data does not parse, as may happen with details from other software."""
    try:
        message.ParseFromString(data)
    except (DecodeError, UnicodeDecodeError):
        message.Clear()
    return message


def _detail(error: grpc.RpcError) -> common_pb2.ErrorDetail:
    """Inside a google.rpc.Status, or bare as older servers send it."""
    data = next((value for key, value in error.trailing_metadata() or ()
                 if key == "grpc-status-details-bin"), b"")
    status = _parsed(status_details_pb2.StatusDetails(), data)
    for entry in status.details:
        if entry.type_url.endswith("/assent.v1.ErrorDetail"):
            return _parsed(common_pb2.ErrorDetail(), entry.value)
    # A bare one may parse as a Status, but has neither a message nor the name of a type.
    if status.message or any(entry.type_url for entry in status.details):
        return common_pb2.ErrorDetail()
    return _parsed(common_pb2.ErrorDetail(), data)


def _hint(code: StatusCode, message: str) -> str:
    if code is StatusCode.UNIMPLEMENTED:
        return ": the server does not implement this call; check its address and version"
    if code is not StatusCode.UNAVAILABLE or not message.startswith(_NEVER_SENT):
        return ""
    for words, meaning in _HINTS:
        if any(word in message for word in words):
            return ": " + meaning
    return ""


def read(error: grpc.RpcError, doing: str) -> Failure:
    """`doing` names the call and the server, and is the prefix of the message."""
    detail = _detail(error)
    said = error.details() or ""
    return Failure(
        code=error.code(),
        message=f"{doing}: {said or error.code().name}{_hint(error.code(), said)}",
        answered=detail.ByteSize() > 0 or error.code() in _ONLY_SERVERS_SAY,
        never_sent=error.code() is StatusCode.UNAVAILABLE and said.startswith(_NEVER_SENT),
        reason=detail.reason,
        retry_delay=detail.retry_delay_ms / 1000,
        leader=detail.leader,
        gtrid=detail.gtrid)
