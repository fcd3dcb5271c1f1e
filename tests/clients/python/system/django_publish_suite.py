# mypy: allow-untyped-decorators
"""assent.django.publish on real outboxes. test_publish.py installs them, and runs this file."""
from contextlib import suppress
from functools import partial
from typing import Any, Dict, Iterator

import assent
import assent.django
import django_setup
import pytest
from assent.django import publish
from assent_testkit.clients import PATIENCE
from assent_testkit.cluster import shared
from django.db import DatabaseError, transaction
from django.http import HttpResponse
from django.test import Client
from django.urls import path
from outbox_setup import MY, PG, TRACE, Outboxes, publish_samples
from resumed_setup import call

RESOURCES = {"default": PG, "stock": MY}
django_setup.configure(
    __name__, MIDDLEWARE=["assent.django.JoinMiddleware", "assent.django.Middleware"],
    ASSENT={**django_setup.servers(), "SAFEGUARDS": True},
    DATABASES={alias: django_setup.database(vendor, "assent.django.backends", ATOMIC_REQUESTS=True)
               for alias, vendor in (("default", "postgresql"), ("stock", "mysql"))})
outboxes = Outboxes(shared())
each_database = pytest.mark.parametrize("alias", RESOURCES)


def view(request: Any, payload: str) -> Any:
    for alias in RESOURCES:
        publish("events", payload, key="one", using=alias)
    return HttpResponse(status=409 if payload == "refused" else 200)


urlpatterns = [path("<payload>", view)]


@pytest.fixture(autouse=True)
def nothing_else_is_published() -> Iterator[None]:
    yield
    assert [outboxes.payloads(one) for one in RESOURCES.values()] == ["", ""]


@each_database
def test_scope_stays_local(alias: str) -> None:
    with assent.django.atomic() as tx:
        expected = publish_samples(alias, partial(publish, using=alias))
    assert not tx.gtrid
    assert outboxes.take(RESOURCES[alias]) == expected


@each_database
def test_plain_block_and_its_savepoints(alias: str) -> None:
    with transaction.atomic(alias):
        publish("events", "a", using=alias)
        with pytest.raises(DatabaseError, match="unknown destination"), transaction.atomic(alias):
            publish("events", "undone", using=alias)
            publish("absent", "", using=alias)
        publish("events", "b", using=alias)
    assert outboxes.payloads(RESOURCES[alias]) == "a b"


def test_trace_context_and_default_database() -> None:
    with assent.django.atomic(traceparent=TRACE):
        returned = publish("events", "")
    assert outboxes.take(PG)[returned][1]["traceparent"] == TRACE


def test_requests_and_resumed_calls() -> None:
    def serve(payload: str, headers: Dict[str, str]) -> Any:
        response = Client().post(f"/{payload}", **{
            "HTTP_" + name.upper().replace("-", "_"): value for name, value in headers.items()})
        return response.status_code, response.get("assent-receipt")

    assert Client().post("/alone").status_code == 200
    with assent.Client(shared().coordinators, patience=PATIENCE, safeguards=True) as caller:
        with caller.transaction() as tx:
            assert [call(tx, partial(serve, payload))
                    for payload in ("first", "refused", "third")] == [200, 409, 200]
        with suppress(LookupError), caller.transaction() as tx:
            call(tx, partial(serve, "aborted"))
            raise LookupError
    assert [outboxes.payloads(one) for one in RESOURCES.values()] == ["alone first third"] * 2


def test_refusals() -> None:
    with pytest.raises(assent.InvalidArgument, match="outside a transaction of the database"):
        publish("events", "")
    with pytest.raises(assent.InvalidArgument, match="'stock'"), assent.django.atomic("default"):
        publish("events", "", using="stock")
    with pytest.raises(assent.InvalidArgument, match="choose from default, stock"):
        publish("events", "", using=PG)
    with pytest.raises(assent.InvalidArgument, match="assent.django.publish"):
        with assent.django.atomic() as tx:
            tx.publish(PG, "events", "")
    with pytest.raises(assent.InvalidArgument, match="only in test mode"):
        assent.django.declare_destinations("other")
