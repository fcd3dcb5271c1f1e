package stubs

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	assent "assent.example/assent.git/clients/go/assentv1"
)

// cluster returns the addresses that test_go_bank.py provides: the coordinators, and the agents of PostgreSQL and
// MariaDB.
func cluster() (group, [2]string) {
	agents := strings.Split(os.Getenv("ASSENT_AGENTS"), ",")
	return dialGroup(os.Getenv("ASSENT_COORDINATORS")), [2]string{agents[0], agents[1]}
}

// outcomeOf polls until the outcome is known.
func outcomeOf(all group, gtrid string) (outcome assent.Outcome, err error) {
	err = all.ask(func(ctx context.Context, one assent.TransactionServiceClient) (bool, error) {
		reply, err := one.Get(ctx, &assent.GetRequest{Gtrid: gtrid})
		outcome = reply.GetTransaction().GetOutcome()
		return outcome != assent.Outcome_OUTCOME_UNKNOWN, err
	})
	return outcome, err
}

// TestBank moves money with concurrent workers until standard input ends, and prints the outcome of each transfer:
// "COMMITTED ID". It does not use t.Log, which buffers its output until the end.
func TestBank(t *testing.T) {
	all, agents := cluster()
	pg, my := assent.NewBranchServiceClient(dial(agents[0])), assent.NewBranchServiceClient(dial(agents[1]))
	var over atomic.Bool
	var workers sync.WaitGroup
	for worker := int64(1); worker <= 4; worker++ {
		workers.Add(1)
		go func(account int64) {
			defer workers.Done()
			for id := account * 1_000_000; !over.Load(); id++ {
				amount := 1 + id%50
				gtrid, outcome, err := all.transact(
					work{pg, "bank_pg", []*assent.Statement{
						statement("UPDATE purses SET balance = balance - $1 WHERE id = $2", amount, account),
						statement("INSERT INTO moved(id, amount) VALUES ($1, $2)", id, amount)}},
					work{my, "bank_my", []*assent.Statement{
						statement("UPDATE purses SET balance = balance + ? WHERE id = ?", amount, account),
						statement("INSERT INTO moved(id, amount) VALUES (?, ?)", id, amount)}})
				if outcome == assent.Outcome_OUTCOME_UNKNOWN {
					outcome, err = outcomeOf(all, gtrid)
				}
				fmt.Println(strings.TrimPrefix(outcome.String(), "OUTCOME_"), id, err)
			}
		}(worker)
	}
	io.Copy(io.Discard, os.Stdin)
	over.Store(true)
	workers.Wait()
}
