"""Tracks which transaction the running code belongs to. Tasks inherit it from their creator, which
is how work that outlives its transaction is recognized."""
import asyncio
import threading
import weakref
from abc import ABC, abstractmethod
from contextlib import contextmanager
from contextvars import ContextVar
from typing import Any, Container, Iterator, List, Optional, Set, Tuple

from .._values import private
from . import surroundings
from .guard import Guard


class Scope(ABC):
    """The state of a transaction or join that guards need."""

    pending = False  # It only stands in for a unit, which resolve() would create.
    integrated = False  # An integration decides which of its framework's databases take part.

    def __init__(self) -> None:
        self.guards: List[Guard] = []
        self.writers: Set[Any] = set()  # See stragglers.py.
        self.scoped = True
        self.stragglers: Optional[Container[object]] = None  # If set, only they belong to it.
        self.kept = False  # It has committed, or has finished as a join.

    def resolve(self) -> "Scope":
        return self

    @property
    @abstractmethod
    def abandoned(self) -> bool:
        """Whether its deadline has passed, and no block will end it."""


_units: ContextVar[Tuple[Scope, ...]] = ContextVar("assent_units", default=())


def caller() -> object:
    """The running task, or else the running thread."""
    loop = private.running_loop()
    return loop and asyncio.current_task(loop) or threading.current_thread()


def units() -> Tuple[Scope, ...]:
    """Innermost first. Includes units that have ended, if the caller has outlived them."""
    found = _units.get()
    if not found or len(found) == 1 and found[0].scoped and found[0].stragglers is None:
        return found
    return tuple(unit for unit in found
                 if unit.scoped and (unit.stragglers is None or caller() in unit.stragglers))


def current() -> Optional[Scope]:
    found = units()
    return found[0] if found else None


def enter(unit: Scope) -> None:
    outer = units()
    _units.set((unit, *(one for one in outer if not one.abandoned)) if outer else (unit,))


def leave(unit: Scope) -> None:
    if _units.get() == (unit,):
        _units.set(())
    elif unit.scoped or unit in _units.get():  # Otherwise the caller would count as detached.
        _units.set(tuple(one for one in units() if one is not unit))


def tasks_beside(owner: object) -> "weakref.WeakSet[object]":
    """The unfinished tasks of the owner's event loop, without the owner."""
    tasks = asyncio.all_tasks(owner.get_loop()) if isinstance(owner, asyncio.Task) else ()
    return weakref.WeakSet(task for task in tasks if task is not owner)


def is_detached() -> bool:
    """Whether the caller has explicitly left all units."""
    return _units.get(None) == ()


@contextmanager
def detached() -> Iterator[None]:
    """Code in this block, and tasks created in it, do not belong to the surrounding transaction.
    A connection that is enlisted stays enlisted."""
    inner, around = _units.set(()), surroundings.replace(surroundings.Surroundings(object()))
    try:
        yield
    finally:
        surroundings.restore(around)
        _units.reset(inner)


@contextmanager
def within(inherited: Tuple[Scope, ...]) -> Iterator[None]:
    token = _units.set(inherited)
    try:
        yield
    finally:
        _units.reset(token)
