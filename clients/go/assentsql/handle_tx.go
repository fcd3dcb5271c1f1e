package assentsql

import (
	"context"
	"database/sql"
	"database/sql/driver"

	"assent.example/assent.git/clients/go/internal/branch/own"
	"assent.example/assent.git/clients/go/internal/drivers/sqlrows"
	"assent.example/assent.git/clients/go/internal/values"
)

// GORM recognizes a transaction by the methods in this file. Without them it would return to its pool.

// Commit is refused, and prevents the commit.
func (h *Handle) Commit() error {
	return h.branch.Fail(values.Invalid("a Handle can't commit: return nil from the transaction's function, or use the " +
		"sql.Tx of assentsql.OpenDB"))
}

// Rollback prevents the commit. The work is rolled back when the transaction's function returns.
func (h *Handle) Rollback() error {
	h.branch.Fail(own.ErrRolledBack)
	return nil
}

// StmtContext accepts a statement that any Handle has prepared. Another statement prevents the commit, because
// database/sql does not reveal its text.
func (h *Handle) StmtContext(_ context.Context, statement *sql.Stmt) *sql.Stmt {
	source := &unpreparedStmt{textStmt: textStmt{session: h}}
	if source.query = textOf(statement); source.query == "" {
		// The handle now refuses every execution with this error.
		h.branch.Fail(values.Invalid("a Handle can't run a statement that was prepared on a pool: prepare it on the " +
			"Handle, or use assentsql.OpenDB"))
	}
	wrapped, _ := sqlrows.Stmt(source) // It fails only if its driver does.
	return wrapped
}

type unpreparedStmt struct {
	textStmt
	contextOnly
}

// textRequest is an argument that a stmt fills with its text.
type textRequest struct{ query string }

// textOf returns "" unless the statement is a Handle's. No statement is executed, because database/sql refuses
// the name of the second argument. The context keeps that of a pool from taking a connection.
func textOf(statement *sql.Stmt) string {
	ended, cancel := context.WithCancel(context.Background())
	cancel()
	var request textRequest
	_, _ = statement.ExecContext(ended, &request, sql.Named("-", nil))
	return request.query
}

// CheckNamedValue answers a textRequest, and leaves the conversion of arguments to the real driver.
func (s *stmt) CheckNamedValue(value *driver.NamedValue) error {
	if request, ok := value.Value.(*textRequest); ok {
		request.query = s.query
	}
	return nil
}
