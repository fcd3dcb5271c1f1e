"""The application of ../README.md for Django with the client of 0.4.0, which has no host list and
no acknowledgements."""
import json
import os
from typing import Any, Dict, List
from urllib.parse import urlsplit

import assent
import django
import requests
from django.conf import settings
from django.core.wsgi import get_wsgi_application
from django.db import IntegrityError, models, transaction
from django.http import HttpResponse, JsonResponse
from django.urls import path

Json = Dict[str, Any]
_URL = urlsplit(os.environ["CONVERSATION_DATABASE"])
settings.configure(
    DATABASES={"default": {
        "ENGINE": f"assent.django.backends.{_URL.scheme}", "HOST": _URL.hostname, "PORT": _URL.port,
        "USER": _URL.username, "NAME": _URL.path[1:], "CONN_MAX_AGE": None,
        "ASSENT_RESOURCE": os.environ["CONVERSATION_RESOURCE"]}},
    MIDDLEWARE=["assent.django.Middleware"], ROOT_URLCONF=__name__, ALLOWED_HOSTS=["*"])
django.setup()

import assent.django  # noqa: E402  It reads the settings.


class Item(models.Model):  # type: ignore[misc]
    id = models.CharField(primary_key=True, max_length=80)
    balance = models.IntegerField()

    class Meta:
        app_label, db_table = "conversations", "items"


class Refused(Exception):
    """Its argument is the status."""


def send(call: Json) -> Json:
    listed = urlsplit(call["url"]).netloc in os.environ["ASSENT_PROPAGATE_TO"].split(",")
    headers = {"Idempotency-Key": call.get("key"), **(assent.headers() if listed else {})}
    try:
        reply = requests.request("POST" if "body" in call else "GET", call["url"],
                                 json=call.get("body"), headers=headers, timeout=60)
    except requests.RequestException as error:
        return {"status": 0, "body": str(error)}
    return {"status": reply.status_code, "body": reply.text}


def apply(op: str, id: str, amount: int) -> int:
    if op == "create":
        return int(Item.objects.create(id=id, balance=amount).balance)
    item = Item.objects.get(id=id)
    if op == "update":
        item.balance += amount
        if item.balance < 0:
            raise Refused(402)
        item.save()
    elif op == "delete":
        item.delete()
    return int(item.balance)


def record(hook: str) -> None:
    with open(os.environ["CONVERSATION_HOOKS"], "a", encoding="utf-8") as file:
        file.write(f"{hook}\n")


def items(request: Any, id: str = "") -> Any:
    body: Json = {"op": "read", "id": id} if id else json.loads(request.body)
    try:
        with transaction.atomic():
            balance = apply(body["op"], body["id"], body.get("amount", 0))
            if "hook" in body:
                transaction.on_commit(lambda: record(body["hook"]))
            inner = send(body["call"]) if "call" in body else None
            if "fail" in body:
                raise Refused(422) if body["fail"] == 422 else RuntimeError("the handler failed")
    except Item.DoesNotExist:
        return HttpResponse(status=404)
    except IntegrityError:
        return HttpResponse(status=409)
    except Refused as refusal:
        return HttpResponse(status=refusal.args[0])
    return JsonResponse({"balance": balance, "inner": inner})


def conversations(request: Any) -> Any:
    body = json.loads(request.body)
    replies: List[Json] = []
    try:
        with assent.django.atomic():
            Item.objects.create(id=body["id"], balance=0)
            for step in body["steps"]:
                if "savepoint" in step:
                    with transaction.atomic():
                        replies += [send(call) for call in step["savepoint"]]
                        transaction.set_rollback(True)
                else:
                    replies.append(send(step))
            transaction.set_rollback(body["end"] == "rollback")
    except Exception as error:
        outcome = "unknown" if isinstance(error, assent.OutcomeUnknown) else "aborted"
        return JsonResponse({"replies": replies, "outcome": outcome, "error": str(error)})
    return JsonResponse({"replies": replies,
                         "outcome": "committed" if body["end"] == "commit" else "rolled back"})


urlpatterns = [path("items", items), path("items/<id>", items),
               path("conversations", conversations)]
application = get_wsgi_application()
