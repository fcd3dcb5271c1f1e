"""The choice among a resource's agents (docs/guides/client-grpc.md, "Choosing an agent")."""
import enum
from typing import Any, Dict, List, Optional, Tuple

from grpc import StatusCode

from ..v1 import common_pb2
from .channels import Server
from .failure import Failure


class Refusal(enum.IntEnum):
    """A failure of a branch's first call that ran no work, so another agent may get the request.
    The highest is reported."""

    UNKNOWN_RESOURCE = enum.auto()
    MISCONFIGURED = enum.auto()
    NOT_HOLDER = enum.auto()
    NEVER_SENT = enum.auto()
    UNAVAILABLE = enum.auto()
    BUSY = enum.auto()

    @property
    def transient(self) -> bool:
        return self >= Refusal.NEVER_SENT


# UNAVAILABLE without a reason is not a refusal: a stopping agent returns it for running work too.
_REFUSALS: Dict[Tuple[StatusCode, int], Refusal] = {
    (StatusCode.NOT_FOUND, common_pb2.REASON_UNKNOWN_RESOURCE): Refusal.UNKNOWN_RESOURCE,
    (StatusCode.FAILED_PRECONDITION, common_pb2.REASON_DATABASE): Refusal.MISCONFIGURED,
    (StatusCode.NOT_FOUND, common_pb2.REASON_BRANCH_LOST): Refusal.NOT_HOLDER,
    (StatusCode.UNAVAILABLE, common_pb2.REASON_DATABASE): Refusal.UNAVAILABLE,
    (StatusCode.UNAVAILABLE, common_pb2.REASON_NOT_LEADER): Refusal.UNAVAILABLE,
    (StatusCode.RESOURCE_EXHAUSTED, common_pb2.REASON_LIMIT): Refusal.BUSY,
}


def refusal_of(failure: Failure, request: Any) -> Optional[Refusal]:
    if failure.never_sent:
        return Refusal.NEVER_SENT
    if failure.reason == common_pb2.REASON_NOT_ACTIVE and getattr(request, "gid", None):
        return Refusal.NOT_HOLDER
    return _REFUSALS.get((failure.code, failure.reason))


class AgentChoice:
    """The order in which to try agents. Lists are replaced, so a race loses only a preference."""

    def __init__(self, by_resource: Dict[str, List[Server]], default: List[Server]) -> None:
        self._by_resource = by_resource
        self._default = default
        self._configured = frozenset(by_resource)

    def is_configured(self, resource: str) -> bool:
        return bool(self._default) or resource in self._configured

    def learn(self, resource: str, agents: List[Server]) -> List[Server]:
        """Returns the candidates. Their order is kept while the agents are the same."""
        order = self.candidates(resource)
        if set(agents) != set(order):
            order = self._by_resource[resource] = agents
        return order

    def candidates(self, resource: str) -> List[Server]:
        return self._by_resource.get(resource, self._default)

    def prefer(self, resource: str, agent: Server) -> None:
        self._by_resource[resource] = sorted(self.candidates(resource),
                                             key=lambda one: one is not agent)

    def avoid(self, agent: Server) -> None:
        """Makes it the last choice for every resource."""
        self._default = sorted(self._default, key=lambda one: one is agent)
        for resource, order in self._by_resource.copy().items():
            self._by_resource[resource] = sorted(order, key=lambda one: one is agent)
