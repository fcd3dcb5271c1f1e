"""Publishes on the connections of a ScopeSession."""
from typing import Any, Dict, Iterable

from sqlalchemy import exc, text
from sqlalchemy.engine import Connection, Engine

from ..._branch.recording import Recording
from ..._drivers.outbox_sql import Call, declaration, naming_remedy, publication
from ..._transaction import running
from ..._values.message import Message, compose
from ...errors import InvalidArgument
from . import watch
from .scope import OwnScope
from .usage import resource_of

_PLACEHOLDER = ":p{}"


class Outbox:
    """The outbox of one of a Session's databases."""

    def __init__(self, session: Any, bind: Any) -> None:
        """`bind`: an engine, a mapped class, or None for the Session's default."""
        self._session = session
        self._test_mode: bool = session.assent_settings.test_mode
        bind = getattr(bind, "sync_engine", bind)
        self._route: Dict[str, Any] = {} if bind is None else {
            "bind" if isinstance(bind, (Engine, Connection)) else "mapper": bind}
        try:
            self._bind = session.get_bind(**self._route)
        except (exc.UnboundExecutionError, exc.ArgumentError, exc.NoInspectionAvailable) as error:
            raise InvalidArgument(f"bind is {bind!r}, for which the Session has no engine: pass "
                                  "the engine that has the outbox, or a mapped class of that "
                                  "engine") from error
        if self._bind.dialect in session.assent_settings.independent:
            raise InvalidArgument(f"{self._bind.engine!r} is independent of the transaction: pass "
                                  "another engine as `bind`")

    def publish(self, *arguments: Any) -> str:
        """`arguments`: those of compose() after the resource."""
        dialect, unit = self._bind.dialect, running.unit()
        message = compose(unit.trace_context if unit else "", resource_of(dialect) or dialect.name,
                          *arguments)
        call = publication(message, dialect.name not in ("mysql", "mariadb"), _PLACEHOLDER)
        if self._test_mode:
            self._record(message, call[0])
        else:
            with naming_remedy(message.resource):
                self._execute(call)
        return message.id

    def declare(self, destinations: Iterable[str]) -> None:
        for name in destinations:
            self._execute(declaration(name, self._test_mode, self._bind.dialect.name, _PLACEHOLDER))

    def _execute(self, call: Call) -> None:
        sql, values = call
        parameters = {f"p{number}": value for number, value in enumerate(values, 1)}
        self._session.execute(text(sql), parameters, bind_arguments=self._route).close()

    def _record(self, message: Message, sql: str) -> None:
        """The statement is screened as a write of the Session, and does not run."""
        session = self._session
        connection = session.assent_lend(self._bind)
        _, _, used = watch.screen(connection.dialect, connection.info, sql,
                                  running.unit() or running.starter())
        assert used is not None, "the Session has begun on this connection"
        scope = session.assent_scope
        if isinstance(scope, OwnScope):
            scope.expose()
        recording = Recording(session.assent_settings.shared.published, message)
        used.recordings.append(recording)
        scope.unit.callbacks.append(recording)
