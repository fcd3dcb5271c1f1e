package assent

import (
	"context"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/branch/own"
)

// This file has the steps after COMMITTED, which are the same for the caller of Commit and for a held join.

// keepEvidence lets the sessions vote for their later branches.
func keepEvidence(branches []*own.Branch, pending []*pb.PendingBranch) {
	for _, one := range pending {
		for _, branch := range branches {
			if branch.GID == one.Gid {
				branch.Verify(one.LaterEvidence)
			}
		}
	}
}

// commitPrepared returns the gids that it has committed. Agents finish the others.
func (tx *Tx) commitPrepared(branches []*own.Branch) (gids []string) {
	ctx, cancel := cleanupContext(tx.caller, tx.client.config.Timeouts.Commit)
	defer cancel()
	for i, committed := range concurrently(branches, func(b *own.Branch) bool { return b.Commit(ctx) }) {
		if committed {
			gids = append(gids, branches[i].GID)
		}
	}
	return gids
}

func missingGIDs(branches []*own.Branch) (gids []string) {
	for _, branch := range branches {
		if branch.Missing() {
			gids = append(gids, branch.GID)
		}
	}
	return gids
}

// awaitVerdict waits if a prepared branch was gone. Only its agent can determine whether it was committed.
func (tx *Tx) awaitVerdict(ctx context.Context, status Status, missing []string) (Status, error) {
	judged := func(s Status) bool { return s.Heuristic || len(s.without(missing).Pending) == len(s.Pending) }
	if judged(status) {
		return status, status.err()
	}
	status, err := tx.client.await(ctx, tx.gtrid, tx.client.config.Timeouts.Commit, func(s Status) bool {
		return s.Outcome == Committed && judged(s)
	}, missing...)
	if err != nil {
		return Status{GTRID: tx.gtrid}, outcomeUnknown(tx.gtrid, "another session has ended a prepared branch, and "+
			"its agent has not confirmed the commit", ctx.Err())
	}
	return status, status.err()
}
