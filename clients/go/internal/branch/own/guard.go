package own

import (
	"context"
	"errors"
	"io"
	"sync/atomic"

	"assent.example/assent.git/clients/go/internal/branch/sqltext"
	"assent.example/assent.git/clients/go/internal/branch/work"
	"assent.example/assent.git/clients/go/internal/drivers"
	"assent.example/assent.git/clients/go/internal/generated/dberrors"
	"assent.example/assent.git/clients/go/internal/values"
)

// guard records what prevents a branch's commit. MariaDB and MySQL would commit after a failed statement.
type guard struct {
	refused     atomic.Bool     // See NoteRefusal.
	broken      bool            // The connection must not be used again.
	failure     *Failure        // The first failure that has not been undone.
	lastFailure *Failure        // The last failure, even if it has been undone.
	transient   *Failure        // The first transient failure of a statement, even if it has been undone.
	rolledBack  bool            // A Tx or a scope has undone lastFailure, and no statement has followed.
	savepoints  map[string]bool // The savepoints that were set before failure.
	stack       savepointStack
	statements  map[io.Closer]*Tx // With the Tx that has prepared each, or nil.
	noted       []*NotedMessage   // Including the undone ones.
}

func (g *guard) record(failure *Failure) {
	if g.failure == nil {
		g.failure, g.lastFailure = failure, failure
	}
}

func (g *guard) track(commands []sqltext.Command, succeeded bool, origin savepoint) {
	for _, command := range commands {
		if succeeded {
			g.stack.track(command, origin)
		}
		if succeeded && command.Verb == sqltext.RollbackTo {
			g.undoMessages(g.stack.find(command.Name))
		}
		switch {
		case command.Verb == sqltext.Savepoint && succeeded && g.failure == nil:
			if g.savepoints == nil {
				g.savepoints = map[string]bool{}
			}
			g.savepoints[command.Name] = true
		case command.Verb == sqltext.Savepoint: // It may have replaced an earlier one of that name.
			delete(g.savepoints, command.Name)
		case command.Verb == sqltext.RollbackTo && succeeded && g.savepoints[command.Name] && !g.broken:
			g.failure = nil
		}
	}
}

func (g *guard) closeStatements() (first error) {
	for statement := range g.statements {
		if err := statement.Close(); first == nil {
			first = err
		}
	}
	g.statements = nil
	return first
}

// closeStatementsOf precedes the rollback of tx. It ends a COPY of lib/pq, whose result no longer matters.
func (g *guard) closeStatementsOf(tx *Tx) {
	for statement, owner := range g.statements {
		if owner == tx {
			statement.Close()
			delete(g.statements, statement)
		}
	}
}

// Failure returns the failure that prevents the commit, if any.
func (b *Branch) Failure() *Failure { return b.guard.failure }

// UndoneCause returns the failure that explains an error of the transaction's function, although a rollback has
// undone it. The error either wraps it, or has directly followed the rollback of a Tx.
func (b *Branch) UndoneCause(returned error) *Failure {
	if undone := b.guard.lastFailure; undone != nil && returned != nil && (b.guard.rolledBack || errors.Is(returned, undone.Err)) {
		return undone
	}
	return nil
}

// NoteRefusal keeps the connection from returning to its pool: the refused statement may have been meant to
// restore the session's settings or release its locks. The caller need not hold the turn.
func (b *Branch) NoteRefusal() { b.guard.refused.Store(true) }

// Admit decides whether the statements of a call may run. op holds the turn, and passes to the Call.
func (b *Branch) Admit(op *work.Operation, texts []string) (*Call, error) {
	if b.guard.broken {
		return nil, b.guard.failure
	}
	if b.session.PostgreSQL && b.conn.Status() == drivers.StatusIdle { // The statement would commit independently.
		return nil, b.refuseEnded()
	}
	dialect := b.dialect()
	var commands []sqltext.Command
	for _, sql := range texts {
		if b.steps.Serializable {
			if why := sqltext.WhyNotSerializable(sql, dialect); why != "" {
				return nil, values.Invalid("%s: %s", b.Source.Resource, why)
			}
		}
		commands = append(commands, sqltext.Commands(sql, dialect)...)
	}
	for _, command := range commands {
		if command.Verb == sqltext.Boundary {
			return nil, values.Invalid("%s: %s is not allowed in an Assent transaction, which ends when its function "+
				"returns: remove the statement, or use Savepoint", b.Source.Resource, command.Name)
		}
	}
	return &Call{branch: b, op: op, commands: commands}, nil
}

func (b *Branch) dialect() sqltext.Dialect {
	if b.session.PostgreSQL {
		return sqltext.PostgreSQL
	}
	return sqltext.MySQL
}

func (b *Branch) refuseEnded() error {
	b.escaped = true
	return values.Invalid("%s: the Assent transaction was ended on this connection", b.Source.Resource)
}

// survives reports whether the database's transaction can still commit after a failed statement. If MariaDB or MySQL
// has rolled it back silently, as with innodb_rollback_on_timeout, XA END fails.
func (b *Branch) survives(failure *Failure) bool {
	if b.guard.broken {
		return false
	} else if b.session.PostgreSQL {
		return b.conn.Status() == drivers.StatusInTransaction
	}
	return !dberrors.Has(dberrors.BranchRolledBack, dberrors.Statement, failure.Code, "")
}

// Call is one use of a branch's connection by the application.
type Call struct {
	branch   *Branch
	op       *work.Operation
	commands []sqltext.Command
	ended    bool
	hasRows  bool
	tolerant bool // As in Handle.
	tx       *Tx  // Likewise.

	savepoint *savepoint // Set by isolate.
}

// Context must be passed to the driver.
func (c *Call) Context() context.Context { return c.op.Context() }

// Conn returns the adapter's connection.
func (c *Call) Conn() drivers.Conn { return c.branch.conn }

// Prepared records that the call has only prepared its SQL. The statement is closed at the end of the branch.
func (c *Call) Prepared(statement io.Closer) {
	g := &c.branch.guard
	if g.statements == nil {
		g.statements = map[io.Closer]*Tx{}
	}
	g.statements[statement], c.commands = c.tx, nil
}

// OnlyPrepares is Prepared for a statement that stays with the connection.
func (c *Call) OnlyPrepares() { c.commands = nil }

// Close closes a statement that was passed to Prepared.
func (c *Call) Close(statement io.Closer) error {
	delete(c.branch.guard.statements, statement)
	return statement.Close()
}

// End records the driver's error and returns it.
func (c *Call) End(err error) error {
	b := c.branch
	if c.op.Interrupted() {
		b.guard.broken = true // The driver may be closing it. The error is only a consequence.
	} else if err != nil {
		if b.guard.failure != nil {
			b.NoteRefusal()
		}
		failure := b.failure(c.Context(), dberrors.Statement, "a statement on its connection failed", drivers.DescribeCall(err))
		if b.guard.transient == nil && dberrors.IsRetryable(failure.Cause) {
			b.guard.transient = failure
		}
		if !c.tolerant || !b.survives(failure) && !c.undoAlone(failure) {
			b.guard.record(failure)
		} else if b.guard.failure == nil {
			b.guard.lastFailure = failure
		}
	}
	var origin savepoint
	if len(c.commands) > 0 {
		origin = savepoint{tx: c.tx, at: len(b.history.authors), since: b.settings.Nesting.checkpoint(c.tx),
			messages: len(b.guard.noted)}
	}
	b.guard.track(c.commands, err == nil, origin)
	c.ended = true
	c.op.End(nil)
	return err
}

// EndIfPanicked is deferred around a driver's call, which runs the application's code to convert arguments.
func (c *Call) EndIfPanicked() {
	if !c.hasRows && !c.ended {
		c.branch.guard.broken = true
		c.op.End(errors.New("assent: " + c.branch.Source.Resource + ": the driver panicked"))
	}
}
