"""Code shared by the interceptors of requests and httpx. Both libraries pass each hop of a redirect
to a transport. The headers are added there, to a copy of the request, so they reach neither the
next hop nor an object of the application."""
from contextlib import contextmanager
from typing import Any, Callable, Iterator, Optional, Tuple

from ..._branch.patching import wrap_method
from ..._transaction import callers, outgoing
from ..._transaction.outgoing import Call
from ..._values.receipts import CALL_HEADER, RECEIPT_HEADER
from ...context import HEADER
from ...errors import InvalidArgument
from . import exchange


def _target(request: Any) -> callers.Target:
    return callers.Target(request.method or "", str(request.url))


def _copy(request: Any) -> Any:
    copy = object.__new__(type(request))  # httpx would omit the body from copy.copy().
    vars(copy).update(vars(request), headers=request.headers.copy())
    return copy


def _header(message: Any, name: str) -> str:
    value = getattr(message, "headers", None) and message.headers.get(name)
    return value.decode("latin-1") if isinstance(value, bytes) else value or ""


def admit(request: Any) -> Any:
    """The request that a session or client is to send in place of the application's."""
    value = _header(request, HEADER)
    if value and callers.is_redundant(_target(request), value, _header(request, CALL_HEADER)):
        request = _copy(request)
        del request.headers[HEADER]
        request.headers.pop(CALL_HEADER, None)
    return request


def _caller_of(request: Any) -> Optional[callers.Caller]:
    """A header comes from the application, or from a transport that delegates to this one."""
    return None if request.headers.get(HEADER) else callers.of(_target(request))


@contextmanager
def _carrying(caller: callers.Caller, request: Any, body: object) -> Iterator[Tuple[Call, Any]]:
    """A response or an exception refers to the copy, which a hook or a retry may send again."""
    target, sent = _target(request), _copy(request)
    with exchange.current() as current:
        call = Call(caller.unit, target, target.identify(_header(request, "idempotency-key"), body))
        current.calls.append(call)
        sent.headers.pop(CALL_HEADER, None)  # A service has copied it from its own request.
        sent.headers.update(call.headers)
        try:
            yield call, sent
        finally:
            for name in call.headers:
                sent.headers.pop(name, None)


def _answer(call: Call, response: Any) -> None:
    retries = getattr(getattr(response, "raw", None), "retries", None)  # Of urllib3.
    call._answer(response.status_code or 0, _header(response, RECEIPT_HEADER),
                 repeated=bool(getattr(retries, "history", None)))
    call._marks().put_on(response)  # A hook may acknowledge it.


def send(request: Any, body: object, transmit: Callable[[Any], Any]) -> Any:
    if (caller := _caller_of(request)) is None:
        return transmit(request)
    outgoing.prepare(caller)
    with _carrying(caller, request, body) as (call, sent):
        response = transmit(sent)
        try:
            _answer(call, response)
        except InvalidArgument:
            response.close()
            raise
        return response


async def send_async(request: Any, body: object, transmit: Callable[[Any], Any]) -> Any:
    if (caller := _caller_of(request)) is None:
        return await transmit(request)
    await outgoing.prepare_async(caller)
    with _carrying(caller, request, body) as (call, sent):
        response = await transmit(sent)
        try:
            _answer(call, response)
        except InvalidArgument:
            await response.aclose()
            raise
        return response


def wrap_subclasses(base: type, name: str, around: Callable[..., Any]) -> None:
    """Wraps each implementation of a method once. Applications may define transports at any time,
    so a session or client calls this before each request."""
    cls: type
    for cls in base.__subclasses__():
        owner = next(one for one in cls.__mro__ if name in vars(one))
        if owner is cls or not issubclass(owner, base):  # Or a mixin defines it.
            wrap_method(cls, name, around)
        wrap_subclasses(cls, name, around)
