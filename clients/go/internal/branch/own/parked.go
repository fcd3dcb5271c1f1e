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
	compound  bool // The session accepts MariaDB's compound statements.
	calls     int
	savepoint string // The running call's savepoint. Empty before its first statement.
	untouched bool   // No statement has followed that savepoint.
	ended     string // The savepoint of an earlier call, until that is released and the call's settings are undone.
	asked     bool   // The running call has asked for the transaction's isolation level.
	hasID     bool   // PostgreSQL had given the transaction an id at the last release.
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

// TransientFailure returns the first transient failure since Resume, even if the application has handled it.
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

// nextCall returns the statement that sets the savepoint of a new call.
func (b *Branch) nextCall() string {
	p := &b.parked
	p.calls++
	p.savepoint, p.untouched = fmt.Sprint("ASSENT_CALL_", p.calls), true // sqltext reports names in upper case.
	b.member.worked = true                                               // No rollback may begin the branch again.
	return "SAVEPOINT " + p.savepoint
}

// beginCall sets the savepoint of the call, unless it has one.
func (b *Branch) beginCall(ctx context.Context) error {
	if b.settings.Parking == nil || b.parked.savepoint != "" {
		return nil
	}
	return b.releaseEnded(ctx, b.nextCall())
}

// KeepCall ends a call that has succeeded. After a failure the branch must be abandoned. A collected call
// may send nothing, and its caller then learns of a lost connection from its next call or its Commit.
func (b *Branch) KeepCall(ctx context.Context, collected bool) *Failure {
	p := &b.parked
	if failure := b.beforePrepare(ctx); failure != nil || p.savepoint == "" {
		return failure
	}
	hadID := p.hasID
	if p.ended, p.savepoint = p.savepoint, ""; collected && b.releaseCanWait() {
		return nil
	}
	if err := b.releaseEnded(ctx); err != nil {
		failure := b.failure(ctx, dberrors.Statement, "the call could not be ended on its connection", drivers.Describe(err))
		b.guard.record(failure)
		return failure
	}
	if b.parked.hasID && !hadID { // A view or an operator has written.
		b.settings.Nesting.NoteWrite()
	}
	return nil
}

// releaseCanWait is false if the release could show that the transaction has failed, or that the call has effects.
func (b *Branch) releaseCanWait() bool {
	if !b.session.PostgreSQL {
		return b.guard.lastFailure == nil
	}
	return b.conn.Status() == drivers.StatusInTransaction && (b.parked.hasID || b.settings.Nesting.Wrote())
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
	b.parked.ended, b.parked.savepoint = b.parked.savepoint, ""
	if g.failure = nil; err != nil {
		g.record(b.failure(ctx, dberrors.Statement, "the call could not be undone on its connection", drivers.Describe(err)))
	}
	return err == nil
}

// releaseEnded precedes these statements with the release of the last call's savepoints, so that no later call can
// return to them. It also restores the settings of a fresh request.
func (b *Branch) releaseEnded(ctx context.Context, statements ...string) error {
	p := &b.parked
	restores := p.ended != "" && b.session.PostgreSQL
	if p.ended != "" {
		statements, p.ended = append([]string{"RELEASE SAVEPOINT " + p.ended}, statements...), ""
	}
	if !restores {
		return b.run(ctx, b.combine(statements...))
	}
	id, err := b.ask(ctx, nil, "SELECT pg_catalog.txid_current_if_assigned()::text, "+p.restore, statements...)
	p.hasID = id != ""
	return err
}

// afterCalls returns the start of the text that prepares the branch on PostgreSQL. The role and the settings of
// the last call must not reach PREPARE TRANSACTION. Only the release ends its read-only mode.
func (p *parked) afterCalls() string {
	if p.ended == "" || p.restore == "" {
		return ""
	}
	return "RELEASE SAVEPOINT " + p.ended + "; SELECT NULL, " + p.restore + "; "
}
