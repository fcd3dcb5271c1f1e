"""Engines that assent.sqlalchemy.register has named. Their Sessions and Connections take part in
the block or join in which they run."""
import functools
import importlib
import weakref
from typing import Any, Dict, List, Optional

from sqlalchemy import event, util
from sqlalchemy.engine import Engine
from sqlalchemy.orm import Session
from sqlalchemy.orm.state import InstanceState

from ..._branch import scope, threads
from ..._branch.guard import guard_of, late_work
from ..._branch.patching import wrap_method
from ..._drivers.screening import may_write
from ..._integrations import starlette_responses
from ..._integrations.sqlalchemy.dialect import ScopeDialect
from ..._integrations.sqlalchemy.loan import loan_of
from ..._integrations.sqlalchemy.session import ScopeSession
from ..._transaction import running
from ..._transaction.unit import Unit
from ..._values import private
from ..._values.log import log
from ...errors import InvalidArgument
from ...sqlalchemy import _resources
from . import common
from .call_stack import ends_with_call
from .lease import Checkout, Lease, lease_of

# By task or thread: the sessions that it has used outside Assent transactions.
_earlier: "weakref.WeakKeyDictionary[object, weakref.WeakSet[Any]]" = weakref.WeakKeyDictionary()


def register(engine: Any, resource: Optional[str]) -> None:
    engine = getattr(engine, "sync_engine", engine)
    if not isinstance(engine, Engine):
        raise InvalidArgument(f"engine is {engine!r}: pass an Engine or an AsyncEngine")
    if resource is not None and not (isinstance(resource, str) and resource):
        raise InvalidArgument(f"resource is {resource!r}: pass the name from the agent's "
                              "configuration, or None")
    if resource is not None and engine.dialect.name not in ("postgresql", "mysql", "mariadb"):
        raise InvalidArgument(f"{engine!r} is not PostgreSQL, MariaDB or MySQL: register it with "
                              "None")
    if isinstance(engine.dialect, ScopeDialect):
        raise InvalidArgument(f"{engine!r} has the plugin 'assent': use either that or register()")
    _install_hooks()
    if engine.dialect.is_async:  # The import needs greenlet.
        wrap_method(importlib.import_module("sqlalchemy.ext.asyncio").AsyncConnection,
                    "get_raw_connection", _get_raw_connection)
    _resources[engine.dialect] = resource


class _Engines:
    """The sessions and pooled connections of one unit."""

    def __init__(self, unit: Unit) -> None:
        self.sessions: Dict[Any, Optional[threads.Job]] = {}  # With the last user of each.
        self._unit = unit
        self._earlier = _earlier.get(unit.owner, ())
        self._checkouts: Dict[Any, Checkout] = {}
        if any(map(self._pending, list(self._earlier))):
            unit.repeatable = False

    def lease(self, engine: Any, resource: str, connect: Any) -> Lease:
        if engine.dialect not in self._checkouts:
            with self._unit.working(), scope.detached():
                new = Checkout(self._unit, resource, engine, connect())
            new.loan = loan_of(self._unit, engine.pool, functools.partial(self._check_in, new))
            if self._unit.sealed or self._checkouts.setdefault(engine.dialect, new) is not new:
                new.release()
        if self._unit.sealed:
            raise late_work(resource)
        lease = Lease(self._checkouts[engine.dialect], savepoints=True)
        lease.checkout.leases.add(lease)
        return lease

    def _leases(self, session: Any) -> List[Lease]:
        return [lease for lease in map(lease_of, common.connections_of(session))
                if lease is not None and lease.checkout in self._checkouts.values()]

    def _pending(self, session: Any) -> List[Any]:
        if isinstance(session, ScopeSession):
            return []
        return [bind for bind in common.pending_binds(session)
                if _resources.get(bind.dialect, "") is not None]

    def has_changes(self, session: Any) -> bool:
        return bool(self._pending(session)) or any(one.uncommitted for one in self._leases(session))

    def has_only_read(self) -> bool:
        checkouts = list(self._checkouts.values())
        return (len(self._unit.own) == sum(one.enlisted for one in checkouts) and
                not any(one.writes for one in checkouts) and
                not any(map(self._pending, [*self.sessions, *self._earlier])))

    def _participants(self) -> Dict[Any, Any]:
        """Each session that takes part, with one of its engines."""
        found = {}
        for session in [*self.sessions, *self._earlier]:
            for engine in [one.checkout.engine for one in self._leases(session)]:
                found[session] = engine
            for bind in self._pending(session):
                found[session] = bind
        return found

    def _refuse_unfinished_jobs(self) -> None:
        jobs = [job for session, job in list(self.sessions.items()) if self._pending(session)]
        for checkout in list(self._checkouts.values()):
            jobs += checkout.writers.values()
        if any(job and job not in (self._unit.owner, threads.job()) and not job.done()
               for job in jobs):
            raise self._unit.refuse("a task or thread with uncommitted changes was still running: "
                                    "wait for it, or let it commit its Session first")

    async def flush(self) -> None:
        self._refuse_unfinished_jobs()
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
                if not (checkout.loan and checkout.loan.held):
                    await self._check_in(checkout, reusable=True)

    async def _check_in(self, checkout: Checkout, reusable: bool) -> None:
        checkout.invalid |= not reusable
        await common.run(self._unit, checkout.engine, checkout.release)


def _engines_of(unit: Unit) -> _Engines:
    for binding in unit.bindings:
        if isinstance(binding, _Engines):
            return binding
    engines = _Engines(unit)
    unit.bindings.append(engines)
    return engines


def _raw_connection(original: Any, engine: Any, *args: Any, **kwargs: Any) -> Any:
    connect = functools.partial(original, engine, *args, **kwargs)
    unit, resource = running.unit(), _resources.get(engine.dialect)
    if unit is None or resource is None:
        return connect()
    if unit.sealed:
        raise late_work(resource)
    return _engines_of(unit).lease(engine, resource, connect)


async def _get_raw_connection(original: Any, connection: Any) -> Any:
    pooled = await original(connection)
    if isinstance(pooled, Lease):
        await util.greenlet_spawn(pooled.expose)
    return pooled


def _note_session(session: Any, _: Any) -> None:
    if isinstance(session, ScopeSession):
        return
    unit = running.unit()
    earlier = _earlier.setdefault(scope.caller(), weakref.WeakSet())
    if unit is None:
        earlier.add(session)
    elif not unit.sealed:
        earlier.discard(session)
        _engines_of(unit).sessions[session] = threads.job()


def _note_change(original: Any, target: Any, /, *args: Any, **kwargs: Any) -> Any:
    """Finds a session that another task or thread has begun. No event reports these changes."""
    if running.units():
        session = target if isinstance(target, Session) else target.session
        if session is not None:
            _note_session(session, None)
    return original(target, *args, **kwargs)


def _observe(unit: Unit) -> None:
    if not unit.scoped:
        return  # It belongs to a Session of session_class.
    if any(_resources.values()) and ends_with_call():
        raise InvalidArgument(
            "registered engines would not take part in a transaction that begins in another task "
            "or thread than its work: begin it where the work runs, without wait_for or "
            "to_thread. In FastAPI, begin it in the path operation function")
    _engines_of(unit)


def _refuse_escape(connection: Any, _cursor: Any, sql: str, *_: Any) -> None:
    unit = running.unit() or running.starter()
    if unit is None or lease_of(connection) or guard_of(connection.connection.driver_connection):
        return
    if isinstance(connection.dialect, ScopeDialect):
        return  # It makes its own check.
    resource = _resources.get(connection.dialect, "")
    if resource and running.unit() is None:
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
    starlette_responses.install_hook()
    wrap_method(Engine, "raw_connection", _raw_connection)
    wrap_method(InstanceState, private.ALCHEMY_MODIFIED.name, _note_change)
    wrap_method(Session, "delete", _note_change)
    event.listen(Engine, "before_cursor_execute", _refuse_escape)
    event.listen(Session, "after_transaction_create", _note_session)
    event.listen(Session, "before_attach", _note_session)
    Unit.observers.append(_observe)
    Unit.enlisters.append(lambda: any(_resources.values()))
