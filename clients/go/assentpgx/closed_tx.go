package assentpgx

import (
	"context"

	"assent.example/assent.git/clients/go/internal/branch/own"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
)

// closedTx is the transaction of a refused batch. It has no connection, and its statements fail with pgx.ErrTxClosed.
type closedTx struct{ futureTx }

func (closedTx) Begin(context.Context) (pgx.Tx, error) { return nil, pgx.ErrTxClosed }
func (closedTx) Commit(context.Context) error          { return pgx.ErrTxClosed }
func (closedTx) Rollback(context.Context) error        { return pgx.ErrTxClosed }
func (closedTx) Conn() *pgx.Conn                       { return nil }

// LargeObjects returns a value whose methods panic: only pgx can construct another.
func (closedTx) LargeObjects() pgx.LargeObjects { return pgx.LargeObjects{} }

func (closedTx) CopyFrom(context.Context, pgx.Identifier, []string, pgx.CopyFromSource) (int64, error) {
	return 0, pgx.ErrTxClosed
}

func (closedTx) SendBatch(context.Context, *pgx.Batch) pgx.BatchResults {
	return batchResults{guard: own.FailedRows(pgx.ErrTxClosed)}
}

func (closedTx) Prepare(context.Context, string, string) (*pgconn.StatementDescription, error) {
	return nil, pgx.ErrTxClosed
}

func (closedTx) Exec(context.Context, string, ...any) (pgconn.CommandTag, error) {
	return pgconn.CommandTag{}, pgx.ErrTxClosed
}

func (closedTx) Query(context.Context, string, ...any) (pgx.Rows, error) {
	return failedRows(pgx.ErrTxClosed), pgx.ErrTxClosed
}

func (closedTx) QueryRow(context.Context, string, ...any) pgx.Row {
	return row{rows: failedRows(pgx.ErrTxClosed)}
}
