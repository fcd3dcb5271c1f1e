"""What this package raises. Two questions matter after a transaction, and each has its class:
Aborted says that nothing was kept, OutcomeUnknown that nobody knows yet."""
from typing import Any, Mapping, Optional

from .outcome import Abort, AbortCause, BranchCause


class Error(Exception):
    """Whatever this package raises."""

    # The same work, begun anew as a new transaction, may well succeed.
    retryable = False

    def __init__(self, message: str, *, gtrid: str = "") -> None:
        super().__init__(message)
        # Of the transaction; empty if there is none.
        self.gtrid = gtrid


class InvalidArgument(Error, ValueError):
    """The call itself is at fault. The message names the argument, its value and the remedy."""


class Aborted(Error):
    """No database keeps anything of the transaction. It is always safe to do the work again;
    `retryable` says whether that is worth while."""

    def __init__(self, message: str, *, gtrid: str = "", abort: Abort = Abort(),
                 retryable: Optional[bool] = None) -> None:
        super().__init__(message, gtrid=gtrid)
        self.abort = abort
        self.retryable = abort.retryable if retryable is None else retryable

    @property
    def cause(self) -> AbortCause:
        return self.abort.cause

    @property
    def resource(self) -> str:
        """Of the database that caused it, if one did."""
        return self.abort.resource

    @property
    def branch_cause(self) -> BranchCause:
        return self.abort.branch_cause

    @property
    def sqlstate(self) -> str:
        """Of the database's error, if it was one."""
        return self.abort.sqlstate


class Unavailable(Aborted):
    """No transaction was begun: no coordinator could be reached, or one is at a limit."""


class OutcomeUnknown(Error):
    """Commit was sent, and its outcome could not be learned in time: neither success nor failure.
    Do not do the work again. Ask with Client.resolve(gtrid), from any process."""


class AlreadyCommitted(Error):
    """An earlier transaction with this client key has committed: there is nothing left to do."""


class KeyInUse(Error):
    """A transaction with this client key is alive. It ends at its deadline at the latest; ask for
    its `gtrid` with Client.resolve. Of a join: another join with this key is still running."""

    retryable = True


class StatementError(Error):
    """A statement of `try_execute` failed and was undone; the transaction goes on."""

    def __init__(self, message: str, *, gtrid: str = "", abort: Abort = Abort()) -> None:
        super().__init__(message, gtrid=gtrid)
        self.resource = abort.resource
        self.branch_cause = abort.branch_cause
        self.database_code = abort.database_code
        self.sqlstate = abort.sqlstate


class AtomicityViolated(Error):
    """An enlisted connection ended its transaction by itself, and this was detected too late. Its
    database may have kept data that the others rolled back. Do not retry."""


class AlreadyJoined(Error):
    """A join with this key has already finished in the transaction, so the body was not run."""

    def __init__(self, message: str, *, gtrid: str = "", result: Any = None,
                 result_dropped: bool = False) -> None:
        super().__init__(message, gtrid=gtrid)
        self.result = result
        # The result was too large to store.
        self.result_dropped = result_dropped


class JoinTooLate(Error):
    """A join with a key arrived after Commit, and did not run. An earlier join with that key may
    have been committed."""


class KeyMismatch(InvalidArgument):
    """The key of a join was already used with another fingerprint."""


class LockNotAvailable(Aborted):
    """Others held a named lock for the whole wait."""


class LockLost(Error):
    """The lease of a named lock expired while the lock was in use."""


class IncompleteAnswer(Error):
    """A database did not answer Client.ask."""

    def __init__(self, message: str, *, missing: Optional[Mapping[str, str]] = None) -> None:
        super().__init__(message)
        # The reason, by resource.
        self.missing = dict(missing or {})
