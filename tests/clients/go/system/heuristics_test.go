package system

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"os"
	"os/exec"
	"testing"

	"assent.example/assent.git/clients/go/assent"
)

// interference is a transaction whose PostgreSQL branch an operator ends just before the client commits it.
type interference struct {
	*table
	client              *assent.Client
	calls               *tap
	tx                  *assent.Tx
	attempts, callbacks int
}

func newInterference(t *testing.T) *interference {
	t.Parallel() // The agent waits for finish_grace, and a heuristic outcome would block the snapshot tests.
	i := &interference{table: newTable(t)}
	i.client, i.calls = tappedClient(t, assent.Config{Logger: log.New(io.Discard, "", 0)})
	return i
}

func (i *interference) run(ctx context.Context, verb string) error {
	address, p := tapDatabase(i.t, pg)
	pgDB, myDB := libPQ.open(i.t, address), mariaDB.open(i.t, addresses[my])
	return i.client.Run(ctx, func(tx *assent.Tx) error {
		i.tx = tx
		i.attempts++
		p.hook(map[string]func() bool{"commit": func() bool {
			i.endByHand(tx.GTRID(), verb)
			return true
		}}, nil)
		must(i.t, tx.OnCommit(func() { i.callbacks++ }))
		must(i.t, pgDB.exec(ctx, tx, i.insert("a")))
		return myDB.exec(ctx, tx, i.insert("a"))
	}, assent.Using(pgDB, myDB))
}

// endByHand commits or rolls back the transaction's PostgreSQL branch. Any goroutine may call it.
func (k *table) endByHand(gtrid, verb string) {
	var gid string
	operator := k.observers[pg]
	err := operator.QueryRow("SELECT gid FROM pg_prepared_xacts WHERE strpos(gid, $1) > 0", gtrid).Scan(&gid)
	if err == nil {
		_, err = operator.Exec(verb + " PREPARED '" + gid + "'")
	}
	if err != nil {
		k.t.Error(err)
	}
}

func forgetOutcome(t *testing.T, gtrid string) {
	waitUntil(t, "the logged outcome is forgotten", func() bool {
		return exec.Command(os.Getenv("ASSENT_BIN")+"/assentctl", "--endpoint", os.Getenv("ASSENT_COORDINATORS"),
			"forget", gtrid).Run() == nil
	})
}

func TestBranchRolledBackManually(t *testing.T) {
	i := newInterference(t)
	err := i.run(ctx, "ROLLBACK")
	is(t, err, assent.ErrAtomicityViolated)
	forgetOutcome(t, i.tx.GTRID())
	says(t, err, i.tx.GTRID())
	equal(t, errors.Is(err, assent.ErrAborted), false)
	status := i.tx.Status()
	equal(t, fmt.Sprint(status.Outcome, status.Heuristic, status.Applied, i.attempts, i.callbacks), "COMMITTED true false 1 0")
	i.holds("", "a")
}

func TestBranchCommittedManually(t *testing.T) {
	i := newInterference(t)
	must(t, i.run(ctx, "COMMIT"))
	status := i.tx.Status()
	equal(t, fmt.Sprint(status.Outcome, status.Heuristic, status.Applied, i.attempts, i.callbacks), "COMMITTED false true 1 1")
	i.holds("a", "a")
}

func TestMissingBranchWithoutAVerdict(t *testing.T) {
	i := newInterference(t)
	cancellable, cancel := context.WithCancel(ctx)
	defer cancel()
	i.calls.hook(map[string]func() bool{"Get": func() bool {
		cancel()
		return false
	}}, nil)
	err := i.run(cancellable, "COMMIT")
	equal(t, unknown(t, err).GTRID, i.tx.GTRID())
	is(t, err, context.Canceled)
	equal(t, fmt.Sprint(i.attempts, i.callbacks), "1 0")
	i.holds("a", "a")
}
