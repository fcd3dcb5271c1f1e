package assentpgx

import (
	"context"

	"assent.example/assent.git/clients/go/internal/branch/own"
	"assent.example/assent.git/clients/go/internal/values"
	"github.com/jackc/pgx/v5"
)

// plainTx is a transaction of a Pool that was begun outside Assent transactions. It refuses their statements.
type plainTx struct {
	router
	nativeTx
	source own.Source
	end    func() // Reports its end.
}

// nativeTx gives the methods of router precedence.
type nativeTx struct{ pgx.Tx }

func newPlainTx(native pgx.Tx, source own.Source, end func()) pgx.Tx {
	route := func(ctx context.Context) querier {
		host := own.HostOf(ctx)
		if host == nil {
			return native
		}
		host.Fail(values.Invalid("%s: this pgx.Tx was begun outside the Assent transaction, so its work would commit "+
			"independently: begin it with the transaction's context", source.Resource))
		return &Handle{own.NewTolerantHandle(host, source)} // It now refuses every call with that error.
	}
	return plainTx{router{route}, nativeTx{native}, source, end}
}

func (tx plainTx) Begin(ctx context.Context) (pgx.Tx, error) {
	nested, err := tx.Tx.Begin(ctx)
	if err != nil {
		return nil, err
	}
	return newPlainTx(nested, tx.source, func() {}), nil
}

func (tx plainTx) Commit(ctx context.Context) error {
	defer tx.end()
	return tx.Tx.Commit(ctx)
}

func (tx plainTx) Rollback(ctx context.Context) error {
	defer tx.end()
	return tx.Tx.Rollback(ctx)
}
