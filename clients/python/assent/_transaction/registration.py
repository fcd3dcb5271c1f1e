"""Registers an app-held branch that Begin has not registered."""
import time
import uuid
from typing import Any

from grpc import StatusCode

from .._branch.own_branch import OwnBranch
from .._transport.agents import AgentFailed, explain
from .._transport.coordinators import is_transient
from .._transport.failure import CallFailed
from ..errors import Aborted, Error
from ..outcome import Abort, AbortCause, BranchCause
from ..v1 import branch_service_pb2, common_pb2
from ..v1 import transaction_service_pb2 as api
from .shared import Shared
from .templates import NONE_KNOWN


class Registration:
    def __init__(self, shared: Shared, gtrid: str, token: str, deadline: float) -> None:
        self._shared = shared
        self._gtrid = gtrid
        self._token = token
        self._deadline = deadline
        self._offered = NONE_KNOWN

    def apply(self, own: OwnBranch, branch: Any) -> None:
        """`branch`: the result of add() or enlist()."""
        own.register(branch.gid, self._shared.templates.read(branch, own.held.mark, self._offered))

    async def add(self, own: OwnBranch, join_id: str) -> Any:
        """At the leader. Returns the RegisteredBranch, or None if an agent has to be asked."""
        shared = self._shared
        request = api.AddBranchRequest(gtrid=self._gtrid, open_id=uuid.uuid4().hex, join_id=join_id,
                                       token=self._token)
        request.branch.resource = own.resource
        request.branch.app_held.CopyFrom(own.held)
        self._offered = shared.templates.offer(own.resource, request.branch.app_held)
        give_up_at = min(self._deadline, time.monotonic() + shared.patience.work)
        try:
            reply = await shared.coordinators.call_newer("AddBranch", request, give_up_at,
                                                         is_transient)
        except CallFailed as failed:
            # The agents distinguish an unknown resource from one whose agent is still starting.
            if (failed.failure.code is StatusCode.UNIMPLEMENTED or
                    failed.failure.reason == common_pb2.REASON_UNKNOWN_RESOURCE):
                return None
            raise self._refused(failed, own.resource) from failed
        return reply.branch

    def _refused(self, failed: CallFailed, resource: str) -> Error:
        """The error that an agent's Enlist reports for the same cause."""
        failure = failed.failure
        if not is_transient(failure) or failure.code is StatusCode.RESOURCE_EXHAUSTED:
            return explain(AgentFailed(failure, unclear=False), self._gtrid, resource)
        return Aborted(f"{resource}: {failure.message}", gtrid=self._gtrid, retryable=True,
                       abort=Abort(AbortCause.BRANCH_VOTED_NO, resource, BranchCause.UNAVAILABLE,
                                   message=failure.message))

    async def enlist(self, own: OwnBranch, role: str) -> Any:
        """At an agent. Returns the EnlistReply."""
        request = branch_service_pb2.EnlistRequest(
            gtrid=self._gtrid, resource=own.resource, app_held=own.held, open_id=uuid.uuid4().hex,
            role=role, token=self._token)
        try:
            _, reply = await self._shared.agents.first(own.resource, "Enlist", request,
                                                       self._deadline)
        except AgentFailed as failed:
            raise explain(failed, self._gtrid, own.resource) from failed
        return reply
