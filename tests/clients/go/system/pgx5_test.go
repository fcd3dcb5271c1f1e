package system

import (
	"context"
	"testing"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assentpgx"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgtype"
	"github.com/jackc/pgx/v5/pgxpool"
)

func openPgx5(t *testing.T, address string) database {
	pool, err := pgxpool.New(ctx, postgresqlURL(address)+"&pool_max_conns=1")
	must(t, err)
	t.Cleanup(pool.Close)
	db := assentpgx.New(pg, pool)
	return database{db, pg,
		func(ctx context.Context, tx *assent.Tx, query string, args ...any) error {
			_, err := db.In(tx).Exec(ctx, query, args...)
			return err
		},
		func(tx *assent.Tx, query string) scanner { return db.In(tx).QueryRow(ctx, query) },
		func(tx *assent.Tx, query string) (cursor, func(), error) {
			rows, err := db.In(tx).Query(ctx, query)
			return rows, rows.Close, err
		},
		func(tx *assent.Tx, f func() error) error { return db.In(tx).Savepoint(ctx, f) },
		func(query string) error {
			_, err := pool.Exec(ctx, query)
			return err
		}}
}

func TestPgx5BatchCopyAndCollect(t *testing.T) {
	k, client := newTable(t), newClient(t, assent.Config{})
	conn, err := pgx.Connect(ctx, postgresqlURL(addresses[pg]))
	must(t, err)
	defer conn.Close(ctx)
	db := assentpgx.NewConn(pg, conn)
	type entry struct{ ID string }
	must(t, client.Run(ctx, func(tx *assent.Tx) error {
		_, err := db.In(tx).CopyFrom(ctx, pgx.Identifier{k.name}, []string{"id"}, pgx.CopyFromRows([][]any{{"a"}}))
		must(t, err)
		var batch pgx.Batch
		batch.Queue("INSERT INTO "+k.name+" VALUES ($1)", "b")
		batch.Queue("SELECT id FROM " + k.name)
		batch.Queue("SELECT 7")
		results := db.In(tx).SendBatch(ctx, &batch)
		tag, err := results.Exec()
		must(t, err)
		equal(t, tag.RowsAffected(), 1)
		rows, _ := results.Query()
		ids, err := pgx.CollectRows(rows, pgx.RowTo[string])
		must(t, err)
		equal(t, len(ids), 2)
		var seven int
		must(t, results.QueryRow().Scan(&seven))
		equal(t, seven, 7)
		must(t, results.Close())
		rows, _ = db.In(tx).Query(ctx, "SELECT id FROM "+k.name+" ORDER BY id")
		entries, err := pgx.CollectRows(rows, pgx.RowToStructByName[entry])
		must(t, err)
		equal(t, entries[1], entry{"b"})
		equal(t, rows.CommandTag().RowsAffected(), 2)
		is(t, db.In(tx).QueryRow(ctx, "SELECT 1 WHERE false").Scan(&seven), pgx.ErrNoRows)
		return nil
	}, assent.Using(db)))
	for _, last := range []string{"COMMIT", k.insert("a")} {
		aborted(t, client.Run(ctx, func(tx *assent.Tx) error {
			var batch pgx.Batch
			batch.Queue(k.insert("c") + " -- comment")
			batch.Queue(last)
			db.In(tx).SendBatch(ctx, &batch).Close()
			return nil
		}, assent.Using(db)))
	}
	k.holds("ab", "")
}

// The type assertions let these tests compile with releases of pgx that lack the methods.
func TestPgx5TypeMapIsTheConnectionsWhileRowsAreOpen(t *testing.T) {
	conn, err := pgx.Connect(ctx, postgresqlURL(addresses[pg]))
	must(t, err)
	defer conn.Close(ctx)
	db := assentpgx.NewConn(pg, conn)
	check := func(rows pgx.Rows, err error) {
		must(t, err)
		typeMap := rows.(interface{ TypeMap() *pgtype.Map }).TypeMap
		equal(t, typeMap(), conn.TypeMap())
		equal(t, rows.Conn(), nil)
		rows.Close()
		equal(t, typeMap() == conn.TypeMap(), false)
	}
	must(t, newClient(t, assent.Config{}).Run(ctx, func(tx *assent.Tx) error {
		check(db.In(tx).Query(ctx, "SELECT 1"))
		var batch pgx.Batch
		batch.Queue("SELECT 1")
		results := db.In(tx).SendBatch(ctx, &batch)
		check(results.Query())
		equal(t, results.(interface{ Tx() pgx.Tx }).Tx() == nil, true)
		return results.Close()
	}, assent.Using(db)))
}

func TestPgx5BatchCannotBeginATransaction(t *testing.T) {
	k, db := newTable(t), openPgx5(t, addresses[pg]).Database.(*assentpgx.DB)
	aborted(t, newClient(t, assent.Config{}).Run(ctx, func(tx *assent.Tx) error {
		_, err := db.In(tx).Exec(ctx, k.insert("a"))
		must(t, err)
		var batch pgx.Batch
		if current, ok := any(&batch).(interface{ BeginTx(pgx.TxOptions) }); ok {
			current.BeginTx(pgx.TxOptions{})
		} else {
			batch.Queue("begin")
		}
		batch.Queue(k.insert("b"))
		results := db.In(tx).SendBatch(ctx, &batch)
		inner := results.(interface{ Tx() pgx.Tx }).Tx()
		is(t, results.Close(), assent.ErrInvalid)
		is(t, inner.Commit(ctx), pgx.ErrTxClosed)
		is(t, inner.Rollback(ctx), pgx.ErrTxClosed)
		return nil
	}, assent.Using(db)))
	k.holds("", "")
}
