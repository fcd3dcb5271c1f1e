"""What the WSGI, ASGI and Django middleware share: one request as one join."""
import base64
import hashlib
import json
from dataclasses import dataclass, field
from typing import Any, Awaitable, Callable, List, NamedTuple, Optional, Tuple

from .._api.handle import Handle
from .._values.options import truncated
from ..errors import (Aborted, AccessDenied, AlreadyJoined, Error, InvalidArgument, JoinTooLate,
                      KeyInUse, KeyMismatch, OutcomeUnknown, Unavailable)
from ..outcome import AbortCause, BranchCause

_STATUSES = ((KeyMismatch, 422), (Unavailable, 503), (OutcomeUnknown, 503), (Aborted, 409),
             (KeyInUse, 409), (AlreadyJoined, 409), (JoinTooLate, 409), (InvalidArgument, 400),
             (AccessDenied, 403), (Error, 500))


@dataclass(frozen=True)
class Request:
    transaction: str = field(repr=False)  # The value of the header, which contains the token.
    key: str
    method: str
    path: str
    query: str
    body: bytes  # Or a digest of it. Needed only with a key.

    def fingerprint(self) -> str:
        target = json.dumps([self.method, self.path, self.query]).encode()
        return hashlib.sha256(target + self.body).hexdigest()


class Response(NamedTuple):
    status: int
    headers: List[Tuple[str, str]]
    body: bytes
    original: Any = None  # The framework's own form, unless the response is replayed.


class RequestFailed(Exception):
    """The cause of the abort that the caller sees."""


def is_error(status: int) -> bool:
    return status >= 400


def error_response(error: Error, status: int = 0) -> Response:
    body = json.dumps({"error": type(error).__name__, "message": str(error)}).encode()
    status = status or next(code for cls, code in _STATUSES if isinstance(error, cls))
    if isinstance(error, Aborted) and (error.cause is AbortCause.AGENT_UNREACHABLE or
                                       error.branch_cause is BranchCause.UNAVAILABLE):
        status = 503
    return Response(status, [("content-type", "application/json"),
                             ("content-length", str(len(body)))], body)


def _replay(earlier: AlreadyJoined) -> Response:
    if earlier.result is None:
        return error_response(earlier)
    stored = earlier.result
    return Response(stored["status"], [(name, value) for name, value in stored["headers"]],
                    base64.b64decode(stored["body"]))


async def serve(join: Callable[..., Handle], request: Request, fails: Callable[[int], bool],
                handler: Callable[[Any], Awaitable[Response]]) -> Response:
    """Returns the response to send, after the join has finished or failed."""
    tx: Optional[Handle] = None
    try:
        tx = join(request.transaction, key=request.key,
                  fingerprint=request.fingerprint() if request.key else "",
                  label=truncated(f"{request.method} {request.path}", 128))
        await tx._core.begin(tx, in_block=True)
    except AlreadyJoined as earlier:
        return _replay(earlier)
    except Error as error:
        # Once connections are being enlisted, the request is not what is invalid.
        misconfigured = isinstance(error, InvalidArgument) and tx is not None and tx._core.own
        return error_response(error, 500 if misconfigured else 0)
    try:
        response = await handler(tx)
        failure = RequestFailed(f"status {response.status}") if fails(response.status) else None
        if request.key:
            tx._join("serve").set_result({"status": response.status, "headers": response.headers,
                                          "body": base64.b64encode(response.body).decode()})
    except BaseException as error:
        await tx._core.leave(error)
        raise
    try:
        await tx._core.leave(failure)
    except Error as error:
        return error_response(error)
    return response
