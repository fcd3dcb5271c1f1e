package main

import (
	"context"
	"database/sql"
	"fmt"
	"net/url"
	"strings"

	"assent.example/assent.git/clients/go/assentsql"
	_ "github.com/go-sql-driver/mysql"
	_ "github.com/jackc/pgx/v5/stdlib"
)

// ledger is one database.
type ledger struct {
	resource, agent string
	driver, dsn     string
	update, insert  string
	factor          int64   // Of a transfer's amount.
	db              *sql.DB // Nil while it is closed.
}

// parseLedger takes RESOURCE=AGENT=URL, and the number of PostgreSQL databases.
func parseLedger(text string, postgresqlCount int) (*ledger, error) {
	parts := strings.SplitN(text, "=", 3)
	address, err := url.Parse(parts[len(parts)-1])
	if len(parts) != 3 || err != nil {
		return nil, fmt.Errorf("%q is not RESOURCE=AGENT=URL", text)
	}
	l := &ledger{resource: parts[0], agent: parts[1]}
	if address.Scheme == "postgresql" {
		l.driver, l.dsn, l.factor = "pgx", parts[2]+"?sslmode=disable", -1
		l.update = "UPDATE accounts SET balance = balance + $1::bigint WHERE id = $2"
		l.insert = "INSERT INTO transfers(id, account, amount) VALUES ($1, $2, $3)"
		return l, nil
	}
	// Without interpolateParams, the driver prepares each statement in another round trip.
	l.dsn = fmt.Sprintf("%s@tcp(%s)%s?interpolateParams=true", address.User.Username(), address.Host, address.Path)
	l.driver, l.factor = "mysql", int64(postgresqlCount)
	l.update = "UPDATE accounts SET balance = balance + ? WHERE id = ?"
	l.insert = "INSERT INTO transfers(id, account, amount) VALUES (?, ?, ?)"
	return l, nil
}

// open fills a pool with one connection for each worker.
func (l *ledger) open(workers int) error {
	pool, err := sql.Open(l.driver, l.dsn)
	if err != nil {
		return err
	}
	pool.SetMaxIdleConns(workers)
	l.db = assentsql.OpenDB(l.resource, pool)
	for range workers {
		conn, err := pool.Conn(context.Background())
		if err != nil {
			return err
		}
		defer conn.Close()
	}
	return nil
}

func (l *ledger) close() {
	if l.db != nil {
		l.db.Close()
		l.db = nil
	}
}

func (l *ledger) write(ctx context.Context, t transfer) error {
	change := l.factor * t.amount()
	if _, err := l.db.ExecContext(ctx, l.update, change, t.account); err != nil {
		return err
	}
	_, err := l.db.ExecContext(ctx, l.insert, t.id, t.account, change)
	return err
}
