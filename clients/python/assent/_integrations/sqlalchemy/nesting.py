"""The transactions and savepoints of the Sessions in one scope. Decides whether the rollback of a
savepoint has undone exactly its own work (docs/internals/clients.md, rule 11.7)."""
import weakref
from typing import Any, Callable, Dict, Iterator, List, Optional, Set

from ..._branch import moments, scope, surroundings
from ..._transaction.unit import Unit
from ..._values.aborts import aborted
from ..._values.log import log
from ..._values.safeguards import Safeguards
from ...errors import Error, InvalidArgument
from .enclosing import Enclosing, next_serial

_INEXACT = "the rollback of a Session or savepoint could not undo exactly its own work, because "
_CROSSED = (f"{_INEXACT}another Session, task or thread may have written in between: end each "
            "inner Session before the outer one continues, and open it with `with Session.begin()`")
_REMOTE = (f"{_INEXACT}a called service or a statement through an agent may lie in between: let "
           "the failure end the whole transaction")
_OVERLAP = ("the transactions of two Sessions overlap on one connection: end them in the reverse "
            "order of their start")
STILL_OPEN = ("a Session inside this transaction has changes, and is still open: call its "
              "commit(), rollback() or close() first")
_HOOKS = "an on_commit callback may run although its Session or savepoint was rolled back"


def _agent_calls(unit: Optional[Unit]) -> int:
    return 0 if unit is None else unit.agent_work.calls


class Nesting:
    """The state that the levels of a scope share."""

    def __init__(self, safeguards: Safeguards, unit: Optional[Unit] = None) -> None:
        """`unit`: the block or join, if the scope is one."""
        self.safeguards = safeguards
        self.serial = next_serial()
        self.block = unit
        self.unit = unit  # A Session's own scope has one only when it needs it.
        self.levels: List[Level] = []  # The unfinished ones, oldest first.
        self.commits = 0  # Calls of the outermost Session's commit() that have begun.
        self.without_xa = False  # It has begun on MariaDB or MySQL with a plain transaction.
        self.refused_call: Optional[Error] = None  # Prevents the commit, also without safeguards.
        self._failure: Optional[Error] = None

    def prevent(self, failure: Error) -> None:
        """With safeguards, the commit will raise it. Without them, its text must not vary."""
        self._failure = self._failure or failure

    def refuse(self, why: str) -> InvalidArgument:
        """Prevents the commit, and returns the error to raise. Any thread may call it."""
        self.prevent(aborted(f"the transaction is rolled back, since a call in it failed: {why}"))
        return InvalidArgument(why)

    def check(self) -> None:
        """Before the commit."""
        if self.refused_call is not None:
            raise self.refused_call
        if any(one.wrote and one.session() is not self.levels[0].session()
               for one in self.levels if self.block is None):
            self.prevent(aborted(STILL_OPEN))  # A listener of the last flush has left it open.
        if self._failure is not None and self.safeguards.apply(str(self._failure)):
            raise self._failure


class Level(Enclosing):
    """The transaction of a Session, or that of begin_nested()."""

    def __init__(self, session: Any, nesting: Nesting, parent: Optional["Level"],
                 explicit: bool) -> None:
        """`parent`: the level around it, of the same or another Session."""
        super().__init__()
        self.session = weakref.ref(session)  # The pool must not keep an abandoned one alive.
        self.nesting = nesting
        self.parent = parent
        self.explicit = explicit  # The application has called begin() or begin_nested().
        self.finished = False  # After a failed flush, this precedes `closed`.
        self.ending = False  # By commit() or rollback(), and not by close().
        self.flushing = False
        self.exposed = False  # The application has its transaction object.
        self.wrote_itself = False  # `wrote` includes the Sessions inside it.
        self.has_effects = False  # In a block: it may have written, locked or changed a setting.
        self.owes_commit = False  # An inner Session has written, and its commit() has returned.
        self.savepoints: Dict[Any, str] = {}  # By dialect. "" for a connection's own transaction.
        self.taken: Set[Any] = set()  # The dialects whose Connection the application has taken.
        self.callbacks: List[Callable[[], Any]] = []
        self._crossed = False  # Its savepoints contain a write that is not its own.
        self._overlaps = False  # The end of an earlier level has removed its savepoints.
        self._undone: Set[Any] = set()
        self._agent_calls = _agent_calls(nesting.unit)
        # A call that precedes the first statement belongs to a transaction that begins with it.
        self.since: int = moments.now() if explicit else session.assent_idle_since
        self.owes_call = False  # Only a call to a service needs its commit.
        self.lifetime: Optional[surroundings.Lifetime] = None  # If the client has a list of hosts.
        self._owner = weakref.ref(scope.caller())
        nesting.levels.append(self)

    def __del__(self) -> None:
        if self.owes_commit and not self.closed:
            log.error("a Session was abandoned after begin(), which has discarded the work that a "
                      "Session inside it has committed")

    def lineage(self) -> Iterator["Level"]:
        """This level and those around it."""
        level: Optional[Level] = self
        while level is not None:
            yield level
            level = level.parent

    def has_changes(self) -> bool:
        """Whether it has written, or its commit would."""
        session = self.session()
        if self.wrote or self.exposed or session is None:
            return self.wrote or self.exposed
        try:
            return bool(session.new or session.deleted or
                        any(map(session.is_modified, session.dirty)))
        except RuntimeError:  # Its own thread is changing these sets.
            return True

    def is_under_way(self) -> bool:
        """False if it began automatically and has only read, and so may never commit: any read
        begins a transaction, also that of an attribute after commit()."""
        session = self.session()
        return self.explicit or not self.finished and session is not None and (
            session.in_nested_transaction() or self.has_changes())

    def is_disposable(self) -> bool:
        """Whether it began automatically, and its end would undo nothing."""
        return self._only_reads and not (self.has_effects or self.ending or self.has_changes())

    def inner_sessions(self) -> List["Level"]:
        """The unfinished levels of other Sessions inside this one, newest first."""
        return [one for one in reversed(self.nesting.levels)
                if one.session() is not self.session() and self in one.lineage()]

    def note_write(self, dialect: Any, foreign: bool = False) -> None:
        """`foreign`: another thread or task has written on its connection."""
        lineage = list(self.lineage())
        for level in lineage:
            level.wrote = True
            level.wrote_itself |= level.session() is self.session()
        for level in list(self.nesting.levels):
            if level.savepoints.get(dialect) and (foreign or level not in lineage):
                level._crossed = True

    @property
    def _only_reads(self) -> bool:
        return not (self.explicit or self.wrote or self.exposed or self.taken)

    def start_rollback(self, dialect: Any) -> bool:
        """False if its savepoint is gone, or contains only the writes of others."""
        self._undone.add(dialect)
        skip = self._overlaps or self._crossed and self._only_reads
        return not (skip and self.nesting.safeguards.on)

    def finish(self, committed: bool) -> None:
        if self.finished:
            return
        self.finished = True
        self.nesting.levels.remove(self)
        if self.lifetime is not None:
            if self.explicit or self.wrote or self.exposed:
                self.lifetime.outlived_by = scope.tasks_beside(self._owner())
            self.lifetime.end()
        if self.parent is None and self.nesting.block is None:
            return  # It has no savepoints.
        for one in list(self.nesting.levels):
            if one.serial > self.serial and not self.savepoints.keys().isdisjoint(one.savepoints):
                one._overlaps = True
                self.nesting.prevent(aborted(_OVERLAP))
        if committed:
            self._pass_to_parent()
        else:
            self._undo()

    def _pass_to_parent(self) -> None:
        if self.parent is None:
            return
        self.parent.callbacks += self.callbacks
        for level in self.parent.lineage():
            level.owes_commit |= self.wrote and level.session() is not self.session()

    def _undo(self) -> None:
        nesting, unit = self.nesting, self.nesting.unit
        if unit and unit.callbacks and self.exposed and nesting.safeguards.apply(_HOOKS):
            for callback in self.callbacks:
                if callback in unit.callbacks:
                    unit.callbacks.remove(callback)
        if unit and (self.ending or not self._only_reads):
            unit.calls.note_rollback(self.since, exact=self.explicit, wrote=self.wrote)
        if self._only_reads:
            return
        if self._crossed or self.wrote and (
                self._undone != self.savepoints.keys() or self._may_be_crossed()):
            nesting.prevent(aborted(_CROSSED))
        # Headers that were taken earlier may have been sent since.
        if _agent_calls(unit) != self._agent_calls or unit and unit.headers_read:
            nesting.prevent(aborted(_REMOTE))

    def _may_be_crossed(self) -> bool:
        """A statement on a Connection does not show its Session, and no `with` delimits a level
        that began automatically."""
        return not self.explicit and any(
            not one.taken.isdisjoint(self.savepoints) for one in list(self.nesting.levels))
