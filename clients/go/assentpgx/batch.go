package assentpgx

import (
	"context"

	"assent.example/assent.git/clients/go/internal/branch/own"
	"assent.example/assent.git/clients/go/internal/branch/pgxshared"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"
)

// SendBatch is as in pgx.Tx. Close the results before the next statement.
func (h *Handle) SendBatch(ctx context.Context, batch *pgx.Batch) pgx.BatchResults {
	call, err := h.branch.Enter(ctx, textsOf(batch)...)
	if err != nil {
		return batchResults{guard: own.FailedRows(err)}
	}
	defer call.EndIfPanicked()
	conn := pgxshared.ConnOf[*pgx.Conn](call)
	types := conn.TypeMap()
	results := conn.SendBatch(call.Context(), batch)
	return batchResults{guard: call.Rows(results.Close), native: results, types: types}
}

func textsOf(batch *pgx.Batch) (texts []string) {
	for _, query := range batch.QueuedQueries {
		texts = append(texts, query.SQL)
	}
	return texts
}

type batchResults struct {
	futureBatchResults
	guard  *own.Rows
	native pgx.BatchResults // Nil if the batch was refused.
	types  *pgtype.Map
}

func (b batchResults) Exec() (tag pgconn.CommandTag, err error) {
	if !b.guard.Use(func() { tag, err = b.native.Exec() }) {
		err = pgxshared.ClosedError(b.guard)
	}
	return tag, err
}

func (b batchResults) Query() (pgx.Rows, error) {
	r, err := b.query()
	return r, err
}

func (b batchResults) QueryRow() pgx.Row {
	r, _ := b.query()
	return row{rows: r}
}

func (b batchResults) query() (r *rows, err error) {
	if !b.guard.Use(func() {
		var result nativeRows
		if result, err = b.native.Query(); err == nil {
			r = &rows{Rows: pgxshared.PartOf(b.guard, result)}
			r.types.Store(b.types)
		}
	}) {
		err = pgxshared.ClosedError(b.guard)
	}
	if err != nil {
		r = failedRows(err)
	}
	return r, err
}

func (b batchResults) Close() error { return b.guard.Close() }

// Tx never returns a usable transaction, because SendBatch refuses the BEGIN of Batch.BeginTx. A refused batch
// has a closed one, so that the caller can defer its Rollback.
func (b batchResults) Tx() pgx.Tx {
	if b.native == nil {
		return closedTx{}
	}
	return nil
}
