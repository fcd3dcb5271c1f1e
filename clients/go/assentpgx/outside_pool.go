package assentpgx

import (
	"context"

	"assent.example/assent.git/clients/go/internal/branch/outside"
	"assent.example/assent.git/clients/go/internal/branch/own"
	"assent.example/assent.git/clients/go/internal/branch/sqltext"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
)

var postgreSQL = []sqltext.Dialect{sqltext.PostgreSQL}

// outsidePool runs the calls of a Pool whose context carries no transaction, unless safeguards refuse them.
type outsidePool struct {
	resource string
	native   *pgxpool.Pool
}

func (p outsidePool) Exec(ctx context.Context, sql string, args ...any) (pgconn.CommandTag, error) {
	if err := outside.Admit(ctx, p.resource, postgreSQL, sql); err != nil {
		return pgconn.CommandTag{}, err
	}
	return p.native.Exec(ctx, sql, args...)
}

func (p outsidePool) Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error) {
	if err := outside.Admit(ctx, p.resource, postgreSQL, sql); err != nil {
		return failedRows(err), err
	}
	return p.native.Query(ctx, sql, args...)
}

func (p outsidePool) QueryRow(ctx context.Context, sql string, args ...any) pgx.Row {
	if err := outside.Admit(ctx, p.resource, postgreSQL, sql); err != nil {
		return row{rows: failedRows(err)}
	}
	return p.native.QueryRow(ctx, sql, args...)
}

func (p outsidePool) CopyFrom(ctx context.Context, table pgx.Identifier, columns []string, source pgx.CopyFromSource) (int64, error) {
	if err := outside.AdmitWrite(ctx, p.resource); err != nil {
		return 0, err
	}
	return p.native.CopyFrom(ctx, table, columns, source)
}

func (p outsidePool) SendBatch(ctx context.Context, batch *pgx.Batch) pgx.BatchResults {
	if err := outside.Admit(ctx, p.resource, postgreSQL, textsOf(batch)...); err != nil {
		return batchResults{guard: own.FailedRows(err)}
	}
	return p.native.SendBatch(ctx, batch)
}
