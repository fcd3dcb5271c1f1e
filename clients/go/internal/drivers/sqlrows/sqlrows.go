// Package sqlrows creates the Rows, Row and Stmt of database/sql, which have no constructors. Each gets a private
// sql.DB whose driver returns the wrapped source.
package sqlrows

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
)

// Rows returns err if that is not nil, and otherwise wraps source.
func Rows(source driver.Rows, err error) (*sql.Rows, error) {
	if err != nil {
		return nil, err
	}
	db := sql.OpenDB(&fixed{rows: source})
	defer db.Close() // The rows keep their connection.
	return db.Query("")
}

// Row wraps the first row of source. Scan returns err if that is not nil.
func Row(source driver.Rows, err error) *sql.Row {
	db := sql.OpenDB(&fixed{rows: source, err: err})
	defer db.Close()
	return db.QueryRow("")
}

// Stmt wraps source. It is bound to one connection, so that database/sql passes every execution on
// exactly once, even if its context has ended.
func Stmt(source driver.Stmt) (*sql.Stmt, error) {
	db := sql.OpenDB(&fixed{stmt: source})
	defer db.Close()
	conn, err := db.Conn(context.Background())
	if err != nil {
		return nil, err
	}
	return conn.PrepareContext(context.Background(), "")
}

var errUnsupported = errors.New("assent: unsupported operation")

// fixed is a connector, a driver and a connection.
type fixed struct {
	rows driver.Rows
	stmt driver.Stmt
	err  error
}

func (f *fixed) Connect(context.Context) (driver.Conn, error) { return f, nil }
func (f *fixed) Driver() driver.Driver                        { return f }
func (f *fixed) Open(string) (driver.Conn, error)             { return f, nil }
func (f *fixed) Prepare(string) (driver.Stmt, error)          { return f.stmt, nil }
func (f *fixed) Begin() (driver.Tx, error)                    { return nil, errUnsupported }
func (f *fixed) Close() error                                 { return nil }

// CheckNamedValue leaves the conversion of arguments to the real driver.
func (f *fixed) CheckNamedValue(*driver.NamedValue) error { return nil }

func (f *fixed) QueryContext(context.Context, string, []driver.NamedValue) (driver.Rows, error) {
	return f.rows, f.err
}
