"""Django's scopes with safeguards, in production and in test mode, and their warnings without them.
test_django_processes.py runs it."""
import asyncio
import contextvars
import functools
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, suppress
from importlib import import_module
from typing import TYPE_CHECKING, Any, Callable, Dict, List, Optional
from unittest import mock

import assent
import django_setup
from asgiref.sync import async_to_sync, sync_to_async
from assent_testkit.wiretap import Wiretap
from django import VERSION
from django import test as django_test
from django.contrib import admin
from django.db import IntegrityError, OperationalError, connections, transaction
from django.db.models import functions
from django.db.utils import load_backend
from django.http import HttpResponse
from django.urls import path
from django.utils.decorators import method_decorator
from django.views import View
from entries import EntriesTest, execute, insert, require, sample

if TYPE_CHECKING:
    import assent.django

ALIASES = ("default", "stock")
BACKENDS = "assent.django.backends"
guide: Any = {}
exec(sample("SAFEGUARDS", "django"), {}, guide)
replica = django_setup.database("postgresql", "django.db.backends", HOST="localhost")
del replica["ASSENT_RESOURCE"]
# The error reports of the default LOGGING evaluate querysets.
Entry = django_setup.configure(__name__, LOGGING_CONFIG=None, DATABASES={
    "default": django_setup.database("postgresql", BACKENDS, ATOMIC_REQUESTS=True),
    "stock": django_setup.database("mysql", BACKENDS, ATOMIC_REQUESTS=True),
    "audit": django_setup.database("postgresql", BACKENDS, ASSENT_RESOURCE=None),
    "replica": replica}, MIDDLEWARE=["assent.django.Middleware"])
require("assent.django")  # As in a project, after the settings.
is_declared = import_module("assent.django._declarations").is_declared


def tearDownModule() -> None:
    connections.close_all()


def add(value: str, *aliases: str) -> List[Any]:
    return [Entry.objects.using(alias).create(v=value) for alias in aliases]


def view(request: Any, *_: Any) -> Any:
    request.META["work"]()
    return HttpResponse()


class Base(View):  # type: ignore[misc]
    def dispatch(self, request: Any) -> Any:
        Entry.objects.using("stock").count()  # As authentication does.
        return super().dispatch(request)

    def get(self, request: Any) -> Any:
        return view(request)


@assent.django.distributed
class DeclaredClass(Base):
    pass


class DeclaredHandler(Base):
    @assent.django.distributed
    def post(self, request: Any) -> Any:
        return view(request)


@method_decorator(assent.django.distributed, name="dispatch")
class DeclaredDispatch(Base):
    pass


def in_atomic(get_response: Any) -> Any:
    """A middleware."""
    def respond(request: Any) -> Any:
        with transaction.atomic("stock"):
            add("before", "stock")
            return get_response(request)

    return respond


samples: Any = {**globals(), "Order": Entry, "Stock": Entry}
exec(sample("@assent.django.distributed", "django"), samples)
urlpatterns = [
    path("", view), path("declared", assent.django.distributed(view)),
    path("hidden", lambda request: assent.django.distributed(view)(request)),
    path("class", DeclaredClass.as_view()), path("handler", DeclaredHandler.as_view()),
    path("dispatch", DeclaredDispatch.as_view()), path("guide/<sku>", samples["place_order"])]


def serve(work: Callable[[], Any], target: str = "/", method: str = "GET") -> None:
    django_test.Client().generic(method, target, work=work)


def closes(work: Callable[[], Any]) -> Callable[[], Optional[Exception]]:
    """For another thread. The result is the refusal, if any."""
    def run() -> Optional[Exception]:
        try:
            work()
        except assent.Error as error:
            return error
        finally:
            connections.close_all()
        return None

    return run


def in_executor(work: Callable[[], Any]) -> Optional[Exception]:
    with ThreadPoolExecutor(1) as pool:
        return pool.submit(closes(work)).result()


def in_thread(work: Callable[[], Any]) -> Optional[Exception]:
    results: List[Optional[Exception]] = []
    thread = threading.Thread(target=lambda: results.append(closes(work)()))
    thread.start()
    thread.join()
    return results[0]


def in_task(work: Callable[[], Any]) -> Any:
    return async_to_sync(sync_to_async(closes(work), thread_sensitive=False))()


def in_event_loop(work: Callable[[], Any]) -> Any:
    """Where Django's async methods run under asyncio.run."""
    return asyncio.run(sync_to_async(closes(work))())


class Configured(EntriesTest):
    options: Any = guide["ASSENT"]

    def setUp(self) -> None:
        super().setUp()
        self.enterContext(django_test.override_settings(
            ASSENT={**django_setup.servers(), **self.options}))
        assent.django.client.cache_clear()
        self.enterContext(assent.django.client())


class Common(Configured):
    """Both in production and in test mode."""

    def test_undeclared_request_that_began_on_mariadb_is_not_promoted(self) -> None:
        def work() -> None:
            add("a", "stock")
            with self.assertRaisesRegex(assent.Aborted, "@assent.django.distributed"):
                promote()

        promotions: List[Callable[[], Any]] = [
            lambda: execute(connections["default"], insert("a")), assent.headers,
            lambda: assent.current().lock("name")]
        for promote in promotions:
            self.assertRaisesRegex(assent.Aborted, "distributed", serve, work)
        self.assertRaisesRegex(OperationalError, "distributed", serve,
                               lambda: add("a", "stock", "default"))
        self.assert_kept("", "")

    def test_other_undeclared_requests_are_promoted(self) -> None:
        serve(lambda: add("a", "default", "stock"))
        serve(lambda: [assent.headers(), add("b", "stock", "default")])
        serve(lambda: assent.django.atomic(add)("c", "stock", "default"))
        self.assert_kept("a b c", "a b c")

    def test_declarations(self) -> None:
        for target in ("class", "declared", "dispatch", "handler", "hidden"):
            serve(lambda: add(target, "stock", "default"), f"/{target}",
                  "POST" if target == "handler" else "GET")
        self.assertRaisesRegex(OperationalError, "distributed", serve,
                               lambda: add("undone", "default"), "/handler")
        serve(list, "/guide/sku")
        self.assert_kept(*["class declared dispatch handler hidden sku"] * 2)

    def test_declaration_of_an_admin(self) -> None:
        declared = assent.django.distributed(type("Declared", (admin.ModelAdmin,), {}))
        for kind in (admin.ModelAdmin, declared):
            urls = kind(Entry, admin.AdminSite(f"site {kind.__name__}")).get_urls()
            self.assertEqual({is_declared(one.callback, "POST") for one in urls if one.name},
                             {kind is declared})

    def test_transaction_control_as_text_is_refused(self) -> None:
        def work() -> None:
            add("a", alias)
            self.assertRaisesRegex(assent.InvalidArgument, "transaction.atomic", execute,
                                   connections[alias], sql)

        for alias in ALIASES:
            for sql in ("COMMIT", "SELECT '\\\\'; ROLLBACK", "START TRANSACTION"):
                self.assertRaises(assent.Aborted, serve, work)
                self.assertRaises(assent.Aborted, assent.django.atomic(work))
        self.assert_kept("", "")

    def test_rollback_across_a_call_aborts(self) -> None:
        def work() -> None:
            for _ in range(used):
                add("a", alias)
            if earlier:
                assent.headers()
            with suppress(KeyError), transaction.atomic(alias):
                if not earlier:
                    assent.headers()
                raise KeyError

        for alias, used, earlier in (("default", 0, False), ("stock", 1, False),
                                     ("default", 1, True)):
            self.assertRaisesRegex(assent.Aborted, "another service", assent.django.atomic(work))
            self.assertRaisesRegex(assent.Aborted, "another service", serve, work, "/declared")
        self.assert_kept("", "")

    def test_write_on_a_second_alias_is_refused(self) -> None:
        def work() -> None:
            add("a", "default")
            Entry.objects.using("replica").count()
            self.assertRaisesRegex(assent.InvalidArgument, "'replica' would not be part", add,
                                   "b", "replica")

        self.assertRaises(assent.Aborted, serve, work)
        self.assert_kept("", "")

    def test_publishing_counts_as_a_write(self) -> None:
        def work() -> None:
            self.assertIn("assent.detached", str(in_executor(lambda: publish("default"))))
            self.assertRaisesRegex(assent.InvalidArgument, "would not be part", publish, "replica")

        def publish(alias: str) -> None:
            execute(connections[alias], "SELECT assent_publish('events', 'key', '{}')")

        self.assertRaises(assent.Aborted, serve, work)
        self.assertRaises(assent.Aborted, assent.django.atomic(work))

    def test_scope_inside_a_plain_block_is_refused(self) -> None:
        if "TEST_MODE" in self.options and VERSION < (4, 1):
            self.skipTest("it needs Django 4.1")
        work = mock.Mock()
        begins: List[Callable[[], Any]] = [assent.django.atomic(lambda: work()),
                                           lambda: assent.django.run(work)]
        for alias in ALIASES:
            for begin in begins:
                with transaction.atomic(alias):
                    self.assertRaisesRegex(assent.InvalidArgument, "already in an atomic", begin)
        work.assert_not_called()

    def test_inner_scope_undoes_the_databases_that_it_omits(self) -> None:
        with assent.django.atomic():
            with suppress(KeyError), assent.django.atomic("default"):
                add("undone", *ALIASES)
                raise KeyError
            add("a", *ALIASES)
        self.assert_kept("a", "a")

    def test_writes_of_other_threads_are_refused(self) -> None:
        def work() -> None:
            for run in (in_executor, in_thread, in_task, in_event_loop):
                self.assertIn("assent.detached", str(run(lambda: add("stray", "default"))))
                self.assertIsNone(run(Entry.objects.using("stock").count))
            self.assertIn("assent.detached", str(in_executor(lambda: add("stray", "replica"))))
            async_to_sync(sync_to_async(add))(value, "default")  # It returns to this thread.

        value = "a"
        serve(work)
        value = "b"
        assent.django.atomic(work)()
        self.assert_kept("a b", "")

    def test_other_threads_call_only_common_functions(self) -> None:
        def call() -> None:
            execute(connections["default"], "SELECT txid_current()")

        def read() -> None:
            now = functions.Now()
            for alias in ALIASES:
                list(Entry.objects.using(alias).filter(v__icontains="a", v__regex="a").annotate(
                    a=functions.TruncMonth(now), b=functions.ExtractWeekDay(now),
                    c=functions.Concat(functions.Left("v", 1), functions.Substr("v", 2))))

        with assent.django.atomic():
            for run in (in_executor, in_thread, in_task):
                self.assertIn("if it only reads", str(run(call)))
                self.assertIsNone(run(assent.detached()(call)))
                self.assertIsNone(run(read))

    def test_scope_of_another_thread_is_refused(self) -> None:
        with self.assertRaisesRegex(assent.Aborted, "another connection"), assent.django.atomic():
            add("a", "default")
            in_executor(lambda: assent.django.atomic(add)("b", "default"))
        self.assert_kept("", "")

    def test_late_write_is_refused(self) -> None:
        with assent.django.atomic():
            late = contextvars.copy_context()
        blocks: List[Any] = [ExitStack(), assent.django.atomic()]
        for block in blocks:
            with block:
                self.assertRaisesRegex(assent.InvalidArgument, "has ended", late.run, execute,
                                       connections["default"], insert("late"))
        self.assert_kept("", "")


class Production(Common):
    def statements(self, engine: str, work: Callable[[], Any]) -> List[bytes]:
        """Those that MariaDB receives for a request."""
        def record(request: bytes) -> bytes:
            found.append(request)
            return request

        found: List[bytes] = []
        original = connections["stock"]
        with ExitStack() as stack:
            tap = stack.enter_context(closing(Wiretap(original.settings_dict["PORT"])))
            options: Dict[str, Any] = {"ssl_disabled": True}
            if original.Database.__name__ == "MySQLdb":
                encrypts = original.Database.version_info >= (2,)
                options = {"ssl_mode": "DISABLED"} if encrypts else {}
            stack.callback(connections.__setitem__, "stock", original)
            stock = connections["stock"] = load_backend(f"{engine}.mysql").DatabaseWrapper(
                {**original.settings_dict, "PORT": tap.port, "OPTIONS": options}, "stock")
            stack.enter_context(closing(stock)).ensure_connection()
            if engine != BACKENDS:
                stack.enter_context(django_test.modify_settings(
                    MIDDLEWARE={"remove": "assent.django.Middleware"}))
            Entry.objects.using("stock").create(v="warm").delete()
            tap.edit = record
            with suppress(IntegrityError):
                serve(work)
            self.assertTrue(stock.connection.get_autocommit())
        EntriesTest.setUp(self)
        return found

    def test_mariadb_gets_the_statements_of_plain_django(self) -> None:
        def nested() -> None:
            with transaction.atomic("stock"):
                add("a", "stock")
                with suppress(IntegrityError), transaction.atomic("stock"):
                    add("a", "stock")

        def marked() -> None:
            add("a", "stock")
            transaction.set_rollback(True, "stock")

        works: List[Callable[[], Any]] = [
            lambda: add("a", "stock"), nested, marked, lambda: add("a", "stock", "stock"),
            lambda: [assent.current(), add("a", "stock")]]
        for middleware in ([], [f"{__name__}.in_atomic"]):
            with django_test.modify_settings(MIDDLEWARE={"append": middleware}):
                for work in works:
                    ours = self.statements(BACKENDS, work)
                    self.assertEqual(ours, self.statements("django.db.backends", work))
                    self.assertIn(b"INSERT", b"".join(ours))

    def test_undeclared_deadlock_victim_keeps_nothing_even_if_it_goes_on(self) -> None:
        def work() -> None:
            execute(stock, insert("a"))
            waiter.start()
            self.assertRaises(OperationalError, execute, stock, insert("r0"))
            execute(stock, insert("z"))

        stock, rival = connections["stock"], self.cluster.connect_mariadb()
        self.addCleanup(rival.close)
        for number in range(20):  # The victim is the transaction that has done less.
            execute(rival, insert(f"r{number}"))
        waiter = threading.Thread(target=execute, args=(rival, insert("a")))
        self.assertRaisesRegex(OperationalError, "Deadlock", serve, work)
        waiter.join()
        rival.rollback()
        self.assert_kept("", "")

    def test_commit_on_the_driver_is_reported(self) -> None:
        endings: List[Callable[[], Any]] = [list, assent.headers, lambda: add("undone", "default"),
                                            lambda: add("undone", "stock"), lambda: 1 / 0]
        for value, ending in zip("abcde", endings):
            with self.assertRaises(assent.AtomicityViolated), assent.django.atomic():
                add(value, "default")
                connections["default"].connection.commit()
                ending()
        self.assert_kept("a b c d e", "")

    def test_independent_work_commits_separately(self) -> None:
        with suppress(KeyError), assent.django.atomic():
            add("a", "audit")
            self.assertIsNone(in_executor(lambda: add("b", "audit")))
            with assent.detached():
                for value, run in zip("cde", (in_executor, in_thread, in_task)):
                    self.assertIsNone(run(lambda: add(value, "default")))
            raise KeyError
        self.assert_kept("a b c d e", "")

    def test_rollback_aborts_only_across_a_statement_of_an_agent(self) -> None:
        def work(before: str, inside: str) -> None:
            with assent.django.atomic("default") as tx:
                tx.execute("bank_my", insert(before))
                with suppress(KeyError), block("default"):
                    add("undone", "default")
                    if inside:
                        tx.execute("bank_my", insert(inside))
                    raise KeyError

        for value, block in zip("ab", (transaction.atomic, assent.django.atomic)):
            work(value, "")
            self.assertRaisesRegex(assent.Aborted, "agent", work, "before", "inside")
        self.assert_kept("", "a b")


class InTestMode(Common):
    options = {**guide["ASSENT"], "TEST_MODE": True}

    def test_hooks_of_a_request_run_outside_its_scope(self) -> None:
        def work() -> None:
            for alias in ALIASES[::-1]:
                transaction.on_commit(functools.partial(hook, alias), alias)

        def hook(alias: str) -> None:
            seen.append((alias, in_executor(lambda: add("a", alias))))

        seen: List[Any] = []
        serve(work)
        self.assertEqual(seen, [("default", None), ("stock", None)])
        self.assert_kept("a", "a")


class InTestCase(django_test.TestCase, Common):  # type: ignore[misc]
    options = InTestMode.options
    databases = "__all__"

    def assert_kept(self, *expected: str) -> None:
        self.assertEqual(tuple(" ".join(sorted(row.v for row in Entry.objects.using(alias)))
                               for alias in ALIASES), expected)


del Common  # Only its subclasses run.


class WithoutSafeguards(Configured):
    options = {}

    def test_each_hazard_warns_once(self) -> None:
        def after_headers(value: str) -> None:
            assent.headers()
            with suppress(KeyError), transaction.atomic():
                raise KeyError

        hazards: List[Callable[[str], Any]] = [
            lambda value: in_task(lambda: add(value, "default")),
            lambda value: add(value, "replica"),
            lambda value: [add(value, "default"), execute(connections["default"], "COMMIT")],
            lambda value: [add(value, "default"), connections["default"].connection.commit()],
            after_headers]
        for name, hazard in zip("abcde", hazards):
            with self.assertLogs("assent") as logs:
                for number in "12":
                    serve(lambda: hazard(name + number))
            self.assertEqual(["ASSENT_SAFEGUARDS" in line for line in logs.output], [True])
        self.assert_kept("a1 a2 b1 b2 c1 c2 d1 d2", "")

    def test_rollback_across_a_read_of_the_headers_aborts(self) -> None:
        def work() -> None:
            add("a", "default")
            with suppress(KeyError), transaction.atomic():
                assent.headers()
                raise KeyError

        self.assertRaisesRegex(assent.Aborted, "can't undo the call", assent.django.atomic(work))
        self.assert_kept("", "")

    def test_undeclared_request_is_promoted(self) -> None:
        serve(lambda: add("a", "stock", "default"))
        self.assert_kept("a", "a")

    def test_rollback_across_a_read_of_an_agent_only_warns(self) -> None:
        with self.assertLogs("assent"), assent.django.atomic("default") as tx:
            add("a", "default")
            with suppress(KeyError), transaction.atomic():
                tx.execute("bank_my", "SELECT 1")
                raise KeyError
        self.assert_kept("a", "")


class DriverConnections(Configured):
    """These tests come last, because enlisting a connection wraps the drivers and threads."""

    def test_inner_scope_cannot_undo_an_enlisted_connection(self) -> None:
        other = self.enterContext(closing(self.cluster.connect_mariadb()))
        with self.assertRaisesRegex(assent.Aborted, "not Django's"):
            with assent.django.atomic("default") as tx:
                tx.enlist("bank_my", other)
                with suppress(KeyError), assent.django.atomic("default"):
                    execute(other, insert("a"))
                    raise KeyError
        self.assert_kept("", "")
