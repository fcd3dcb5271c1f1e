"""One transaction across several databases: all of them keep the change, or none does.

    client = assent.Client("127.0.0.1:7400")
    with client.transaction(label="order") as tx:
        tx.execute("orders_pg", "UPDATE account SET balance = balance - %s WHERE id = %s", 50, 1)
        tx.execute("stock_my", "UPDATE account SET balance = balance + %s WHERE id = %s", 50, 2)
"""
from ._api.handle import current, headers
from ._branch.scope import detached
from ._drivers.session import Session
from ._integrations import frameworks as _frameworks
from ._transaction.batch import BatchResult
from ._transaction.outgoing import Call, acknowledge
from ._transaction.shared import Patience
from ._transport.tls_files import Tls
from ._values.message import Message
from ._values.parameters import Json
from ._values.results import Row, Rows
from .aio import AsyncClient, AsyncSnapshot, AsyncTransaction
from .client import Client, Snapshot, Transaction
from .context import HEADER
from .errors import (Aborted, AccessDenied, AlreadyCommitted, AlreadyJoined, AtomicityViolated,
                     Error, IncompleteAnswer, InvalidArgument, JoinTooLate, KeyInUse, KeyMismatch,
                     LockLost, LockNotAvailable, OutcomeUnknown, StatementError, Unavailable)
from .locks import AsyncLock, Lock
from .outcome import Abort, AbortCause, BranchCause, Outcome, Pending, Result

__all__ = [
    "HEADER", "Abort", "AbortCause", "Aborted", "AccessDenied", "AlreadyCommitted", "AlreadyJoined",
    "AsyncClient", "AsyncLock", "AsyncSnapshot", "AsyncTransaction", "AtomicityViolated",
    "BatchResult", "BranchCause", "Call", "Client", "Error", "IncompleteAnswer", "InvalidArgument",
    "JoinTooLate", "Json", "KeyInUse", "KeyMismatch", "Lock", "LockLost", "LockNotAvailable",
    "Message", "Outcome", "OutcomeUnknown", "Patience", "Pending", "Result", "Row", "Rows",
    "Session", "Snapshot", "StatementError", "Tls", "Transaction", "Unavailable", "acknowledge",
    "current", "detached", "headers",
]

_frameworks.install()

# Tracebacks show the public names, such as assent.Aborted.
for _name in __all__:
    if isinstance(globals()[_name], type):
        globals()[_name].__module__ = __name__
