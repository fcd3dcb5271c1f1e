package own

import (
	"context"
	"strings"
)

// Prepare returns why the branch cannot commit, if it cannot.
func (b *Branch) Prepare(ctx context.Context) *Failure {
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
		return b.failToPrepare(ctx, "PREPARE", err)
	}
	return nil
}

// beforePrepare closes prepared statements. That completes a COPY of lib/pq, which can still fail.
func (b *Branch) beforePrepare(ctx context.Context) *Failure {
	if err := b.guard.closeStatements(); err != nil {
		b.guard.record(b.failure(ctx, "a prepared statement could not be closed", err))
	}
	return b.guard.failure
}

func (b *Branch) prepareForAgent(ctx context.Context) error {
	statements := b.statements.Prepare
	if b.session.PostgreSQL {
		statements = b.combine(append([]string{checkMarker}, statements...)...)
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
	b.state = prepared
	if !b.statements.PrepareTells {
		err := b.run(ctx, b.statements.Prepare)
		b.vote.shown = err == nil
		return err
	}
	value, err := b.conn.Value(ctx, strings.Join(b.statements.Prepare, "; "))
	if err == nil {
		b.told(value)
	}
	return err
}

// checkXAServer fails on a demoted MariaDB or MySQL, which would still execute XA statements that the new
// primary never sees.
func (b *Branch) checkXAServer(ctx context.Context) error {
	if b.session.PostgreSQL || b.statements.CheckPrimary == "" {
		return nil
	}
	return b.conn.Exec(ctx, b.statements.CheckPrimary)
}

func (b *Branch) failToPrepare(ctx context.Context, what string, err error) *Failure {
	failure := b.failure(ctx, what+" failed on its connection", err)
	switch {
	case b.guard.broken:
	case b.session.PostgreSQL:
		b.escaped = says(err, markerMissing) || b.wrongSession(err)
		// ROLLBACK frees the session of a failed transaction, and does not affect what is prepared.
		if b.state == prepared && b.abandonWork(ctx) != nil {
			b.guard.broken = true
		}
	case b.wrongSession(err): // Before XA END: the server is demoted, or the session was reset.
		b.state, b.guard.broken = working, true
		b.escaped = says(b.conn.Exec(ctx, b.statements.Abandon[0]), "NON-EXISTING")
		failure.Cause = connectionLost
		if demotion := b.checkXAServer(ctx); demotion != nil {
			failure = newFailure(b.Source.Resource, what+" failed on its connection", demotion)
		}
	}
	b.guard.record(failure)
	return failure
}

// CheckForOnePhase reports whether Ticket now allows a one-phase commit.
func (b *Branch) CheckForOnePhase(ctx context.Context) (bool, *Failure) {
	if b.statements.OnePhaseCheck == "" || !b.Verified() {
		return false, nil
	}
	if failure := b.beforePrepare(ctx); failure != nil {
		return false, failure
	}
	value, err := b.conn.Value(ctx, b.statements.OnePhaseCheck)
	if err != nil {
		return false, b.failToPrepare(ctx, "the check before COMMIT", err)
	}
	b.told(value)
	return b.Verified(), nil
}

// CommitLocally ends the branch after ONE_PHASE_GRANTED. A failure does not by itself prove a rollback.
func (b *Branch) CommitLocally(ctx context.Context) *Failure {
	b.state = committing
	err := b.conn.Exec(ctx, b.statements.OnePhaseCommit)
	if err == nil {
		b.release()
		return nil
	}
	failure := b.failure(ctx, "COMMIT failed on its connection", err)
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
		if b.session.PostgreSQL && !b.escaped {
			b.escaped = says(b.conn.Exec(ctx, checkMarker), markerMissing)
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
	for _, sql := range b.statements.Abandon {
		err = b.conn.Exec(ctx, sql)
	}
	return err
}

// demoted reports whether the work failed because the server is read-only, and corrects the cause if so.
func (b *Branch) demoted(ctx context.Context) bool {
	failure := b.guard.lastFailure
	if failure != nil && failure.Cause == readOnly && b.statements.CheckWritable != "" {
		if err := b.conn.Exec(ctx, b.statements.CheckWritable); err != nil {
			if cause, _ := classify(err); cause == notPrimary {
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
	err := b.finish(ctx, b.statements.Commit)
	if err != nil {
		_, code := classify(err)
		b.missing = code == "42704" || says(err, "XAER_NOTA")
	}
	b.end(err)
	return err == nil
}

// Rollback finishes a prepared branch after ABORTED.
func (b *Branch) Rollback(ctx context.Context) {
	if b.state != prepared {
		return
	}
	err := b.finish(ctx, b.statements.Rollback)
	if says(err, "XAER_NOTA") { // MySQL detaches a prepared branch, so the agent may have been first.
		err = nil
	}
	b.end(err)
}

func (b *Branch) finish(ctx context.Context, sql string) error {
	if check := b.statements.CheckPrimary; !b.session.PostgreSQL && check != "" && b.statements.Mark != "" {
		return b.conn.Exec(ctx, "BEGIN NOT ATOMIC "+check+"; "+sql+"; END") // Only MariaDB has marks.
	}
	if err := b.checkXAServer(ctx); err != nil {
		return err
	}
	return b.conn.Exec(ctx, sql)
}

// end takes the error of the branch's last statement. After one, only PostgreSQL's own refusal, such as
// of an unknown gid, leaves the session clean.
func (b *Branch) end(err error) {
	clean := err == nil
	if !clean && b.session.PostgreSQL && b.state == prepared {
		cause, code := classify(err)
		clean = cause == statementFailed && code != ""
	}
	if clean && !b.guard.broken {
		b.release()
	} else {
		b.discardAfterFailure()
	}
}

// LeaveToAgent gives up a branch that is prepared or unused. MariaDB ties a prepared branch to its session,
// and loses its work if a pool resets that, so the connection is closed.
func (b *Branch) LeaveToAgent() {
	switch {
	case b.state == taken, b.state == prepared && b.session.PostgreSQL && !b.guard.broken:
		b.release()
	case b.state != over:
		b.discard()
	}
}
