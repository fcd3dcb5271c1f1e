"""A Connection or cursor that a handler keeps can't write after the end of its call."""
import asyncio
import functools
import threading
from contextlib import contextmanager
from contextvars import Context
from typing import Any, Callable, Dict, Iterator, Optional, Tuple

import assent
import assent.sqlalchemy
import sqlalchemy as sa
from alchemy_setup import SessionsTest
from assent_testkit.clients import async_client, blocking_client
from assent_testkit.timeouts import HANG_TIMEOUT
from entries import execute, require, wait_for_checkins
from kept_cursors import Execute, Post, check_aborts, check_refused
from resumed_setup import ResumedTest, call, outside_calls

BLOCKING = ("psycopg", "psycopg2", "pymysql", "mysqldb")
ASYNCIO = ("asyncpg", "psycopg_async", "aiomysql")
Service = Tuple[Post, Callable[..., Any]]  # The second runs a function outside any call.


def connection(session: Any) -> Execute:
    kept: Execute = session.connection().exec_driver_sql
    return kept


def cursor(session: Any) -> Execute:
    kept: Execute = session.connection().connection.cursor().execute
    return kept


def pooled_connection(session: Any) -> Execute:
    return functools.partial(run_on, session.connection().connection)


def driver_connection(session: Any) -> Execute:
    return functools.partial(run_on, session.connection().connection.dbapi_connection)


def run_on(kept: Any, sql: str) -> None:
    kept.cursor().execute(sql)


def handle(work: Callable[[Any], Any], session: Any) -> None:
    work(session)
    session.commit()


class KeptCursors(ResumedTest, SessionsTest):
    @contextmanager
    def blocking_service(self, driver: str) -> Iterator[Service]:
        def serve(work: Any, headers: Dict[str, str]) -> Tuple[int, Optional[str]]:
            join, status = client.join(headers), 200
            try:
                with join, cls(engine) as session:
                    handle(work, session)
            except (LookupError, assent.Error, sa.exc.DBAPIError):
                status = 500
            return status, join.reply_headers().get("assent-receipt")

        engine = self.engine(driver)
        with blocking_client(self.cluster) as client:
            cls = assent.sqlalchemy.session_class(client)
            yield (lambda tx, work: call(tx, lambda headers: outside_calls(serve, work, headers)),
                   outside_calls)

    @contextmanager
    def asyncio_service(self, driver: str) -> Iterator[Service]:
        async def serve(work: Any, headers: Dict[str, str]) -> Tuple[int, Optional[str]]:
            join, status = client.join(headers), 200
            try:
                async with join, extension.AsyncSession(engine, sync_session_class=cls) as session:
                    await session.run_sync(functools.partial(handle, work))
            except (LookupError, assent.Error, sa.exc.DBAPIError):
                status = 500
            return status, join.reply_headers().get("assent-receipt")

        def in_task(step: Any) -> Any:
            future = Context().run(asyncio.run_coroutine_threadsafe, step, loop)
            if threading.current_thread() is thread:
                return sa.util.await_only(asyncio.wrap_future(future))
            return future.result(HANG_TIMEOUT)

        def post(tx: Any, work: Any) -> int:
            def serve_in_task(headers: Dict[str, str]) -> Any:
                return in_task(serve(work, headers))

            return call(tx, serve_in_task)

        extension, loop = require("sqlalchemy.ext.asyncio"), asyncio.new_event_loop()
        thread = threading.Thread(target=loop.run_forever)
        thread.start()
        engine = self.engine(driver, extension.create_async_engine)
        client = async_client(self.cluster)
        cls = assent.sqlalchemy.session_class(client)
        try:
            yield post, lambda *arguments: in_task(sa.util.greenlet_spawn(*arguments))
            wait_for_checkins(engine.pool)
        finally:
            in_task(client.close())
            in_task(engine.dispose())
            loop.call_soon_threadsafe(loop.stop)
            thread.join()
            loop.close()

    def empty(self) -> None:
        for database in (self.pg, self.my):
            execute(database, "DELETE FROM entries")

    def service(self, driver: str) -> Any:
        return (self.blocking_service if driver in BLOCKING else self.asyncio_service)(driver)

    def test_late_write_is_refused_or_aborts(self) -> None:
        for driver in BLOCKING + ASYNCIO:
            kept = ("", "call1 call3") if "mysql" in driver else ("call1 call3", "")
            with self.subTest(driver), self.service(driver) as (post, outside):
                for keep in (connection, cursor, pooled_connection):
                    self.empty()
                    check_refused(self, post, keep, outside)
                    self.assert_kept(*kept)
                self.empty()
                check_aborts(self, post, driver_connection, outside)

    def test_unread_stream_of_a_closed_session_does_not_fail_the_call(self) -> None:
        """The rollback of the session's savepoint has removed the server's cursor."""
        def abandons(session: Any) -> None:
            results.append(session.execute(sa.text("SELECT generate_series(1, 100)"),
                                           execution_options={"yield_per": 2}))
            session.rollback()

        results: Any = []
        for driver in BLOCKING[:2]:
            with self.service(driver) as (post, _), self.client.transaction() as tx:
                self.assertEqual(post(tx, abandons), 200)
