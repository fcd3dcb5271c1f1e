package own

import (
	"context"
	"strings"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/drivers"
	"assent.example/assent.git/clients/go/internal/generated/dberrors"
)

// Prepare returns why the branch cannot commit, if it cannot.
func (b *Branch) Prepare(ctx context.Context) *Failure {
	if b.Local() {
		return b.checkStillReadOnly(ctx)
	}
	if failure := b.beforePrepare(ctx); failure != nil {
		return failure
	}
	var err error
	if b.statements.Mark != "" {
		err = b.prepareAndVote(ctx)
	} else {
		err = b.prepareForAgent(ctx)
	}
	if err != nil {
		return b.failToPrepare(ctx, dberrors.Prepare, "PREPARE", err)
	}
	return nil
}

// beforePrepare closes prepared statements. That completes a COPY of lib/pq, which can still fail.
func (b *Branch) beforePrepare(ctx context.Context) *Failure {
	if err := b.guard.closeStatements(); err != nil {
		b.guard.record(b.failure(ctx, dberrors.Statement, "a prepared statement could not be closed", drivers.DescribeCall(err)))
	}
	return b.guard.failure
}

func (b *Branch) prepareForAgent(ctx context.Context) error {
	statements := b.statements.Prepare
	if b.steps.MarkerCheck != "" {
		statements = b.combine(append([]string{b.parked.afterCalls() + b.steps.MarkerCheck}, statements...)...)
	}
	last := len(statements) - 1
	if err := b.run(ctx, statements[:last]); err != nil {
		return err
	}
	if err := b.checkXAServer(ctx); err != nil {
		return err
	}
	b.state = prepared
	return b.conn.Exec(ctx, statements[last])
}

// prepareAndVote is for a marked session, whose statements contain all checks.
func (b *Branch) prepareAndVote(ctx context.Context) error {
	b.vote = vote{verifier: b.vote.verifier} // CheckForOnePhase may have set it.
	if b.statements.PrepareTells {
		return b.prepareInOneText(ctx)
	}
	last := len(b.statements.Prepare) - 1
	if err := b.run(ctx, b.statements.Prepare[:last]); err != nil {
		return err
	}
	b.state = prepared
	if err := b.conn.Exec(ctx, b.statements.Prepare[last]); err != nil {
		return err
	}
	b.vote.verifiable = true
	if b.steps.Position == "" {
		// Only a `prepare` that can refuse a session has checked its mark. Servers without steps send no other.
		b.vote.cast = len(b.steps.PrepareUnmarked) > 0 || b.statements.Steps == nil
	} else if value, err := b.conn.Value(ctx, b.steps.Position); err != nil {
		b.failToReadPosition(ctx, err)
	} else {
		b.takePosition(value)
	}
	return nil
}

// prepareInOneText is for PostgreSQL.
func (b *Branch) prepareInOneText(ctx context.Context) error {
	b.state = prepared
	check, rest := b.statements.Prepare[0], "; "+strings.Join(b.statements.Prepare[1:], "; ")
	if !b.Held.Positions {
		value, err := b.conn.Value(ctx, b.parked.afterCalls()+check+rest)
		if err == nil {
			b.takeToken(value)
		}
		return err
	}
	if b.steps.Position != "" {
		rest += "; " + b.steps.Position
	}
	reply, err := b.prepareWithPlan(ctx, check, rest)
	if err != nil && !reply.Prepared {
		return err
	}
	if b.takeToken(reply.Before) && !b.vote.verifiable {
		delete(b.session.evidence, b.vote.verifier)
	}
	if err != nil {
		b.failToReadPosition(ctx, err)
	} else if b.steps.Position != "" && b.vote.verifiable {
		b.takePosition(reply.After)
	}
	// After a warning the branch may be missing on the synchronous standby.
	b.vote.cast = b.vote.cast && reply.Prepared && !reply.Warned
	return nil
}

// prepareWithPlan sends the check, as a prepared statement if possible, and the rest of the text.
func (b *Branch) prepareWithPlan(ctx context.Context, check, rest string) (drivers.PrepareReply, error) {
	argument, start, planned := b.GID, b.parked.afterCalls(), ""
	if b.promotion != nil {
		argument = b.promotion.identity
	}
	// Outside a transaction the savepoint would fail, and hide the check's finding.
	if b.Held.Plans && b.conn.Status() == drivers.StatusInTransaction {
		planned = b.session.plans.sqlFor(b.steps.PrepareCheckPlan, argument)
	}
	if planned != "" {
		reply, err := b.conn.Prepare(ctx, start+planned+rest)
		if reply.Before != "" || drivers.Describe(err).Code != undefinedPlan {
			return reply, err
		}
		b.session.plans.lose()
		start = "ROLLBACK TO " + checkSavepoint + "; "
	}
	return b.conn.Prepare(ctx, start+check+rest)
}

// failToReadPosition leaves the vote for the prepared branch to the agent.
func (b *Branch) failToReadPosition(ctx context.Context, err error) {
	b.vote.cast = false
	b.failure(ctx, dberrors.Statement, "", drivers.Describe(err)) // It notes a broken connection.
}

// checkXAServer fails on a demoted MariaDB or MySQL, which would still execute XA statements that the new
// primary never sees.
func (b *Branch) checkXAServer(ctx context.Context) error {
	if !b.steps.TiedToSession || b.statements.CheckPrimary == "" {
		return nil
	}
	return b.conn.Exec(ctx, b.statements.CheckPrimary)
}

func (b *Branch) failToPrepare(ctx context.Context, phase dberrors.Phase, what string, err error) *Failure {
	failure := b.failure(ctx, phase, what+" failed on its connection", drivers.Describe(err))
	if failure.Cause == pb.BranchCause_BRANCH_CAUSE_NOT_PREPARABLE && strings.Contains(err.Error(), "NOTIFY") {
		failure.Message += ": notify in Tx.OnCommit instead; for River, insert the job as scheduled, with " +
			"InsertOpts.ScheduledAt or the hook in Assent's Go guide"
	}
	switch {
	case b.guard.broken:
	case !b.steps.TiedToSession:
		b.escaped = hasToken(err, b.steps.EndedToken) || hasToken(err, b.steps.OtherSessionToken)
		// ROLLBACK frees the session of a failed transaction, and does not affect what is prepared.
		if b.state == prepared && b.abandonWork(ctx) != nil {
			b.guard.broken = true
		}
	case hasToken(err, b.steps.OtherSessionToken): // Before XA END: the server is demoted, or the session was reset.
		b.state, b.guard.broken = working, true
		b.escaped = drivers.Describe(b.conn.Exec(ctx, b.statements.Abandon[0])).Has(dberrors.BranchLeft, dberrors.Statement)
		failure.Cause = connectionLost
		if demotion := b.checkXAServer(ctx); demotion != nil {
			failure = newFailure(b.Source.Resource, phase, what+" failed on its connection", drivers.Describe(demotion))
		}
	}
	b.guard.record(failure)
	return failure
}

// CheckForOnePhase reports whether Ticket now allows a one-phase commit.
func (b *Branch) CheckForOnePhase(ctx context.Context) (bool, *Failure) {
	if b.statements.OnePhaseCheck == "" || b.steps.Position != "" || !b.Verified() {
		return false, nil
	}
	if failure := b.beforePrepare(ctx); failure != nil {
		return false, failure
	}
	value, err := b.conn.Value(ctx, b.statements.OnePhaseCheck)
	if err != nil {
		return false, b.failToPrepare(ctx, dberrors.Statement, "the check before COMMIT", err)
	}
	b.takeToken(value)
	return b.vote.cast && b.Verified(), nil
}

// CommitLocally ends the branch after ONE_PHASE_GRANTED. A failure does not by itself prove a rollback.
func (b *Branch) CommitLocally(ctx context.Context) *Failure {
	b.state = committing
	err := b.conn.Exec(ctx, b.statements.OnePhaseCommit)
	if err == nil {
		b.release()
		return nil
	}
	failure := b.failure(ctx, dberrors.Commit, "COMMIT failed on its connection", drivers.Describe(err))
	b.end(b.abandonWork(ctx))
	return failure
}

// Abandon discards the work, unless it may be prepared.
func (b *Branch) Abandon(ctx context.Context) {
	switch {
	case b.state == taken:
		b.release()
	case b.state != working:
	case b.guard.broken:
		b.discardAfterFailure()
	default:
		b.guard.closeStatements()
		if b.Local() && b.endedDirectly(ctx) {
			b.escaped = true
		}
		if b.steps.MarkerCheck != "" && !b.escaped {
			b.escaped = hasToken(b.conn.Exec(ctx, b.steps.MarkerCheck), b.steps.EndedToken)
		}
		if err := b.abandonWork(ctx); b.demoted(ctx) || err != nil {
			b.discardAfterFailure()
		} else {
			b.release()
		}
	}
}

// abandonWork returns the last statement's error: XA END fails in a deadlock victim, and XA ROLLBACK
// then succeeds.
func (b *Branch) abandonWork(ctx context.Context) (err error) {
	statements := b.statements.Abandon
	if b.Local() && b.local.driver != nil {
		return b.local.driver.Rollback()
	} else if b.Local() {
		statements = b.local.rollback
	}
	for _, sql := range statements {
		err = b.conn.Exec(ctx, sql)
	}
	return err
}

// demoted reports whether the work failed because the server is read-only, and corrects the cause if so.
func (b *Branch) demoted(ctx context.Context) bool {
	failure := b.guard.lastFailure
	if failure != nil && failure.Cause == readOnly && b.statements.CheckWritable != "" {
		if err := b.conn.Exec(ctx, b.statements.CheckWritable); err != nil {
			if drivers.Describe(err).Cause(dberrors.Statement) == notPrimary {
				failure.Cause = notPrimary
			}
		}
	}
	return failure != nil && failure.Cause == notPrimary
}

// Commit finishes a prepared branch after COMMITTED. If it returns false, the agent does that.
func (b *Branch) Commit(ctx context.Context) bool {
	if b.state != prepared {
		return false
	}
	err := b.run(ctx, b.steps.Commit)
	if e := drivers.Describe(err); err != nil {
		b.missing = e.Has(dberrors.BranchMissing, dberrors.Finish) || e.Has(dberrors.PreparedRolledBack, dberrors.Finish)
	}
	b.finishErr = err
	b.end(err)
	return err == nil
}

// Rollback finishes a prepared branch after ABORTED.
func (b *Branch) Rollback(ctx context.Context) {
	if b.state != prepared {
		return
	}
	err := b.run(ctx, b.steps.Rollback)
	if drivers.Describe(err).Has(dberrors.BranchMissing, dberrors.Finish) { // The agent may have been first.
		err = nil
	}
	if b.end(err); b.discarded { // PostgreSQL also refuses while the agent is rolling the branch back.
		b.finishErr = err
	}
}

// end takes the error of the branch's last statement. After one, only PostgreSQL's own refusal, such as
// of an unknown gid, leaves the session clean.
func (b *Branch) end(err error) {
	clean := err == nil
	if !clean && !b.steps.TiedToSession && b.state == prepared {
		e := drivers.Describe(err)
		clean = e.Code != "" && e.Cause(dberrors.Finish) == statementFailed || e.Has(dberrors.FinishRefused, dberrors.Finish)
	}
	if clean && !b.guard.broken {
		b.release()
	} else {
		b.discardAfterFailure()
	}
}

// LeaveToAgent releases a branch that is prepared or unused. MariaDB ties a prepared branch to its session, and loses
// its work if a pool resets that, so the connection is closed.
func (b *Branch) LeaveToAgent() {
	switch {
	case b.state == taken, b.state == prepared && !b.steps.TiedToSession && !b.guard.broken:
		b.release()
	case b.state != over:
		b.discard()
	}
}
