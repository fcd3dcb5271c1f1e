package assent

import (
	"errors"
	"testing"

	pb "assent.example/assent.git/clients/go/assentv1"
)

func TestOnlyAbortedIsAnAbort(t *testing.T) {
	for _, outcome := range []pb.Outcome{pb.Outcome_OUTCOME_UNSPECIFIED, pb.Outcome_OUTCOME_UNKNOWN, pb.Outcome_OUTCOME_EXPIRED, 99} {
		err := statusOfCommit("a", &pb.CommitReply{Outcome: outcome, Abort: &pb.Abort{}}).err()
		if !errors.Is(err, ErrOutcomeUnknown) || errors.Is(err, ErrAborted) || worthRetrying(err) {
			t.Errorf("%v: got %v", outcome, err)
		}
	}
}

func TestUnknownCauseIsNotRetried(t *testing.T) {
	for _, abort := range []*pb.Abort{nil, {Cause: 99}, {Cause: pb.AbortCause_ABORT_CAUSE_BRANCH_LOST, BranchCause: 99}} {
		if newAbort("a", abort).Retryable {
			t.Errorf("%v is retryable", abort)
		}
	}
}
