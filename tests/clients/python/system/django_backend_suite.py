"""Django with Assent's database backends. test_django_processes.py runs it."""
import asyncio
import contextvars
import sys
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager, suppress
from dataclasses import replace
from queue import Queue
from typing import TYPE_CHECKING, Any, Callable, Iterator, List
from unittest import mock

import assent
import django_setup
from assent_testkit.clients import PATIENCE
from assent_testkit.timeouts import HANG_TIMEOUT
from assent_testkit.waiting import wait_until
from assent_testkit.wiretap import Wiretap, cut
from django.core.exceptions import ImproperlyConfigured
from django.core.handlers.asgi import ASGIHandler
from django.core.handlers.wsgi import WSGIHandler
from django.db import (DatabaseError, IntegrityError, InterfaceError, OperationalError, connections,
                       transaction)
from django.db.utils import load_backend
from django.http import Http404, HttpResponse
from django.test import AsyncClient, Client, override_settings
from django.urls import path
from entries import SESSION_ID, EntriesTest, execute, insert, require, sample
from outage import stopped_server
from skew import READ, RESOURCES, SERIALIZABLE, Claim, count_claims

if TYPE_CHECKING:
    import assent.django

ALIASES = ("default", "stock")
settings: Any = {"MIDDLEWARE": [], "DATABASES": {
    "default": django_setup.database("postgresql", "django.db.backends"),
    "stock": django_setup.database("mysql", "django.db.backends"),
    "forgotten": django_setup.database("postgresql", "django.db.backends", ASSENT_RESOURCE="")}}
exec(sample("MIDDLEWARE", "django"), {}, settings)
Entry = django_setup.configure(__name__, ASSENT=django_setup.servers(), **settings)
require("assent.django")  # As in a project, after the settings.
action: Callable[[], Any] = list  # The body of the view.


def tearDownModule() -> None:
    connections.close_all()
    assent.django.client().close()


def add(value: str, aliases: Any = ALIASES) -> None:
    for alias in aliases:
        Entry.objects.using(alias).create(v=value)


def view(request: Any) -> Any:
    action()
    return HttpResponse(status=201)


def in_scope(get_response: Any) -> Any:
    """A middleware."""
    return assent.django.atomic(lambda request: get_response(request))


def in_atomic(get_response: Any) -> Any:
    """A middleware that does its own work in the view's transaction, as django-reversion's does."""
    def respond(request: Any) -> Any:
        with transaction.atomic(alias := request.META["HTTP_ALIAS"]):
            if "HTTP_BEFORE" in request.META:
                add("before", [alias])
            response = get_response(request)
            if not transaction.get_rollback(alias):
                add(request.META["HTTP_AFTER"], [alias])
            return response

    return respond


urlpatterns = [path("", view)]


def post(work: Callable[[], Any], **headers: str) -> int:
    with mock.patch(f"{__name__}.action", work):
        return int(Client(raise_request_exception=False).post("/", **headers).status_code)


def call_service(work: Callable[[], Any]) -> int:
    """Another thread, with connections of its own, serves the request."""
    def serve(header: str) -> int:
        with closing(connections["default"]), closing(connections["stock"]):
            return post(work, HTTP_ASSENT_TRANSACTION=header)

    header = assent.headers()[assent.HEADER]
    with assent.detached(), ThreadPoolExecutor(1) as pool:
        return pool.submit(serve, header).result()


@contextmanager
def configured(alias: str, **changes: Any) -> Iterator[Any]:
    """Replaces this thread's database object."""
    original = connections[alias]
    entry = {**original.settings_dict, **changes}
    connections[alias] = load_backend(entry["ENGINE"]).DatabaseWrapper(entry, alias)
    try:
        with closing(connections[alias]):
            yield connections[alias]
    finally:
        connections[alias] = original


class BackendTest(EntriesTest):
    def setUp(self) -> None:
        super().setUp()
        for alias in ALIASES:
            self.enterContext(mock.patch.dict(connections[alias].settings_dict,
                                              ATOMIC_REQUESTS=True))

    def tearDown(self) -> None:
        self.assertIsNone(assent.current())
        for alias in ALIASES:
            database = connections[alias]
            self.assertEqual((database.in_atomic_block, database.execute_wrappers), (False, []))
            add("later", [alias])
        for observer in (self.pg, self.my):
            self.assertIn("later", execute(observer, "SELECT v FROM entries"))

    def tapped(self, **changes: Any) -> Wiretap:
        tap = self.enterContext(closing(Wiretap(connections["default"].settings_dict["PORT"])))
        self.enterContext(configured("default", PORT=tap.port, OPTIONS={"sslmode": "disable"},
                                     **changes)).ensure_connection()
        tap.take()
        return tap


class WithoutServers(BackendTest):
    def setUp(self) -> None:
        super().setUp()
        nowhere = self.enterContext(stopped_server())
        self.enterContext(override_settings(ASSENT={
            "COORDINATORS": nowhere, "AGENTS": nowhere,
            "PATIENCE": replace(PATIENCE, promote=0.05)}))
        assent.django.client.cache_clear()
        self.addCleanup(assent.django.client.cache_clear)

    def test_blocks_and_requests_on_one_database(self) -> None:
        self.assertEqual(post(list), 201)
        for alias in ALIASES:
            with assent.django.atomic(), transaction.atomic("default"), transaction.atomic("stock"):
                add("a", [alias])
            self.assertEqual(post(lambda: add("b", [alias])), 201)
            self.assertEqual(post(lambda: list(map(add, "cb", [[alias]] * 2))), 500)
        self.assert_kept("a b", "a b")

    def test_transaction_object_after_a_local_end(self) -> None:
        with assent.django.atomic() as tx:
            add("a", ["stock"])
            inherited = contextvars.copy_context()
        self.assertEqual((str(tx.result), tx.gtrid), ("COMMITTED", ""))
        self.assertRaisesRegex(assent.InvalidArgument, "ended", inherited.run, assent.headers)

    def test_using_the_transaction_object_keeps_it_local(self) -> None:
        hook = mock.Mock()
        for alias in ALIASES:
            with assent.django.atomic() as tx:
                add("a", [alias])
                self.assertIs(assent.current(), tx)
                tx.on_commit(hook)
                add("b", [alias])
        self.assertEqual(hook.call_count, 2)
        self.assert_kept("a b", "a b")

    def test_lost_connection_at_commit(self) -> None:
        for alias, resource in zip(ALIASES, RESOURCES):
            with self.assertRaises((OperationalError, InterfaceError)), assent.django.atomic():
                add("a", [alias])
                self.kill_session(resource, *execute(connections[alias], SESSION_ID[resource]))
        self.assert_kept("", "")

    def test_nothing_is_patched(self) -> None:
        assent.django.atomic(add)("a", ["default"])
        self.assertNotIn("assent._compat", sys.modules)
        self.assertEqual(sys.modules["assent._branch.patching"]._wrapped, {})

    def test_unused_database_is_not_opened(self) -> None:
        with stopped_server() as down, configured("stock", PORT=int(down.rpartition(":")[2])):
            assent.django.atomic(add)("a", ["default"])
        self.assert_kept("a", "")

    def test_notify_temporary_tables_and_no_transaction_id(self) -> None:
        default = connections["default"]
        with assent.django.atomic():
            list(Entry.objects.all())
            self.assertEqual(execute(default, "SELECT pg_current_xact_id_if_assigned()"), [None])
            execute(default, "CREATE TEMPORARY TABLE scratch (n int) ON COMMIT DROP; NOTIFY jobs")
            add("a", ["default"])
        self.assert_kept("a", "")

    def test_postgresql_gets_the_requests_of_plain_django(self) -> None:
        def work() -> None:
            add("a", ["default"])
            with transaction.atomic():
                Entry.objects.all().delete()

        tap = self.tapped()
        assent.django.atomic(work)()
        post(work)
        ours = tap.take()
        tap = self.tapped(ENGINE="django.db.backends.postgresql")
        for _ in range(2):
            transaction.atomic(work)()
        self.assertEqual(ours, tap.take())
        self.assertEqual(ours.split().count("insert"), 2)

    def test_failed_promotion_keeps_nothing_and_the_connections(self) -> None:
        def sessions() -> List[Any]:
            return [execute(connections[alias], SESSION_ID[resource])
                    for alias, resource in zip(ALIASES, RESOURCES)]

        def swallow() -> None:
            add("a", order[:1])
            with suppress(OperationalError), transaction.atomic(order[0]):
                add("a", order[1:])

        before = sessions()
        for order in (ALIASES, ALIASES[::-1]):
            with self.assertRaises(assent.Unavailable) as raised:
                assent.django.atomic(add)("a", order)
            self.assertIsInstance(raised.exception, OperationalError)
            self.assertRaises(OperationalError, assent.django.atomic(swallow))
            self.assertEqual(post(swallow), 500)
        self.assertEqual(sessions(), before)
        self.assert_kept("", "")

    def test_only_one_promotion_waits_during_an_outage(self) -> None:
        self.assertRaises(assent.Unavailable, assent.django.atomic(add), "a")
        with assent.django.client()._shared.promotions.admit():
            with self.assertRaisesRegex(assent.Unavailable, "can't be promoted"):
                assent.django.atomic(add)("a")

    def test_lost_reply_to_commit_is_not_an_abort(self) -> None:
        tap = self.tapped()
        with self.assertRaises(OperationalError) as raised, assent.django.atomic():
            add("a", ["default"])
            tap.after["other"] = cut
        self.assertNotIsInstance(raised.exception, assent.Aborted)
        self.assert_kept("a", "")

    def test_lost_transaction_is_reported(self) -> None:
        def swallow() -> None:
            add("a", ["default"])
            with suppress(Exception):
                execute(connections["default"], "SELECT 1 / 0")

        self.assertEqual(post(swallow), 500)

    def test_deadlock_victim_keeps_nothing_even_if_it_goes_on(self) -> None:
        stock, rival = connections["stock"], self.cluster.connect_mariadb()
        self.addCleanup(rival.close)
        for number in range(20):  # The victim is the transaction that has done less.
            execute(rival, insert(f"r{number}"))
        waiter = threading.Thread(target=execute, args=(rival, insert("a")))
        with self.assertRaises(OperationalError), assent.django.atomic():
            execute(stock, insert("a"))
            waiter.start()
            self.assertRaises(OperationalError, execute, stock, insert("r0"))
            with suppress(Exception):
                execute(stock, insert("after"))
        waiter.join()
        rival.rollback()
        self.assert_kept("", "")

    def test_plain_blocks_outside_a_scope_allow_ddl(self) -> None:
        with transaction.atomic("stock"):
            execute(connections["stock"], "DROP TABLE IF EXISTS no_such_table")
            add("a", ["stock"])
        self.assert_kept("", "a")

    def test_request_inside_a_transaction_of_django_is_refused(self) -> None:
        work = mock.Mock()
        for alias in ALIASES:
            with transaction.atomic(alias):
                self.assertEqual(post(work), 500)
            with configured(alias, AUTOCOMMIT=False):
                self.assertEqual(post(work), 500)
        work.assert_not_called()

    def test_undecided_database_is_refused_at_start(self) -> None:
        default, stock = (connections[alias].settings_dict for alias in ALIASES)
        stock["ASSENT_OUTSIDE_REQUESTS"] = True
        self.assertRaisesRegex(ImproperlyConfigured, "'stock' has both", WSGIHandler)
        stock.update(ASSENT_OUTSIDE_REQUESTS=False, ATOMIC_REQUESTS=False)
        for server in (WSGIHandler, ASGIHandler):
            self.assertRaisesRegex(ImproperlyConfigured, "ATOMIC_REQUESTS on 'stock' too", server)
        with configured("default", ENGINE="django.db.backends.postgresql"), \
                configured("stock", ENGINE="django.db.backends.mysql") as released:
            WSGIHandler()
            released.settings_dict["ASSENT_OUTSIDE_REQUESTS"] = True
            self.assertRaisesRegex(ImproperlyConfigured, "Django's ENGINE", WSGIHandler)
        default["ATOMIC_REQUESTS"] = False
        self.assertEqual(post(list), 201)

    def test_wrong_use_is_refused(self) -> None:
        with self.assertRaisesRegex(assent.InvalidArgument, "TEST_MODE"), transaction.atomic():
            assent.django.atomic(add)("a")
        for alias in ("stock", "forgotten"):
            with self.assertRaisesRegex(assent.InvalidArgument, f"'{alias}' would not be part"):
                assent.django.atomic("default")(add)("a", ["default", alias])
        with configured("stock", ENGINE="django.db.backends.mysql"):
            self.assertRaisesRegex(ImproperlyConfigured, "ENGINE", assent.django.Middleware, list)
        with self.assertRaises(transaction.TransactionManagementError), assent.django.atomic():
            transaction.commit()
        with self.assertRaisesRegex(assent.Aborted, "leave the"), assent.django.atomic() as tx:
            add("a", ["stock"])
            tx.commit()
        with self.assertRaisesRegex(assent.Error, "ended"), assent.django.atomic() as tx:
            tx.rollback()
            add("a", ["stock"])
        self.assert_kept("", "")


class Promoted(BackendTest):
    def test_manual(self) -> None:
        printed = mock.Mock()
        exec(sample("django.atomic", "django"), {"Order": Entry, "Stock": Entry, "print": printed})
        printed.assert_called_once()
        self.assert_kept("django", "django")

    def test_both_orders_and_a_savepoint_that_is_rolled_back(self) -> None:
        for value, order in zip("ab", (ALIASES, ALIASES[::-1])):
            with assent.django.atomic():
                with suppress(ZeroDivisionError), assent.django.atomic():
                    add("undone", order)
                    raise ZeroDivisionError
                add(value, order)
                self.assertEqual(execute(self.pg, f"SELECT 1 FROM entries WHERE v = '{value}'"), [])
        self.assert_kept("a b", "a b")

    def test_inner_block_is_not_kept_in_part(self) -> None:
        with self.assertRaisesRegex(assent.Aborted, "released"), assent.django.atomic():
            with suppress(DatabaseError), assent.django.atomic():
                add("a")
                with suppress(DatabaseError):  # RELEASE SAVEPOINT then fails on PostgreSQL.
                    execute(connections["default"], "SELECT 1 / 0")
        self.assert_kept("", "")

    def test_callback_is_dropped_with_its_inner_block(self) -> None:
        called: List[str] = []
        with assent.django.atomic() as tx:
            tx.on_commit(lambda: called.append("outer"))
            with assent.django.atomic():
                tx.on_commit(lambda: called.append("inner"))
            with suppress(ZeroDivisionError), assent.django.atomic():
                tx.on_commit(lambda: called.append("undone"))
                raise ZeroDivisionError
        self.assertEqual(called, ["outer", "inner"])

    def test_violation_at_commit_is_an_integrity_error(self) -> None:
        execute(self.pg, "CREATE TABLE late (n int UNIQUE DEFERRABLE INITIALLY DEFERRED)")
        self.addCleanup(execute, self.pg, "DROP TABLE late")
        hook = mock.Mock()
        for others in ([], ["stock"]):
            with self.assertRaises(IntegrityError) as raised, assent.django.atomic():
                execute(connections["default"], "INSERT INTO late VALUES (1), (1)")
                add("a", others)
                transaction.on_commit(hook)
            self.assertIs(type(raised.exception), IntegrityError)
        hook.assert_not_called()
        self.assert_kept("", "")

    def test_hooks_see_every_database_and_may_raise(self) -> None:
        seen: List[Any] = []

        def work(*_: Any) -> None:
            add(str(len(seen)))
            transaction.on_commit(lambda: seen.append(execute(self.my, "SELECT v FROM entries")))
            transaction.on_commit(lambda: 1 / 0, "stock")

        self.assertRaises(ZeroDivisionError, assent.django.run, work)
        self.assertEqual(post(work), 500)
        self.assertEqual(seen, [["0"], ["0", "1"]])

    def test_rollback_of_one_database_undoes_all(self) -> None:
        def request_rollback() -> None:
            add("a")
            transaction.set_rollback(True, alias)

        def swallow() -> None:
            add("a")
            with suppress(IntegrityError):
                add("a", [alias])

        for alias in ALIASES:
            assent.django.atomic(request_rollback)()
            self.assertRaisesRegex(assent.Aborted, alias, assent.django.atomic(swallow))
            self.assertEqual([post(request_rollback), post(swallow)], [201, 500])
        self.assert_kept("", "")

    def test_database_without_atomic_requests(self) -> None:
        def work() -> None:
            add("alone", ["stock"])
            assent.django.atomic(add)("a")
            raise ZeroDivisionError

        connections["stock"].settings_dict.update(ATOMIC_REQUESTS=False,
                                                  ASSENT_OUTSIDE_REQUESTS=True)
        self.assertEqual([post(work), post(lambda: assent.django.atomic(add)("b"))], [500, 201])
        self.assert_kept("b", "alone b")

    def test_transaction_of_the_plain_client(self) -> None:
        with self.assertRaisesRegex(assent.InvalidArgument, "would not be part"):
            with self.client.transaction():
                add("outside")
        with self.client.transaction(connections={"bank_pg": connections["default"]}) as tx:
            add("a", ["default"])
            tx.execute("bank_my", insert("a"))
        with self.client.transaction():
            Entry.objects.count()
            assent.django.atomic(add)("b")
        self.assert_kept("a b", "a b")

    def test_database_object_that_django_does_not_know(self) -> None:
        default = connections["default"]
        with closing(default.copy()) as other, transaction.atomic():
            with self.client.transaction(connections={"bank_pg": other}):
                execute(other, insert("a"))
            self.assertEqual((other.in_atomic_block, default.in_atomic_block), (False, True))
        self.assert_kept("a", "")

    def test_nesting_alone_is_not_a_scope(self) -> None:
        with suppress(ZeroDivisionError), transaction.atomic("stock"):
            transaction.atomic(add)("a")
            raise ZeroDivisionError
        self.assert_kept("a", "")

    def test_closing_a_database_undoes_all(self) -> None:
        def work() -> None:
            add("a")
            connections[alias].close()

        for alias in ALIASES:
            self.assertRaisesRegex(assent.Aborted, "closed", assent.django.atomic(work))
            self.assertEqual(post(work), 500)
            with assent.django.atomic():  # On one database, Django rolls back silently.
                add("a", [alias])
                connections[alias].close()
        self.assert_kept("", "")

    def test_lost_connection_is_retried(self) -> None:
        victims = list(zip(ALIASES, RESOURCES))

        def work(_: Any) -> None:
            add("a")
            if victims:
                alias, resource = victims.pop()
                self.kill_session(resource, *execute(connections[alias], SESSION_ID[resource]))
            add("b")

        assent.django.run(work, retry_for=HANG_TIMEOUT)
        self.assert_kept("a b", "a b")

    def test_health_check_replaces_a_dead_connection(self) -> None:
        if not hasattr(connections["default"], "health_check_done"):
            self.skipTest("it needs Django 4.1")
        for alias, resource in zip(ALIASES, RESOURCES):
            database = self.enterContext(configured(alias, CONN_HEALTH_CHECKS=True))
            session, = execute(database, SESSION_ID[resource])
            database.close_if_unusable_or_obsolete()
            self.kill_session(resource, session)
        assent.django.atomic(add)("a")
        self.assert_kept("a", "a")

    def test_pool(self) -> None:
        default = connections["default"]
        if not hasattr(default, "pool") or default.Database.__name__ != "psycopg":
            self.skipTest("the pool needs Django 5.1 and psycopg 3")
        pool = {"min_size": 1, "max_size": 1, "timeout": HANG_TIMEOUT}
        database = self.enterContext(configured("default", OPTIONS={"pool": pool}, CONN_MAX_AGE=0))
        self.addCleanup(database.close_pool)
        for value in "ab":
            with suppress(assent.Aborted), assent.django.atomic():
                add("undone")
                database.close()
            assent.django.atomic(add)(value)
            database.close()
        self.assert_kept("a b", "a b")

    def test_older_cursors_and_the_driver_take_part(self) -> None:
        pg, my = (self.enterContext(connections[alias].cursor()) for alias in ALIASES)
        for value in ("undone", "a"):
            with suppress(ZeroDivisionError), assent.django.atomic():
                pg.cursor.execute(insert(value))
                my.execute(insert(value))
                if value == "undone":
                    raise ZeroDivisionError
        with suppress(ZeroDivisionError), assent.django.atomic():
            for alias in ALIASES:
                execute(connections[alias].connection, insert("undone"))
            raise ZeroDivisionError
        self.assert_kept("a", "a")

    def test_promotion_needs_only_insert_on_the_names(self) -> None:
        user = "shop@'127.0.0.1'"
        execute(self.my, f"CREATE USER {user}")
        self.addCleanup(execute, self.my, f"DROP USER {user}")
        execute(self.my, f"GRANT ALL ON bank.entries TO {user}")
        with configured("stock", USER="shop"):
            with self.assertRaisesRegex(OperationalError, "assentctl doctor"):
                assent.django.run(lambda _: add("undone", ALIASES[::-1]))
            execute(self.my, f"GRANT INSERT ON bank.assent_names TO {user}")
            assent.django.atomic(add)("a", ALIASES[::-1])
        self.assert_kept("a", "a")

    def test_iterator_spans_the_promotion(self) -> None:
        for value in "ab":
            add(value, ["default"])
        with assent.django.atomic():
            for row in Entry.objects.iterator(chunk_size=1):
                add(row.v, ["stock"])
        self.assert_kept("a b", "a b")

    def test_promotion_during_a_statement_is_refused(self) -> None:
        def parameters() -> Iterator[List[str]]:
            yield ["a"]
            add("a", ["stock"])

        with self.assertRaisesRegex(assent.Aborted, "still running"), assent.django.atomic():
            with connections["default"].cursor() as cursor:
                cursor.executemany("INSERT INTO entries VALUES (%s)", parameters())
        self.assert_kept("", "")

    def test_context_is_read_in_another_thread(self) -> None:
        with assent.django.atomic() as tx, ThreadPoolExecutor(1) as pool:
            add("a", ["stock"])
            self.assertIn(assent.HEADER, pool.submit(tx.headers).result())
            add("a", ["default"])
        self.assert_kept("a", "a")

    def test_commit_in_sql_text_before_a_promotion(self) -> None:
        with self.assertRaises(assent.AtomicityViolated), assent.django.atomic():
            add("a", ["default"])
            execute(connections["default"], "COMMIT")
            Entry.objects.count()
            add("b", ["stock"])
        self.assert_kept("a", "")

    def test_empty_executemany_is_not_taken_for_a_commit(self) -> None:
        with assent.django.atomic(), connections["default"].cursor() as cursor:
            cursor.executemany("INSERT INTO entries VALUES (%s)", [])
            add("a")
        self.assert_kept("a", "a")

    def test_idempotency_key(self) -> None:
        key = f"backend-{id(self)}"
        assent.django.run(lambda _: None, client_key=key)
        self.assertRaises(assent.AlreadyCommitted, assent.django.run, list, client_key=key)

    def test_no_write_skew(self) -> None:
        def query(resource: str, sql: str) -> Any:
            entries = Entry.objects.using(ALIASES[RESOURCES.index(resource)])
            return list(entries.all()) if sql == READ else entries.create(v="claim")

        def run(claim: Claim) -> None:
            assent.django.run(lambda _: claim(query), **SERIALIZABLE)
            connections.close_all()

        self.assertEqual(count_claims(self, run), 1)
        with self.assertRaisesRegex(assent.Error, "DO UPDATE"):
            assent.django.run(lambda _: execute(
                connections["default"], f"{insert('a')} ON CONFLICT DO NOTHING"), **SERIALIZABLE)

    def test_under_asgi(self) -> None:
        client = AsyncClient(raise_request_exception=False)
        for database in settings["DATABASES"].values():
            self.assertEqual(database["ATOMIC_REQUESTS"], bool(database["ASSENT_RESOURCE"]))
        for values, status in (("a", 201), ("ba", 500)):
            with mock.patch(f"{__name__}.action", lambda: list(map(add, values))):
                self.assertEqual(asyncio.run(client.get("/")).status_code, status)
        self.assert_kept("a", "a")


class BlockOfMiddleware(BackendTest):
    ORDERS = ([f"{__name__}.in_atomic", *settings["MIDDLEWARE"]],
              [*settings["MIDDLEWARE"], f"{__name__}.in_atomic"])

    def setUp(self) -> None:
        super().setUp()
        self.enterContext(override_settings(MIDDLEWARE=self.ORDERS[1]))

    def post(self, work: Callable[[], Any], alias: str = "default", after: str = "after",
             **headers: str) -> int:
        return post(work, HTTP_ALIAS=alias, HTTP_AFTER=after, **headers)

    def test_commits_and_rolls_back_with_the_view(self) -> None:
        for order in self.ORDERS:
            for alias in ALIASES:
                EntriesTest.setUp(self)
                with override_settings(MIDDLEWARE=order):
                    self.assertEqual(self.post(lambda: add("undone"), alias, after="undone"), 500)
                    self.assertEqual(self.post(lambda: add("a"), alias), 201)
                self.assert_kept(*("a after" if one == alias else "a" for one in ALIASES))

    def test_one_database_stays_local(self) -> None:
        handles: List[Any] = []
        for alias in ALIASES:
            self.assertEqual(self.post(lambda: handles.append(assent.current()), alias), 201)
        self.assertEqual([(str(tx.result), tx.gtrid) for tx in handles], [("COMMITTED", "")] * 2)
        self.assert_kept("after", "after")

    def test_middleware_continues_after_a_failed_view(self) -> None:
        def work() -> None:
            add("undone")
            assent.current().on_commit(hook)
            transaction.on_commit(hook)
            raise Http404

        hook = mock.Mock()
        self.assertEqual([self.post(work, alias) for alias in ALIASES], [404, 404])
        hook.assert_not_called()
        self.assert_kept("after", "after")

    def test_view_is_not_kept_in_part(self) -> None:
        def request_rollback() -> None:
            add("undone")
            transaction.set_rollback(True, marked)

        def swallow() -> None:
            add("undone")
            with suppress(IntegrityError):
                add("undone", [marked])

        def call() -> None:
            with override_settings(MIDDLEWARE=settings["MIDDLEWARE"]):
                self.assertEqual(call_service(lambda: add("undone")), 201)
            raise Http404

        for alias in ALIASES:
            for marked in ALIASES:
                self.assertEqual(self.post(request_rollback, alias), 201)
                self.assertEqual(self.post(swallow, alias), 500)
            self.assertEqual(self.post(call, alias), 404)
        self.assert_kept("", "")

    def test_block_that_has_used_its_database(self) -> None:
        work = mock.Mock()
        self.assertEqual(self.post(lambda: add("undone"), after="undone", HTTP_BEFORE="1"), 500)
        self.assertEqual(self.post(lambda: add("a"), HTTP_BEFORE="1"), 201)
        self.assertEqual(self.post(work, "stock", HTTP_BEFORE="1"), 500)
        work.assert_not_called()
        self.assert_kept("a after before", "a after before")  # The middleware itself succeeds.

    def test_read_only_session_stays_read_only(self) -> None:
        with closing(connections["stock"]) as stock:
            stock.cursor().execute("SET SESSION TRANSACTION READ ONLY")
            self.assertEqual(self.post(lambda: None, "stock"), 500)
        self.assert_kept("", "")

    def test_join_must_surround_the_block(self) -> None:
        def serve(header: str) -> int:
            with closing(connections["default"]), closing(connections["stock"]):
                return self.post(lambda: add("a"), after=after, HTTP_ASSENT_TRANSACTION=header)

        for order, after in zip(self.ORDERS, ("refused", "joined")):
            with suppress(assent.Aborted), assent.django.atomic() as tx:
                with override_settings(MIDDLEWARE=order), ThreadPoolExecutor(1) as pool:
                    status = pool.submit(serve, tx.headers()[assent.HEADER]).result()
            self.assertEqual(status == 201, after == "joined")
        self.assert_kept("a joined refused", "a")

    def test_explicit_scope_takes_part(self) -> None:
        for alias in ALIASES:
            connections[alias].settings_dict["ATOMIC_REQUESTS"] = False
        for alias in ALIASES:
            self.assertEqual(self.post(lambda: assent.django.atomic(add)("undone"), alias,
                                       after="undone"), 500)
            self.assertEqual(self.post(lambda: assent.django.run(
                lambda _: add(alias), **SERIALIZABLE), alias), 201)
        self.assertEqual(self.post(lambda: assent.django.run(str, **SERIALIZABLE), after="x",
                                   HTTP_BEFORE="1"), 500)
        self.assert_kept("after before default stock x", "after default stock")

    def test_under_asgi(self) -> None:
        client = AsyncClient(raise_request_exception=False)
        for after, status in (("a", 500), ("after", 201)):
            request = client.request(method="GET", path="/", headers=[
                (b"host", b"testserver"), (b"alias", b"default"), (b"after", after.encode())])
            with mock.patch(f"{__name__}.action", lambda: add("a")):
                self.assertEqual(asyncio.run(request).status_code, status)
        self.assert_kept("a after", "a")


class Services(BackendTest):
    def test_both_directions_with_deferred_hooks(self) -> None:
        hooks: "Queue[int]" = Queue()

        def serve() -> None:
            add(value, [theirs])
            transaction.on_commit(lambda: hooks.put(
                Entry.objects.using(theirs).filter(v=value).count()), theirs)

        def call() -> None:
            add(value, [ours])
            self.assertEqual(call_service(serve), 201)
            self.assertTrue(hooks.empty())
            if value == "undone":
                raise ZeroDivisionError

        for value, (ours, theirs) in (("a", ALIASES), ("b", ALIASES[::-1])):
            self.assertEqual(post(call), 201)
            self.assertEqual(hooks.get(timeout=HANG_TIMEOUT), 1)
        value = "undone"
        self.assertEqual(post(call), 500)
        self.assert_kept("a b", "a b")
        wait_until("the hooks' threads have ended", lambda: not any(
            one.name == "assent-background" and not one.daemon for one in threading.enumerate()))
        self.assertTrue(hooks.empty())

    def test_failed_service_aborts_the_caller(self) -> None:
        def roll_back() -> None:
            add("a", ["stock"])
            transaction.set_rollback(True)

        for work, status in ((lambda: 1 / 0, 500), (roll_back, 409)):
            with self.assertRaises(assent.Aborted), assent.django.atomic():
                add("a", ["default"])
                self.assertEqual(call_service(work), status)
        self.assert_kept("", "")

    def test_failed_view_aborts_the_scope_of_a_later_middleware(self) -> None:
        def fail() -> None:
            call_service(lambda: add("undone", ["stock"]))
            raise ZeroDivisionError

        # The service's handler is created inside the view, and gets only Assent's middleware.
        with override_settings(MIDDLEWARE=[*settings["MIDDLEWARE"], f"{__name__}.in_scope"]):
            self.assertEqual(post(lambda: add("a")), 201)
            self.assertEqual(post(override_settings(MIDDLEWARE=settings["MIDDLEWARE"])(fail)), 500)
        self.assert_kept("a", "a")

    def test_savepoint_cannot_undo_a_service(self) -> None:
        with self.assertRaisesRegex(assent.Aborted, "another service"), assent.django.atomic():
            with suppress(ZeroDivisionError), assent.django.atomic():
                call_service(lambda: add("a", ["stock"]))
                raise ZeroDivisionError
        self.assert_kept("", "")
