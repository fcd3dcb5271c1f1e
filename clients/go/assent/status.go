package assent

import (
	"context"
	"strings"
	"time"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/transaction"
	"assent.example/assent.git/clients/go/internal/transport"
	"assent.example/assent.git/clients/go/internal/values"
	"assent.example/assent.git/clients/go/internal/values/timing"
)

// Outcome is the result of a transaction. Committed and Aborted are final.
type Outcome int

// The outcomes.
const (
	Unknown   Outcome = iota // Neither success nor failure yet.
	Committed                // Every database keeps the change, or will when it is reachable.
	Aborted                  // No database keeps any change.
	Expired                  // The coordinators no longer retain the outcome.
)

func (o Outcome) String() string {
	switch o {
	case Committed:
		return "COMMITTED"
	case Aborted:
		return "ABORTED"
	case Expired:
		return "EXPIRED"
	}
	return "UNKNOWN"
}

// outcomeOf reads the values of a newer server as Unknown.
func outcomeOf(outcome pb.Outcome) Outcome {
	switch outcome {
	case pb.Outcome_OUTCOME_COMMITTED:
		return Committed
	case pb.Outcome_OUTCOME_ABORTED:
		return Aborted
	case pb.Outcome_OUTCOME_EXPIRED:
		return Expired
	}
	return Unknown
}

// Status is the outcome of a transaction, with its details.
type Status struct {
	GTRID   string
	Outcome Outcome
	// Applied reports that every database has committed. Otherwise Pending lists the remaining branches.
	Applied bool
	Pending []PendingBranch
	Abort   *AbortError // Set with Aborted.
	// Heuristic reports that a database or an operator has ended a branch independently.
	Heuristic bool
}

// PendingBranch is a branch of a committed transaction that its database has not committed yet.
type PendingBranch struct{ GID, Resource, Reason string }

func statusOfCommit(gtrid string, reply *pb.CommitReply) Status {
	s := Status{GTRID: gtrid, Outcome: outcomeOf(reply.Outcome), Applied: reply.Applied, Heuristic: reply.Heuristic}
	for _, pending := range reply.Pending {
		s.Pending = append(s.Pending, PendingBranch{pending.Gid, pending.Resource, pending.Reason})
	}
	if s.Outcome == Aborted {
		s.Abort = newAbort(gtrid, reply.Abort)
	}
	return s
}

func statusOfGet(gtrid string, t *pb.Transaction) Status {
	s := Status{GTRID: gtrid, Outcome: outcomeOf(t.GetOutcome()), Heuristic: t.GetState() == pb.State_STATE_HEURISTIC}
	switch s.Outcome {
	case Aborted:
		s.Abort = newAbort(gtrid, t.Abort)
	case Committed:
		for _, branch := range t.Branches {
			if branch.State == pb.BranchState_BRANCH_STATE_COMMITTING {
				s.Pending = append(s.Pending, PendingBranch{branch.Gid, branch.Resource, branch.Detail})
			}
		}
		s.Applied = len(s.Pending) == 0 && !s.Heuristic
	}
	return s
}

// without returns the status after these branches have committed.
func (s Status) without(gids []string) Status {
	before := s.Pending
	s.Pending = nil
	for _, pending := range before {
		committed := false
		for _, gid := range gids {
			committed = committed || gid == pending.GID
		}
		if !committed {
			s.Pending = append(s.Pending, pending)
		}
	}
	s.Applied = s.Applied || len(before) > 0 && len(s.Pending) == 0 && !s.Heuristic
	return s
}

// err is the error of a call that requested the commit.
func (s Status) err() error {
	if s.Heuristic {
		return &Error{Kind: ErrAtomicityViolated, GTRID: s.GTRID, Message: "transaction " + s.GTRID + " is " +
			s.Outcome.String() + ", but a database or an operator has ended a branch independently. Do not retry: " +
			"inspect it with assentctl show"}
	}
	switch s.Outcome {
	case Committed:
		return nil
	case Aborted:
		return s.Abort
	case Expired:
		return outcomeExpired(s.GTRID)
	}
	return outcomeUnknown(s.GTRID, "it is not decided yet", nil)
}

func (c *Client) warnIfHeuristic(s Status) {
	if s.Heuristic {
		c.logf("transaction %s has a heuristic outcome: a database or an operator ended a branch independently; "+
			"inspect it with assentctl show", s.GTRID)
	}
}

// Resolve waits for the outcome of any transaction, until the deadline of ctx or else for Timeouts.Commit.
// Without an error the outcome is Committed or Aborted.
func (c *Client) Resolve(ctx context.Context, gtrid string) (Status, error) {
	wait := c.config.Timeouts.Commit
	if deadline, ok := ctx.Deadline(); ok {
		wait = timing.Left(deadline)
	}
	return c.await(ctx, gtrid, wait, func(s Status) bool { return s.Outcome != Unknown })
}

// Status returns the present state of any transaction. That is Unknown while the transaction is running.
func (c *Client) Status(ctx context.Context, gtrid string) (Status, error) {
	return c.await(ctx, gtrid, c.config.Timeouts.Begin, func(Status) bool { return true })
}

// await polls the status. missing has the gids of the branches that this process's commit did not find.
func (c *Client) await(ctx context.Context, gtrid string, wait time.Duration, done func(Status) bool, missing ...string) (
	Status, error) {
	status := Status{GTRID: gtrid}
	if !transaction.IsGTRID(gtrid) {
		shown, _, _ := strings.Cut(gtrid, "token=") // It may be a whole header.
		return status, values.Invalid("%s is not a gtrid: pass the result of Tx.GTRID", quote(shown))
	}
	c.reports.SendNow(ctx, gtrid)
	var reply pb.GetReply
	request := &pb.GetRequest{Gtrid: gtrid, Missing: missing}
	failure := c.coordinators.Do(ctx, transport.Call{Method: "TransactionService/Get", Request: request,
		Reply: &reply, Group: transport.GroupOf(gtrid), RetryFor: wait, RetryIf: transport.Inconclusive, Settled: func() bool {
			status = statusOfGet(gtrid, reply.Transaction)
			return done(status)
		}})
	switch {
	case failure != nil && transport.Inconclusive(failure):
		return status, &OutcomeUnknownError{gtrid, failure.Message, failure.Cause}
	case failure != nil:
		return status, callError(gtrid, failure)
	case status.Outcome == Expired:
		return status, outcomeExpired(gtrid)
	}
	return status, nil
}
