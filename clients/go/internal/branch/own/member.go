package own

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"

	"assent.example/assent.git/clients/go/internal/values"
)

// ErrRolledBack is the failure of a transaction after the application has rolled back a part of it.
var ErrRolledBack = errors.New("assent: a sql.Tx or a nested scope was rolled back, which rolls back the whole transaction")

// member is the application's view of a branch as a series of sql.Tx.
type member struct {
	mode    sql.TxOptions
	open    atomic.Bool // A sql.Tx has not ended.
	worked  bool        // The database's transaction has had a statement of the application.
	foreign int         // Counts the statements outside any Tx.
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
func (b *Branch) HasOpenTx() bool { return b.member.open.Load() }

var errNoSavepoint = fmt.Errorf("%w; with Config.Safeguards, a sql.Tx undoes only its own statements", ErrRolledBack)

// Tx is one sql.Tx in a branch.
type Tx struct {
	ctx      context.Context
	handle   Handle
	readOnly bool
	undoable bool                      // Its rollback undoes only its own statements.
	decides  func() bool               // Settings.TxDecides.
	start    atomic.Pointer[undoPoint] // Nil before its first statement.
}

// Begin sends nothing. The first statement begins the branch, with the mode of its first Tx.
// The Tx is a savepoint if Settings.Safeguards is set.
func (h Handle) Begin(ctx context.Context, mode sql.TxOptions) (*Tx, error) {
	tx := &Tx{ctx: ctx, handle: h, readOnly: mode.ReadOnly}
	tx.handle.tx = tx
	err := h.host.WithBranch(ctx, h.source, func(b *Branch) error {
		m, resource := &b.member, h.source.Resource
		switch {
		case mode.Isolation != sql.LevelDefault && isolationLevels[mode.Isolation] == "":
			return values.Invalid("%s: the isolation level %v is not supported", resource, mode.Isolation)
		case m.open.Load(): // They would share a session, including its savepoints and settings.
			return values.Invalid("%s: another sql.Tx of this transaction is still open: use that one, or end it first", resource)
		case !b.used:
			m.mode = mode
		case mode.ReadOnly != m.mode.ReadOnly || mode.Isolation != sql.LevelDefault && mode.Isolation != m.mode.Isolation:
			return values.Invalid("%s: the options %+v differ from %+v, with which this database's transaction has begun: "+
				"pass the same options to each BeginTx, and call it before the first statement", resource, mode, m.mode)
		}
		m.open.Store(true)
		tx.undoable, tx.decides = b.settings.Safeguards, b.settings.TxDecides
		return nil
	})
	if err != nil {
		return nil, err
	}
	return tx, nil
}

// MakeUndoable makes the Tx a savepoint in any case. It must precede the first statement.
func (tx *Tx) MakeUndoable() { tx.undoable = true }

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
	if !tx.readOnly && (cancelled || tx.decides != nil && tx.decides()) {
		tx.handle.Fail(ErrRolledBack)
	} else if !tx.readOnly && !tx.undoable {
		tx.handle.Fail(errNoSavepoint)
	} else if !cancelled && tx.start.Load() != nil {
		tx.undo()
	}
	_ = tx.end() // The whole transaction reports it.
	return nil
}

func (tx *Tx) undo() {
	call, err := tx.handle.Borrow()
	if err != nil {
		return // The whole transaction has failed or ended.
	}
	if err := call.branch.undo(call.Context(), tx); err != nil {
		tx.handle.Fail(err)
	}
	call.End(nil)
}

// end returns why the whole transaction can't commit, if it can't. If that no longer accepts calls, it has not
// recorded a rollback either, so the Tx must still count as open.
func (tx *Tx) end() error {
	return tx.handle.host.WithBranch(context.Background(), tx.handle.source, func(b *Branch) error {
		b.member.open.Store(false)
		if !b.used {
			b.member.mode = sql.TxOptions{}
		}
		if failure := b.Failure(); failure != nil {
			return failure
		}
		return nil
	})
}
