package own

import (
	"context"
	"database/sql"
	"fmt"
	"strings"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/branch/sqltext"
	"assent.example/assent.git/clients/go/internal/drivers"
	"assent.example/assent.git/clients/go/internal/generated/dberrors"
	"assent.example/assent.git/clients/go/internal/values"
)

// This file has the SQL of a transaction that is not registered with a server (docs/internals/promotion.md).

const localFormatID = "1095978572"

// localTx is the database's own transaction.
type localTx struct {
	name     string   // Its XA name on MariaDB and MySQL.
	commit   []string // Unless driver is set.
	rollback []string // Likewise.
	driver   *sql.Tx  // In the test mode.
}

// A local transaction has no SQL from a server. These are never changed.
var (
	noStatements = &pb.BranchStatements{}
	noSteps      = &pb.BranchSteps{}
)

// Local reports whether the branch was begun as a local transaction, and has not been promoted.
func (b *Branch) Local() bool { return b.local != nil }

// recognize finds the kind of database. The known drivers for PostgreSQL need no query.
func (b *Branch) recognize(ctx context.Context) error {
	s, status := b.session, b.conn.Status()
	switch {
	case status != drivers.StatusUnknown:
		if s.PostgreSQL = true; status != drivers.StatusIdle && !b.Source.InTestTransaction {
			return b.refuseInTransaction()
		}
	case !s.recognized && !b.settings.TestMode:
		version, err := b.conn.Value(ctx, "SELECT version()")
		if err != nil {
			return b.failToBegin(ctx, err)
		}
		s.recognized, s.PostgreSQL, s.mariaDB = true, strings.HasPrefix(version, "PostgreSQL"), strings.Contains(version, "MariaDB")
	}
	if s.PostgreSQL && status == drivers.StatusUnknown && !b.Source.Pooled && !b.Source.InTestTransaction {
		return b.checkIdle(ctx) // The application may have begun a transaction on it.
	}
	return nil
}

// BeginLocal connects if necessary, and begins a local transaction. As database/sql does, it replaces a pooled
// connection that the server has closed.
func (b *Branch) BeginLocal(ctx context.Context) (err error) {
	for range drivers.StaleConnectionsMax {
		b.guard.broken, b.discarded = false, false
		if !b.Connected() {
			if err := b.acquire(ctx); err != nil {
				return err
			}
		}
		if err = b.recognize(ctx); err == nil {
			err = b.beginLocal(ctx)
		}
		if failure, _ := err.(*Failure); failure == nil || failure.Cause != connectionLost || !b.Source.Pooled {
			break
		}
	}
	return err
}

func (b *Branch) beginLocal(ctx context.Context) (err error) {
	b.used, b.local = true, &localTx{}
	b.statements, b.steps = noStatements, noSteps
	native, isSQL := b.conn.(*drivers.SQL)
	if b.settings.TestMode && isSQL && !b.Source.InTestTransaction {
		b.local.driver, err = native.Begin(ctx, b.member.mode) // It knows the syntax of any database.
	} else {
		b.begin = b.planLocal()
		err = b.runLocal(ctx, b.begin)
	}
	return b.noteBegun(ctx, err)
}

// runLocal is run, but passes through database/sql for pgx too, which is faster than Conn.Exec.
func (b *Branch) runLocal(ctx context.Context, statements []string) error {
	conn, isSQL := b.conn.(*drivers.SQL)
	if !isSQL {
		return b.run(ctx, statements)
	}
	for _, text := range statements {
		if _, err := conn.Native.ExecContext(ctx, text); err != nil {
			return err
		}
	}
	return nil
}

// planLocal sets the statements that end the transaction, and returns those that begin it.
func (b *Branch) planLocal() []string {
	if b.Source.InTestTransaction {
		savepoint := "SAVEPOINT assent_" + NewID()
		b.local.commit, b.local.rollback = []string{"RELEASE " + savepoint}, []string{"ROLLBACK TO " + savepoint}
		return []string{savepoint}
	}
	if b.session.PostgreSQL {
		b.local.commit, b.local.rollback = []string{"COMMIT"}, []string{"ROLLBACK"}
		if b.conn.Status() == drivers.StatusUnknown { // COMMIT alone succeeds after a failure or a ROLLBACK.
			b.local.commit = []string{"SAVEPOINT assent_commit; COMMIT"}
		}
		return []string{strings.TrimSpace("BEGIN " + b.member.characteristics())}
	}
	b.local.name = NewID()
	xid := "'" + b.local.name + "'," + literal(b.Source.Resource) + "," + localFormatID
	b.local.commit = sqltext.LocalCommit(xid, b.local.name, b.session.mariaDB)
	b.local.rollback = []string{"XA END " + xid, "XA ROLLBACK " + xid}
	return b.withMode([]string{"XA START " + xid})
}

// literal quotes a text for every SQL mode of MariaDB and MySQL, also inside a comment.
func literal(text string) string {
	for _, c := range text {
		if c < ' ' || c > '~' || c == '\'' || c == '\\' || c == '*' {
			return fmt.Sprintf("X'%x'", text)
		}
	}
	return "'" + text + "'"
}

// CheckLocal returns why the local transaction cannot commit, if it cannot. It sends nothing.
func (b *Branch) CheckLocal(ctx context.Context) *Failure {
	if failure := b.beforePrepare(ctx); failure != nil {
		return failure
	}
	if status := b.conn.Status(); status != drivers.StatusUnknown && status != drivers.StatusInTransaction {
		return &Failure{Resource: b.Source.Resource, Cause: pb.BranchCause_BRANCH_CAUSE_TRANSACTION_FAILED,
			Message: "its transaction has failed or ended on the connection"}
	}
	return nil
}

// endedDirectly reports whether the application has ended a local PostgreSQL transaction on the connection.
func (b *Branch) endedDirectly(ctx context.Context) bool {
	status := b.conn.Status()
	if status == drivers.StatusUnknown && b.session.PostgreSQL && !b.Source.Pooled {
		inTransaction, err := drivers.ProbeTransaction(ctx, b.conn) // It fails in a failed transaction.
		return err == nil && !inTransaction
	}
	return status == drivers.StatusIdle && !b.conn.Closed()
}

// CommitLocal ends the local transaction. After a failure, rolledBack reports whether the rollback is certain.
func (b *Branch) CommitLocal(ctx context.Context) (failure *Failure, rolledBack bool) {
	b.state = committing
	var err error
	if last := len(b.local.commit) - 1; b.local.driver != nil {
		err = b.local.driver.Commit()
	} else if err = b.runLocal(ctx, b.local.commit[:last]); err != nil {
		rolledBack = true
	} else {
		err = b.runLocal(ctx, b.local.commit[last:])
	}
	if err == nil {
		b.release()
		return nil, false
	}
	e := drivers.Describe(err)
	failure = b.failure(ctx, dberrors.Commit, "COMMIT failed on its connection", e)
	err = b.abandonWork(ctx)
	b.end(err)
	if b.local.name != "" { // Unless XA ROLLBACK has succeeded, it may be committed, or prepared for an agent to commit.
		return failure, rolledBack || err == nil && !InterruptedCommit(failure)
	}
	return failure, rolledBack || e.Has(dberrors.CommitRejected, dberrors.Commit)
}

// InterruptedCommit reports whether this failure of a local commit may follow XA PREPARE, although it looks like a
// refusal. The outcome is then unknown even after XA ROLLBACK, which a crash can undo.
func InterruptedCommit(f *Failure) bool {
	return drivers.Describe(f.Err).Has(dberrors.CommitInterrupted, dberrors.Commit)
}

// checkStillReadOnly replaces PREPARE for a member that was not registered. PostgreSQL lets the application
// make a transaction writable before its first query.
func (b *Branch) checkStillReadOnly(ctx context.Context) *Failure {
	if failure := b.CheckLocal(ctx); failure != nil || !b.session.PostgreSQL {
		return failure
	}
	value, err := b.conn.Value(ctx, "SHOW transaction_read_only")
	if err == nil && value != "on" {
		err = values.Invalid("a read-only transaction was made writable: begin it without ReadOnly")
	}
	if err != nil {
		return b.failure(ctx, dberrors.Statement, "the check before COMMIT failed", drivers.Describe(err))
	}
	return nil
}
