"""Times the lock on the first stock row, from the reply to its UPDATE to the reply to XA COMMIT. It
works in the driver's connection, so it does not depend on which code sends these statements."""
import threading
import time
from typing import Optional, Tuple

from MySQLdb.connections import Connection


class _Totals:
    def __init__(self) -> None:
        self._mutex = threading.Lock()
        self._count, self._seconds = 0, 0.0

    def add(self, seconds: float) -> None:
        with self._mutex:
            self._count += 1
            self._seconds += seconds

    def read(self) -> Tuple[int, float]:
        with self._mutex:
            return self._count, self._seconds


totals = _Totals()


class TimedConnection(Connection):  # type: ignore[misc]
    """A branch that another session finishes, such as an agent's, is not counted."""

    _locked_at: Optional[float] = None
    _sent = b""

    def query(self, sql: bytes) -> None:
        super().query(sql)
        self._on_reply(sql)

    def send_query(self, sql: bytes) -> None:
        super().send_query(sql)
        self._sent = sql

    def read_query_result(self) -> None:
        super().read_query_result()
        self._on_reply(self._sent)

    def _on_reply(self, sql: bytes) -> None:
        if b"UPDATE stock" in sql:
            self._locked_at = self._locked_at or time.perf_counter()
        elif self._locked_at is not None and b"XA COMMIT" in sql:
            totals.add(time.perf_counter() - self._locked_at)
            self._locked_at = None
