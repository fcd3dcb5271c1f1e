package system

import (
	"context"
	"database/sql"
	"fmt"
	"sync"
	"testing"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assentpgx"
	"assent.example/assent.git/clients/go/assentsql"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/jackc/pgx/v5/stdlib"
)

// dbtx is the interface that sqlc generates for queries with copyfrom and batches.
type dbtx interface {
	Exec(context.Context, string, ...any) (pgconn.CommandTag, error)
	Query(context.Context, string, ...any) (pgx.Rows, error)
	QueryRow(context.Context, string, ...any) pgx.Row
	CopyFrom(context.Context, pgx.Identifier, []string, pgx.CopyFromSource) (int64, error)
	SendBatch(context.Context, *pgx.Batch) pgx.BatchResults
}

// poolFixture has one connection, so a second session hangs.
type poolFixture struct {
	*table
	db     *assentpgx.Pool
	native *pgxpool.Pool
	client *assent.Client
}

func newPoolFixture(t *testing.T) poolFixture {
	pool, err := pgxpool.New(ctx, postgresqlURL(addresses[pg])+"&pool_max_conns=1")
	must(t, err)
	f := poolFixture{newTable(t), assentpgx.OpenPool(pg, pool), pool, newClient(t, assent.Config{})}
	t.Cleanup(f.db.Close)
	return f
}

func (f poolFixture) put(ctx context.Context, db dbtx, row string) error {
	return errorOf(db.Exec(ctx, f.insert(row)))
}

// copyAndUpdate leaves the row in upper case.
func (f poolFixture) copyAndUpdate(ctx context.Context, db dbtx, row string) {
	must(f.t, errorOf(db.CopyFrom(ctx, pgx.Identifier{f.name}, []string{"id"}, pgx.CopyFromRows([][]any{{row}}))))
	var batch pgx.Batch
	batch.Queue("UPDATE "+f.name+" SET id = upper(id) WHERE id = $1", row)
	must(f.t, db.SendBatch(ctx, &batch).Close())
	is(f.t, db.QueryRow(ctx, "SELECT id FROM "+f.name+" WHERE id = $1", row).Scan(&row), pgx.ErrNoRows)
}

func TestScopePoolUsesOneSession(t *testing.T) {
	f, other := newPoolFixture(t), connect(t, "mysql")
	work := func(ctx context.Context, first, second string) {
		f.copyAndUpdate(ctx, f.db, first)
		must(t, pgx.BeginFunc(ctx, f.db, func(tx pgx.Tx) error {
			f.copyAndUpdate(context.Background(), tx, second)
			return other.exec(ctx, f.insert(first))
		}))
	}
	for _, result := range []error{errBody, nil} {
		is(t, f.client.Scope(ctx, func(ctx context.Context) error {
			work(ctx, "a", "b")
			must(t, errorOf(assentpgx.New(pg, f.native).In(assent.FromContext(ctx)).Exec(ctx, f.insert("C"))))
			return result
		}), result)
	}
	work(ctx, "d", "e")
	f.holds("ABCDE", "ad")
}

func TestScopePoolTxIsASavepoint(t *testing.T) {
	f := newPoolFixture(t)
	must(t, f.client.Scope(ctx, func(ctx context.Context) error {
		for _, row := range []string{"a", "b"} {
			says(t, pgx.BeginFunc(ctx, f.db, func(tx pgx.Tx) error {
				must(t, errorOf(tx.Conn().Exec(ctx, f.insert("x"))))
				return f.put(ctx, tx, "x")
			}), "uplicate")
			must(t, f.put(ctx, f.db, row))
		}
		begin, cancel := context.WithCancel(ctx)
		tx, err := f.db.Begin(begin)
		cancel()
		must(t, err)
		must(t, errorOf(tx.Prepare(ctx, "put", "INSERT INTO "+f.name+" VALUES ($1)")))
		says(t, pgx.BeginFunc(ctx, tx, func(nested pgx.Tx) error {
			must(t, f.put(ctx, tx, "x"))
			return f.put(ctx, nested, "a")
		}), "uplicate")
		must(t, pgx.BeginFunc(ctx, tx, func(nested pgx.Tx) error { return errorOf(nested.Exec(ctx, "put", "c")) }))
		left, err := tx.Begin(ctx)
		must(t, err)
		must(t, tx.Commit(ctx))
		for _, err := range []error{tx.Rollback(ctx), left.Rollback(ctx), f.put(ctx, tx, "x"), f.put(ctx, left, "x")} {
			is(t, err, pgx.ErrTxClosed)
		}
		return nil
	}))
	must(t, f.client.Scope(ctx, func(ctx context.Context) error {
		return pgx.BeginTxFunc(ctx, f.db, pgx.TxOptions{IsoLevel: pgx.Serializable, AccessMode: pgx.ReadOnly}, func(tx pgx.Tx) error {
			var mode string
			err := tx.QueryRow(ctx, "SELECT current_setting('transaction_isolation') || current_setting('transaction_read_only')").Scan(&mode)
			equal(t, mode, "serializableon")
			return err
		})
	}))
	f.holds("abc", "")
}

func TestScopePoolRefusesPartialWork(t *testing.T) {
	f := newPoolFixture(t)
	inPgxTx := func(body func(context.Context, pgx.Tx) error) func(context.Context) {
		return func(ctx context.Context) { pgx.BeginFunc(ctx, f.db, func(tx pgx.Tx) error { return body(ctx, tx) }) }
	}
	mixed := func(ctx context.Context, _ pgx.Tx) error {
		must(t, f.put(ctx, f.db, "b"))
		return errBody
	}
	for text, body := range map[string]func(context.Context){
		"undone other": inPgxTx(mixed),
		"other statements": inPgxTx(func(ctx context.Context, tx pgx.Tx) error {
			pgx.BeginFunc(ctx, tx, func(nested pgx.Tx) error { return mixed(ctx, nested) })
			return nil
		}),
		"not allowed":   inPgxTx(func(ctx context.Context, tx pgx.Tx) error { return errorOf(tx.Prepare(ctx, "end", "COMMIT")) }),
		"was open":      func(ctx context.Context) { f.db.Begin(ctx) },
		"not supported": func(ctx context.Context) { f.db.BeginTx(ctx, pgx.TxOptions{BeginQuery: "BEGIN"}) },
	} {
		says(t, aborted(t, f.client.Scope(ctx, func(ctx context.Context) error {
			must(t, f.put(ctx, f.db, "a"))
			body(ctx)
			return nil
		})), text)
	}
	must(t, pgx.BeginFunc(ctx, f.db, func(outside pgx.Tx) error {
		return pgx.BeginFunc(ctx, outside, func(nested pgx.Tx) error {
			for _, tx := range []pgx.Tx{outside, nested} {
				says(t, f.client.Scope(ctx, func(ctx context.Context) error { return f.put(ctx, tx, "a") }), "begun outside")
			}
			return f.put(ctx, nested, "z")
		})
	}))
	f.holds("z", "")
}

func TestScopePoolRunsStatementsWhileRowsAreOpen(t *testing.T) {
	f := newPoolFixture(t)
	f.exec(pg, "CREATE TYPE "+f.name+"_size AS ENUM ('small', 'large')")
	must(t, f.native.AcquireFunc(ctx, func(pooled *pgxpool.Conn) error {
		for _, name := range []string{f.name + "_size", "_" + f.name + "_size"} {
			loaded, err := pooled.Conn().LoadType(ctx, name)
			must(t, err)
			pooled.Conn().TypeMap().RegisterType(loaded)
		}
		return nil
	}))
	type entry struct {
		N     int
		Note  *string
		Sizes []string
	}
	must(t, f.client.Scope(ctx, func(ctx context.Context) error {
		rows, _ := f.db.Query(ctx, "SELECT n, NULL AS note, '{small,large}'::"+f.name+"_size[] AS sizes FROM generate_series(1, 2) n")
		entries, err := pgx.CollectRows(rows, func(row pgx.CollectableRow) (entry, error) {
			must(t, errorOf(f.db.Exec(ctx, "SELECT 1")))
			return pgx.RowToStructByName[entry](row)
		})
		must(t, err)
		equal(t, fmt.Sprint(entries, rows.CommandTag()), "[{1 <nil> [small large]} {2 <nil> [small large]}] SELECT 2")

		rows, _ = f.db.Query(ctx, "SELECT unnest(ARRAY['a', 'b'])")
		defer rows.Close()
		must(t, errorOf(f.db.CopyFrom(ctx, pgx.Identifier{f.name}, []string{"id"}, rows)))

		var all sync.WaitGroup
		for i := range 20 {
			all.Add(1)
			go func(want int) {
				defer all.Done()
				var got int
				if err := f.db.QueryRow(ctx, "SELECT $1::int", want).Scan(&got); err != nil || got != want {
					t.Errorf("got %d and %v, want %d", got, err, want)
				}
			}(i)
		}
		all.Wait()
		return nil
	}))
	f.holds("ab", "")

	equal(t, aborted(t, f.client.Scope(ctx, func(ctx context.Context) error {
		rows, _ := f.db.Query(ctx, "SELECT 1 / (3 - n) FROM generate_series(1, 5) n")
		read := 0
		for ; rows.Next(); read++ {
			f.db.Exec(ctx, "SELECT 1")
		}
		equal(t, read, 2)
		says(t, rows.Err(), "division by zero")
		return nil
	})).SQLState(), "22012")
}

func TestScopeRawUsesTheScopesSession(t *testing.T) {
	k, db := newTable(t), connect(t, "pgx/v5")
	client, _ := clientWithoutServers(t)
	raw := func(ctx context.Context, db *sql.DB, f func(*pgx.Conn) error) error {
		conn, err := db.Conn(ctx)
		must(t, err)
		defer conn.Close()
		return assentsql.Raw(ctx, conn, func(driverConn any) error { return f(driverConn.(*stdlib.Conn).Conn()) })
	}
	copyRow := func(ctx context.Context, db *sql.DB, row string) error {
		return raw(ctx, db, func(conn *pgx.Conn) error {
			return errorOf(conn.CopyFrom(ctx, pgx.Identifier{k.name}, []string{"id"}, pgx.CopyFromRows([][]any{{row}})))
		})
	}
	for _, result := range []error{errBody, nil} {
		is(t, client.Scope(ctx, func(ctx context.Context) error {
			must(t, copyRow(ctx, db.DB, "x"))
			must(t, db.exec(ctx, "UPDATE "+k.name+" SET id = 'a'"))
			return result
		}), result)
	}
	aborted(t, client.Scope(ctx, func(ctx context.Context) error {
		must(t, db.exec(ctx, k.insert("x")))
		says(t, copyRow(ctx, db.DB, "a"), "uplicate")
		return nil
	}))
	is(t, client.Scope(ctx, func(ctx context.Context) error {
		return raw(ctx, db.DB, func(conn *pgx.Conn) error { return errorOf(conn.Exec(ctx, "COMMIT")) })
	}), assent.ErrAtomicityViolated)
	must(t, copyRow(ctx, db.DB, "b"))
	must(t, copyRow(ctx, db.pool, "c"))
	k.holds("abc", "")
}
