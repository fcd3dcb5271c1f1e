"""One read-only query on several databases."""
import time
from typing import Sequence

from grpc import StatusCode

from .._transaction.shared import Shared
from .._transport.coordinators import is_transient
from .._transport.failure import CallFailed
from .._values.options import check_names
from .._values.results import RowReader, Rows
from ..errors import AccessDenied, IncompleteAnswer, InvalidArgument, Unavailable
from ..v1 import admin_service_pb2


async def ask(shared: Shared, sql: str, resources: Sequence[str], reduce: str, consistent: bool,
              timeout: float) -> Rows:
    check_names("resources", resources)
    if not 0.001 <= timeout <= 600:
        raise InvalidArgument(f"timeout is {timeout!r}: pass seconds, from 0.001 to 600")
    request = admin_service_pb2.AskRequest(sql=sql, resources=resources, reduce=reduce,
                                           limit_ms=round(1000 * timeout), consistent=consistent)
    try:
        reply = await shared.coordinators.call(
            "Ask", request, time.monotonic() + shared.patience.begin, is_transient,
            server_wait=timeout)
    except CallFailed as failed:
        failure = failed.failure
        if failure.denied:
            raise AccessDenied(failure.message) from failed
        if is_transient(failure) or failure.code is StatusCode.FAILED_PRECONDITION:
            raise Unavailable(failure.message, retryable=True) from failed
        raise InvalidArgument(failure.message) from failed
    if reply.unasked or not reply.resources:
        missing = {one.resource: one.reason for one in reply.unasked}
        reasons = "; ".join(f"{name} did not answer: {why}" for name, why in missing.items())
        raise IncompleteAnswer(reasons or "no database answered", missing=missing)
    reader = RowReader(reply.columns)
    return Rows(reader.names, reader.read(reply.rows), len(reply.rows))
