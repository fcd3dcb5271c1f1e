package assentsql

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"

	"assent.example/assent.git/clients/go/internal/branch/own"
)

// stmt passes each execution of a prepared statement through the branch's guard.
type stmt struct {
	handle *Handle
	query  string
	native *sql.Stmt
	contextOnly
}

func arguments(values []driver.NamedValue) []any {
	args := make([]any, len(values))
	for i, value := range values {
		if args[i] = value.Value; value.Name != "" {
			args[i] = sql.Named(value.Name, value.Value)
		}
	}
	return args
}

func (s *stmt) ExecContext(ctx context.Context, values []driver.NamedValue) (driver.Result, error) {
	return s.handle.exec(ctx, s.query, func(call *own.Call) (sql.Result, error) {
		return s.native.ExecContext(call.Context(), arguments(values)...)
	})
}

func (s *stmt) QueryContext(ctx context.Context, values []driver.NamedValue) (driver.Rows, error) {
	return s.handle.query(ctx, s.query, func(call *own.Call) (*sql.Rows, error) {
		return s.native.QueryContext(call.Context(), arguments(values)...)
	})
}

func (s *stmt) Close() error {
	call, err := s.handle.branch.Borrow()
	if err != nil {
		return nil // The transaction has failed or ended, and closes the statement itself.
	}
	return call.End(call.Close(s.native))
}

// contextOnly completes driver.Stmt.
type contextOnly struct{}

func (contextOnly) NumInput() int { return -1 }

// database/sql prefers the methods with a context.
var errNoContext = errors.New("assent: a statement was executed without a context")

func (contextOnly) Exec([]driver.Value) (driver.Result, error) { return nil, errNoContext }
func (contextOnly) Query([]driver.Value) (driver.Rows, error)  { return nil, errNoContext }
