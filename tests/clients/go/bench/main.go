// Bench compares one-database work through assentsql.OpenDB with plain database/sql. The program `benchmark` in
// the parent directory starts its databases.
package main

import (
	"context"
	"database/sql"
	"flag"
	"fmt"
	"log"
	"os"
	"sort"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assentsql"
	_ "github.com/go-sql-driver/mysql"
	_ "github.com/jackc/pgx/v5/stdlib"
	_ "github.com/lib/pq"
)

const target = 0.9

var (
	workers = flag.Int("workers", 4, "the number of concurrent requests")
	rounds  = flag.Int("rounds", 15, "the number of measurements of each side")
	period  = flag.Duration("period", 200*time.Millisecond, "the length of one measurement")
)

// request works on the row of one worker.
type request func(ctx context.Context, id int) error

type querier interface {
	ExecContext(ctx context.Context, query string, args ...any) (sql.Result, error)
	QueryRowContext(ctx context.Context, query string, args ...any) *sql.Row
}

type statement func(ctx context.Context, q querier, id int) error

func check(err error) {
	if err != nil {
		log.Fatal(err)
	}
}

func inTx(db *sql.DB, run statement) request {
	return func(ctx context.Context, id int) error {
		tx, err := db.BeginTx(ctx, nil)
		if err != nil {
			return err
		}
		defer tx.Rollback()
		if err := run(ctx, tx, id); err != nil {
			return err
		}
		return tx.Commit()
	}
}

func direct(db *sql.DB, run statement) request {
	return func(ctx context.Context, id int) error { return run(ctx, db, id) }
}

func inScope(client *assent.Client, run request) request {
	return func(ctx context.Context, id int) error {
		return client.Scope(ctx, func(ctx context.Context) error { return run(ctx, id) })
	}
}

// cpuTime is that of this process.
func cpuTime() time.Duration {
	var usage syscall.Rusage
	check(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// rate returns requests per second, and the client's CPU microseconds for one. Each has a context that can be cancelled, as in an HTTP server.
func rate(run request) (perSecond, cpu float64) {
	var count atomic.Int64
	var all sync.WaitGroup
	start, cpuBefore := time.Now(), cpuTime()
	for id := 0; id < *workers; id++ {
		all.Add(1)
		go func(id int) {
			defer all.Done()
			for time.Since(start) < *period {
				ctx, cancel := context.WithCancel(context.Background())
				check(run(ctx, id))
				cancel()
				count.Add(1)
			}
		}(id)
	}
	all.Wait()
	requests := float64(count.Load())
	return requests / time.Since(start).Seconds(), float64((cpuTime() - cpuBefore).Microseconds()) / requests
}

func median(values []float64) float64 {
	sort.Float64s(values)
	return values[len(values)/2]
}

// compare alternates the two sides, so that a change of the machine's speed affects both.
func compare(name string, plain, with request) (met bool) {
	rate(plain) // These open the connections.
	rate(with)
	var plainRates, rates, ratios, plainCPU, cpu []float64
	for i := 0; i < *rounds; i++ {
		a, aCPU := rate(plain)
		b, bCPU := rate(with)
		plainCPU, cpu = append(plainCPU, aCPU), append(cpu, bCPU)
		plainRates, rates, ratios = append(plainRates, a), append(rates, b), append(ratios, b/a)
	}
	fmt.Printf("| %s | %.0f | %.0f | %.2f | %.0f | %.0f |\n", name, median(plainRates), median(rates), median(ratios),
		median(plainCPU), median(cpu))
	return median(ratios) >= target
}

func measure(client *assent.Client, driver, resource, variable, parameter string) (met bool) {
	pool, err := sql.Open(driver, os.Getenv(variable))
	check(err)
	pool.SetMaxIdleConns(*workers)
	db := assentsql.OpenDB(resource, pool)
	defer db.Close()
	exec := func(query string, args ...any) {
		_, err := pool.Exec(query, args...)
		check(err)
	}
	exec("CREATE TABLE go_bench (id int PRIMARY KEY, balance bigint)")
	defer exec("DROP TABLE go_bench")
	for id := 0; id < *workers; id++ {
		exec("INSERT INTO go_bench VALUES ("+parameter+", 0)", id)
	}
	query, update := "SELECT balance FROM go_bench WHERE id = "+parameter, "UPDATE go_bench SET balance = balance + 1 WHERE id = "+parameter
	read := func(ctx context.Context, q querier, id int) error {
		return q.QueryRowContext(ctx, query, id).Scan(new(int64))
	}
	write := func(ctx context.Context, q querier, id int) error {
		_, err := q.ExecContext(ctx, update, id)
		return err
	}
	met = true
	for i, run := range []statement{read, write} {
		name := driver + " | " + []string{"read", "write"}[i] + " | "
		met = compare(name+"sql.Tx in a scope", inTx(pool, run), inScope(client, inTx(db, run))) && met
		met = compare(name+"scope instead of sql.Tx", inTx(pool, run), inScope(client, direct(db, run))) && met
		met = compare(name+"sql.Tx, no scope", inTx(pool, run), inTx(db, run)) && met
		met = compare(name+"no transaction", direct(pool, run), direct(db, run)) && met
	}
	return met
}

func main() {
	flag.Parse()
	client, err := assent.NewClient(assent.Config{})
	check(err)
	fmt.Print("| Driver | Work | Form | Plain, per second | Assent, per second | Ratio | Plain, CPU µs | Assent, CPU µs |\n" +
		"|---|---|---|--:|--:|--:|--:|--:|\n")
	met := measure(client, "pgx/v5", "bank_pg", "GO_TEST_POSTGRESQL_DSN", "$1")
	met = measure(client, "postgres", "bank_pg", "GO_TEST_POSTGRESQL_DSN", "$1") && met
	if met = measure(client, "mysql", "bank_my", "GO_TEST_MARIADB_DSN", "?") && met; !met {
		log.Fatalf("a ratio is below %v", target)
	}
}
