"""The agents beside the databases: which of them serves a resource, and calls that are repeated
under the same number until their answer is clear."""
import time
from typing import Any, Dict, List, Mapping, Optional, Sequence, Tuple, Union

import grpc
from grpc import StatusCode

from ..errors import Aborted, Error, InvalidArgument
from ..outcome import Abort, AbortCause, BranchCause
from ..v1 import branch_service_pb2_grpc, common_pb2
from .backoff import Backoff, left
from .channels import Server, Tls, check_address
from .failure import CallFailed, Failure, denied_work, read
from .io import Io

Addresses = Union[str, Sequence[str], Mapping[str, str]]

# The agent ends a branch at the deadline and says so: calls give it time to.
_DEADLINE_SLACK = 2.0
# What an agent takes in one message is 16 MiB, wrapping included.
_REQUEST_BYTES_MAX = (16 << 20) - (64 << 10)

_PASSING = frozenset({StatusCode.CANCELLED, StatusCode.UNKNOWN, StatusCode.INTERNAL,
                      StatusCode.DEADLINE_EXCEEDED})


def _may_pass(failure: Failure) -> bool:
    """Worth another try: the answer was lost on the way, or says to come back."""
    if failure.code is StatusCode.UNAVAILABLE:
        return True
    if failure.code is StatusCode.RESOURCE_EXHAUSTED:
        return failure.answered  # Otherwise it is gRPC's own "message too large".
    return failure.code in _PASSING and not failure.answered


def _serves_not(failure: Failure) -> bool:
    return bool(failure.reason == common_pb2.REASON_UNKNOWN_RESOURCE)


class AgentFailed(CallFailed):
    """`unclear`: some try may have had its effect."""

    def __init__(self, failure: Failure, unclear: bool) -> None:
        super().__init__(failure)
        self.unclear = unclear


class Agents:
    def __init__(self, io: Io, addresses: Addresses, tls: Optional[Tls], retry_for: float) -> None:
        self._io = io
        self._retry_for = retry_for
        self._tls = tls
        self._credentials = None if tls is None else tls.credentials()
        self._servers: Dict[str, Server] = {}
        # The agent of each resource, as given or as found.
        self._serving: Dict[str, Server] = {}
        self._given = isinstance(addresses, Mapping)
        if isinstance(addresses, Mapping):
            for resource, address in addresses.items():
                self._serving[resource] = self._server(address)
        else:
            for address in addresses.split(",") if isinstance(addresses, str) else addresses:
                self._server(address)

    def _server(self, address: str) -> Server:
        if address not in self._servers:
            self._servers[address] = Server(
                self._io, check_address("agents", address), self._tls, self._credentials,
                branch_service_pb2_grpc.BranchServiceStub)
        return self._servers[address]

    async def first(self, resource: str, verb: str, request: Any,
                    deadline: float) -> Tuple[Server, Any]:
        """The first call for a resource in a transaction, at the agent that serves it."""
        known = self._serving.get(resource)
        if known is not None:
            try:
                return known, await self.call(known, verb, request, deadline)
            except AgentFailed as failed:
                if not self._given and (failed.failure.never_sent or _serves_not(failed.failure)):
                    self._serving.pop(resource, None)  # The next transaction looks for another.
                raise
        absent: List[Server] = []
        others: List[str] = []
        # Those that can't be reached are waited for only if no other serves it.
        for patient, servers in ((False, list(self._servers.values())), (True, absent)):
            for server in list(servers):
                try:
                    reply = await self.call(server, verb, request, deadline, patient)
                except AgentFailed as failed:
                    if _serves_not(failed.failure):
                        others.append(failed.failure.message)
                    elif failed.failure.never_sent and not patient and not failed.unclear:
                        absent.append(server)
                    else:
                        raise
                else:
                    self._serving[resource] = server
                    return server, reply
        raise InvalidArgument(f"no agent serves resource '{resource}': " +
                              ("; ".join(others) or "`agents` has no entry for it"))

    async def call(self, server: Server, verb: str, request: Any, deadline: float,
                   patient: bool = True) -> Any:
        """Repeats the very same request while its answer is unclear or says to come back. Without
        `patient` it fails at once where nobody can be reached."""
        if request.ByteSize() > _REQUEST_BYTES_MAX:
            raise InvalidArgument(f"{verb}: a request of {request.ByteSize()} bytes exceeds the "
                                  f"limit of {_REQUEST_BYTES_MAX}: send it in parts")
        unclear = False
        give_up_at: Optional[float] = None
        backoff = Backoff()
        while True:
            try:
                return await self._io.call(getattr(server.stub, verb), request,
                                           left(deadline) + _DEADLINE_SLACK)
            except grpc.RpcError as error:
                failure = read(error, f"{verb} at agent {server.address}")
            unclear = unclear or not (failure.answered or failure.never_sent)
            if not _may_pass(failure) or (failure.never_sent and not patient):
                raise AgentFailed(failure, unclear)
            now = time.monotonic()
            if give_up_at is None:
                give_up_at = min(now + self._retry_for, deadline + _DEADLINE_SLACK)
            delay = backoff.next(failure.retry_delay)
            if now + delay >= give_up_at:
                raise AgentFailed(failure, unclear)
            await self._io.sleep(delay)

    def stream(self, server: Server, request: Any, deadline: float) -> Any:
        return self._io.stream(server.stub.ExecuteStream, request, left(deadline) + _DEADLINE_SLACK)

    async def close(self) -> None:
        for server in self._servers.values():
            await server.close()


def explain(failed: AgentFailed, gtrid: str, resource: str) -> Error:
    """What a failed piece of work means for its transaction, which will not be committed."""
    failure = failed.failure
    if failure.denied:
        return denied_work(failure, gtrid, resource)
    message = f"{resource}: {failure.message}"
    if failed.unclear or not (failure.answered or failure.never_sent):
        return Aborted(f"{message} (no definite reply: the request may or may not have been "
                       "executed, and is rolled back)", gtrid=gtrid,
                       abort=Abort(AbortCause.AGENT_UNREACHABLE, resource, message=failure.message))
    if failure.code is StatusCode.INVALID_ARGUMENT or _serves_not(failure):
        return InvalidArgument(message, gtrid=gtrid)
    if failure.never_sent:
        cause, refusal = AbortCause.AGENT_UNREACHABLE, BranchCause.UNSPECIFIED
    elif failure.code is StatusCode.UNAVAILABLE:
        cause, refusal = AbortCause.BRANCH_VOTED_NO, BranchCause.UNAVAILABLE
    elif failure.code in (StatusCode.ABORTED, StatusCode.RESOURCE_EXHAUSTED):
        cause, refusal = AbortCause.BRANCH_VOTED_NO, BranchCause.UNSPECIFIED
    else:
        cause, refusal = AbortCause.BRANCH_LOST, BranchCause.UNSPECIFIED
    # A database refuses its agent, or the resource can't provide the protocol or the isolation.
    misconfigured = failure.code is StatusCode.FAILED_PRECONDITION and failure.reason in (
        common_pb2.REASON_DATABASE, common_pb2.REASON_UNSPECIFIED)
    return Aborted(message, gtrid=gtrid, retryable=not misconfigured,
                   abort=Abort(cause, resource, refusal, message=failure.message))
