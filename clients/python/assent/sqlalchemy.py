"""SQLAlchemy integration. The transaction of a Session is its database's own until it uses a second
database, and commit() then commits all of them atomically.

    orders = create_engine(ORDERS_URL, plugins=["assent"], assent_resource="orders")
    stock = create_engine(STOCK_URL, plugins=["assent"], assent_resource="stock")
    Session = sessionmaker(class_=assent.sqlalchemy.session_class(client),
                           binds={Order: orders, Reservation: stock})
    with Session(distributed=True) as session:
        session.add_all([order, reservation])
        session.commit()

session_class() supersedes register(), with which only the end of an Assent block commits.
"""
import weakref
from typing import Any, Collection, Dict, Mapping, Optional

from sqlalchemy.dialects import plugins
from sqlalchemy.engine import Engine
from sqlalchemy.orm import Session, scoped_session

from ._integrations import starlette_responses
from ._integrations.alchemy_errors import translating
from ._integrations.sqlalchemy import calling, dialect, lifecycle
from ._integrations.sqlalchemy.publishing import Outbox
from ._integrations.sqlalchemy.scope import Settings
from ._integrations.sqlalchemy.session import ScopeSession, extend
from ._transaction import callers
from ._values.message import Key
from .aio import AsyncClient
from .client import Client
from .errors import InvalidArgument

__all__ = ["declare_destinations", "headers", "publish", "register", "session_class", "transaction"]

# The engines of register(), by dialect object, which an engine shares only with its
# execution_options() copies. Test suites clear it, because no function unregisters an engine.
_resources: "weakref.WeakKeyDictionary[Any, Optional[str]]" = weakref.WeakKeyDictionary()

plugins.register("assent", dialect.__name__, dialect.Plugin.__name__)
callers.finders.append(calling.find)


def session_class(client: Any, base: Any = Session, *, independent: Collection[Any] = (),
                  early_hooks: bool = False, checkout_once: bool = False, label: str = "",
                  timeout: float = 0, isolation: Optional[str] = None) -> Any:
    """Returns a subclass of `base` whose transactions are atomic across its engines. Inside an
    Assent block or join, they become part of that transaction. With the client's safeguards, so
    they do inside `with Session.begin()` of another session. The subclass also takes the argument
    `distributed`.

    client: a Client, or an AsyncClient if the class is the sync_session_class of an AsyncSession.
    independent: engines that commit separately, or only read.
    early_hooks: inside another transaction, lets after_commit listeners run at commit(), although
        that one may still roll back. By default such a commit() is refused.
    checkout_once: lets the listeners of an engine's checkout, engine_connect and begin events run
        only in the first call that a transaction makes to this service. By default a later call is
        refused.
    label, timeout, isolation: as in Client.transaction."""
    dialect.require_version()
    if not isinstance(client, (Client, AsyncClient)):
        raise InvalidArgument(f"client is {client!r}: pass an assent.Client or AsyncClient")
    if not (isinstance(base, type) and issubclass(base, Session)) or issubclass(base, ScopeSession):
        raise InvalidArgument(f"base is {base!r}: pass a subclass of sqlalchemy.orm.Session that "
                              "does not come from session_class")
    for engine in independent:
        if not isinstance(getattr(engine, "sync_engine", engine), Engine):
            raise InvalidArgument(f"independent contains {engine!r}: pass engines")
    starlette_responses.install_hook()
    return extend(base, Settings(client, independent, early_hooks, checkout_once,
                                 dict(label=label, timeout=timeout, isolation=isolation)))


def transaction(session: Any) -> Any:
    """The Transaction or AsyncTransaction to which the session's work belongs, for named locks,
    on_commit and statements through agents. It begins the session's transaction if necessary.
    For an AsyncSession: await session.run_sync(assent.sqlalchemy.transaction)."""
    return lifecycle.handle(_scope_session(session))


def _scope_session(session: Any) -> ScopeSession:
    found = session() if isinstance(session, scoped_session) else session
    if not isinstance(found, ScopeSession):
        raise InvalidArgument(f"session is {found!r}: pass a Session of session_class. For an "
                              "AsyncSession, pass this function to its run_sync()")
    return found


def headers(session: Any) -> Dict[str, str]:
    """The headers that let another service join the session's transaction, which this promotes.
    For an AsyncSession: await session.run_sync(assent.sqlalchemy.headers)."""
    found = transaction(session)
    session = session() if isinstance(session, scoped_session) else session
    with translating([]):
        session.assent_scope.wait(found._core.promote())
    result: Dict[str, str] = found.headers()
    return result


def publish(session: Any, destination: str, payload: Any = None, *, key: Optional[Key] = None,
            content_type: Optional[str] = None, headers: Optional[Mapping[str, str]] = None,
            route: Optional[str] = None, tombstone: bool = False, bind: Any = None) -> str:
    """Like Transaction.publish, as a write of the session. Returns the message's UUID.
    For an AsyncSession: await session.run_sync(assent.sqlalchemy.publish, destination, payload).

    bind: the engine whose outbox takes the message, or a mapped class of that engine. The default
        is the session's own `bind`."""
    return Outbox(_scope_session(session), bind).publish(destination, payload, key, content_type,
                                                         headers, route, tombstone)


def declare_destinations(session: Any, *names: str, bind: Any = None) -> None:
    """For tests of code that calls the SQL routines itself: registers destinations in the outbox of
    a test database, which no agent serves, as a write of the session. It is refused outside test
    mode."""
    Outbox(_scope_session(session), bind).declare(names)


def register(engine: Any, resource: Optional[str]) -> None:
    """Superseded by session_class(). It remains supported, but receives no new features.

    Names the resource of an Engine or AsyncEngine. None: the engine commits independently, even
    inside a transaction. After the first call, a write through an engine that is not registered is
    refused inside a transaction."""
    from ._compat.sqlalchemy import registered
    registered.register(engine, resource)
