"""Keeps the scope and the levels of a ScopeSession in step with its transactions."""
import functools
from typing import Any, List

from sqlalchemy import event

from ..._branch import moments, surroundings
from ..._transaction import running
from ..._values import private
from . import inner, watch
from .nesting import Level
from .scope import OuterScope, OwnScope


def handle(session: Any) -> Any:
    """The Transaction or AsyncTransaction. It begins the Session's transaction if necessary."""
    if not session.in_transaction():
        session.begin()
        session.assent_levels[0].explicit = False
        session.assent_levels[0].since = session.assent_idle_since
    scope, levels = session.assent_scope, session.assent_levels
    if levels[0].parent is not None:
        inner.outer_session(levels[0].parent)
    if isinstance(scope, OwnScope):
        public = scope.expose()
    else:
        scope.check_open()
        public = scope.unit.public
    levels[0].announce()
    for level in levels[-1].lineage():
        level.exposed = True
    if scope.nesting.block is not None and not scope.nesting.safeguards.on:
        return public
    if session.assent_handle is None:  # A handle per Session identifies the owner of a callback.
        outermost = scope.nesting.block is None and levels[0].parent is None
        session.assent_handle = public if outermost else type(public)(public._core)
        session.assent_handle._note_callback = functools.partial(_note_callback, levels)
    return session.assent_handle


def _note_callback(levels: List[Level], callback: Any) -> None:
    if levels:
        levels[-1].callbacks.append(callback)


def _on_create(session: Any, transaction: Any) -> None:
    levels = session.assent_levels
    if transaction.nested:
        levels.append(Level(session, levels[-1].nesting, levels[-1], explicit=True))
    elif transaction.parent is not None:
        levels[-1].flushing = True
    else:
        _on_create_outermost(session, explicit=transaction.origin.name == "BEGIN")


def _on_create_outermost(session: Any, explicit: bool) -> None:
    outer, unit = session.assent_outer(), running.unit()
    around = outer.session() if outer else None
    if around is not None:
        scope = around.assent_scope
        around.assent_inner.add(session)
    else:
        scope = OwnScope(session.assent_settings) if unit is None else OuterScope.of(unit)
    session.assent_scope, session.assent_displaced = scope, False
    session.assent_levels = [Level(session, scope.nesting, outer, explicit)]
    session.assent_levels[0].announce()
    if outer is None and unit is None and session.assent_settings.shared.hosts:
        session.assent_open()
        session.assent_levels[0].lifetime = surroundings.Lifetime(session.assent_settings.shared)
        surroundings.begin(session.assent_levels[0].lifetime)
    if unit is not None:
        scope.sessions.add(session)
        scope.open[session] = private.running_loop() is not None and not unit.shared.io.blocks
    if unit is not None or outer is not None:
        session._assent_join_mode = session.join_transaction_mode
        session.join_transaction_mode = "create_savepoint"


def _on_begin(session: Any, transaction: Any, connection: Any) -> None:
    scope, levels = session.assent_scope, session.assent_levels
    if scope is None:
        return
    watch.forget_plain(connection.info)
    if connection.dialect in session.assent_settings.independent:
        return
    owns = isinstance(scope, OwnScope) and transaction.parent is None and levels[0].parent is None
    used = scope.watch(connection, given=session._assent_bound)
    levels[_depth(transaction)].savepoints[connection.dialect] = "" if owns else used.last_savepoint
    used.give_to(levels[-1])
    if isinstance(scope, OwnScope) and owns:
        scope.add(connection, session.assent_distributed)
    elif isinstance(scope, OuterScope) and transaction.parent is None and not levels[0].parent:
        scope.claim(session, connection)  # Another thread may have claimed it meanwhile.


def _depth(transaction: Any) -> int:
    """The index of its level."""
    return 0 if transaction.parent is None else _depth(transaction.parent) + int(transaction.nested)


def _before_commit(session: Any) -> None:
    scope, levels = session.assent_scope, session.assent_levels
    if levels[0].parent is not None:
        inner.outer_session(levels[0].parent)
    levels[0].announce()  # An AsyncSession may commit in a task of its own.
    levels[-1].ending = True
    inner.check_ended(levels[-1])
    if isinstance(scope, OwnScope) and levels[0].parent is None:
        scope.nesting.commits += 1
        if len(levels) == 1:
            scope.check_commit()
        return
    if isinstance(scope, OuterScope):
        scope.check_open()
    if len(session.dispatch.after_commit) > 1 and not session.assent_settings.early_hooks:
        refuse = scope.refuse if isinstance(scope, OuterScope) else scope.nesting.refuse
        raise refuse(
            "the Session has after_commit listeners, which would run before the outcome of the "
            "surrounding transaction is known: use assent.sqlalchemy.transaction(session)."
            "on_commit instead, or pass early_hooks=True to session_class if they are harmless")


def _after_commit(session: Any) -> None:
    scope, levels = session.assent_scope, session.assent_levels
    levels[-1].closed = True
    levels[-1].finish(committed=True)
    if not isinstance(scope, OwnScope) or levels[0].parent is not None:
        return
    if len(levels) > 1:
        scope.nesting.commits -= 1
        return
    session._assent_late_failure = True
    scope.on_commit()  # Ends a scope that has no member, and so has not seen a COMMIT.
    session._assent_late_failure = False
    if len(session.dispatch.after_commit) == 1:
        scope.skip_reset()


def _after_rollback(session: Any) -> None:
    inner.note_rollback(session.assent_levels[-1])
    session.assent_levels[-1].finish(committed=False)


def _on_end(session: Any, transaction: Any) -> None:
    if transaction.parent is not None and not transaction.nested:
        session.assent_levels[-1].flushing = False
        return
    level = _end_level(session)
    if not (level.ending or transaction.nested):
        inner.check_discarded(level)


def end_stale_levels(session: Any) -> None:
    """SQLAlchemy does not report the end of a transaction whose connection fails to close."""
    innermost = session.get_nested_transaction() or session.get_transaction()
    while len(session.assent_levels) > (0 if innermost is None else _depth(innermost) + 1):
        _end_level(session)


def _end_level(session: Any) -> Level:
    scope = session.assent_scope
    level: Level = session.assent_levels.pop()
    level.closed = True
    level.finish(committed=False)
    for used in list(scope.usages.values()):
        if used.user is level:
            used.give_to(level.parent)
    if session.assent_levels:
        return level
    session.assent_scope = session.assent_handle = None
    session.assent_idle_since = moments.now()
    if level.parent is not None and (around := level.parent.session()) is not None:
        around.assent_inner.discard(session)
    if level.parent is not None or isinstance(scope, OuterScope):
        session.join_transaction_mode = session._assent_join_mode
    if isinstance(scope, OuterScope):
        scope.leave(session)
    elif level.parent is None:
        scope.on_rollback()
        inner.end_readers(level)
    return level


def listen(cls: type) -> None:
    for name, listener in (("after_transaction_create", _on_create), ("after_begin", _on_begin),
                           ("before_commit", _before_commit), ("after_commit", _after_commit),
                           ("after_rollback", _after_rollback), ("after_transaction_end", _on_end)):
        event.listen(cls, name, listener, insert=True)
