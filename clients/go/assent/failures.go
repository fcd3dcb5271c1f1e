package assent

import (
	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/transport"
	"assent.example/assent.git/clients/go/internal/values"
	"google.golang.org/grpc/codes"
)

// callError explains a failed call that implies no outcome.
func callError(gtrid string, f *transport.Failure) *Error {
	e := &Error{Kind: ErrUnavailable, GTRID: gtrid, Message: f.Message, Err: f.Cause}
	if f.Denied() {
		e.Kind = ErrAccessDenied
	} else if !transport.Inconclusive(f) || f.Code == codes.NotFound {
		e.Kind = ErrInvalid
	}
	return e
}

// notBegun explains a failure of Begin, or of Batch before any work.
func notBegun(f *transport.Failure) error {
	if f.Code == codes.AlreadyExists {
		return &Error{Kind: ErrKeyInUse, GTRID: f.Detail.GetGtrid(), Message: f.Message}
	}
	if err := callError("", f); err.Kind != ErrUnavailable {
		return err
	}
	return unavailable("", f, transport.Transient(f))
}

func unavailable(gtrid string, f *transport.Failure, retryable bool) *AbortError {
	return &AbortError{GTRID: gtrid, Message: f.Message, Retryable: retryable && f.Cause == nil,
		Err: &Error{Kind: ErrUnavailable, GTRID: gtrid, Message: f.Message, Err: f.Cause}}
}

func alreadyCommitted(key, gtrid string) error {
	return &Error{Kind: ErrAlreadyCommitted, GTRID: gtrid, Message: "transaction " + gtrid + " has the idempotency key " + quote(key)}
}

func deniedWork(gtrid, resource string, f *transport.Failure) *AbortError {
	e := branchAbort(gtrid, resource, pb.BranchCause_BRANCH_CAUSE_PERMISSION, "", f.Message)
	e.Err = callError(gtrid, f)
	return e
}

// agentError converts a failed call to an agent into the error of its transaction, which will not commit.
func agentError(gtrid, resource string, f *transport.Failure) error {
	abort := &pb.Abort{Cause: pb.AbortCause_ABORT_CAUSE_BRANCH_VOTED_NO, Resource: resource, Message: f.Message}
	switch {
	case f.Cause != nil:
		return &AbortError{GTRID: gtrid, Cause: CauseClientRollback, Resource: resource,
			Message: resource + ": " + f.Message, Err: f.Cause}
	case f.Denied():
		return deniedWork(gtrid, resource, f)
	case f.Ambiguous || !f.Answered && !f.NeverSent:
		abort.Cause = pb.AbortCause_ABORT_CAUSE_AGENT_UNREACHABLE
		abort.Message += "; if the request was executed, it is rolled back"
	case f.Code == codes.InvalidArgument || f.Reason() == pb.Reason_REASON_UNKNOWN_RESOURCE:
		return values.Invalid("%s: %s", resource, f.Message)
	case f.NeverSent:
		abort.Cause = pb.AbortCause_ABORT_CAUSE_AGENT_UNREACHABLE
	case f.Code == codes.Unavailable:
		abort.BranchCause = pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE
	case f.Code != codes.Aborted && f.Code != codes.ResourceExhausted:
		abort.Cause = pb.AbortCause_ABORT_CAUSE_BRANCH_LOST
	}
	e := newAbort(gtrid, abort)
	// Otherwise a database refuses its agent, or the resource lacks the protocol or the isolation level.
	e.Retryable = f.Ambiguous || f.Code != codes.FailedPrecondition ||
		f.Reason() != pb.Reason_REASON_DATABASE && f.Reason() != pb.Reason_REASON_UNSPECIFIED
	return e
}
