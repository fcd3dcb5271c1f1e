package assent

import (
	"context"
	"time"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/branch/own"
	"assent.example/assent.git/clients/go/internal/transport"
	"assent.example/assent.git/clients/go/internal/values/timing"
	"google.golang.org/grpc/codes"
)

// This file has the steps of a join after its branches are prepared (docs/internals/held-joins.md).

const (
	// awaitJoinWait is the longest wait that a leader allows.
	awaitJoinWait = 10 * time.Second
	// releaseRetriedFor is short, because an agent also takes over after the grace period.
	releaseRetriedFor = time.Second
)

// holdOwn hands all branches over to j.hold or to the agents, and returns their description for FinishJoin. The hold
// starts before that call, so that a missing leader can't exhaust the pools.
func (j *join) holdOwn() (tickets []*pb.Ticket, released []string) {
	var holdable []*own.Branch
	for _, branch := range j.own {
		if !branch.Prepared() || branch.Held.Finisher != pb.Finisher_FINISHER_APP {
			branch.LeaveToAgent()
			continue
		}
		holdable = append(holdable, branch)
		if ticket := branch.Ticket(); ticket != nil { // The leader ignores the ticket of a released branch.
			tickets = append(tickets, ticket)
		}
	}
	j.hold, released = j.client.heldSessions.Hold(holdable, j.announceRelease)
	return tickets, released
}

func (j *join) announceRelease(gids []string) {
	request := &pb.AwaitJoinRequest{Gtrid: j.gtrid, Released: gids, Token: j.token, JoinId: j.joinID}
	if failure := j.call(j.client.background, "AwaitJoin", request, &pb.AwaitJoinReply{}, releaseRetriedFor); failure != nil {
		j.client.logf("transaction %s: the release of a join's branches was not confirmed, which delays their agents: %s",
			j.gtrid, failure.Message)
	}
}

// follow continues in the background, after FinishJoin has ended with this error.
func (j *join) follow(failed error) {
	c, finished := j.client, make(chan struct{})
	var status Status
	var problem error
	if j.hold == nil {
		close(finished)
	} else {
		c.heldJoins.Go(j.gtrid, func() {
			defer close(finished)
			if status, problem = j.finishHeld(); problem != nil {
				c.logf("a join has finished, but its commit is not confirmed: %v", problem)
			}
		})
	}
	if failed == nil && len(j.callbacks) > 0 {
		c.joinCallbacks.Go(j.gtrid, func() {
			if <-finished; problem == nil {
				status, problem = j.awaitApplied(status)
			}
			j.runJoinCallbacks(status, problem)
		})
	}
}

// finishHeld returns an error only if atomicity is violated, or may be. The outcome is Unknown if the branches
// were released first.
func (j *join) finishHeld() (status Status, err error) {
	status, pending := j.awaitDecision(j.hold.Context(), j.client.config.Timeouts.Hold)
	switch status.Outcome {
	case Committed:
		return j.commitHeld(status, pending)
	case Aborted:
		j.rollBackHeld()
		j.client.warnIfHeuristic(status)
	default:
		j.hold.Release()
		<-j.hold.Context().Done() // Its timer may still be releasing them.
	}
	return status, nil
}

// commitHeld does not release a branch whose COMMIT has failed: that may have taken effect, and the agent would treat
// the missing branch as lost.
func (j *join) commitHeld(status Status, pending []*pb.PendingBranch) (Status, error) {
	c := j.client
	var committed, missing []string
	j.hold.Finish(func(branches []*own.Branch) {
		keepEvidence(branches, pending)
		committed, missing = j.commitPrepared(branches), missingGIDs(branches)
		j.logUnfinished(branches, "COMMIT")
	})
	if len(committed) > 0 {
		c.reports.Report(c.background, j.gtrid, committed)
	}
	status.Pending = nil
	for _, gid := range missing { // AwaitJoin does not list a branch that an agent has taken over.
		status.Pending = append(status.Pending, PendingBranch{GID: gid})
	}
	return j.awaitVerdict(c.heldSessions.Closing, status, missing)
}

// rollBackHeld is called after ABORTED.
func (j *join) rollBackHeld() {
	if j.hold == nil {
		return
	}
	j.hold.Finish(func(branches []*own.Branch) {
		j.endOwn(branches, (*own.Branch).Rollback)
		j.logUnfinished(branches, "ROLLBACK")
	})
	j.hold = nil
}

func (j *join) logUnfinished(branches []*own.Branch, statement string) {
	for _, branch := range branches {
		if err := branch.FinishError(); err != nil {
			j.client.logf("transaction %s: %s: the %s of a join failed, so the agent takes over: %v", j.gtrid,
				branch.Source.Resource, statement, err)
		}
	}
}

// awaitDecision returns the outcome Unknown after any failure.
func (j *join) awaitDecision(ctx context.Context, wait time.Duration) (Status, []*pb.PendingBranch) {
	var reply pb.AwaitJoinReply
	serverWait := min(wait, awaitJoinWait)
	failure := j.client.coordinators.Do(ctx, transport.Call{Method: "TransactionService/AwaitJoin", Reply: &reply,
		Request: &pb.AwaitJoinRequest{Gtrid: j.gtrid, WaitMs: timing.ToMs(serverWait), Token: j.token},
		Group:   transport.GroupOf(j.gtrid), RetryFor: wait, RetryIf: transport.Inconclusive, ServerWait: serverWait,
		Settled: func() bool { return outcomeOf(reply.Outcome) != Unknown }})
	status := Status{GTRID: j.gtrid}
	if failure != nil {
		if failure.Code == codes.Unimplemented {
			j.client.oldLeader.Note()
		}
		return status, nil
	}
	if status.Outcome, status.Heuristic = outcomeOf(reply.Outcome), reply.Heuristic; status.Outcome == Aborted {
		status.Abort = newAbort(j.gtrid, reply.Abort)
	}
	return status, reply.Pending
}

// awaitApplied waits until callbacks can see the transaction's rows in all databases, which only Get reports.
func (j *join) awaitApplied(known Status) (Status, error) {
	c := j.client
	giveUpAt := j.deadline.Add(c.config.Timeouts.Commit)
	if known.Outcome == Unknown && !c.oldLeader.Suspected() {
		known, _ = j.awaitDecision(c.background, timing.Left(giveUpAt))
	}
	status, err := known, error(nil)
	if known.Outcome != Aborted && !known.Heuristic {
		status, err = c.await(c.background, j.gtrid, timing.Left(giveUpAt), func(s Status) bool {
			return s.Outcome != Unknown && len(s.Pending) == 0
		})
	}
	if known.Outcome == Committed && status.Outcome == Aborted { // A commit without writes has no record.
		return known, nil
	}
	return status, firstError(err, status.err())
}

func (j *join) runJoinCallbacks(status Status, problem error) {
	if status.Abort != nil && status.Abort.Cause == CausePresumed {
		j.client.logf("transaction %s is not on record, as after a commit without writes: %d OnCommit callbacks were not run",
			j.gtrid, len(j.callbacks))
	}
	j.runCallbacks(status, problem)
}
