"""The common code of the Python drivers: the line protocol and the translation of arguments."""
import json
import os
import sys
from decimal import Decimal
from typing import Any, Dict, List, Optional, Tuple

import assent

Message = Dict[str, Any]
PATIENCE = 60
_KINDS = ((assent.Aborted, "aborted"), (assent.OutcomeUnknown, "unknown"),
          (assent.AtomicityViolated, "violated"), (assent.KeyInUse, "key_in_use"))


def receive() -> Message:
    line = sys.stdin.readline()
    if not line:
        os._exit(0)
    return dict(json.loads(line))


def send(**reply: Any) -> None:
    print(json.dumps(reply), flush=True)


def send_error(error: BaseException) -> None:
    send(error=next((kind for type_, kind in _KINDS if isinstance(error, type_)), "other"),
         message=repr(error), retryable=getattr(error, "retryable", False),
         cause=error.cause.name if isinstance(error, assent.Aborted) else "")


def client_options(command: Message) -> Message:
    lend = command.get("lend", {})
    patience = assent.Patience(one_try=PATIENCE, begin=PATIENCE, commit=PATIENCE,
                               rollback=PATIENCE, work=command["work_ms"] / 1000,
                               promote=command.get("promote_ms", 2000) / 1000,
                               hold=lend.get("hold_ms", 2000) / 1000)
    options = {"patience": patience, "tls": command.get("tls") and assent.Tls(**command["tls"]),
               "max_held_sessions": lend.get("held_max", 64)}
    if command["coordinators"]:
        options.update(coordinators=command["coordinators"], agents=command["agents"])
    return options


def run_options(key: str = "", retry: bool = False, serializable: bool = False,
                timeout_ms: int = 0, **options: Any) -> Message:
    return {"client_key": key, "retry_for": PATIENCE if retry else 0, "timeout": timeout_ms / 1000,
            "isolation": "serializable" if serializable else None, **options}


def is_named(options: Message) -> bool:
    return not (options.get("one_phase") or options.get("local_first"))


def begins_locally(options: Message) -> bool:
    return bool(options.get("local_first") and
                not (options.get("key") or options.get("serializable")))


def announce(tx: Any, named: bool) -> None:
    send(gtrid=tx.gtrid if named else "", context=tx.headers()[assent.HEADER] if named else "")


def with_decimal(sql: str, decimal: Optional[str]) -> Tuple[str, List[Decimal]]:
    return (sql, []) if decimal is None else (sql.replace("?", "%s"), [Decimal(decimal)])


def whole_batch(statements: List[Message]) -> List[Tuple[Any, ...]]:
    return [(one["resource"], one["sql"], [], one.get("expect")) for one in statements]


def batch(statements: List[Message]) -> List[Tuple[Any, ...]]:
    return [(one["sql"], [], one.get("expect")) for one in statements]
