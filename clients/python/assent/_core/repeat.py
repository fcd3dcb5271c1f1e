"""Does a piece of work again, as a new transaction, while that is worth while."""
import time
from typing import Any, Callable, Dict, Optional

from ..errors import Error, InvalidArgument
from .backoff import Backoff
from .database_errors import CONFLICTS, classify, is_database_error, unwrapped
from .handle import Handle
from .io import Io
from .unit import Unit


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
    return classify(error)[0] in CONFLICTS


async def repeat(io: Io, make: Callable[[], Handle], work: Callable[[Any], Any],
                 retry_for: float) -> Any:
    """`make` returns a new transaction."""
    give_up_at = time.monotonic() + retry_for
    backoff = Backoff(most=1)
    previous: Optional[Exception] = None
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
            unusable = is_database_error(error) or isinstance(error, InvalidArgument)
            if previous is not None and unusable and not core.gtrid:
                raise previous  # The connections that were passed in did not survive it.
            delay = backoff.next()
            if (core.may_have_committed or not core.repeatable or not _is_transient(error, core) or
                    time.monotonic() + delay >= give_up_at):
                raise
            previous = error
        await io.sleep(delay)
