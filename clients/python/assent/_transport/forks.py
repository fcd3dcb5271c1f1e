"""Refuses to use gRPC in a forked process where it would hang. Whether gRPC survives a fork depends
on its version and on how it was built; if it does not, even its deadlines stop working."""
import os
import threading
from contextlib import suppress
from typing import Any, Callable, Optional

import grpc

from .._values import private
from ..errors import Unavailable

_PROBE_DEADLINE = 0.1
_PROBE_WAIT = 2.0

_first_user = 0  # The ID of the process that made the first channel.
_probe: Optional[threading.Thread] = None
_asyncio_poller_owner = 0


def check(asynchronous: bool, blocking_channel: Callable[[], Any]) -> None:
    """Called before a channel is made."""
    global _first_user
    _first_user = _first_user or os.getpid()
    poller_lost = asynchronous and _asyncio_poller_owner not in (0, os.getpid())
    if poller_lost or not (_first_user == os.getpid() or _calls_return(blocking_channel)):
        raise Unavailable(
            f"grpcio {grpc.__version__} does not work after a fork of a process that has used it. "
            "Make no Assent call before the fork (creating a client is safe), or start workers "
            "without fork: omit gunicorn's --preload, or use multiprocessing's 'spawn'",
            retryable=False)


def _calls_return(blocking_channel: Callable[[], Any]) -> bool:
    def call() -> None:
        with suppress(grpc.RpcError), blocking_channel() as channel:
            channel.unary_unary("/assent.v1.TransactionService/Get")(
                b"", timeout=_PROBE_DEADLINE, wait_for_ready=True)

    global _probe
    if _probe is None:
        probe = threading.Thread(target=call, name="assent-fork-probe", daemon=True)
        probe.start()
        probe.join(_PROBE_WAIT)
        _probe = probe
    return not _probe.is_alive()


def _before_fork() -> None:
    global _asyncio_poller_owner
    # grpc.aio has one polling thread per process, and does not restart it in a child.
    if any(map(private.is_grpc_aio_poller, threading.enumerate())):
        _asyncio_poller_owner = os.getpid()


def _in_child() -> None:
    global _probe
    _probe = None


os.register_at_fork(before=_before_fork, after_in_child=_in_child)
