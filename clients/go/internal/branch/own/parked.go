package own

import (
	"context"
	"database/sql"
	"fmt"

	"assent.example/assent.git/clients/go/internal/branch/sqltext"
	"assent.example/assent.git/clients/go/internal/drivers"
	"assent.example/assent.git/clients/go/internal/generated/dberrors"
	"assent.example/assent.git/clients/go/internal/values"
)

// This file runs each call to a service under a savepoint (docs/internals/resumed-joins.md).

const readLocksLost values.Hazard = "a join has locked rows with a query on MariaDB or MySQL, which can release " +
	"those locks before the caller commits"

// parked is the state of a branch that serves several calls.
type parked struct {
	sessionSettings
	calls     int
	savepoint string // That of the running call. Empty before its first statement.
	asked     bool   // The running call has asked for the transaction's isolation level.
	hasID     bool   // PostgreSQL had given the transaction an id when the last call ended.
}

// Resume passes a parked branch to the next call, and forgets the transactions and savepoints of the last.
func (b *Branch) Resume(settings Settings) {
	b.settings, b.history, b.parked.asked, b.checkout.earlier = settings, history{}, false, true
	m, g := &b.member, &b.guard
	m.open.Store(0)
	m.overlapped, m.locker = false, nil
	g.lastFailure, g.transient, g.rolledBack, g.savepoints, g.stack = nil, nil, false, nil, nil
}

// KeepsLocksWhenPrepared is false on MariaDB and MySQL, whose PREPARE releases read locks.
func (b *Branch) KeepsLocksWhenPrepared() bool { return b.session.PostgreSQL }

// TransientFailure returns the first one since Resume, even if the application has handled it.
func (b *Branch) TransientFailure() *Failure { return b.guard.transient }

// isWeakened reports whether the transaction has begun below its session's default isolation level.
func (b *Branch) isWeakened() bool {
	begun := isolationLevels[b.member.mode.Isolation]
	for level := sql.LevelReadUncommitted; level <= sql.LevelSerializable; level++ {
		if isolationLevels[level] == b.parked.isolation {
			return begun != "" && b.member.mode.Isolation < level && !b.steps.Serializable
		}
	}
	return false
}

// inspectInJoin precedes a statement of a called service. Work without a text may do anything.
func (b *Branch) inspectInJoin(tx *Tx, texts []string) error {
	s, dialect := &b.settings, b.dialect()
	if !s.Safeguards.On() {
		for _, text := range texts {
			if dialect == sqltext.MySQL && !s.TestMode && !s.Safeguards.Warned(readLocksLost) && sqltext.LocksInQuery(text, dialect) {
				s.Safeguards.Warn(readLocksLost)
			}
		}
		return nil
	}
	if s.Parking != nil && !b.parked.asked && b.isWeakened() {
		return values.Invalid("%s: an earlier call has begun this database's transaction at %v, which is below the "+
			"session's default: pass that level to BeginTx in each call, or make it the default", b.Source.Resource,
			b.member.mode.Isolation)
	}
	readOnly := s.Parking != nil && tx != nil && tx.readOnly // The session itself is writable, for other calls.
	writes, changes := len(texts) == 0, len(texts) == 0
	for _, text := range texts {
		writes = writes || !s.Nesting.Wrote() && sqltext.MayWrite(text, dialect)
		changes = changes || readOnly && sqltext.ChangesData(text, dialect)
	}
	if readOnly && changes {
		return values.Invalid("%s: a read-only transaction can't change data: begin it without ReadOnly", b.Source.Resource)
	}
	if writes {
		s.Nesting.NoteWrite()
	}
	return nil
}

// beginCall sets the savepoint of the call, unless it has one.
func (b *Branch) beginCall(ctx context.Context) error {
	p := &b.parked
	if b.settings.Parking == nil || p.savepoint != "" {
		return nil
	}
	p.calls++
	p.savepoint = fmt.Sprint("assent_call_", p.calls)
	b.member.worked = true // No rollback may begin the branch again.
	return b.conn.Exec(ctx, "SAVEPOINT "+p.savepoint)
}

// KeepCall ends a call that has succeeded. After a failure the branch must be abandoned.
func (b *Branch) KeepCall(ctx context.Context) *Failure {
	if failure := b.beforePrepare(ctx); failure != nil || b.parked.savepoint == "" {
		return failure
	}
	hadID := b.parked.hasID
	if err := b.releaseCall(ctx); err != nil {
		failure := b.failure(ctx, dberrors.Statement, "the call could not be ended on its connection", drivers.Describe(err))
		b.guard.record(failure)
		return failure
	}
	if b.parked.hasID && !hadID { // A view or an operator has written.
		b.settings.Nesting.NoteWrite()
	}
	return nil
}

// UndoCall ends a call that has failed. If it returns false, the branch must be abandoned.
func (b *Branch) UndoCall(ctx context.Context) bool {
	g := &b.guard
	switch {
	case !b.Begun():
		return b.conn == nil && !b.discarded // Otherwise it has failed to begin.
	case g.broken, b.escaped, g.transient != nil, needsNewTransaction(g.failure):
		return false
	case b.parked.savepoint == "":
		return g.failure == nil
	}
	g.closeStatements() // This ends a COPY of lib/pq, whose result no longer matters.
	err := b.conn.Exec(ctx, "ROLLBACK TO SAVEPOINT "+b.parked.savepoint)
	if err == nil {
		err = b.releaseCall(ctx)
	}
	if g.failure = nil; err != nil {
		g.record(b.failure(ctx, dberrors.Statement, "the call could not be undone on its connection", drivers.Describe(err)))
	}
	return err == nil
}

// releaseCall also gives the next call the settings of a fresh request.
func (b *Branch) releaseCall(ctx context.Context) (err error) {
	p := &b.parked
	release := "RELEASE SAVEPOINT " + p.savepoint
	p.savepoint = ""
	var id string
	switch {
	case !b.session.PostgreSQL:
		err = b.conn.Exec(ctx, release)
	case b.session.Tells:
		id, err = b.conn.Value(ctx, p.restore+"; "+release)
	default:
		if id, err = b.conn.Value(ctx, p.restore); err == nil {
			err = b.conn.Exec(ctx, release)
		}
	}
	p.hasID = id != ""
	return err
}
