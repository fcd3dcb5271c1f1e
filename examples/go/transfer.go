// Transfers money from PostgreSQL to MariaDB or MySQL in one scope, with database/sql. An ORM works in the same
// way. Both databases have accounts(id BIGINT PRIMARY KEY, balance BIGINT).
//
//	export ASSENT_COORDINATORS=127.0.0.1:7400
//	export PG_DSN=postgresql://postgres@127.0.0.1/bank MY_DSN='root@tcp(127.0.0.1)/bank'
//	transfer -from 1 -to 2 -amount 50
//
// Exit codes: 0 committed, 1 failed, 2 usage, 3 outcome unknown. docs/guides/go.md shows how to install the module.
package main

import (
	"context"
	"database/sql"
	"errors"
	"flag"
	"fmt"
	"os"
	"time"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assentsql"
	_ "github.com/go-sql-driver/mysql"
	_ "github.com/jackc/pgx/v5/stdlib"
)

// open returns a database whose statements take part in the scope of their context.
func open(resource, driver, dsn string) (*sql.DB, error) {
	pool, err := sql.Open(driver, dsn)
	if err != nil {
		return nil, err
	}
	return assentsql.OpenDB(resource, pool), nil
}

func updateOneRow(ctx context.Context, db *sql.DB, query string, args ...any) error {
	result, err := db.ExecContext(ctx, query, args...)
	if err != nil {
		return err
	}
	rows, err := result.RowsAffected()
	if err == nil && rows != 1 {
		return fmt.Errorf("%q changed %d rows, not 1", query, rows)
	}
	return err
}

func transfer(ctx context.Context, from, to, amount int64) error {
	client, err := assent.NewClient(assent.Config{Safeguards: true})
	if err != nil {
		return err
	}
	defer client.Close()
	pg, err := open("bank_pg", "pgx", os.Getenv("PG_DSN"))
	if err != nil {
		return err
	}
	defer pg.Close()
	my, err := open("bank_my", "mysql", os.Getenv("MY_DSN"))
	if err != nil {
		return err
	}
	defer my.Close()
	return client.Scope(ctx, func(ctx context.Context) error {
		// So far this is an ordinary PostgreSQL transaction, which needs no coordinator.
		const debit = "UPDATE accounts SET balance = balance - $1 WHERE id = $2 AND balance >= $1"
		if err := updateOneRow(ctx, pg, debit, amount, from); err != nil {
			return err
		}
		// The second database promotes it to a global one.
		return updateOneRow(ctx, my, "UPDATE accounts SET balance = balance + ? WHERE id = ?", amount, to)
	}, assent.Label("transfer"), assent.RetryFor(30*time.Second))
}

func main() {
	from, to := flag.Int64("from", 1, "the account in PostgreSQL"), flag.Int64("to", 2, "the account in MariaDB or MySQL")
	amount := flag.Int64("amount", 50, "a positive amount")
	if flag.Parse(); flag.NArg() > 0 || *amount <= 0 {
		flag.Usage()
		os.Exit(2)
	}
	if err := transfer(context.Background(), *from, *to, *amount); err != nil {
		fmt.Fprintln(os.Stderr, err)
		if errors.Is(err, assent.ErrOutcomeUnknown) {
			os.Exit(3)
		}
		os.Exit(1)
	}
	fmt.Println("COMMITTED")
}
