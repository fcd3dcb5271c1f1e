"""Detects PostgreSQL's notices without affecting the application's own handling of them. A warning
is the only sign that PREPARE TRANSACTION has not waited for the synchronous standby."""
from abc import ABC, abstractmethod
from contextlib import contextmanager
from typing import Any, Callable, ContextManager, Iterator, List


class Notices(ABC):
    def __init__(self, connection: Any) -> None:
        self._connection = connection
        self._received = False

    def visible(self) -> bool:
        """Whether every notice would be detected, as the connection is configured now."""
        return True

    @property
    def possible(self) -> bool:
        """Whether a notice may have arrived during watch()."""
        return self._received or not self.visible()

    @abstractmethod
    def watch(self) -> ContextManager[None]: ...

    def _receive(self, *_: object) -> None:
        self._received = True


class _ForwardingList(List[str]):
    """Stands in for psycopg2's `notices`, which another thread may empty at any time."""

    _KEPT = 50  # By the driver, in a list.

    def __init__(self, notices: Any, receive: Callable[[], None]) -> None:
        super().__init__()
        self._notices, self._receive = notices, receive

    def append(self, notice: str) -> None:
        self._receive()
        self._notices.append(notice)
        if isinstance(self._notices, list):
            del self._notices[:-self._KEPT]


class Psycopg2Notices(Notices):
    """Before execute() returns, the driver calls append() of the object in `notices`."""

    def visible(self) -> bool:
        connection = self._connection
        # The driver silently drops a notice that it can't decode.
        return (not connection.closed and connection.encoding == "UTF8" and
                connection.info.parameter_status("client_encoding") == "UTF8")

    @contextmanager
    def watch(self) -> Iterator[None]:
        own = self._connection.notices
        forwarding = self._connection.notices = _ForwardingList(own, self._receive)
        try:
            yield
        finally:
            if self._connection.notices is forwarding:
                self._connection.notices = own
            else:  # The application has replaced it, and may have taken a notice.
                self._receive()


class PsycopgNotices(Notices):
    def visible(self) -> bool:
        # A handler that the application has set on the libpq connection replaces all others.
        dispatcher = getattr(self._connection.pgconn.notice_handler, "func", None)
        return getattr(dispatcher, "__module__", "").startswith("psycopg.")

    @contextmanager
    def watch(self) -> Iterator[None]:
        self._connection.add_notice_handler(self._receive)
        try:
            yield
        finally:
            self._connection.remove_notice_handler(self._receive)


class AsyncpgNotices(Notices):
    """The driver schedules its listeners with call_soon() when it reads a notice, and only then
    wakes the statement's task. The event loop keeps that order."""

    @contextmanager
    def watch(self) -> Iterator[None]:
        self._connection.add_log_listener(self._receive)
        try:
            yield
        finally:
            self._connection.remove_log_listener(self._receive)
