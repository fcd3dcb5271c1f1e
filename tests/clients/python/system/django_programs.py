"""Serves generated requests with Django, and prints what each has observed, as JSON.

Usage: django_programs.py SETUP VENDOR[,VENDOR] KINDS,OF,PROGRAMS FIRST_SEED COUNT

A program is a list of steps for each stage of a request. It has the same meaning whether its two
tables are in one database, in two, or in two services. With the setup "caller", a child process
with the setup "service" has the second database."""
import functools
import importlib
import json
import logging
import random
import subprocess
import sys
import threading
from contextlib import ExitStack
from http.client import HTTPConnection
from typing import Any, Dict, List, Optional
from wsgiref.simple_server import WSGIRequestHandler, make_server

import assent
import django_setup
from assent_testkit.timeouts import HANG_TIMEOUT
from assent_testkit.waiting import wait_until
from django.core.handlers.wsgi import WSGIHandler
from django.db import IntegrityError, connections, transaction
from django.http import Http404, HttpResponse, JsonResponse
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
    "caller": ("assent.django.backends", {}, True),
    "service": ("assent.django.backends", {}, True),
    "test-mode": ("django.db.backends", {"TEST_MODE": True}, True),
    "safeguards": ("assent.django.backends", {"SAFEGUARDS": True}, True),
    "caller-safeguards": ("assent.django.backends", {"SAFEGUARDS": True}, True),
    "test-mode-safeguards": ("django.db.backends", {"TEST_MODE": True, "SAFEGUARDS": True}, True),
    "released": ("django.db.backends", {}, False),
    "released-local-first": ("django.db.backends", {"LOCAL_FIRST": True}, False)}
ERRORS = {error.__name__: error for error in (KeyError, Http404, IndexError, IntegrityError)}
Steps = List[Any]


def generate(rng: random.Random, kind: str, depth: int, in_block: bool) -> Steps:
    """`kind`: "split" omits errors that are caught without a savepoint, since they mark only one
    database. "released" also omits hooks, whose exceptions that integration only logs. "enclosed"
    is like "split", inside a middleware's atomic block."""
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


def with_calls(rng: random.Random, steps: Steps, name: str, may_call: bool) -> Steps:
    """Moves the steps to the table `name`. In a view, those on the second table become calls. Each
    call has its own rows, because it does not see those of an earlier one."""
    changed: Steps = []
    for kind, argument, *rest in steps:
        if kind in ("write", "read") and argument == "y" and may_call:
            rows = f"y{rng.randrange(10**6):06}"
            changed.append(["call", with_calls(rng, generate(rng, "split", 1, True), rows, False)])
        elif kind in ("write", "read"):
            changed.append([kind, name, *rest])
        elif kind == "hook" and name != "x":
            changed.append(["late write", f"yh{rng.randrange(10**6)}"])
        elif kind in ("block", "catch", "hook"):
            changed.append([kind, with_calls(rng, argument, name, may_call and kind != "hook")])
        else:
            changed.append([kind, argument])
    return changed


class Request:
    """The program of the running request, and what it observes."""

    program: Dict[str, Steps]
    trace: List[Any]
    called = False  # The running scope has called the service.
    limited = False  # The view has done what the guide says aborts a scope that calls a service.


def table(name: str) -> Any:
    return Entry.objects.using(aliases[-1 if name[0] == "y" else 0]).filter(v__startswith=name)


def rows() -> List[str]:
    return sorted(row.v for name in "xy" for row in table(name))


def take_rows() -> List[str]:
    found = rows()
    for name in "xy":
        table(name).delete()
    return found if service_port is None else [*found, *post("/rows", [], {})["rows"]]


def post(target: str, steps: Steps, headers: Dict[str, str]) -> Any:
    connection = HTTPConnection("127.0.0.1", service_port, timeout=HANG_TIMEOUT)
    connection.request("POST", target, json.dumps(steps), headers)
    answer = json.load(connection.getresponse())
    connection.close()
    return answer


def block(steps: Steps, is_call: bool = False) -> None:
    """With safeguards, about half of the inner blocks are Django's own."""
    undone = True
    try:
        with ExitStack() as stack:
            if "safeguards" in setup and connections["default"].in_atomic_block and len(steps) % 2:
                for alias in aliases:
                    stack.enter_context(transaction.atomic(alias))
            else:
                stack.enter_context(atomic())
            play(steps)
            undone = transaction.get_rollback()
    finally:
        Request.limited |= undone and (is_call or Request.called)


def call(steps: Steps) -> None:
    Request.called = False
    try:
        if service_port is None:
            block(steps, is_call=True)
            return
        answer = post("/call", steps, assent.headers())
        Request.trace += answer.get("trace", [])
        if "error" in answer:
            raise ERRORS.get(answer["error"], RuntimeError)(answer)
    finally:
        Request.called = True


def play(steps: Steps) -> None:
    for kind, argument, *rest in steps:
        if kind == "write":
            table(argument).create(v=f"{argument}{rest[0]}")
        elif kind == "read":
            Request.trace.append([row.v for row in table(argument).order_by("v")])
        elif kind == "block":
            block(argument)
        elif kind == "call":
            call(argument)
        elif kind == "late write":  # A service's hook runs if its write would have been kept.
            write = functools.partial(table(argument).create, v=argument)
            transaction.on_commit(write) if setup == "service" else write()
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
        Request.called = False
        play(self._steps)


def stage(name: str) -> str:
    Request.trace.append(name)
    Request.called = False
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


def enclosing(get_response: Any) -> Any:
    """A middleware."""
    return transaction.atomic()(lambda request: get_response(request))


def view(request: Any) -> Any:
    stage("view")
    return TemplateResponse(request, engines["django"].from_string("{{ stage }}"),
                            {"stage": lambda: stage("template")})


def handler404(request: Any, exception: Exception) -> Any:
    return HttpResponse(len(rows()), status=404)


def serve_call(request: Any) -> Any:
    Request.trace = []
    play(json.loads(request.body))
    return JsonResponse({"trace": Request.trace})


class ReportsErrors(MiddlewareMixin):  # type: ignore[misc]
    def process_exception(self, request: Any, error: Exception) -> Any:
        return JsonResponse({"trace": Request.trace, "error": type(error).__name__}, status=500)


def serve_rows(request: Any) -> Any:
    wait_until("the hooks have run", lambda: all(
        one.daemon for one in threading.enumerate() if one.name == "assent-background"))
    return JsonResponse({"rows": take_rows()})


class QuietHandler(WSGIRequestHandler):
    def log_message(self, *_: Any) -> None:
        pass


def run_service() -> None:
    """Until its standard input is closed."""
    with override_settings(MIDDLEWARE=[f"{__name__}.ReportsErrors", *middleware]):
        server = make_server("127.0.0.1", 0, WSGIHandler(), handler_class=QuietHandler)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    print(server.server_port, flush=True)
    sys.stdin.read()


def start_service(stack: ExitStack, vendor: str) -> int:
    child = stack.enter_context(subprocess.Popen(
        [sys.executable, __file__, "service", vendor, "", "0", "0"], stdin=subprocess.PIPE,
        stdout=subprocess.PIPE))
    assert child.stdout is not None
    return int(child.stdout.readline())


def observe(program: Dict[str, Steps]) -> Dict[str, Any]:
    Request.trace, Request.program, Request.limited = [], program, False
    early = [f"{__name__}.Early"] * ("before" in program)
    early += [f"{__name__}.enclosing"] * ("enclosed" in program)
    with override_settings(MIDDLEWARE=[*middleware, *early, f"{__name__}.Inner"]):
        status = Client(raise_request_exception=False).post("/").status_code
    assert not any(connections[alias].in_atomic_block for alias in aliases), program
    return {"status": status, "rows": take_rows(), "trace": Request.trace, "program": program}


def serve(kind: str, seed: int) -> Dict[str, Any]:
    """`if_aborted`: the result if the view's scope fails, for a program that may cause that."""
    rng = random.Random(seed)
    program = {name: generate(rng, kind, 0, name == "view") for name in STAGES
               if name == "view" or rng.random() < 0.4}
    if kind == "undone-calls" and seed % 2:  # A handled failure after a call is otherwise rare.
        failing = [*[["write", "y", 0]] * rng.randint(1, 2), ["raise", "refusal"]]
        program["view"].insert(0, ["catch", [["block", failing]]])
    if kind in ("services", "undone-calls"):
        program = {name: with_calls(rng, steps, "x", name == "view")
                   for name, steps in program.items()}
    if kind == "enclosed":
        program["enclosed"] = []
    observed = observe(program)
    if setup == "plain" and Request.limited:
        observed["if_aborted"] = observe({**program, "view": [["raise", "bug"]]})
    return observed


urlpatterns = [path("", view), path("call", serve_call), path("rows", serve_rows)]

if __name__ == "__main__":
    setup, vendor_list, kinds, first, count = sys.argv[1:]
    backends, options, scopes = SETUPS[setup]
    vendors, is_caller = vendor_list.split(","), setup.startswith("caller")
    aliases = ["default", "stock"][:1 if is_caller else len(vendors)]
    middleware = [] if options is None else ["assent.django.Middleware"]
    Entry = django_setup.configure(
        __name__, ASSENT={**django_setup.servers(), **(options or {})},
        TEMPLATES=[{"BACKEND": "django.template.backends.django.DjangoTemplates"}],
        DATABASES={alias: django_setup.database(vendor, backends, ATOMIC_REQUESTS=True)
                   for alias, vendor in zip(aliases, vendors)})
    atomic = importlib.import_module("assent.django").atomic if scopes else transaction.atomic
    if "safeguards" in setup and len(vendors) > 1:
        urlpatterns[0] = path("", importlib.import_module("assent.django").distributed(view))
    logging.disable()
    with ExitStack() as children:
        service_port: Optional[int] = start_service(children, vendors[1]) if is_caller else None
        take_rows()
        if setup == "service":
            run_service()
        else:
            print(json.dumps({f"{kind} {seed}": serve(kind, seed) for kind in kinds.split(",")
                              for seed in range(int(first), int(first) + int(count))}))
