"""The state with which a called service's commit hooks run. test_django_processes.py runs it, with
Assent's backend and with Django's own."""
import os
import sys
import types
from contextlib import ExitStack, contextmanager
from contextvars import ContextVar
from queue import Queue
from typing import Any, Callable, Iterator, List
from unittest import mock

import assent
import django_setup
from asgiref.sync import async_to_sync
from assent_testkit.timeouts import HANG_TIMEOUT
from django import urls
from django.conf import settings
from django.db import connections, transaction
from django.http import HttpResponse
from django.test import Client, override_settings
from django.utils import timezone, translation
from entries import EntriesTest, execute, require

ASSENT, TENANT = "assent.django.Middleware", f"{__name__}.select_tenant"
SCHEMAS = ("public", "acme", "bolt")
ZONES = {"acme": "Asia/Tokyo", "bolt": "Europe/Paris"}
LANGUAGES = {"acme": "ja", "bolt": "fr"}
request_id: ContextVar[str] = ContextVar("request_id", default="")
seen: "Queue[Any]" = Queue()
action: Callable[[], Any] = list  # The body of the view.


def load_backend(name: str) -> Any:
    if name != "DatabaseWrapper":
        raise AttributeError(name)
    base = require("django_tenants.postgresql_backend.base").DatabaseWrapper
    if os.environ.get("ASSENT_TEST_OWN_BACKEND"):
        return base
    return type(name, (require("assent.django.backends").ScopeMixin, base), {})


backend = sys.modules["tenants.postgresql.base"] = types.ModuleType("base")
vars(backend)["__getattr__"] = load_backend
Entry = django_setup.configure(
    __name__, ASSENT=django_setup.servers(), INSTALLED_APPS=["django.contrib.contenttypes"],
    DATABASES={"default": django_setup.database("postgresql", "tenants", ATOMIC_REQUESTS=True)})
integration = require("assent.django")


def tearDownModule() -> None:
    connections.close_all()
    integration.client().close()


@contextmanager
def tenant(name: str) -> Iterator[None]:
    with ExitStack() as stack:
        stack.callback(request_id.reset, request_id.set(name))
        stack.enter_context(require("django_tenants.utils").schema_context(name))
        stack.enter_context(translation.override(LANGUAGES[name]))
        stack.enter_context(timezone.override(ZONES[name]))
        yield


def select_tenant(get_response: Any) -> Any:
    """A middleware."""
    return tenant("acme")(get_response)


def view(request: Any) -> Any:
    action()
    return HttpResponse(status=201)


urlpatterns = [urls.path("", view)]


def hook() -> None:
    Entry.objects.create(v="hook")
    seen.put((request_id.get(), translation.get_language(), timezone.get_current_timezone_name(),
              urls.get_urlconf()))


class Hooks(EntriesTest):
    def setUp(self) -> None:
        super().setUp()
        for schema in SCHEMAS[1:]:
            execute(self.pg, f"CREATE SCHEMA {schema} CREATE TABLE entries (v text)")
            self.addCleanup(execute, self.pg, f"DROP SCHEMA {schema} CASCADE")

    def serve(self, work: Callable[[], Any], joined: bool) -> None:
        with self.client.transaction() as tx, mock.patch(f"{__name__}.action", work):
            headers = {"HTTP_ASSENT_TRANSACTION": tx.headers()[assent.HEADER]} if joined else {}
            with assent.detached():
                self.assertEqual(Client().post("/", **headers).status_code, 201)

    def check(self, work: Callable[[], Any], *tenants: str) -> None:
        """A request without the header gives the same result."""
        def write_and_work() -> None:
            execute(connections["default"], "DELETE FROM entries")
            work()

        for order in ([TENANT, ASSENT], [ASSENT, TENANT]):
            for joined in (False, True):
                with override_settings(MIDDLEWARE=order):
                    self.serve(write_and_work, joined)
                self.assertEqual([seen.get(timeout=HANG_TIMEOUT) for _ in tenants],
                                 [(one, LANGUAGES[one], ZONES[one], __name__) for one in tenants])
                self.assertEqual(self.take_written(), sorted(tenants))
        self.assertFalse({"on_commit", "savepoint_commit"} & vars(connections["default"]).keys())

    def take_written(self) -> List[str]:
        return [schema for schema in SCHEMAS
                for _ in execute(self.pg, f"DELETE FROM {schema}.entries RETURNING v")]

    def test_hook_of_an_atomic_request_has_the_state_at_the_end_of_the_view(self) -> None:
        self.check(lambda: transaction.on_commit(hook), "acme")
        self.check(tenant("bolt")(transaction.atomic(lambda: transaction.on_commit(hook))), "acme")

    def test_hook_of_another_request_has_the_state_at_the_end_of_its_block(self) -> None:
        def work() -> None:
            with tenant("bolt"):
                transaction.on_commit(hook)
                with transaction.atomic(), tenant("acme"):
                    transaction.on_commit(hook)
            with transaction.atomic():
                transaction.on_commit(hook)
                with transaction.atomic():
                    transaction.on_commit(hook)
                    transaction.set_rollback(True)

        with mock.patch.dict(settings.DATABASES["default"], ATOMIC_REQUESTS=False):
            self.check(work, "bolt", "bolt", "acme")

    def test_callback_of_the_join(self) -> None:
        async def in_async_view() -> None:
            assent.current().on_commit(hook)

        self.check(lambda: assent.current().on_commit(hook), "acme")
        self.check(async_to_sync(in_async_view), "acme")
