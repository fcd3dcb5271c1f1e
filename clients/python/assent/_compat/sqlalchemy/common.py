"""Code shared by passed connections and registered engines: the hooks on Connection, and the end of
a Session."""
import functools
import weakref
from typing import Any, Callable, List

from sqlalchemy import event, inspect, util
from sqlalchemy.engine import Connection, Engine
from sqlalchemy.engine.default import DefaultDialect
from sqlalchemy.exc import DBAPIError
from sqlalchemy.orm import Session

from ..._branch.guard import guard_of
from ..._branch.patching import wrap_method
from ..._transaction import running
from ..._transaction.unit import Unit
from ..._values import private
from .lease import lease_of, reported

# Passed Connections whose work has been kept. SQLAlchemy still takes their transaction for open.
kept_connections: "weakref.WeakSet[Any]" = weakref.WeakSet()


async def run(unit: Unit, engine: Any, function: Callable[..., Any], *args: Any) -> Any:
    """Calls SQLAlchemy's blocking API, also for an asynchronous engine."""
    if engine.dialect.is_async:
        return await util.greenlet_spawn(function, *args)
    return await unit.shared.io.shielded(unit.shared.io.outside(function, *args))


def connections_of(session: Any) -> List[Any]:
    root = session.get_transaction()
    held = root and private.ALCHEMY_CONNECTIONS.get(root) or {}
    return [entry[0] for entry in list(held.values())]


def pending_binds(session: Any) -> List[Any]:
    """The engines or connections to which a flush would write."""
    changed = [*session.new, *session.deleted, *filter(session.is_modified, session.dirty)]
    return [session.get_bind(mapper) for mapper in {inspect(one).mapper for one in changed}]


def prepare_session(session: Any) -> None:
    """The first half of commit(): the before_commit listeners and the flush."""
    root = session.get_transaction()
    if root is not None and not hasattr(root, "assent_prepared"):
        private.ALCHEMY_PREPARE.get(root)()
        root.assent_prepared = True


def end_session(unit: Unit, session: Any, kept: bool) -> None:
    """Updates the session's objects. Its leases send nothing to the database any more."""
    expire = session.expire_on_commit
    # The rows of a join can't be reloaded before the caller has committed.
    session.expire_on_commit = expire and unit.result is not None
    try:
        if kept:
            session.commit()
        else:
            session.rollback()
            session.expire_all()  # Includes changes that an earlier session.commit() accepted.
    except Exception:
        session.close()
        raise
    finally:
        session.expire_on_commit = expire


def _execute(original: Any, connection: Any, *args: Any, **kwargs: Any) -> Any:
    lease = lease_of(connection)
    if lease is None:
        return original(connection, *args, **kwargs)
    lease.checkout.enlist()
    try:
        with lease.checkout.busy, reported():
            return original(connection, *args, **kwargs)
    except Exception as error:  # The driver does not see an error in a parameter's conversion.
        guard = guard_of(lease.checkout.raw)
        if guard is not None and not lease.checkout.unit.sealed:
            guard.record(error)
        raise


def _before_statement(connection: Any, _cursor: Any, sql: str, *_: Any) -> None:
    lease = lease_of(connection)
    if lease is not None:
        lease.before_statement(sql)


def _close(original: Any, connection: Any) -> None:
    lease = lease_of(connection)
    if lease is not None and not private.ALCHEMY_AUTOCOMMITS.get(connection)():
        lease.close()  # Before the implicit rollback.
    elif lease is not None:
        lease.commit()
    elif connection in kept_connections:
        _end_leftover_transaction(connection)
    original(connection)


def _end_leftover_transaction(connection: Any) -> None:
    """If close() raised for a lost session, the commit before it would seem to have failed."""
    try:
        if connection.get_transaction() is not None:
            connection.get_transaction().close()
    except DBAPIError as error:
        if not error.connection_invalidated:
            raise


def _close_session(original: Any, session: Any) -> None:
    """close() would silently drop changes that the end of the transaction is expected to write."""
    for unit in running.units():
        for binding in unit.bindings:
            if hasattr(binding, "has_changes") and binding.has_changes(session):
                unit.refuse("a Session was closed with uncommitted changes: call commit() or "
                            "rollback() first, or close it after the transaction")
    original(session)


def _set_characteristics(original: Any, dialect: Any, connection: Any, wanted: Any) -> None:
    lease = lease_of(connection)
    if lease is None or not lease.checkout.enlisted:
        original(dialect, connection, wanted)
        if lease is not None:
            lease.checkout.characteristics.update(wanted)
    elif not dict(wanted).items() <= lease.checkout.characteristics.items():
        raise lease.checkout.unit.refuse(
            f"{lease.checkout.resource}: {dict(wanted)} can't be applied after the transaction "
            "has begun there: set it on the engine")


def _hold_session(session: Any, _: Any) -> None:
    for unit in running.units():
        for binding in unit.bindings:
            if hasattr(binding, "hold"):
                binding.hold(session)


@functools.cache
def install_hooks() -> None:
    private.require("sqlalchemy")
    wrap_method(Connection, private.ALCHEMY_EXECUTE.name, _execute)
    wrap_method(Connection, "close", _close)
    wrap_method(DefaultDialect, private.ALCHEMY_CHARACTERISTICS.name, _set_characteristics)
    wrap_method(Session, "close", _close_session)
    event.listen(Session, "after_transaction_create", _hold_session)
    event.listen(Engine, "before_cursor_execute", _before_statement)
