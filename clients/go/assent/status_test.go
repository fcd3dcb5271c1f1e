package assent

import (
	"errors"
	"fmt"
	"strings"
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

func TestHeuristicOutcomeIsNeitherSuccessNorAbort(t *testing.T) {
	for _, outcome := range []pb.Outcome{pb.Outcome_OUTCOME_COMMITTED, pb.Outcome_OUTCOME_ABORTED} {
		err := statusOfCommit("a", &pb.CommitReply{Outcome: outcome, Heuristic: true,
			Abort: &pb.Abort{Cause: pb.AbortCause_ABORT_CAUSE_PRESUMED}}).err()
		if !errors.Is(err, ErrAtomicityViolated) || errors.Is(err, ErrAborted) || worthRetrying(err) {
			t.Errorf("%v: got %v", outcome, err)
		}
	}
}

func TestPrintedTransactionOmitsItsToken(t *testing.T) {
	tx := &Tx{txState: &txState{gtrid: "a.b", token: "secret"}}
	if text := fmt.Sprintf("%v %+v %#v", tx, tx, tx); strings.Contains(text, "secret") || strings.Count(text, "a.b") != 3 {
		t.Errorf("got %s", text)
	}
}

func TestUnknownCauseIsNotRetried(t *testing.T) {
	for _, abort := range []*pb.Abort{nil, {Cause: 99}, {Cause: pb.AbortCause_ABORT_CAUSE_BRANCH_LOST, BranchCause: 99}} {
		if newAbort("a", abort).Retryable {
			t.Errorf("%v is retryable", abort)
		}
	}
}
