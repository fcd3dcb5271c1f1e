"""The agents that the coordinators name for each resource."""
import math
import threading
import time
from typing import List, Optional, Tuple

from grpc import StatusCode

from ..v1 import admin_service_pb2 as admin
from ..v1 import common_pb2
from .backoff import left
from .channels import is_address
from .coordinators import Coordinators, is_transient, may_ask_again
from .failure import CallFailed, Failure
from .io import Io
from .routes import group_of

LOOKUP_INTERVAL = 0.25
_LOOKUP_TIMEOUT = 5.0
_POLL_INTERVAL = 0.005
DEFAULT_AGENT = "127.0.0.1:7410"


def _unreachable(why: str) -> Failure:
    return Failure(StatusCode.UNAVAILABLE, why, never_sent=True)


def _unnamed(why: str) -> Failure:
    return Failure(StatusCode.NOT_FOUND,
                   f"{why}: configure `agents`, or set the agent's `advertise`",
                   answered=True, reason=common_pb2.REASON_UNKNOWN_RESOURCE)


class AgentDirectory:
    """`fallback` is tried last, if it may be an agent that is not named by that address."""

    def __init__(self, io: Io, coordinators: Coordinators, fallback: Optional[str]) -> None:
        self._io = io
        self._coordinators = coordinators
        self._fallback = fallback
        self._status = admin.GetStatusReply()
        self._failure: Optional[Failure] = _unreachable("the coordinators have not answered yet")
        self._updated_at = self._next_lookup_at = -math.inf
        self._lock = threading.Lock()

    def expire(self) -> None:
        self._updated_at = -math.inf

    async def update(self, since: float, gtrid: str, deadline: float) -> None:
        """Asks the transaction's leader, unless a lookup has ended after `since`. Other callers
        poll for the result, because no lock works across event loops and forks."""
        while self._updated_at <= since:
            if self._claim_lookup():
                return await self._look_up(gtrid, deadline)
            if not left(deadline):
                return
            await self._io.sleep(_POLL_INTERVAL)

    def _claim_lookup(self) -> bool:
        with self._lock:
            if time.monotonic() < self._next_lookup_at:
                return False
            self._next_lookup_at = time.monotonic() + _LOOKUP_TIMEOUT
            return True

    async def _look_up(self, gtrid: str, deadline: float) -> None:
        try:
            self._status = await self._coordinators.call(
                "GetStatus", admin.GetStatusRequest(), min(deadline, self._next_lookup_at),
                is_transient, group=group_of(gtrid))
            self._failure = None
        except CallFailed as failed:
            self._failure = failed.failure
        finally:
            self._next_lookup_at = time.monotonic() + LOOKUP_INTERVAL
        self._updated_at = time.monotonic()

    def find(self, resource: str) -> Tuple[List[str], Optional[Failure]]:
        """The addresses to try, and a refusal if the coordinators name none."""
        failure, status = self._failure, self._status
        fallback = [self._fallback] if self._fallback else []
        entry = next((one for one in status.resources if one.name == resource), None)
        # A Unix socket would bypass TLS.
        named = [one for one in (entry.agent_addresses if entry else ())
                 if is_address(one) and not one.startswith("unix:")]
        if entry and named:
            ports = tuple(one[one.rindex(":"):] for one in named)
            return named + [one for one in fallback if one not in named and (
                entry.agents > len(named) or one.endswith(ports))], None
        if failure and may_ask_again(failure):
            return [], _unreachable(f"its agents could not be looked up: {failure.message}")
        if failure:
            return fallback, _unnamed(failure.message)
        if entry and entry.agents:
            return fallback, _unnamed("the coordinators have no address of its agents")
        if entry or status.catalog_incomplete:
            return [], _unreachable("no agent is available for it; see `assentctl status`")
        # Old coordinators may not know a resource while its agents are disconnected.
        known = ", ".join(one.name for one in status.resources) or "none"
        return ([] if status.readable_record_set else fallback,
                _unnamed(f"it is not among the coordinators' resources ({known})"))
