package assent

import (
	"strings"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/generated/dberrors"
)

// Cause is the reason why a transaction was aborted. It is empty if that is not known.
type Cause string

// proto/assent/v1/common.proto describes these, as AbortCause.
const (
	CauseClientRollback   Cause = "CLIENT_ROLLBACK"
	CauseDeadlinePassed   Cause = "DEADLINE_PASSED"
	CausePrepareTimeout   Cause = "PREPARE_TIMEOUT"
	CauseAgentUnreachable Cause = "AGENT_UNREACHABLE"
	CauseBranchVotedNo    Cause = "BRANCH_VOTED_NO"
	CauseBranchLost       Cause = "BRANCH_LOST"
	CausePresumed         Cause = "PRESUMED"
	CauseLogRefused       Cause = "LOG_REFUSED"
	CauseKeyConflict      Cause = "KEY_CONFLICT"
	CauseClientGone       Cause = "CLIENT_GONE"
	CauseDeadlock         Cause = "DEADLOCK"
	CauseJoinUnfinished   Cause = "JOIN_UNFINISHED"
	CauseSelfDeadlock     Cause = "SELF_DEADLOCK"
)

// BranchCause is the reason why a statement or a prepare failed in a database. It is empty if none did.
type BranchCause string

// proto/assent/v1/common.proto describes these.
const (
	BranchStatementFailed   BranchCause = "STATEMENT_FAILED"
	BranchDeadlock          BranchCause = "DEADLOCK"
	BranchSerialization     BranchCause = "SERIALIZATION"
	BranchLockTimeout       BranchCause = "LOCK_TIMEOUT"
	BranchTransactionFailed BranchCause = "TRANSACTION_FAILED"
	BranchReadOnlyViolation BranchCause = "READ_ONLY_VIOLATION"
	BranchNotPreparable     BranchCause = "NOT_PREPARABLE"
	BranchPreparedLimit     BranchCause = "PREPARED_LIMIT"
	BranchDuplicateGID      BranchCause = "DUPLICATE_GID"
	BranchPermission        BranchCause = "PERMISSION"
	BranchConnectionLost    BranchCause = "CONNECTION_LOST"
	BranchUnavailable       BranchCause = "UNAVAILABLE"
	BranchNotPrimary        BranchCause = "NOT_PRIMARY"
	BranchConfiguration     BranchCause = "CONFIGURATION"
	BranchMisuse            BranchCause = "MISUSE"
	BranchStatementRunning  BranchCause = "STATEMENT_RUNNING"
	BranchUnknownBranch     BranchCause = "UNKNOWN_BRANCH"
	BranchNotPrepared       BranchCause = "NOT_PREPARED"
	BranchWrongDatabase     BranchCause = "WRONG_DATABASE"
)

func causeOf(cause pb.AbortCause) Cause {
	if cause == pb.AbortCause_ABORT_CAUSE_UNSPECIFIED {
		return ""
	}
	return Cause(strings.TrimPrefix(cause.String(), "ABORT_CAUSE_"))
}

func branchCauseOf(cause pb.BranchCause) BranchCause {
	if cause == pb.BranchCause_BRANCH_CAUSE_UNSPECIFIED {
		return ""
	}
	return BranchCause(strings.TrimPrefix(cause.String(), "BRANCH_CAUSE_"))
}

func (c BranchCause) toWire() pb.BranchCause {
	return pb.BranchCause(pb.BranchCause_value["BRANCH_CAUSE_"+string(c)])
}

func isTransient(cause Cause, branch BranchCause) bool {
	switch cause {
	case CauseBranchLost:
		return branch == "" || branch.transient()
	case CauseBranchVotedNo:
		return branch.transient()
	case CauseDeadlinePassed, CausePrepareTimeout, CauseAgentUnreachable, CausePresumed, CauseLogRefused,
		CauseClientGone, CauseDeadlock, CauseJoinUnfinished:
		return true
	}
	return false
}

func (c BranchCause) transient() bool { return dberrors.IsRetryable(c.toWire()) }
