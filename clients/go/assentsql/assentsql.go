// Package assentsql runs the branches of Assent transactions on connections of database/sql.
// OpenDB is the entry point for applications and ORMs.
package assentsql

import (
	"context"
	"database/sql"
	"database/sql/driver"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/internal/branch/own"
	"assent.example/assent.git/clients/go/internal/drivers"
	"assent.example/assent.git/clients/go/internal/drivers/sqlrows"
)

// DB is a pool or a connection for one resource. It implements assent.Database.
type DB struct{ source own.Source }

// New takes one connection of the pool for each transaction. Statements on the pool itself are not part of
// any transaction. A join keeps its connection until its caller has decided; see Config.HeldSessionsMax.
func New(resource string, pool *sql.DB) *DB {
	db := &DB{own.Source{Resource: resource, Origin: pool, Pooled: true}}
	if pool != nil {
		own.NotePool(resource)
		db.source.Acquire = func(ctx context.Context) (drivers.Conn, error) {
			conn, err := pool.Conn(ctx)
			if err != nil {
				return nil, err
			}
			return drivers.NewSQL(conn, true)
		}
		db.source.Watch = func() func() bool { return watch(pool) }
	}
	return db
}

// watch reports starvation if the pool is full and a request has had to wait. Stats does not show whether one still
// waits. If an earlier request is in the queue, the branch itself has to wait, which counts too.
func watch(pool *sql.DB) (starved func() bool) {
	waitsBefore := pool.Stats().WaitCount
	return func() bool {
		stats := pool.Stats()
		return stats.WaitCount > waitsBefore && stats.InUse >= stats.MaxOpenConnections
	}
}

// NewConn uses one connection, in one transaction at a time. Meanwhile use it only through the Handle. It is
// closed if a transaction cannot leave it clean, and on MariaDB and MySQL at the end of a join.
func NewConn(resource string, conn *sql.Conn) *DB {
	db := &DB{own.Source{Resource: resource, Origin: conn}}
	if conn != nil {
		db.source.Acquire = func(context.Context) (drivers.Conn, error) { return drivers.NewSQL(conn, false) }
	}
	return db
}

// Source is internal to this module.
func (db *DB) Source() own.Source { return db.source }

// In returns the handle of the database's branch in a transaction or join.
func (db *DB) In(tx *assent.Tx) *Handle { return &Handle{own.NewHandle(tx.Context(), db.source)} }

// Handle runs statements in one branch, as sql.Tx does, but cannot end it. A failed statement prevents the
// commit, unless Savepoint undoes it. After the transaction every call fails.
type Handle struct{ branch own.Handle }

func native(call *own.Call) *sql.Conn { return call.Conn().(*drivers.SQL).Native }

// ExecContext is as in sql.Tx.
func (h *Handle) ExecContext(ctx context.Context, query string, args ...any) (sql.Result, error) {
	return h.execText(ctx, query, args)
}

// QueryContext is as in sql.Tx. Close the rows before the next statement.
func (h *Handle) QueryContext(ctx context.Context, query string, args ...any) (*sql.Rows, error) {
	return sqlrows.Rows(h.queryText(ctx, query, args))
}

// QueryRowContext is as in sql.Tx.
func (h *Handle) QueryRowContext(ctx context.Context, query string, args ...any) *sql.Row {
	return sqlrows.Row(h.queryText(ctx, query, args))
}

// PrepareContext is as in sql.Tx. The statement is closed at the end of the transaction.
func (h *Handle) PrepareContext(ctx context.Context, query string) (*sql.Stmt, error) {
	prepared, err := h.prepare(ctx, query)
	if err != nil {
		return nil, err
	}
	return sqlrows.Stmt(prepared.(*stmt))
}

// Savepoint calls f. If that returns an error, its statements on this database are undone, and the
// transaction can still commit.
func (h *Handle) Savepoint(ctx context.Context, f func() error) error {
	return h.branch.Savepoint(ctx, f)
}

func (h *Handle) prepare(ctx context.Context, query string) (sessionStmt, error) {
	call, err := h.branch.Enter(ctx, query)
	if err != nil {
		return nil, err
	}
	prepared, err := native(call).PrepareContext(call.Context(), query)
	if err != nil {
		return nil, call.End(err)
	}
	call.Prepared(prepared)
	call.End(nil)
	return &stmt{handle: h, query: query, native: prepared}, nil
}

func (h *Handle) execText(ctx context.Context, query string, args []any) (sql.Result, error) {
	return h.exec(ctx, query, func(call *own.Call) (sql.Result, error) {
		return native(call).ExecContext(call.Context(), query, args...)
	})
}

func (h *Handle) exec(ctx context.Context, query string, run func(*own.Call) (sql.Result, error)) (sql.Result, error) {
	if p := own.PublicationOf(ctx, query); p != nil {
		return driver.RowsAffected(1), h.publish(ctx, p)
	}
	call, err := h.branch.Enter(ctx, query)
	if err != nil {
		return nil, err
	}
	defer call.EndIfPanicked()
	result, err := run(call)
	return result, call.End(err)
}

func (h *Handle) queryText(ctx context.Context, query string, args []any) (driver.Rows, error) {
	return h.query(ctx, query, func(call *own.Call) (*sql.Rows, error) {
		return native(call).QueryContext(call.Context(), query, args...)
	})
}

func (h *Handle) query(ctx context.Context, query string, run func(*own.Call) (*sql.Rows, error)) (driver.Rows, error) {
	call, err := h.branch.Enter(ctx, query)
	if err != nil {
		return nil, err
	}
	defer call.EndIfPanicked()
	result, err := run(call)
	if err != nil {
		return nil, call.End(err)
	}
	return newRows(call, result), nil
}
