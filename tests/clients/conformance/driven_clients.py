"""The clients under test."""
import os
import sys
from pathlib import Path

from assent_testkit.driver import Client

_DRIVERS = Path(__file__).resolve().parent / "drivers"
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
_EXPLICIT_LACKS = {**_SCOPE_LACKS, "ordinary transactions": "each scope is explicit"}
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
    Client("python_psycopg", [sys.executable, f"{_DRIVERS}/blocking_driver.py", "psycopg"],
           _PYTHON_LACKS),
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
           {**_SCOPE_LACKS, "bypassing writes": "a thread has one connection for each database",
            "retries without connections":
            "run enlists at least one database, which then takes no statements through its agent"}),
    Client("sqlalchemy_scope", [sys.executable, f"{_DRIVERS}/sqlalchemy_driver.py"], _SCOPE_LACKS),
    Client("node_scope", [*_NODE, "scope"], {**_NODE_LACKS, **_EXPLICIT_LACKS},
           missing="ASSENT_NODE is not set"),
    Client("go_scope", [_GO, "scope"], {**_GO_LACKS, **_EXPLICIT_LACKS},
           missing="ASSENT_GO_DRIVER is not set"),
    Client("spring_scope", [os.getenv("ASSENT_SPRING_DRIVER", "")],
           {**_SCOPE_LACKS, "plain transactions": "each transaction of the starter is a scope"},
           missing="ASSENT_SPRING_DRIVER is not set"),
    Client("cpp_scope", [_CPP, "scope"],
           {**_CPP_LACKS, **_EXPLICIT_LACKS,
            **dict.fromkeys(("keys", "retries", "serializable"), "only Run and Begin have it"),
            "bypassing writes": "the application passes each connection",
            "resumed joins": "a scope can't join, and a plain join is prepared at its end",
            "concurrent tasks": "one thread at a time uses a scope"}),
]
if _CHOSEN := os.getenv("ASSENT_CONFORMANCE_CLIENTS"):
    _BY_NAME = {client.name: client for client in CLIENTS}
    if _UNKNOWN := set(_CHOSEN.split(",")) - _BY_NAME.keys():
        raise ValueError(f"ASSENT_CONFORMANCE_CLIENTS has {_UNKNOWN}: use {', '.join(_BY_NAME)}")
    CLIENTS = [_BY_NAME[name] for name in _CHOSEN.split(",")]
