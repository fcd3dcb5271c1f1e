"""A called service that finishes its own branches, and the short path of promoted transactions."""
import asyncio
import itertools
import threading
from contextlib import ExitStack, closing, contextmanager
from dataclasses import replace
from typing import Any, Callable, Dict, Iterator, List
from unittest import mock, skipIf

import assent
import assent.asgi
import assent.django
import assent.sqlalchemy
import assent.wsgi
import django.conf
import django.test
import psycopg2.pool
import pymysql
import sqlalchemy as sa
import test_django
from alchemy_setup import post
from assent._integrations.sqlalchemy.loan import PoolLoan
from assent_testkit.clients import PATIENCE
from assent_testkit.databases.log_receiver import synchronous_receiver
from assent_testkit.timeouts import HANG_TIMEOUT
from assent_testkit.waiting import wait_until
from django.db import InterfaceError, close_old_connections, connections
from django.db.utils import load_backend
from entries import SESSION_ID, execute, insert, require
from metered import TWO_PHASES, WRITE, MeteredTest
from sqlalchemy.orm import Session

PG, MY = RESOURCES = "bank_pg", "bank_my"
ALIASES = {PG: "default", MY: "stock"}
JOIN = "Begin StartJoin AddBranch FinishJoin AwaitJoin Commit ReportFinished"
SAVEPOINTS = "begin savepoint insert savepoint prepare commit"
PROMOTED = "begin insert other"
Headers = Dict[str, str]
_labels = map(str, itertools.count())  # A new label prevents a Begin ahead.


class Shared:
    class Service(MeteredTest):
        """`client` is the service's. It serves all requests in one thread."""

        join_trips = {PG: TWO_PHASES, MY: TWO_PHASES}

        def setUp(self) -> None:
            super().setUp()
            self.enterContext(mock.patch.multiple("assent._transaction.finished_join", _WAIT=10,
                                                  _WAIT_WITH_POOL=10, _CALL_TIMEOUT=HANG_TIMEOUT))
            self.caller = self.client
            self.client = self.enterContext(self.new_client(patience=replace(PATIENCE, hold=60)))
            self.holder = self.client
            self.addCleanup(self.settle)

        def serve(self, headers: Headers, resource: str, sql: str) -> None:
            raise NotImplementedError

        def settle(self) -> None:
            wait_until("no session is held", lambda: not self.holder._shared.holding._slots)

        def begin(self) -> Any:
            return self.caller.transaction(label=next(_labels)).begin()

        def call(self, resource: str, sql: str = WRITE) -> Any:
            """Returns the caller's open transaction."""
            with assent.detached():
                tx = self.begin()
            with assent.detached():
                self.serve(tx.headers(), resource, sql)
            return tx

        def commit(self, resource: str, sql: str = WRITE) -> None:
            self.assertTrue(self.call(resource, sql).commit().applied)
            self.settle()

        def logins(self) -> int:
            return self.pg_tap.connections + self.my_tap.connections

        def test_steady_state(self) -> None:
            for resource in RESOURCES:
                with self.subTest(resource):
                    for _ in range(2):
                        self.commit(resource)
                    logins = self.logins()
                    trips: Any = {resource[-2:]: self.join_trips[resource]}
                    with self.costs(JOIN, **trips, decisions=1):
                        self.commit(resource)
                    self.assertEqual(self.logins(), logins)

        def test_worker_serves_other_callers_before_the_decision(self) -> None:
            logins: List[int] = []
            for kept, undone in (("a", "b"), ("c", "d")):
                for resource in RESOURCES:
                    first = self.call(resource, insert(undone))
                    self.call(resource, insert(kept)).commit()
                    observer = self.pg if resource == PG else self.my
                    self.assertIn(kept, execute(observer, "SELECT v FROM entries"))
                    wait_until("only the first session is held",
                               lambda: len(self.holder._shared.holding._slots) == 1)
                    first.rollback()
                    self.settle()
                logins.append(self.logins())
            self.assertEqual(logins[0], logins[1])
            self.assert_kept("a c", "a c")

        def test_agent_finishes_for_a_slow_caller(self) -> None:
            shared = self.holder._shared
            for resource in RESOURCES:
                with mock.patch.object(shared, "patience", replace(PATIENCE, hold=0.001)):
                    tx = self.call(resource, insert("a"))
                self.settle()
                self.assertTrue(tx.commit().applied)
                self.commit(resource, insert("b"))
            self.assert_kept("a b", "a b")

    class Django(Service):
        engines = ""

        def setUp(self) -> None:
            super().setUp()
            if not django.conf.settings.configured:
                test_django.setUpModule()
            for module in ("_transactions", "_config"):
                self.enterContext(mock.patch(f"assent.django.{module}.client", lambda: self.client))
            for alias in ALIASES.values():
                self.addCleanup(connections.__setitem__, alias, connections[alias])
                self.configure(alias)

        def configure(self, alias: str, **changes: Any) -> Any:
            vendor = "mysql" if alias == "stock" else "postgresql"
            tap = self.my_tap if alias == "stock" else self.pg_tap
            entry = {**connections[alias].settings_dict, "CONN_MAX_AGE": None, "PORT": tap.port,
                     **changes}
            backend = load_backend(f"{self.engines}.{vendor}")
            database = connections[alias] = backend.DatabaseWrapper(entry, alias)
            self.addCleanup(lambda: database.close())
            return database

        def serve(self, headers: Headers, resource: str, sql: str) -> None:
            with assent.django.join(headers):
                self.rows = execute(connections[ALIASES[resource]], sql)
            close_old_connections()

        def is_open(self, session: int) -> bool:
            return session in execute(self.my, "SELECT id FROM information_schema.processlist")

        def mariadb_session(self) -> int:
            self.commit(MY, SESSION_ID[MY])
            return int(self.rows[0])

        def test_middleware(self) -> None:
            for value in "abc":
                logins = self.logins()
                with self.caller.transaction() as tx, assent.detached():
                    response = django.test.Client().get(
                        f"/{value}", HTTP_ASSENT_TRANSACTION=tx.headers()[assent.HEADER])
                self.assertEqual(response.status_code, 201)
                self.settle()
            self.assertEqual(self.logins(), logins)
            self.assert_kept("a b c", "a b c")

        def test_steady_state_with_a_synchronous_standby(self) -> None:
            with synchronous_receiver(self.cluster.postgresql):
                self.reach_own_votes(lambda: self.commit(PG), JOIN)
                with self.costs(JOIN, self.join_trips[PG], decisions=1):
                    self.commit(PG)

        def test_thread_keeps_its_postgresql_session(self) -> None:
            database = connections["default"]
            execute(database, "SET application_name = 'tenant'")
            tx = self.call(PG, insert("a"))
            self.assertEqual(execute(database, "SHOW application_name"), ["tenant"])
            execute(database, insert("b"))
            tx.rollback()
            self.assert_kept("b", "")

        def test_held_connection_is_unreachable(self) -> None:
            with connections["stock"].cursor() as cursor:
                tx = self.call(MY, insert("a"))
                self.assertRaises(InterfaceError, cursor.execute, insert("late"))
            execute(connections["stock"], insert("b"))
            tx.commit()
            self.assert_kept("", "a b")

        def test_conn_max_age_and_close_apply_to_spare_connections(self) -> None:
            session = self.mariadb_session()
            self.assertEqual(self.mariadb_session(), session)
            connections["stock"].close()
            wait_until("the spare is closed", lambda: not self.is_open(session))
            self.configure("stock", CONN_MAX_AGE=0)
            session = self.mariadb_session()
            wait_until("the old connection is closed", lambda: not self.is_open(session))

        @skipIf(django.VERSION < (4, 1), "health checks need Django 4.1")
        def test_health_check_replaces_a_lost_spare(self) -> None:
            self.configure("stock", CONN_HEALTH_CHECKS=True)
            session = self.mariadb_session()
            self.kill_session(MY, session)
            wait_until("the session has ended", lambda: not self.is_open(session))
            self.assertNotEqual(self.mariadb_session(), session)

        @skipIf(django.VERSION < (5, 1), "the pool needs Django 5.1")
        def test_pool(self) -> None:
            self.enterContext(mock.patch("assent._integrations.django.loans._POOL_WAIT", 60))
            database = self.configure("default", CONN_MAX_AGE=0,
                                      OPTIONS={"pool": {"min_size": 1, "max_size": 1}})
            self.addCleanup(database.close_pool)
            self.commit(PG, insert("a"))
            with self.costs(JOIN, mock.ANY, decisions=1):
                self.commit(PG, insert("b"))
            with mock.patch("assent._integrations.django.loans._POOL_WAIT", 0.001):
                tx = self.call(PG, insert("c"))
                database.ensure_connection()  # The pool is now exhausted.
                with self.assertLogs("assent", "WARNING"):
                    self.assertTrue(tx.commit().applied)
                    self.settle()
            database.close()
            self.assertEqual(self.logins(), 1)
            self.assert_kept("a b c", "")

    class Alchemy(Service):
        def urls(self, postgresql: str, mariadb: str) -> Dict[str, str]:
            return {PG: self.pg_url.replace("://", f"+{postgresql}://"),
                    MY: f"mysql+{mariadb}://root@127.0.0.1:{self.my_tap.port}/bank"}

        def engines(self, plugin: bool, **options: Any) -> Dict[str, Any]:
            engines = {}
            for resource, url in self.urls("psycopg" if plugin else "psycopg2", "mysqldb").items():
                named: Any = {"plugins": ["assent"], "assent_resource": resource} if plugin else {}
                engines[resource] = sa.create_engine(url, future=True, **named, **options)
                self.addCleanup(engines[resource].dispose)
            self.addCleanup(lambda: self.assertEqual(
                [engine.pool.checkedout() for engine in engines.values()], [0, 0]))
            return engines


class Borrowed(Shared.Service):
    def setUp(self) -> None:
        super().setUp()
        self.pool = psycopg2.pool.ThreadedConnectionPool(2, 2, self.pg_url)
        self.addCleanup(self.pool.closeall)
        self.idle: List[Any] = []

    def acquire(self) -> Any:
        if self.idle:
            return self.idle.pop()
        connection = pymysql.connect(**self.my_options, ssl_disabled=True)
        self.addCleanup(lambda: connection.open and connection.close())
        return connection

    def release(self, connection: Any) -> None:
        self.idle += [connection] if connection.open else []

    def serve(self, headers: Headers, resource: str, sql: str) -> None:
        pool: Any = (self.pool.getconn, self.pool.putconn) if resource == PG else (self.acquire,
                                                                                   self.release)
        with self.client.join(headers) as tx:
            self.connection = tx.borrow(resource, *pool)
            execute(self.connection, sql)

    def test_held_connection_is_unreachable(self) -> None:
        tx = self.call(PG, insert("a"))
        self.assertRaises(assent.InvalidArgument, execute, self.connection, insert("late"))
        tx.commit()
        self.settle()
        self.assertTrue(self.connection.closed)
        self.assert_kept("a", "")

    def test_commit_that_the_session_may_not_send_is_left_to_the_agent(self) -> None:
        execute(self.pg, "CREATE ROLE worker LOGIN; CREATE ROLE tenant ROLE worker; "
                         "GRANT INSERT ON entries TO tenant")
        self.addCleanup(execute, self.pg, "DROP OWNED BY tenant; DROP ROLE tenant, worker")
        self.pool = psycopg2.pool.ThreadedConnectionPool(1, 1, self.pg_url, user="worker")
        self.addCleanup(self.pool.closeall)
        with self.assertLogs("assent", "WARNING") as logs:
            self.commit(PG, f"SET LOCAL ROLE tenant; {insert('a')}")
        self.assertIn("could not commit", logs.output[0])
        self.assertEqual(self.calls.count("AwaitJoin"), 2)  # The second one releases the branch.
        self.assert_kept("a", "")


class DjangosOwnBackends(Shared.Django):
    engines = "django.db.backends"


class DjangoBackends(Shared.Django):
    engines = "assent.django.backends"
    # Django before 4.2 needs psycopg2, which begins its transactions by itself, and must be
    # notified that PREPARE has ended one. A join does that at once, because its thread keeps the
    # session.
    start, ending, join_ending = (
        ("begin", "prepare commit", "prepare commit") if django.VERSION >= (4, 2) else
        ("begin other", "prepare commit begin rollback", "prepare begin rollback commit"))
    join_trips = {PG: f"{start} insert {join_ending}", MY: TWO_PHASES}

    def test_promoted_transaction(self) -> None:
        def transfer(first: str, second: str, between: Callable[[], object] = list) -> None:
            with assent.django.atomic():
                execute(connections[ALIASES[first]], WRITE)
                between()
                execute(connections[ALIASES[second]], WRITE)

        transfer(MY, PG)
        transfer(PG, MY)
        with self.costs("Begin Commit", f"{PROMOTED} {self.ending}", TWO_PHASES, decisions=1):
            transfer(PG, MY)
        with self.costs("Begin AddBranch Commit", f"{self.start} insert {self.ending}",
                        "begin insert insert prepare commit", decisions=1):
            transfer(MY, PG, between=assent.headers)


class Registered(Shared.Alchemy):
    join_trips = {PG: SAVEPOINTS, MY: f"{SAVEPOINTS} rollback"}

    def setUp(self) -> None:
        super().setUp()
        self.addCleanup(assent.sqlalchemy._resources.clear)
        self.use(self.engines(plugin=False))

    def use(self, engines: Dict[str, Any]) -> None:
        self.binds = engines
        for resource, engine in engines.items():
            assent.sqlalchemy.register(engine, resource)

    def serve(self, headers: Headers, resource: str, sql: str) -> None:
        with self.client.join(headers), Session(self.binds[resource]) as session, session.begin():
            session.execute(sa.text(sql))

    @mock.patch("assent._transaction.finished_join._WAIT_WITH_POOL", 0.05)
    def test_exhausted_pool_does_not_block_the_next_call(self) -> None:
        self.use(self.engines(plugin=False, pool_size=1, max_overflow=0))
        for resource in RESOURCES:
            tx = self.call(resource, insert("a"))
            with assent.detached():
                self.serve(tx.headers(), resource, insert("b"))
            tx.commit()
        self.settle()
        self.assert_kept("a b", "a b")


@skipIf(sa.__version__.startswith("1."), "session_class needs SQLAlchemy 2")
class Flask(Shared.Alchemy):
    join_trips = {PG: SAVEPOINTS, MY: SAVEPOINTS}

    def setUp(self) -> None:
        super().setUp()
        flask, self.binds = require("flask"), self.engines(plugin=True)
        self.sessions = assent.sqlalchemy.session_class(self.client)

        def view(resource: str, sql: str) -> Any:
            with self.sessions(self.binds[resource]) as session, session.begin():
                self.connection = session.connection()
                session.execute(sa.text(sql))
            return "", 201

        self.app = flask.Flask(__name__)
        self.app.post("/<resource>/<sql>")(view)
        self.app.wsgi_app = assent.wsgi.Middleware(self.app.wsgi_app, self.client)

    def serve(self, headers: Headers, resource: str, sql: str) -> None:
        response = self.app.test_client().post(f"/{resource}/{sql}", headers=headers)
        self.assertEqual(response.status_code, 201)

    def test_held_connection_is_unreachable(self) -> None:
        for resource in RESOURCES:
            tx = self.call(resource, insert("a"))
            self.assertRaises(assent.InvalidArgument, self.connection.execute,
                              sa.text(insert("late")))
            tx.commit()
        self.settle()
        self.assert_kept("a", "a")

    def test_pool_is_contended_only_when_its_overflow_is_used_up(self) -> None:
        options: Any
        for options, capacity in (({}, 15), ({"pool_size": 1, "max_overflow": 0}, 1),
                                  ({"pool_size": 1, "max_overflow": 2}, 3),
                                  ({"pool_size": 1, "max_overflow": -1}, None)):
            with self.subTest(options), ExitStack() as others:
                self.binds = self.engines(plugin=True, **options)
                self.binds[MY].dispose()  # It replaces the pool.
                with mock.patch.object(PoolLoan, "hold", autospec=True,
                                       side_effect=PoolLoan.hold) as hold:
                    tx = self.call(MY, insert(f"a{capacity}"))
                loan, = hold.call_args.args
                with assent.detached():
                    for in_use in range(1, (capacity or 3) + 1):
                        if in_use > 1:
                            others.enter_context(self.binds[MY].connect())
                        self.assertEqual(loan.is_contended(), in_use == capacity, in_use)
                tx.commit()
                self.settle()

    def test_promoted_transaction(self) -> None:
        def transfer() -> None:
            with self.sessions() as session, session.begin():
                for engine in self.binds.values():
                    session.connection({"bind": engine}).execute(sa.text(WRITE))

        transfer()
        with self.costs("Begin Commit", f"{PROMOTED} prepare commit", TWO_PHASES, decisions=1):
            transfer()


@contextmanager
def running_loop() -> Iterator[Callable[[Any], Any]]:
    """Yields a function that runs a coroutine in an event loop of another thread."""
    with closing(asyncio.new_event_loop()) as loop:
        thread = threading.Thread(target=loop.run_forever)
        thread.start()
        try:
            yield lambda step: asyncio.run_coroutine_threadsafe(step, loop).result(HANG_TIMEOUT)
        finally:
            loop.call_soon_threadsafe(loop.stop)
            thread.join()


@skipIf(sa.__version__.startswith("1."), "session_class needs SQLAlchemy 2")
class FastApi(Shared.Alchemy):
    join_trips = {PG: mock.ANY, MY: SAVEPOINTS}  # asyncpg prepares each statement.

    def setUp(self) -> None:
        super().setUp()
        extension = require("sqlalchemy.ext.asyncio")
        self.in_loop = self.enterContext(running_loop())
        engines = {resource: extension.create_async_engine(url, plugins=["assent"],
                                                           assent_resource=resource)
                   for resource, url in self.urls("asyncpg", "aiomysql").items()}
        self.holder = self.new_client(assent.AsyncClient, patience=replace(PATIENCE, hold=60))
        sessions = assent.sqlalchemy.session_class(self.holder)

        async def view(resource: str, sql: str) -> None:
            session = extension.AsyncSession(engines[resource], sync_session_class=sessions)
            async with session, session.begin():
                await session.execute(sa.text(sql))

        async def close() -> None:
            await self.holder.close()
            for engine in engines.values():
                self.assertEqual(engine.pool.checkedout(), 0)
                await engine.dispose()

        self.addCleanup(lambda: self.in_loop(close()))
        self.app = require("fastapi").FastAPI()
        self.app.post("/{resource}/{sql}", status_code=201)(view)
        self.app.add_middleware(assent.asgi.Middleware, client=self.holder)

    def serve(self, headers: Headers, resource: str, sql: str) -> None:
        self.assertEqual(self.in_loop(post(self.app, f"/{resource}/{sql}", headers)), 201)
