package assentsql

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"reflect"
	"strings"
	"sync"

	"assent.example/assent.git/clients/go/internal/branch/own"
	"assent.example/assent.git/clients/go/internal/branch/sqltext"
	"assent.example/assent.git/clients/go/internal/values"
)

// idleConnsMax is high, because an idle conn holds no connection of the pool.
const idleConnsMax = 1024

// OpenDB returns a database that takes its connections from the pool. A statement or a sql.Tx whose context
// carries an Assent transaction becomes part of that transaction. All others run on the pool; with
// Config.Safeguards, a write or a sql.Tx then needs the context of assent.WithoutTransaction.
//
// Give the result to the application and its ORM. Set the limits and lifetimes of connections on the pool, not
// on the result. Closing the result closes the pool.
func OpenDB(resource string, pool *sql.DB) *sql.DB { return OpenReplica(resource, pool, pool) }

// OpenReplica is OpenDB for a read replica. In an Assent transaction it uses that transaction's connection of
// primary, so that it sees the transaction's changes. Closing the result closes only replica.
func OpenReplica(resource string, primary, replica *sql.DB) *sql.DB {
	c := &connector{source: New(resource, primary).source, pool: replica, statements: map[string]*poolStmt{}}
	c.db = sql.OpenDB(c)
	c.db.SetMaxIdleConns(idleConnsMax)
	return c.db
}

// connector is the driver.Connector of OpenDB.
type connector struct {
	source own.Source // For work in an Assent transaction.
	pool   *sql.DB    // For other work.
	db     *sql.DB

	mu         sync.Mutex
	statements map[string]*poolStmt
}

// poolStmt is shared by the statements of all conns that have one text.
type poolStmt struct {
	users  int // Guarded by connector.mu.
	mu     sync.Mutex
	native *sql.Stmt
}

func (c *connector) Connect(context.Context) (driver.Conn, error) {
	if c.pool == nil {
		return nil, values.Invalid("%s: the pool is nil", c.source.Resource)
	}
	return &conn{connector: c, dialects: dialectsOf(c.Driver())}, nil
}

func (c *connector) Driver() driver.Driver { return c.pool.Driver() }

// dialectsOf returns both dialects for a wrapper or an unknown driver.
func dialectsOf(d driver.Driver) []sqltext.Dialect {
	var path string
	if value := reflect.Indirect(reflect.ValueOf(d)); value.IsValid() {
		path = value.Type().PkgPath()
	}
	switch {
	case path == "github.com/lib/pq", strings.HasPrefix(path, "github.com/jackc/pgx/"):
		return []sqltext.Dialect{sqltext.PostgreSQL}
	case path == "github.com/go-sql-driver/mysql":
		return []sqltext.Dialect{sqltext.MySQL}
	}
	return []sqltext.Dialect{sqltext.PostgreSQL, sqltext.MySQL}
}

func (c *connector) Close() error {
	if c.pool == nil {
		return nil
	}
	return c.pool.Close()
}

// checkUnlimited prevents a deadlock. Each statement of a transaction needs a conn, and all of those could be
// waiting for the transaction's connection or locks.
func (c *connector) checkUnlimited() error {
	if limit := c.db.Stats().MaxOpenConnections; limit > 0 {
		return values.Invalid("%s: SetMaxOpenConns(%d) was called on the result of OpenDB: call it on the pool that "+
			"was passed to OpenDB", c.source.Resource, limit)
	}
	return nil
}

// share must be followed by unshare.
func (c *connector) share(query string) *poolStmt {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.statements[query] == nil {
		c.statements[query] = &poolStmt{}
	}
	c.statements[query].users++
	return c.statements[query]
}

func (c *connector) unshare(query string) error {
	c.mu.Lock()
	shared := c.statements[query]
	shared.users--
	unused := shared.users == 0
	if unused {
		delete(c.statements, query)
	}
	c.mu.Unlock()
	if unused && shared.native != nil {
		return shared.native.Close()
	}
	return nil
}

// get prepares the statement at its first use.
func (s *poolStmt) get(ctx context.Context, pool *sql.DB, query string) (*sql.Stmt, error) {
	s.mu.Lock()
	native := s.native
	s.mu.Unlock()
	if native != nil {
		return native, nil
	}
	native, err := pool.PrepareContext(ctx, query) // It may wait for a connection, so the lock is not held.
	if err != nil {
		return nil, err
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.native == nil {
		s.native = native
	} else {
		native.Close()
	}
	return s.native, nil
}
