"""Detects, inside PostgreSQL, that a branch's transaction was ended by a call that no hook saw.
MariaDB and MySQL need no marker: they refuse COMMIT and ROLLBACK inside an XA branch."""
from typing import List

_ENDED = "the Assent transaction was ended on this connection"
_REFUSED = "COMMIT is not allowed in an Assent transaction"

# SET LOCAL takes no snapshot, so the application can still start with SET TRANSACTION.
CHECK = ("SELECT (CASE WHEN current_setting('assent.enlisted', true) = 'on' THEN '0' "
         f"ELSE '{_ENDED}' END)::int")
_MARK = "SET LOCAL assent.enlisted = 'on'"
# COMMIT evaluates a cursor WITH HOLD, and rolls back if that fails.
_GUARD = ("DECLARE assent_guard CURSOR WITH HOLD FOR "
          f"SELECT (CASE WHEN random() < 2 THEN '{_REFUSED}' END)::int")


def begin(sql: str, modes: str, commit_guard: bool) -> List[str]:
    """`sql`: the coordinator's text, which starts with BEGIN."""
    return [sql.replace("BEGIN", f"BEGIN {modes}".strip(), 1), _MARK] + [_GUARD] * commit_guard


def before_prepare(commit_guard: bool) -> List[str]:
    return [CHECK] + ["CLOSE assent_guard"] * commit_guard


def was_ended(error: object) -> bool:
    # Some drivers quote the statement in every error.
    return _ENDED in str(error).replace(f"'{_ENDED}'", "")


def commit_was_refused(error: object) -> bool:
    return _REFUSED in str(error)
