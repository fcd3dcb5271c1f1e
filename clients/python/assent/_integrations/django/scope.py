"""Django's databases in one transaction or join, through Assent's backend or in test mode."""
import functools
from abc import ABC, abstractmethod
from contextlib import ExitStack
from typing import Any, Callable, Dict, List, Optional, Tuple

from django.conf import settings
from django.db import DEFAULT_DB_ALIAS, DatabaseError, connection, connections, transaction
from django.db.backends.base.base import BaseDatabaseWrapper
from django.utils.connection import ConnectionDoesNotExist

from ..._branch.scope import caller
from ..._drivers.database_errors import Diagnosis
from ..._generated.database_errors import Condition, Phase
from ..._transaction.join import JoinCore
from ..._transaction.resumed.call import CallCore
from ..._transaction.unit import Unit
from ..._values.aborts import aborted
from ...errors import InvalidArgument
from ...outcome import Outcome
from . import query_caches
from .backend import ScopeMixin
from .hooks import as_callbacks, follow_hooks
from .member import Membership
from .rehearsal import Rehearsal
from .rules import RESOURCE, Rules
from .write_guard import WriteGuard


def enter_atomic(stack: ExitStack, wrapper: Any) -> bool:
    """False if the running test does not declare the database, and so can't use it."""
    try:
        stack.enter_context(transaction.atomic(wrapper.alias))
    except AssertionError:
        return False
    return True


def belongs_to_thread(wrapper: Any) -> bool:
    """Django's atomic blocks can reach no other database object."""
    try:
        return connections[wrapper.alias] is wrapper
    except ConnectionDoesNotExist:
        return False


def require_autocommit(wrapper: Any) -> None:
    """Otherwise its next atomic block would only be a savepoint."""
    if wrapper.in_atomic_block:
        raise InvalidArgument(
            f"the database {wrapper.alias!r} is already in an atomic block: make the Assent "
            "transaction the outermost one. With ATOMIC_REQUESTS, install "
            "assent.django.Middleware, and list it before any middleware that runs the view in "
            "transaction.atomic. In a TestCase, set ASSENT['TEST_MODE']")
    connected = wrapper.connection is not None
    if not (wrapper.autocommit if connected else wrapper.settings_dict["AUTOCOMMIT"]):
        raise InvalidArgument(f"the database {wrapper.alias!r} is not in autocommit mode: end its "
                              "transaction, and turn autocommit on")


class Scope(ABC):
    """It adds itself to the unit's bindings."""

    def __init__(self, source: Any, rules: Rules) -> None:
        """`source`: a Unit or a PendingUnit."""
        self.source = source
        self.rules = rules
        self.wrappers: List[Any] = []
        self._hooks: List[Tuple[Any, List[Any]]] = []  # Each database with its run_on_commit.
        self._cache_hooks: List[Callable[[], None]] = []  # They precede the others.
        source.integrated = True
        rules.begin(source)
        self._guards: List[Any] = [
            WriteGuard(source, connections[alias], self.wrappers.__contains__, rules.safeguards,
                       rules.exclusive)
            for alias, database in settings.DATABASES.items()
            if database.get(RESOURCE) not in rules.members and rules.covers(alias, database)]
        if source.pending:
            source.adopt = self._bind
        else:
            self._bind(source)

    @property
    def unit(self) -> Unit:
        unit: Unit = self.source.resolve()
        return unit

    def _bind(self, unit: Unit) -> None:
        unit.bindings.append(self)
        unit.exits.append(lambda: self._exit(unit.kept))

    @abstractmethod
    def add(self, resource: str, wrapper: Any) -> None:
        """The database is in an atomic block until the unit ends."""

    @abstractmethod
    def rolls_back_quietly(self) -> bool:
        """Whether a database is marked for rollback, and Django would not raise an exception."""

    @abstractmethod
    def _detach(self, kept: bool) -> None: ...

    def has_database(self, resource: str) -> bool:
        return any(one.settings_dict.get(RESOURCE) == resource for one in self.wrappers)

    def has_other_connections(self) -> bool:
        """Whether the unit has used a connection that is not Django's."""
        ours = [getattr(wrapper, "membership", None) for wrapper in self.wrappers]
        members = [one.member for one in ours if one is not None]
        return any(own.used and own not in members for own in self.unit.own)

    def _check(self, wrapper: Any, failed: bool, depth: int) -> None:
        if self.unit.in_block:
            raise InvalidArgument("commit() was called inside the block: leave the block instead")
        if failed:
            raise aborted(f"Django's database {wrapper.alias!r} is marked for rollback, by "
                          "set_rollback(True) or by a caught exception")
        if len(wrapper.savepoint_ids) > depth:
            raise aborted(f"Django's database {wrapper.alias!r} is still inside an inner atomic "
                          "block")

    def _take_hooks(self, wrapper: Any) -> None:
        cache_hook = query_caches.take_commit_hook(wrapper)
        hooks, wrapper.run_on_commit = wrapper.run_on_commit, []
        if cache_hook is not None:
            self._cache_hooks.append(cache_hook)
        if hooks:
            self._hooks.append((wrapper, hooks))

    async def release(self, kept: bool) -> None:
        pass

    def _exit(self, kept: bool) -> None:
        for guard in self._guards:
            guard.remove()
        self.rules.end()
        self._detach(kept)
        if not kept:
            return
        for hook in self._cache_hooks:
            hook()
        for wrapper, hooks in self._hooks:
            wrapper.run_on_commit = hooks
            wrapper.run_and_clear_commit_hooks()

    @abstractmethod
    async def flush(self) -> None: ...


class _SavepointsOfCall(List[Optional[str]]):
    """A database's savepoint_ids. The application's outermost block would be a transaction, so it
    gets a savepoint even with savepoint=False, which the ORM passes in bulk_create and delete."""

    def __init__(self, wrapper: Any) -> None:
        super().__init__()
        self._wrapper = wrapper

    def append(self, savepoint: Optional[str]) -> None:
        if savepoint is None and not (self or self._wrapper.needs_rollback):
            savepoint = self._wrapper.savepoint()
        super().append(savepoint)


class BackendScope(Scope):
    def __init__(self, source: Any, rules: Rules) -> None:
        self._memberships: List[Membership] = []
        self._blocks: List[Tuple[Membership, Any]] = []  # The Atomic objects that it has entered.
        super().__init__(source, rules)

    def _bind(self, unit: Unit) -> None:
        super()._bind(unit)
        for one in self._memberships:
            if one.used:
                one.join_unit()

    @property
    def unused(self) -> bool:
        return not any(one.used for one in self._memberships)

    def commit_if_pending(self) -> bool:
        """Ends the scope without a unit, if it needs none. Raises the errors of Django and of the
        hooks."""
        source = self.source
        if not source.pending:
            return False
        with source.lock:
            if not (source.pending and all(map(Membership.can_commit_alone, self._memberships))):
                return False
            source.outcome = Outcome.UNKNOWN
        try:
            for one in self._memberships:
                if one.used:
                    one.commit_alone()
            source.outcome, source.kept = Outcome.COMMITTED, True
            self._take_all_hooks()
        except DatabaseError as error:
            if Diagnosis(error, Phase.COMMIT).has(Condition.COMMIT_REJECTED):
                source.outcome = Outcome.ABORTED
            raise
        finally:
            self._exit(source.kept)
        return True

    def attach(self, resource: str, wrapper: Any) -> Membership:
        """For a database whose outermost atomic block is about to begin."""
        require_autocommit(wrapper)
        wrapper.closed_in_transaction = wrapper.needs_rollback = False
        return self.adopt(resource, wrapper)

    def adopt(self, resource: str, wrapper: Any) -> Membership:
        """Also for a database whose outermost block has begun. On MariaDB and MySQL, that block
        must not have sent a statement, unless the scope is ordinary."""
        membership = Membership(self.source, self.rules, resource, wrapper, self._memberships)
        membership.attach()
        follow_hooks(self.source, wrapper)
        self._memberships.append(membership)
        self.wrappers.append(wrapper)
        return membership

    def add(self, resource: str, wrapper: Any) -> None:
        membership = self.attach(resource, wrapper)
        block = transaction.atomic(wrapper.alias)
        # Only a unit can be given the database object of another thread.
        if self.source.pending or self.unit.owner is caller() and belongs_to_thread(wrapper):
            block.__enter__()
            self._blocks.append((membership, block))
            if isinstance(self.source, CallCore):
                wrapper.savepoint_ids = _SavepointsOfCall(wrapper)
                query_caches.bypass(stack := ExitStack(), wrapper.alias)
                self.source.exits.append(stack.close)
        else:  # The thread that ends the scope could not leave the block.
            wrapper.set_autocommit(False)
            wrapper.in_atomic_block = wrapper.commit_on_exit = True
            wrapper.atomic_blocks = [block]

    def is_undone_by(self, wrappers: List[Any]) -> bool:
        """Whether all work so far was in these databases, and the scope can continue."""
        unit = self.unit
        return (not (unit.failed or unit.exported) and unit.agent_work.empty and
                len(unit.own) == sum(one.used for one in self._memberships) and
                all(one.wrapper in wrappers or one.dormant and not one.wrapper.run_on_commit
                    for one in self._memberships))

    def rolls_back_quietly(self) -> bool:
        failed = [one for one in self._memberships if one.failed]
        if any(one.rollback_requested for one in failed):
            return True
        # After a caught error, the application expects the loss of only that database's work.
        expected = not self.unit.failed or any(one.closed_first for one in failed)
        return bool(failed) and self.unit.local and expected and all(
            one.failed or one.dormant for one in self._memberships)

    async def flush(self) -> None:
        for one in self._memberships:
            self._check(one.wrapper, one.failed, 0)
            if not (one.used or one.dormant):
                one.check()
        if self.unit.keyed and not self.unit.own and self._memberships:
            self._memberships[0].check()  # The key is logged only with a prepared branch.
        self._take_all_hooks()
        if isinstance(self.source, JoinCore):  # Its outcome comes later.
            entries = [entry for _, hooks in self._hooks for entry in hooks]
            self._hooks, self._cache_hooks = [], []
            self.unit.callbacks[:0] = [*map(self.unit.portable, self._take_invalidations()),
                                       *as_callbacks(self.unit, entries)]

    def _take_invalidations(self) -> List[Callable[[], None]]:
        return [invalidate for wrapper in self.wrappers if belongs_to_thread(wrapper)
                for invalidate in query_caches.take_invalidations(wrapper.alias)]

    def _take_all_hooks(self) -> None:
        """In the order of ATOMIC_REQUESTS."""
        hooked = [one for one in self.wrappers if one.run_on_commit]
        if len(hooked) > 1:
            aliases = {alias: position for position, alias in enumerate(settings.DATABASES)}
            hooked.sort(key=lambda one: aliases.get(one.alias, len(aliases)))
        for wrapper in hooked:
            self._take_hooks(wrapper)

    def _detach(self, kept: bool) -> None:
        invalidations = [] if kept else self._take_invalidations()
        failures: List[BaseException] = []
        self._leave_blocks(None if kept else aborted("the transaction was rolled back"), failures)
        if failures:
            raise failures[0]
        if invalidations and self._may_have_changed_data():
            for invalidate in invalidations:
                invalidate()

    def _may_have_changed_data(self) -> bool:
        result = self.unit.result
        return result is None or result.heuristic or not result.aborted

    def _leave_blocks(self, error: Optional[Exception], failures: List[BaseException]) -> None:
        """Each block ends inside the end of the previous one, and the members are detached inside
        the last. Django therefore sends nothing, and a package that wraps Atomic.__exit__ can use
        every database afterwards."""
        while self._blocks:
            membership, block = self._blocks.pop()
            if belongs_to_thread(membership.wrapper):
                membership.wrapper.savepoint_ids = []  # Inner blocks may still be open.
                membership.on_block_end = functools.partial(self._leave_blocks, error, failures)
                try:
                    block.__exit__(error and type(error), error, None)
                except BaseException as failure:  # It must not disturb the other blocks.
                    failures.append(failure)
        for one in self._memberships:
            one.on_block_end = None
            wrapper = one.wrapper
            wrapper.in_atomic_block = False
            wrapper.atomic_blocks, wrapper.savepoint_ids, wrapper.run_on_commit = [], [], []
            one.detach()
        self._memberships.clear()  # They refer to this list.


def _nesting(wrapper: Any) -> int:
    return int(wrapper.in_atomic_block) + len(wrapper.savepoint_ids)


class TestScope(Scope):
    """Django's own atomic blocks, on any backend. Inside a TestCase they are savepoints."""

    def __init__(self, unit: Unit, rules: Rules) -> None:
        super().__init__(unit, rules)
        self._used: List[Any] = []
        self._blocks = ExitStack()
        self._depths: Dict[Any, int] = {}
        self._nesting = {wrapper.alias: _nesting(wrapper) for wrapper in connections.all()}

    def add(self, resource: str, wrapper: Any) -> None:
        if self.blocks_inside(wrapper) > 0:
            self.include(wrapper)
        elif enter_atomic(self._blocks, wrapper):
            self.include(wrapper)
            self._depths[wrapper] = len(wrapper.savepoint_ids)

    def blocks_inside(self, wrapper: Any) -> int:
        """The open atomic blocks that have begun with the scope, or after it."""
        return _nesting(wrapper) - self._nesting[wrapper.alias]

    def include(self, wrapper: Any) -> None:
        """By itself, for a database whose block will end before the scope, such as a view's."""
        self.wrappers.append(wrapper)
        self._guards.append(guard := Rehearsal(self.source, wrapper, self.rules, self._used))
        if wrapper.vendor == "mysql" and getattr(wrapper, "in_block_of_middleware", False):
            guard.note_use()

    def rolls_back_quietly(self) -> bool:
        return not self.unit.failed and any(wrapper.needs_rollback for wrapper in self.wrappers)

    async def flush(self) -> None:
        for wrapper, depth in self._depths.items():
            self._check(wrapper, wrapper.needs_rollback, depth)
        for wrapper, depth in self._depths.items():
            if depth == 0:  # Otherwise the hooks belong to an outer block.
                self._take_hooks(wrapper)
        self._blocks.close()

    def _detach(self, kept: bool) -> None:
        error = aborted("the transaction was rolled back")
        self._blocks.__exit__(type(error), error, None)


def scope_of(unit: Unit) -> Optional[Scope]:
    return next((one for one in unit.bindings if isinstance(one, Scope)), None)


def claim(unit: Unit, resource: str, given: Any) -> bool:
    """Adds a database to the unit's scope, if it has Assent's backend or this is a test."""
    wrapper = connections[DEFAULT_DB_ALIAS] if given is connection else given
    if not isinstance(wrapper, BaseDatabaseWrapper if unit.shared.test_mode else ScopeMixin):
        return False
    if not unit.shared.io.blocks:
        raise InvalidArgument("Django can't take part in a transaction of AsyncClient: use "
                              "assent.django.atomic in a function that sync_to_async calls")
    safeguards = unit.shared.safeguards
    scope = scope_of(unit) or (TestScope if unit.shared.test_mode else BackendScope)(
        unit, Rules(safeguards))
    if wrapper in scope.wrappers:
        return True
    if any(one.alias == wrapper.alias for one in scope.wrappers) and safeguards.apply(
            "a scope has a second session on one database, which does not see the first's writes"):
        raise unit.refuse(
            f"the transaction already has another connection to the database {wrapper.alias!r}: "
            "write in the thread of the block, or start independent work inside "
            "`with assent.detached():`")
    scope.add(resource, wrapper)
    return True
