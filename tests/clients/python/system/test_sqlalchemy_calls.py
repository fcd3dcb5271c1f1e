"""Calls to listed hosts from the sessions of session_class."""
import asyncio
import contextvars
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from typing import Any, Callable, Dict, Iterator, List

import assent
import assent.sqlalchemy
import requests
import sqlalchemy as sa
from alchemy_setup import Order, SessionsTest, Stock, post, run, write
from called_service import listing
from calls_setup import UNHANDLED, WAITING, CallsTest, Failure, failing, post_async
from entries import execute, insert, require, sample
from sqlalchemy import event, exc

KEPT_CALL = "can't undo the call"


class Sessions(CallsTest, SessionsTest):
    safeguards = False

    def setUp(self) -> None:
        super().setUp()
        self.caller = self.enterContext(listing(self.service, safeguards=self.safeguards))
        self.Session = self.sessions(self.caller)

    def commit_each(self, values: str) -> None:
        """Each call precedes the first statement of its transaction."""
        with self.Session() as session:
            for value in values:
                try:
                    self.post(value)
                    write(session, Order(v="a" if value == "x" else value))
                    session.commit()
                except exc.IntegrityError:
                    session.rollback()

    def test_call_belongs_to_the_transaction_of_the_session(self) -> None:
        with failing(self.Session.begin()):
            self.post("undone")
        with self.Session.begin():
            self.post("a")
        session = self.Session()
        for value, end in (("undone", session.rollback), ("b", session.commit)):
            session.add(Order(v=value))
            self.post(value)
            end()
        session.close()
        self.post("c")
        self.assertEqual(self.service.carried(), "a b undone undone")
        self.assert_kept("b", "a b c")

    def test_guide(self) -> None:
        exec(sample("requests.post", "sqlalchemy"), {
            "assent": assent, "requests": requests, "Session": self.Session, "Order": Order,
            "STOCK_SERVICE": self.service.url})
        self.assertEqual(self.service.carried(), "reservations/called")
        self.assert_kept("called", "reservations/called")

    def test_call_begins_the_transaction_in_a_with_statement(self) -> None:
        self.commit_each("axb")
        self.assert_kept("a b", "a b")

    def test_session_that_may_never_commit(self) -> None:
        with self.assertRaisesRegex(assent.InvalidArgument, "discarded the work of a service"):
            with self.Session() as session:
                self.post("undone")
        with failing(self.Session()):
            self.post("undone")
        session = self.Session()
        self.assertRaisesRegex(assent.InvalidArgument, "may never commit", self.post, "refused")
        run(session, Order, "SELECT 1")
        self.assertRaisesRegex(assent.InvalidArgument, "may never commit", self.post, "refused")
        requests.get(self.at("a"))
        with assent.detached():
            self.post("b")
        session.close()
        self.assertEqual(self.service.carried(), "undone undone")
        self.assert_kept("", "a b")

    def test_change_announces_a_transaction_of_another_context(self) -> None:
        execute(self.pg, insert("old"))
        changes: List[Callable[[Any, Any], Any]] = [
            lambda session, _: session.add(Order(v="undone")),
            lambda session, _: session.add_all([Order(v="undone")]),
            lambda session, row: session.delete(row)]
        for change in changes:
            other = contextvars.Context()
            with closing(other.run(self.Session)) as session:
                change(session, other.run(session.get, Order, "old"))
                self.post("undone")
                session.rollback()
        self.assert_kept("old", "")

    def test_blocking_dependencies_of_fastapi(self) -> None:
        fastapi, ended, late = require("fastapi"), threading.Event(), []
        pool = self.enterContext(ThreadPoolExecutor(1))
        changes: Dict[str, Callable[[Any, Any], Any]] = {
            "add": lambda session, _: session.add(Order(v="added")),
            "set": lambda _, user: setattr(user, "v", "renamed"),
            "declare": lambda session, _: assent.sqlalchemy.transaction(session),
            "nothing": lambda *_: None}

        def get_session() -> Iterator[Any]:
            with self.Session() as session:
                yield session

        def current_user(session: Any = fastapi.Depends(get_session)) -> Any:
            return session.get(Order, "user")

        def route(change: str, end: str, session: Any = fastapi.Depends(get_session),
                  user: Any = fastapi.Depends(current_user)) -> None:
            changes[change](session, user)
            self.post(f"{change}-{end}")
            if change == "set" and end == "rollback":
                late.append(pool.submit(self.post_after, ended, "late"))
            getattr(session, end)()

        def early(session: Any = fastapi.Depends(get_session)) -> None:
            self.assertRaisesRegex(assent.InvalidArgument, "may never commit", self.post, "refused")
            with assent.detached():
                self.post("separate")

        app = fastapi.FastAPI()
        app.post("/early")(early)
        app.post("/{change}/{end}")(route)
        execute(self.pg, insert("user"))
        paths = [f"/{change}/{end}" for end in ("rollback", "commit")
                 for change in ("declare", "add", "set")]
        statuses = [asyncio.run(post(app, path)) for path in (*paths, "/nothing/commit", "/early")]
        ended.set()
        self.assertEqual(statuses, [200] * 6 + [500, 200])
        self.assertRaisesRegex(assent.InvalidArgument, "has ended", late[0].result)
        self.assert_kept("added renamed", "add-commit declare-commit separate set-commit")

    def test_plain_connection_that_has_written_is_refused(self) -> None:
        engine = self.engine("psycopg")
        with self.assertRaisesRegex(assent.Aborted, "session_class"), engine.begin() as connection:
            self.post("before")
            connection.execute(sa.text(insert("undone")))
            requests.get(self.at("read"))
            with assent.detached():
                self.post("separate")
            self.assertRaisesRegex(assent.InvalidArgument, "session_class", self.post, "refused")
        with engine.connect().execution_options(isolation_level="AUTOCOMMIT") as connection:
            connection.execute(sa.text(insert("a")))
            self.post("a")
        self.assert_kept("a", "a before read separate")

    def test_late_job_of_to_thread_is_refused(self) -> None:
        def independent(ended: threading.Event, value: str) -> None:
            with assent.detached():
                self.post_after(ended, value)

        async def roll_back(started: bool) -> None:
            ended = threading.Event()
            with failing(self.Session.begin()):
                late, separate = (asyncio.ensure_future(asyncio.to_thread(job, ended, str(started)))
                                  for job in (self.post_after, independent))
                if started:
                    await asyncio.sleep(0)
            ended.set()
            await separate
            with self.assertRaisesRegex(assent.InvalidArgument, "has ended"):
                await late

        async def commit_in_a_job() -> None:
            with self.Session() as session:
                event.listen(session, "after_commit", lambda _: self.post("hook"))
                write(session, Order(v="a"))
                await asyncio.to_thread(session.commit)

        asyncio.run(roll_back(True))
        asyncio.run(roll_back(False))
        asyncio.run(commit_in_a_job())
        self.assertEqual(sorted(self.service.seen), [("False", ""), ("True", ""), ("hook", "")])

    def test_hooks_call_separately(self) -> None:
        with self.Session() as session:
            event.listen(session, "after_commit", lambda _: self.post("a"))
            assent.sqlalchemy.transaction(session).on_commit(lambda: self.post("b"))
            write(session, Order(v="a"))
            session.commit()
        self.assertEqual(self.service.carried(), "")
        self.assert_kept("a", "a b")

    def test_savepoint_aborts_only_if_it_spans_the_call(self) -> None:
        with self.Session.begin() as session:
            self.post("before")
            with failing(session.begin_nested()):
                write(session, Order(v="undone"))
            with session.begin_nested():
                self.post("released")
        savepoints: List[Callable[[Any], Any]] = [
            lambda session: session.begin_nested(),
            lambda session: session.connection({"mapper": Order}).begin_nested()]
        for savepoint in savepoints:
            with self.assertRaisesRegex(assent.Aborted, KEPT_CALL), self.Session.begin() as session:
                with failing(savepoint(session)):
                    self.post("inside")
        self.assert_kept("", "before released")

    def test_rollback_in_a_join_aborts_after_a_call_of_its_session(self) -> None:
        def roll_back_idle() -> None:
            with self.Session() as session:
                self.post("undone")
                session.rollback()

        def leave_with_an_exception() -> None:
            with failing(self.Session()):
                self.post("undone")

        def roll_back_after_giving_way() -> None:
            with self.Session() as reader:
                run(reader, Order, "SELECT 1")
                self.post("undone")
                with self.Session.begin() as writer:
                    write(writer, Order(v="undone"))
                reader.rollback()

        works = [lambda: self.commit_each("ax"), roll_back_idle, leave_with_an_exception]
        for work in works + [roll_back_after_giving_way] * self.safeguards:
            with self.assertRaises(assent.Aborted), self.client.transaction() as tx:
                with self.assertRaisesRegex(assent.Aborted, KEPT_CALL):
                    with self.caller.join(tx.headers()):
                        work()
        with self.client.transaction() as tx, self.caller.join(tx.headers()):
            self.commit_each("a")
            with self.Session() as session:
                write(session, Order(v="undone"))
                session.rollback()
                run(session, Order, "SELECT 1")
                self.post("b")
        self.assert_kept("a", "a b")

    def test_second_session(self) -> None:
        with suppress(assent.Error), failing(self.Session.begin()), self.Session.begin():
            self.post("undone")
        self.assertEqual(self.service.carried(), "undone" if self.safeguards else "")
        self.assert_kept("", "")

    def test_jobs_take_part_until_the_end_and_threads_are_refused(self) -> None:
        ended = threading.Event()

        async def in_worker() -> None:
            await asyncio.get_running_loop().run_in_executor(pool, self.post, "c")

        with ThreadPoolExecutor(3) as pool:
            with self.Session.begin() as session:
                write(session, Order(v="a"))
                list(pool.map(self.post, "ab"))
                late = pool.submit(self.post_after, ended, "late")
            ended.set()
            self.assertRaisesRegex(assent.InvalidArgument, "has ended", late.result)
            asyncio.run(in_worker())
        with self.assertRaisesRegex(assent.Aborted, "ThreadPoolExecutor"):
            with self.Session.begin() as session:
                write(session, Order(v="undone"))
                thread = threading.Thread(target=self.assertRaises,
                                          args=(assent.InvalidArgument, self.post, "refused"))
                thread.start()
                thread.join()
        self.assertEqual(self.service.carried(), "a b")
        self.assert_kept("a", "a b c")

    def test_promotion_by_a_job_waits_for_the_running_statement(self) -> None:
        with ThreadPoolExecutor(2) as pool, self.Session.begin() as session:
            write(session, Order(v="a"))
            job = self.during_statement(pool, lambda: self.post("a"))
            run(session, Order, WAITING)
            job.result()
        self.assert_kept("a", "a")

    def test_asyncio(self) -> None:
        async def late(ended: asyncio.Event) -> None:
            await ended.wait()
            await post_async(self.at("late"))

        async def work(sessions: Any) -> None:
            ended = asyncio.Event()
            with suppress(Failure):
                async with sessions.begin():
                    await asyncio.to_thread(self.post, "undone")
                    straggler = asyncio.ensure_future(late(ended))
                    raise Failure
            ended.set()
            with self.assertRaisesRegex(assent.InvalidArgument, "has ended"):
                await straggler
            async with sessions(distributed=True) as session:
                session.add(Stock(v="a"))
                await session.flush()
                await asyncio.gather(post_async(self.at("b")), post_async(self.at("c")),
                                     session.run_sync(write, Stock(v="d"), Order(v="a")))
                await session.commit()
                with self.assertRaisesRegex(assent.InvalidArgument, "may never commit"):
                    await post_async(self.at("refused"))
            await asyncio.ensure_future(post_async(self.at("e")))
            with self.assertRaisesRegex(assent.Aborted, "blocks the event loop"):
                async with sessions.begin():
                    self.assertRaises(assent.InvalidArgument, self.post, "refused")

        async def main() -> None:
            extension = require("sqlalchemy.ext.asyncio")
            binds = {Order: self.engine("asyncpg", extension.create_async_engine),
                     Stock: self.engine("aiomysql", extension.create_async_engine)}
            async with listing(self.service, assent.AsyncClient,
                               safeguards=self.safeguards) as client:
                await work(extension.async_sessionmaker(
                    sync_session_class=assent.sqlalchemy.session_class(client), binds=binds))
            for engine in binds.values():
                await engine.dispose()

        asyncio.run(main())
        self.assertEqual(self.service.carried(), "b c undone")
        self.assert_kept("a", "a b c d e")

    def test_test_mode(self) -> None:
        client = assent.Client(test_mode=True, safeguards=self.safeguards,
                               propagate_to=self.service.host)
        engine = sa.create_engine("sqlite://")
        self.addCleanup(engine.dispose)
        with assent.sqlalchemy.session_class(client)(engine) as session:
            with self.assertRaisesRegex(assent.Aborted, KEPT_CALL), session.begin():
                with failing(session.begin_nested()):
                    self.post("a")
        self.assertEqual(self.service.carried(), "a")


class SessionsWithSafeguards(Sessions):
    safeguards = True

    def test_savepoint_encloses_calls_without_effects(self) -> None:
        savepoints: List[Callable[[Any], Any]] = [
            lambda session: session.begin_nested(), lambda _: self.Session.begin(),
            lambda session: session.connection({"mapper": Order}).begin_nested()]
        for value, savepoint in zip("abc", savepoints):
            with self.Session.begin() as session:
                write(session, Order(v=value))
                with failing(savepoint(session)):
                    self.call_without_effects(203)
                    self.call_without_effects(409)
            with self.assertRaisesRegex(assent.Aborted, UNHANDLED), self.Session.begin() as session:
                write(session, Order(v="undone"))
                self.call_without_effects(409)
                with failing(savepoint(session)):
                    run(session, Order, "SELECT 1")
        self.assert_kept("a b c", "")

    def test_session_without_begin_does_not_enclose_a_failure(self) -> None:
        for reads in (False, True):
            with self.assertRaisesRegex(assent.Aborted, UNHANDLED), self.caller.transaction():
                with self.Session() as idle:
                    with self.Session.begin() as session:
                        write(session, Order(v="undone"))
                        self.call_without_effects(409)
                    if reads:
                        run(idle, Order, "SELECT 1")
                    idle.rollback()
        self.assert_kept("", "")

    def test_undeclared_transaction_on_mariadb_sends_nothing(self) -> None:
        with self.assertRaises(assent.Aborted), self.Session.begin() as session:
            write(session, Stock(v="undone"))
            self.assertRaisesRegex(assent.Aborted, "distributed=True", self.post, "refused")
        self.assertEqual(self.service.seen, [])
        self.assert_kept("", "")


class Registered(CallsTest):
    def test_rollback_after_a_call_aborts(self) -> None:
        engine = sa.create_engine(self.cluster.postgresql.replace("://", "+psycopg2://"),
                                  future=True)
        self.addCleanup(engine.dispose)
        self.addCleanup(assent.sqlalchemy._resources.clear)
        assent.sqlalchemy.register(engine, "bank_pg")
        with self.assertRaisesRegex(assent.Aborted, KEPT_CALL):
            with self.caller.transaction(), engine.connect() as connection:
                self.post("undone")
                connection.execute(sa.text(insert("undone")))
                connection.rollback()
        self.assert_kept("", "")
