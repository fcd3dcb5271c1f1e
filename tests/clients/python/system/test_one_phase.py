"""One-phase commit and enlistment at first use: on plain connections, Django and SQLAlchemy."""
import asyncio
import ctypes
import inspect
import os
import signal
import threading
from contextlib import closing, suppress
from operator import attrgetter
from typing import Any, Callable
from unittest import mock

import assent
import assent.django
import assent.sqlalchemy
import django.conf
import django.test
import psycopg2
import pymysql
import sqlalchemy as sa
import test_django
from assent_testkit.solo import AGENT, COORDINATOR
from assent_testkit.timeouts import HANG_TIMEOUT
from assent_testkit.wiretap import cut
from django.db import connections, transaction
from entries import execute, insert, require
from metered import ONE_PHASE, TWO_PHASES, VIOLATION, WRITE, MeteredTest
from sqlalchemy.ext.asyncio import create_async_engine


def libpq_exec(address: int) -> Callable[[bytes], object]:
    libpq = ctypes.CDLL(psycopg2._psycopg.__file__)  # Finds the libpq that the driver uses.
    libpq.PQexec.restype = ctypes.c_void_p
    return lambda sql: libpq.PQclear(ctypes.c_void_p(libpq.PQexec(ctypes.c_void_p(address), sql)))


def address_in(capsule: object) -> int:
    get_pointer = ctypes.PYFUNCTYPE(ctypes.c_void_p, ctypes.py_object, ctypes.c_char_p)(
        ("PyCapsule_GetPointer", ctypes.pythonapi))
    return int(get_pointer(capsule, repr(capsule).split('"')[1].encode()))


class Shared:
    """Nested, so that unittest does not run the base class."""

    class OnePhase(MeteredTest):
        work = "begin insert"

        def connect(self) -> None:
            raise NotImplementedError

        def execute(self, sql: str, resource: str = "bank_pg") -> None:
            raise NotImplementedError

        def run_work(self, work: Callable[[Any], object], **options: Any) -> None:
            self.client.run(work, **options)

        def setUp(self) -> None:
            super().setUp()
            self.connect()
            self.reach_one_phase(self.write)

        def write(self, sql: str, then: Callable[[], object] = object, **options: Any) -> None:
            def work(tx: Any) -> None:
                self.tx = tx
                self.attempts += 1
                self.execute(sql)
                then()

            self.attempts = 0
            self.run_work(work, **{"retry_for": 0, **options})

        def assert_outcome(self, name: str, kept: str) -> None:
            self.assertEqual(self.client.resolve(self.tx.gtrid).outcome.name, name)
            self.assert_kept(kept, "")

        def test_one_writer(self) -> None:
            with self.costs("Commit(WANTED)", f"{self.work} check local-commit", decisions=0):
                self.write(insert("a"))
            self.assertEqual(str(self.tx.result), "COMMITTED")
            self.assert_outcome("COMMITTED", "a")

        def test_work_that_needs_two_phases(self) -> None:
            pg = f"{self.work} prepare commit"
            with self.costs("Commit(NEVER)", pg, decisions=1):
                self.write(WRITE, assent.headers)
            with self.costs("AcquireLock Commit(NEVER) ReportFinished", pg, decisions=1):
                self.write(WRITE, lambda: self.tx.lock(self.id()))
            with self.costs("Begin Commit", pg, decisions=1):
                self.write(WRITE, one_phase=False)
            self.write(insert("a"), lambda: self.execute(insert("b"), "bank_my"))
            self.write(WRITE, client_key=self.id())
            self.assertNotIn("Commit(WANTED)", self.calls)
            self.assert_kept("a", "b")

        def test_failed_body(self) -> None:
            with self.costs("Rollback(NEVER)", f"{self.work} check rollback", decisions=0):
                self.assertRaises(ZeroDivisionError, self.write, insert("a"), lambda: 1 / 0)
            self.assert_outcome("ABORTED", "")

        def test_deferred_constraint(self) -> None:
            with self.costs("Commit(WANTED) Rollback(NEVER)",
                            f"{self.work} check local-commit rollback", decisions=0):
                with self.assertRaises(assent.Aborted) as raised:
                    self.write(f"{insert('a')}; {VIOLATION}", retry_for=HANG_TIMEOUT)
            self.assertEqual(raised.exception.sqlstate, "23505")
            self.assert_outcome("ABORTED", "")
            self.write(WRITE)

        def test_lost_reply_to_commit(self) -> None:
            self.pg_tap.after["local-commit"] = cut
            self.write(insert("a"))
            self.assertEqual(self.calls[-1], "Commit(SENT)")
            self.assert_outcome("COMMITTED", "a")

        def test_lost_commit(self) -> None:
            self.pg_tap.before["local-commit"] = cut
            with self.assertRaises(assent.Aborted) as raised:
                self.write(insert("a"))
            self.assertTrue(raised.exception.retryable)
            self.assertEqual(self.calls[-1], "Commit(SENT)")
            self.assert_outcome("ABORTED", "")

        def test_slow_leader_dies_before_the_grant(self) -> None:
            def replace_leader() -> None:
                self.servers.kill(COORDINATOR)
                self.servers.start()

            with self.assertRaises(assent.Aborted) as raised:
                self.write(insert("a"), replace_leader)
            self.assertTrue(raised.exception.retryable)
            self.assert_outcome("ABORTED", "")

        def test_slow_leader_dies_after_the_grant(self) -> None:
            self.pg_tap.before["local-commit"] = lambda: self.servers.kill(COORDINATOR)
            self.write(insert("a"))
            self.servers.start()
            self.assert_outcome("COMMITTED", "a")

        def test_slow_agent_is_down(self) -> None:
            with self.costs("Commit(WANTED) Commit(NEVER)", f"{self.work} check prepare commit",
                            decisions=1):
                self.write(insert("a"), lambda: self.servers.kill(AGENT))
            self.assert_outcome("COMMITTED", "a")

        def test_slow_lost_reply_without_a_leader_is_unknown(self) -> None:
            self.pg_tap.before["local-commit"] = lambda: self.servers.kill(COORDINATOR)
            self.pg_tap.after["local-commit"] = cut
            with self.impatient(), self.assertRaises(assent.OutcomeUnknown):
                self.write(insert("a"), retry_for=HANG_TIMEOUT)
            self.servers.start()
            self.assertRaises(assent.AlreadyCommitted, self.tx.rollback)
            self.assertEqual(self.attempts, 1)
            self.assertNotIn("NEVER", " ".join(self.calls))
            self.assert_outcome("COMMITTED", "a")


class Plain(Shared.OnePhase):
    def connect(self) -> None:
        self.own = {"bank_pg": psycopg2.connect(self.pg_url),
                    "bank_my": pymysql.connect(**self.my_options)}
        for connection in self.own.values():
            self.enterContext(closing(connection))

    def execute(self, sql: str, resource: str = "bank_pg") -> None:
        execute(self.own[resource], sql)

    def run_work(self, work: Callable[[Any], object], **options: Any) -> None:
        self.client.run(work, connections=self.own, **{"one_phase": True, **options})

    def test_it_is_off_by_default(self) -> None:
        with self.costs("Begin Commit", TWO_PHASES, decisions=1):
            self.write(WRITE, one_phase=None)

    def test_lost_mark(self) -> None:
        with self.costs("Commit(NEVER)", "begin insert mark check prepare commit", decisions=1,
                        agent_votes=1):
            self.write(insert("a"), lambda: self.execute("RESET assent.mark"))
        self.assert_outcome("COMMITTED", "a")

    def test_keyboard_interrupt_during_commit(self) -> None:
        previous = signal.signal(signal.SIGINT, signal.default_int_handler)
        self.addCleanup(signal.signal, signal.SIGINT, previous)
        main = threading.get_ident()
        self.pg_tap.after["local-commit"] = lambda: signal.pthread_kill(main, signal.SIGINT)
        self.assertRaises(KeyboardInterrupt, self.write, insert("a"))
        self.assertNotIn("NEVER", " ".join(self.calls))
        self.assertTrue(self.tx.result.committed)
        self.assert_outcome("COMMITTED", "a")

    def test_cancellation_during_commit(self) -> None:
        async def main() -> None:
            async def write(sql: str) -> None:
                async with client.transaction(connections={"bank_pg": own}) as self.tx:
                    await own.execute(sql)

            async with self.new_client(assent.AsyncClient, one_phase=True) as client:
                async with await require("psycopg").AsyncConnection.connect(self.pg_url) as own:
                    for _ in range(3):
                        await write(WRITE)
                    task = asyncio.create_task(write(insert("a")))
                    self.pg_tap.before["local-commit"] = lambda: (
                        task.get_loop().call_soon_threadsafe(task.cancel))
                    with self.costs("Commit(WANTED)", ONE_PHASE, decisions=0):
                        await asyncio.wait([task])
                    self.assertTrue(task.cancelled() and self.tx.result.committed)

        asyncio.run(main())
        self.assert_outcome("COMMITTED", "a")


class Django(Shared.OnePhase):
    def connect(self) -> None:
        if not django.conf.settings.configured:
            test_django.setUpModule()
        connections.close_all()
        self.addCleanup(connections.close_all)
        for alias, tap in (("default", self.pg_tap), ("stock", self.my_tap)):
            self.enterContext(mock.patch.dict(connections[alias].settings_dict, PORT=tap.port,
                                              ATOMIC_REQUESTS=True))
        self.enterContext(mock.patch("assent.django._transactions.client", lambda: self.client))

    def execute(self, sql: str, resource: str = "bank_pg") -> None:
        execute(connections["default" if resource == "bank_pg" else "stock"], sql)

    def run_work(self, work: Callable[[Any], object], **options: Any) -> None:
        assent.django.run(work, **options)

    def test_atomic_request_does_not_open_an_unused_database(self) -> None:
        with self.costs("Begin Commit(WANTED)", mock.ANY, decisions=0):
            self.assertEqual(django.test.Client().get("/one").status_code, 201)
        self.assertIsNone(connections["stock"].connection)
        self.assert_kept("one", "")

    def test_join_does_not_open_an_unused_database(self) -> None:
        with self.client.transaction() as tx, assent.detached(), assent.django.join(tx.headers()):
            self.execute(insert("a"))
        self.assertEqual(self.my_tap.take(), "")
        self.assert_kept("a", "")

    def test_key_is_recorded_if_no_database_is_used(self) -> None:
        for state in ("open", "closed"):
            with self.subTest(state):
                work, key = mock.Mock(return_value=None), f"{self.id()}-{state}"
                for _ in range(2):
                    with suppress(assent.AlreadyCommitted):
                        self.run_work(work, client_key=key)
                work.assert_called_once()
            connections.close_all()

    def assert_rolled_back(self, first_use: Callable[[bytes], object]) -> None:
        with self.assertRaises(ZeroDivisionError), assent.django.atomic():
            first_use(insert("a").encode())
            raise ZeroDivisionError
        self.assert_kept("", "")

    def test_first_use_through_a_method_older_than_the_hooks(self) -> None:
        database = connections["default"]
        database.close()
        inspect.unwrap(type(database).connect)(database)
        cursor = database.connection.cursor()
        self.assert_rolled_back(inspect.unwrap(type(cursor).execute).__get__(cursor))

    def connect_with(self, driver: str, pooled: Any = None) -> Any:
        """Works whichever driver this version of Django would choose."""
        module, database = require(driver), connections["default"]
        database.close()
        with mock.patch.multiple(
                database, Database=module, init_connection_state=mock.Mock(),
                get_new_connection=lambda _: pooled or module.connect(self.pg_url)):
            database.connect()
        return database.connection

    def check_handle(self, driver: str, take: Callable[[Any], Callable[[bytes], object]],
                     holder_of: Callable[[Any], Any] = lambda connection: connection) -> None:
        self.assert_rolled_back(take(holder_of(self.connect_with(driver))))
        holder = holder_of(self.connect_with(driver))
        execute(connections["default"].connection, "SELECT 1")
        self.pg_tap.take()
        with assent.django.atomic():
            self.assertEqual(self.pg_tap.take(), "id")
        self.assert_rolled_back(lambda sql: take(holder)(sql))
        stored = take(holder)
        with assent.django.atomic():
            stored(insert("a").encode())
        self.assert_kept("a", "")

    def test_first_use_through_pgconn(self) -> None:
        self.check_handle("psycopg", attrgetter("pgconn.exec_"))

    def test_first_use_through_the_pgconn_of_info(self) -> None:
        self.check_handle("psycopg", attrgetter("pgconn.exec_"), attrgetter("info"))

    def test_first_use_through_the_pgconn_of_a_transaction(self) -> None:
        self.check_handle("psycopg", attrgetter("pgconn.exec_"), require("psycopg").Transaction)

    def test_first_use_through_the_pgconn_of_a_pipeline(self) -> None:
        self.check_handle("psycopg", attrgetter("pgconn.exec_"), require("psycopg").Pipeline)

    def test_first_use_through_the_pgconn_of_a_cursor(self) -> None:
        self.check_handle("psycopg", attrgetter("_pgconn.exec_"),
                          lambda raw: connections["default"].make_cursor(raw.cursor()))

    def test_first_use_through_pgconn_ptr(self) -> None:
        self.check_handle("psycopg2", lambda connection: libpq_exec(connection.pgconn_ptr))

    def test_first_use_through_a_capsule(self) -> None:
        self.check_handle("psycopg2", lambda get: libpq_exec(address_in(get())),
                          attrgetter("get_native_connection"))

    def test_first_use_through_a_pooled_pgconn_older_than_the_hooks(self) -> None:
        psycopg = require("psycopg")
        with mock.patch.object(psycopg.Connection, "pgconn", None, create=True):
            pooled = psycopg.connect(self.pg_url)
            stored = pooled.pgconn.exec_
        self.connect_with("psycopg", pooled)
        self.assert_rolled_back(stored)

    def test_first_use_through_a_block_of_psycopg(self) -> None:
        def write(sql: bytes) -> None:
            with block():
                stored.execute(sql)

        stored = self.connect_with("psycopg")
        for block in (stored.transaction, stored.pipeline):
            self.assert_rolled_back(write)

    def test_first_use_that_fails_yields_no_handle(self) -> None:
        info = self.connect_with("psycopg").info
        failing = mock.patch("assent._drivers.base.Driver.run_paused", side_effect=RuntimeError)
        with failing, self.assertRaises(assent.Aborted), assent.django.atomic():
            for _ in range(2):
                self.assertRaises(assent.Error, lambda: info.pgconn)

    def test_mysqlclient_first_use_beneath_the_driver(self) -> None:
        database = connections["stock"]
        database.ensure_connection()
        stored, native = database.connection, require("MySQLdb")._mysql
        self.assert_rolled_back(lambda sql: native.connection.query(stored, sql))
        address = ctypes.c_void_p(address_in(stored._get_native_connection()))
        self.assert_rolled_back(lambda sql: self.assertEqual(
            ctypes.CDLL(native.__file__).mysql_query(address, sql), 0))

    def test_open_databases(self) -> None:
        def both() -> None:
            self.write(WRITE, lambda: self.execute(WRITE, "bank_my"))

        for _ in range(3):
            both()
        with self.costs("Commit(NEVER)", TWO_PHASES, TWO_PHASES, decisions=1):
            both()
        with self.costs("Commit(WANTED)", ONE_PHASE, decisions=0):
            self.write(WRITE)
        with self.costs("Commit(NEVER)", my=TWO_PHASES, decisions=1), assent.django.atomic():
            self.execute(WRITE, "bank_my")
        with self.costs("Commit(NEVER)", decisions=0), assent.django.atomic():
            with transaction.atomic(), assent.django.atomic():
                pass

    def test_savepoints_and_hooks_from_before_the_first_use(self) -> None:
        older, hook = connections["default"].connection.cursor(), mock.Mock()
        with assent.django.atomic():
            transaction.on_commit(hook, "stock")
            with suppress(ZeroDivisionError), transaction.atomic(), transaction.atomic("stock"):
                older.execute(insert("undone"))
                execute(connections["stock"].connection, insert("undone"))
                raise ZeroDivisionError
            test_django.add("a")
            hook.assert_not_called()
        hook.assert_called_once()
        self.assert_kept("a", "a")

    def test_database_that_cannot_be_opened_prevents_the_commit(self) -> None:
        with mock.patch.dict(connections["stock"].settings_dict, NAME="missing"):
            with self.assertRaises(assent.Aborted):
                self.write(insert("a"), lambda: self.assertRaises(
                    django.db.OperationalError, self.execute, WRITE, "bank_my"))
        test_django.add("later")
        self.assert_kept("later", "later")

    def test_client_without_agents_opens_every_database(self) -> None:
        self.assertNotIn("ASSENT_AGENTS", os.environ)
        self.client = self.enterContext(self.new_client(agents=None))
        with mock.patch.object(self.client._shared.agents, "first", side_effect=AssertionError):
            assent.django.atomic(test_django.add)("a")
        self.assert_kept("a", "a")


class Sqlalchemy(Shared.OnePhase):
    work = "begin savepoint insert savepoint"

    def connect(self) -> None:
        self.addCleanup(assent.sqlalchemy._resources.clear)
        urls = {"bank_pg": self.pg_url.replace("://", "+psycopg2://"),
                "bank_my": f"mysql+pymysql://root@127.0.0.1:{self.my_tap.port}/bank"}
        self.engines = {name: sa.create_engine(url, future=True) for name, url in urls.items()}
        for resource, engine in self.engines.items():
            assent.sqlalchemy.register(engine, resource)
            self.addCleanup(engine.dispose)

    def execute(self, sql: str, resource: str = "bank_pg") -> None:
        with self.engines[resource].begin() as connection:
            connection.execute(sa.text(sql))

    def test_first_use_through_a_libpq_handle(self) -> None:
        for path in ("pgconn_ptr", "driver_connection.pgconn_ptr", "dbapi_connection.pgconn_ptr"):
            with self.assertRaises(ZeroDivisionError), self.client.transaction():
                with self.engines["bank_pg"].begin() as connection:
                    libpq_exec(attrgetter(path)(connection.connection))(insert("a").encode())
                raise ZeroDivisionError
            self.assert_kept("", "")

    def test_gtrid_before_the_first_use(self) -> None:
        with self.costs("Begin AddBranch Commit", f"{self.work} prepare commit", decisions=1):
            with self.client.transaction() as tx:
                gtrid = tx.gtrid
                self.execute(WRITE)
        self.assertEqual(tx.result.gtrid, gtrid)

    def test_rollback_before_the_first_use(self) -> None:
        with self.costs("", decisions=0), self.client.transaction() as tx:
            tx.rollback()
        self.assertRaises(assent.Aborted, tx.commit)

    def test_asyncio(self) -> None:
        async def main() -> None:
            async def write() -> None:
                async with client.transaction(), engine.begin() as connection:
                    await connection.execute(sa.text(WRITE))

            engine = create_async_engine(self.pg_url.replace("://", "+asyncpg://"))
            assent.sqlalchemy.register(engine, "bank_pg")
            async with self.new_client(assent.AsyncClient) as client:
                for _ in range(3):
                    await write()
                with self.costs("Commit(WANTED)", mock.ANY, decisions=0):
                    await write()
                for at_entry in ([], ["Begin"]):  # headers() blocks the event loop only once.
                    self.calls.clear()
                    async with client.transaction(label="caller") as tx:
                        self.assertEqual(self.calls, at_entry)
                        async with client.join(tx.headers()) as joined:
                            await joined.execute("bank_my", WRITE)
            await engine.dispose()

        asyncio.run(main())
