// Package assentpgx runs the branches of Assent transactions on connections of pgx 5.
// OpenPool is the entry point for applications and sqlc.
package assentpgx

import (
	"context"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/internal/branch/own"
	"assent.example/assent.git/clients/go/internal/branch/pgxshared"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
)

// DB is a pool or a connection for one resource. It implements assent.Database.
type DB struct{ source own.Source }

// New takes one connection of the pool for each transaction. A join keeps its connection until its caller has
// decided; see Config.HeldSessionsMax.
func New(resource string, pool *pgxpool.Pool) *DB {
	return &DB{pgxshared.PoolSource(resource, pool, pool.Acquire, pool.Stat, (*pgx.Conn).PgConn)}
}

// NewConn uses one connection, in one transaction at a time. Meanwhile use it only through the Handle. It is
// closed if a transaction cannot leave it clean.
func NewConn(resource string, conn *pgx.Conn) *DB {
	return &DB{pgxshared.ConnSource(resource, conn, conn.PgConn)}
}

// Source is internal to this module.
func (db *DB) Source() own.Source { return db.source }

// In returns the handle of the database's branch in a transaction or join.
func (db *DB) In(tx *assent.Tx) *Handle { return &Handle{own.NewHandle(tx.Context(), db.source)} }

// Handle runs statements in one branch, as pgx.Tx does, but cannot end it. A failed statement prevents the
// commit, unless Savepoint undoes it. After the transaction every call fails.
type Handle struct{ branch own.Handle }

// Exec is as in pgx.Tx.
func (h *Handle) Exec(ctx context.Context, sql string, args ...any) (pgconn.CommandTag, error) {
	return pgxshared.Exec(ctx, h.branch, (*pgx.Conn).Exec, sql, args)
}

// Query is as in pgx.Tx. Close the rows before the next statement.
func (h *Handle) Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error) {
	r := h.query(ctx, sql, args)
	return r, r.Err()
}

// QueryRow is as in pgx.Tx.
func (h *Handle) QueryRow(ctx context.Context, sql string, args ...any) pgx.Row {
	return row{rows: h.query(ctx, sql, args)}
}

func (h *Handle) query(ctx context.Context, sql string, args []any) *rows {
	r := &rows{}
	r.Rows = pgxshared.Query(ctx, h.branch, sql, func(ctx context.Context, conn *pgx.Conn) (nativeRows, error) {
		r.types.Store(conn.TypeMap())
		return conn.Query(ctx, sql, args...)
	}, func(native nativeRows, onRow bool) nativeRows {
		b := newBuffer(native, r.types.Load(), onRow)
		r.types.Store(b.types)
		return b
	})
	return r
}

// CopyFrom is as in pgx.Tx.
func (h *Handle) CopyFrom(ctx context.Context, table pgx.Identifier, columns []string, source pgx.CopyFromSource) (int64, error) {
	return pgxshared.Run(ctx, h.branch, func(ctx context.Context, conn *pgx.Conn) (int64, error) {
		return conn.CopyFrom(ctx, table, columns, source)
	})
}

// Savepoint calls f. If that returns an error, its statements on this database are undone, and the
// transaction can still commit.
func (h *Handle) Savepoint(ctx context.Context, f func() error) error {
	return h.branch.Savepoint(ctx, f)
}
