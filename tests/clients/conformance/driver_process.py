"""The clients under test, and the process that drives each of them."""
import json
import os
import queue
import signal
import subprocess
import sys
import threading
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import IO, Any, Dict, List, Optional, Sequence

from cluster import HANG_TIMEOUT

_DRIVERS = Path(__file__).resolve().parent / "drivers"
Reply = Dict[str, Any]


@dataclass
class Client:
    name: str
    command: List[str]
    # The reason, for each feature that can't apply to this client.
    lacks: Dict[str, str] = field(default_factory=dict)
    # The reason to skip it if the program of `command` is empty.
    missing: str = ""
    idle: List["Driver"] = field(default_factory=list)

    @property
    def is_scope(self) -> bool:
        return self.name.endswith("_scope")

    @property
    def library(self) -> str:
        prefix = self.name.partition("_")[0]
        return {"django": "python", "sqlalchemy": "python", "spring": "java"}.get(prefix, prefix)


_PYTHON_LACKS = {"pools": "only the framework integrations and tx.borrow use pools",
                 "final close": "a closed client reconnects when it is used again"}
_SEPARATE_TLS = {"one TLS option": "agents have their own option, whose default is plaintext"}
_CPP_LACKS = {"cancellation": "libassent's calls block and can't be cancelled",
              "callbacks": "the caller acts on the returned outcome",
              "caught errors": "libassent sees a libpqxx error's code only if it leaves the body",
              "guard behind a pooler": "a write after a local COMMIT or ROLLBACK is kept, and "
                                       "reported as a violation",
              "close": "a transaction keeps its client's connections open",
              "pools": "the application passes each connection",
              "screening": "libassent does not read the SQL of own connections"}
_NODE_LACKS = {"bank_pg methods": "pg's client has no commit() or rollback()"}
_GO_LACKS = dict.fromkeys(("bank_pg methods", "bank_my methods"),
                          "sql.Conn has neither, and the handle only prevents the commit")
_SCOPE_LACKS = {"passed connections": "a scope starts with pools, or with no connection"}
_CPP = f"{os.environ['ASSENT_BIN']}/conformance_driver"
_NODE = [os.getenv("ASSENT_NODE", ""), f"{_DRIVERS}/driver.js"]
_GO = os.getenv("ASSENT_GO_DRIVER", "")
CLIENTS = ALL_CLIENTS = [
    Client("cpp", [_CPP], _CPP_LACKS),
    Client("python_sync", [sys.executable, f"{_DRIVERS}/blocking_driver.py", "psycopg2"],
           _PYTHON_LACKS),
    Client("python_asyncio", [sys.executable, f"{_DRIVERS}/asyncio_driver.py"],
           {"bank_pg methods": "asyncpg's connection has no commit() or rollback()",
            **_PYTHON_LACKS}),
    Client("python_current",
           [os.getenv("ASSENT_PYTHON_CURRENT", ""), f"{_DRIVERS}/blocking_driver.py", "psycopg"],
           _PYTHON_LACKS,
           missing="ASSENT_PYTHON_CURRENT is not set; its environment needs micromamba"),
    Client("node", _NODE, {**_NODE_LACKS, "fork": "Node.js can't fork without exec"},
           missing="ASSENT_NODE is not set"),
    Client("go", [_GO],
           {"fork": "Go can't fork without exec", **_GO_LACKS, **_SEPARATE_TLS,
            "close inside": "Close can't tell which goroutine runs a body"},
           missing="ASSENT_GO_DRIVER is not set"),
    *(Client(name, [os.getenv("ASSENT_JAVA_DRIVER", ""), api],
             {"fork": "Java can't fork without exec", **_SEPARATE_TLS,
              "join callbacks": "a join ends before the outcome is known"},
             missing="ASSENT_JAVA_DRIVER is not set")
      for name, api in (("java", "plain"), ("java_jta", "jta"))),
    Client("django_scope", [sys.executable, f"{_DRIVERS}/django_driver.py"],
           {**_SCOPE_LACKS, "retries without connections":
            "run enlists at least one database, which then takes no statements through its agent"}),
    Client("sqlalchemy_scope", [sys.executable, f"{_DRIVERS}/sqlalchemy_driver.py"], _SCOPE_LACKS),
    Client("node_scope", [*_NODE, "scope"], {**_NODE_LACKS, **_SCOPE_LACKS},
           missing="ASSENT_NODE is not set"),
    Client("go_scope", [_GO, "scope"], {**_GO_LACKS, **_SCOPE_LACKS},
           missing="ASSENT_GO_DRIVER is not set"),
    Client("spring_scope", [os.getenv("ASSENT_SPRING_DRIVER", "")],
           {**_SCOPE_LACKS, "plain transactions": "each transaction of the starter is a scope"},
           missing="ASSENT_SPRING_DRIVER is not set"),
    Client("cpp_scope", [_CPP, "scope"],
           {**_CPP_LACKS, **_SCOPE_LACKS,
            **dict.fromkeys(("keys", "retries", "serializable"), "only Run and Begin have it")}),
]
if _CHOSEN := os.getenv("ASSENT_CONFORMANCE_CLIENTS"):
    _BY_NAME = {client.name: client for client in CLIENTS}
    if _UNKNOWN := set(_CHOSEN.split(",")) - _BY_NAME.keys():
        raise ValueError(f"ASSENT_CONFORMANCE_CLIENTS has {_UNKNOWN}: use {', '.join(_BY_NAME)}")
    CLIENTS = [_BY_NAME[name] for name in _CHOSEN.split(",")]


class Driver:
    def __init__(self, client: Client, environment: Optional[Dict[str, str]] = None,
                 log: Optional[IO[str]] = None) -> None:
        self._name = client.name
        self.process = subprocess.Popen(client.command, stdin=subprocess.PIPE, text=True, bufsize=1,
                                        stdout=subprocess.PIPE, stderr=log, start_new_session=True,
                                        env={**os.environ, **(environment or {})})
        self._lines: "queue.Queue[str]" = queue.Queue()
        self.gtrid = self.context = ""  # Of the last body.
        threading.Thread(target=self._read, daemon=True).start()

    def _read(self) -> None:
        assert self.process.stdout is not None
        with self.process.stdout as lines:
            for line in lines:
                self._lines.put(line)
        self._lines.put("")

    def send(self, op: str, **arguments: Any) -> None:
        print(json.dumps({"op": op, **arguments}), file=self.process.stdin)

    def receive(self) -> Reply:
        try:
            line = self._lines.get(timeout=HANG_TIMEOUT)
        except queue.Empty:
            raise AssertionError(f"the driver {self._name} hangs") from None
        assert line, f"the driver {self._name} has exited with {self.process.wait()}"
        reply = dict(json.loads(line))
        if "gtrid" in reply:
            self.gtrid, self.context = reply["gtrid"], reply["context"]
        return reply

    def attempt(self, op: str, **arguments: Any) -> Reply:
        self.send(op, **arguments)
        return self.receive()

    def _expect(self, member: str, op: str, **arguments: Any) -> Reply:
        reply = self.attempt(op, **arguments)
        assert member in reply, f"{self._name}: {op} {arguments}: no {member} in {reply}"
        return reply

    def call(self, op: str, **arguments: Any) -> Any:
        """The command must succeed."""
        return self._expect("value", op, **arguments)["value"]

    def fails(self, op: str, **arguments: Any) -> Reply:
        """The command must fail. A body catches the error and continues."""
        return self._expect("error", op, **arguments)

    def begin(self, own: Sequence[str] = (), **options: Any) -> None:
        self._expect("gtrid", "transaction", own=own, **options)

    def join(self, caller: "Driver", own: Sequence[str] = (), **options: Any) -> None:
        self._expect("gtrid", "join", context=caller.context, own=own, **options)

    def promote(self) -> None:
        """Fetches the context of a local-first body, for `join`."""
        self.context = self.call("context")

    def end(self) -> Reply:
        """Returns from the body."""
        return self.attempt("return", value="")

    def finish(self) -> None:
        """Returns from the body. The transaction must commit, or the join finish."""
        self.call("return", value="")

    def kill(self) -> None:
        """Also kills a child that the driver has forked."""
        if self.process.returncode is None:
            with suppress(ProcessLookupError):  # Another thread may have just reaped it.
                os.killpg(self.process.pid, signal.SIGKILL)
            self.process.wait()
        assert self.process.stdin is not None
        with suppress(BrokenPipeError):
            self.process.stdin.close()
