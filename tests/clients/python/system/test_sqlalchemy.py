"""SQLAlchemy on both databases, with passed connections and with registered engines."""
import asyncio
import gc
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from typing import Any, Dict, Iterator, List

import assent
import assent.sqlalchemy
import sqlalchemy as sa
from assent_testkit.clients import async_client
from assent_testkit.timeouts import HANG_TIMEOUT
from entries import SESSION_ID, EntriesTest, execute, insert, require, sample, wait_for_checkins
from skew import READ, RESOURCES, SERIALIZABLE, count_claims
from sqlalchemy.ext.asyncio import AsyncSession, create_async_engine
from sqlalchemy.orm import Session, declarative_base, sessionmaker

LEVEL = sa.text("SHOW transaction_isolation")


def model(name: str) -> Any:
    return type(name, (declarative_base(),),
                {"__tablename__": "entries", "v": sa.Column(sa.String(40), primary_key=True)})


Order, Stock = model("Order"), model("Stock")


def conflict(*_: Any) -> None:
    raise assent.Aborted("conflict", retryable=True)


class WithEngines(EntriesTest):
    def url(self, driver: str) -> str:
        if "mysql" in driver:
            return f"mysql+{driver}://root@127.0.0.1:{self.cluster.mariadb['port']}/bank"
        return self.cluster.postgresql.replace("://", f"+{driver}://")

    def engine(self, driver: str, **options: Any) -> Any:
        engine = sa.create_engine(self.url(driver), future=True, **options)
        self.addCleanup(engine.dispose)
        self.addCleanup(lambda: wait_for_checkins(engine.pool))
        return engine

    @classmethod
    def tearDownClass(cls) -> None:
        # Registration lasts for the process, and would refuse the engines of other tests.
        assent.sqlalchemy._resources.clear()


class Isolation(WithEngines):
    def test_no_write_skew(self) -> None:
        engines = {resource: self.engine(driver, isolation_level="READ COMMITTED")
                   for resource, driver in zip(RESOURCES, ("psycopg2", "pymysql"))}
        for resource, engine in engines.items():
            assent.sqlalchemy.register(engine, resource)

        def query(resource: str, sql: str) -> Any:
            with Session(engines[resource]) as session:  # Its end rolls back to a savepoint.
                if sql == READ:
                    return session.query(Order).all()
                session.add(Order(v="claim"))
                session.commit()

        self.assertEqual(1, count_claims(
            self, lambda claim: self.client.run(lambda _: claim(query), **SERIALIZABLE)))

    def test_untracked_read_is_refused(self) -> None:
        engine = self.engine("psycopg2")
        assent.sqlalchemy.register(engine, "bank_pg")
        with self.assertRaisesRegex(assent.Aborted, "DO UPDATE"):
            with self.client.transaction(**SERIALIZABLE):
                with self.assertRaises(assent.InvalidArgument), engine.begin() as connection:
                    connection.execute(sa.text(f"{insert('a')} ON CONFLICT DO NOTHING"))
        self.assert_kept("", "")


class Cleanup(WithEngines):
    def test_connection_whose_cleanup_was_refused_leaves_the_pool(self) -> None:
        engine = self.engine("psycopg2", pool_size=1)
        assent.sqlalchemy.register(engine, "bank_pg")
        for failure in ("statement", "rollback"):
            with self.assertRaises((sa.exc.DBAPIError, assent.InvalidArgument)):
                with self.client.transaction() as tx, engine.connect() as connection:
                    connection.exec_driver_sql("SELECT pg_advisory_lock(7)")
                    try:
                        if failure == "statement":
                            connection.exec_driver_sql("SELECT 1 / 0")
                        tx.rollback()
                    finally:
                        connection.exec_driver_sql("SELECT pg_advisory_unlock(7)")
            with engine.connect() as connection:
                held = connection.exec_driver_sql("SELECT pg_advisory_unlock(7)").scalar()
            self.assertFalse(held, failure)


class Passed(WithEngines):
    def test_unflushed_objects_and_commit(self) -> None:
        engine = self.engine("psycopg2")
        ways: Dict[str, Any] = {
            "a": lambda session: session, "b": Session.connection,
            "c": lambda session: session.connection().connection.driver_connection}
        for value, way in ways.items():
            with Session(engine) as session:
                with self.assertRaises(ZeroDivisionError):
                    with self.client.transaction(connections={"bank_pg": way(session)}):
                        for lost in "xy":
                            session.add(Order(v=lost))
                            session.commit()
                        session.add(Order(v="z"))
                        raise ZeroDivisionError
                with self.client.transaction(connections={"bank_pg": way(session)}):
                    session.add(Order(v=value))
        self.assert_kept("a b c", "")

    def test_dropped_changes_prevent_the_commit(self) -> None:
        with Session(self.engine("psycopg2")) as session:
            for steps in (["flush", "rollback"], ["flush", "close"], ["close"]):
                with self.assertRaisesRegex(assent.Aborted, "rollback"):
                    with self.client.transaction(connections={"bank_pg": session}):
                        session.add(Order(v="a"))
                        for step in steps:
                            getattr(session, step)()
        self.assert_kept("", "")

    def test_session_that_is_bound_to_the_connection(self) -> None:
        with self.engine("psycopg2", isolation_level="SERIALIZABLE").connect() as connection:
            with self.client.transaction(connections={"bank_pg": connection}):
                self.assertEqual(connection.scalar(LEVEL), "serializable")
                session = Session(connection)
                session.add(Order(v="a"))
                del session
                gc.collect()
        self.assert_kept("a", "")

    def test_retry_keeps_the_isolation_level(self) -> None:
        levels = []

        def work(_: assent.Transaction) -> None:
            levels.append(session.scalar(LEVEL))
            if len(levels) < 3:
                conflict()

        with Session(self.engine("psycopg2")) as session:
            session.connection(execution_options={"isolation_level": "SERIALIZABLE"})
            self.client.run(work, connections={"bank_pg": session}, retry_for=HANG_TIMEOUT)
        self.assertEqual(levels, ["serializable"] * 3)

    def test_refused_session_keeps_its_work(self) -> None:
        with Session(self.engine("psycopg2")) as session:
            session.execute(sa.text(insert("a")))
            with self.assertRaisesRegex(assent.InvalidArgument, "in a transaction"):
                self.client.transaction(connections={"bank_pg": session}).begin()
            session.commit()
        self.assert_kept("a", "")

    def test_joins_on_mariadb(self) -> None:
        engine = self.engine("pymysql", pool_size=1, max_overflow=0)
        with engine.connect().execution_options(isolation_level="SERIALIZABLE") as connection:
            for value in "ab":
                with self.client.transaction() as tx:
                    with self.client.join(tx.headers(), connections={"bank_my": connection}):
                        connection.execute(sa.text(insert(value)))
                        self.assertEqual(connection.get_isolation_level(), "SERIALIZABLE")
        for value in "cd":
            with self.client.transaction() as tx, Session(engine) as session:
                with self.client.join(tx.headers(), connections={"bank_my": session}):
                    session.add(Stock(v=value))
        self.assert_kept("", "a b c d")


class Registered(WithEngines):
    def setUp(self) -> None:
        super().setUp()
        self.orders = self.engine("psycopg2")
        self.stock = self.engine("mysqldb")
        assent.sqlalchemy.register(self.orders, "bank_pg")
        assent.sqlalchemy.register(self.stock, "bank_my")
        self.sessions = sessionmaker(binds={Order: self.orders, Stock: self.stock}, future=True)
        self.session = self.enterContext(self.sessions())

    def existing_code(self) -> None:
        with self.sessions.begin() as session:
            session.add_all([Order(v="a"), Stock(v="a")])
        for cls in (Order, Stock):
            self.session.add_all([cls(v="undone"), cls(v="a")])
            self.assertRaises(sa.exc.IntegrityError, self.session.commit)
            self.session.rollback()
            self.session.add(cls(v="b"))
            with self.assertRaises(sa.exc.IntegrityError), self.session.begin_nested():
                self.session.add(cls(v="a"))
            self.session.commit()
        self.session.add_all([Order(v="c"), Stock(v="c")])

    def test_existing_code_commits_or_rolls_back_whole(self) -> None:
        with self.assertRaises(ZeroDivisionError), self.client.transaction():
            self.existing_code()
            raise ZeroDivisionError
        self.session.commit()
        self.assert_kept("", "")
        with self.assertNoLogs(level="WARNING"), self.client.transaction():
            self.existing_code()
        self.assert_kept("a b c", "a b c")

    def test_manual(self) -> None:
        exec(sample("register(orders_engine", "compatibility", "reference"),
             {"Order": Order, "Stock": Stock, "client": self.client,
              "orders_engine": self.engine("psycopg2"), "stock_engine": self.engine("pymysql")})
        self.assert_kept("sqlalchemy", "sqlalchemy")

    def test_thread_pool_takes_part(self) -> None:
        def add(value: str) -> None:
            with self.sessions.begin() as session:
                session.add(Stock(v=value))

        with ThreadPoolExecutor(3) as pool:
            with self.client.transaction():
                list(pool.map(add, "abc"))
                self.assert_kept("", "")
            pool.submit(add, "later").result()
        self.assert_kept("", "a b c later")

    def test_swallowed_flush_error_prevents_the_commit(self) -> None:
        with self.assertRaises(assent.Aborted), self.client.transaction():
            self.session.add(Stock(v="too long" * 9))
            self.assertRaises(sa.exc.DataError, self.session.flush)

    def test_joins(self) -> None:
        for value in "ab":
            with self.client.transaction() as tx:
                with self.client.join(tx.headers()):
                    self.session.add(row := Stock(v=value))
                self.assertEqual(row.v, value)
        self.assert_kept("", "a b")

    def test_isolation_level(self) -> None:
        strict = self.orders.execution_options(isolation_level="SERIALIZABLE")
        with self.client.transaction():
            for _ in range(2):
                with strict.connect() as connection:
                    self.assertEqual(connection.scalar(LEVEL), "serializable")
        with self.assertRaisesRegex(assent.InvalidArgument, "SERIALIZABLE"):
            with self.client.transaction(), self.orders.connect() as connection:
                self.assertEqual(connection.scalar(LEVEL), "read committed")
                strict.connect()

    def test_session_that_is_closed_first(self) -> None:
        with self.assertRaisesRegex(assent.Aborted, "closed with uncommitted changes"):
            with self.client.transaction(), self.sessions() as session:
                session.add(Order(v="a"))

    def test_rollback_does_not_undo_another_session_silently(self) -> None:
        with self.assertRaisesRegex(assent.Aborted, "only this session"), self.client.transaction():
            self.session.add(Order(v="a"))
            self.session.flush()
            with self.sessions.begin() as other:
                other.add(Order(v="b"))
            self.session.rollback()

    def test_object_that_was_loaded_before(self) -> None:
        self.session.add(Order(v="a"))
        self.session.commit()
        row = self.session.get(Order, "a")
        with self.assertRaisesRegex(assent.Aborted, "before the Assent transaction began"):
            with self.client.transaction():
                row.v = "b"
        self.assert_kept("a", "")

    def test_object_that_another_thread_loaded(self) -> None:
        self.session.add(Order(v="a"))
        self.session.commit()
        changes: Any = (lambda _, row: setattr(row, "v", "b"), Session.delete)
        for change in changes:
            with self.sessions() as session, ThreadPoolExecutor(1) as pool:
                row = pool.submit(session.get, Order, "a").result()
                with self.assertRaisesRegex(assent.Aborted, "before the Assent transaction began"):
                    self.client.run(lambda _: change(session, row))

    def test_no_retry_without_objects_that_were_added_before(self) -> None:
        passed = self.enterContext(Session(self.engine("psycopg2")))
        for session, connections in ((self.session, {}), (passed, {"bank_pg": passed})):
            attempts: Any = [id, conflict]
            session.add(Order(v="a"))
            with self.assertRaisesRegex(assent.Aborted, "conflict"):
                self.client.run(lambda tx: attempts.pop()(tx), connections=connections)

    def test_block_that_is_entered_in_another_thread(self) -> None:
        @contextmanager
        def dependency() -> Iterator[None]:
            with self.client.transaction():
                yield

        with self.assertRaisesRegex(assent.InvalidArgument, "where the work runs"):
            asyncio.run(asyncio.to_thread(dependency().__enter__))

    def test_driver_connection_takes_part(self) -> None:
        with self.client.transaction():
            for engine in (self.orders, self.stock):
                with engine.begin() as connection:
                    own = connection.connection.driver_connection
                    with engine.connect() as reader:  # Its rollback must not undo the row.
                        reader.scalar(sa.select(1))
                        execute(own, insert("a"))
                with closing(engine.raw_connection()) as raw:
                    execute(raw, insert("undone"))
                    raw.rollback()
                    self.assertEqual(execute(raw, "SELECT v FROM entries"), ["a"])
        self.assert_kept("a", "a")

    def test_rollback_of_a_raw_cursor_is_not_ignored(self) -> None:
        with self.assertRaisesRegex(assent.Aborted, "can't undo"), self.client.transaction():
            raw = self.orders.raw_connection()
            cursor = raw.cursor()
            raw.commit()
            cursor.execute(insert("undone"))
            raw.rollback()

    def test_other_engines(self) -> None:
        other = self.engine("psycopg2")
        for error in (assent.InvalidArgument, ZeroDivisionError):
            with self.assertRaises(error), self.client.transaction():
                with other.begin() as connection:
                    connection.execute(sa.text(insert("audit")))
                raise ZeroDivisionError
            assent.sqlalchemy.register(other, None)
        self.assert_kept("audit", "")

    def test_lost_connection_is_retried(self) -> None:
        attempts = []

        def work(tx: assent.Transaction) -> None:
            attempts.append(tx)
            with self.orders.begin() as connection:
                if len(attempts) == 1:
                    self.kill_postgresql_session(connection.scalar(sa.func.pg_backend_pid()))
                connection.execute(sa.text(insert("a")))

        self.client.run(work, retry_for=HANG_TIMEOUT)
        self.assert_kept("a", "")


class LostSessions(WithEngines, unittest.IsolatedAsyncioTestCase):
    """The database ends a session after its last statement. The pool must get it invalidated."""

    def watch(self, engine: Any) -> List[Any]:
        """The error of each invalidation. None, unless the pool has found the loss by itself."""
        errors: List[Any] = []
        sa.event.listen(engine, "invalidate", lambda _raw, _record, error: errors.append(error))
        return errors

    def lose(self, session: Any, resource: str) -> None:
        session.execute(sa.text(insert("lost")))
        self.kill_session(resource, session.scalar(sa.text(SESSION_ID[resource])))

    def test_blocking(self) -> None:
        for resource, driver in zip(RESOURCES, ("psycopg2", "pymysql")):
            engine = self.engine(driver)
            errors = self.watch(engine)
            with Session(engine) as session:
                with self.assertRaises(assent.Aborted):
                    with self.client.transaction(connections={resource: session}):
                        self.lose(session, resource)
                assent.sqlalchemy.register(engine, resource)
                with self.assertRaises(assent.Aborted), self.client.transaction():
                    self.lose(session, resource)
                session.add(Order(v="a"))
                session.commit()
            self.assertEqual(errors, [None, None], driver)
        self.assert_kept("a", "a")

    def test_a_loss_after_the_commit_does_not_fail_the_close(self) -> None:
        for resource, driver in zip(RESOURCES, ("psycopg2", "pymysql")):
            engine = self.engine(driver)
            with engine.connect() as connection:
                with self.client.transaction(connections={resource: connection}):
                    connection.execute(sa.text(insert("a")))
                    session_id = connection.scalar(sa.text(SESSION_ID[resource]))
                self.kill_session(resource, session_id)
            self.assertEqual(engine.pool.checkedout(), 0)
        self.assert_kept("a", "a")

    async def test_asyncio(self) -> None:
        client = await self.enterAsyncContext(async_client(self.cluster))
        for resource, driver in zip(RESOURCES, ("asyncpg", "aiomysql")):
            engine = create_async_engine(self.url(driver))
            self.addAsyncCleanup(engine.dispose)
            errors = self.watch(engine.sync_engine)
            assent.sqlalchemy.register(engine, resource)
            async with AsyncSession(engine) as session:
                with self.assertRaises(assent.Aborted) as raised:
                    async with client.transaction():
                        await session.run_sync(self.lose, resource)
                self.assertTrue(raised.exception.retryable, raised.exception)
                session.add(Order(v="a"))
                await session.commit()
            self.assertEqual(errors, [None], driver)
        self.assert_kept("a", "a")


class Asynchronous(WithEngines, unittest.IsolatedAsyncioTestCase):
    async def asyncSetUp(self) -> None:
        asyncio.get_running_loop().set_debug(False)
        self.client = await self.enterAsyncContext(async_client(self.cluster))

    async def exercise(self, driver: str, resource: str) -> None:
        async def add(value: str) -> None:
            async with AsyncSession(engine) as other:
                other.add(Order(v=value))
                await other.commit()

        require(driver)
        engine = create_async_engine(self.url(driver), isolation_level="SERIALIZABLE")
        self.addAsyncCleanup(engine.dispose)
        session = await self.enterAsyncContext(AsyncSession(engine))
        async with self.client.transaction(connections={resource: session}):
            connection = await session.connection()
            self.assertEqual(await connection.get_isolation_level(), "SERIALIZABLE")
            session.add(Order(v="a"))
        assent.sqlalchemy.register(engine, resource)
        with self.assertRaises(ZeroDivisionError):
            async with self.client.transaction():
                await add("undone")
                raise ZeroDivisionError
        async with self.client.transaction():
            await asyncio.gather(add("b"), add("c"))
            with self.assertRaises(sa.exc.IntegrityError):
                await add("b")
        async with self.client.transaction() as tx, self.client.join(tx.headers()):
            session.add(Order(v="d"))
        session.add(Order(v="undone"))
        await session.flush()
        await session.rollback()
        await asyncio.to_thread(wait_for_checkins, engine.sync_engine.pool)

    async def test_asyncpg(self) -> None:
        await self.exercise("asyncpg", "bank_pg")
        self.assert_kept("a b c d", "")

    @unittest.skipIf(sa.__version__.startswith("1."), "needs SQLAlchemy 2")
    async def test_psycopg(self) -> None:
        await self.exercise("psycopg", "bank_pg")
        self.assert_kept("a b c d", "")

    async def test_aiomysql(self) -> None:
        await self.exercise("aiomysql", "bank_my")
        self.assert_kept("", "a b c d")

    def registered_engine(self) -> Any:
        engine = create_async_engine(self.url("asyncpg"))
        self.addAsyncCleanup(engine.dispose)
        assent.sqlalchemy.register(engine, "bank_pg")
        return engine

    async def test_half_of_a_task_is_not_committed(self) -> None:
        async def transfer(flush: bool) -> None:
            async with AsyncSession(engine) as session:
                session.add(Order(v="debit"))
                if flush:
                    await session.flush()
                halfway.set()
                await resume.wait()
                session.add(Order(v="credit"))
                await session.commit()

        engine = self.registered_engine()
        for flush in (False, True):
            halfway, resume = asyncio.Event(), asyncio.Event()
            with self.assertRaisesRegex(assent.Aborted, "still running"):
                async with self.client.transaction():
                    task = asyncio.create_task(transfer(flush))
                    await halfway.wait()
            resume.set()
            with self.assertRaisesRegex(assent.InvalidArgument, "has ended"):
                await task
        self.assert_kept("", "")

    async def test_session_starts_while_another_closes(self) -> None:
        engine = self.registered_engine()
        async with self.client.transaction(), engine.begin() as writer, engine.connect() as reader:
            await reader.execute(LEVEL)
            await asyncio.gather(reader.rollback(), writer.execute(sa.text(insert("a"))))
        self.assert_kept("a", "")

    async def test_copy_on_the_driver_connection(self) -> None:
        engine = self.registered_engine()
        for value in ("undone", "a"):
            async with self.client.transaction() as tx:
                async with engine.begin() as connection:
                    own = (await connection.get_raw_connection()).driver_connection
                    await own.copy_records_to_table("entries", records=[(value,)])
                if value == "undone":
                    await tx.rollback()
        self.assert_kept("a", "")

    async def test_begin_in_another_task(self) -> None:
        self.registered_engine()
        with self.assertRaisesRegex(assent.InvalidArgument, "where the work runs"):
            await asyncio.shield(self.client.transaction().begin())

    async def test_blocking_engine_in_a_worker_thread(self) -> None:
        engine = self.engine("pymysql")
        assent.sqlalchemy.register(engine, "bank_my")
        with Session(engine) as session:
            async with self.client.transaction():
                await asyncio.to_thread(session.execute, sa.text(insert("a")))
                session.add(Stock(v="b"))
                self.assert_kept("", "")
        self.assert_kept("", "a b")
