"""Assent's backends with packages that observe Django's transactions or choose by ENGINE.
test_django_processes.py runs it."""
import io
import unittest
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, redirect_stdout, suppress
from queue import Queue
from typing import TYPE_CHECKING, Any, Callable, Iterator, List
from unittest import mock

import assent
import django_setup
from assent_testkit.timeouts import HANG_TIMEOUT
from django.apps import apps
from django.core import checks
from django.core.cache import cache
from django.core.management import call_command
from django.db import IntegrityError, NotSupportedError, connections, transaction
from django.http import Http404, HttpResponse
from django.test import Client, override_settings
from django.urls import path
from entries import EntriesTest, execute, require, sample

if TYPE_CHECKING:
    import assent.django

ALIASES = ("default", "stock")
ASSENT = "assent.django.Middleware"
REVERSION = "reversion.middleware.RevisionMiddleware"
Work = Callable[[], Any]


def absent_redis() -> Any:
    """It stores nothing. The tests observe the signal that follows each invalidation."""
    return mock.Mock(**{"info.return_value": {"redis_version": "7"}, "get.return_value": None})


DATABASES = {alias: django_setup.database(vendor, "assent.django.backends", ATOMIC_REQUESTS=True)
             for alias, vendor in zip(ALIASES, ("postgresql", "mysql"))}
DATABASES["default"]["OPTIONS"] = {"options": "-c search_path=packages,public"}
ENGINE_SETTINGS: Any = {}
exec(sample("DBBACKUP", "django", "reference"), {}, ENGINE_SETTINGS)
Entry = django_setup.configure(
    __name__, ASSENT=django_setup.servers(), MIDDLEWARE=[ASSENT], DATABASES=DATABASES,
    INSTALLED_APPS=["django.contrib.auth", "django.contrib.contenttypes", "cachalot", "cacheops",
                    "dbbackup", "django_extensions", "procrastinate.contrib.django", "reversion"],
    CACHEOPS={"shop.*": {"ops": (), "timeout": 60}}, CACHEOPS_REDIS={},
    CACHEOPS_CLIENT_CLASS=f"{__name__}.absent_redis", **ENGINE_SETTINGS)
require("assent.django")
other_thread = ThreadPoolExecutor(1)
action: Work = list  # The body of the view.


def tearDownModule() -> None:
    connections.close_all()
    elsewhere(connections.close_all)
    other_thread.shutdown()
    assent.django.client().close()


def view(request: Any) -> Any:
    action()
    return HttpResponse(status=201)


urlpatterns = [path("", view)]


def post(work: Work, **headers: str) -> int:
    with mock.patch(f"{__name__}.action", work):
        return int(Client(raise_request_exception=False).post("/", **headers).status_code)


def in_this_thread(work: Work) -> Any:
    return work()


def elsewhere(work: Work) -> Any:
    with assent.detached():
        return other_thread.submit(work).result()


def call_service(work: Work) -> int:
    header = assent.headers()[assent.HEADER]
    return int(elsewhere(lambda: post(work, HTTP_ASSENT_TRANSACTION=header)))


def add(value: str, aliases: Any = ALIASES) -> None:
    for alias in aliases:
        Entry.objects.using(alias).create(v=value)


def read() -> List[str]:
    """Through cachalot."""
    return [" ".join(Entry.objects.using(alias).order_by("v").values_list("v", flat=True))
            for alias in ALIASES]


def in_block(work: Work) -> None:
    assent.django.atomic(work)()


def in_run(work: Work) -> None:
    def attempt(_: Any) -> None:
        work()

    assent.django.run(attempt)


SCOPES: List[Callable[[Work], Any]] = [in_block, in_run, post]


@contextmanager
def connected(signal: Any, receiver: Any) -> Iterator[None]:
    signal.connect(receiver, weak=False)
    try:
        yield
    finally:
        signal.disconnect(receiver)


class QueryCaches(EntriesTest):
    def setUp(self) -> None:
        super().setUp()
        cache.clear()
        # For each invalidation, the rows that were committed in PostgreSQL and MariaDB by then.
        self.cacheops: "Queue[List[str]]" = Queue()
        self.cachalot: "Queue[List[str]]" = Queue()
        for signal, seen in ((require("cacheops.signals").cache_invalidated, self.cacheops),
                             (require("cachalot.signals").post_invalidation, self.cachalot)):
            self.enterContext(connected(signal, lambda seen=seen, **_: seen.put([
                *execute(self.pg, "SELECT v FROM entries"),
                *execute(self.my, "SELECT v FROM entries")])))

    def tearDown(self) -> None:
        self.assert_published()
        for run in (in_this_thread, elsewhere):  # No level of a block is left behind.
            for alias in ALIASES:
                run(lambda: Entry.objects.using(alias).create(v="later").delete())
                for seen in (self.cacheops, self.cachalot):
                    self.assertFalse(seen.empty())
                    seen.queue.clear()

    def assert_published(self, *expected: List[str]) -> None:
        for seen in (self.cacheops, self.cachalot):
            self.assertEqual([seen.get(timeout=HANG_TIMEOUT) for _ in expected], list(expected))
            self.assertTrue(seen.empty())

    def test_rolled_back_rows_are_not_served(self) -> None:
        def work() -> None:
            add("a")
            self.assertEqual(read(), ["a", "a"])
            end()

        ends: List[Work] = [lambda: 1 / 0, lambda: transaction.set_rollback(True)]
        for scope in SCOPES:
            for end in ends:
                with suppress(ZeroDivisionError):
                    scope(work)
                self.assertEqual([read(), elsewhere(read)], [["", ""]] * 2)

    def test_invalidations_follow_the_commit_and_precede_the_hooks(self) -> None:
        def work() -> None:
            add("a", aliases)
            self.assertEqual(elsewhere(read), ["", ""])
            self.assert_published()
            transaction.on_commit(lambda: counts.append(self.cacheops.qsize()))

        for scope in SCOPES:
            for aliases in (ALIASES, ALIASES[:1], ALIASES[1:]):
                counts: List[int] = []
                self.assertIn(scope(work), (None, 201))
                self.assertEqual(counts, [len(aliases)])
                self.assert_published(*[["a"] * len(aliases)] * len(aliases))
                self.assertEqual(elsewhere(read), ["a" * (one in aliases) for one in ALIASES])
                super().setUp()
                cache.clear()

    def test_failed_commit_publishes_nothing(self) -> None:
        def work() -> None:
            add("a")
            execute(connections["default"], "INSERT INTO late VALUES (1), (1)")
            read()

        execute(self.pg, "CREATE TABLE late (n int UNIQUE DEFERRABLE INITIALLY DEFERRED)")
        self.addCleanup(execute, self.pg, "DROP TABLE late")
        self.assertRaises(IntegrityError, in_block, work)
        self.assertEqual(post(work), 500)
        self.assertEqual(read(), ["", ""])

    def test_unknown_outcome_invalidates(self) -> None:
        def lose_reply(membership: Any) -> None:
            commit(membership)
            raise assent.OutcomeUnknown("the reply was lost")

        members = require("assent._integrations.django.member").Membership
        commit = members.commit_alone
        with mock.patch.object(members, "commit_alone", lose_reply):
            self.assertRaises(assent.OutcomeUnknown, in_block, lambda: add("a", ["stock"]))
            self.assert_published(["a"])
            self.assertEqual(post(lambda: add("b", ["stock"])), 500)
            self.assert_published(["a", "b"])

    def test_failed_invalidation_does_not_stop_the_others(self) -> None:
        with connected(require("cacheops.signals").cache_invalidated, lambda **_: 1 / 0):
            self.assertRaises(ZeroDivisionError, in_block, lambda: add("a"))
        self.assertEqual(self.cacheops.qsize(), 2)
        for seen in (self.cacheops, self.cachalot):
            seen.queue.clear()

    def test_called_service_waits_for_the_outcome(self) -> None:
        def serve() -> None:
            add(value)
            read()

        for value in ("undone", "a"):
            with suppress(ZeroDivisionError), assent.django.atomic():
                self.assertEqual(call_service(serve), 201)
                self.assertEqual(elsewhere(read), ["", ""])
                self.assert_published()
                if value == "undone":
                    raise ZeroDivisionError
        self.assert_published(["a", "a"], ["a", "a"])
        self.assertEqual(elsewhere(read), ["a", "a"])

    def test_calls_of_one_transaction_bypass_the_caches(self) -> None:
        self.enterContext(mock.patch.object(assent.django.client()._shared.safeguards, "on", True))
        seen: List[List[str]] = []
        self.assertEqual(elsewhere(read), ["", ""])
        with assent.django.atomic():
            for work in (lambda: add("a"), lambda: seen.append(read())):
                self.assertEqual(call_service(work), 201)
            self.assertEqual([*seen, elsewhere(read)], [["a", "a"], ["", ""]])
            self.assert_published()
        self.assert_published(["a", "a"], ["a", "a"])
        self.assertEqual(elsewhere(read), ["a", "a"])

    def test_test_mode(self) -> None:
        assent.django.client().close()
        self.enterContext(override_settings(ASSENT={"TEST_MODE": True}))
        assent.django.client.cache_clear()
        self.addCleanup(assent.django.client.cache_clear)
        in_block(lambda: add("a", ["default"]))
        self.assert_published(["a"])


class WithTables(EntriesTest):
    """The tables of the packages are in a schema of their own."""

    def setUp(self) -> None:
        super().setUp()
        execute(self.pg, "CREATE SCHEMA packages")
        self.addCleanup(execute, self.pg, "DROP SCHEMA packages CASCADE")

    def test_reversion(self) -> None:
        def work(name: str) -> None:
            group.objects.create(name=name)
            add(name, ["stock"])
            if name == "missing":
                raise Http404

        with connections["default"].schema_editor() as editor:
            for label in ("contenttypes", "auth", "reversion"):
                for model in apps.get_app_config(label).get_models():
                    editor.create_model(model)
        group = require("reversion").register(apps.get_model("auth.Group"))
        for name, order in (("a", [REVERSION, ASSENT]), ("b", [ASSENT, REVERSION])):
            with override_settings(MIDDLEWARE=order):
                self.assertEqual([post(lambda: work(name)), post(lambda: work("missing"))],
                                 [201, 404])
        with override_settings(MIDDLEWARE=[ASSENT, REVERSION]):
            for name in ("undone", "c"):
                with assent.django.atomic():
                    self.assertEqual(call_service(lambda: work(name)), 201)
                    transaction.set_rollback(name == "undone")
        with override_settings(MIDDLEWARE=[ASSENT, REVERSION]), \
                mock.patch(f"{REVERSION}.atomic", False):
            self.assertEqual(post(lambda: work("d")), 201)
        self.assert_kept("", "a b c d")
        self.assertEqual(execute(self.pg, "SELECT object_repr FROM packages.reversion_version "
                                          "ORDER BY id"), ["a", "b", "c", "d"])

    def test_procrastinate(self) -> None:
        def work(value: str, keep: bool = True) -> None:
            app.configure_task("send_mail").defer(value=value)
            add(value, ["stock"])
            transaction.set_rollback(not keep)

        app = require("procrastinate.contrib.django").app
        default = connections["default"]
        execute(default, app.schema_manager.get_schema())
        self.assertRaisesRegex(NotSupportedError, "NOTIFY", in_block, lambda: work("refused"))
        migration: Any = {}
        exec(sample("procrastinate", "django", "reference"),
             {"migrations": require("django.db.migrations")}, migration)
        execute(default, migration["operations"][0].sql)
        in_block(lambda: work("undone", keep=False))
        in_block(lambda: work("a"))
        self.assert_kept("", "a")
        self.assertEqual(execute(default, "SELECT args->>'value' FROM procrastinate_fetch_job_v2("
                                          "NULL, NULL)"), ["a"])
        self.assertEqual(execute(default, "SELECT count(*) FROM procrastinate_jobs"), [1])


class SystemChecks(unittest.TestCase):
    def warnings(self, without: str = "", **changes: Any) -> List[Any]:
        with override_settings(**changes, **{name: () for name in without.split()}):
            found = [one for one in checks.run_checks(tags=[checks.Tags.compatibility])
                     if one.id.startswith("assent.")]
        self.assertLessEqual({one.level for one in found}, {checks.WARNING})
        return found

    def test_each_missing_setting_is_named(self) -> None:
        self.assertEqual(self.warnings(), [])
        for name, value in ENGINE_SETTINGS.items():
            found = self.warnings(without=name)
            self.assertEqual(len(found), len(value), name)
            for warning, engine in zip(found, value):
                self.assertIn(name, warning.hint)
                self.assertIn(f"{engine!r}: {value[engine]!r}" if isinstance(value, dict) else
                              engine, warning.hint)
        with mock.patch.object(apps, "is_installed", lambda _: False):
            self.assertEqual(self.warnings(without=" ".join(ENGINE_SETTINGS)), [])

    def test_other_settings_have_the_same_effect(self) -> None:
        connectors = {alias: {"CONNECTOR": "shop.Connector"} for alias in ALIASES}
        self.assertEqual(self.warnings("DBBACKUP_CONNECTOR_MAPPING",
                                       DBBACKUP_CONNECTORS=connectors), [])
        others: Any = {"CACHALOT_DATABASES": ALIASES}, {"CACHALOT_USE_UNSUPPORTED_DATABASE": True}
        for other in others:
            self.assertEqual(self.warnings("CACHALOT_ADDITIONAL_SUPPORTED_DATABASES", **other), [])

    def test_the_settings_work(self) -> None:
        self.assertEqual(require("cachalot.settings").cachalot_settings.CACHALOT_DATABASES,
                         set(ALIASES))
        for alias, connector in zip(ALIASES, ("PgDumpBinaryConnector", "MysqlDumpConnector")):
            self.assertEqual(type(require("dbbackup.db.base").get_connector(alias)).__name__,
                             connector)
        for alias, scheme in zip(ALIASES, ("postgresql://", "mysql://")):
            with redirect_stdout(output := io.StringIO()):
                call_command("sqldsn", database=alias, style="uri")
            self.assertIn(scheme, output.getvalue())

    def test_order_of_the_middleware(self) -> None:
        self.assertEqual(self.warnings(MIDDLEWARE=[ASSENT, REVERSION]), [])
        self.assertEqual([one.id for one in self.warnings(MIDDLEWARE=[REVERSION, ASSENT])],
                         ["assent.W004"])
