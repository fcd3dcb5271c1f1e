"""Serves generated requests with Django, and prints what each has observed, as JSON.

Usage: django_programs.py SETUP VENDOR[,VENDOR] KINDS,OF,PROGRAMS FIRST_SEED COUNT

A program is a list of steps for each stage of a request. It has the same meaning whether its two
tables are in one database or in two."""
import importlib
import json
import logging
import random
import sys
from typing import Any, Dict, List

import django_setup
from django.db import IntegrityError, connections, transaction
from django.http import Http404, HttpResponse
from django.template import engines
from django.template.response import TemplateResponse
from django.test import Client, override_settings
from django.urls import path
from django.utils.deprecation import MiddlewareMixin

STAGES = ("before", "view", "template", "handler", "after")
# The backends, the setting ASSENT, and whether blocks are assent.django.atomic.
SETUPS: Dict[str, Any] = {
    "plain": ("django.db.backends", None, False),
    "backend": ("assent.django.backends", {}, True),
    "test-mode": ("django.db.backends", {"TEST_MODE": True}, True),
    "released": ("django.db.backends", {}, False),
    "released-local-first": ("django.db.backends", {"LOCAL_FIRST": True}, False)}
Steps = List[Any]


def generate(rng: random.Random, kind: str, depth: int, in_block: bool) -> Steps:
    """`kind`: "split" omits errors that are caught without a savepoint, since they mark only one
    database. "released" also omits hooks, whose exceptions that integration only logs."""
    steps: Steps = []
    for _ in range(rng.randint(1, 3)):
        step, = rng.choices(["write", "read", "block", "catch", "hook", "raise", "rollback"],
                            [8, 3, 2, 5, 2 * (kind != "released"), 1, 0.7 * in_block])
        if step in ("write", "read"):
            steps.append([step, rng.choice("xy"), rng.randrange(5)])
        elif step in ("raise", "rollback"):
            return [*steps, [step, rng.choice(["refusal", "missing", "bug"])]]
        elif depth < 3 and step == "hook":
            steps.append([step, generate(rng, kind, 3, False)])
        elif depth < 3:
            body: Steps = [["block", generate(rng, kind, depth + 1, True)]]
            if step == "catch" and kind == "all" and rng.random() < 0.3:
                body = [["write", "x", rng.randrange(2)] for _ in range(2)]
            steps += [["catch", body]] if step == "catch" else body
    return steps


class Request:
    """The program of the running request, and what it observes."""

    program: Dict[str, Steps]
    trace: List[Any]


def table(name: str) -> Any:
    return Entry.objects.using(aliases[-1 if name == "y" else 0]).filter(v__startswith=name)


def rows() -> List[str]:
    return [row.v for name in "xy" for row in table(name).order_by("v")]


def play(steps: Steps) -> None:
    for kind, argument, *rest in steps:
        if kind == "write":
            table(argument).create(v=f"{argument}{rest[0]}")
        elif kind == "read":
            Request.trace.append([row.v for row in table(argument).order_by("v")])
        elif kind == "block":
            with atomic():
                play(argument)
        elif kind == "catch":
            try:
                play(argument)
            except (IntegrityError, LookupError, Http404) as error:
                Request.trace.append(type(error).__name__)
        elif kind == "hook":
            transaction.on_commit(Hook(argument))
        elif kind == "rollback":
            for alias in aliases:  # As Django REST framework does.
                transaction.set_rollback(True, alias)
        else:
            raise {"refusal": KeyError, "missing": Http404, "bug": IndexError}[argument]()


class Hook:
    def __init__(self, steps: Steps) -> None:
        self._steps = steps

    def __call__(self) -> None:
        Request.trace.append("hook")
        play(self._steps)


def stage(name: str) -> str:
    Request.trace.append(name)
    play(Request.program.get(name, []))
    return ""


class Inner(MiddlewareMixin):  # type: ignore[misc]
    def process_exception(self, request: Any, error: Exception) -> Any:
        Request.trace.append(type(error).__name__)
        if not isinstance(error, KeyError):
            return None
        return HttpResponse(stage("handler"), status=402)

    def process_response(self, request: Any, response: Any) -> Any:
        stage("after")
        return response


class Early(MiddlewareMixin):  # type: ignore[misc]
    def process_view(self, *_: Any) -> None:
        stage("before")


def view(request: Any) -> Any:
    stage("view")
    return TemplateResponse(request, engines["django"].from_string("{{ stage }}"),
                            {"stage": lambda: stage("template")})


def handler404(request: Any, exception: Exception) -> Any:
    return HttpResponse(len(rows()), status=404)


def serve(kind: str, seed: int) -> Dict[str, Any]:
    rng = random.Random(seed)
    Request.trace, Request.program = [], {name: generate(rng, kind, 0, name == "view")
                                          for name in STAGES
                                          if name == "view" or rng.random() < 0.4}
    for name in "xy":
        table(name).delete()
    early = [f"{__name__}.Early"] * ("before" in Request.program)
    with override_settings(MIDDLEWARE=[*middleware, *early, f"{__name__}.Inner"]):
        status = Client(raise_request_exception=False).post("/").status_code
    assert not any(connections[alias].in_atomic_block for alias in aliases), seed
    return {"status": status, "rows": rows(), "trace": Request.trace, "program": Request.program}


urlpatterns = [path("", view)]

if __name__ == "__main__":
    setup, vendors, kinds, first, count = sys.argv[1:]
    backends, options, scopes = SETUPS[setup]
    aliases = ["default", "stock"][:len(vendors.split(","))]
    middleware = [] if options is None else ["assent.django.Middleware"]
    Entry = django_setup.configure(
        __name__, ASSENT={**django_setup.servers(), **(options or {})},
        TEMPLATES=[{"BACKEND": "django.template.backends.django.DjangoTemplates"}],
        DATABASES={alias: django_setup.database(vendor, backends, ATOMIC_REQUESTS=True)
                   for alias, vendor in zip(aliases, vendors.split(","))})
    atomic = importlib.import_module("assent.django").atomic if scopes else transaction.atomic
    logging.disable()
    print(json.dumps({f"{kind} {seed}": serve(kind, seed) for kind in kinds.split(",")
                      for seed in range(int(first), int(first) + int(count))}))
