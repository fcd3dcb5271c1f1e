package own

import (
	"strings"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/drivers"
	"assent.example/assent.git/clients/go/internal/generated/dberrors"
)

// Failure is a reason why a branch cannot commit.
type Failure struct {
	Resource string
	Cause    pb.BranchCause
	Code     string // SQLSTATE, or "errno/SQLSTATE" or errno on MariaDB and MySQL.
	Message  string
	Err      error // The driver's error, if any.
}

func (f *Failure) Error() string { return "assent: " + f.Resource + ": " + f.Message }
func (f *Failure) Unwrap() error { return f.Err }

const (
	statementFailed = pb.BranchCause_BRANCH_CAUSE_STATEMENT_FAILED
	connectionLost  = pb.BranchCause_BRANCH_CAUSE_CONNECTION_LOST
	notPrimary      = pb.BranchCause_BRANCH_CAUSE_NOT_PRIMARY
	readOnly        = pb.BranchCause_BRANCH_CAUSE_READ_ONLY_VIOLATION
)

func newFailure(resource string, phase dberrors.Phase, what string, e drivers.Error) *Failure {
	return &Failure{Resource: resource, Cause: e.Cause(phase), Code: e.Code, Message: what + ": " + e.Err.Error(), Err: e.Err}
}

// hasToken looks for a token of BranchSteps, which is empty if its step does not apply.
func hasToken(err error, token string) bool {
	return err != nil && token != "" && strings.Contains(err.Error(), token)
}
