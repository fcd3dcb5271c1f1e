package assent

import (
	"context"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/branch/own"
	"assent.example/assent.git/clients/go/internal/transport"
)

// attempt is a transaction that this process begins and ends.
type attempt struct {
	*Tx
	request *pb.BeginRequest
	shape   string // Equal for interchangeable requests. Empty if it cannot be begun ahead.
	recurs  bool   // Commit should begin the next one.
	// localCommit is UNSPECIFIED unless Begin has allowed one phase. It goes with every Commit and Rollback.
	localCommit pb.LocalCommit
	// unwrapped is the error of the function, or the driver's error of a local COMMIT.
	unwrapped error
	setback   *setback // Why the function's work was rolled back, if it was.
}

func (t *attempt) run(f func(*Tx) error) error {
	defer t.release()
	if err := t.begin(); err != nil {
		if t.gtrid != "" || t.promoter != nil {
			return t.abort(&setback{failed: err})
		}
		t.leaveOwnToAgents()
		if _, inDatabase := err.(*own.Failure); inDatabase {
			return t.localCause(&setback{failed: err})
		}
		return err
	}
	if t.options.decideAtCommit {
		return t.runUntilCommit(f)
	}
	return t.end(t.runBody(f, t.abort))
}

// end takes the result of seal.
func (t *attempt) end(s *setback) error {
	if s != nil {
		t.unwrapped, t.setback = s.returned, s
		return t.abort(s)
	}
	return t.commit()
}

// canReconnect is false if a connection is closed that no pool replaces.
func (t *attempt) canReconnect() bool {
	for _, branch := range t.own {
		if !branch.Source.Pooled && branch.Discarded() {
			return false
		}
	}
	return !t.stuck
}

// abort rolls back a transaction for which Commit was not sent.
func (t *attempt) abort(s *setback) error {
	t.endOwn(t.own, (*own.Branch).Abandon)
	defer t.leaveOwnToAgents()
	if t.isLocal() {
		return t.explain(s, nil)
	}
	// Without a reply it aborts at its deadline. Only prepared branches would keep their locks until then.
	retryFor := t.client.config.Timeouts.Rollback
	for _, branch := range t.own {
		if branch.Prepared() {
			retryFor = t.client.config.Timeouts.Commit
		}
	}
	reply, failure := t.sendRollback(t.localCommit, retryFor)
	if failure != nil {
		return t.explain(s, nil)
	}
	if reply.Outcome != pb.Outcome_OUTCOME_ABORTED {
		return t.notRolledBack(reply.Outcome)
	}
	t.endOwn(t.own, (*own.Branch).Rollback)
	return t.explain(s, reply.Abort)
}

func (t *attempt) commit() error {
	if t.isLocal() {
		return t.commitLocal()
	}
	if t.options.key != "" && len(t.own) > 0 && len(t.usedOwn()) == 0 {
		// The key is logged only if a branch is prepared.
		if err := t.beginOwn(t.preparing, t.own[0]); err != nil {
			return t.abort(&setback{failed: err})
		}
	}
	if ended, err := t.tryOnePhase(); ended {
		return err
	}
	if len(t.settled.GetReceipts()) > 0 && len(t.usedOwn()) > 0 { // Collect has required checksAccounts.
		go t.sendSeal()
	}
	if err := firstError(t.prepareOwn(), t.caller.Err()); err != nil {
		return t.abort(&setback{failed: err})
	}
	return t.decide(t.tickets())
}

func (t *attempt) tickets() (tickets []*pb.Ticket) {
	for _, branch := range t.held {
		if branch.ticket != nil {
			tickets = append(tickets, branch.ticket)
		}
	}
	for _, branch := range t.own {
		if ticket := branch.Ticket(); ticket != nil {
			tickets = append(tickets, ticket)
		}
	}
	return tickets
}

// decide sends Commit. The call continues after the caller's context has ended: otherwise the request might never
// arrive, and the prepared branches would keep their locks until the deadline.
func (t *attempt) decide(tickets []*pb.Ticket) error {
	var reply *pb.CommitReply
	var failure *transport.Failure
	answered := make(chan struct{})
	send := func() {
		defer close(answered)
		reply, failure = t.sendCommit(t.client.background, tickets, settled)
	}
	if t.caller.Done() == nil {
		send()
	} else {
		go send()
	}
	select {
	case <-answered:
	case <-t.caller.Done():
	}
	select {
	case <-answered: // A known outcome takes precedence over the cancellation.
		return t.conclude(t.caller, tickets, reply, failure)
	default:
	}
	for _, branch := range t.own {
		if !branch.Source.Pooled { // The application may use it as soon as Run returns.
			branch.LeaveToAgent()
		}
	}
	t.client.active.Add(1)
	go func() {
		defer t.client.leave()
		<-answered
		t.conclude(t.client.background, tickets, reply, failure)
	}()
	return outcomeUnknown(t.gtrid, "the context ended during the commit, which continues", t.caller.Err())
}

// conclude ends the own branches according to the reply to Commit. ctx limits only the wait for the agents.
func (t *attempt) conclude(ctx context.Context, tickets []*pb.Ticket, reply *pb.CommitReply, failure *transport.Failure) error {
	if failure != nil {
		t.endReadOnly(Unknown)
		t.leaveOwnToAgents()
		return t.report(Status{GTRID: t.gtrid}, outcomeUnknown(t.gtrid, failure.Message, nil))
	}
	keepEvidence(t.own, reply.Pending)
	status := statusOfCommit(t.gtrid, reply)
	t.endReadOnly(status.Outcome)
	switch status.Outcome {
	case Committed:
		status = t.commitOwn(status, tickets)
	case Aborted:
		t.endOwn(t.own, (*own.Branch).Rollback)
	}
	t.leaveOwnToAgents()
	return t.report(t.awaitVerdict(ctx, status, missingGIDs(t.own)))
}

func (t *attempt) commitOwn(status Status, tickets []*pb.Ticket) Status {
	used := t.usedOwn()
	gids := t.commitPrepared(used)
	if len(gids) == 0 {
		return status
	}
	t.leaveOwnToAgents()
	if t.locking { // Its locks are held until the report arrives.
		t.client.reports.Report(context.Background(), t.gtrid, gids)
	} else {
		t.client.reports.Add(t.gtrid, gids)
	}
	status = status.without(gids)
	if len(status.Pending) == 0 || len(gids) < len(used) ||
		t.options.acknowledgement != pb.Acknowledgement_ACKNOWLEDGEMENT_APPLIED {
		return status
	}
	// The coordinator did not wait for the agents' branches while it waited for these.
	reply, failure := t.sendCommit(t.caller, tickets, settled, gids...)
	if failure == nil && reply.Outcome == pb.Outcome_OUTCOME_COMMITTED {
		return statusOfCommit(t.gtrid, reply).without(gids)
	}
	return status
}

// report publishes the result of a commit, and returns err.
func (t *attempt) report(status Status, err error) error {
	t.setStatus(status)
	t.client.warnIfHeuristic(status)
	t.runCallbacks(status, err)
	return err
}
