"""Classifies the errors of database drivers, also when a framework has wrapped them."""
from typing import Iterator, List, Optional

from .._generated import database_errors as table
from .._generated.database_errors import Condition, Phase, is_retryable
from ..errors import Aborted, Error
from ..outcome import Abort, AbortCause, BranchCause

CONFLICTS = frozenset({BranchCause.SERIALIZATION, BranchCause.DEADLOCK, BranchCause.LOCK_TIMEOUT})
LIBRARIES = ("django.db.", "sqlalchemy.", "psycopg", "asyncpg", "pymysql", "MySQLdb", "mysql.")


def is_database_error(error: BaseException) -> bool:
    return type(error).__module__.startswith(LIBRARIES)


def unwrapped(error: BaseException) -> Iterator[BaseException]:
    """The error and those that it wraps. An exception of the application's own is not unwrapped:
    raising it was the application's decision."""
    seen: List[BaseException] = []
    inner: Optional[BaseException] = error
    while inner is not None and inner not in seen:
        yield inner
        seen.append(inner)
        inner = inner.__cause__ if is_database_error(inner) else None


class Diagnosis:
    """The classification of an exception by the error table."""

    def __init__(self, error: BaseException, phase: Phase = Phase.STATEMENT,
                 own_statement: bool = False) -> None:
        """`own_statement`: Assent made the call, so any exception is that of a driver. Otherwise
        it may be the application's, whose text means nothing."""
        self.code = self.message = ""
        self._phase = phase
        self._lost = False
        for one in unwrapped(error):
            code = _code_of(one)
            if code or not self.code and (is_database_error(one) or own_statement and one is error):
                self.code, self.message = code, str(one)
            self._lost |= _is_socket_error(one)

    @property
    def cause(self) -> BranchCause:
        if self._lost:
            return BranchCause.CONNECTION_LOST
        return BranchCause[table.cause_of(self._phase, self.code, self.message)]

    @property
    def retryable(self) -> bool:
        return is_retryable(self.cause.name)

    @property
    def database_code(self) -> str:
        """For Abort. Programs compare it with the number of a transient MySQL error."""
        number, _, state = self.code.partition("/")
        transient = self.retryable or self.cause is BranchCause.READ_ONLY_VIOLATION
        return number if transient or not state else state

    def has(self, condition: Condition) -> bool:
        return table.has(condition, self._phase, self.code, self.message)

    def shows(self, token: str) -> bool:
        """Whether this is the error of the check that has this token in BranchSteps."""
        # PostgreSQL's other errors may quote the statement, and with it the token.
        expected = self.code in ("", "22P02") or "/" in self.code
        return bool(token) and expected and token in self.message


def _code_of(error: BaseException) -> str:
    if type(error).__module__ == "builtins" or isinstance(error, OSError):
        return ""
    state = getattr(error, "sqlstate", None) or getattr(error, "pgcode", None)
    number = getattr(error, "errno", None) or (error.args[0] if error.args else None)
    text = state if isinstance(state, str) else ""
    return f"{number}/{text}" if isinstance(number, int) and number > 0 else text


def _is_socket_error(error: BaseException) -> bool:
    if getattr(error, "errno", None) == -1:  # mysql-connector
        return "Connection not available" in str(error)
    # asyncpg, after the server's final error and before the socket has closed.
    return type(error).__name__ == "InternalClientError" and "another operation (2)" in str(error)


def database_cause(error: BaseException) -> Optional[BaseException]:
    """The error of a driver or framework that caused an error of this package, if one did."""
    cause: Optional[BaseException] = error
    while isinstance(cause, Error):
        cause = cause.__cause__
    return cause if cause is not None and is_database_error(cause) else None


def branch_failure(resource: str, message: str, cause: BranchCause, code: str = "") -> Aborted:
    return Aborted(f"{resource}: {message}",
                   abort=Abort(AbortCause.BRANCH_VOTED_NO, resource, cause, code, message))


def from_driver(resource: str, what: str, error: BaseException, lost: bool,
                phase: Phase = Phase.STATEMENT, own_statement: bool = True) -> Aborted:
    found = Diagnosis(error, phase, own_statement)
    aborted = branch_failure(resource, f"{what}: {str(error).strip() or type(error).__name__}",
                             BranchCause.CONNECTION_LOST if lost else found.cause,
                             found.database_code)
    aborted.__cause__ = error
    return aborted
