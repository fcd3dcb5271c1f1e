package system

import (
	"context"
	"database/sql"
	"io"
	"log"
	"testing"
	"time"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assentsql"
)

// connected is a database of assentsql.OpenDB. Its pool has one connection, so a leak hangs.
type connected struct {
	*sql.DB
	pool                 *sql.DB
	driverName, resource string
}

var (
	postgresqlDrivers = []string{"postgres", "pgx/v5", "pgx/v4", "wrapped"}
	quiet             = log.New(io.Discard, "", 0)
)

func resourceOf(driverName string) string {
	if driverName == "mysql" {
		return my
	}
	return pg
}

func connect(t *testing.T, driverName string) connected {
	return connectTo(t, driverName, addresses[resourceOf(driverName)])
}

func connectTo(t *testing.T, driverName, address string) connected {
	pool, resource := openSQL(t, driverName, address), resourceOf(driverName)
	pool.SetMaxOpenConns(1)
	db := assentsql.OpenDB(resource, pool)
	t.Cleanup(func() { db.Close() })
	return connected{db, pool, driverName, resource}
}

func (db connected) exec(ctx context.Context, query string, args ...any) error {
	return errorOf(db.ExecContext(ctx, query, args...))
}

// inTx is the usual helper of an application.
func inTx(ctx context.Context, db *sql.DB, options *sql.TxOptions, f func(*sql.Tx) error) error {
	tx, err := db.BeginTx(ctx, options)
	if err != nil {
		return err
	}
	defer tx.Rollback()
	if err := f(tx); err != nil {
		return err
	}
	return tx.Commit()
}

// execInTx runs statements in one sql.Tx, without a context.
func (db connected) execInTx(ctx context.Context, queries ...string) error {
	return inTx(ctx, db.DB, nil, func(tx *sql.Tx) error {
		for _, query := range queries {
			if _, err := tx.Exec(query); err != nil {
				return err
			}
		}
		return nil
	})
}

// clientWithoutServers also returns the calls that it attempts.
func clientWithoutServers(t *testing.T) (*assent.Client, *tap) {
	return tappedClient(t, assent.Config{Coordinators: []string{deadAddress(t)}, Agents: []string{deadAddress(t)},
		Timeouts: assent.Timeouts{Promote: 50 * time.Millisecond}})
}

// localFixture has one database, and no coordinator or agent.
type localFixture struct {
	*table
	db     connected
	client *assent.Client
}

func forEachLocalDriver(t *testing.T, test func(*testing.T, localFixture)) {
	for _, name := range append([]string{"mysql"}, postgresqlDrivers...) {
		t.Run(name, func(t *testing.T) {
			client, calls := clientWithoutServers(t)
			test(t, localFixture{newTable(t), connect(t, name), client})
			equal(t, calls.take(), "")
		})
	}
}

// keeps also checks that the pool's connection is clean.
func (f localFixture) keeps(rows string) {
	f.t.Helper()
	must(f.t, f.db.exec(assent.WithoutTransaction(ctx), f.insert("z")))
	f.holdsIn(f.db.resource, rows+"z")
	f.exec(f.db.resource, "DELETE FROM "+f.name)
}

// scope runs body after a first statement that inserts the row a.
func (f localFixture) scope(body func(context.Context) error, options ...assent.Option) error {
	return f.client.Scope(ctx, func(ctx context.Context) error {
		must(f.t, f.db.exec(ctx, f.insert("a")))
		return body(ctx)
	}, options...)
}

// pair has both databases, in the order of their use.
type pair struct {
	*table
	first, second connected
	client        *assent.Client
	calls         *tap
}

func forEachOrder(t *testing.T, test func(*testing.T, pair)) {
	orders := [][2]string{{"mysql", "pgx/v5"}}
	for _, name := range postgresqlDrivers {
		orders = append(orders, [2]string{name, "mysql"})
	}
	for _, order := range orders {
		t.Run(order[0]+" then "+order[1], func(t *testing.T) {
			p := pair{table: newTable(t), first: connect(t, order[0]), second: connect(t, order[1])}
			p.client, p.calls = tappedClient(t, assent.Config{})
			test(t, p)
		})
	}
}

// keeps takes the rows of the first and the second database.
func (p pair) keeps(inFirst, inSecond string) {
	p.t.Helper()
	want := map[string]string{p.first.resource: inFirst + "z", p.second.resource: inSecond + "z"}
	must(p.t, p.writeBoth(assent.WithoutTransaction(ctx), "z"))
	p.holds(want[pg], want[my])
	p.exec(pg, "DELETE FROM "+p.name)
	p.exec(my, "DELETE FROM "+p.name)
}

func (p pair) writeBoth(ctx context.Context, row string) error {
	if err := p.first.execInTx(ctx, p.insert(row)); err != nil {
		return err
	}
	return p.second.execInTx(ctx, p.insert(row))
}
