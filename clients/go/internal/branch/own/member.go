package own

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"

	"assent.example/assent.git/clients/go/internal/branch/sqltext"
	"assent.example/assent.git/clients/go/internal/values"
)

// ErrRolledBack is the failure of a transaction after the application has rolled back a part of it.
var ErrRolledBack = errors.New("assent: a sql.Tx or a nested scope was rolled back, which rolls back the whole transaction")

// member is the application's view of a branch as a series of sql.Tx.
type member struct {
	mode       sql.TxOptions
	open       atomic.Int32 // Counts the Tx that have not ended.
	overlapped bool         // Two have been open at once.
	locker     *Tx          // The last one that has locked rows with FOR UPDATE.
	worked     bool         // The database's transaction has had a statement of the application.
}

var isolationLevels = map[sql.IsolationLevel]string{
	sql.LevelReadUncommitted: "READ UNCOMMITTED",
	sql.LevelReadCommitted:   "READ COMMITTED",
	sql.LevelRepeatableRead:  "REPEATABLE READ",
	sql.LevelSnapshot:        "REPEATABLE READ",
	sql.LevelSerializable:    "SERIALIZABLE",
}

// characteristics returns the mode as SQL, or "" for the session's default.
func (m *member) characteristics() string {
	var parts []string
	if level := isolationLevels[m.mode.Isolation]; level != "" {
		parts = append(parts, "ISOLATION LEVEL "+level)
	}
	if m.mode.ReadOnly {
		parts = append(parts, "READ ONLY")
	}
	return strings.Join(parts, ", ")
}

// withMode adds the mode to the statements that begin a transaction.
func (b *Branch) withMode(begin []string) []string {
	mode := b.member.characteristics()
	if b.steps.Serializable { // It is at least as strong as any requested level.
		mode = (&member{mode: sql.TxOptions{Isolation: sql.LevelSerializable, ReadOnly: b.member.mode.ReadOnly}}).characteristics()
	}
	switch last := len(begin) - 1; {
	case b.member.mode == sql.TxOptions{}:
		return begin
	case b.session.PostgreSQL:
		return append(begin, "SET TRANSACTION "+mode)
	default: // Before XA START.
		return append(begin[:last:last], "SET TRANSACTION "+mode, begin[last])
	}
}

// ReadOnly reports whether the application has asked for a read-only transaction.
func (b *Branch) ReadOnly() bool { return b.member.mode.ReadOnly }

// HasOpenTx reports whether a sql.Tx has neither committed nor rolled back. The caller need not hold the turn.
func (b *Branch) HasOpenTx() bool { return b.OpenTxCount() > 0 }

// OpenTxCount returns the number of such transactions.
func (b *Branch) OpenTxCount() int { return int(b.member.open.Load()) }

var errNoSavepoint = fmt.Errorf("%w; with Config.Safeguards, a sql.Tx undoes only its own statements", ErrRolledBack)

const txIsNoSavepoint values.Hazard = "the rollback of a sql.Tx has rolled back its whole Assent transaction"

// Tx is one sql.Tx in a branch.
type Tx struct {
	ctx           context.Context
	handle        Handle
	settings      Settings // A copy, because a parked branch passes to other calls.
	readOnly      bool
	undoable      bool       // Its rollback undoes only its own statements.
	since         checkpoint // Set with undoable.
	scopes        int        // Those of Nesting.scopes that it contains entirely. Guarded by Nesting.mu.
	worked, ended atomic.Bool
}

func (tx *Tx) owns(by author) bool { return by.tx == tx }

func (tx *Tx) over() bool { return tx.ended.Load() }

// Begin sends nothing. The first statement begins the branch, with the mode of its first Tx.
// The Tx is a savepoint if Settings.Safeguards is set.
func (h Handle) Begin(ctx context.Context, mode sql.TxOptions) (*Tx, error) {
	tx := &Tx{ctx: ctx, handle: h, readOnly: mode.ReadOnly}
	tx.handle.tx = tx
	err := h.host.WithBranch(ctx, h.source, func(b *Branch) error {
		m, resource := &b.member, h.source.Resource
		mode.ReadOnly = mode.ReadOnly && b.settings.Parking == nil // Later calls may write.
		switch {
		case mode.Isolation != sql.LevelDefault && isolationLevels[mode.Isolation] == "":
			return values.Invalid("%s: the isolation level %v is not supported", resource, mode.Isolation)
		case b.HasOpenTx() && !b.settings.Safeguards.On():
			return values.Invalid("%s: another sql.Tx of this transaction is still open: use that one, end it first, or "+
				"set Config.Safeguards", resource)
		case !b.used && !b.HasOpenTx():
			m.mode = mode
		case mode.ReadOnly != m.mode.ReadOnly || !b.runsAt(mode.Isolation):
			return values.Invalid("%s: the options %+v differ from %+v, with which this database's transaction has begun: "+
				"pass the same options to each BeginTx, and call it before the first statement", resource, mode, m.mode)
		}
		b.parked.asked = b.parked.asked || mode.Isolation != sql.LevelDefault
		m.overlapped = m.open.Add(1) > 1 || m.overlapped
		if tx.settings = b.settings; b.settings.Safeguards.On() {
			tx.MakeUndoable()
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return tx, nil
}

// runsAt reports whether the transaction has begun at a level. Only a parked branch knows its session's default.
func (b *Branch) runsAt(level sql.IsolationLevel) bool {
	begun := b.member.mode.Isolation
	return level == sql.LevelDefault || level == begun || begun == sql.LevelDefault && isolationLevels[level] == b.parked.isolation
}

// NoteDirectUse records that the application has obtained the driver's connection, on which it may write.
func (tx *Tx) NoteDirectUse() { tx.settings.Nesting.NoteWrite() }

// MakeUndoable makes the Tx a savepoint in any case. It must precede the first statement.
func (tx *Tx) MakeUndoable() { tx.undoable, tx.since = true, tx.settings.Nesting.checkpoint(tx) }

// Handle returns the handle for the statements of the Tx.
func (tx *Tx) Handle() Handle { return tx.handle }

// Commit leaves the work to the decision of the whole transaction. It fails if that can no longer commit.
func (tx *Tx) Commit() error {
	if err := tx.end(); err != nil {
		return err
	}
	return tx.handle.host.Committed()
}

// Rollback fails the whole transaction, unless it can undo the statements of the Tx and no others.
func (tx *Tx) Rollback() error {
	// After the end of its context, database/sql rolls back in another goroutine, for which no caller can wait.
	cancelled := tx.ctx.Err() != nil
	if !tx.readOnly {
		tx.handle.Fail(tx.whyNoUndo(cancelled))
	}
	if !cancelled && tx.undoable && tx.worked.Load() {
		tx.handle.undo(tx)
	}
	_ = tx.end() // The whole transaction reports it.
	return nil
}

func (tx *Tx) whyNoUndo(cancelled bool) error {
	switch s := tx.settings; {
	case cancelled, s.TxDecides != nil && s.TxDecides():
		return ErrRolledBack
	case !tx.undoable:
		s.Safeguards.Warn(txIsNoSavepoint)
		return errNoSavepoint
	}
	return tx.settings.Nesting.whyIrreversible(tx, tx.since)
}

// admitInTx refuses a statement that would not have the effect that it has in a transaction with its own session.
func (b *Branch) admitInTx(tx *Tx, texts []string) error {
	for _, text := range texts {
		if m := &b.member; b.settings.Safeguards.On() && m.locker != tx && sqltext.LocksForUpdate(text, b.dialect()) {
			if m.locker != nil && !m.locker.over() {
				return values.Invalid("%s: two open sql.Tx use FOR UPDATE, but they share a session, so their locks would "+
					"not exclude each other: run them one after another", b.Source.Resource)
			}
			m.locker = tx
		}
	}
	return nil
}

// end returns why the whole transaction can't commit, if it can't. If that no longer accepts calls, it has not
// recorded a rollback either, so the Tx must still count as open.
func (tx *Tx) end() error {
	return tx.handle.host.WithBranch(context.Background(), tx.handle.source, func(b *Branch) error {
		tx.ended.Store(true)
		if b.member.open.Add(-1) == 0 && !b.used {
			b.member.mode = sql.TxOptions{}
		}
		if failure := b.Failure(); failure != nil {
			return failure
		}
		return nil
	})
}
