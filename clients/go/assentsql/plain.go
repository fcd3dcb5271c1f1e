package assentsql

import (
	"context"
	"database/sql"
	"database/sql/driver"
)

// querier is a *sql.Conn or a *sql.Tx.
type querier interface {
	ExecContext(ctx context.Context, query string, args ...any) (sql.Result, error)
	QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error)
	PrepareContext(ctx context.Context, query string) (*sql.Stmt, error)
}

// plainSession passes on the work that is not part of an Assent transaction.
type plainSession struct{ native querier }

func (s plainSession) execText(ctx context.Context, query string, args []any) (sql.Result, error) {
	return s.native.ExecContext(ctx, query, args...)
}

func (s plainSession) queryText(ctx context.Context, query string, args []any) (driver.Rows, error) {
	return plainRows(s.native.QueryContext(ctx, query, args...))
}

func (s plainSession) prepare(ctx context.Context, query string) (sessionStmt, error) {
	native, err := s.native.PrepareContext(ctx, query)
	return plainStmt{native}, err
}

type plainStmt struct{ native *sql.Stmt }

func (s plainStmt) ExecContext(ctx context.Context, values []driver.NamedValue) (driver.Result, error) {
	return s.native.ExecContext(ctx, arguments(values)...)
}

func (s plainStmt) QueryContext(ctx context.Context, values []driver.NamedValue) (driver.Rows, error) {
	return plainRows(s.native.QueryContext(ctx, arguments(values)...))
}

func (s plainStmt) Close() error { return s.native.Close() }
