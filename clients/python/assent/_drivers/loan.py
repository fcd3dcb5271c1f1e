"""How the owner of a connection lets a join finish its branch (docs/internals/held-joins.md)."""
from abc import ABC, abstractmethod
from typing import Any, Hashable, List, Sequence


class Loan(ABC):
    """The join may keep the session after its end."""

    held = False
    observable = False  # It implements is_contended().

    def hold(self) -> None:
        """Called before the join releases its bindings. The owner must not use the connection
        again before end()."""
        self.held = True

    def is_contended(self) -> bool:
        """Whether other work may be waiting for a connection of the same pool."""
        return False

    @abstractmethod
    async def end(self, reusable: bool) -> None:
        """Called once after hold(), from any thread. `reusable`: the connection is clean."""


class Lease(Loan):
    """A parking keeps the session from its first statement, unprepared, and provides it to each
    call. It calls hold() at once (docs/internals/resumed-joins.md)."""

    owner: Hashable  # Only an equal one can resume the session.
    # The SAVEPOINT statements with which the first call begins. The parking sends them.
    savepoints: Sequence[str]

    @abstractmethod
    def take_cursors(self) -> List[Any]:
        """Called at the end of each call. Returns the blocking cursors that the framework has
        created on the connection, which the parking closes."""


class StandIn(Loan):
    """The session stays with its owner, and another one finishes the branch. This is possible
    where a prepared branch is not tied to its session. hold() and end() refer to that other
    connection, and are called only if connect() has succeeded."""

    @abstractmethod
    def connect(self) -> Any:
        """Returns an idle connection of a blocking driver, as the same user."""
