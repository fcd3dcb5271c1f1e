"""Detects PostgreSQL's notices without affecting the application's own handling of them. A warning
is the only sign that PREPARE TRANSACTION has not waited for the synchronous standby."""
from abc import ABC, abstractmethod
from collections import deque
from contextlib import contextmanager
from typing import Any, ContextManager, Iterator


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


class Psycopg2Notices(Notices):
    """The driver appends to `notices` before execute() returns. It bounds the list, so a new notice
    shows in the identity of the last item, and not in the length."""

    def visible(self) -> bool:
        connection, notices = self._connection, self._connection.notices
        # The application may assign any object that has append().
        readable = type(notices) is list or type(notices) is deque and notices.maxlen != 0
        # The driver silently drops a notice that it can't decode.
        return (readable and not connection.closed and connection.encoding == "UTF8" and
                connection.info.parameter_status("client_encoding") == "UTF8")

    def _last(self) -> object:
        return next(reversed(self._connection.notices), None) if self.visible() else None

    @contextmanager
    def watch(self) -> Iterator[None]:
        before = self._last()
        yield
        self._received = self._last() is not before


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
