"""Sessions of assent.sqlalchemy.session_class, whose commit() is the global commit."""
import asyncio
import gc
import pickle
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager, suppress
from tempfile import TemporaryDirectory
from typing import Any, Dict, List, Tuple
from unittest import mock
from urllib.parse import urlparse

import assent
import assent.sqlalchemy
import sqlalchemy as sa
from alchemy_setup import DRIVERS, Order, SessionsTest, Stock, run, write
from assent.sqlalchemy import headers, session_class, transaction
from assent_testkit.wiretap import Wiretap, cut
from entries import SESSION_ID, execute, insert, require, sample
from sqlalchemy import event, exc, orm


def hooks_of(session: Any) -> List[str]:
    called: List[str] = []
    for name in ("after_commit", "after_rollback"):
        event.listen(session, name, lambda _, name=name: called.append(name))
    return called


class WithoutServers(SessionsTest):
    def tap(self) -> Wiretap:
        port = urlparse(self.cluster.postgresql).port
        assert port is not None
        return self.enterContext(closing(Wiretap(port)))

    def test_one_database_commits_and_rolls_back(self) -> None:
        def body(session: Any) -> None:
            called = hooks_of(session)
            for table in (Order, Stock):
                write(session, table(v="a"))
                session.commit()
                write(session, table(v="b"))
                session.rollback()
            self.assertEqual(called, ["after_commit", "after_rollback"] * 2)
            write(session, Stock(v="closed"))

        self.with_each_driver(body, ("a", "a"), offline=True)

    def test_notify_temporary_tables_streams_and_reads(self) -> None:
        def body(session: Any) -> None:
            self.assertEqual(len(list(session.scalars(
                sa.select(Order).execution_options(yield_per=1)))), 0)
            self.assertIsNone(run(session, Order, "SELECT txid_current_if_assigned()").scalar())
            for sql in ("CREATE TEMPORARY TABLE scratch (n int)", "NOTIFY jobs", insert("a")):
                run(session, Order, sql)
            session.commit()

        self.with_each_driver(body, ("a", ""), offline=True)

    def test_postgresql_gets_the_same_round_trips(self) -> None:
        tap = self.tap()

        def measure(session: Any) -> str:
            for value in "ab":  # The first round connects.
                tap.take()
                write(session, Order(v=value))
                session.commit()
                session.query(Order).delete()
                session.commit()
                session.query(Order).all()
                session.close()
            return tap.take()

        async def measure_async(cls: Any, url: Any, options: Any) -> Any:
            extension = require("sqlalchemy.ext.asyncio")
            engine = extension.create_async_engine(url, connect_args={"ssl": False}, **options)
            found = await extension.AsyncSession(engine, sync_session_class=cls).run_sync(measure)
            await engine.dispose()
            return found

        for driver in ("psycopg", "psycopg2", "asyncpg"):
            url, found = sa.make_url(self.url(driver)).set(port=tap.port), []
            client = assent.AsyncClient(self.nowhere) if driver == "asyncpg" else self.offline
            plugin = {"plugins": ["assent"], "assent_resource": "bank_pg"}
            for cls, options in ((orm.Session, {}), (session_class(client), plugin)):
                if driver == "asyncpg":
                    found.append(asyncio.run(measure_async(cls, url, options)))
                else:
                    engine = sa.create_engine(url, connect_args={"sslmode": "disable"}, **options)
                    found.append(measure(cls(engine)))
                    engine.dispose()
            self.assertIn("begin", found[0])
            self.assertEqual(found[1], found[0], driver)

    def test_pool_resets_mariadb_only_if_a_listener_has_run(self) -> None:
        tap = self.enterContext(closing(Wiretap(self.cluster.mariadb["port"])))
        engine = self.engine("pymysql", connect_args={"port": tap.port, "ssl_disabled": True})

        def last_request(value: str, session: Any) -> str:
            with session.begin():
                session.add(Stock(v=value))
            return tap.take().split()[-1]

        cls = session_class(self.offline)
        self.assertEqual(last_request("a", cls(engine)), "commit")
        with closing(engine.raw_connection()) as later:
            execute(later, insert("undone"))
        self.assertEqual(tap.take(), "insert rollback")
        hooks_of(hooked := cls(engine))
        self.assertEqual(last_request("b", hooked), "rollback")
        event.listen(engine, "reset", lambda raw, _record, _state: execute(raw, insert("undone")))
        self.assertEqual(last_request("c", cls(engine)), "rollback")
        self.assert_kept("", "a b c")

    def test_error_pickled_by_the_released_client(self) -> None:
        """A task queue may pass it between processes of different versions."""
        pickled = (b"cassent._integrations.alchemy_errors\n_also_operational\n"
                   b"(cassent\nAborted\n(Vaborted\ntRtR.")
        error = pickle.loads(pickled)
        self.assertIsInstance(error, assent.Aborted)
        self.assertIsInstance(error, exc.OperationalError)
        self.assertEqual(pickle.dumps(error, 0).split()[:2], pickled.split()[:2])

    def test_failed_promotion_keeps_nothing_even_if_caught(self) -> None:
        def body(session: Any) -> None:
            for first, second in ((Order, Stock), (Stock, Order)):
                write(session, first(v="a"))
                with self.assertRaises(assent.Unavailable) as caught:
                    run(session, second, insert("a"))
                self.assertIsInstance(pickle.loads(pickle.dumps(caught.exception)),
                                      exc.OperationalError)
                self.assertRaises(exc.OperationalError, run, session, second, insert("a"))
                self.assertRaises(assent.Aborted, session.commit)
                session.rollback()
            write(session, Stock(v="b"))
            self.assertRaises(exc.OperationalError, headers, session)
            session.rollback()
            write(session, Order(v="c"))
            session.commit()

        self.with_each_driver(body, ("c", ""), offline=True)

    def test_errors_at_commit_are_those_of_sqlalchemy(self) -> None:
        def body(session: Any) -> None:
            called = hooks_of(session)
            for with_callback in (False, True):
                write(session, Order(v="x"), Order(v="X"))
                if with_callback:
                    transaction(session).on_commit(lambda: called.append("callback"))
                self.assertRaises(exc.IntegrityError, session.commit)
                session.rollback()
            self.assertNotIn("after_commit", called)
            write(session, Order(v="lost"))
            transaction(session).on_commit(lambda: called.append("callback"))
            self.assertRaises(exc.DBAPIError, run, session, Order, "SELECT 1 / 0")
            session.commit()  # PostgreSQL rolls back, and the drivers raise nothing.
            self.assertNotIn("callback", called)
            write(session, Order(v="a"))
            session.commit()

        self.reject_at_commit()
        self.with_each_driver(body, ("a", ""), offline=True)

    def test_lost_reply_to_commit_is_the_error_of_the_driver(self) -> None:
        tap = self.tap()
        engine = self.engine("psycopg2", connect_args={"port": tap.port, "sslmode": "disable"})
        with session_class(self.offline)(engine) as session:
            write(session, Order(v="a"))
            tap.after["other"] = cut
            with self.assertRaises(exc.DBAPIError) as caught:
                session.commit()
        self.assertTrue(caught.exception.connection_invalidated)
        self.assertNotIsInstance(caught.exception, assent.Aborted)
        self.assert_kept("a", "")

    def test_timeout_and_refusal_apply_to_one_database(self) -> None:
        with self.assertRaisesRegex(assent.Aborted, "timeout"), \
                self.sessions(self.offline, timeout=0.01).begin() as session:
            run(session, Order, f"{insert('a')}; SELECT pg_sleep(0.02)")
        with self.assertRaises(assent.Aborted), self.sessions(self.offline).begin() as session:
            write(session, Stock(v="a"))
            self.assertRaises(assent.InvalidArgument, session.connection,
                              {"bind": sa.create_engine("sqlite://")})
        self.assert_kept("", "")

    def test_abandoned_session_is_rolled_back(self) -> None:
        sessions = self.sessions(self.offline)
        write(sessions(), Stock(v="abandoned"))
        gc.collect()
        with sessions.begin() as session:
            session.add(Stock(v="a"))
        self.assert_kept("", "a")

    def test_engine_is_plain_outside_these_sessions(self) -> None:
        engine = self.engine("pymysql")
        self.assertEqual(engine.url, sa.make_url(self.url("pymysql")))
        with engine.begin() as connection:
            for sql in ("CREATE TABLE migrated (n int)", "DROP TABLE migrated", insert("a")):
                connection.execute(sa.text(sql))
        self.assert_kept("", "a")

    def test_work_that_would_bypass_the_transaction_is_refused(self) -> None:
        cls, engine = session_class(self.offline), self.engine("psycopg")
        plain = sa.create_engine(self.url("psycopg"), poolclass=sa.NullPool)
        with engine.connect() as connection:
            for why, session in (
                    ("plugins=", cls(plain)), ("test_mode", cls(connection)),
                    ("twophase", cls(engine, twophase=True)),
                    ("AUTOCOMMIT", cls(engine.execution_options(isolation_level="AUTOCOMMIT")))):
                with self.assertRaisesRegex(assent.InvalidArgument, why), session:
                    session.execute(sa.text(insert("a")))
        for why, call in (
                ("get_bind", lambda: type("Routing", (cls,), {"get_bind": lambda *_: plain})),
                ("assent_resource", lambda: sa.create_engine("sqlite://", plugins=["assent"])),
                ("either", lambda: assent.sqlalchemy.register(engine, "bank_pg")),
                ("run_sync", lambda: headers(orm.Session()))):
            self.assertRaisesRegex(assent.InvalidArgument, why, call)
        with session_class(self.offline, independent=[plain])(plain) as session, session.begin():
            session.add(Order(v="b"))
        self.assert_kept("b", "")


class Promotion(SessionsTest):
    def test_both_orders(self) -> None:
        def body(session: Any) -> None:
            for value, tables in zip("ab", ((Order, Stock), (Stock, Order))):
                write(session, *[table(v="undone") for table in tables])
                session.rollback()
                write(session, *[table(v=value) for table in tables])
                tx = transaction(session)
                event.listen(session, "after_commit", lambda _: seen.append(str(tx.result.outcome)),
                             once=True)
                session.commit()
                self.assertTrue(tx.gtrid)
            write(session, Order(v="c"))
            session.commit()
            write(session, Order(v="closed"), Stock(v="closed"))

        seen: List[str] = []
        self.with_each_driver(body, ("a b c", "a b"), isolation_level="REPEATABLE READ")
        self.assertEqual(seen, [str(assent.Outcome.COMMITTED)] * 2 * len(DRIVERS))

    def test_inside_a_savepoint_that_is_rolled_back(self) -> None:
        def body(session: Any) -> None:
            for value, (first, second) in zip("ab", ((Order, Stock), (Stock, Order))):
                write(session, first(v=value))
                with suppress(ZeroDivisionError), session.begin_nested():
                    write(session, first(v="undone"), second(v="undone"))
                    raise ZeroDivisionError
                write(session, second(v=value))
                session.commit()

        self.with_each_driver(body, ("a b", "a b"))

    def test_rejected_commit_keeps_nothing(self) -> None:
        def body(session: Any) -> None:
            called = hooks_of(session)
            write(session, Stock(v="x"), Order(v="x"), Order(v="X"))
            self.assertRaises(exc.IntegrityError, session.commit)
            session.rollback()
            write(session, Stock(v="y"), Order(v="y"))
            self.assertRaises(exc.DBAPIError, run, session, Order, "SELECT 1 / 0")
            self.assertRaises(exc.DBAPIError, session.commit)
            session.rollback()
            self.assertNotIn("after_commit", called)
            write(session, Order(v="a"), Stock(v="a"))
            session.commit()

        self.reject_at_commit()
        self.with_each_driver(body, ("a", "a"))

    def test_lost_connection_keeps_nothing(self) -> None:
        def body(session: Any) -> None:
            for resource, table in (("bank_pg", Order), ("bank_my", Stock)):
                write(session, Order(v="x"), Stock(v="x"))
                self.kill_session(resource, run(session, table, SESSION_ID[resource]).scalar())
                self.assertRaises(exc.DBAPIError, session.commit)
                session.rollback()
            write(session, Order(v="a"), Stock(v="a"))
            session.commit()

        self.with_each_driver(body, ("a", "a"))

    def test_first_database_that_was_lost_or_committed_prevents_the_promotion(self) -> None:
        def body(session: Any) -> None:
            for resource, first, second in (("bank_pg", Order, Stock), ("bank_my", Stock, Order)):
                write(session, first(v="x"))
                self.kill_session(resource, run(session, first, SESSION_ID[resource]).scalar())
                self.assertRaises(exc.DBAPIError, run, session, first, "SELECT 1")
                self.assertRaises(assent.InvalidArgument, run, session, second, insert("x"))
                self.assertRaises(exc.SQLAlchemyError, session.commit)
                session.rollback()
            for sql in (insert("a"), "COMMIT"):
                run(session, Order, sql)
            self.assertRaises(assent.AtomicityViolated, run, session, Stock, insert("a"))
            self.assertRaises(assent.Aborted, session.commit)

        self.with_each_driver(body, ("a", ""))

    def test_cancelled_statement_keeps_nothing(self) -> None:
        async def main(_: Any, sessions: Any) -> None:
            async def work() -> None:
                async with sessions.begin() as session:
                    await session.run_sync(write, Order(v="x"), Stock(v="x"))
                    asyncio.get_running_loop().call_soon(task.cancel)
                    await session.run_sync(run, Order, "SELECT pg_sleep(0.1)")

            task = asyncio.ensure_future(work())
            await asyncio.wait([task])
            self.assertTrue(task.cancelled())
            async with sessions.begin() as session:
                await session.run_sync(write, Order(v="a"), Stock(v="x"))

        for drivers in DRIVERS[2:]:
            self.run_async(main, drivers)
            self.assert_kept("a", "x")
            for connection in (self.pg, self.my):
                execute(connection, "DELETE FROM entries")

    def test_beside_registered_engines(self) -> None:
        registered = sa.create_engine(self.url("psycopg"), poolclass=sa.NullPool)
        assent.sqlalchemy.register(registered, "bank_pg")
        self.addCleanup(assent.sqlalchemy._resources.clear)
        with orm.Session(registered) as other, self.sessions().begin() as session:
            other.add(Order(v="not committed"))
            session.add_all([Order(v="a"), Stock(v="a")])
        self.assert_kept("a", "a")

    def test_serializable(self) -> None:
        async def with_asyncpg(_: Any, sessions: Any) -> None:
            with self.assertRaisesRegex(assent.Error, "global isolation"):
                async with sessions.begin() as session:
                    session.add(Order(v="b"))

        with self.sessions(isolation="serializable").begin() as session:
            write(session, Order(v="a"), Stock(v="a"))
            self.assertEqual(run(session, Order, "SHOW transaction_isolation").scalar(),
                             "serializable")
        self.run_async(with_asyncpg, options={"isolation": "serializable"})
        self.assert_kept("a", "a")

    def test_session_without_a_connection(self) -> None:
        with self.sessions()() as session:
            transaction(session).execute("bank_pg", insert("a"))
            session.commit()
            with suppress(ZeroDivisionError), self.client.join(headers(session)):
                raise ZeroDivisionError
            self.assertRaises(assent.Aborted, session.commit)
            session.rollback()
            session.add(Order(v="not flushed"))
            self.assertRaisesRegex(assent.Aborted, "belongs to a Session",
                                   transaction(session).commit)
        self.assert_kept("a", "")

    def test_interleaved_sessions_with_routing_stay_apart(self) -> None:
        engines = {"pg": self.engine("psycopg"), "my": self.engine("pymysql")}

        def get_bind(session: Any, *_args: Any, **_kwargs: Any) -> Any:
            return engines[session.info["tenant"]]

        cls = session_class(self.client, type("Routing", (orm.Session,), {"get_bind": get_bind}))
        with cls() as kept, cls() as undone:
            for tenant in engines:
                for session, value in ((kept, "a"), (undone, "b")):
                    session.info["tenant"] = tenant
                    session.execute(sa.text(insert(value)))
            kept.commit()
        self.assert_kept("a", "a")

    def test_manual(self) -> None:
        names: Dict[str, Any] = {"ORDERS_URL": self.url("psycopg"), "Order": Order, "Stock": Stock,
                                 "STOCK_URL": self.url("pymysql"), "text": sa.text}
        with mock.patch("assent.Client", return_value=self.client):
            for containing in ("ORDERS_URL", "'core'", "client.run"):
                exec(sample(containing, "sqlalchemy"), names)
        for engine in ("orders", "stock"):
            names[engine].dispose()
        self.assert_kept("block core global local", "block core global")


class Blocks(SessionsTest):
    def test_one_database_needs_no_server(self) -> None:
        sessions = self.sessions(self.offline)
        for table in (Order, Stock):
            with self.offline.transaction(local_first=True), sessions() as session:
                write(session, table(v="a"))
                session.commit()
                write(session, table(v="undone"))
                session.rollback()
                with sessions() as other:
                    self.assertEqual(other.query(table).count(), 1)
                write(session, table(v="closed"))
        with self.assertRaises(assent.Aborted), self.offline.transaction(local_first=True):
            with suppress(exc.OperationalError), sessions.begin() as session:
                write(session, Order(v="b"), Stock(v="b"))
        self.assert_kept("a", "a")

    def test_commits_count_only_with_the_block(self) -> None:
        sessions = self.sessions()
        for value, local_first in zip("abcd", (True, False) * 2):
            with suppress(ZeroDivisionError), self.client.transaction(local_first=local_first):
                for row in (Order(v=value), Stock(v=value)):
                    with sessions.begin() as session:
                        session.add(row)
                if value in "cd":
                    raise ZeroDivisionError
        self.assert_kept("a b", "a b")

    def test_join_on_mariadb_with_an_isolation_level(self) -> None:
        sessions = self.sessions()
        engine = self.engine("pymysql").execution_options(isolation_level="READ COMMITTED")
        for value in "ab":
            with self.assertNoLogs("sqlalchemy", "ERROR"), sessions.begin() as session:
                with self.client.join(headers(session)), \
                        session_class(self.client)(engine) as called, called.begin():
                    called.add(Stock(v=value))
        self.assert_kept("", "a b")

    def test_refusals_prevent_the_commit(self) -> None:
        sessions = self.sessions()
        engine = sessions.kw["binds"][Order]
        tenant = engine.execution_options(schema_translate_map={None: "other"})

        earlier: Any
        later: Any

        def overlap(session: Any) -> None:
            session.query(Order).all()
            with sessions() as other:
                write(other, Order(v="b"))

        def in_thread(session: Any) -> None:
            def work() -> None:
                with suppress(assent.InvalidArgument), sessions.begin() as other:
                    other.add(Order(v="b"))

            thread = threading.Thread(target=work)
            thread.start()
            thread.join()

        def bypass(_: Any) -> None:
            with engine.begin() as connection:
                connection.execute(sa.text(insert("b")))

        def with_listener(session: Any) -> None:
            hooks_of(session)
            session.commit()

        cases: Tuple[Tuple[str, Any], ...] = (
            ("two Sessions", overlap), ("a thread", in_thread), ("not part of", bypass),
            ("after_commit", with_listener),
            ("execution options", lambda session: session.connection({"bind": tenant})),
            ("on a Connection", lambda session: session.connection({"bind": engine}).commit()),
            ("on a Connection", lambda session: session.connection({"bind": engine}).close()),
            ("before the Assent block", lambda _: earlier.query(Order).all()),
            ("still in a transaction", lambda _: later.add(Order(v="b"))))
        for why, misuse in cases:
            with self.subTest(why), sessions() as earlier, sessions() as later:
                earlier.begin()
                with self.assertRaisesRegex(assent.Aborted, why), \
                        self.client.transaction(local_first=True), sessions() as session:
                    write(session, Order(v="a"))
                    session.commit()
                    with suppress(assent.InvalidArgument):
                        misuse(session)
        self.assert_kept("", "")

    def test_early_hooks_and_executors(self) -> None:
        def work() -> List[str]:
            with sessions() as session:
                called = hooks_of(session)
                write(session, Order(v="a"))
                session.commit()
                return called

        sessions = self.sessions(early_hooks=True)
        with self.client.transaction(local_first=True) as tx, ThreadPoolExecutor(1) as executor:
            self.assertEqual(executor.submit(work).result(), ["after_commit"])
            tx.rollback()
        self.assert_kept("", "")

    def test_deadlock_on_mariadb_is_retried(self) -> None:
        sessions, barrier = self.sessions(self.offline), threading.Barrier(2, timeout=60)
        attempts: List[str] = []
        for value in "ab":
            execute(self.my, insert(value))

        def work(values: str) -> None:
            attempts.append(values)
            with sessions.begin() as session:
                for value in values:
                    session.get(Stock, value, with_for_update=True)
                    if attempts.count(values) == 1 and value == values[0]:
                        barrier.wait()
                session.add(Stock(v=values))

        def retrying(values: str) -> None:
            self.offline.run(lambda _: work(values), local_first=True)

        with ThreadPoolExecutor(2) as executor:
            list(executor.map(retrying, ("ab", "ba")))
        self.assertGreater(len(attempts), 2)
        self.assert_kept("", "a ab b ba")

    def test_concurrent_tasks(self) -> None:
        async def main(client: Any, sessions: Any) -> None:
            async def add(row: Any) -> None:
                async with sessions.begin() as session:
                    session.add(row)

            for value in "ab":
                async with client.transaction(local_first=True):
                    await asyncio.gather(add(Order(v=value)), add(Stock(v=value)))
            with self.assertRaisesRegex(assent.Aborted, "two Sessions"):
                async with client.transaction(local_first=True):
                    await asyncio.gather(add(Order(v="c")), add(Order(v="d")),
                                         return_exceptions=True)
            with self.assertRaises(assent.Aborted):
                async with client.transaction(local_first=True), sessions() as session:
                    with suppress(exc.DBAPIError):
                        await session.run_sync(run, Order, "SELECT 1 / 0")
                    with suppress(exc.DBAPIError):
                        await session.commit()

        self.run_async(main)
        self.assert_kept("a b", "a b")


class TestMode(SessionsTest):
    def setUp(self) -> None:
        super().setUp()
        with self.assertLogs("assent") as logs:
            self.testing = assent.Client(self.nowhere, test_mode=True)
        self.assertIn("not atomic", logs.output[0])

    def sqlite(self) -> Any:
        engine = sa.create_engine(f"sqlite:///{self.enterContext(TemporaryDirectory())}/test.db",
                                  plugins=["assent"], assent_resource="bank_pg")
        self.addCleanup(engine.dispose)
        Order.metadata.create_all(engine)
        return engine

    def exercise(self, sessions: Any) -> None:
        called: List[str] = []
        with sessions.begin() as session:
            transaction(session).on_commit(lambda: called.append("a"))
            passed = headers(session)
            write(session, Order(v="a"))
        with sessions() as session:
            transaction(session).on_commit(lambda: called.append("closed"))
            write(session, Order(v="closed"))
        for value, block in (("b", self.testing.join(passed)), ("c", self.testing.transaction()),
                             ("undone", self.testing.transaction())):
            with suppress(ZeroDivisionError), block:
                with sessions.begin() as session:
                    session.add(Order(v=value))
                if value == "undone":
                    raise ZeroDivisionError
        with sessions() as session:
            self.assertEqual(sorted(one.v for one in session.query(Order)), ["a", "b", "c"])
        self.assertEqual(called, ["a"])

    def test_sqlite(self) -> None:
        engine = self.sqlite()
        self.exercise(orm.sessionmaker(engine, class_=session_class(self.testing)))
        with session_class(self.offline)(engine) as session:  # It is not a fallback.
            self.assertRaises(assent.InvalidArgument, session.query(Order).all)

    def test_inside_a_transaction_that_is_rolled_back(self) -> None:
        names = {"assent": mock.Mock(Client=lambda **_: self.testing, sqlalchemy=assent.sqlalchemy),
                 "sessionmaker": orm.sessionmaker, "contextmanager": contextmanager}
        exec(sample("rolled_back", "sqlalchemy"), names)
        sqlite = self.sqlite()
        event.listen(sqlite, "begin", lambda connection: connection.exec_driver_sql("BEGIN"))
        rolled_back: Any = names["rolled_back"]
        for engine in (sqlite, self.engine("psycopg"), self.engine("pymysql")):
            with rolled_back(engine):
                self.exercise(names["Session"])
            with orm.Session(engine) as session:
                self.assertEqual(session.query(Order).count(), 0)
