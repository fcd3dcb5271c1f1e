// Bench compares one-database transactions in a scope with those of plain database/sql and GORM. The program
// tests/clients/go/benchmark starts its databases.
package main

import (
	"context"
	"database/sql"
	"flag"
	"fmt"
	"log"
	"math/rand/v2"
	"os"
	"regexp"
	"runtime/pprof"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assentsql"
)

const target = 0.9

var (
	workers = flag.Int("workers", 1, "the number of concurrent requests")
	rounds  = flag.Int("rounds", 201, "the number of measurements of each variant")
	period  = flag.Duration("period", 10*time.Millisecond, "the length of one measurement")
	only    = flag.String("only", "", "a regular expression that selects rows, such as 'GORM.*read'")
	profile = flag.String("cpuprofile", "", "the file for a CPU profile")
)

// request works on the row of one worker.
type request func(ctx context.Context, id int) error

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

// cpuTime is that of this process.
func cpuTime() time.Duration {
	var usage syscall.Rusage
	must(0, syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// variant collects requests per second, and the client's CPU microseconds for one request.
type variant struct {
	name       string // The label "variant" in a profile.
	run        request
	rates, cpu []float64
}

// measure gives each request a context that can be cancelled, as an HTTP server does.
func (v *variant) measure() {
	var count atomic.Int64
	var all sync.WaitGroup
	start, cpuBefore := time.Now(), cpuTime()
	for id := range *workers {
		all.Go(func() {
			pprof.SetGoroutineLabels(pprof.WithLabels(context.Background(), pprof.Labels("variant", v.name)))
			for time.Since(start) < *period {
				ctx, cancel := context.WithCancel(context.Background())
				must(0, v.run(ctx, id))
				cancel()
				count.Add(1)
			}
		})
	}
	all.Wait()
	requests := float64(count.Load())
	v.rates = append(v.rates, requests/time.Since(start).Seconds())
	v.cpu = append(v.cpu, float64((cpuTime()-cpuBefore).Microseconds())/requests)
}

// ratioTo compares the rates round by round.
func (v *variant) ratioTo(plain *variant) float64 {
	var ratios []float64
	for i, rate := range v.rates {
		ratios = append(ratios, rate/plain.rates[i])
	}
	return median(ratios)
}

func median(values []float64) float64 { return slices.Sorted(slices.Values(values))[len(values)/2] }

// compare interleaves the variants, so that a change of the machine's speed affects all. bare may be nil.
func compare(name string, plain, scoped, bare request) (met bool) {
	variants := []*variant{{name: "plain", run: plain}, {name: "scope", run: scoped}}
	if bare != nil {
		variants = append(variants, &variant{name: "bare", run: bare})
	}
	for _, v := range variants {
		(&variant{run: v.run}).measure() // This opens the connections.
	}
	for range *rounds {
		for _, i := range rand.Perm(len(variants)) { // No variant always follows the same one.
			variants[i].measure()
		}
	}
	without, with, bareRatio := variants[0], variants[1], ""
	if bare != nil {
		bareRatio = fmt.Sprintf("%.2f", variants[2].ratioTo(without))
	}
	fmt.Printf("| %s | %.0f | %.0f | %.2f | %s | %.0f | %.0f |\n", name, median(without.rates), median(with.rates),
		with.ratioTo(without), bareRatio, median(without.cpu), median(with.cpu))
	return with.ratioTo(without) >= target
}

func (s server) measure(client *assent.Client) (met bool) {
	pool := must(sql.Open(s.driver, os.Getenv(s.variable)))
	pool.SetMaxIdleConns(*workers)
	db := assentsql.OpenDB(s.resource, pool)
	defer db.Close()
	s.checkDurable(pool)
	must(pool.Exec("CREATE TABLE wallets (id int PRIMARY KEY, balance bigint)"))
	defer pool.Exec("DROP TABLE wallets")
	for id := range *workers {
		must(pool.Exec("INSERT INTO wallets VALUES ("+s.parameter+", 0)", id))
	}
	met = true
	for _, f := range frameworks {
		for _, workload := range []string{"read", "write"} {
			name := f.name + " | " + s.name + " | " + workload
			if !must(regexp.MatchString(*only, name)) {
				continue
			}
			plain, bare := f.open(s, pool, workload == "write")
			member, _ := f.open(s, db, workload == "write")
			scoped := func(ctx context.Context, id int) error {
				return client.Scope(ctx, func(ctx context.Context) error { return member(ctx, id) })
			}
			if s != mariaDB {
				bare = nil
			}
			met = compare(name, plain, scoped, bare) && met
		}
	}
	return met
}

func main() {
	flag.Parse()
	client := must(assent.NewClient(assent.Config{}))
	if *profile != "" {
		must(0, pprof.StartCPUProfile(must(os.Create(*profile))))
		defer pprof.StopCPUProfile()
	}
	fmt.Print("| Framework | Database | Work | Plain, per second | Assent, per second | Ratio | Bare XA, ratio " +
		"| Plain, CPU µs | Assent, CPU µs |\n|---|---|---|--:|--:|--:|--:|--:|--:|\n")
	met := postgreSQL.measure(client)
	if met = mariaDB.measure(client) && met; !met {
		fmt.Printf("A ratio is below the target of %v.\n", target)
	}
}
