"""Keeps FastAPI from acknowledging a transaction that has not committed. By default it ends a
dependency with yield, and so a block in it, after the response has been sent."""
import functools
import importlib
from typing import Any, List

from .._branch.patching import wrap_method
from .._transaction import running
from .._transaction.unit import Unit
from .._values.log import log
from ..errors import InvalidArgument
from ..outcome import AbortCause
from . import http


@functools.cache
def install_hook() -> None:
    """The application may import FastAPI later."""
    try:
        module = importlib.import_module("starlette.middleware.exceptions")
    except ImportError:
        return
    # It surrounds the routes, and is inside all middleware of the application.
    wrap_method(module.ExceptionMiddleware, "__call__", _serve)


async def _serve(original: Any, middleware: Any, scope: Any, receive: Any, send: Any) -> None:
    outer = running.units()
    awaited: List[Unit] = []
    held: List[Any] = []

    async def hold(message: Any) -> None:
        if message["type"] == "http.response.start" and not http.is_error(message["status"]):
            awaited.extend(unit for unit in running.units()
                           if unit not in outer and unit.in_block and not unit.sealed)
        if awaited:
            held.append(message)
        else:
            await send(message)

    try:
        await original(middleware, scope, receive, hold)
    except Exception:
        if not (awaited and all(unit.kept for unit in awaited)):
            raise  # The server responds with an error.
        await _deliver(held, send)
        raise
    for unit in awaited:
        if not unit.kept and (unit.failed or not _rolled_back(unit)):
            raise InvalidArgument("a dependency has hidden the failure of its transaction: let the "
                                  "exception propagate", gtrid=unit.gtrid)
    await _deliver(held, send)


def _rolled_back(unit: Unit) -> bool:
    """Whether the application has called rollback()."""
    return unit.result is not None and unit.result.abort.cause is AbortCause.CLIENT_ROLLBACK


async def _deliver(held: List[Any], send: Any) -> None:
    if held:
        _warn()
    for message in held:
        await send(message)


@functools.cache
def _warn() -> None:
    log.warning("a response had to wait for the end of a dependency's transaction, and so for the "
                "background tasks: declare it with Depends(..., scope='function')")
