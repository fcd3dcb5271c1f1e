package orms

import (
	"context"
	"errors"
	"io"
	"log"
	"math/rand/v2"
	"slices"
	"testing"

	"assent.example/assent.git/clients/go/assent"
	"gorm.io/gorm"
)

// nested copies a program, and lets scope choose the kind of each block. Only the errors of blocks stay handled,
// because a failed PostgreSQL transaction reports its state to a scope later than to a savepoint.
func nested(steps []step, scope func() *assent.Client) []step {
	steps = slices.Clone(steps)
	for i, s := range steps {
		steps[i].Caught, steps[i].Scope, steps[i].Children = s.Caught && s.Children != nil, scope(), nested(s.Children, scope)
	}
	return steps
}

// TestDifferentialNesting checks that, with safeguards, scopes and GORM's transactions nest in each other as GORM's
// transactions do without Assent.
func TestDifferentialNesting(t *testing.T) {
	t.Setenv("ASSENT_SAFEGUARDS", "1")
	firstSeed, programs := setting(t, "GO_TEST_SEED", 1), setting(t, "GO_TEST_PROGRAMS", 12)
	live, mock := newClient(t, assent.Config{}), newClient(t, assent.Config{TestMode: true, Logger: log.New(io.Discard, "", 0)})
	for _, s := range servers {
		t.Run(s.resource, func(t *testing.T) {
			e, config := experiment{tables: [2]table{s.table(t, tableNames[0]), s.table(t, tableNames[1])}}, gorm.Config{SkipDefaultTransaction: true}
			plain, db := openGORM(t, s, s.pool(t), config), openGORM(t, s, s.open(t), config)
			committed := 0
			for seed := firstSeed; seed < firstSeed+programs; seed++ {
				random, client := rand.New(rand.NewPCG(uint64(seed), 1)), []*assent.Client{live, live, mock}[seed%3]
				var steps []step
				for range 3 {
					steps = append(steps, step{Verb: "block", Caught: true, Children: generate(random, 0, 0, 1)})
				}
				check := func(name string, run arrangement, want observation) {
					if got := e.observe(inScope(client, run)); got != want {
						t.Errorf("seed %d, %s:\n%+v\n\nwithout Assent:\n%+v\n\nthe program: %+v", seed, name, got, want, steps)
					}
				}
				transactions := nested(steps, func() *assent.Client { return nil })
				want := e.observe(inTransaction(plain, plain, transactions))
				check("transactions in a scope", withoutTransaction(db, transactions), want)
				if want.rows != " " {
					committed++
				}
				mixed := nested(steps, func() *assent.Client { return []*assent.Client{client, nil}[random.IntN(2)] })
				check("scopes and transactions", withoutTransaction(db, mixed), want)
				check("scopes in a transaction", inTransaction(db, db, nested(steps, func() *assent.Client { return client })), want)
				check("promoted", func(ctx context.Context, trace *[]string) error {
					return errors.Join(assent.FromContext(ctx).Promote(ctx), withoutTransaction(db, mixed)(ctx, trace))
				}, want)
			}
			if t.Logf("%d of %d programs committed rows", committed, programs); programs >= 12 && committed < programs/5 {
				t.Error("too few programs commit")
			}
		})
	}
}
