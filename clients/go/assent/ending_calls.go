package assent

import (
	"context"
	"time"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/transaction"
	"assent.example/assent.git/clients/go/internal/transport"
)

// abortWaitMax limits the retries of Rollback once the caller's context has ended.
const abortWaitMax = time.Second

func settled(reply *pb.CommitReply) bool { return outcomeOf(reply.Outcome) != Unknown }

// sendCommit also carries the waiting reports, and may begin the next transaction.
// It lists the committed gids even if a concurrent call has taken their queued report.
func (t *attempt) sendCommit(ctx context.Context, tickets []*pb.Ticket, done func(*pb.CommitReply) bool,
	committed ...string) (*pb.CommitReply, *transport.Failure) {
	c, group := t.client, transport.GroupOf(t.gtrid)
	finished := c.reports.Take(group)
	request := &pb.CommitRequest{Gtrid: t.gtrid, Acknowledgement: t.options.acknowledgement, Tickets: tickets,
		Finished: append(transaction.GIDsOf(finished), committed...), LocalCommit: t.localCommit, Account: t.settled}
	if t.localCommit != pb.LocalCommit_LOCAL_COMMIT_UNSPECIFIED {
		request.Token = t.token
	}
	if t.recurs && t.localCommit != pb.LocalCommit_LOCAL_COMMIT_SENT && c.coordinators.HasTurn(t.gtrid) {
		request.Next = t.request
	}
	expand := c.templates.Offer(request.Next.GetBranches()...)
	retryFor := c.config.Timeouts.Commit
	if t.isSnapshot() {
		retryFor = c.config.Timeouts.Rollback
	}
	reply, sent := &pb.CommitReply{}, time.Now()
	failure := c.coordinators.Do(ctx, transport.Call{Method: "TransactionService/Commit", Request: request, Reply: reply,
		Group: group, RetryFor: retryFor, RetryIf: transport.Inconclusive, Settled: func() bool {
			request.Next = nil // Each retry would begin another.
			expand(reply.Next.GetBranches()...)
			if t.shape != "" {
				c.ahead.NoteCommit(t.shape, sent, reply.Next)
			}
			if reply.Next != nil {
				t.recurs = false
				c.reports.Schedule()
			}
			return done(reply)
		}})
	if failure != nil {
		c.reports.PutBack(group, finished)
	}
	return reply, failure
}

// sendSeal lets called services prepare while this process does. Commit compensates for a failure.
func (t *attempt) sendSeal() {
	c := t.client
	c.coordinators.Do(c.background, transport.Call{Method: "TransactionService/Commit", Reply: &pb.CommitReply{},
		Request: &pb.CommitRequest{Gtrid: t.gtrid, Token: t.token, Account: t.settled, SealOnly: true},
		Group:   transport.GroupOf(t.gtrid), RetryFor: c.config.Timeouts.Attempt,
		RetryIf: func(*transport.Failure) bool { return false }})
}

// sendRollback continues briefly after the caller's context has ended.
func (tx *Tx) sendRollback(local pb.LocalCommit, retryFor time.Duration) (*pb.RollbackReply, *transport.Failure) {
	if tx.caller.Err() != nil {
		retryFor = min(retryFor, abortWaitMax)
	}
	reply := &pb.RollbackReply{}
	return reply, tx.client.coordinators.Do(tx.client.background, transport.Call{Method: "TransactionService/Rollback",
		Request: &pb.RollbackRequest{Gtrid: tx.gtrid, Token: tx.token, LocalCommit: local}, Reply: reply,
		Group: transport.GroupOf(tx.gtrid), RetryFor: retryFor, RetryIf: transport.Inconclusive,
		Settled: func() bool { return outcomeOf(reply.Outcome) != Unknown }})
}

// notRolledBack explains a final outcome of Rollback other than ABORTED.
func (tx *Tx) notRolledBack(outcome pb.Outcome) error {
	tx.setStatus(Status{GTRID: tx.gtrid, Outcome: outcomeOf(outcome)})
	if outcome != pb.Outcome_OUTCOME_COMMITTED {
		return outcomeExpired(tx.gtrid)
	}
	return &Error{Kind: ErrAtomicityViolated, GTRID: tx.gtrid, Message: "transaction " + tx.gtrid +
		" has failed here, but another process has committed it: check the data before you retry"}
}
