"""Marks the calls that bypass the guard of their connection."""
from contextvars import ContextVar
from typing import Any, List

# A list, so that a task which inherits the value loses the exemption when the call returns.
exempted: ContextVar[List[Any]] = ContextVar("assent_exempt", default=[])


class exempt:
    """For Assent's own statements, and for calls that a guarded method makes internally."""

    def __init__(self, connection: Any) -> None:
        self._holder = [connection]

    def __enter__(self) -> None:
        self._token = exempted.set(self._holder)

    def __exit__(self, *_: object) -> None:
        self._holder.clear()
        exempted.reset(self._token)


def is_exempt(connection: Any) -> bool:
    return connection in exempted.get()
