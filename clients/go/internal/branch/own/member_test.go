package own

import (
	"context"
	"database/sql"
	"testing"

	"assent.example/assent.git/clients/go/internal/values"
)

// sealableHost has one branch. Once it is sealed it refuses calls, and it always ignores failures.
type sealableHost struct {
	Host
	branch *Branch
	sealed bool
}

func (h *sealableHost) WithBranch(_ context.Context, _ Source, f func(*Branch) error) error {
	if h.sealed {
		return values.ErrTxDone
	}
	return f(h.branch)
}

func (h *sealableHost) Fail(error)       {}
func (h *sealableHost) Committed() error { return nil }

// A transaction refuses calls before it looks for an open Tx. database/sql can roll one back in between, from
// its own goroutine.
func TestTxThatEndsTooLateStaysOpen(t *testing.T) {
	for name, end := range map[string]func(*Tx) error{"Commit": (*Tx).Commit, "Rollback": (*Tx).Rollback} {
		for _, late := range []bool{false, true} {
			host := &sealableHost{branch: NewBranch(Source{}, Settings{})}
			tx, err := NewTolerantHandle(host, Source{}).Begin(context.Background(), sql.TxOptions{})
			if err != nil {
				t.Fatal(err)
			}
			host.sealed = late
			_ = end(tx)
			if open := host.branch.HasOpenTx(); open != late {
				t.Errorf("%s, late: %v, open: %v", name, late, open)
			}
		}
	}
}
