"""What the two Python drivers share: the line protocol and the translation of arguments."""
import json
import os
import sys
from typing import Any, Dict, List, Tuple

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
    patience = assent.Patience(one_try=PATIENCE, begin=PATIENCE, commit=PATIENCE,
                               rollback=PATIENCE, work=command["work_ms"] / 1000)
    return {"coordinators": command["coordinators"], "agents": command["agents"],
            "patience": patience}


def batch(statements: List[Message]) -> List[Tuple[Any, ...]]:
    return [(one["sql"], [], one.get("expect")) for one in statements]
