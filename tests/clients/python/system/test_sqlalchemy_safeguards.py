"""Sessions of session_class with safeguards. The conformance suite has the basic cases."""
import asyncio
import gc
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager, suppress
from tempfile import TemporaryDirectory
from importlib import import_module
from typing import Any, AsyncIterator, Callable, Dict, Generator, Iterator, List
from unittest import mock

import assent
import sqlalchemy as sa
from alchemy_setup import Order, SafeguardsTest, SessionsTest, Stock, post, run, write
from assent.sqlalchemy import headers, session_class, transaction
from assent_testkit.wiretap import Wiretap
from entries import SESSION_ID, execute, insert, require, sample
from sqlalchemy import event, exc, orm


def add(sessions: Any, row: Any) -> None:
    with sessions.begin() as session:
        session.add(row)


def like(session: Any) -> Any:
    """A sessionmaker for the same engines."""
    return orm.sessionmaker(class_=type(session), binds=session.binds)


@contextmanager
def failing() -> Iterator[None]:
    """The body must end with fail()."""
    with suppress(ZeroDivisionError):
        yield
        raise AssertionError("the body has not failed")


def fail() -> None:
    raise ZeroDivisionError


class TransactionControl(SafeguardsTest):
    def test_commit_after_a_caught_error_raises(self) -> None:
        def body(session: Any) -> None:
            for prepare in (lambda _: None, transaction):
                write(session, Order(v="lost"))
                prepare(session)
                self.assertRaises(exc.DBAPIError, run, session, Order, "SELECT 1 / 0")
                self.assertRaisesRegex(assent.Aborted, "begin_nested", session.commit)
                session.rollback()
            write(session, Order(v="a"))
            with suppress(exc.DBAPIError), session.begin_nested():
                run(session, Order, "SELECT 1 / 0")
            session.commit()

        self.with_each_driver(body, ("a", ""), offline=True)

    def test_text_and_connections_do_not_commit(self) -> None:
        def body(session: Any) -> None:
            for table in (Order, Stock):
                for sql in ("COMMIT", "ROLLBACK", "BEGIN", "SELECT 1; commit"):
                    write(session, table(v="x"))
                    self.assertRaises(assent.InvalidArgument, run, session, table, sql)
                    self.assertRaises(assent.Aborted, session.commit)
                    session.rollback()
                write(session, table(v="x"))
                self.assertRaisesRegex(assent.Aborted, "call it on the Session",
                                       session.connection({"mapper": table}).commit)
                session.close()
                run(session, table, insert("; COMMIT"))
                session.commit()

        self.with_each_driver(body, ("; COMMIT", "; COMMIT"), offline=True)

    def test_end_on_the_driver_is_reported(self) -> None:
        def body(session: Any) -> None:
            continuations: List[Callable[[], Any]] = [
                lambda: run(session, Order, insert("y")), lambda: headers(session), lambda: None]
            for then in continuations:
                write(session, Order(v="x"))
                session.connection({"mapper": Order}).connection.rollback()
                with suppress(assent.InvalidArgument):
                    then()
                self.assertRaises(assent.AtomicityViolated, session.commit)
                session.rollback()

        self.with_each_driver(body, ("", ""))

    def test_error_after_notify_names_the_remedy(self) -> None:
        def body(session: Any) -> None:
            write(session, Order(v="x"), Stock(v="x"))
            run(session, Order, "NOTIFY jobs")
            self.assertRaisesRegex(exc.DBAPIError, "disable that trigger", session.commit)

        self.with_each_driver(body, ("", ""))


class OrdinaryTransactions(SafeguardsTest):
    def test_mariadb_gets_the_statements_of_plain_sqlalchemy(self) -> None:
        tap = self.enterContext(closing(Wiretap(self.cluster.mariadb["port"])))
        sent: List[bytes] = []

        def record(request: bytes) -> bytes:
            sent.append(request)
            return request

        def measure(session: Any) -> List[bytes]:
            for _ in range(2):  # The first round connects.
                sent.clear()
                write(session, Stock(v="a"))
                with suppress(exc.IntegrityError), session.begin_nested():
                    run(session, Stock, insert("a"))
                session.commit()
                if type(session) is not orm.Session:
                    transaction(session).on_commit(lambda: None)
                session.query(Stock).delete()
                session.commit()
                write(session, Stock(v="b"))
                session.rollback()
                session.query(Stock).all()
                session.close()
            return list(sent)

        async def measure_async(cls: Any, url: Any, options: Any) -> Any:
            extension = require("sqlalchemy.ext.asyncio")
            engine = extension.create_async_engine(url, **options)
            found = await extension.AsyncSession(engine, sync_session_class=cls).run_sync(measure)
            await engine.dispose()
            return found

        tap.edit = record
        plugin = {"plugins": ["assent"], "assent_resource": "bank_my"}
        for driver, client in (("pymysql", self.offline),
                               ("aiomysql", assent.AsyncClient(self.nowhere))):
            url, found = sa.make_url(self.url(driver)).set(port=tap.port), []
            for cls, options in ((orm.Session, {}), (session_class(client), plugin)):
                if driver == "aiomysql":
                    found.append(asyncio.run(measure_async(cls, url, options)))
                else:
                    engine = sa.create_engine(url, connect_args={"ssl_disabled": True}, **options)
                    found.append(measure(cls(engine)))
                    engine.dispose()
            self.assertIn(b"COMMIT", b"".join(found[0]))
            self.assertEqual(found[1], found[0], driver)

    def test_promotion_needs_the_declaration_or_has_to_come_first(self) -> None:
        def body(session: Any) -> None:
            for promote in (lambda: write(session, Order(v="x")), lambda: headers(session)):
                write(session, Stock(v="x"))
                self.assertRaisesRegex(assent.Aborted, "distributed=True", promote)
                self.assertRaises(exc.SQLAlchemyError, session.commit)
                session.rollback()
            headers(session)
            write(session, Stock(v="a"), Order(v="a"))
            session.commit()
            with like(session)(distributed=True) as declared, declared.begin():
                write(declared, Stock(v="b"), Order(v="b"))

        self.with_each_driver(body, ("a b", "a b"))

    def test_block_needs_no_declaration(self) -> None:
        with self.client.transaction(local_first=True), self.sessions().begin() as session:
            write(session, Stock(v="a"), Order(v="a"))
        self.assert_kept("a", "a")

    def test_caught_deadlock_prevents_the_commit(self) -> None:
        sessions, barrier = self.sessions(self.offline), threading.Barrier(2, timeout=60)
        for value in "ab":
            execute(self.my, insert(value))

        def work(values: str) -> bool:
            with suppress(assent.Aborted), sessions() as session:
                session.get(Stock, values[0], with_for_update=True)
                barrier.wait()
                with suppress(exc.OperationalError):
                    session.get(Stock, values[1], with_for_update=True)
                session.commit()
                return True
            return False

        with ThreadPoolExecutor(2) as executor:
            self.assertCountEqual(executor.map(work, ("ab", "ba")), [True, False])


class InnerSessions(SafeguardsTest):
    def test_savepoints_and_hooks(self) -> None:
        def body(session: Any) -> None:
            sessions = like(session)
            called: List[str] = []

            def step(value: str, fails: bool) -> None:
                with suppress(ZeroDivisionError), sessions.begin() as inner:
                    write(inner, Order(v=value), Stock(v=value))
                    transaction(inner).on_commit(lambda: called.append(value))
                    if fails:
                        fail()

            with session.begin():
                step("a", fails=False)
                step("x", fails=True)
                with failing(), session.begin_nested():
                    step("y", fails=False)
                    fail()
                self.assertEqual(called, [])
            with failing(), session.begin():
                step("z", fails=False)
                fail()
            self.assertEqual(called, ["a"])

        self.with_each_driver(body, ("a", "a"))

    def test_manual(self) -> None:
        names: Dict[str, Any] = {"ORDERS_URL": self.url("psycopg"), "Order": Order, "Stock": Stock,
                                 "STOCK_URL": self.url("pymysql"), "text": sa.text}
        with mock.patch("assent.Client", return_value=self.client):
            for containing in ("ORDERS_URL", "'core'", "reserve_stock", "client.run"):
                exec(sample(containing, "sqlalchemy"), names)
        for engine in ("orders", "stock"):
            names[engine].dispose()
        self.assert_kept("audit block core global local outer", "block core global inner")

    def test_readers_may_stay_open(self) -> None:
        sessions = self.sessions()
        scoped = orm.scoped_session(sessions)
        with sessions.begin() as session:
            write(session, Order(v="a"))
            with sessions() as reader:
                self.assertEqual(reader.query(Order).count(), 1)
                write(session, Order(v="b"))
            scoped.query(Order).all()
            with sessions.begin() as inner:
                sessions().query(Order).all()
                gc.collect()
                write(inner, Order(v="c"))
        scoped.add(Order(v="d"))
        scoped.commit()
        self.assert_kept("a b c d", "")

    def test_session_that_has_only_read_does_not_enclose(self) -> None:
        sessions = self.sessions()
        with sessions() as reader:
            reader.query(Order).all()
            add(sessions, Order(v="a"))
            self.assert_kept("a", "")

    def test_unsafe_use_is_refused(self) -> None:
        sessions = self.sessions()
        engine = sessions.kw["binds"][Order]
        tenant = {"schema_translate_map": {None: "other"}}

        def crossing(outer: Any) -> None:
            with failing(), sessions.begin() as inner:
                write(inner, Order(v="y"))
                write(outer, Order(v="z"))
                fail()

        def on_connection(outer: Any) -> None:
            connection = outer.connection({"bind": engine})
            with sessions() as reader:
                reader.query(Order).all()
                connection.execute(sa.text(insert("y")))

        def overlapping(_: Any) -> None:
            with sessions() as first, sessions() as second:
                first.query(Order).all()
                second.query(Order).all()
                first.close()

        def through_agent(_: Any) -> None:
            with failing(), sessions.begin() as inner:
                transaction(inner).execute("bank_my", insert("y"))
                fail()

        def calling(outer: Any) -> None:
            with failing(), outer.begin_nested():
                headers(outer)
                fail()

        def with_earlier_headers(outer: Any) -> None:
            headers(outer)
            with failing(), sessions.begin():
                fail()

        def savepoint_with_earlier_headers(outer: Any) -> None:
            headers(outer)
            with failing(), outer.begin_nested():
                fail()

        def with_listener(_: Any) -> None:
            with sessions.begin() as inner:
                event.listen(inner, "after_commit", lambda _: None)

        def in_thread(_: Any) -> None:
            def work() -> None:
                with suppress(assent.InvalidArgument):
                    add(sessions, Order(v="y"))

            thread = threading.Thread(target=work)
            thread.start()
            thread.join()

        def in_block(_: Any) -> None:
            with self.client.transaction(local_first=True):
                add(sessions, Order(v="y"))

        executor = self.enterContext(ThreadPoolExecutor(1))
        cases: Dict[Callable[[Any], Any], str] = {
            crossing: "written in between", on_connection: "written in between",
            overlapping: "reverse order", through_agent: "an agent", calling: "called service",
            with_earlier_headers: "called service", savepoint_with_earlier_headers: "called",
            with_listener: "after_commit", in_thread: "same thread", in_block: "same thread",
            lambda _: executor.submit(add, sessions, Order(v="y")).result(): "same thread",
            lambda _: write(sessions(), Order(v="y")): "still open",
            lambda _: sessions().connection({"bind": engine}, tenant): "execution options",
            lambda outer: outer.connection({"bind": engine.execution_options(**tenant)}):
                "two engines"}
        for misuse, why in cases.items():
            with self.subTest(why), self.assertRaisesRegex(assent.Error, why):
                with sessions.begin() as session:
                    write(session, Order(v="x"))
                    with suppress(assent.InvalidArgument):
                        misuse(session)
        self.assert_kept("", "")

    def test_session_without_begin_refuses_other_writers_once_it_has_changes(self) -> None:
        sessions = self.sessions()
        with sessions() as session:
            session.add(Order(v="x"))
            with sessions() as reader:
                self.assertEqual(reader.query(Order).count(), 0)
            self.assertRaisesRegex(assent.InvalidArgument, r"Session.begin\(\)", add, sessions,
                                   Stock(v="x"))
            self.assertRaises(assent.Aborted, session.commit)
        self.assert_kept("", "")

    def test_publishing_counts_as_a_write(self) -> None:
        sessions = self.sessions()
        with sessions() as session, sessions() as other:
            write(session, Order(v="x"))
            self.assertRaisesRegex(assent.InvalidArgument, r"Session.begin\(\)", run, other, Order,
                                   "SELECT assent_publish('events', 'key', '{}')")

    def test_unknown_function_does_not_bypass_a_transaction(self) -> None:
        def on_engine() -> None:
            with sessions.kw["binds"][Order].begin() as connection:
                connection.execute(sa.text(sql))

        def in_session() -> None:
            with sessions.begin() as other:
                run(other, Order, sql)

        def in_job() -> None:
            with ThreadPoolExecutor(1) as executor:
                executor.submit(in_session).result()

        sessions = self.sessions()
        for sql in ("SELECT txid_current()", f"SELECT txid_current() IN ({'1, ' * 2000}1)"):
            for outer, call in ((sessions.begin, on_engine), (sessions.begin, in_job),
                                (self.client.transaction, on_engine)):
                with self.assertRaisesRegex(assent.InvalidArgument, "if it only reads"), outer():
                    call()
                with outer(), assent.detached():
                    call()

    def test_new_connections_and_ordinary_reads_may_bypass_a_block(self) -> None:
        first = sa.select(Order.v).cte(recursive=True)
        query = sa.select(sa.func.count()).select_from(
            first.union(sa.select(first.c.v).where(first.c.v.icontains("a"))))
        for driver in ("psycopg", "psycopg2", "pymysql", "mysqldb"):
            with self.client.transaction(), self.engine(driver).connect() as connection:
                self.assertEqual(connection.scalar(query), 0)
                sa.Table("entries", sa.MetaData(), autoload_with=connection)

    def test_statement_need_not_be_a_string(self) -> None:
        with self.sessions().begin() as session:
            connection = session.connection({"mapper": Order})
            connection.exec_driver_sql(insert("a").encode())
            composed = connection.dialect.loaded_dbapi.__name__ + ".sql"
            connection.exec_driver_sql(import_module(composed).SQL(insert("b")).format())
        self.assert_kept("a b", "")

    def test_long_query_is_a_write_only_if_it_locks(self) -> None:
        sessions, query = self.sessions(), f"SELECT 1 WHERE 1 IN ({'1, ' * 2000}1)"
        with sessions() as session, sessions() as other:
            write(session, Order(v="x"))
            self.assertEqual(run(other, Order, query).scalar(), 1)
            self.assertRaises(assent.InvalidArgument, run, other, Order, f"{query} FOR UPDATE")

    def test_lost_commit_is_reported(self) -> None:
        sessions = self.sessions()
        with self.assertRaisesRegex(assent.InvalidArgument, "discarded"), sessions() as session:
            session.begin()
            add(sessions, Order(v="x"))
        with self.assertLogs("assent", "WARNING"), sessions() as session:
            session.begin()
            add(sessions, Order(v="x"))
            session.rollback()

        def reading() -> Generator[Any, None, None]:
            with sessions.begin() as session:
                yield session.query(Order).all()

        with self.assertRaisesRegex(assent.InvalidArgument, "discarded"), \
                closing(reading()) as rows:
            next(rows)
            add(sessions, Order(v="x"))
        with self.assertLogs("assent", "ERROR"):
            session = sessions()
            session.begin()
            add(sessions, Order(v="x"))
            del session
            for _ in range(2):  # The pool refers to the scope until the connection has returned.
                gc.collect()
        with sessions() as late:
            with failing(), sessions.begin():
                write(late, Order(v="x"))
                fail()
            self.assertRaisesRegex(assent.Aborted, "has ended", late.commit)
        self.assert_kept("", "")

    def test_session_that_fails_to_close_encloses_nothing(self) -> None:
        sessions = self.sessions()
        with self.assertRaises(exc.DBAPIError), sessions() as session:
            session.begin()
            self.kill_session("bank_pg", run(session, Order, SESSION_ID["bank_pg"]).scalar())
        add(sessions, Order(v="a"))
        self.assert_kept("a", "")

    def test_detached_work_stays_apart_although_it_uses_the_outer_session(self) -> None:
        sessions = self.sessions()
        with failing(), sessions.begin() as session:
            write(session, Order(v="x"))
            with assent.detached():
                add(sessions, Order(v=f"saw {session.query(Order).count()}"))
            fail()
        self.assert_kept("saw 1", "")

    def test_job_does_not_see_the_open_session_of_an_earlier_one(self) -> None:
        sessions = self.sessions()
        with ThreadPoolExecutor(1) as executor, sessions() as session:
            executor.submit(session.begin).result()
            executor.submit(add, sessions, Order(v="a")).result()
            self.assert_kept("a", "")

    def test_in_a_join(self) -> None:
        sessions = self.sessions()
        called: List[str] = []
        with sessions.begin() as caller, self.client.join(headers(caller)):
            with sessions.begin() as session:
                write(session, Order(v="a"))
                add(sessions, Order(v="b"))
                with failing(), sessions.begin() as inner:
                    write(inner, Order(v="x"), Stock(v="x"))
                    transaction(inner).on_commit(lambda: called.append("x"))
                    fail()
            with assent.detached(), sessions.kw["binds"][Order].connect() as connection:
                self.assertEqual(connection.execute(sa.select(Order)).all(), [])
        self.client.close()  # Waits for callbacks.
        self.assertEqual(called, [])
        self.assert_kept("a b", "")

    def test_tasks_and_fastapi(self) -> None:
        fastapi, blocking = require("fastapi"), self.sessions()

        async def main(_: Any, sessions: Any) -> None:
            async def add_async(value: str) -> None:
                async with sessions.begin() as session:
                    session.add(Order(v=value))

            async def add_later(committed: asyncio.Event) -> None:
                await committed.wait()
                await add_async("d")

            async def authenticate() -> AsyncIterator[None]:
                async with sessions() as session:
                    await session.get(Order, "user")
                    yield

            def begin() -> Iterator[Any]:
                with blocking.begin() as session:
                    yield session

            def undone(session: Any = fastapi.Depends(begin, scope="function")) -> None:
                session.query(Order).all()
                add(blocking, Order(v="x"))
                raise fastapi.HTTPException(409)

            app = fastapi.FastAPI()
            app.post("/undone")(undone)
            app.post("/{value}", dependencies=[fastapi.Depends(authenticate)])(add_async)
            self.assertEqual(await asyncio.gather(*[post(app, f"/{path}") for path in (
                "a", "undone", "b")]), [200, 409, 200])
            with self.assertRaisesRegex(assent.Aborted, "same thread or task"):
                async with sessions.begin():
                    await add_async("x")
                    await asyncio.gather(add_async("y"), return_exceptions=True)
            async with sessions.begin() as session:
                await add_async("c")
                self.assertIsNotNone(await session.get(Order, "c"))
                committed = asyncio.Event()
                follower = asyncio.ensure_future(add_later(committed))
            committed.set()
            await follower

        self.run_async(main)
        self.assert_kept("a b c d", "")


class SessionsOfABlock(SafeguardsTest):
    def test_open_reader_gives_way(self) -> None:
        async def main(client: Any, sessions: Any) -> None:
            async with client.transaction(), sessions() as reader, sessions() as writer:
                for value in "ab":
                    self.assertIsNone(await reader.get(Order, value))
                    writer.add(Order(v=value))
                    await writer.commit()
                self.assertIsNotNone(await reader.get(Order, "b"))

        self.run_async(main)
        self.assert_kept("a b", "")

    def test_session_with_a_lock_a_setting_or_changes_does_not(self) -> None:
        sessions = self.sessions()
        for sql in ("SELECT v FROM entries FOR SHARE", "SELECT set_config('a.b', 'c', true)",
                    "SET LOCAL a.b = 'c'", insert("a"), "SELECT 1"):
            with self.assertRaisesRegex(assent.Aborted, "two Sessions"), \
                    self.client.transaction(), sessions() as first:
                run(first, Order, sql)
                first.add_all([Order(v="pending")] * (sql == "SELECT 1"))
                self.assertRaises(assent.InvalidArgument, add, sessions, Order(v="b"))
        self.assert_kept("", "")


class PlainTransactions(SafeguardsTest):
    def test_use_without_a_hazard_is_allowed(self) -> None:
        engine, log = self.engine("psycopg"), self.engine("psycopg")
        sessions = orm.sessionmaker(engine, class_=session_class(self.offline, independent=[log]))
        with engine.connect().execution_options(isolation_level="AUTOCOMMIT") as automatic:
            automatic.execute(sa.text(insert("a")))
            with log.begin(), sessions.begin() as session, engine.connect() as reader:
                reader.execute(sa.select(Order))
                write(session, Order(v="b"))
                with log.begin() as connection:
                    connection.execute(sa.text(insert("c")))
        self.assert_kept("a b c", "")


class Hazards(SessionsTest):
    """Each function breaks a rule, with a sessionmaker for Order and Stock."""

    @staticmethod
    def second_session(sessions: Any) -> None:
        with sessions() as session:
            write(session, Order(v="x"))
            add(sessions, Stock(v="x"))

    @staticmethod
    def on_engine(sessions: Any) -> None:
        with sessions.begin(), orm.Session(sessions.kw["binds"][Order]) as plain:
            write(plain, Order(v="x"))

    @staticmethod
    def in_plain(sessions: Any) -> None:
        with sessions.kw["binds"][Order].begin(), sessions() as session:
            write(session, Stock(v="x"))

    @staticmethod
    def second_engine(sessions: Any) -> None:
        with sessions() as session:
            session.connection({"mapper": Order})
            session.connection({"bind": sessions.kw["binds"][Order].execution_options(other=1)})

    @staticmethod
    def text(sessions: Any) -> None:
        with sessions() as session:
            session.query(Order).all()
            run(session, Order, "COMMIT")

    @staticmethod
    def caught_error(sessions: Any) -> None:
        with sessions.begin() as session, suppress(exc.DBAPIError):
            run(session, Order, "SELECT 1 / 0")

    @staticmethod
    def undeclared(sessions: Any) -> None:
        with sessions() as session:
            write(session, Stock(v="x"), Order(v="x"))

    @staticmethod
    def undeclared_call(sessions: Any) -> None:
        with sessions() as session:
            write(session, Stock(v="x"))
            headers(session)

    @property
    def of_any_database(self) -> List[Callable[[Any], None]]:
        return [self.second_session, self.on_engine, self.in_plain, self.second_engine, self.text]

    def client_with(self, **options: Any) -> Any:
        with mock.patch.dict("os.environ", ASSENT_SAFEGUARDS=""):
            return self.enterContext(assent.Client(self.cluster.coordinators,
                                                   agents=self.cluster.agents, **options))

    def test_each_warns_once_without_safeguards(self) -> None:
        sessions = self.sessions(self.client_with())
        for hazard in (*self.of_any_database, self.caught_error):
            with self.subTest(hazard.__name__), self.assertLogs("assent") as logs:
                for _ in range(2):
                    hazard(sessions)
                    execute(self.my, "DELETE FROM entries")
            self.assertEqual(["ASSENT_SAFEGUARDS" in line for line in logs.output], [True])

    def test_rollback_across_a_read_of_the_headers_aborts_without_safeguards(self) -> None:
        client = self.client_with()
        sessions = self.sessions(client)
        with self.assertRaisesRegex(assent.Aborted, "undo the call"), sessions.begin() as session:
            write(session, Order(v="x"))
            with failing(), session.begin_nested():
                headers(session)
                fail()
        with self.assertRaisesRegex(assent.Aborted, "undo the call"), client.transaction():
            with sessions() as session:
                headers(session)
                write(session, Order(v="x"))
                session.rollback()
        self.assert_kept("", "")

    def test_session_that_only_provides_the_headers_may_close_without_safeguards(self) -> None:
        client = self.client_with()
        sessions = self.sessions(client)
        with client.transaction():
            with sessions() as session:
                headers(session)
            add(sessions, Order(v="x"))
        self.assert_kept("x", "")

    def test_test_mode_refuses_what_production_refuses(self) -> None:
        def error_of(hazard: Callable[[Any], None], sessions: Any) -> str:
            with self.assertRaises(assent.Error, msg=hazard.__name__) as caught:
                hazard(sessions)
            return type(caught.exception).__name__

        testing = self.client_with(safeguards=True, test_mode=True)
        production, servers = map(self.sessions, (self.client_with(safeguards=True), testing))
        directory = self.enterContext(TemporaryDirectory())
        binds = {table: sa.create_engine(f"sqlite:///{directory}/{table.__name__}")
                 for table in (Order, Stock)}
        sqlite = orm.sessionmaker(class_=session_class(testing), binds=binds)
        for table, engine in binds.items():
            self.addCleanup(engine.dispose)
            table.metadata.create_all(engine)
            with failing(), sqlite.begin():
                add(sqlite, table(v="undone"))
                fail()
            with sqlite() as session:
                self.assertEqual(session.query(table).count(), 0)
        for hazard in (*self.of_any_database, self.caught_error, self.undeclared,
                       self.undeclared_call):
            expected = error_of(hazard, production)
            self.assertEqual(error_of(hazard, servers), expected)
            if hazard in self.of_any_database:
                self.assertEqual(error_of(hazard, sqlite), expected)
        with self.assertRaisesRegex(assent.InvalidArgument, "not part of"), testing.transaction():
            with binds[Order].begin() as connection:
                connection.execute(sa.text(insert("x")))
        self.assert_kept("", "")
