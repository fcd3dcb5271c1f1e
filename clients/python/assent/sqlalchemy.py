"""SQLAlchemy integration. Sessions and connections of a registered engine take part in the Assent
transaction in whose block they run.

    assent.sqlalchemy.register(orders_engine, "orders")
    assent.sqlalchemy.register(stock_engine, "stock")
    with Session() as session, client.transaction():
        session.add_all([order, reservation])
"""
import functools
import weakref
from typing import Any, Dict, List, Optional

from sqlalchemy import event
from sqlalchemy.engine import Engine
from sqlalchemy.orm import Session

from ._core import scope
from ._core.guard import guard_of, late_work
from ._core.own_branch import log
from ._core.patching import wrap_method
from ._core.screening import may_write
from ._core.unit import Unit
from ._frameworks import alchemy_common as common
from ._frameworks import threads
from ._frameworks.alchemy_lease import Checkout, Lease, lease_of
from .errors import InvalidArgument

__all__ = ["register"]

# By dialect object, which an engine shares only with its execution_options() copies.
_resources: "weakref.WeakKeyDictionary[Any, Optional[str]]" = weakref.WeakKeyDictionary()
# By task or thread: the sessions that it has used outside Assent transactions.
_earlier: "weakref.WeakKeyDictionary[object, weakref.WeakSet[Any]]" = weakref.WeakKeyDictionary()


def register(engine: Any, resource: Optional[str]) -> None:
    """Names the resource of an Engine or AsyncEngine. None: the engine commits independently, even
    inside a transaction. After the first call, a write through an engine that is not registered is
    refused inside a transaction."""
    engine = getattr(engine, "sync_engine", engine)
    if not isinstance(engine, Engine):
        raise InvalidArgument(f"engine is {engine!r}: give an Engine or an AsyncEngine")
    if resource is not None and not (isinstance(resource, str) and resource):
        raise InvalidArgument(f"resource is {resource!r}: give the name from the agent's "
                              "configuration, or None")
    if resource is not None and engine.dialect.name not in ("postgresql", "mysql", "mariadb"):
        raise InvalidArgument(f"{engine!r} is not PostgreSQL, MariaDB or MySQL: register it with "
                              "None")
    _install_hooks()
    _resources[engine.dialect] = resource


class _Engines:
    """The sessions and pooled connections of one unit."""

    def __init__(self, unit: Unit) -> None:
        self.sessions: Dict[Any, None] = {}  # An ordered set.
        self._unit = unit
        self._earlier = _earlier.get(unit.owner, ())
        self._checkouts: Dict[Any, Checkout] = {}

    def lease(self, engine: Any, resource: str, connect: Any) -> Lease:
        if engine.dialect not in self._checkouts:
            with self._unit.working(), scope.detached():
                new = Checkout(self._unit, resource, engine, connect())
            if self._unit.sealed or self._checkouts.setdefault(engine.dialect, new) is not new:
                new.release()
        if self._unit.sealed:
            raise late_work(resource)
        return Lease(self._checkouts[engine.dialect], savepoints=True)

    def _leases(self, session: Any) -> List[Lease]:
        return [lease for lease in map(lease_of, common.connections_of(session))
                if lease is not None and lease.checkout in self._checkouts.values()]

    def _pending(self, session: Any) -> List[Any]:
        return [bind for bind in common.pending_binds(session)
                if _resources.get(bind.dialect, "") is not None]

    def has_changes(self, session: Any) -> bool:
        return bool(self._pending(session)) or any(one.uncommitted for one in self._leases(session))

    def _participants(self) -> Dict[Any, Any]:
        """Each session that takes part, with one of its engines."""
        found = {}
        for session in [*self.sessions, *self._earlier]:
            for engine in [one.checkout.engine for one in self._leases(session)]:
                found[session] = engine
            for bind in self._pending(session):
                found[session] = bind
        return found

    async def flush(self) -> None:
        for session, engine in self._participants().items():
            await common.run(self._unit, engine, common.prepare_session, session)

    async def release(self, kept: bool) -> None:
        unit = self._unit
        try:
            participants = self._participants()
            for session in self.sessions if not kept else ():
                if session not in participants and not session.dirty:
                    session.expire_all()  # Its commit() did not last.
            for session, engine in participants.items():
                try:
                    await common.run(unit, engine, common.end_session, unit, session, kept)
                except Exception:
                    log.exception("transaction %s: a Session could not be ended", unit.gtrid)
        finally:
            for checkout in self._checkouts.values():
                await common.run(unit, checkout.engine, checkout.release)


def _engines_of(unit: Unit) -> _Engines:
    for binding in unit.bindings:
        if isinstance(binding, _Engines):
            return binding
    engines = _Engines(unit)
    unit.bindings.append(engines)
    return engines


def _raw_connection(original: Any, engine: Any, *args: Any, **kwargs: Any) -> Any:
    connect = functools.partial(original, engine, *args, **kwargs)
    unit, resource = scope.current(), _resources.get(engine.dialect)
    if unit is None or resource is None:
        return connect()
    if unit.sealed:
        raise late_work(resource)
    return _engines_of(unit).lease(engine, resource, connect)


def _note_session(session: Any, _: Any) -> None:
    unit = scope.current()
    earlier = _earlier.setdefault(scope.caller(), weakref.WeakSet())
    if unit is None:
        earlier.add(session)
    elif not unit.sealed:
        earlier.discard(session)
        _engines_of(unit).sessions[session] = None


def _refuse_escape(connection: Any, _cursor: Any, sql: str, *_: Any) -> None:
    unit = scope.current() or threads.starter()
    if unit is None or lease_of(connection) or guard_of(connection.connection.driver_connection):
        return
    resource = _resources.get(connection.dialect, "")
    if resource and scope.current() is None:
        raise unit.refuse(f"{resource}: a thread that the transaction started is not part of it: "
                          "use a ThreadPoolExecutor, or start it inside `with assent.detached():`")
    if resource:
        raise unit.refuse(f"{resource}: this Session or Connection took its connection before the "
                          "Assent transaction began: commit or close the Session first, or "
                          "connect inside the block")
    postgresql = connection.dialect.name == "postgresql"
    if _resources and resource is not None and may_write(sql, postgresql):
        raise unit.refuse(f"a write through {connection.engine!r} would not be part of the "
                          "transaction: call assent.sqlalchemy.register(engine, resource), with "
                          "None if it is to commit independently")


@functools.cache
def _install_hooks() -> None:
    common.install_hooks()
    threads.install_hooks()
    wrap_method(Engine, "raw_connection", _raw_connection)
    event.listen(Engine, "before_cursor_execute", _refuse_escape)
    event.listen(Session, "after_transaction_create", _note_session)
    event.listen(Session, "before_attach", _note_session)
    Unit.observers.append(_engines_of)
