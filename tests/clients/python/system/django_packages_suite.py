"""Assent's backends with packages that observe Django's transactions. test_django_processes.py
runs it."""
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from queue import Queue
from typing import TYPE_CHECKING, Any, Callable, Iterator, List
from unittest import mock

import assent
import django_setup
from assent_testkit.timeouts import HANG_TIMEOUT
from django.core.cache import cache
from django.db import IntegrityError, connections, transaction
from django.http import HttpResponse
from django.test import Client, override_settings
from django.urls import path
from entries import EntriesTest, execute, require

if TYPE_CHECKING:
    import assent.django

ALIASES = ("default", "stock")
ASSENT = "assent.django.Middleware"
Work = Callable[[], Any]


def absent_redis() -> Any:
    """It stores nothing. The tests observe the signal that follows each invalidation."""
    return mock.Mock(**{"info.return_value": {"redis_version": "7"}, "get.return_value": None})


Entry = django_setup.configure(
    __name__, ASSENT=django_setup.servers(), MIDDLEWARE=[ASSENT],
    INSTALLED_APPS=["cachalot", "cacheops"], CACHALOT_DATABASES=ALIASES,
    CACHEOPS={"shop.*": {"ops": (), "timeout": 60}}, CACHEOPS_REDIS={},
    CACHEOPS_CLIENT_CLASS=f"{__name__}.absent_redis",
    DATABASES={alias: django_setup.database(vendor, "assent.django.backends", ATOMIC_REQUESTS=True)
               for alias, vendor in zip(ALIASES, ("postgresql", "mysql"))})
require("assent.django")
other_thread = ThreadPoolExecutor(1)
action: Work = list  # What the view does.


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
    assent.django.run(lambda _: work())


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
        for scope in (in_block, in_run, post):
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

        for scope in (in_block, in_run, post):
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

    def test_test_mode(self) -> None:
        assent.django.client().close()
        self.enterContext(override_settings(ASSENT={"TEST_MODE": True}))
        assent.django.client.cache_clear()
        self.addCleanup(assent.django.client.cache_clear)
        in_block(lambda: add("a", ["default"]))
        self.assert_published(["a"])
