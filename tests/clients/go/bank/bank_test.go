// Package bank moves money with the module while test_go_bank.py kills leaders.
package bank

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"math/rand"
	"os"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assentsql"
	_ "github.com/go-sql-driver/mysql"
	_ "github.com/lib/pq"
)

type execer func(ctx context.Context, tx *assent.Tx, query string, args ...any) error

func throughAgent(resource string) execer {
	return func(ctx context.Context, tx *assent.Tx, query string, args ...any) error {
		_, err := tx.Exec(ctx, resource, query, args...)
		return err
	}
}

func onConnection(db *assentsql.DB) execer {
	return func(ctx context.Context, tx *assent.Tx, query string, args ...any) error {
		_, err := db.In(tx).ExecContext(ctx, query, args...)
		return err
	}
}

func open(t *testing.T, resource, driverName, variable string) *assentsql.DB {
	pool, err := sql.Open(driverName, os.Getenv(variable))
	if err != nil || os.Getenv(variable) == "" {
		t.Fatal("this test needs servers: run ./tests/run clients", err)
	}
	pool.SetMaxIdleConns(8)
	return assentsql.New(resource, pool)
}

// Until standard input ends, it prints the outcome of each transfer: "COMMITTED ID". Every fourth one has a
// context that may end at any step.
func TestBankOfTheModule(t *testing.T) {
	pg, my := open(t, "bank_pg", "postgres", "GO_TEST_POSTGRESQL_DSN"), open(t, "bank_my", "mysql", "GO_TEST_MARIADB_DSN")
	client, err := assent.NewClient(assent.Config{})
	if err != nil {
		t.Fatal(err)
	}
	defer client.Close()
	var over atomic.Bool
	var workers sync.WaitGroup
	for account := 11; account <= 16; account++ {
		workers.Go(func() {
			debit, credit, options := onConnection(pg), onConnection(my), []assent.Option{assent.Using(pg, my)}
			if account%3 == 0 {
				debit, credit, options = throughAgent("bank_pg"), throughAgent("bank_my"), nil
			}
			if account == 15 {
				options = append(options, assent.ThreePhase())
			}
			for n := 0; !over.Load(); n++ {
				id, amount, timeout := fmt.Sprint("module-", account, "-", n), 1+n%50, time.Hour
				if n%4 == 3 {
					timeout = time.Duration(rand.Int63n(int64(20 * time.Millisecond)))
				}
				ctx, cancel := context.WithTimeout(context.Background(), timeout)
				err := client.Run(ctx, func(tx *assent.Tx) error { // The client must remember the errors.
					debit(ctx, tx, "UPDATE purses SET balance = balance - $1 WHERE id = $2", amount, account)
					credit(ctx, tx, "UPDATE purses SET balance = balance + ? WHERE id = ?", amount, account)
					debit(ctx, tx, "INSERT INTO moved (id, amount) VALUES ($1, $2)", id, amount)
					credit(ctx, tx, "INSERT INTO moved (id, amount) VALUES (?, ?)", id, amount)
					return nil
				}, options...)
				cancel()
				fmt.Println(outcome(t, client, err), id)
			}
		})
	}
	io.Copy(io.Discard, os.Stdin)
	over.Store(true)
	workers.Wait()
}

func outcome(t *testing.T, client *assent.Client, err error) assent.Outcome {
	var unknown *assent.OutcomeUnknownError
	switch {
	case err == nil:
		return assent.Committed
	case errors.Is(err, assent.ErrAborted):
		return assent.Aborted
	case errors.As(err, &unknown):
		ctx, cancel := context.WithTimeout(context.Background(), 2*time.Minute)
		defer cancel()
		var status assent.Status
		if status, err = client.Resolve(ctx, unknown.GTRID); err == nil {
			return status.Outcome
		}
	}
	t.Error(err)
	return assent.Unknown
}
