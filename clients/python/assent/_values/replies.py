"""Converts the outcomes in coordinator replies. Unknown enum values become UNKNOWN and UNSPECIFIED,
so that a newer server is not misread."""
import enum
from typing import Any, Type, TypeVar

from ..outcome import Abort, AbortCause, BranchCause, Outcome, Pending, Result
from ..v1 import common_pb2
from ..v1 import transaction_service_pb2 as api

_OUTCOMES = {common_pb2.OUTCOME_COMMITTED: Outcome.COMMITTED,
             common_pb2.OUTCOME_ABORTED: Outcome.ABORTED,
             common_pb2.OUTCOME_EXPIRED: Outcome.EXPIRED}
_HEURISTIC = (api.BRANCH_STATE_HEURISTIC_ROLLBACK, api.BRANCH_STATE_HEURISTIC_COMMIT,
              api.BRANCH_STATE_HAZARD)
_NO_ABORT = Abort()

Named = TypeVar("Named", bound=enum.Enum)


def known(names: Type[Named], number: int) -> Named:
    try:
        return names(number)
    except ValueError:
        return names(0)


def outcome_of(reply: Any) -> Outcome:
    return _OUTCOMES.get(reply.outcome, Outcome.UNKNOWN)


def is_settled(reply: Any) -> bool:
    return outcome_of(reply) is not Outcome.UNKNOWN


def _abort(abort: common_pb2.Abort) -> Abort:
    if not abort.ByteSize():
        return _NO_ABORT
    return Abort(known(AbortCause, abort.cause), abort.resource,
                 known(BranchCause, abort.branch_cause), abort.database_code, abort.message)


def from_commit(gtrid: str, reply: api.CommitReply) -> Result:
    return Result(
        gtrid, outcome_of(reply), applied=reply.applied, heuristic=reply.heuristic,
        pending=tuple(Pending(one.gid, one.resource, one.reason) for one in reply.pending),
        abort=_abort(reply.abort))


def from_await_join(gtrid: str, reply: api.AwaitJoinReply) -> Result:
    """The reply does not report whether the other branches are applied."""
    return Result(gtrid, outcome_of(reply), heuristic=reply.heuristic, abort=_abort(reply.abort))


def from_rollback(gtrid: str, reply: api.RollbackReply) -> Result:
    return Result(gtrid, outcome_of(reply), abort=_abort(reply.abort))


def from_get(reply: api.GetReply) -> Result:
    transaction = reply.transaction
    outcome = outcome_of(transaction)
    committed = outcome is Outcome.COMMITTED
    heuristic = transaction.state == api.STATE_HEURISTIC or any(
        branch.state in _HEURISTIC for branch in transaction.branches)
    pending = tuple(Pending(branch.gid, branch.resource, branch.detail)
                    for branch in transaction.branches
                    if committed and branch.state == api.BRANCH_STATE_COMMITTING)
    return Result(transaction.gtrid, outcome, applied=committed and not pending and not heuristic,
                  pending=pending, heuristic=heuristic, abort=_abort(transaction.abort))
