package assentpgx

import (
	"context"

	"assent.example/assent.git/clients/go/internal/branch/outside"
	"assent.example/assent.git/clients/go/internal/branch/own"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
)

// Pool is a pgxpool.Pool for scopes. A call or a pgx.Tx whose context carries an Assent transaction becomes part
// of that transaction. All others run on the pool; with Config.Safeguards, a write or a pgx.Tx then needs the
// context of assent.WithoutTransaction. It implements the DBTX of sqlc.
type Pool struct {
	router
	source own.Source
	native *pgxpool.Pool
}

// OpenPool wraps a pool for one resource. In a transaction, all wrappers and handles of the pool share one session.
func OpenPool(resource string, pool *pgxpool.Pool) *Pool {
	p := &Pool{source: New(resource, pool).source, native: pool}
	p.route = func(ctx context.Context) querier {
		if host := own.HostOf(ctx); host != nil {
			return &Handle{own.NewTolerantHandle(host, p.source)}
		}
		return outsidePool{resource, pool}
	}
	return p
}

// Begin is BeginTx with the default options.
func (p *Pool) Begin(ctx context.Context) (pgx.Tx, error) { return p.BeginTx(ctx, pgx.TxOptions{}) }

// BeginTx is as in pgxpool.Pool. In an Assent transaction the result is a savepoint, also without
// Config.Safeguards, and accepts only the options IsoLevel and AccessMode.
func (p *Pool) BeginTx(ctx context.Context, options pgx.TxOptions) (pgx.Tx, error) {
	if host := own.HostOf(ctx); host != nil {
		return beginMember(ctx, own.NewTolerantHandle(host, p.source), p.source.Resource, options)
	}
	end, err := outside.Begin(ctx, p.source.Resource, options.AccessMode == pgx.ReadOnly)
	if err != nil {
		return nil, err
	}
	native, err := p.native.BeginTx(ctx, options)
	if err != nil {
		end()
		return nil, err
	}
	return newPlainTx(native, p.source, end), nil
}

// Ping is not part of any transaction.
func (p *Pool) Ping(ctx context.Context) error { return p.native.Ping(ctx) }

// Close closes the wrapped pool.
func (p *Pool) Close() { p.native.Close() }

// querier has the methods that a pool, a pgx.Tx and a Handle share.
type querier interface {
	Exec(ctx context.Context, sql string, args ...any) (pgconn.CommandTag, error)
	Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error)
	QueryRow(ctx context.Context, sql string, args ...any) pgx.Row
	CopyFrom(ctx context.Context, table pgx.Identifier, columns []string, source pgx.CopyFromSource) (int64, error)
	SendBatch(ctx context.Context, batch *pgx.Batch) pgx.BatchResults
}

// router is a querier that selects another for each call.
type router struct {
	route func(context.Context) querier
}

// Exec is as in pgx.Tx.
func (r router) Exec(ctx context.Context, sql string, args ...any) (pgconn.CommandTag, error) {
	return r.route(ctx).Exec(ctx, sql, args...)
}

// Query is as in pgx.Tx. In an Assent transaction, another statement first reads the unread rows into memory.
func (r router) Query(ctx context.Context, sql string, args ...any) (pgx.Rows, error) {
	return r.route(ctx).Query(ctx, sql, args...)
}

// QueryRow is as in pgx.Tx.
func (r router) QueryRow(ctx context.Context, sql string, args ...any) pgx.Row {
	return r.route(ctx).QueryRow(ctx, sql, args...)
}

// CopyFrom is as in pgx.Tx.
func (r router) CopyFrom(ctx context.Context, table pgx.Identifier, columns []string, source pgx.CopyFromSource) (int64, error) {
	return r.route(ctx).CopyFrom(ctx, table, columns, source)
}

// SendBatch is as in pgx.Tx. In an Assent transaction, close the results before the next statement.
func (r router) SendBatch(ctx context.Context, batch *pgx.Batch) pgx.BatchResults {
	return r.route(ctx).SendBatch(ctx, batch)
}
