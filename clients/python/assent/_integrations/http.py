"""Runs one request as one join, for the WSGI, ASGI and Django middleware."""
import base64
import hashlib
import json
from dataclasses import dataclass, field
from typing import Any, Awaitable, Callable, Dict, Optional, cast

from .._api.handle import Handle
from .._transaction.resumed.call import CallCore, HeldElsewhere
from .._values.options import truncated
from .._values.receipts import CALL_HEADER, RECEIPT_HEADER
from ..context import HEADER
from ..errors import (Aborted, AccessDenied, AlreadyJoined, Error, InvalidArgument, JoinTooLate,
                      KeyInUse, KeyMismatch, OutcomeUnknown, Unavailable)
from ..outcome import AbortCause, BranchCause
from .handoff import door
from .handoff.relay import NotPassable, Relay, unpack_response
from .responses import Response

_STATUSES = ((KeyMismatch, 422), (Unavailable, 503), (OutcomeUnknown, 503), (Aborted, 409),
             (KeyInUse, 409), (AlreadyJoined, 409), (JoinTooLate, 409), (InvalidArgument, 400),
             (AccessDenied, 403), (Error, 500))
_HANDOFF_GRACE = 5.0  # Seconds after the transaction's deadline.


@dataclass(frozen=True)
class Request:
    transaction: str = field(repr=False)  # The value of the header, which contains the token.
    key: str
    method: str
    path: str
    query: str
    body: bytes  # Or a digest of it. Needed only with a key.
    call: Optional[str] = None  # The header Assent-Call.

    def carrier(self) -> Dict[str, str]:
        return {HEADER: self.transaction, **({} if self.call is None else {CALL_HEADER: self.call})}

    def fingerprint(self) -> str:
        target = json.dumps([self.method, self.path, self.query]).encode()
        return hashlib.sha256(target + self.body).hexdigest()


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


def visible_header(tx: Handle, request: Request) -> str:
    """The transaction's header as the application sees it. A call that it made with a copy would be
    in no account, and would outlast a failure of this one. Every service refuses this value."""
    if request.call is None or not isinstance(tx._core, CallCore):
        return request.transaction
    return f"{tx._core.gtrid};not-for-forwarding=use-assent.headers()"


def _replay(earlier: AlreadyJoined) -> Response:
    if earlier.result is None:
        return error_response(earlier)
    stored = earlier.result
    return Response(stored["status"], [(name, value) for name, value in stored["headers"]],
                    base64.b64decode(stored["body"]))


def _with_receipt(response: Response, tx: Optional[Handle] = None) -> Response:
    """Removes any other receipt, such as that of a service which the application has called."""
    headers = [pair for pair in response.headers if pair[0].lower() != RECEIPT_HEADER]
    headers += tx.reply_headers().items() if tx else ()
    return Response(response.status, headers, response.body, response.original)


async def _pass_on(call: CallCore, holder: str, relay: Optional[Relay]) -> Response:
    what = "another worker has the transaction's sessions, and the request can't be passed to it"
    try:
        if relay is None:
            raise NotPassable("this worker has no socket for that")
        reply = await call.shared.io.unqueued(door.exchange, holder, relay.pack(),
                                              call.remaining + _HANDOFF_GRACE)
    except NotPassable as error:
        return error_response(await call.give_up(
            f"{what}: {error}. Remove the cause, or run one worker in each server", False))
    except OSError as error:
        return error_response(await call.give_up(f"{what}: {error}", retryable=True))
    return unpack_response(reply)


async def serve(join: Callable[..., Handle], request: Request, fails: Callable[[int], bool],
                handler: Callable[[Any], Awaitable[Response]],
                find_relay: Callable[[], Optional[Relay]]) -> Response:
    """Returns the response to send, after the join has finished or failed. `find_relay` returns
    None if the server has no other workers that could take the request."""
    try:
        tx = join(request.carrier(), key=request.key,
                  fingerprint=request.fingerprint() if request.key else "",
                  label=truncated(f"{request.method} {request.path}", 128))
    except Error as error:
        return error_response(error)
    core, relay = tx._core, None
    if isinstance(core, CallCore) and (relay := find_relay()):
        core.seat = relay.seat
    try:
        await core.begin(tx, in_block=True)
    except AlreadyJoined as earlier:
        # Without its reply, the caller must not take the first request for a success.
        return _with_receipt(_replay(earlier), None if earlier.result is None else tx)
    except HeldElsewhere as held:
        return await _pass_on(cast(CallCore, core), held.holder, relay)
    except Error as error:
        # Once connections are being enlisted, the request is not what is invalid.
        return error_response(error, 500 if isinstance(error, InvalidArgument) and core.own else 0)
    try:
        response = _with_receipt(await handler(tx))
        failure = RequestFailed(f"status {response.status}") if fails(response.status) else None
        if request.key:
            tx._join("serve").set_result({"status": response.status, "headers": response.headers,
                                          "body": base64.b64encode(response.body).decode()})
    except BaseException as error:
        await core.leave(error)
        raise
    try:
        await core.leave(failure)
    except Error as error:
        return error_response(error)
    return _with_receipt(response, tx)
