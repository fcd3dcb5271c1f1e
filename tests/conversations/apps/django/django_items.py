"""The application of ../../README.md, with Django and requests."""
import json
from contextlib import suppress
from typing import Any, List
from urllib.parse import urlsplit

import assent.django
from django.conf import settings
from django.core.wsgi import get_wsgi_application
from django.db import IntegrityError, models, transaction
from django.http import HttpResponse, JsonResponse
from django.urls import path
from python_items import (DATABASE, PATIENCE, POOL, RESOURCE, Json, Refused, Undo, apply,
                          fail_if_asked, note_hook, outcome, send)

_url = urlsplit(DATABASE)
_pooling: Any = ({"OPTIONS": {"pool": {"min_size": 1, "max_size": POOL}}}
                 if _url.scheme == "postgresql" else
                 {"CONN_MAX_AGE": 60, "CONN_HEALTH_CHECKS": True})
settings.configure(
    SECRET_KEY="test", ALLOWED_HOSTS=["*"], ROOT_URLCONF=__name__, ASSENT={"PATIENCE": PATIENCE},
    WSGI_APPLICATION=f"{__name__}.application",
    MIDDLEWARE=["assent.django.JoinMiddleware", f"{__name__}.Refusals", "assent.django.Middleware"],
    DATABASES={"default": {
        "ENGINE": f"assent.django.backends.{_url.scheme}", "ASSENT_RESOURCE": RESOURCE,
        "HOST": _url.hostname, "PORT": _url.port, "USER": _url.username, "NAME": _url.path[1:],
        "ATOMIC_REQUESTS": True, **_pooling}})


class Refusals:
    def __init__(self, get_response: Any) -> None:
        self._get_response = get_response

    def __call__(self, request: Any) -> Any:
        return self._get_response(request)

    def process_exception(self, request: Any, error: Exception) -> Any:
        if isinstance(error, (Refused, IntegrityError)):
            return HttpResponse(status=getattr(error, "status", 409))
        return None


application = get_wsgi_application()


class Item(models.Model):  # type: ignore[misc]
    id = models.CharField(max_length=80, primary_key=True)
    balance = models.IntegerField()

    class Meta:
        app_label, db_table = "items", "items"


@assent.django.distributed
def items(request: Any, name: str = "") -> Any:
    asked: Json = {"op": "read", "id": name} if name else json.loads(request.body)
    if asked["op"] == "create":
        item = Item.objects.create(id=asked["id"], balance=asked["amount"])
    else:
        apply(item := Item.objects.filter(id=asked["id"]).first(), asked)
    if asked["op"] == "update":
        item.save()
    elif asked["op"] == "delete":
        item.delete()
    if "hook" in asked:
        transaction.on_commit(lambda: note_hook(asked["hook"]))
    inner = send(asked["call"]) if "call" in asked else None
    fail_if_asked(asked)
    return JsonResponse({"balance": item.balance, "inner": inner})


def _converse(steps: List[Json], replies: List[Json]) -> None:
    for step in steps:
        if "savepoint" not in step:
            replies.append(send(step))
            continue
        with suppress(Undo), transaction.atomic():
            _converse(step["savepoint"], replies)
            raise Undo


def conversations(request: Any) -> Any:
    asked, failure = json.loads(request.body), None
    replies: List[Json] = []
    try:
        with assent.django.atomic():
            Item.objects.create(id=asked["id"], balance=0)
            _converse(asked["steps"], replies)
            if asked["end"] == "rollback":
                raise Undo
    except Exception as error:
        failure = error
    return JsonResponse({"replies": replies, **outcome(failure)})


urlpatterns = [path("items", items), path("items/<name>", items),
               path("conversations", transaction.non_atomic_requests(conversations))]
