"""A SQLAlchemy Connection or Session that was passed in `connections` or to enlist()."""
import functools
from typing import Any, List, Optional, Set

from sqlalchemy import orm
from sqlalchemy.engine import Connection, Engine
from sqlalchemy.exc import UnboundExecutionError
from sqlalchemy.orm import Session

from ..._drivers.base import IN_TRANSACTION, Driver
from ..._transaction.unit import Unit
from ..._transport.io import AsyncIo
from ..._values import private
from ...errors import InvalidArgument
from . import common
from .lease import Checkout, Lease, lease_of

_REGISTER = "call assent.sqlalchemy.register(engine, resource) for each engine instead"


def _all_sessions() -> List[Any]:
    references = private.ALCHEMY_SESSIONS.get(orm.session).valuerefs()
    return [session for session in (ref() for ref in references) if session is not None]


def _connection_above(raw: Any) -> Any:
    for session in _all_sessions():
        for connection in common.connections_of(session):
            pooled = private.ALCHEMY_POOLED.get(connection)
            if getattr(pooled, "dbapi_connection", None) and pooled.driver_connection is raw:
                return connection
    return None


async def adopt(unit: Unit, given: Any) -> Optional[Driver]:
    """Returns None if `given` has nothing to do with SQLAlchemy."""
    if hasattr(given, "session_factory"):  # A scoped session.
        given = given()
    for name in ("sync_session", "sync_connection", "sync_engine"):
        given = getattr(given, name, given)
    if isinstance(given, Engine):
        raise InvalidArgument(f"an Engine is not a connection: {_REGISTER}")
    if not isinstance(given, (Session, Connection)):
        given = _connection_above(given)
        if given is None:
            return None
    try:
        engine = (given.get_bind() if isinstance(given, Session) else given).engine
    except UnboundExecutionError as error:
        raise InvalidArgument(f"the Session has no single bind: {_REGISTER}") from error
    if engine.dialect.is_async and not isinstance(unit.shared.io, AsyncIo):
        raise InvalidArgument("the connection is asynchronous: use assent.AsyncClient")
    common.install_hooks()
    binding: PassedConnection = await common.run(unit, engine, PassedConnection, unit, given)
    return binding.checkout.driver()


class PassedConnection:
    """The Connection's own transaction is the global one, so rollback() prevents the commit."""

    def __init__(self, unit: Unit, given: Any) -> None:
        self._unit = unit
        self._session = given if isinstance(given, Session) else None
        connection = self._connection = given if self._session is None else self._connect(given)
        if lease_of(connection) is not None:
            raise InvalidArgument("the connection is already enlisted, or its engine is registered "
                                  "and needs no enlist()")
        if connection.in_nested_transaction():
            raise InvalidArgument(IN_TRANSACTION)
        if connection.invalidated:  # SQLAlchemy reconnects without the isolation level.
            connection.execution_options(**connection.get_execution_options())
        self.checkout = Checkout(unit, "SQLAlchemy", connection.engine, connection.connection)
        self.checkout.enlisted = True
        self._close_requested = False
        self._held: Set[Any] = set()
        private.ALCHEMY_POOLED.set(connection, Lease(self.checkout, savepoints=False))
        # After commit(), a Session would close its Connection and take another from the pool.
        connection.close = self._defer_close
        self._owners = [one for one in _all_sessions() if connection in common.connections_of(one)]
        for session in self._owners:
            session.get_bind = functools.partial(self._get_bind, session, session.get_bind)
        if any(map(common.pending_binds, filter(self._uses_connection, _all_sessions()))):
            unit.repeatable = False
        unit.bindings.append(self)

    def _connect(self, session: Any) -> Any:
        """A rollback drops the options that were given to session.connection()."""
        earlier = None if common.connections_of(session) else self._unit.across_retries.get(session)
        connection = session.connection(execution_options=earlier)
        if connection is not session.bind:
            self._unit.across_retries[session] = connection.get_execution_options()
        return connection

    def _defer_close(self) -> None:
        self._close_requested = True

    def _get_bind(self, session: Any, original: Any, *args: Any, **kwargs: Any) -> Any:
        bind = original(*args, **kwargs)
        if bind.engine is self._connection.engine:
            return self._connection
        if session is self._session:
            raise self._unit.refuse(f"the Session also uses {bind.engine!r}: {_REGISTER}")
        return bind

    def _uses_connection(self, session: Any) -> bool:
        binds = getattr(session, "binds", None) or private.ALCHEMY_BINDS.find(session, {})
        return session in self._owners or self._connection in (
            session.bind, *binds.values(), *common.connections_of(session))

    def hold(self, session: Any) -> None:
        """Garbage collection would drop the session's changes before they are flushed."""
        if self._uses_connection(session):
            self._held.add(session)

    def has_changes(self, session: Any) -> bool:
        return self._uses_connection(session) and self._connection in common.pending_binds(session)

    async def flush(self) -> None:
        for session in filter(self._uses_connection, _all_sessions()):
            flush = common.prepare_session if session is self._session else type(session).flush
            await common.run(self._unit, self.checkout.engine, flush, session)

    async def release(self, kept: bool) -> None:
        await common.run(self._unit, self.checkout.engine, self._release, kept)

    def _release(self, kept: bool) -> None:
        connection, usable = self._connection, self.checkout.restore()
        started = any(own.guard.started for own in self._unit.own
                      if own.driver.connection is self.checkout.raw)
        try:
            if started or not usable:  # A refused connection keeps its own transaction.
                for session in filter(self._uses_connection, _all_sessions()):
                    self._end(session, kept, usable)
            if not usable and connection.get_transaction() is not None:
                connection.get_transaction().rollback()
        finally:
            for session in self._owners:
                vars(session).pop("get_bind", None)
            del connection.close
            private.ALCHEMY_POOLED.set(connection, self.checkout.pooled)
            if not usable:
                connection.invalidate()
            elif kept:
                common.kept_connections.add(connection)
            if self._close_requested:
                connection.close()

    def _end(self, session: Any, kept: bool, usable: bool) -> None:
        root = session.get_transaction()
        if session is self._session or self._close_requested or not (usable and session.is_active):
            common.end_session(self._unit, session, kept)
        elif root is not None:
            # Ending the session's transaction would close a Connection that the caller still has.
            if not kept:
                private.ALCHEMY_RESTORE.get(root)()
            private.ALCHEMY_NEW.get(root).clear()
            private.ALCHEMY_DELETED.get(root).clear()
