package system

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"os"
	"testing"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assentpgx4"
	"assent.example/assent.git/clients/go/assentsql"
	_ "github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v4/pgxpool"
	_ "github.com/jackc/pgx/v4/stdlib"
	_ "github.com/jackc/pgx/v5/stdlib"
	"github.com/lib/pq"
)

// database gives the handles of all drivers the same methods. Its pool has one connection, so a leak hangs.
type database struct {
	assent.Database
	resource  string
	exec      func(ctx context.Context, tx *assent.Tx, query string, args ...any) error
	row       func(tx *assent.Tx, query string) scanner
	query     func(tx *assent.Tx, query string) (cursor, func(), error)
	savepoint func(tx *assent.Tx, f func() error) error
	outside   func(query string) error // Runs on the pool itself.
}

type scanner interface{ Scan(...any) error }

type cursor interface {
	scanner
	Next() bool
	Err() error
}

type flavor struct {
	name, resource string
	open           func(t *testing.T, address string) database
}

var (
	libPQ   = sqlFlavor("pq", pg, "postgres")
	mariaDB = sqlFlavor("mysql", my, "mysql")
	wrapped = sqlFlavor("wrapped", pg, "wrapped")
	flavors = []flavor{libPQ, mariaDB, wrapped, sqlFlavor("pgx4-stdlib", pg, "pgx/v4"),
		sqlFlavor("pgx5-stdlib", pg, "pgx/v5"), {"pgx4", pg, openPgx4}, {"pgx5", pg, openPgx5}}
)

// wrappedDriver hides lib/pq, as a tracing library does.
type wrappedDriver struct{}

type contextConn interface {
	driver.Conn
	driver.ExecerContext
	driver.QueryerContext
}

type wrappedConn struct{ contextConn }

func (wrappedDriver) Open(name string) (driver.Conn, error) {
	conn, err := pq.Open(name)
	if err != nil {
		return nil, err
	}
	return &wrappedConn{conn.(contextConn)}, nil
}

func init() { sql.Register("wrapped", wrappedDriver{}) }

func postgresqlURL(address string) string {
	return "postgres://" + os.Getenv("GO_TEST_POSTGRESQL_USER") + "@" + address + "/" +
		os.Getenv("GO_TEST_POSTGRESQL_DATABASE") + "?sslmode=disable"
}

func openSQL(t *testing.T, driverName, address string) *sql.DB {
	name := postgresqlURL(address)
	if driverName == "mysql" {
		name = "root@tcp(" + address + ")/" + os.Getenv("GO_TEST_MARIADB_DATABASE")
	}
	pool, err := sql.Open(driverName, name)
	must(t, err)
	t.Cleanup(func() { pool.Close() })
	return pool
}

func sqlFlavor(name, resource, driverName string) flavor {
	return flavor{name, resource, func(t *testing.T, address string) database {
		return sqlDatabase(resource, openSQL(t, driverName, address))
	}}
}

func sqlDatabase(resource string, pool *sql.DB) database {
	pool.SetMaxOpenConns(1)
	db := assentsql.New(resource, pool)
	return database{db, resource,
		func(ctx context.Context, tx *assent.Tx, query string, args ...any) error {
			_, err := db.In(tx).ExecContext(ctx, query, args...)
			return err
		},
		func(tx *assent.Tx, query string) scanner { return db.In(tx).QueryRowContext(ctx, query) },
		func(tx *assent.Tx, query string) (cursor, func(), error) {
			rows, err := db.In(tx).QueryContext(ctx, query)
			return rows, func() { rows.Close() }, err
		},
		func(tx *assent.Tx, f func() error) error { return db.In(tx).Savepoint(ctx, f) },
		func(query string) error {
			_, err := pool.Exec(query)
			return err
		}}
}

func openPgx4(t *testing.T, address string) database {
	pool, err := pgxpool.Connect(ctx, postgresqlURL(address)+"&pool_max_conns=1")
	must(t, err)
	t.Cleanup(pool.Close)
	db := assentpgx4.New(pg, pool)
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

// fixture is a client, a table and one driver's pool.
type fixture struct {
	*table
	flavor flavor
	db     database
	client *assent.Client
}

func forEachDriver(t *testing.T, test func(*testing.T, fixture)) {
	for _, f := range flavors {
		t.Run(f.name, func(t *testing.T) {
			test(t, fixture{newTable(t), f, f.open(t, addresses[f.resource]), newClient(t, assent.Config{})})
		})
	}
}

// run makes one attempt with the pool, after a first statement that inserts the row a.
func (f fixture) run(body func(*assent.Tx) error, options ...assent.Option) error {
	return f.client.Run(ctx, func(tx *assent.Tx) error {
		if err := f.db.exec(ctx, tx, f.insert("a")); err != nil {
			return err
		}
		return body(tx)
	}, append([]assent.Option{once, assent.Using(f.db)}, options...)...)
}

// keeps also checks that the pool's connection is clean.
func (f fixture) keeps(rows string) {
	f.t.Helper()
	must(f.t, f.db.outside(f.insert("z")))
	f.holdsIn(f.db.resource, rows+"z")
	f.exec(f.db.resource, "DELETE FROM "+f.name)
}

// byKind picks the text for the fixture's database.
func (f fixture) byKind(postgresql, mariadb string) string {
	return map[string]string{pg: postgresql, my: mariadb}[f.db.resource]
}
