"""The Session class whose transactions are scopes."""
import functools
from typing import TYPE_CHECKING, Any, ClassVar, Dict, Optional, Union

from sqlalchemy import event, exc
from sqlalchemy.engine import Connection

from ..._branch import threads
from ..._transaction import running
from ..._transaction.unit import Unit
from ..._values import private
from ...errors import InvalidArgument
from .dialect import ScopeDialect
from .scope import OuterScope, OwnScope, Settings

if TYPE_CHECKING:
    from sqlalchemy.orm import Session as _Base
else:
    _Base = object


class ScopeSession(_Base):  # type: ignore[misc]
    assent_settings: ClassVar[Settings]
    assent_scope: Union[OwnScope, OuterScope, None] = None  # That of the current transaction.
    join_transaction_mode: Any
    _assent_join_mode: Any = None  # The application's value, while another one is in effect.
    _assent_late_failure = False

    def __init_subclass__(cls, **kwargs: Any) -> None:
        super().__init_subclass__(**kwargs)
        if cls.get_bind is not ScopeSession.get_bind:
            raise InvalidArgument(f"{cls.__name__} overrides get_bind(), and could bypass the "
                                  "transaction: pass such a class to session_class as its base")

    def get_bind(self, *args: Any, **kwargs: Any) -> Any:
        return self._assent_route(super().get_bind(*args, **kwargs))

    def connection(self, bind_arguments: Optional[Dict[str, Any]] = None, *args: Any,
                   **kwargs: Any) -> Any:
        if bind_arguments and bind_arguments.get("bind") is not None:  # It bypasses get_bind().
            bind_arguments = {**bind_arguments, "bind": self._assent_route(bind_arguments["bind"])}
        return super().connection(bind_arguments, *args, **kwargs)

    def commit(self) -> None:
        self._assent_late_failure = False
        try:
            super().commit()
        finally:
            if self._assent_late_failure:  # SQLAlchemy would refuse rollback() now.
                self.reset()

    def _assent_route(self, bind: Any) -> Any:
        """The engine, or inside a block the connection that the block holds."""
        settings, scope, unit = self.assent_settings, self.assent_scope, _running_unit()
        if bind.dialect in settings.independent:
            return bind
        if scope is None and unit is not None:
            scope = OuterScope.of(unit)
        if unit is not None and not (isinstance(scope, OuterScope) and scope.unit is unit):
            raise unit.refuse("the Session's transaction began before the Assent block: commit or "
                              "close the Session first")
        if isinstance(scope, OuterScope) and scope.holds(bind):
            scope.claim(self, bind)
            return bind
        if not (scope or settings).test_mode:
            if why := self._assent_unfit(bind):
                raise InvalidArgument(why) if scope is None else scope.refuse(why)
        if not isinstance(scope, OuterScope):
            return bind
        try:
            return scope.connection(self, bind)
        except exc.MissingGreenlet:  # AsyncSession.get_bind() can't connect.
            return bind

    def _assent_unfit(self, bind: Any) -> str:
        if isinstance(bind, Connection):
            return ("the Session is bound to a Connection: bind it to engines. In a test, create "
                    "the client with test_mode=True")
        if not isinstance(bind.dialect, ScopeDialect):
            return (f"{bind!r} would not be part of the transaction: create a PostgreSQL, MariaDB "
                    "or MySQL engine with plugins=['assent'] and assent_resource, or list it in "
                    "`independent`")
        if self.twophase:
            return "twophase is True: remove it, because Assent prepares the databases"
        return ""


def _running_unit() -> Optional[Unit]:
    unit = running.unit()
    if unit is None and (starter := running.starter()):
        raise starter.refuse("a thread that the transaction started is not part of it: use a "
                             "ThreadPoolExecutor, or start it inside `with assent.detached():`")
    return unit


def _on_create(session: ScopeSession, transaction: Any) -> None:
    if transaction.parent is not None:
        return
    unit = running.unit()
    if unit is None:
        session.assent_scope = OwnScope(session.assent_settings)
        return
    scope = session.assent_scope = OuterScope.of(unit)
    scope.sessions.add(session)
    scope.open[session] = private.running_loop() is not None and not unit.shared.io.blocks
    session._assent_join_mode = session.join_transaction_mode
    session.join_transaction_mode = "create_savepoint"


def _on_begin(session: ScopeSession, transaction: Any, connection: Any) -> None:
    scope = session.assent_scope
    if transaction.parent is not None or connection.dialect in session.assent_settings.independent:
        return
    if isinstance(scope, OuterScope):
        scope.claim(session, connection)  # Another thread may have come between.
    elif scope is not None and not scope.test_mode:
        scope.add(connection)


def _before_commit(session: ScopeSession) -> None:
    scope = session.assent_scope
    if not isinstance(scope, OuterScope):
        return
    scope.check_open()
    if len(session.dispatch.after_commit) > 1 and not session.assent_settings.early_hooks:
        raise scope.unit.refuse(
            "the Session has after_commit listeners, which would run before the outcome of the "
            "surrounding transaction is known: use assent.sqlalchemy.transaction(session)."
            "on_commit instead, or pass early_hooks=True to session_class if they are harmless")


def _after_commit(session: ScopeSession) -> None:
    """Ends a scope that has no member, and so has not seen a COMMIT."""
    if isinstance(session.assent_scope, OwnScope) and not session.in_nested_transaction():
        session._assent_late_failure = True
        session.assent_scope.on_commit()
        session._assent_late_failure = False
        if len(session.dispatch.after_commit) == 1:
            session.assent_scope.skip_reset()


def _on_end(session: ScopeSession, transaction: Any) -> None:
    if transaction.parent is not None:
        return
    scope, session.assent_scope = session.assent_scope, None
    if isinstance(scope, OwnScope):
        scope.on_rollback()
    elif scope is not None:
        session.join_transaction_mode = session._assent_join_mode
        scope.leave(session)


def extend(base: type, settings: Settings) -> Any:
    _follow_units()
    extended = type(base.__name__, (ScopeSession, base), {"assent_settings": settings})
    for name, listener in (("after_transaction_create", _on_create), ("after_begin", _on_begin),
                           ("before_commit", _before_commit), ("after_commit", _after_commit),
                           ("after_transaction_end", _on_end)):
        event.listen(extended, name, listener, insert=True)
    return extended


@functools.cache
def _follow_units() -> None:
    """Without these, a Session in another thread, or in a join that began with begin(), would
    commit independently."""
    threads.install_hooks()
    Unit.observers.append(lambda _: None)
