package assent

import (
	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/branch/own"
	"assent.example/assent.git/clients/go/internal/generated/dberrors"
	"assent.example/assent.git/clients/go/internal/transport"
)

// This file has the application's rules of one-phase commit (docs/internals/protocols.md 5.6).

// mayCommitInOnePhase is strict, because a one-phase gtrid loses presumed abort.
func (t *attempt) mayCommitInOnePhase() bool {
	o := t.options
	if !o.onePhase || o.key != "" || len(o.resources) > 0 ||
		o.isolation != pb.TransactionIsolation_TRANSACTION_ISOLATION_UNSPECIFIED {
		return false
	}
	var candidates []*own.Branch
	for _, branch := range t.own {
		if !branch.Source.Pooled { // It always counts as used.
			candidates = append(candidates, branch)
		}
	}
	if len(candidates) > 1 {
		return false
	} else if len(candidates) == 0 {
		candidates = t.own
	}
	for _, branch := range candidates {
		if branch.Held.Tells && branch.Verified() {
			return true
		}
	}
	return false
}

// tryOnePhase returns false if the transaction must commit in two phases.
func (t *attempt) tryOnePhase() (ended bool, err error) {
	used := t.usedOwn()
	if t.localCommit == pb.LocalCommit_LOCAL_COMMIT_UNSPECIFIED || len(used) != 1 || len(t.held) > 0 ||
		t.exported || t.locking {
		return false, nil
	}
	writer := used[0]
	if possible, failure := writer.CheckForOnePhase(t.preparing); failure != nil {
		return true, t.abort(&setback{failed: failure})
	} else if !possible {
		return false, nil
	}
	tickets := t.tickets()
	t.localCommit = pb.LocalCommit_LOCAL_COMMIT_WANTED
	reply, failure := t.sendCommit(t.caller, tickets, func(reply *pb.CommitReply) bool {
		return settled(reply) || reply.OnePhase == pb.OnePhase_ONE_PHASE_GRANTED ||
			reply.OnePhase == pb.OnePhase_ONE_PHASE_DECLINED
	})
	t.localCommit = pb.LocalCommit_LOCAL_COMMIT_NEVER
	// Only this session can commit the work, so until it does every failure is an abort.
	switch {
	case failure != nil && failure.Denied():
		return true, t.abort(&setback{failed: deniedWork(t.gtrid, "", failure)})
	case failure != nil:
		return true, t.abort(&setback{failed: unavailable(t.gtrid, failure, transport.Transient(failure))})
	case settled(reply):
		t.endOwn(t.own, (*own.Branch).Abandon)
		return true, t.explain(&setback{failed: newAbort(t.gtrid, reply.Abort)}, nil)
	case reply.OnePhase == pb.OnePhase_ONE_PHASE_DECLINED:
		return false, nil
	}
	status, err := t.commitLocally(writer, tickets)
	return true, t.report(status, err)
}

func (t *attempt) commitLocally(writer *own.Branch, tickets []*pb.Ticket) (Status, error) {
	ctx, cancel := cleanupContext(t.caller, t.client.config.Timeouts.Commit)
	defer cancel()
	failure := writer.CommitLocally(ctx)
	t.leaveOwnToAgents()
	if failure == nil {
		t.client.reports.Add(t.gtrid, []string{writer.GID})
		return Status{GTRID: t.gtrid, Outcome: Committed, Applied: true}, nil
	}
	aborted := Status{GTRID: t.gtrid, Outcome: Aborted, Abort: t.localCause(&setback{failed: failure})}
	if dberrors.Has(dberrors.CommitRejected, dberrors.Commit, failure.Code, failure.Message) {
		t.sendRollback(pb.LocalCommit_LOCAL_COMMIT_NEVER, t.client.config.Timeouts.Rollback)
		return aborted, aborted.Abort
	}
	t.localCommit = pb.LocalCommit_LOCAL_COMMIT_SENT
	reply, lost := t.sendCommit(t.caller, tickets, func(reply *pb.CommitReply) bool {
		return settled(reply) || reply.OnePhase == pb.OnePhase_ONE_PHASE_UNPROVABLE
	})
	switch {
	case lost != nil:
		return Status{GTRID: t.gtrid}, outcomeUnknown(t.gtrid, lost.Message, firstError(lost.Cause, failure))
	case !settled(reply):
		return Status{GTRID: t.gtrid}, &OutcomeUnknownError{t.gtrid, "the reply to its one-phase COMMIT was lost, and " +
			writer.Source.Resource + " cannot prove the outcome. Check the data before you repeat the work", failure}
	case reply.Outcome == pb.Outcome_OUTCOME_ABORTED:
		return aborted, aborted.Abort
	}
	status := statusOfCommit(t.gtrid, reply)
	return status, status.err()
}
