"""Django's backends against Assent's, with persistent connections. Assent's scopes cover both
databases, and use one."""
from functools import partial
from typing import Any, Callable, Iterator, List, Sequence

import django_setup
from comparison import BARE_XID, WORKLOADS, Comparison, Variant, repeated
from django.core.handlers.wsgi import WSGIHandler
from django.db import connections, models, transaction
from django.http import HttpResponse
from django.test import RequestFactory, override_settings
from django.urls import path
from entries import execute, require

# The vendor, the alias with Django's backend, and the alias with Assent's.
DATABASES = {"PostgreSQL": ("postgresql", "default", "orders"),
             "MariaDB": ("mysql", "plain_stock", "stock")}
SCOPED = [scoped for _, _, scoped in DATABASES.values()]


def view(request: Any) -> Any:
    request.META["work"]()
    return HttpResponse()


urlpatterns = [path("", view)]


def configure() -> Any:
    """Returns the model."""
    databases = {}
    for vendor, plain, scoped in DATABASES.values():
        databases[plain] = django_setup.database(vendor, "django.db.backends", ASSENT_RESOURCE=None)
        databases[scoped] = django_setup.database(vendor, "assent.django.backends")
    django_setup.configure(__name__, ASSENT=django_setup.servers(), DATABASES=databases)
    return type("Counter", (models.Model,), {
        "__module__": __name__, "id": models.IntegerField(primary_key=True),
        "n": models.IntegerField(),
        "Meta": type("Meta", (), {"app_label": "shop", "db_table": "counters"})})


def statement(model: Any, workload: str, alias: str) -> None:
    if workload == "read":
        model.objects.using(alias).get(pk=1)
    else:
        model.objects.using(alias).filter(pk=1).update(n=models.F("n") + 1)


def in_block(atomic: Callable[[], Any], work: Callable[[], None]) -> None:
    with atomic():
        work()


def in_xa(alias: str, work: Callable[[], None]) -> None:
    database = connections[alias]
    execute(database, f"XA START {BARE_XID}")
    work()
    execute(database, f"XA END {BARE_XID}")
    execute(database, f"XA COMMIT {BARE_XID} ONE PHASE")


def requests(middleware: List[str], atomic: Sequence[str], work: Callable[[], None]) -> Variant:
    """`atomic`: the aliases that have ATOMIC_REQUESTS."""
    with override_settings(MIDDLEWARE=middleware):
        handler = WSGIHandler()
    environ = RequestFactory().get("/", work=work).environ

    def run(count: int) -> None:
        for alias in connections:
            connections[alias].settings_dict["ATOMIC_REQUESTS"] = alias in atomic
        for _ in range(count):
            response = handler(environ, lambda *_: None)
            response.close()
            assert response.status_code == 200
        for alias in atomic:
            connections[alias].settings_dict["ATOMIC_REQUESTS"] = False

    return run


def generate() -> Iterator[Comparison]:
    model, scope = configure(), require("assent.django").atomic
    for database, (vendor, plain, scoped) in DATABASES.items():
        for workload in WORKLOADS:
            theirs, ours = (partial(statement, model, workload, one) for one in (plain, scoped))
            yield Comparison(
                "Django, block", database, workload,
                repeated(partial(in_block, partial(transaction.atomic, plain), theirs)),
                repeated(partial(in_block, scope, ours)),
                repeated(partial(in_xa, plain, theirs)) if vendor == "mysql" else None)
            yield Comparison("Django, request", database, workload, requests([], [plain], theirs),
                             requests(["assent.django.Middleware"], SCOPED, ours))
