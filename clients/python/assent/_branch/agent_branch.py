"""A branch whose database session its agent holds."""
from dataclasses import dataclass, field
from typing import Any, List, Optional, Sequence

import grpc

from .._transport.agents import AgentFailed, Agents, explain
from .._transport.backoff import left
from .._transport.channels import Server
from .._transport.failure import read
from .._transport.io import Io, Parts
from .._transport.kinds import Kinds
from .._values.options import ISOLATIONS, SessionOptions
from .._values.parameters import to_wire
from .._values.placeholders import to_native
from .._values.replies import known
from .._values.results import Row, RowReader, Rows, read_rows, read_set
from ..errors import Aborted, Error, InvalidArgument, StatementError
from ..outcome import Abort, AbortCause, BranchCause
from ..v1 import branch_service_pb2 as wire
from ..v1 import common_pb2

_STATEMENTS_MAX = 100   # The agent's limit for one call.
_GROUP_BYTES = 8 << 20  # Half of the agent's message size limit.


@dataclass(frozen=True)
class Statement:
    """A statement as the application passes it."""

    sql: str
    parameters: Any = ()
    keep_on_error: bool = False
    expect: Optional[int] = None  # How many rows it must change or return.

    def to_wire(self, postgresql: bool) -> wire.Statement:
        sql, bound = to_native(self.sql, self.parameters, postgresql)
        return wire.Statement(
            sql=sql, keep_on_error=self.keep_on_error,
            parameters=[to_wire(value, name, postgresql) for name, value in bound])


@dataclass(frozen=True)
class Place:
    """The transaction and resource of a branch, and the agents that serve it."""

    gtrid: str
    token: str = field(repr=False)
    deadline: float
    resource: str
    agents: Agents
    kinds: Kinds


def _in_groups(statements: Sequence[wire.Statement]) -> List[List[wire.Statement]]:
    """Splits the statements into groups within the agent's limits for one call."""
    groups: List[List[wire.Statement]] = [[]]
    size = 0
    for statement in statements:
        size += statement.ByteSize()
        if groups[-1] and (len(groups[-1]) == _STATEMENTS_MAX or size > _GROUP_BYTES):
            groups.append([])
            size = statement.ByteSize()
        groups[-1].append(statement)
    return groups


def to_abort(resource: str, refusal: Any) -> Abort:
    """Converts a StatementError or a BranchRefusal."""
    return Abort(AbortCause.BRANCH_VOTED_NO, resource, known(BranchCause, refusal.cause),
                 refusal.database_code, refusal.message)


class AgentBranch:
    """Concurrent calls run one at a time."""

    def __init__(self, io: Io, place: Place, open_id: str, options: SessionOptions,
                 registered: Optional[Any]) -> None:
        """`registered`: the branch in the reply to Begin, if Begin registered it."""
        self.ticket: Optional[common_pb2.Ticket] = None
        self._place = place
        self._request = wire.OpenRequest(
            isolation=ISOLATIONS[options.isolation], read_only=options.read_only,
            lock_timeout_ms=round(1000 * options.lock_timeout), token=place.token)
        if registered is None:
            self._request.gtrid = place.gtrid
            self._request.resource = place.resource
            self._request.open_id = open_id
        else:
            self._request.gid = registered.gid
            self._request.agent_incarnation = registered.agent_incarnation
        self._lock = io.lock()
        self._server: Optional[Server] = None  # Until it is open.
        self._gid = ""
        self._next_seq = 1
        self._prepared = False
        self._rows: Optional["RowStream"] = None  # That may still be read.

    async def open(self) -> None:
        async with self._lock:
            if self._server is None:
                await self._open([], False)

    async def run(self, statements: Sequence[Statement], prepare: bool = False) -> List[Rows]:
        """`prepare`: this is the last work here, and the agent votes at once."""
        async with self._lock:
            rows: List[Rows] = []
            groups = _in_groups(await self._ready(statements))
            for group in groups:
                rows += await self._send(group, prepare and group is groups[-1])
            return rows

    async def _send(self, statements: Sequence[wire.Statement], prepare: bool) -> List[Rows]:
        if self._server is None:
            reply = await self._open(statements, prepare)
        else:
            reply = await self._execute(statements, prepare)
        self._prepared = prepare
        rows = self._read(reply.results, len(statements))
        if reply.verdict.HasField("refusal"):
            raise self._refused(to_abort(self._place.resource, reply.verdict.refusal))
        if reply.verdict.HasField("ticket"):
            self.ticket = reply.verdict.ticket
        return rows

    async def stream(self, statement: Statement, more_results: Optional[List[Rows]]) -> "RowStream":
        async with self._lock:
            native = await self._ready([statement])
            if self._server is None:
                await self._open([], False)
            assert self._server is not None
            request = wire.ExecuteRequest(gid=self._gid, seq=self._next_seq, statements=native)
            self._next_seq += 1
            parts = self._place.agents.stream(self._server, request, self._place.deadline)
            self._rows = RowStream(self, parts, [] if more_results is None else more_results)
            return self._rows

    async def settle(self) -> None:
        """Waits for the running call, and discards unread rows."""
        async with self._lock:
            await self._drain()

    async def _ready(self, statements: Sequence[Statement]) -> List[wire.Statement]:
        """Waits until the branch accepts a call, and encodes the statements."""
        await self._drain()
        place = self._place
        if self._prepared:
            raise InvalidArgument(f"{place.resource} accepts no more statements in this "
                                  "transaction after one with last=True", gtrid=place.gtrid)
        if any(statement.parameters for statement in statements):
            if not place.kinds.knows(place.resource):
                if self._server is None:
                    await self._open([], False)
                await place.kinds.learn(place.resource, place.gtrid, place.deadline)
        postgresql = place.kinds.is_postgresql(place.resource)
        return [statement.to_wire(postgresql) for statement in statements]

    async def _drain(self) -> None:
        """Discards unread rows: the branch accepts no other call until the stream ends."""
        while self._rows is not None:
            await self._rows.next()

    async def _open(self, statements: Sequence[wire.Statement], prepare: bool) -> wire.OpenReply:
        place = self._place
        self._request.statements.extend(statements)
        self._request.prepare = prepare
        if self._request.gid:
            self._request.remaining_ms = max(int(1000 * left(place.deadline)), 1)
        try:
            self._server, answer = await place.agents.first(
                place.resource, "Open", self._request, place.deadline)
        except AgentFailed as failed:
            raise explain(failed, place.gtrid, place.resource) from failed
        reply: wire.OpenReply = answer
        self._gid = reply.gid
        self._next_seq = 2 if statements else 1
        return reply

    async def _execute(self, statements: Sequence[wire.Statement],
                       prepare: bool) -> wire.ExecuteReply:
        assert self._server is not None
        request = wire.ExecuteRequest(gid=self._gid, seq=self._next_seq, statements=statements,
                                      prepare=prepare)
        try:
            reply: wire.ExecuteReply = await self._place.agents.call(
                self._server, "Execute", request, self._place.deadline)
        except AgentFailed as failed:
            raise explain(failed, self._place.gtrid, self._place.resource) from failed
        self._next_seq += 1
        return reply

    def _read(self, results: Sequence[wire.StatementResult], expected: int) -> List[Rows]:
        for result in results:
            if result.HasField("error"):
                raise self.failed(result.error)
        if len(results) != expected:
            raise Error(f"the agent returned {len(results)} results for {expected} statements; "
                        "please report this", gtrid=self._place.gtrid)
        return [read_rows(result) for result in results]

    def failed(self, error: wire.StatementError) -> Error:
        abort = to_abort(self._place.resource, error)
        if error.branch_doomed:
            return self._refused(abort)
        return StatementError(abort.refusal, gtrid=self._place.gtrid, abort=abort)

    def _refused(self, abort: Abort) -> Aborted:
        return Aborted(abort.refusal, gtrid=self._place.gtrid, abort=abort)

    def lost(self, error: grpc.RpcError) -> Error:
        """Returns the error for a failed stream, which is never retried."""
        assert self._server is not None
        failure = read(error, f"ExecuteStream at agent {self._server.address}")
        return explain(AgentFailed(failure, unclear=not failure.answered), self._place.gtrid,
                       self._place.resource)

    def read_to_the_end(self) -> None:
        self._rows = None


class RowStream:
    """The streamed rows of a large result."""

    def __init__(self, branch: AgentBranch, parts: Parts, more_results: List[Rows]) -> None:
        self._more_results = more_results
        self._branch = branch
        self._parts = parts
        self._reader = RowReader(())
        self._ended = False

    async def next(self) -> Optional[List[Row]]:
        """Some rows, or None at the end."""
        if self._ended:
            return None
        try:
            part = await self._parts.next()
        except grpc.RpcError as error:
            self._end()
            raise self._branch.lost(error) from error
        except BaseException:  # Cancelled: the state of the branch is unknown.
            self._parts.cancel()
            self._end()
            raise
        if part is None or part.end:
            self._end()
        if part is None:
            return None
        if part.HasField("error"):
            raise self._branch.failed(part.error)
        if part.columns:
            self._reader = RowReader(part.columns)
        self._more_results.extend(map(read_set, part.more_results))
        return self._reader.read(part.rows)

    def _end(self) -> None:
        self._ended = True
        self._branch.read_to_the_end()
