"""A whole transaction in one call to a coordinator."""
import time
from contextlib import suppress
from typing import Any, Iterable, List, Optional, Sequence, Set

from grpc import StatusCode

from .._branch.agent_branch import Statement
from .._transport.backoff import Backoff
from .._transport.coordinators import is_transient, may_ask_again
from .._transport.failure import CallFailed, Failure
from .._values import replies
from .._values.options import DEFAULT_TIMEOUT, ISOLATIONS, PROTOCOLS, BeginOptions, SessionOptions
from .._values.results import Rows, read_rows
from ..errors import (Aborted, AlreadyCommitted, AtomicityViolated, Error, InvalidArgument,
                      OutcomeUnknown)
from ..outcome import AbortCause, Result
from ..v1 import admin_service_pb2, batch_service_pb2
from ..v1 import transaction_service_pb2 as api
from .beginning import already_committed, not_begun, trace_headers
from .ending import heuristic_outcome, outcome_unknown
from .shared import Shared

_STATEMENTS_MAX = 100
_REQUEST_BYTES_MAX = 1 << 20
_FIELD_TYPES: Any = (str, str, (list, tuple, dict), (int, type(None)))


class BatchResult(List[Rows]):
    """The results of a committed batch, one for each statement."""

    result: Result


def _checked(statements: Iterable[Sequence[Any]]) -> List[Sequence[Any]]:
    entries = list(statements)
    for number, entry in enumerate(entries, 1):
        if not (isinstance(entry, (list, tuple)) and 2 <= len(entry) <= len(_FIELD_TYPES) and
                all(map(isinstance, entry, _FIELD_TYPES)) and
                all(0 <= (expect or 0) < 1 << 64 for expect in entry[3:])):
            raise InvalidArgument(
                f"statement {number} of the batch is {entry!r:.200}: pass (resource, sql), "
                "(resource, sql, [parameters]) or (resource, sql, [parameters], expect)")
    if not 0 < len(entries) <= _STATEMENTS_MAX:
        raise InvalidArgument(f"the batch has {len(entries)} statements: pass 1 to "
                              f"{_STATEMENTS_MAX}, or use Client.transaction")
    return entries


class BatchCall:
    def __init__(self, shared: Shared, statements: Iterable[Sequence[Any]], options: BeginOptions,
                 isolation: Optional[str]) -> None:
        options.check()
        SessionOptions(isolation).check()
        self._shared = shared
        self._entries = _checked(statements)
        self._options = options
        self._isolation = ISOLATIONS[isolation]
        self._lost = ""  # The error of an attempt that may have committed, or may still do so.

    async def run(self, retry_for: float) -> BatchResult:
        limit = retry_for + (self._options.timeout or DEFAULT_TIMEOUT)
        with self._shared.activity.admit(limit + self._shared.patience.commit):
            return await self._repeat(retry_for)

    async def _repeat(self, retry_for: float) -> BatchResult:
        give_up_at = time.monotonic() + retry_for
        backoff = Backoff(most=1)
        while True:
            try:
                return await self._attempt()
            except (AlreadyCommitted, AtomicityViolated, OutcomeUnknown):
                raise
            except Error as error:
                delay = backoff.next()
                if not self._may_retry(error) or time.monotonic() + delay >= give_up_at:
                    if self._lost:
                        raise self._unknown() from error
                    raise
            await self._shared.io.sleep(delay)

    def _may_retry(self, error: Error) -> bool:
        if self._lost and not self._options.client_key:
            return False
        conflict = isinstance(error, Aborted) and error.cause is AbortCause.KEY_CONFLICT
        return error.retryable or conflict  # The retry learns which transaction has the key.

    def _unknown(self) -> OutcomeUnknown:
        remedy = ("repeat the call with the same client_key" if self._options.client_key else
                  "check the data before you repeat it. A client_key makes retries safe")
        return OutcomeUnknown(f"the outcome of the batch is not known ({self._lost}): {remedy}")

    def _may_resend(self, failure: Failure) -> bool:
        refused = failure.answered or failure.never_sent or not may_ask_again(failure)
        if not refused:
            self._lost = failure.message
        return is_transient(failure) if refused else bool(self._options.client_key)

    async def _attempt(self) -> BatchResult:
        try:
            await self._learn_kinds()
            reply = await self._shared.coordinators.call(
                "Batch", self._request(), time.monotonic() + self._shared.patience.begin,
                self._may_resend, headers=trace_headers(self._options.traceparent),
                server_wait=self._options.timeout or DEFAULT_TIMEOUT)
        except CallFailed as failed:
            if failed.failure.code is StatusCode.UNIMPLEMENTED:
                raise InvalidArgument(f"coordinator {failed.address} is too old for Client.batch: "
                                      "upgrade all coordinators, or use Client.run") from failed
            raise not_begun(failed.failure) from failed
        if reply.already_committed and not reply.heuristic:
            raise already_committed(self._options.client_key, reply.gtrid)
        result = await self._outcome(reply)
        if result.heuristic:
            raise heuristic_outcome(reply.gtrid)
        if result.aborted:
            index = reply.failed_statement if reply.HasField("failed_statement") else None
            where = "" if index is None else f" at statement {index + 1}"
            aborted = Aborted(f"batch {reply.gtrid} was aborted{where}, and nothing is kept: "
                              f"{result.abort}", gtrid=reply.gtrid, abort=result.abort)
            aborted.failed_statement = index
            raise aborted
        if not result.committed:
            raise outcome_unknown(reply.gtrid, "it has expired")
        rows = BatchResult(map(read_rows, reply.results))
        rows.result = result
        return rows

    async def _outcome(self, reply: Any) -> Result:
        gtrid = reply.gtrid
        if not replies.is_settled(reply):
            try:
                reply = await self._shared.coordinators.call(
                    "Commit", api.CommitRequest(gtrid=gtrid),
                    time.monotonic() + self._shared.patience.commit, may_ask_again,
                    replies.is_settled)
            except CallFailed as failed:
                raise outcome_unknown(gtrid, failed.failure.message) from failed
        return replies.from_commit(gtrid, reply)

    def _request(self) -> batch_service_pb2.BatchRequest:
        options = self._options
        request = batch_service_pb2.BatchRequest(
            client_key=options.client_key, label=options.label, isolation=self._isolation,
            timeout_ms=round(1000 * options.timeout))
        request.protocol = PROTOCOLS[options.protocol]
        for resource, sql, *rest in self._entries:
            native = Statement(sql, *rest[:1]).to_wire(self._shared.kinds.is_postgresql(resource))
            request.statements.add(resource=resource, sql=native.sql, parameters=native.parameters,
                                   expect=rest[1] if rest[1:] else None)
        if request.ByteSize() > _REQUEST_BYTES_MAX:
            raise InvalidArgument(f"the batch has {request.ByteSize()} bytes: at most "
                                  f"{_REQUEST_BYTES_MAX} are allowed; use Client.transaction")
        return request

    async def _call(self, verb: str, request: Any) -> Any:
        return await self._shared.coordinators.call(
            verb, request, time.monotonic() + self._shared.patience.begin, is_transient)

    def _unknown_kinds(self) -> Set[str]:
        return {entry[0] for entry in self._entries
                if any(entry[2:3]) and not self._shared.kinds.knows(entry[0])}

    async def _learn_kinds(self) -> None:
        """Placeholders and values depend on the kind of database."""
        if self._unknown_kinds():
            status = await self._call("GetStatus", admin_service_pb2.GetStatusRequest())
            for resource in status.resources:
                self._shared.kinds.note(resource.name, resource.kind)
        if self._unknown_kinds():  # Only a leader can confirm that a resource does not exist.
            begun = await self._call("Begin", api.BeginRequest(
                branches=[api.BranchRequest(resource=name) for name in self._unknown_kinds()]))
            for branch in begun.branches:
                self._shared.kinds.note(branch.resource, branch.kind)
            with suppress(CallFailed):
                await self._call("Rollback",
                                 api.RollbackRequest(gtrid=begun.gtrid, token=begun.token))
