package orms

import (
	"context"
	"errors"
	"math/rand/v2"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"assent.example/assent.git/clients/go/assent"
	"github.com/jackc/pgx/v5"
	"gorm.io/gorm"
)

// observation is a program's observable behavior, and the rows that it leaves.
type observation struct{ trace, result, rows string }

// experiment runs the same programs in several arrangements on one server.
type experiment struct {
	tables                 [2]table
	plain, first, second   *gorm.DB // Each has its own pool. The last two are those of OpenDB.
	local, global, service *assent.Client
}

type arrangement func(ctx context.Context, trace *[]string) error

const failedTransaction = "the transaction had failed"

func (e experiment) observe(run arrangement) observation {
	var trace []string
	err := run(context.WithValue(ctx, traceKey{}, &trace), &trace)
	result := kindOf(err)
	// The one difference on one database: after a caught error, Commit returns an abort instead of the driver's error.
	var abort *assent.AbortError
	if errors.Is(err, pgx.ErrTxCommitRollback) || errors.As(err, &abort) && slices.Contains([]string{"23505", "42703", "25P02"}, abort.SQLState()) {
		result = failedTransaction
	}
	return observation{strings.Join(trace, "\n"), result, e.tables[0].take() + " " + e.tables[1].take()}
}

func on(ctx context.Context, left, right *gorm.DB) handles {
	h := handles{left.WithContext(ctx), right.WithContext(ctx)}
	if left == right {
		h[1] = h[0]
	}
	return h
}

func inTransaction(left, right *gorm.DB, steps []step) arrangement {
	return func(ctx context.Context, trace *[]string) error {
		return on(ctx, left, right).transaction(func(h handles) error { return h.run(steps, trace) })
	}
}

func withoutTransaction(db *gorm.DB, steps []step) arrangement {
	return func(ctx context.Context, trace *[]string) error { return on(ctx, db, db).run(steps, trace) }
}

func inScope(client *assent.Client, run arrangement, options ...assent.Option) arrangement {
	return func(ctx context.Context, trace *[]string) error {
		return client.Scope(ctx, func(ctx context.Context) error { return run(ctx, trace) }, options...)
	}
}

// inTwoServices runs the second part in a join.
func (e experiment) inTwoServices(own, called []step) arrangement {
	return inScope(e.global, func(ctx context.Context, trace *[]string) (failed error) {
		if err := inTransaction(e.first, e.first, own)(ctx, trace); err != nil {
			return err
		}
		header, err := assent.FromContext(ctx).Header()
		if err != nil {
			return err
		}
		if err = e.service.Join(assent.WithoutTransaction(ctx), header, func(tx *assent.Tx) error {
			failed = inTransaction(e.second, e.second, called)(tx.Context(), trace)
			return failed
		}); failed != nil {
			return failed
		}
		return err
	})
}

func setting(t *testing.T, name string, fallback int) int {
	if os.Getenv(name) == "" {
		return fallback
	}
	value, err := strconv.Atoi(os.Getenv(name))
	must(t, err)
	return value
}

// TestDifferential checks that generated GORM programs behave alike with and without Assent.
func TestDifferential(t *testing.T) {
	firstSeed, programs := setting(t, "GO_TEST_SEED", 1), setting(t, "GO_TEST_PROGRAMS", 40)
	for _, s := range servers {
		t.Run(s.resource, func(t *testing.T) {
			e := experiment{[2]table{s.table(t, tableNames[0]), s.table(t, tableNames[1])},
				openGORM(t, s, s.pool(t), gorm.Config{}), openGORM(t, s, s.open(t), gorm.Config{}),
				openGORM(t, s, s.open(t), gorm.Config{}), localClient(t), newClient(t, assent.Config{}), newClient(t, assent.Config{})}
			committed := 0
			for seed := firstSeed; seed < firstSeed+programs; seed++ {
				if e.compare(t, seed) {
					committed++
				}
			}
			if t.Logf("%d of %d programs committed rows", committed, programs); programs >= 40 && committed < programs/5 {
				t.Error("too few programs commit")
			}
		})
	}
}

// compare reports whether the program commits any rows.
func (e experiment) compare(t *testing.T, seed int) bool {
	random := rand.New(rand.NewPCG(uint64(seed), 0))
	own, called, separable := generate(random, 0, 0), generate(random, 0, 1), seed%2 == 0
	steps := slices.Concat(own, called)
	if !separable {
		steps = slices.Concat(generate(random, 0, 0, 1), generate(random, 0, 0, 1))
	}
	check := func(name string, got, want observation) {
		if got != want {
			t.Fatalf("seed %d, %s:\n%+v\n\nwithout Assent:\n%+v\n\nthe program: %+v", seed, name, got, want, steps)
		}
	}
	check("no scope", e.observe(withoutTransaction(e.first, steps)), e.observe(withoutTransaction(e.plain, steps)))
	want, one := e.observe(inTransaction(e.plain, e.plain, steps)), inTransaction(e.first, e.first, steps)
	check("one database", e.observe(inScope(e.local, one)), want)
	check("DecideAtCommit", e.observe(inScope(e.local, one, assent.DecideAtCommit())), want)

	split := map[string]arrangement{"two databases": inScope(e.global, inTransaction(e.first, e.second, steps))}
	if separable {
		split["two services"] = e.inTwoServices(own, called)
	}
	for name, run := range split {
		got := e.observe(run)
		// An error fails only its own PostgreSQL transaction, so statements on the other one may still succeed.
		if strings.Contains(want.trace, "25P02") || want.result == failedTransaction {
			if got.rows == " " && got.result != "ok" || got.rows == want.rows && got.result == want.result {
				continue
			}
		}
		check(name, got, want)
	}
	return want.rows != " "
}
