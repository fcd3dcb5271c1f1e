"""Calls to coordinators, with leader discovery and retries."""
import copy
from contextlib import suppress
from typing import Any, Callable, Dict, List, NamedTuple, Optional, Sequence, Set, Tuple

import grpc
from grpc import StatusCode

from ..errors import InvalidArgument
from ..v1 import (admin_service_pb2_grpc, batch_service_pb2_grpc, direct_pb2_grpc,
                  lock_service_pb2_grpc, transaction_service_pb2_grpc)
from ..v1.transaction_service_pb2 import GetRequest
from . import greenlets
from .backoff import Backoff, left
from .begun_ahead import BegunAhead
from .channels import Server, check_address, is_unproxied_tcp
from .direct import DirectPool
from .failure import CallFailed, Failure, read
from .io import BlockingIo, Io, OneThreadIo, finish
from .routes import NODES_MAX, Routes, group_of, term_of
from .tls_files import Security

# The connect timeout in seconds. It is shorter if there are other nodes to try.
_CONNECT_MAX_OF_SEVERAL = 2.0
_CONNECT_MAX = 5.0
# The minimum timeout of an attempt, even just before the deadline.
_TRY_MIN = 0.1
# The maximum backoff is short: an election takes under a second, and many calls wait for it.
_PAUSE_MAX = 0.1

_REQUEST_IS_WRONG = frozenset({StatusCode.INVALID_ARGUMENT, StatusCode.FAILED_PRECONDITION,
                               StatusCode.UNAUTHENTICATED, StatusCode.PERMISSION_DENIED,
                               StatusCode.UNIMPLEMENTED})


def may_ask_again(failure: Failure) -> bool:
    """For outcome queries: any unexpected error leaves the outcome unknown, and is retried."""
    return failure.code not in _REQUEST_IS_WRONG


def is_transient(failure: Failure) -> bool:
    return failure.code in (StatusCode.UNAVAILABLE, StatusCode.RESOURCE_EXHAUSTED,
                            StatusCode.DEADLINE_EXCEEDED, StatusCode.CANCELLED)


class _Stub:
    """The methods of a coordinator's services, on one channel."""

    def __init__(self, channel: Any) -> None:
        admin = admin_service_pb2_grpc.AdminServiceStub(channel)
        self.Ask, self.GetStatus = admin.Ask, admin.GetStatus
        self.Batch = batch_service_pb2_grpc.BatchServiceStub(channel).Batch
        self.Offer = direct_pb2_grpc.DirectServiceStub(channel).Offer
        vars(self).update(vars(lock_service_pb2_grpc.LockServiceStub(channel)))
        vars(self).update(vars(transaction_service_pb2_grpc.TransactionServiceStub(channel)))


class _Node(NamedTuple):
    server: Server
    direct: Optional[DirectPool]


class Coordinators:
    def __init__(self, io: Io, addresses: Sequence[str], security: Optional[Security],
                 try_timeout: float) -> None:
        if not 0 < len(addresses) <= NODES_MAX:
            raise InvalidArgument(f"coordinators has {len(addresses)} addresses: pass 1 to "
                                  f"{NODES_MAX}, all of the same cluster")
        self._io = io
        self._security = security
        self._try_timeout = try_timeout
        self._connect_max = _CONNECT_MAX_OF_SEVERAL if len(addresses) > 1 else _CONNECT_MAX
        self._routes = Routes([check_address("coordinators", address) for address in addresses])
        self._nodes: Dict[str, _Node] = {}
        self._too_old: Dict[Tuple[str, str], str] = {}  # A leader's term, by group and method.
        self.ahead = BegunAhead()
        self.refusal = ""  # If set, every call fails with it.
        self._twin: Optional[Coordinators] = None
        if not io.blocks:
            self._twin = copy.copy(self)
            self._twin._io, self._twin._nodes = BlockingIo(), {}

    @property
    def blocking(self) -> "Coordinators":
        """The same coordinators, for a caller that can't await."""
        return self._twin or self

    def _node(self, address: str) -> _Node:
        node = self._nodes.get(address)
        if node is not None:
            return node
        for dropped in set(self._nodes).difference(self._routes.addresses):
            self._nodes.pop(dropped, None)
        server = Server(self._io, address, self._security, _Stub, self._connect_max)
        direct = DirectPool(self._io, server, self._security) if is_unproxied_tcp(address) else None
        return self._nodes.setdefault(address, _Node(server, direct))

    async def call(self, verb: str, request: Any, give_up_at: float,
                   may_repeat: Callable[[Failure], bool],
                   settled: Callable[[Any], bool] = lambda reply: True,
                   headers: Optional[Dict[str, str]] = None, server_wait: float = 0,
                   group: Optional[str] = None, parked: bool = False) -> Any:
        """Retries until the reply is settled. Raises the last failure as CallFailed if it is not
        retryable or the time has expired. At least one attempt is made.

        headers: sent with the call, and replaced by those of the reply.
        server_wait: seconds for which the request lets the server wait.
        group: by default that of the request's gtrid.
        parked: the caller is a step of Io.spawn_parking, and needs no thread while it waits."""
        if self.refusal:
            raise InvalidArgument(f"{verb}: {self.refusal}")
        if group is None and verb not in ("Begin", "Batch"):
            group = group_of(getattr(request, "gtrid", ""))
        address = self._routes.first(group)
        backoff = Backoff(_PAUSE_MAX)
        tried: Set[str] = set()
        while True:
            tried.add(address)
            doing = f"{verb} at coordinator {address}"
            timeout = max(min(self._try_timeout, left(give_up_at)), _TRY_MIN) + server_wait
            try:
                reply = await self._try(address, verb, request, timeout, headers, parked)
                self._routes.answered(group, address)
                if group is None:
                    self._routes.answered(group_of(reply.gtrid), address, reply.groups)
                if settled(reply):
                    return reply
                failure = Failure(StatusCode.UNAVAILABLE, f"{doing}: the outcome is not known yet")
            except grpc.RpcError as error:
                failure = read(error, doing)
                if failure.code is StatusCode.UNAVAILABLE and (group or not failure.answered):
                    self.ahead.expire()  # They would be lost with their leader.
                if not may_repeat(failure):
                    if is_transient(failure) and not failure.answered:
                        self._routes.failed(address, failure, tried)
                    raise CallFailed(failure, address) from error
                if failure.code is not StatusCode.RESOURCE_EXHAUSTED:  # Else the leader is busy.
                    address = self._routes.failed(address, failure, tried)
            remaining = left(give_up_at)
            if remaining == 0 or failure.retry_delay > remaining:
                raise CallFailed(failure)
            # Tries the next node at once, and backs off after all have been tried.
            if address in tried:
                tried.clear()
                await self._io.sleep(min(backoff.next(failure.retry_delay), remaining))

    async def call_leader(self, verb: str, request: Any, give_up_at: float,
                          may_repeat: Callable[[Failure], bool], server_wait: float = 0,
                          parked: bool = False) -> Any:
        """call() for a method that older nodes lack. UNIMPLEMENTED is then the leader's answer."""
        leader = ""
        while True:
            try:
                return await self.call(verb, request, give_up_at, may_repeat,
                                       server_wait=server_wait, parked=parked)
            except CallFailed as failed:
                if failed.failure.code is not StatusCode.UNIMPLEMENTED or failed.address == leader:
                    raise
            # An older follower can't redirect this call, but it redirects Get.
            await self.call("Get", GetRequest(gtrid=request.gtrid), give_up_at, may_ask_again)
            leader = self.leader_of(request.gtrid)

    async def call_newer(self, verb: str, request: Any, give_up_at: float,
                         may_repeat: Callable[[Failure], bool], server_wait: float = 0,
                         parked: bool = False) -> Any:
        """Like call_leader(), but asks an older leader only once. An upgrade ends its term."""
        key, term = (group_of(request.gtrid), verb), term_of(request.gtrid)
        if self._too_old.get(key) == term:
            raise CallFailed(Failure(StatusCode.UNIMPLEMENTED, f"{verb}: the leader is too old"))
        try:
            return await self.call_leader(verb, request, give_up_at, may_repeat, server_wait,
                                          parked)
        except CallFailed as failed:
            if failed.failure.code is StatusCode.UNIMPLEMENTED:
                self._too_old[key] = term
            raise

    async def _try(self, address: str, verb: str, request: Any, timeout: float,
                   headers: Optional[Dict[str, str]], parked: bool) -> Any:
        server, direct = self._node(address)
        await server.renew(timeout)
        if not headers:
            reply = direct and await direct.call(verb, request, timeout, parked)
            if reply is None:
                call = self._io.call_parked if parked else self._io.call
                reply = await call(getattr(server.stub, verb), request, timeout)
                if direct:
                    direct.note_grpc_reply()
            return reply
        reply, told = await self._io.call_with(getattr(server.stub, verb), request, timeout,
                                               list(headers.items()))
        headers.clear()
        headers.update(told)
        return reply

    def leader_of(self, gtrid: str) -> str:
        """The address that last answered for the transaction's group."""
        return self._routes.first(group_of(gtrid))

    def has_turn(self, gtrid: str) -> bool:
        """Whether Begin would now go to the leader of the transaction's group."""
        return self._routes.first(None) == self.leader_of(gtrid)

    def dial(self, address: str) -> Server:
        """A connection for the exclusive use of one thread."""
        return Server(OneThreadIo(), address, self._security,
                      transaction_service_pb2_grpc.TransactionServiceStub, self._connect_max)

    def tell_now(self, verb: str, requests: Sequence[Any], timeout: float) -> None:
        """One blocking attempt for each, for a caller that can't await. The first failure at a
        node skips the other requests for that node."""
        by_leader: Dict[str, List[Any]] = {}
        for request in requests:
            by_leader.setdefault(self.leader_of(request.gtrid), []).append(request)
        for address, pending in by_leader.items():
            server = self.dial(address)
            with suppress(grpc.RpcError):
                for request in pending:
                    greenlets.shielded(getattr(server.stub, verb), request, timeout=timeout)
            finish(server.close())

    async def close(self) -> None:
        for node in list(self._nodes.values()):
            if node.direct:
                node.direct.close()
            await node.server.close()
        if self._twin is not None:
            await self._twin.close()
