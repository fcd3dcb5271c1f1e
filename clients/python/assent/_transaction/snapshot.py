"""A read-only transaction that sees the same global transactions in all its databases."""
from contextlib import suppress
from typing import Iterable, Sequence

from .._values.options import BeginOptions, SessionOptions
from ..errors import Error
from ..outcome import Result
from .shared import Shared
from .transaction import TransactionCore


class SnapshotCore(TransactionCore):
    """It reads only through agents. Frameworks and a surrounding transaction do not notice it."""

    observers = []

    def __init__(self, shared: Shared, resources: Sequence[str], label: str, timeout: float,
                 traceparent: str) -> None:
        super().__init__(shared, BeginOptions(label, timeout=timeout, resources=resources,
                                              traceparent=traceparent, snapshot=True))
        self.scoped = False
        self.agent_work.default_options = SessionOptions(read_only=True)

    async def _start(self) -> None:
        await self.shared.reports.send_all()  # The commit barrier waits for unreported branches.
        await super()._start()

    async def _complete(self) -> None:
        # Commit only frees the sessions: a read that has returned is valid whatever the outcome.
        with suppress(Error):
            await super()._complete()

    async def _send_commit(self, patience: float, committed: Iterable[str] = ()) -> Result:
        return await super()._send_commit(min(patience, self.shared.patience.rollback), committed)
