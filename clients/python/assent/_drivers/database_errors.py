"""Classifies the errors of database drivers, also when a framework has wrapped them."""
from typing import Iterator, List, Optional, Tuple

from ..errors import Aborted
from ..outcome import Abort, AbortCause, BranchCause

_BY_SQLSTATE = {"40001": BranchCause.SERIALIZATION, "40P01": BranchCause.DEADLOCK,
                "55P03": BranchCause.LOCK_TIMEOUT, "53200": BranchCause.PREPARED_LIMIT,
                "25006": BranchCause.READ_ONLY_VIOLATION,
                **dict.fromkeys(("25P03", "57P01", "57P02", "08003", "08006"),
                                BranchCause.CONNECTION_LOST)}
_BY_NUMBER = {1020: BranchCause.SERIALIZATION, 1412: BranchCause.SERIALIZATION,
              1205: BranchCause.LOCK_TIMEOUT, 3572: BranchCause.LOCK_TIMEOUT,
              1213: BranchCause.DEADLOCK, 1614: BranchCause.DEADLOCK,
              1792: BranchCause.READ_ONLY_VIOLATION, 1836: BranchCause.NOT_PRIMARY,
              **dict.fromkeys((1053, 1927, 2006, 2013, 2055, 4031), BranchCause.CONNECTION_LOST)}
CONFLICTS = frozenset({BranchCause.SERIALIZATION, BranchCause.DEADLOCK, BranchCause.LOCK_TIMEOUT})
# In the error of BranchStatements.check_primary and check_writable.
_NOT_PRIMARY = "assent: the server is not the primary"
# In the constraint violation of a serializable branch whose database has no commit order guard.
_GUARD_MISSING = "assent_guard_missing"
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


def classify(error: BaseException) -> Tuple[BranchCause, str]:
    """The cause, and the database's error code."""
    for one in reversed(list(unwrapped(error))):
        if _NOT_PRIMARY in str(one):
            return BranchCause.NOT_PRIMARY, ""
        if _GUARD_MISSING in str(one):
            return BranchCause.SERIALIZATION, ""
        if type(one).__module__ == "builtins":
            continue
        state = getattr(one, "sqlstate", None) or getattr(one, "pgcode", None)
        number = getattr(one, "errno", None) or (one.args[0] if one.args else None)
        if isinstance(number, int) and number in _BY_NUMBER:
            return _BY_NUMBER[number], str(number)
        if number == 1290 and "read-only" in str(one):  # It names an option of the server.
            return BranchCause.NOT_PRIMARY, "1290"
        if number == -1 and "Connection not available" in str(one):  # mysql-connector
            return BranchCause.CONNECTION_LOST, ""
        # asyncpg, after the server's final error and before the socket has closed.
        if type(one).__name__ == "InternalClientError" and "another operation (2)" in str(one):
            return BranchCause.CONNECTION_LOST, ""
        if isinstance(state, str):
            return _BY_SQLSTATE.get(state, BranchCause.STATEMENT_FAILED), state
        if isinstance(number, int):
            return BranchCause.STATEMENT_FAILED, str(number)
    return BranchCause.STATEMENT_FAILED, ""


def branch_failure(resource: str, message: str, cause: BranchCause, code: str = "") -> Aborted:
    return Aborted(f"{resource}: {message}",
                   abort=Abort(AbortCause.BRANCH_VOTED_NO, resource, cause, code, message))


def from_driver(resource: str, what: str, error: BaseException, lost: bool) -> Aborted:
    cause, code = classify(error)
    aborted = branch_failure(resource, f"{what}: {str(error).strip() or type(error).__name__}",
                             BranchCause.CONNECTION_LOST if lost else cause, code)
    aborted.__cause__ = error
    return aborted
