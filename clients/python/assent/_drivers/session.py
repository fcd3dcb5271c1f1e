"""Connections of other drivers."""
from typing import Any, Callable, Optional

from .._transport.io import Io
from .base import Driver


class Session(Driver):
    """A connection of a driver that this package does not know, and therefore can't intercept.

    `connection_id`: the result of SELECT pg_backend_pid() on PostgreSQL, or SELECT CONNECTION_ID()
    + 0 on MariaDB and MySQL. `execute(sql)` runs one plain statement and raises if it failed; with
    AsyncClient it may be a coroutine function. The driver must not begin transactions by itself.
    `close()` is called when the connection must not be used any more.
    `commit_guard`: PostgreSQL itself makes a COMMIT fail. This takes the snapshot at the start,
    which is too early for SET TRANSACTION, LOCK TABLE and named locks.
    """

    votes = False

    def __init__(self, connection_id: int, execute: Callable[[str], Any],
                 close: Optional[Callable[[], Any]] = None, *, commit_guard: bool = False) -> None:
        super().__init__(self)
        self.commit_guard = commit_guard
        self._connection_id = connection_id
        self._execute = execute
        self._close = close

    async def take(self, io: Io) -> int:
        return self._connection_id

    def execute(self, sql: str) -> Any:
        return self._execute(sql)

    async def run(self, io: Io, sql: str) -> None:
        await io.outside(self._execute, sql)

    def terminate(self) -> Any:
        return self._close() if self._close else None

    async def close(self, io: Io) -> None:
        await io.outside(self.terminate)
