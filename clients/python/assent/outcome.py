"""Transaction outcomes and abort causes."""
import enum
from dataclasses import dataclass, field
from typing import Tuple

from ._generated.database_errors import is_retryable


class Outcome(enum.Enum):
    """COMMITTED and ABORTED are final."""

    # Not known yet: neither success nor failure. Query it again.
    UNKNOWN = "UNKNOWN"
    # Every database keeps the change, or will as soon as it can be reached.
    COMMITTED = "COMMITTED"
    # No database keeps anything.
    ABORTED = "ABORTED"
    # The coordinators no longer retain the outcome: inspect the databases.
    EXPIRED = "EXPIRED"


class AbortCause(enum.Enum):
    """Why a transaction was aborted. Numbers and names as in proto/assent/v1/common.proto."""

    UNSPECIFIED = 0
    CLIENT_ROLLBACK = 1
    DEADLINE_PASSED = 2
    PREPARE_TIMEOUT = 3
    AGENT_UNREACHABLE = 4
    BRANCH_VOTED_NO = 5
    BRANCH_LOST = 6
    # The coordinator that began it restarted before a decision.
    PRESUMED = 7
    LOG_REFUSED = 8
    # Another transaction with the same client key committed first.
    KEY_CONFLICT = 9
    # The coordinator declared the client process dead.
    CLIENT_GONE = 10
    # The victim of a deadlock across databases.
    DEADLOCK = 11
    # A called service had not finished its join at Commit.
    JOIN_UNFINISHED = 12
    # One of its branches waited for a lock that another of its branches holds.
    SELF_DEADLOCK = 13


class BranchCause(enum.Enum):
    """Why a branch failed. Numbers and names as in proto/assent/v1/common.proto."""

    UNSPECIFIED = 0
    STATEMENT_FAILED = 1
    DEADLOCK = 2
    SERIALIZATION = 3
    LOCK_TIMEOUT = 4
    TRANSACTION_FAILED = 5
    READ_ONLY_VIOLATION = 6
    NOT_PREPARABLE = 7
    PREPARED_LIMIT = 8
    DUPLICATE_GID = 9
    PERMISSION = 10
    CONNECTION_LOST = 11
    UNAVAILABLE = 12
    NOT_PRIMARY = 13
    CONFIGURATION = 14
    MISUSE = 15
    STATEMENT_RUNNING = 16
    UNKNOWN_BRANCH = 17
    NOT_PREPARED = 18
    WRONG_DATABASE = 19


# A retry in a new transaction may succeed after these causes.
_TRANSIENT_ABORTS = frozenset({
    AbortCause.DEADLINE_PASSED, AbortCause.PREPARE_TIMEOUT, AbortCause.AGENT_UNREACHABLE,
    AbortCause.BRANCH_LOST, AbortCause.PRESUMED, AbortCause.LOG_REFUSED,
    AbortCause.CLIENT_GONE, AbortCause.DEADLOCK, AbortCause.JOIN_UNFINISHED})
_TRANSIENT_REFUSALS = frozenset(cause for cause in BranchCause if is_retryable(cause.name))


@dataclass(frozen=True)
class Abort:
    """The details of an abort."""

    cause: AbortCause = AbortCause.UNSPECIFIED
    # The resource that caused the abort, if any.
    resource: str = ""
    branch_cause: BranchCause = BranchCause.UNSPECIFIED
    # SQLSTATE, "errno/SQLSTATE" on MariaDB and MySQL, or an agent error code. May be empty.
    database_code: str = ""
    message: str = ""

    @property
    def sqlstate(self) -> str:
        """The SQLSTATE of the database error, if any."""
        code = self.database_code.rpartition("/")[2]
        return code if len(code) == 5 else ""

    @property
    def retryable(self) -> bool:
        """Whether the cause is transient, so that a retry in a new transaction may succeed."""
        if self.cause is AbortCause.BRANCH_LOST:
            return self.branch_cause in {BranchCause.UNSPECIFIED, *_TRANSIENT_REFUSALS}
        if self.cause is AbortCause.BRANCH_VOTED_NO:
            return self.branch_cause in _TRANSIENT_REFUSALS
        return self.cause in _TRANSIENT_ABORTS

    @property
    def refusal(self) -> str:
        """The database error, in one line."""
        code = f" {self.database_code}" if self.database_code else ""
        return f"{self.resource}: {self.branch_cause.name}{code}: {self.message}"

    def __str__(self) -> str:
        words = [self.cause.name]
        if self.resource:
            words.append(f"resource={self.resource}")
        if self.branch_cause is not BranchCause.UNSPECIFIED:
            words.append(f"branch_cause={self.branch_cause.name}")
        if self.database_code:
            words.append(f"code={self.database_code}")
        return " ".join(words) + (f": {self.message}" if self.message else "")


@dataclass(frozen=True)
class Pending:
    """A branch of a committed transaction that its database has not committed yet."""

    gid: str
    resource: str
    # A human-readable reason for the delay.
    reason: str


@dataclass(frozen=True)
class Result:
    """The outcome of a transaction, with its details."""

    gtrid: str
    outcome: Outcome
    # With COMMITTED: every database has committed. Otherwise `pending` lists the remaining ones.
    applied: bool = False
    pending: Tuple[Pending, ...] = ()
    # With ABORTED.
    abort: Abort = field(default_factory=Abort)
    # A database or an operator ended a branch independently; see `assentctl show`.
    heuristic: bool = False
    # With UNKNOWN, if no coordinator responded.
    why_unknown: str = ""

    @property
    def committed(self) -> bool:
        return self.outcome is Outcome.COMMITTED

    @property
    def aborted(self) -> bool:
        return self.outcome is Outcome.ABORTED

    @property
    def unknown(self) -> bool:
        return self.outcome is Outcome.UNKNOWN

    def __str__(self) -> str:
        text = self.outcome.name
        if self.committed and not self.applied:
            waiting = "".join(f"; {one.resource}: {one.reason}" for one in self.pending)
            text += ", not yet applied" + waiting
        if self.aborted:
            text += f" {self.abort}"
        if self.why_unknown:
            text += f": {self.why_unknown}"
        if self.heuristic:
            text += " (heuristic outcome: needs operator attention)"
        return text
