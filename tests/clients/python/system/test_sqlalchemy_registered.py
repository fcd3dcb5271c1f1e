"""Registered engines in local-first transactions, in test mode, and under FastAPI."""
import asyncio
import sys
from contextlib import suppress
from typing import Any, AsyncIterator, List, Tuple
from unittest import mock

import assent
import assent.sqlalchemy
import sqlalchemy as sa
from alchemy_setup import QUICK, Order, Stock, post
from assent._integrations import starlette_responses
from assent_testkit.clients import async_client
from entries import execute, insert, require
from outage import stopped_server
from sqlalchemy.ext.asyncio import AsyncSession, create_async_engine
from sqlalchemy.orm import Session
from test_sqlalchemy import WithEngines


def register(engines: List[Any]) -> Any:
    """Returns the binds."""
    for engine, resource in zip(engines, ("bank_pg", "bank_my")):
        assent.sqlalchemy.register(engine, resource)
    return dict(zip((Order, Stock), engines))


class Registered(WithEngines):
    def setUp(self) -> None:
        super().setUp()
        self.nowhere = self.enterContext(stopped_server())
        self.binds = register([self.engine("psycopg2"), self.engine("pymysql")])

    def test_local_first(self) -> None:
        with assent.Client(self.nowhere, agents=self.nowhere, patience=QUICK,
                           local_first=True) as offline:
            for table in (Order, Stock):
                with Session(binds=self.binds) as session, offline.transaction():
                    session.add(table(v="a"))
            with Session(self.binds[Order]) as session, offline.transaction():
                session.execute(sa.text("NOTIFY jobs"))
            with self.assertRaises(assent.Aborted), Session(binds=self.binds) as session, \
                    offline.transaction():
                session.add_all([Order(v="undone"), Stock(v="undone")])
        for value, tables in zip("bc", ((Order, Stock), (Stock, Order))):
            with Session(binds=self.binds) as session, self.client.transaction(local_first=True):
                for table in tables:
                    session.add(table(v=value))
                    session.commit()
        self.assert_kept("a b c", "a b c")

    def test_local_first_with_asyncio(self) -> None:
        async def main() -> None:
            binds = register([create_async_engine(self.url(driver))
                              for driver in ("asyncpg", "aiomysql")])
            async with async_client(self.cluster) as client, AsyncSession(binds=binds) as session:
                for value, tables in zip("abc", ([Order], [Order, Stock], [Stock, Order])):
                    async with client.transaction(local_first=True) as tx:
                        for table in tables:
                            session.add(table(v=value))
                            await session.commit()
                    self.assertEqual(bool(tx.gtrid), len(tables) > 1)
            for engine in binds.values():
                await engine.dispose()

        asyncio.run(main())
        self.assert_kept("a b c", "b c")

    def test_test_mode(self) -> None:
        with assent.Client(self.nowhere, test_mode=True) as client:
            for value in ("a", "undone"):
                with suppress(ZeroDivisionError), Session(binds=self.binds) as session, \
                        client.transaction():
                    session.add_all([Order(v=value), Stock(v=value)])
                    session.commit()
                    if value == "undone":
                        raise ZeroDivisionError
        self.assert_kept("a", "a")

    def test_block_in_a_dependency_delays_the_response(self) -> None:
        fastapi = require("fastapi")

        def order(value: str, tasks: fastapi.BackgroundTasks) -> None:  # type: ignore
            with Session(binds=self.binds) as session:
                session.add_all([Order(v=value), Stock(v=value)])
                session.commit()
            tasks.add_task(lambda: 1 / len(value.strip("b")))  # It fails for "b".

        async def main() -> None:
            async def block() -> AsyncIterator[None]:
                async with client.transaction():
                    yield

            async def hiding() -> AsyncIterator[None]:
                with suppress(assent.Aborted):
                    async with client.transaction():
                        yield

            app = fastapi.FastAPI()
            for path, dependency in (("/{value}", block), ("/hiding/{value}", hiding)):
                app.post(path, status_code=201, dependencies=[fastapi.Depends(dependency)])(order)
            async with async_client(self.cluster) as client:
                statuses = [await post(app, path) for path in ("/a", "/x", "/b", "/hiding/x")]
            self.assertEqual(statuses, [201, 500, 500, 500])

        execute(self.pg, "ALTER TABLE entries ADD CONSTRAINT caseless "
                         "EXCLUDE (lower(v) WITH =) INITIALLY DEFERRED")
        self.addCleanup(execute, self.pg, "ALTER TABLE entries DROP CONSTRAINT caseless")
        execute(self.pg, insert("X"))
        asyncio.run(main())
        execute(self.pg, "DELETE FROM entries WHERE v = 'X'")
        self.assert_kept("a", "a")

    def exchange(self, endpoint: Any, method: str = "POST") -> Tuple[List[Any], List[Any]]:
        """Serves one request in a dependency's block. Returns the statuses and bodies that were
        sent before the end of the block, and those that were sent after it."""
        fastapi = require("fastapi")
        sent: List[Any] = []
        early: List[Any] = []

        async def send(message: Any) -> None:
            sent.append(message.get("status") or message["body"])

        async def main() -> None:
            async def block() -> AsyncIterator[None]:
                async with client.transaction():
                    yield
                    early.extend(sent)

            app = fastapi.FastAPI(dependencies=[fastapi.Depends(block)])
            app.add_api_route("/", endpoint, methods=[method])
            async with async_client(self.cluster) as client:
                with suppress(assent.Aborted):
                    await app({"type": "http", "method": method, "path": "/", "query_string": b"",
                               "headers": []}, asyncio.Event().wait, send)

        asyncio.run(main())
        return early, sent[len(early):]

    def test_only_the_end_of_a_stream_waits(self) -> None:
        def stream() -> Any:
            with Session(binds=self.binds) as session:
                session.add(Order(v="a"))
                session.flush()
                if fails:
                    session.close()  # It prevents the commit.
                session.commit()
            return require("fastapi.responses").StreamingResponse(iter([b"1", b"2"]))

        for fails, end in ((True, []), (False, [b""])):
            self.assertEqual(self.exchange(stream), ([200, b"1", b"2"], end))
            self.assert_kept("" if fails else "a", "")

    def test_get_waits_only_after_a_write(self) -> None:
        def read() -> Any:
            return session.query(Order).count()

        def add() -> Any:
            session.add(Order(v="a"))
            return 0

        def write() -> Any:
            session.execute(sa.text(insert("b")))
            session.commit()
            return 0

        response = [200, b"0"]
        with Session(self.binds[Order]) as session:
            self.assertEqual(self.exchange(read, "GET"), (response, []))
            for endpoint, method in ((read, "POST"), (add, "GET"), (write, "GET")):
                self.assertEqual(self.exchange(endpoint, method), ([], response))
        self.assert_kept("a b", "")

    def test_websocket_does_not_wait(self) -> None:
        fastapi = require("fastapi")
        sent: List[str] = []

        async def send(message: Any) -> None:
            sent.append(message["type"])

        async def receive() -> Any:
            return {"type": "websocket.connect"}

        async def main() -> None:
            async def block() -> AsyncIterator[None]:
                async with client.transaction() as tx:
                    await tx.execute("bank_pg", insert("a"))
                    yield
                    sent.append("commit")

            async def endpoint(socket: fastapi.WebSocket,  # type: ignore
                               _: None = fastapi.Depends(block)) -> None:
                await socket.accept()
                await socket.send_text("hello")
                await socket.close()

            app = fastapi.FastAPI()
            app.add_api_websocket_route("/", endpoint)
            async with async_client(self.cluster) as client:
                await app({"type": "websocket", "path": "/", "query_string": b"", "headers": []},
                          receive, send)

        asyncio.run(main())
        self.assertEqual(sent, ["websocket.accept", "websocket.send", "websocket.close", "commit"])
        self.assert_kept("a", "")

    def test_unknown_starlette_is_reported(self) -> None:
        for module in (None, object()):
            with mock.patch.dict(sys.modules, {"starlette.middleware.exceptions": module}), \
                    self.assertLogs("assent", "WARNING") as logs:
                starlette_responses.install_hook.__wrapped__()
            self.assertIn("this version of Starlette", logs.output[0])
