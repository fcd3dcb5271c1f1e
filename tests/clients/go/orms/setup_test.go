// Package orms tests assentsql.OpenDB with database libraries, on the servers that test_go_module.py starts.
package orms

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"testing"
	"time"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assentsql"
	_ "github.com/go-sql-driver/mysql"
	_ "github.com/jackc/pgx/v5/stdlib"
	"google.golang.org/grpc"
)

const hang = time.Minute // Detects a hang; asserts no latency.

var (
	ctx     = context.Background()
	errBody = errors.New("the body failed")
)

// server is one of the two databases.
type server struct{ resource, driver, variable string }

var (
	pg      = server{"bank_pg", "pgx", "GO_TEST_POSTGRESQL_DSN"}
	my      = server{"bank_my", "mysql", "GO_TEST_MARIADB_DSN"}
	servers = []server{pg, my}
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func equal[T comparable](t *testing.T, got, want T) {
	t.Helper()
	if got != want {
		t.Fatalf("got %v, want %v", got, want)
	}
}

func is(t *testing.T, err, target error) {
	t.Helper()
	if !errors.Is(err, target) {
		t.Fatalf("the error is %v, not %v", err, target)
	}
}

func newClient(t *testing.T, config assent.Config) *assent.Client {
	config.Timeouts = assent.Timeouts{Attempt: hang, Begin: hang, Work: hang, Commit: hang, Rollback: hang, Promote: hang,
		Hold: hang}
	client, err := assent.NewClient(config)
	must(t, err)
	t.Cleanup(client.Close)
	return client
}

// localClient fails the test if it calls a coordinator or an agent.
func localClient(t *testing.T) *assent.Client {
	return newClient(t, assent.Config{DialOptions: []grpc.DialOption{grpc.WithUnaryInterceptor(
		func(_ context.Context, method string, _, _ any, _ *grpc.ClientConn, _ grpc.UnaryInvoker, _ ...grpc.CallOption) error {
			t.Errorf("a local transaction has called %s", method)
			return errBody
		})}})
}

// connects counts the connections that all pools have opened.
var connects atomic.Int64

type countingConnector struct{ driver.Connector }

func (c countingConnector) Connect(ctx context.Context) (driver.Conn, error) {
	connects.Add(1)
	return c.Connector.Connect(ctx)
}

// pool has one connection, so a leak or a statement outside the transaction hangs.
func (s server) pool(t *testing.T) *sql.DB {
	lookup, err := sql.Open(s.driver, os.Getenv(s.variable))
	must(t, err)
	defer lookup.Close()
	connector, err := lookup.Driver().(driver.DriverContext).OpenConnector(os.Getenv(s.variable))
	must(t, err)
	pool := sql.OpenDB(countingConnector{connector})
	pool.SetMaxOpenConns(1)
	t.Cleanup(func() { pool.Close() })
	return pool
}

func (s server) open(t *testing.T) *sql.DB {
	db := assentsql.OpenDB(s.resource, s.pool(t))
	t.Cleanup(func() { db.Close() })
	return db
}

// table has a connection that only the test uses.
type table struct {
	t    *testing.T
	db   *sql.DB
	name string
}

func (s server) table(t *testing.T, name string) table {
	k := table{t, s.pool(t), name}
	k.exec("CREATE TABLE " + name + " (id bigint PRIMARY KEY, amount bigint NOT NULL)")
	t.Cleanup(func() { k.exec("DROP TABLE " + name) })
	return k
}

func (k table) exec(query string) {
	k.t.Helper()
	_, err := k.db.Exec(query)
	must(k.t, err)
}

// take returns the rows as text, and deletes them.
func (k table) take() (text string) {
	k.t.Helper()
	rows, err := k.db.Query("SELECT id, amount FROM " + k.name + " ORDER BY id FOR UPDATE")
	must(k.t, err)
	for rows.Next() {
		var id, amount int
		must(k.t, rows.Scan(&id, &amount))
		text += fmt.Sprintf("%d=%d;", id, amount)
	}
	must(k.t, rows.Err())
	k.exec("DELETE FROM " + k.name)
	return text
}
