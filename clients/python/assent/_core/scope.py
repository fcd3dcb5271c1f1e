"""Tracks which transaction the running code belongs to. Tasks inherit it from their creator, which
is how work that outlives its transaction is recognized."""
import asyncio
import threading
from contextlib import contextmanager
from contextvars import ContextVar
from typing import TYPE_CHECKING, ContextManager, Iterator, Optional, Tuple

if TYPE_CHECKING:
    from .unit import Unit

_units: ContextVar[Tuple["Unit", ...]] = ContextVar("assent_units", default=())


def caller() -> object:
    """The running task, or else the running thread."""
    try:
        return asyncio.current_task() or threading.current_thread()
    except RuntimeError:
        return threading.current_thread()


def units() -> Tuple["Unit", ...]:
    """Innermost first. Includes units that have ended, if the caller has outlived them."""
    return tuple(unit for unit in _units.get() if unit.scoped)


def current() -> Optional["Unit"]:
    return next(iter(units()), None)


def enter(unit: "Unit") -> None:
    _units.set((unit, *(one for one in units() if not one.abandoned)))


def leave(unit: "Unit") -> None:
    _units.set(tuple(one for one in units() if one is not unit))


def is_detached() -> bool:
    """Whether the caller has explicitly left all units."""
    return _units.get(None) == ()


def detached() -> ContextManager[None]:
    """Code in this block, and tasks created in it, do not belong to the surrounding transaction.
    A connection that is enlisted stays enlisted."""
    return within(())


@contextmanager
def within(inherited: Tuple["Unit", ...]) -> Iterator[None]:
    token = _units.set(inherited)
    try:
        yield
    finally:
        _units.reset(token)
