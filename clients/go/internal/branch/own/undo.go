package own

import (
	"context"
	"fmt"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/branch/sqltext"
	"assent.example/assent.git/clients/go/internal/drivers"
	"assent.example/assent.git/clients/go/internal/generated/dberrors"
)

// This file undoes the statements of one Tx. A Tx that has the first statement of its branch needs no savepoint,
// because the branch can begin again. It therefore sends only what it would send without Assent, and may still
// use SET TRANSACTION, which PostgreSQL refuses after a savepoint.

var errSharedRollback = fmt.Errorf("%w, because it would have undone other statements: while a transaction is open, "+
	"run all statements of its database through it", ErrRolledBack)

// undoPoint is the state of a branch before the first statement of a Tx.
type undoPoint struct {
	savepoint string // Empty if the branch must begin again.
	foreign   int    // As in member.
	failed    bool   // The branch had a failure, so no savepoint was set.
	local     bool
}

// savepointStack follows the savepoints of the session, including the application's.
type savepointStack struct {
	names  []string
	latest string // The last one of a Tx.
	count  int
}

func (s *savepointStack) track(command sqltext.Command) {
	if command.Verb == sqltext.Savepoint {
		s.names = append(s.names, command.Name)
		return
	}
	kept := len(s.names)
	for kept > 0 && s.names[kept-1] != command.Name {
		kept--
	}
	if kept > 0 && command.Verb == sqltext.Release {
		kept--
	}
	s.names = s.names[:kept]
}

// setSavepoint replaces the savepoint of the previous Tx, which saves each Commit a round trip. It keeps that one
// if the application has set another since, which a release would destroy.
func (b *Branch) setSavepoint(ctx context.Context) (name string, err error) {
	s := &b.guard.stack
	var statements []string
	if last := len(s.names) - 1; last < 0 || s.names[last] != s.latest {
		s.count++
		s.latest = fmt.Sprint("ASSENT_TX_", s.count) // sqltext reports names in upper case.
		s.names = append(s.names, s.latest)
	} else if b.session.PostgreSQL { // MariaDB and MySQL replace a savepoint of the same name.
		statements = append(statements, "RELEASE SAVEPOINT "+s.latest)
	}
	return s.latest, b.run(ctx, b.combine(append(statements, "SAVEPOINT "+s.latest)...))
}

// beforeStatement counts a statement of tx, which is nil for one outside any Tx.
func (b *Branch) beforeStatement(ctx context.Context, tx *Tx) (err error) {
	m := &b.member
	first := !m.worked
	m.worked, b.guard.rolledBack = true, false
	if tx == nil || !tx.undoable {
		m.foreign++
		return nil
	}
	if tx.start.Load() != nil {
		return nil
	}
	start := &undoPoint{foreign: m.foreign, failed: b.guard.failure != nil, local: b.Local()}
	if !start.failed && (!first || b.steps.Serializable) { // A new transaction would lose the record of its reads.
		start.savepoint, err = b.setSavepoint(ctx)
	}
	tx.start.Store(start)
	return err
}

// undo returns an error if the whole transaction must be rolled back instead.
func (b *Branch) undo(ctx context.Context, tx *Tx) error {
	start, failure := tx.start.Load(), b.guard.failure
	switch {
	case tx.readOnly && failure == nil:
		return nil
	case start.failed, needsNewTransaction(failure):
		return ErrRolledBack
	case start.foreign != b.member.foreign:
		return errSharedRollback
	}
	b.guard.closeStatementsOf(tx)
	if err := b.returnTo(ctx, start); err != nil {
		b.guard.broken = true
		b.guard.record(b.failure(ctx, dberrors.Statement, "a rollback failed on its connection", drivers.Describe(err)))
		return ErrRolledBack
	}
	b.guard.failure, b.guard.rolledBack = nil, failure != nil
	return nil
}

// needsNewTransaction reports a failure that would recur with the branch's snapshot, locks or server.
func needsNewTransaction(failure *Failure) bool {
	if failure == nil {
		return false
	}
	return failure.Cause == pb.BranchCause_BRANCH_CAUSE_DEADLOCK || failure.Cause == notPrimary ||
		failure.Cause == pb.BranchCause_BRANCH_CAUSE_SERIALIZATION || failure.Cause == readOnly
}

func (b *Branch) returnTo(ctx context.Context, start *undoPoint) (err error) {
	if start.savepoint == "" {
		err = b.beginAgain(ctx)
	} else if err = b.conn.Exec(ctx, "ROLLBACK TO SAVEPOINT "+start.savepoint); err == nil {
		b.guard.stack.track(sqltext.Command{Verb: sqltext.RollbackTo, Name: start.savepoint})
	}
	if err != nil || b.promotion == nil || !b.session.PostgreSQL || start.savepoint != "" && !start.local {
		return err
	}
	b.local = b.promotion.local // The rollback has removed the tag, and a new transaction has another start time.
	return b.Promote(ctx, b.promotion.registered)
}

func (b *Branch) beginAgain(ctx context.Context) (err error) {
	if b.steps.MarkerCheck != "" && hasToken(b.conn.Exec(ctx, b.steps.MarkerCheck), b.steps.EndedToken) {
		return b.refuseEnded()
	}
	if err := b.abandonWork(ctx); err != nil {
		return err
	}
	b.member.worked, b.guard.stack.names = false, nil
	if b.Local() && b.local.driver != nil {
		b.local.driver, err = b.conn.(*drivers.SQL).Begin(ctx, b.member.mode)
		return err
	}
	return b.run(ctx, b.begin)
}
