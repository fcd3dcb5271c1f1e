// Package assentpgx4 runs the branches of Assent transactions on connections of pgx 4.
package assentpgx4

import (
	"context"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/internal/branch/own"
	"assent.example/assent.git/clients/go/internal/branch/pgxshared"
	"assent.example/assent.git/clients/go/internal/drivers"
	"assent.example/assent.git/clients/go/internal/values/message"
	"github.com/jackc/pgconn"
	"github.com/jackc/pgproto3/v2"
	"github.com/jackc/pgx/v4"
	"github.com/jackc/pgx/v4/pgxpool"
)

// This also applies to pgx 4 under database/sql.
func init() { drivers.RegisterPgError((*pgconn.PgConn)(nil), (*pgconn.PgError)(nil)) }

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
	return &rows{Rows: pgxshared.Query(ctx, h.branch, sql, func(ctx context.Context, conn *pgx.Conn) (nativeRows, error) {
		return conn.Query(ctx, sql, args...)
	}, nil)}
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

// Publish stores a message in the outbox of the handle's database, and returns its UUID.
func Publish(ctx context.Context, h *Handle, m assent.Message) (id string, err error) {
	return own.Publish(ctx, message.Draft(m), h.Exec)
}

// These are always nil, and supply any methods that pgx adds. See assentpgx/future.go.
type (
	futureRows struct{ pgx.Rows }
	futureRow  struct{ pgx.Row }
)

type nativeRows = pgxshared.NativeRows[pgproto3.FieldDescription, pgconn.CommandTag]

type rows struct {
	*pgxshared.Rows[pgproto3.FieldDescription, pgconn.CommandTag]
	futureRows
}

type row struct {
	futureRow
	rows *rows
}

func (r row) Scan(dest ...any) error { return r.rows.ScanFirst(pgx.ErrNoRows, dest...) }
