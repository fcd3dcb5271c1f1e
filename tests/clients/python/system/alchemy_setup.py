"""Engines and sessions for the tests of assent.sqlalchemy.session_class."""
import asyncio
import os
import unittest
from dataclasses import replace
from typing import Any, Awaitable, Callable, Dict, List, Optional, Tuple
from unittest import mock

import assent
import assent.sqlalchemy
import sqlalchemy as sa
from assent_testkit.clients import PATIENCE, async_client, blocking_client
from entries import EntriesTest, execute, require, wait_for_checkins
from outage import stopped_server
from sqlalchemy.orm import declarative_base, sessionmaker

DRIVERS = (("psycopg", "pymysql"), ("psycopg2", "mysqldb"), ("asyncpg", "aiomysql"),
           ("psycopg_async", "aiomysql"))
QUICK = replace(PATIENCE, promote=0.05)


def model(name: str) -> Any:
    return type(name, (declarative_base(),),
                {"__tablename__": "entries", "v": sa.Column(sa.String(40), primary_key=True)})


Order, Stock = model("Order"), model("Stock")


def write(session: Any, *rows: Any) -> None:
    for row in rows:
        session.add(row)
        session.flush()


def run(session: Any, table: Any, sql: str) -> Any:
    return session.execute(sa.text(sql), bind_arguments={"mapper": table})


@unittest.skipIf(sa.__version__.startswith("1."), "session_class needs SQLAlchemy 2")
class SessionsTest(EntriesTest):
    def setUp(self) -> None:
        super().setUp()
        self.nowhere = self.enterContext(stopped_server())
        self.offline = self.enterContext(assent.Client(self.nowhere, agents=self.nowhere,
                                                       patience=QUICK))

    def url(self, driver: str) -> str:
        if "mysql" in driver:
            return f"mysql+{driver}://root@127.0.0.1:{self.cluster.mariadb['port']}/bank"
        return self.cluster.postgresql.replace("://", f"+{driver}://")

    def engine(self, driver: str, create: Any = sa.create_engine, **options: Any) -> Any:
        engine = create(self.url(driver), plugins=["assent"],
                        assent_resource="bank_my" if "mysql" in driver else "bank_pg", **options)
        if create is sa.create_engine:
            self.addCleanup(engine.dispose)
            self.addCleanup(lambda: wait_for_checkins(engine.pool))
        return engine

    def sessions(self, client: Any = None, **options: Any) -> Any:
        cls = assent.sqlalchemy.session_class(client or self.client, **options)
        return sessionmaker(class_=cls,
                            binds={Order: self.engine("psycopg"), Stock: self.engine("pymysql")})

    def reject_at_commit(self) -> None:
        """Rows of PostgreSQL that differ only in case then conflict at COMMIT or PREPARE."""
        execute(self.pg, "ALTER TABLE entries ADD CONSTRAINT caseless "
                         "EXCLUDE (lower(v) WITH =) INITIALLY DEFERRED")
        self.addCleanup(execute, self.pg, "ALTER TABLE entries DROP CONSTRAINT caseless")

    def with_each_driver(self, body: Callable[[Any], None], kept: Tuple[str, str],
                         offline: bool = False, **engine_options: Any) -> None:
        """Calls body(session). For asyncio, that is the Session inside an AsyncSession."""
        for drivers in DRIVERS:
            with self.subTest(drivers):
                for connection in (self.pg, self.my):
                    execute(connection, "DELETE FROM entries")
                if drivers[1] == "aiomysql":
                    async def main(_: Any, sessions: Any) -> None:
                        async with sessions() as session:
                            await session.run_sync(body)

                    self.run_async(main, drivers, offline, **engine_options)
                else:
                    engines = [self.engine(driver, **engine_options) for driver in drivers]
                    cls = assent.sqlalchemy.session_class(self.offline if offline else self.client)
                    with cls(binds=dict(zip((Order, Stock), engines))) as session:
                        body(session)
                self.assert_kept(*kept)

    def run_async(self, main: Callable[[Any, Any], Awaitable[None]],
                  drivers: Tuple[str, str] = ("asyncpg", "aiomysql"), offline: bool = False,
                  options: Optional[Dict[str, Any]] = None, **engine_options: Any) -> None:
        """Calls main(client, sessions)."""
        async def run() -> None:
            extension = require("sqlalchemy.ext.asyncio")
            engines = [self.engine(driver, extension.create_async_engine, **engine_options)
                       for driver in drivers]
            client = (assent.AsyncClient(self.nowhere, agents=self.nowhere, patience=QUICK)
                      if offline else async_client(self.cluster))
            try:
                async with client:
                    await main(client, extension.async_sessionmaker(
                        sync_session_class=assent.sqlalchemy.session_class(client, **options or {}),
                        binds=dict(zip((Order, Stock), engines))))
                self.assertEqual([engine.pool.checkedout() for engine in engines], [0, 0])
            finally:
                for engine in engines:
                    await engine.dispose()

        asyncio.run(run())


class SafeguardsTest(SessionsTest):
    """All its clients have safeguards."""

    def setUp(self) -> None:
        self.enterContext(mock.patch.dict(os.environ, ASSENT_SAFEGUARDS="1"))
        super().setUp()
        self.client = self.enterContext(blocking_client(self.cluster))


async def post(app: Any, path: str, headers: Optional[Dict[str, str]] = None) -> int:
    """Calls an ASGI application, and returns the status that it sent."""
    sent: List[Any] = []
    requests: "asyncio.Queue[Any]" = asyncio.Queue()
    requests.put_nowait({"type": "http.request"})

    async def send(message: Any) -> None:
        sent.append(message)

    try:
        await app({"type": "http", "method": "POST", "path": path, "query_string": b"",
                   "headers": [(name.encode(), value.encode())
                               for name, value in (headers or {}).items()]}, requests.get, send)
    except Exception:
        if not sent:
            raise
    status: int = sent[0]["status"]
    return status
