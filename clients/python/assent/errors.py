"""Exceptions. Aborted means that nothing was committed; OutcomeUnknown, that it may have been."""
from typing import Any, Mapping, Optional

from .outcome import Abort, AbortCause, BranchCause


class Error(Exception):
    """The base class of this package's exceptions."""

    # The error is transient: a retry in a new transaction may succeed.
    retryable = False

    def __init__(self, message: str, *, gtrid: str = "") -> None:
        super().__init__(message)
        # Empty if the error belongs to no transaction.
        self.gtrid = gtrid


class InvalidArgument(Error, ValueError):
    """The call is invalid. The message names the argument, its value and the remedy."""


class AccessDenied(Error):
    """The access policy does not allow the call; the message names the missing grant. It implies
    no outcome. Denied work in a transaction raises Aborted with BranchCause.PERMISSION instead."""


class Aborted(Error):
    """No database keeps any change. A retry is safe, and may succeed if `retryable` is true."""

    # For Client.batch: the index of the statement that failed or missed its `expect`.
    failed_statement: Optional[int] = None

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
        """The resource that caused the abort, if any."""
        return self.abort.resource

    @property
    def branch_cause(self) -> BranchCause:
        return self.abort.branch_cause

    @property
    def sqlstate(self) -> str:
        """The SQLSTATE of the database error, if any."""
        return self.abort.sqlstate


class Unavailable(Aborted):
    """No transaction was begun: no coordinator could be reached, or one is at a limit."""


class OutcomeUnknown(Error):
    """Commit was sent, but no outcome arrived in time. The transaction may have committed, so do
    not repeat the work. Call Client.resolve(gtrid), from any process."""


class AlreadyCommitted(Error):
    """A transaction with this idempotency key (client_key) has already committed."""


class KeyInUse(Error):
    """A transaction with this idempotency key is active, at most until its deadline; pass `gtrid`
    to Client.resolve. For a join: another join with this key is still running."""

    retryable = True


class StatementError(Error):
    """A statement of `try_execute` failed and was undone; the transaction stays active."""

    def __init__(self, message: str, *, gtrid: str = "", abort: Abort = Abort()) -> None:
        super().__init__(message, gtrid=gtrid)
        self.resource = abort.resource
        self.branch_cause = abort.branch_cause
        self.database_code = abort.database_code
        self.sqlstate = abort.sqlstate


class AtomicityViolated(Error):
    """A branch was ended independently: by its connection, its database or an operator. Some
    databases may have kept data that others rolled back. Do not retry."""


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
    """The wait for a named lock timed out."""


class LockLost(Error):
    """The lease of a named lock expired while the lock was in use."""


class IncompleteAnswer(Error):
    """A database did not answer Client.ask."""

    def __init__(self, message: str, *, missing: Optional[Mapping[str, str]] = None) -> None:
        super().__init__(message)
        # The reason, by resource.
        self.missing = dict(missing or {})
