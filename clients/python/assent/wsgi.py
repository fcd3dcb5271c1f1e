"""WSGI middleware that joins the caller's transaction."""
import functools
import hashlib
import itertools
import tempfile
from http.client import responses
from typing import IO, Any, Callable, Dict, Iterable, Optional

from ._integrations import http
from ._integrations.exchanges import run_wsgi
from ._integrations.handoff import for_wsgi
from ._integrations.handoff.door import Door
from ._integrations.handoff.relay import Relay, read_body
from ._integrations.responses import Response
from ._transport.io import finish
from .client import Client
from .errors import InvalidArgument

__all__ = ["Middleware"]

Environ = Dict[str, Any]
_CHUNK_BYTES = 1 << 20
_serials = itertools.count()


class Middleware:
    """Runs each request that has an assent-transaction header in a join, which the application
    finds with assent.current(). `fails(status)` decides which responses are failures.
    Install it outermost: a request that another worker passes on starts here."""

    def __init__(self, app: Callable[..., Iterable[bytes]], client: Client, *,
                 fails: Callable[[int], bool] = http.is_error) -> None:
        if not isinstance(client, Client):
            raise InvalidArgument(f"client is {client!r}: WSGI needs an assent.Client")
        self._app = app
        self._client = client
        self._fails = fails
        self._serial = next(_serials)  # Distinguishes the applications of one server.
        self._door = Door(functools.partial(for_wsgi.handle, self))

    def __call__(self, environ: Environ, start_response: Callable[..., Any]) -> Iterable[bytes]:
        if "HTTP_ASSENT_TRANSACTION" not in environ:
            return self._app(environ, start_response)
        with tempfile.SpooledTemporaryFile(_CHUNK_BYTES) as body:
            response = self._serve(environ, body)
        status = f"{response.status} {responses.get(response.status, 'Unknown')}"
        start_response(response.original or status, response.headers)
        return [response.body]

    def _serve(self, environ: Environ, body: IO[bytes]) -> Response:
        try:
            digest = _spool(environ, body)
        except InvalidArgument as error:
            return http.error_response(error)
        request = http.Request(
            environ["HTTP_ASSENT_TRANSACTION"], environ.get("HTTP_IDEMPOTENCY_KEY", ""),
            environ["REQUEST_METHOD"],
            environ.get("SCRIPT_NAME", "") + environ.get("PATH_INFO", ""),
            environ.get("QUERY_STRING", ""), digest, environ.get("HTTP_ASSENT_CALL"))
        return finish(http.serve(self._client.join, request, self._fails,
                                 lambda tx: self._run(environ, body,
                                                      http.visible_header(tx, request)),
                                 lambda: self._relay(environ, body)))

    async def _run(self, environ: Environ, body: IO[bytes], header: str) -> Response:
        return run_wsgi(self._app, {**environ, "wsgi.input": body,
                                    "HTTP_ASSENT_TRANSACTION": header})

    def _relay(self, environ: Environ, body: IO[bytes]) -> Optional[Relay]:
        if not environ.get("wsgi.multiprocess"):
            return None
        seat = self._door.seat(environ.get("SERVER_PORT"), [
            "wsgi", self._serial, environ.get("SERVER_PORT"), environ.get("SCRIPT_NAME", "")])
        return seat and Relay(seat, lambda: for_wsgi.pack(environ, read_body(body), False))


def _spool(environ: Environ, body: IO[bytes]) -> bytes:
    """Copies the whole request body, so that no handler acts on a part. Returns its digest."""
    declared = environ.get("CONTENT_LENGTH") or ""
    if declared and not (declared.isascii() and declared.isdigit()):
        raise InvalidArgument(f"Content-Length is {declared!r}: pass a number of bytes")
    length = int(declared or 0)
    unbounded = not declared and environ.get("wsgi.input_terminated")
    digest = hashlib.sha256()
    while wanted := _CHUNK_BYTES if unbounded else min(_CHUNK_BYTES, length - body.tell()):
        chunk = environ["wsgi.input"].read(wanted)
        if not chunk:
            break
        digest.update(chunk)
        body.write(chunk)
    if body.tell() < length:
        raise InvalidArgument(f"the request body ended after {body.tell()} of {length} bytes")
    body.seek(0)
    return digest.digest()
