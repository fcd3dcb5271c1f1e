"""Code shared by the Django, Flask and FastAPI applications."""
import os
from typing import Any, Dict, Optional

import assent
import requests

Json = Dict[str, Any]
DATABASE, RESOURCE = os.environ["CONVERSATION_DATABASE"], os.environ["CONVERSATION_RESOURCE"]
POOL = int(os.environ["CONVERSATION_POOL"])
TIMEOUT = 60
PATIENCE = assent.Patience(one_try=TIMEOUT, begin=TIMEOUT, work=TIMEOUT, commit=TIMEOUT,
                           rollback=TIMEOUT, promote=TIMEOUT)


class Refused(Exception):
    """The application maps it to its status."""

    def __init__(self, status: int) -> None:
        self.status = status


class Undo(Exception):
    """It rolls a savepoint or the caller's transaction back."""


def apply(item: Any, request: Json) -> None:
    """Checks the row that was read, and changes it for an update."""
    if item is None:
        raise Refused(404)
    if request["op"] == "update":
        if item.balance + request["amount"] < 0:
            raise Refused(402)
        item.balance += request["amount"]


def fail_if_asked(request: Json) -> None:
    if "fail" in request:
        raise Refused(422) if request["fail"] == 422 else RuntimeError("the request asks for it")


def note_hook(text: str) -> None:
    with open(os.environ["CONVERSATION_HOOKS"], "a") as hooks:
        hooks.write(f"{text}\n")


def arguments(call: Json) -> Json:
    """For request() of requests and of httpx."""
    return {"method": "POST" if "body" in call else "GET", "url": call["url"], "timeout": TIMEOUT,
            "json": call.get("body"),
            "headers": {"Idempotency-Key": call["key"]} if call.get("key") else {}}


def reply(call: Json, result: Any) -> Json:
    """`result`: a response or an exception."""
    status, body = (0, str(result)) if isinstance(result, Exception) else (result.status_code,
                                                                           result.text)
    if not (0 < status < 400 or call.get("ignore")):
        assent.acknowledge(result)
    return {"status": status, "body": body}


def send(call: Json) -> Json:
    try:
        return reply(call, requests.request(**arguments(call)))
    except (requests.RequestException, assent.Error) as error:
        return reply(call, error)


def outcome(error: Optional[Exception]) -> Json:
    if error is None:
        return {"outcome": "committed"}
    names = {Undo: "rolled back", assent.OutcomeUnknown: "unknown"}
    return {"outcome": names.get(type(error), "aborted"), "error": str(error)}
