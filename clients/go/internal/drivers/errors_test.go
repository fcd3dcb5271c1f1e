package drivers

import (
	"context"
	"database/sql/driver"
	"errors"
	"fmt"
	"testing"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/generated/dberrors"
	"assent.example/assent.git/clients/go/internal/testsupport/vectors"
)

func TestErrorVectors(t *testing.T) {
	for _, v := range vectors.Read[struct {
		vectors.DatabaseError
		Phase      dberrors.Phase
		Cause      string
		Retryable  bool
		Conditions []dberrors.Condition
	}](t, "errors.json") {
		e := Describe(fmt.Errorf("wrapped: %w", v.OfDriver()))
		if cause := e.Cause(v.Phase); cause.String() != "BRANCH_CAUSE_"+v.Cause || dberrors.IsRetryable(cause) != v.Retryable {
			t.Errorf("%v: got %v", v, cause)
		}
		want := map[dberrors.Condition]bool{}
		for _, condition := range v.Conditions {
			want[condition] = true
		}
		for _, condition := range dberrors.Conditions {
			if e.Has(condition, v.Phase) != want[condition] {
				t.Errorf("%v: wrong about %v", v, condition)
			}
		}
	}
}

func TestErrorsWithoutACode(t *testing.T) {
	for err, want := range map[error]pb.BranchCause{
		driver.ErrBadConn:                             pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST,
		context.DeadlineExceeded:                      pb.BranchCause_BRANCH_CAUSE_STATEMENT_FAILED,
		errors.New(`cannot scan "deadlock detected"`): pb.BranchCause_BRANCH_CAUSE_STATEMENT_FAILED,
	} {
		if got := DescribeCall(err).Cause(dberrors.Statement); got != want {
			t.Errorf("%v: got %v", err, got)
		}
	}
}
