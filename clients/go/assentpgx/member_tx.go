package assentpgx

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"sync/atomic"

	"assent.example/assent.git/clients/go/internal/branch/own"
	"assent.example/assent.git/clients/go/internal/branch/pgxshared"
	"assent.example/assent.git/clients/go/internal/values"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// memberTx is a pgx.Tx in an Assent transaction. It stays in that, whatever the context of a statement.
type memberTx struct {
	router
	futureTx
	handle *Handle
	conn   *pgx.Conn
	member *own.Tx
	ending driver.Tx
	parent *memberTx // Nil unless it is nested.
	ended  atomic.Bool
}

var isolationLevels = map[pgx.TxIsoLevel]sql.IsolationLevel{
	"":                  sql.LevelDefault,
	pgx.ReadUncommitted: sql.LevelReadUncommitted,
	pgx.ReadCommitted:   sql.LevelReadCommitted,
	pgx.RepeatableRead:  sql.LevelRepeatableRead,
	pgx.Serializable:    sql.LevelSerializable,
}

// beginMember takes the connection at once, as pgx does, because Conn cannot report a failure.
func beginMember(ctx context.Context, branch own.Handle, resource string, options pgx.TxOptions) (pgx.Tx, error) {
	level, known := isolationLevels[options.IsoLevel]
	if !known || options != (pgx.TxOptions{IsoLevel: options.IsoLevel, AccessMode: options.AccessMode}) {
		return nil, branch.Fail(values.Invalid("%s: the options %+v are not supported in an Assent transaction: set only "+
			"IsoLevel and AccessMode, to constants of pgx", resource, options))
	}
	// In pgx the end of ctx does not end the transaction.
	mode := sql.TxOptions{Isolation: level, ReadOnly: options.AccessMode == pgx.ReadOnly}
	member, err := branch.Begin(context.WithoutCancel(ctx), mode)
	if err != nil {
		return nil, err
	}
	member.MakeUndoable()
	conn, err := pgxshared.Run(ctx, member.Handle(), func(_ context.Context, conn *pgx.Conn) (*pgx.Conn, error) { return conn, nil }, "")
	if err != nil {
		return nil, err
	}
	return (&memberTx{handle: &Handle{member.Handle()}, conn: conn, member: member, ending: member}).routed(), nil
}

func (tx *memberTx) routed() *memberTx {
	tx.route = func(context.Context) querier {
		if tx.closed() {
			return closedTx{}
		}
		return tx.handle
	}
	return tx
}

func (tx *memberTx) closed() bool { return tx.ended.Load() || tx.parent != nil && tx.parent.closed() }

func (tx *memberTx) Begin(ctx context.Context) (pgx.Tx, error) {
	if tx.closed() {
		return nil, pgx.ErrTxClosed
	}
	nested, err := tx.handle.branch.Nest(ctx)
	if err != nil {
		return nil, err
	}
	return (&memberTx{handle: tx.handle, conn: tx.conn, member: tx.member, ending: nested, parent: tx}).routed(), nil
}

func (tx *memberTx) Commit(context.Context) error   { return tx.end(tx.ending.Commit) }
func (tx *memberTx) Rollback(context.Context) error { return tx.end(tx.ending.Rollback) }

func (tx *memberTx) end(step func() error) error {
	if tx.closed() || tx.ended.Swap(true) {
		return pgx.ErrTxClosed
	}
	return step()
}

func (tx *memberTx) Prepare(ctx context.Context, name, sql string) (*pgconn.StatementDescription, error) {
	if tx.closed() {
		return nil, pgx.ErrTxClosed
	}
	call, err := tx.handle.branch.Enter(ctx, sql)
	if err != nil {
		return nil, err
	}
	defer call.EndIfPanicked()
	call.OnlyPrepares()
	description, err := tx.conn.Prepare(call.Context(), name, sql)
	return description, call.End(err)
}

// Conn returns the session of the Assent transaction. No guard sees its use.
func (tx *memberTx) Conn() *pgx.Conn {
	if tx.member != nil {
		tx.member.NoteDirectUse()
	}
	return tx.conn
}

// LargeObjects panics, because only pgx can construct its result.
func (tx *memberTx) LargeObjects() pgx.LargeObjects {
	panic("assent: LargeObjects is not available in an Assent transaction: call lo_from_bytea, lo_put and lo_get in SQL")
}
