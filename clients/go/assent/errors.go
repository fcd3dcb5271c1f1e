package assent

import (
	"errors"
	"fmt"
	"strings"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/branch/receipts"
	"assent.example/assent.git/clients/go/internal/values"
)

// The errors of this module match these with errors.Is.
var (
	// ErrAborted matches an *AbortError: no database keeps any change.
	ErrAborted = errors.New("assent: the transaction is aborted")
	// ErrOutcomeUnknown matches an *OutcomeUnknownError: the transaction may have committed.
	ErrOutcomeUnknown = errors.New("assent: the outcome is unknown")
	// ErrAlreadyCommitted means that a transaction with this idempotency key has committed.
	ErrAlreadyCommitted = errors.New("assent: already committed")
	// ErrKeyInUse means that a transaction or join with this idempotency key is still running.
	ErrKeyInUse = errors.New("assent: the idempotency key is in use")
	// ErrAtomicityViolated means that one database may have kept data that the others rolled back.
	ErrAtomicityViolated = errors.New("assent: atomicity is violated")
	// ErrInvalid means that a call or its arguments must be corrected. The message has the remedy.
	ErrInvalid = values.ErrInvalid
	// ErrTxDone is the error of work that arrives after the transaction's function has returned.
	ErrTxDone = values.ErrTxDone
	// ErrAccessDenied means that the access policy refused a call. It implies no outcome.
	ErrAccessDenied = errors.New("assent: access denied")
	// ErrUnavailable means that no coordinator answered, or that one is at a limit.
	ErrUnavailable = errors.New("assent: unavailable")
	// ErrKeyMismatch means that a join's idempotency key was used with another fingerprint.
	ErrKeyMismatch = errors.New("assent: the idempotency key was used for another request")
	// ErrJoinTooLate means that a join arrived after Commit. An earlier attempt may have committed.
	ErrJoinTooLate = errors.New("assent: the transaction accepts no more joins")
	// ErrResultDropped means that an earlier join has done the work, and its result was too large to store.
	ErrResultDropped = errors.New("assent: the work is done, but its result was not stored")
	// ErrUndone means that a join has failed, and that only its own work was rolled back.
	ErrUndone = errors.New("assent: the call is undone")
	// ErrUnacknowledged accompanies ErrAborted if the transaction has ignored the failure of a call.
	ErrUnacknowledged = receipts.ErrUnacknowledged
	// ErrLockNotAvailable means that the wait for a named lock timed out.
	ErrLockNotAvailable = errors.New("assent: the lock is not available")
	// ErrLockLost means that the lease of a named lock expired while the lock was in use.
	ErrLockLost = errors.New("assent: the lock is lost")
	// ErrIncomplete means that a database did not answer Client.Ask.
	ErrIncomplete = errors.New("assent: the result is incomplete")
)

// Error is an error that is neither an abort nor an unknown outcome.
type Error struct {
	Kind    error  // One of the package's Err variables.
	GTRID   string // With ErrAlreadyCommitted and ErrKeyInUse: the other transaction.
	Message string
	Err     error // The context's error, if that ended the call.
}

func (e *Error) Error() string { return e.Kind.Error() + ": " + e.Message }

// Is matches Kind.
func (e *Error) Is(target error) bool { return target == e.Kind }

func (e *Error) Unwrap() error { return e.Err }

// AbortError reports that no database keeps any change of the transaction.
type AbortError struct {
	GTRID       string // Empty if no transaction was begun, or if it stayed local.
	Cause       Cause
	Resource    string // The resource that caused the abort, if any.
	BranchCause BranchCause
	// DatabaseCode is the SQLSTATE, or on MariaDB and MySQL "errno/SQLSTATE" or the errno. It may be empty.
	DatabaseCode string
	Message      string
	// Retryable reports that the cause is transient: the same work may succeed in a new transaction.
	Retryable bool
	// Statement is the position, from 1, of the failed statement of Client.Batch. Otherwise it is 0.
	Statement int
	// Err is the error that the transaction's function returned, or else the underlying error, if any.
	Err error

	first error // The first failure, if the function returned another error.
	local bool  // The transaction was not promoted.
}

func (e *AbortError) Error() string {
	if e.local {
		return "assent: the local transaction is aborted: " + e.Message
	} else if e.GTRID == "" {
		return "assent: no transaction was begun: " + e.Message
	}
	return fmt.Sprintf("assent: transaction %s is aborted: %s", e.GTRID, e.Message)
}

func (e *AbortError) Unwrap() error { return e.Err }

// Is matches ErrAborted, and the transaction's first failure.
func (e *AbortError) Is(target error) bool {
	return target == ErrAborted || e.first != nil && errors.Is(e.first, target)
}

// SQLState returns the SQLSTATE of the database's error, or "".
func (e *AbortError) SQLState() string { return sqlState(e.DatabaseCode) }

// OutcomeUnknownError reports that the transaction may have committed. Do not repeat its work; pass GTRID to
// Client.Resolve, in any process.
type OutcomeUnknownError struct {
	GTRID   string // Empty if the reply to Client.Batch or to a local COMMIT was lost.
	Message string
	Err     error // The context's or the driver's error, if any.
}

func (e *OutcomeUnknownError) Error() string {
	if e.GTRID == "" {
		return "assent: the outcome is unknown: " + e.Message
	}
	return fmt.Sprintf("assent: the outcome of transaction %s is unknown: %s", e.GTRID, e.Message)
}

// Is matches ErrOutcomeUnknown.
func (e *OutcomeUnknownError) Is(target error) bool { return target == ErrOutcomeUnknown }

func (e *OutcomeUnknownError) Unwrap() error { return e.Err }

func outcomeUnknown(gtrid, why string, err error) error {
	return &OutcomeUnknownError{gtrid, why + ". It may have committed: do not repeat the work, and call Client.Resolve", err}
}

func outcomeExpired(gtrid string) error {
	return &OutcomeUnknownError{GTRID: gtrid, Message: "the coordinators no longer retain it; inspect the databases"}
}

// StatementError reports that a statement of Tx.TryExec failed and was undone. The transaction stays active.
type StatementError struct {
	Resource     string
	BranchCause  BranchCause
	DatabaseCode string // As in AbortError.
	Message      string

	abort *AbortError // The abort that results if the transaction's function returns this error.
}

func (e *StatementError) Error() string { return "assent: " + e.abort.Message }

// SQLState returns the SQLSTATE of the database's error, or "".
func (e *StatementError) SQLState() string { return sqlState(e.DatabaseCode) }

func sqlState(databaseCode string) string {
	if state := databaseCode[strings.LastIndexByte(databaseCode, '/')+1:]; len(state) == 5 {
		return state
	}
	return ""
}

// newAbort converts a server's description of an abort.
func newAbort(gtrid string, abort *pb.Abort) *AbortError {
	e := &AbortError{GTRID: gtrid, Cause: causeOf(abort.GetCause()), Resource: abort.GetResource(),
		BranchCause: branchCauseOf(abort.GetBranchCause()), DatabaseCode: abort.GetDatabaseCode()}
	e.Retryable = isTransient(e.Cause, e.BranchCause)
	reason := string(e.BranchCause)
	if reason == "" {
		reason = string(e.Cause)
	}
	var parts []string
	for _, part := range []string{e.Resource, abort.GetMessage()} {
		if part != "" {
			parts = append(parts, part)
		}
	}
	e.Message = strings.Join(parts, ": ")
	if details := strings.TrimSpace(reason + " " + e.DatabaseCode); details != "" {
		e.Message = strings.TrimSpace(e.Message + " (" + details + ")")
	}
	return e
}

// branchAbort describes a failure in one database.
func branchAbort(gtrid, resource string, cause pb.BranchCause, code, message string) *AbortError {
	return newAbort(gtrid, &pb.Abort{Cause: pb.AbortCause_ABORT_CAUSE_BRANCH_VOTED_NO, Resource: resource,
		BranchCause: cause, DatabaseCode: code, Message: message})
}
