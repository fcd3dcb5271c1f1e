"""Tracks the transactions of frameworks that are open around the running code, and are not units.
Tasks inherit them from their creator."""
import threading
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any, Iterator, NamedTuple, Optional, Tuple
from weakref import WeakKeyDictionary


class Surroundings(NamedTuple):
    detachment: object = None  # Identifies the innermost detached() block.
    entries: Tuple[Any, ...] = ()  # An integration defines them.


_NONE = Surroundings()
_current: ContextVar[Optional[Surroundings]] = ContextVar("assent_surroundings", default=None)
_inherited: "WeakKeyDictionary[threading.Thread, Surroundings]" = WeakKeyDictionary()


def current() -> Surroundings:
    found = _current.get()
    return _inherited.get(threading.current_thread(), _NONE) if found is None else found


def replace(new: Surroundings) -> None:
    _current.set(new)


def pass_to(thread: threading.Thread) -> None:
    _inherited[thread] = current()


@contextmanager
def within(surroundings: Surroundings) -> Iterator[None]:
    token = _current.set(surroundings)
    try:
        yield
    finally:
        _current.reset(token)
