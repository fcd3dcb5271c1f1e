"""Calls to agents. A request is repeated under the same id until its result is definite."""
import math
import time
from dataclasses import replace
from typing import Any, Dict, List, Mapping, Optional, Sequence, Tuple, Union

import grpc
from grpc import StatusCode

from .._values.log import log
from ..errors import Aborted, Error, InvalidArgument
from ..outcome import Abort, AbortCause, BranchCause
from ..v1 import branch_service_pb2_grpc, common_pb2
from .agent_choice import AgentChoice, Refusal, refusal_of
from .agent_directory import DEFAULT_AGENT, LOOKUP_INTERVAL, AgentDirectory
from .backoff import Backoff, left
from .channels import Server, agent_entry, check_address, entries
from .failure import CallFailed, Failure, denied_work, read
from .io import Io
from .tls_files import Security

Addresses = Union[str, Sequence[str], Mapping[str, Union[str, Sequence[str]]]]

# The agent ends a branch at the deadline and reports that. Calls wait this much longer for it.
_DEADLINE_SLACK = 2.0
# The agent's message size limit is 16 MiB, including the envelope.
_REQUEST_BYTES_MAX = (16 << 20) - (64 << 10)

_PASSING = frozenset({StatusCode.CANCELLED, StatusCode.UNKNOWN, StatusCode.INTERNAL,
                      StatusCode.DEADLINE_EXCEEDED})


def _may_pass(failure: Failure) -> bool:
    """Whether to retry: the reply was lost, or reports a transient error."""
    if failure.code is StatusCode.UNAVAILABLE:
        return True
    if failure.code is StatusCode.RESOURCE_EXHAUSTED:
        return failure.answered  # Otherwise it is gRPC's own "message too large".
    return failure.code in _PASSING and not failure.answered


def _serves_not(failure: Failure) -> bool:
    return bool(failure.reason == common_pb2.REASON_UNKNOWN_RESOURCE)


class AgentFailed(CallFailed):
    """`unclear`: an attempt may have taken effect."""

    def __init__(self, failure: Failure, unclear: bool) -> None:
        super().__init__(failure)
        self.unclear = unclear


class _Retries:
    """The pauses of one call. Its retry period starts at the first pause."""

    def __init__(self, io: Io, period: float, deadline: float) -> None:
        self._io = io
        self._period = period
        self._give_up_at = deadline + _DEADLINE_SLACK
        self._backoff = Backoff()

    async def wait(self, failure: Failure) -> bool:
        """False if no time is left for another attempt."""
        self._give_up_at = min(self._give_up_at, time.monotonic() + self._period)
        delay = self._backoff.next(failure.retry_delay)
        if delay >= left(self._give_up_at):
            return False
        await self._io.sleep(delay)
        return True


class Agents:
    def __init__(self, io: Io, addresses: Addresses, security: Optional[Security],
                 retry_for: float, directory: AgentDirectory, tls_optional: bool) -> None:
        """`tls_optional`: configured agents that do not speak TLS are used without it."""
        self._io = io
        self._directory = directory
        self._retry_for = retry_for
        self._security = security
        self._servers: Dict[str, Server] = {}
        if isinstance(addresses, Mapping):
            self._choice = AgentChoice({resource: self._listed(given)
                                        for resource, given in addresses.items()}, [])
        else:
            named: Dict[str, List[Server]] = {}
            for entry in entries(addresses) if isinstance(addresses, str) else addresses:
                resource, address = agent_entry("agents", entry)
                named.setdefault(resource, []).append(self._server(address))
            default = named.pop("", [])
            self._choice = AgentChoice(named, default)
        self._may_lack_tls = set(self._servers or [DEFAULT_AGENT]) if tls_optional else set()

    def _listed(self, given: Union[str, Sequence[str]]) -> List[Server]:
        if isinstance(given, Sequence) and not isinstance(given, str) and given:
            return [self._server(address) for address in given]
        return [self._server(given)]

    def _server(self, given: object) -> Server:
        address = check_address("agents", given)
        if address not in self._servers:
            self._servers.setdefault(address, Server(
                self._io, address, self._security, branch_service_pb2_grpc.BranchServiceStub))
        return self._servers[address]

    async def _candidates(self, resource: str, request: Any, since: float,
                          deadline: float) -> Tuple[List[Server], Optional[Failure]]:
        if self._choice.is_configured(resource):
            return self._choice.candidates(resource), None
        await self._directory.update(since, request.gtrid or request.gid, deadline)
        addresses, missing = self._directory.find(resource)
        return self._choice.learn(resource, [self._server(one) for one in addresses]), missing

    async def first(self, resource: str, verb: str, request: Any,
                    deadline: float) -> Tuple[Server, Any]:
        """Sends a branch's first request to each candidate in turn, until one does not refuse."""
        refused: Dict[Server, Tuple[Refusal, Failure]] = {}
        retries = _Retries(self._io, self._retry_for, deadline)
        started, since = time.monotonic(), -math.inf
        while True:
            candidates, missing = await self._candidates(resource, request, since, deadline)
            for server in candidates:
                if server in refused:
                    continue
                try:
                    reply = await self.call(server, verb, request, deadline, first=True)
                except AgentFailed as failed:
                    refusal = refusal_of(failed.failure, request)
                    if failed.unclear or refusal is None:
                        raise
                    refused[server] = refusal, failed.failure
                else:
                    self._choice.prefer(resource, server)
                    return server, reply
            if since == -math.inf:  # A new lookup may name other agents.
                since = started
                continue
            ranked = [refused[server] for server in candidates]
            if missing:
                ranked.append((refusal_of(missing, request) or Refusal.UNKNOWN_RESOURCE, missing))
            ranked.sort(key=lambda one: -one[0])
            highest, failure = ranked[0]
            if not (highest.transient and await retries.wait(failure)):
                message = "; ".join(one.message for _, one in ranked)
                if highest is Refusal.UNKNOWN_RESOURCE:
                    message = f"no agent serves resource '{resource}': {message}"
                raise AgentFailed(replace(failure, message=message), unclear=False)
            since = time.monotonic() - LOOKUP_INTERVAL
            refused = {server: one for server, one in refused.items() if _serves_not(one[1])}

    async def call(self, server: Server, verb: str, request: Any, deadline: float,
                   first: bool = False) -> Any:
        """Repeats the same request while its result is unclear or transient. A refusal of a
        branch's `first` request is raised at once, unless an earlier attempt was unclear."""
        if request.ByteSize() > _REQUEST_BYTES_MAX:
            raise InvalidArgument(f"{verb}: a request of {request.ByteSize()} bytes exceeds the "
                                  f"limit of {_REQUEST_BYTES_MAX}: send it in parts")
        unclear = False
        retries = _Retries(self._io, self._retry_for, deadline)
        while True:
            await server.renew(left(deadline))
            try:
                reply = await self._io.call(getattr(server.stub, verb), request,
                                            left(deadline) + _DEADLINE_SLACK)
                self._may_lack_tls.discard(server.address)
                return reply
            except grpc.RpcError as error:
                failure = read(error, f"{verb} at agent {server.address}")
            if failure.server_lacks_tls and server.address in self._may_lack_tls:
                self._may_lack_tls.discard(server.address)
                log.warning("agent %s does not use TLS, so its connection is not encrypted: set "
                            "agent_tls to require TLS", server.address)
                server.use_plaintext()
                continue
            if first and not unclear and refusal_of(failure, request):
                raise AgentFailed(failure, unclear)
            repeat = _may_pass(failure)
            unclear |= (first and repeat) or not (failure.answered or failure.never_sent)
            if unclear or failure.code is StatusCode.ABORTED:
                self._choice.avoid(server)
                self._directory.expire()
            if not (repeat and await retries.wait(failure)):
                raise AgentFailed(failure, unclear)

    def stream(self, server: Server, request: Any, deadline: float) -> Any:
        return self._io.stream(server.stub.ExecuteStream, request, left(deadline) + _DEADLINE_SLACK)

    async def close(self) -> None:
        for server in list(self._servers.values()):
            await server.close()


def explain(failed: AgentFailed, gtrid: str, resource: str) -> Error:
    """The error for failed work, whose transaction will not commit."""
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
