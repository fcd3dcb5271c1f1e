"""SQLAlchemy's Session against session_class, with a new session for each transaction."""
import asyncio
from contextlib import ExitStack, closing
from functools import partial
from typing import Any, Callable, Iterator

import assent.sqlalchemy
import sqlalchemy as sa
from assent_testkit.clients import async_client, blocking_client
from assent_testkit.cluster import shared
from comparison import BARE_XID, WORKLOADS, Comparison, Variant, repeated
from sqlalchemy import orm
from sqlalchemy.ext.asyncio import async_sessionmaker, create_async_engine

Counter: Any = type("Counter", (orm.declarative_base(),), {
    "__tablename__": "counters", "id": sa.Column(sa.Integer, primary_key=True),
    "n": sa.Column(sa.Integer)})
Work = Callable[[Any], None]


def statement(workload: str, session: Any) -> None:
    if workload == "read":
        session.get(Counter, 1)
    else:
        session.execute(sa.update(Counter).where(Counter.id == 1).values(n=Counter.n + 1))


def in_xa(work: Work, session: Any) -> None:
    """Its engine sends no COMMIT."""
    with closing(session.connection().connection.cursor()) as cursor:
        cursor.execute(f"XA START {BARE_XID}")
        work(session)
        cursor.execute(f"XA END {BARE_XID}")
        cursor.execute(f"XA COMMIT {BARE_XID} ONE PHASE")


def blocking(cls: Any, engine: Any, work: Work) -> Variant:
    sessions = orm.sessionmaker(engine, class_=cls)

    def transaction() -> None:
        with sessions.begin() as session:
            work(session)

    return repeated(transaction)


def asynchronous(loop: asyncio.AbstractEventLoop, cls: Any, engine: Any, work: Work) -> Variant:
    sessions = async_sessionmaker(engine, sync_session_class=cls)

    async def run(count: int) -> None:
        for _ in range(count):
            async with sessions.begin() as session:
                await session.run_sync(work)

    def variant(count: int) -> None:
        loop.run_until_complete(run(count))

    return variant


def compare(driver: str, create: Any, client: Any,
            variant: Callable[[Any, Any, Work], Variant]) -> Iterator[Comparison]:
    mariadb = "mysql" in driver
    url = (f"mysql+{driver}://root@127.0.0.1:{shared().mariadb['port']}/bank" if mariadb else
           shared().postgresql.replace("://", f"+{driver}://"))
    plain, bare = create(url), create(url)
    bare.dialect.do_commit = lambda _: None
    scoped = create(url, plugins=["assent"], assent_resource="bank_my" if mariadb else "bank_pg")
    for workload in WORKLOADS:
        work = partial(statement, workload)
        yield Comparison(f"SQLAlchemy, {driver}", "MariaDB" if mariadb else "PostgreSQL", workload,
                         variant(orm.Session, plain, work),
                         variant(assent.sqlalchemy.session_class(client), scoped, work),
                         variant(orm.Session, bare, partial(in_xa, work)) if mariadb else None)


def generate() -> Iterator[Comparison]:
    for driver in ("psycopg", "mysqldb", "pymysql"):
        yield from compare(driver, sa.create_engine, blocking_client(shared()), blocking)
    with closing(asyncio.new_event_loop()) as loop, ExitStack() as engines:
        def create(url: str, **options: Any) -> Any:
            engine = create_async_engine(url, **options)
            engines.callback(loop.run_until_complete, engine.dispose())
            return engine

        for driver in ("asyncpg", "aiomysql"):
            yield from compare(driver, create, async_client(shared()), partial(asynchronous, loop))
