"""A caller and two services, and the conversations that run through them."""
import itertools
import json
import os
import tempfile
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from dataclasses import dataclass, field
from http.client import HTTPConnection
from pathlib import Path
from typing import Any, Callable, Dict, List, Mapping, Sequence

from applications import Application, Process
from assent_testkit.ports import HOST
from assent_testkit.relay import Filter, Relay
from assent_testkit.timeouts import HANG_TIMEOUT, LONG_MS
from conversation import FIRST_ROWS, SERVICES, Call, Conversation, Rows, Step
from servers import Servers

_BATCHES = itertools.count()
_CALLER_ROW = "0"


@dataclass
class Play:
    """One run of a conversation, and its results."""

    id: str  # The prefix of its rows and hooks.
    replies: List[Dict[str, Any]]
    outcome: str
    error: str
    kept: bool = False  # Whether the caller's own row exists.
    rows: Rows = field(default_factory=dict)


class _LossyRelay(Relay):
    """Closes each connection instead of forwarding the reply."""

    def new_filter(self) -> Filter:
        def forward(data: bytes, from_client: bool) -> bytes:
            if not from_client:
                raise OSError("the reply is lost")
            return data

        return forward


class Stage(ExitStack):
    """Runs the applications for the duration of a with statement. Before that, a test may change
    `processes` and `ports`. `pool` and `settings` apply to the services."""

    def __init__(self, servers: Servers, caller: Application, pg: Application, my: Application, *,
                 workers: int = 2, pool: int = 16, settings: Mapping[str, str] = {}) -> None:
        super().__init__()
        self.servers = servers
        self.name = "-".join(dict.fromkeys(one.name for one in (caller, pg, my)))
        self.features = caller.features & pg.features & my.features
        self.directory = Path(self.enter_context(tempfile.TemporaryDirectory()))
        self.processes: Dict[str, Process] = {}
        self._service_settings = {"CONVERSATION_ROLE": "service", "CONVERSATION_POOL": str(pool),
                                  "CONVERSATION_WORKERS": str(workers), **settings}
        self.caller = self._add("caller", caller, "caller", "pg", {
            "CONVERSATION_ROLE": "caller", "CONVERSATION_POOL": "32", "CONVERSATION_WORKERS": "2"})
        self.ports = {service: self.add_replica(service, application, service).port
                      for service, application in zip(SERVICES, (pg, my))}

    def add_replica(self, name: str, application: Application, service: str) -> Process:
        return self._add(name, application, service, service, self._service_settings)

    def _add(self, name: str, application: Application, service: str, database: str,
             settings: Mapping[str, str]) -> Process:
        hooks = self.directory / f"{service}.hooks"
        hooks.touch()
        logs = Path(os.getenv("CONVERSATION_LOGS", self.directory))
        self.processes[name] = Process(
            self, application, logs / f"conversations-{self.name}-{name}.log",
            {**self.servers.environment(database), "ASSENT_SAFEGUARDS": "1",
             "ASSENT_SERVICE": service, "ASSENT_JOIN_LOCK_TIMEOUT_MS": str(LONG_MS // 2),
             "CONVERSATION_HOOKS": str(hooks), **settings})
        return self.processes[name]

    def __enter__(self) -> "Stage":
        try:
            self._unlisted, self._lossy = (
                {service: self.enter_context(closing(relay(port))).port
                 for service, port in self.ports.items()} for relay in (Relay, _LossyRelay))
            listed = [f"{HOST}:{port}" for port in (*self.ports.values(), *self._lossy.values())]
            for process in self.processes.values():
                process.environment["ASSENT_PROPAGATE_TO"] = ",".join(listed)
                process.launch()
            for process in self.processes.values():
                process.wait_until_ready()
        except BaseException:
            self.close()
            raise
        return self

    def play(self, conversations: Sequence[Conversation], callers: int, with_assent: bool = True,
             before: Callable[[int], None] = lambda _: None,
             after: Callable[[], None] = lambda: None) -> List[Play]:
        """Runs `callers` of them at once. `before` receives the index of each as it starts, and
        `after` precedes the look at the databases."""
        prefix = f"b{next(_BATCHES):05}"
        ids = [f"{prefix}c{index:05}" for index in range(len(conversations))]
        self.servers.insert({id + row: n for id in ids for row, n in FIRST_ROWS.items()})

        def post(index: int) -> Play:
            before(index)
            return self._post(ids[index], conversations[index], with_assent)

        with ThreadPoolExecutor(callers) as threads:
            plays = list(threads.map(post, range(len(ids))))
        after()
        rows = self.servers.settled_rows(prefix)
        for play in plays:
            play.kept = rows["pg"].pop(play.id + _CALLER_ROW, None) is not None
            play.rows = {service: {id.removeprefix(play.id): balance for id, balance in all.items()
                                   if id.startswith(play.id)} for service, all in rows.items()}
        return plays

    def hooks(self) -> Dict[str, Dict[str, List[str]]]:
        """Those that have run so far, in order, by the id of the play and by service."""
        found: Dict[str, Dict[str, List[str]]] = {}
        for service in SERVICES:
            for line in (self.directory / f"{service}.hooks").read_text().splitlines():
                id, _, hook = line.partition(" ")
                found.setdefault(id, {}).setdefault(service, []).append(hook)
        return found

    def _post(self, id: str, conversation: Conversation, with_assent: bool) -> Play:
        body = {"id": id + _CALLER_ROW, "end": conversation.end,
                "steps": [self._render(step, id, with_assent) for step in conversation.steps]}
        timeout = 3 * HANG_TIMEOUT + len(conversation.calls)
        with closing(HTTPConnection(HOST, self.caller.port, timeout=timeout)) as connection:
            connection.request("POST", "/conversations", json.dumps(body).encode(),
                               {"Content-Type": "application/json"})
            response = connection.getresponse()
            text = response.read().decode(errors="replace")
        assert response.status == 200, f"{response.status} {text[:2000]}; see {self.caller.log}"
        result = json.loads(text)
        return Play(id, result["replies"] or [], result["outcome"], result.get("error") or "")

    def _render(self, step: Step, id: str, with_assent: bool) -> Dict[str, Any]:
        if not isinstance(step, Call):
            return {"savepoint": [self._render(call, id, with_assent) for call in step]}
        ports = self._unlisted if not with_assent else self._lossy if step.lost else self.ports
        url = f"http://{HOST}:{ports[step.service]}/items"
        body = _present(op=step.op, id=id + step.row, amount=step.amount, fail=step.fail,
                        hook=step.hook and f"{id} {step.hook}",
                        call=step.inner and self._render(step.inner, id, with_assent))
        return _present(url=f"{url}/{id}{step.row}" if step.get else url, key=step.key,
                        body=None if step.get else body, ignore=step.ignore or None)


def _present(**members: Any) -> Dict[str, Any]:
    return {name: value for name, value in members.items() if value is not None}
