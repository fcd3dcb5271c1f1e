// Package assentpgx4 runs the branches of Assent transactions on connections of pgx 4.
package assentpgx4

import (
	"context"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/internal/branch/own"
	"assent.example/assent.git/clients/go/internal/branch/pgxshared"
	"assent.example/assent.git/clients/go/internal/drivers"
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
	db := &DB{own.Source{Resource: resource, Origin: pool, Pooled: true}}
	if pool != nil {
		db.source.Acquire = func(ctx context.Context) (drivers.Conn, error) {
			pooled, err := pool.Acquire(ctx)
			if err != nil {
				return nil, err
			}
			return &drivers.Pgx{Wire: pooled.Conn().PgConn(), Native: pooled.Conn(), OnRelease: pooled.Release}, nil
		}
		full := func() bool { // The pool counts a wait only when that has ended.
			stat := pool.Stat()
			return stat.AcquiredConns() >= stat.MaxConns()
		}
		db.source.Watch = func() func() bool { return full }
	}
	return db
}

// NewConn uses one connection, in one transaction at a time. Meanwhile use it only through the Handle. It is
// closed if a transaction cannot leave it clean.
func NewConn(resource string, conn *pgx.Conn) *DB {
	db := &DB{own.Source{Resource: resource, Origin: conn}}
	if conn != nil {
		db.source.Acquire = func(context.Context) (drivers.Conn, error) {
			return &drivers.Pgx{Wire: conn.PgConn(), Native: conn}, nil
		}
	}
	return db
}

// Source is internal to this module.
func (db *DB) Source() own.Source { return db.source }

// In returns the handle of the database's branch in a transaction or join.
func (db *DB) In(tx *assent.Tx) *Handle { return &Handle{own.NewHandle(tx.Context(), db.source)} }

// Handle runs statements in one branch, as pgx.Tx does, but cannot end it. A failed statement prevents the
// commit, unless Savepoint undoes it. After the transaction every call fails.
type Handle struct{ branch own.Handle }

func native(call *own.Call) *pgx.Conn { return call.Conn().(*drivers.Pgx).Native.(*pgx.Conn) }

// Exec is as in pgx.Tx.
func (h *Handle) Exec(ctx context.Context, sql string, args ...any) (pgconn.CommandTag, error) {
	call, err := h.branch.Enter(ctx, sql)
	if err != nil {
		return nil, err
	}
	defer call.EndIfPanicked()
	tag, err := native(call).Exec(call.Context(), sql, args...)
	return tag, call.End(err)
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
	call, err := h.branch.Enter(ctx, sql)
	if err != nil {
		return &rows{Rows: pgxshared.FailedRows(err)}
	}
	defer call.EndIfPanicked()
	r := &rows{}
	result, err := native(call).Query(call.Context(), sql, args...)
	r.Rows = pgxshared.NewRows(call, result, err, func(closed bool) {
		if closed {
			r.tag = result.CommandTag()
		} else {
			r.fields = append(r.fields, result.FieldDescriptions()...)
		}
	})
	return r
}

// CopyFrom is as in pgx.Tx.
func (h *Handle) CopyFrom(ctx context.Context, table pgx.Identifier, columns []string, source pgx.CopyFromSource) (int64, error) {
	call, err := h.branch.Enter(ctx)
	if err != nil {
		return 0, err
	}
	defer call.EndIfPanicked()
	count, err := native(call).CopyFrom(call.Context(), table, columns, source)
	return count, call.End(err)
}

// Savepoint calls f. If that returns an error, its statements on this database are undone, and the
// transaction can still commit.
func (h *Handle) Savepoint(ctx context.Context, f func() error) error {
	return h.branch.Savepoint(ctx, f)
}

// These are always nil, and supply any methods that pgx adds. See assentpgx/future.go.
type (
	futureRows struct{ pgx.Rows }
	futureRow  struct{ pgx.Row }
)

type rows struct {
	pgxshared.Rows
	futureRows
	fields []pgproto3.FieldDescription
	tag    pgconn.CommandTag
}

func (r *rows) FieldDescriptions() []pgproto3.FieldDescription { return r.fields }
func (r *rows) CommandTag() pgconn.CommandTag                  { return r.tag }

type row struct {
	futureRow
	rows *rows
}

func (r row) Scan(dest ...any) error { return r.rows.ScanFirst(pgx.ErrNoRows, dest...) }
