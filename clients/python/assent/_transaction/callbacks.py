"""Runs on_commit callbacks once their transaction is known to have committed."""
from contextlib import suppress
from typing import Any, Callable, Optional, Sequence

from .._values.log import log
from ..errors import AccessDenied
from ..outcome import AbortCause, Outcome, Result
from .activity import Work
from .shared import Shared

Callbacks = Sequence[Callable[[], Any]]


async def run(shared: Shared, gtrid: str, result: Optional[Result], remaining: float,
              callbacks: Callbacks) -> None:
    """Without a result, as after a join, waits for it in the background."""
    if result is None:
        work = shared.activity.expect_callbacks(gtrid)
        shared.io.spawn(_wait_and_run(shared, gtrid, remaining, callbacks, work), daemon=False)
    elif result.committed and not result.heuristic:
        for callback in callbacks:
            try:
                await shared.io.outside(callback)
            except Exception:
                log.exception("transaction %s has committed, but an on_commit callback failed",
                              gtrid)
    elif not result.aborted:
        not_run(gtrid, callbacks, result)


def not_run(gtrid: str, callbacks: Callbacks, outcome: object) -> None:
    log.error("transaction %s: %d on_commit callbacks were not run, because the outcome is %s",
              gtrid, len(callbacks), outcome)


async def _wait_and_run(shared: Shared, gtrid: str, remaining: float, callbacks: Callbacks,
                        work: Work) -> None:
    with work:
        try:
            result = await shared.resolve(gtrid, remaining + shared.patience.commit)
        except AccessDenied as denied:
            result = Result(gtrid, Outcome.UNKNOWN, why_unknown=str(denied))
        if result.pending and not result.heuristic:  # Callbacks expect to see the rows.
            with suppress(AccessDenied):
                last = await shared.watch(gtrid, shared.patience.commit,
                                          lambda status: status.heuristic or not status.pending)
                result = last if last.heuristic else result
        if result.aborted and result.abort.cause is AbortCause.PRESUMED:
            not_run(gtrid, callbacks, "not on record, as after a commit without writes")
        await run(shared, gtrid, result, 0, callbacks)
