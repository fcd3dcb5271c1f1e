"""A team's own tests in test mode: no server, SQLite, and a test database on PostgreSQL.
test_django_processes.py runs it."""
import unittest
from contextlib import suppress
from typing import Any, Dict, List, Optional, Tuple
from unittest import mock

import assent
import assent.django
import django
import django_setup
import pytest
from assent.django import publish
from django.core.exceptions import ImproperlyConfigured
from django.core.handlers.wsgi import WSGIHandler
from django.db import IntegrityError, connections, transaction
from django.http import HttpResponse
from django.test import Client, SimpleTestCase, TestCase, TransactionTestCase, utils
from django.urls import path
from entries import sample
from outbox_setup import texts
from resumed_setup import call

ALIASES = ("default", "stock")
settings: Any = {"DATABASES": {
    "default": django_setup.database("postgresql", "assent.django.backends", ATOMIC_REQUESTS=True),
    "stock": {"ENGINE": "django.db.backends.sqlite3", "NAME": ":memory:", "ATOMIC_REQUESTS": False,
              "ASSENT_RESOURCE": "bank_my"}}}
exec(sample("TEST_MODE", "django"), {}, settings)
Entry = django_setup.configure(__name__, MIDDLEWARE=["assent.django.Middleware"], **settings)


def setUpModule() -> None:
    with unittest.TestCase().assertLogs("assent") as logs:
        assent.django.client()
    assert "not atomic" in logs.output[0]
    global created
    created = utils.setup_databases(0, False)
    for alias in ALIASES:
        with connections[alias].schema_editor() as editor:
            editor.create_model(Entry)


def tearDownModule() -> None:
    utils.teardown_databases(created, 0)


created: Any = None


def add(value: str) -> None:
    for alias in ALIASES:
        Entry.objects.using(alias).create(v=value)


def view(request: Any, value: str) -> Any:
    if value == "count":
        return HttpResponse(Entry.objects.count())
    with assent.django.atomic():
        add(value)
        publish("events", value)
    if value == "raise":
        raise ZeroDivisionError
    return HttpResponse(assent.headers()[assent.HEADER])


urlpatterns = [path("<value>", view)]


class Common:
    databases = set(ALIASES)

    def assert_kept(self: Any, *values: str) -> None:
        for alias in ALIASES:
            self.assertEqual([row.v for row in Entry.objects.using(alias).order_by("v")],
                             list(values))

    def setUp(self) -> None:
        self.published = assent.django.client().published
        self.published.clear()

    def tearDown(self) -> None:
        for alias in ALIASES:  # Django flushes only the tables of installed applications.
            Entry.objects.using(alias).all().delete()

    def test_blocks(self: Any) -> None:
        with assent.django.atomic(client_key="key") as tx:
            add("a")
            tx.lock("name")
            with self.assertRaises(IntegrityError), assent.django.atomic():
                add("undone")
                add("a")
        with suppress(ZeroDivisionError), assent.django.atomic():
            add("raised")
            raise ZeroDivisionError
        with assent.django.atomic():
            add("marked")
            transaction.set_rollback(True, "stock")
        assent.django.run(lambda _: add("b"))
        self.assert_kept("a", "b")

    def test_requests_and_joins(self: Any) -> None:
        header = self.client.post("/a").content.decode()
        self.assertRaises(ZeroDivisionError, self.client.post, "/raise")
        joined = self.client.post("/b", HTTP_ASSENT_TRANSACTION=header, HTTP_IDEMPOTENCY_KEY="k")
        self.assertEqual(joined.status_code, 200)
        self.assertIsNone(assent.current())
        self.assert_kept("a", "b")
        self.assertEqual(texts(self.published), "a b")

    def test_messages_of_scopes(self: Any) -> None:
        for alias in ALIASES:
            self.published.clear()
            with assent.django.atomic():
                with transaction.atomic(alias):
                    publish("events", "a", using=alias)
                with suppress(LookupError), assent.django.atomic():
                    with transaction.atomic(alias):
                        publish("events", "released and undone", using=alias)
                    raise LookupError
                savepoint = transaction.savepoint(alias)
                publish("events", "undone without a block", using=alias)
                transaction.savepoint_rollback(savepoint, alias)
                publish("events", "b", using=alias)
                self.assertEqual(self.published, [])
            with suppress(LookupError), assent.django.atomic():
                publish("events", "raised", using=alias)
                raise LookupError
            for marked in ALIASES:
                with assent.django.atomic():
                    publish("events", "marked", using=alias)
                    transaction.set_rollback(True, marked)
            assent.django.run(lambda _: publish("events", "c", using=alias))
            self.assertEqual(texts(self.published), "a b c")

    @unittest.skipIf(django.VERSION < (4, 1), "Django can't tell the blocks of a TestCase")
    def test_messages_of_plain_blocks(self: Any) -> None:
        with self.assertRaisesRegex(assent.InvalidArgument, "outside a transaction"):
            publish("events", "autocommit")
        with suppress(LookupError), transaction.atomic():
            publish("events", "raised")
            raise LookupError
        with suppress(LookupError), transaction.atomic():
            transaction.on_commit(mock.Mock(side_effect=LookupError))
            publish("events", "a")
            publish("events", "b")
        with transaction.atomic(savepoint=False):
            publish("events", "c")
        self.assertEqual(texts(self.published), "a b c")

    def test_message_outside_the_scope_is_refused(self: Any) -> None:
        with self.assertRaisesRegex(assent.InvalidArgument, "'stock'"):
            with transaction.atomic("stock"), assent.django.atomic("default"):
                publish("events", "", using="stock")
        with self.assertRaisesRegex(assent.InvalidArgument, "assent.django.publish"):
            with assent.django.atomic() as tx:
                tx.publish("bank_pg", "events", "")
        with self.assertRaisesRegex(assent.InvalidArgument, "'sqlite' has no outbox"):
            assent.django.declare_destinations("events", using="stock")
        self.assertEqual(self.published, [])

    def test_failed_call_needs_an_acknowledgement(self: Any) -> None:
        def converse(acknowledge: bool) -> None:
            with assent.Client(test_mode=True, safeguards=True).transaction() as tx:
                call(tx, serve, acknowledge)

        def serve(headers: Dict[str, str]) -> Tuple[int, Optional[str]]:
            response = Client(raise_request_exception=False).post(
                "/raise", HTTP_ASSENT_CALL=headers["assent-call"],
                HTTP_ASSENT_TRANSACTION=headers[assent.HEADER])
            return response.status_code, response["Assent-Receipt"]

        converse(acknowledge=True)
        with pytest.raises(assent.Aborted, match="not acknowledged"):
            converse(acknowledge=False)
        self.assert_kept()

    def test_write_outside_the_scope_is_refused(self: Any) -> None:
        with self.assertRaisesRegex(assent.InvalidArgument, "'stock' would not be part"):
            with transaction.atomic("stock"), assent.django.atomic("default"):
                add("a")
        self.assert_kept()


class RolledBack(Common, TestCase):  # type: ignore[misc]
    def test_hooks_can_be_captured(self) -> None:
        hook = mock.Mock()
        with self.captureOnCommitCallbacks() as captured, assent.django.atomic():
            transaction.on_commit(hook)
            publish("events", "")
        self.assertEqual((captured, hook.called), ([hook], False))

    def test_request_has_the_queries_of_django(self) -> None:
        with self.assertNumQueries(3):  # With the savepoint of ATOMIC_REQUESTS.
            self.client.get("/count")


class Committed(Common, TransactionTestCase):  # type: ignore[misc]
    def test_hooks_run_after_every_commit(self) -> None:
        seen: List[bool] = []
        with assent.django.atomic():
            for alias in ALIASES:
                transaction.on_commit(lambda: seen.extend(
                    connections[one].in_atomic_block for one in ALIASES), alias)
        self.assertEqual(seen, [False] * 4)


guide = {"assent": assent, "Order": Entry, "TestCase": TestCase}
exec(sample("django.publish(", "django") + sample("client().published", "django"), guide)
OrderTests = guide["OrderTests"]


class WithoutSafeguards(TestCase):  # type: ignore[misc]
    databases = set(ALIASES)

    def test_second_call_warns(self) -> None:
        header = self.client.post("/a").content.decode()
        with mock.patch.object(assent.django.client()._shared.safeguards, "on", False), \
                self.assertLogs("assent") as logs:
            for value in "bc":
                self.client.post(f"/{value}", HTTP_ASSENT_TRANSACTION=header)
        self.assertIn("does not see the writes of the first", "".join(logs.output))


class OneDatabase(TestCase):  # type: ignore[misc]
    def test_undeclared_database_is_left_alone(self) -> None:
        with assent.django.atomic():
            Entry.objects.create(v="a")
        self.assertEqual(Entry.objects.count(), 1)


OTHER = "django.middleware.common.CommonMiddleware"
JOIN, VIEW = "assent.django.JoinMiddleware", "assent.django.Middleware"


class Declaring(assent.django.JoinMiddleware):
    outer_middleware = [OTHER]


class Lenient(assent.django.Middleware):
    def fails(self, status: int) -> bool:
        return status >= 500


class OrderOfMiddleware(SimpleTestCase):  # type: ignore[misc]
    def start(self, *middleware: str) -> None:
        with self.settings(MIDDLEWARE=middleware):
            WSGIHandler()

    def test_wrong_orders_are_refused(self) -> None:
        lenient, declaring = f"{__name__}.Lenient", f"{__name__}.Declaring"
        for order in ([JOIN, OTHER, VIEW], [lenient, OTHER], [OTHER, declaring, VIEW]):
            self.start(*order)
        for why, order in (("first in MIDDLEWARE", [OTHER, VIEW]), ("also list", [JOIN]),
                           ("first in MIDDLEWARE", [OTHER, JOIN, VIEW]),
                           ("overrides fails", [JOIN, lenient])):
            self.assertRaisesRegex(ImproperlyConfigured, why, self.start, *order)

    def test_without_safeguards_it_only_warns(self) -> None:
        with mock.patch.object(assent.django.client()._shared.safeguards, "on", False), \
                self.assertLogs("assent") as logs:
            self.start(OTHER, VIEW)
        self.assertIn("first in MIDDLEWARE", logs.output[0])
