"""Finds the transactions of SQLAlchemy that are open around the running code."""
import itertools
import weakref
from typing import List, Tuple

from ..._branch import scope, surroundings

_serials = itertools.count()


def next_serial() -> int:
    return next(_serials)


class Enclosing:
    """A transaction of a Session or a Connection. A context refers to it weakly."""

    def __init__(self) -> None:
        self.serial = next_serial()
        self.detachment = surroundings.current().detachment
        self.closed = False
        self.wrote = False

    def announce(self) -> None:
        """Notes that the running thread or task uses it. Its context may be new: FastAPI runs a
        blocking dependency and the path operation function in different ones."""
        detachment, entries = surroundings.current()
        if detachment is not self.detachment:
            return
        entry = weakref.ref(self), weakref.ref(scope.caller())
        if entry not in entries:
            live = [old for old in entries if (one := old[0]()) is not None and not one.closed]
            surroundings.replace(surroundings.Surroundings(detachment, (*live, entry)))

    def others(self) -> List["Enclosing"]:
        """Those around the running code, unless detached() separates them from this one."""
        detachment, entries = surroundings.current()
        if detachment is not self.detachment:
            return []
        return [one for reference, _ in entries
                if (one := reference()) is not None and one is not self and not one.closed]


def of_caller() -> Tuple[Enclosing, ...]:
    """Without those that the running thread or task has only inherited."""
    return tuple(one for reference, user in surroundings.current().entries
                 if (one := reference()) is not None and not one.closed and
                 user() is scope.caller())
