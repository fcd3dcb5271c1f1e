"""Retries work in a new transaction after a transient error, for a limited time."""
import time
from typing import Any, Callable, Dict, List, Optional

from .._drivers.connect_errors import is_connect_failure
from .._drivers.database_errors import CONFLICTS, Diagnosis, is_database_error, unwrapped
from .._transaction.shared import Shared
from .._transaction.unit import Unit
from .._transport.backoff import Backoff
from .._transport.io import Io
from ..errors import Error, InvalidArgument
from ..outcome import BranchCause
from .handle import Handle


def _is_transient(error: BaseException, unit: Unit) -> bool:
    members = getattr(error, "exceptions", None)  # Of an ExceptionGroup.
    if isinstance(members, tuple):
        return all(_is_transient(member, unit) for member in members)
    if isinstance(error, Error) and not isinstance(error, InvalidArgument):
        return error.retryable
    # The error may only follow from the first failure, as a refused rollback() does. A lost
    # connection counts only if it was enlisted: another one may have committed something.
    failure = unit.database_failure()
    if failure is not None and failure.retryable and (
            is_database_error(error) or isinstance(error, InvalidArgument) or
            failure.__cause__ in list(unwrapped(error))):
        return True
    undone = unit.database_failure(undone=True)
    if undone and undone.branch_cause is BranchCause.NOT_PRIMARY and is_database_error(error):
        return True
    # asyncpg's pool revokes the handle of a lost connection, so the call never reaches the guard.
    if failure is None and is_database_error(error) and "released back to the pool" in str(error):
        return any(own.discarded for own in unit.own)
    found = Diagnosis(error)
    return found.cause in CONFLICTS and found.retryable or is_connect_failure(error)


def _cannot_reconnect(error: Exception, unit: Unit, used_before: List[Any]) -> bool:
    """Whether a connection that was passed in is unusable, and no framework replaces it."""
    if unit.gtrid or unit.deferred or is_connect_failure(error):
        return False
    if any(own.discarded and own.driver.connection not in used_before for own in unit.own):
        return False  # A pool may hold several dead connections.
    return is_database_error(error) or isinstance(error, InvalidArgument)


async def repeat(shared: Shared, make: Callable[[], Handle], work: Callable[[Any], Any],
                 retry_for: float) -> Any:
    """`make` returns a new transaction."""
    with shared.activity.admit(retry_for):
        return await _attempts(shared.io, make, work, retry_for)


async def _attempts(io: Io, make: Callable[[], Handle], work: Callable[[Any], Any],
                    retry_for: float) -> Any:
    give_up_at = time.monotonic() + retry_for
    backoff = Backoff(most=1)
    previous: Optional[Exception] = None
    used_before: List[Any] = []
    across_retries: Dict[object, Any] = {}
    while True:
        public = make()
        core = public._core
        core.across_retries = across_retries
        try:
            await core.begin(public, in_block=True)
            try:
                answer = await io.outside(work, public)
            except BaseException as error:
                await core.leave(error)
                raise
            await core.leave(None)
            return answer
        except Exception as error:
            if previous is not None and _cannot_reconnect(error, core, used_before):
                raise previous
            delay = backoff.next()
            if (core.may_have_committed or not core.repeatable or not _is_transient(error, core) or
                    time.monotonic() + delay >= give_up_at):
                raise
            previous, used_before = error, [own.driver.connection for own in core.own]
        await io.sleep(delay)
