"""Joins the caller's transaction, and extends ATOMIC_REQUESTS over all databases."""
import functools
from contextlib import ExitStack
from typing import Any, Callable, Optional

from asgiref import sync
from django.core.exceptions import BadRequest, RequestDataTooBig
from django.http import HttpResponse
from django.http.request import RawPostDataException

from .._integrations import http
from .._transaction import running
from .._transport.io import finish
from .._values import private
from .._values.options import truncated
from ..errors import Aborted
from ..outcome import Abort, AbortCause
from ._config import client, databases, resources
from ._transactions import atomic, join


class _View:
    """The state of one request."""

    def __init__(self) -> None:
        self.stack = ExitStack()
        self.unit: Any = running.unit()
        self.rolled_back = False

    def watch(self, database: Any) -> None:
        """The atomic block of ATOMIC_REQUESTS is a savepoint in each database. If Django rolls
        one of them back, the other databases and services must follow."""
        original = database.savepoint_rollback

        def roll_back(savepoint: str) -> None:
            if not database.savepoint_ids:
                self.fail(f"the view's changes to {database.alias!r} were rolled back")
            original(savepoint)

        database.savepoint_rollback = roll_back
        self.stack.callback(vars(database).pop, "savepoint_rollback", None)

    def fail(self, why: str) -> None:
        self.rolled_back = True
        failure = self.unit.database_failure(undone=True)
        self.unit.fail(failure if failure is not None and failure.retryable else
                       Aborted(why, abort=Abort(AbortCause.CLIENT_ROLLBACK, message=why)))


class Middleware:
    """Django runs it in the request's thread, under ASGI too. In a subclass, `fails` decides which
    responses to a joined request abort the transaction, and `isolation` is the level of the
    transactions that ATOMIC_REQUESTS begins."""

    isolation: Optional[str] = None

    def __init__(self, get_response: Callable[[Any], Any]) -> None:
        self._get_response = get_response
        resources()  # Both report wrong settings at startup.
        client()

    def fails(self, status: int) -> bool:
        return http.is_error(status)

    def __call__(self, request: Any) -> Any:
        if "HTTP_ASSENT_TRANSACTION" not in request.META:
            return self._respond(request)
        key = request.META.get("HTTP_IDEMPOTENCY_KEY", "")
        joined = http.Request(request.META["HTTP_ASSENT_TRANSACTION"], key, request.method,
                              request.path, request.META.get("QUERY_STRING", ""), _body(request))
        response = finish(http.serve(join, joined, self.fails,
                                     functools.partial(self._respond_buffered, request)))
        return _to_django(response) if response.original is None else response.original

    def _respond(self, request: Any) -> Any:
        view = request._assent_view = _View()
        joined = view.unit is not None
        with view.stack:
            response = self._get_response(request)
            if view.rolled_back and not joined:
                view.unit.public.rollback()  # As without Assent, the view's response is sent.
        return response

    def process_view(self, request: Any, function: Any, *_: Any) -> None:
        view = request._assent_view
        exempt = private.DJANGO_NON_ATOMIC.find(function, ())
        atomic_databases = [one for one in databases(None).values()
                            if one.settings_dict["ATOMIC_REQUESTS"] and one.alias not in exempt]
        if atomic_databases and view.unit is None:
            label = truncated(f"{request.method} {request.path}", 128)
            block = atomic(label=label, isolation=self.isolation)
            view.unit = view.stack.enter_context(block)._core
        for database in atomic_databases:
            view.watch(database)

    def process_exception(self, request: Any, error: Exception) -> Any:
        view = request._assent_view
        if view.unit is None:
            return None
        view.fail(f"{type(error).__name__}: {error}")
        # A database is enlisted inside the view, but that failure is the middleware's.
        if ("HTTP_ASSENT_TRANSACTION" in request.META and isinstance(error, Aborted) and
                any(own.resource == error.resource and not own.guard.started
                    for own in view.unit.own)):
            return _to_django(http.error_response(error))
        return None

    async def _respond_buffered(self, request: Any, _tx: Any) -> http.Response:
        response = self._respond(request)
        if not response.streaming:
            body = response.content
        else:
            to_sync: Any = sync.async_to_sync
            drain = to_sync(_drain) if getattr(response, "is_async", False) else b"".join
            body = drain(response.streaming_content)
            response.streaming_content = [body]
        cookies = [("Set-Cookie", cookie.OutputString()) for cookie in response.cookies.values()]
        return http.Response(response.status_code, [*response.items(), *cookies], body, response)


async def _drain(chunks: Any) -> bytes:
    return b"".join([chunk async for chunk in chunks])


def _body(request: Any) -> bytes:
    """Empty if Django has already streamed the body, or would not hold it in memory."""
    try:
        body: bytes = request.body
    except (RawPostDataException, RequestDataTooBig):
        return b""
    declared = str(request.META.get("CONTENT_LENGTH", ""))
    if declared.isdecimal() and len(body) < int(declared):
        raise BadRequest(f"the request body ended after {len(body)} of {declared} bytes")
    return body


def _to_django(response: http.Response) -> Any:
    converted = HttpResponse(response.body, status=response.status)
    for name, value in response.headers:
        if name == "Set-Cookie":
            converted.cookies.load(value)
        else:
            converted[name] = value
    return converted
