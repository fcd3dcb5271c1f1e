package assent

import (
	"context"
	"time"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/values"
	"assent.example/assent.git/clients/go/internal/values/timing"
)

// Run calls f in a new transaction, and commits it if f returns nil. After a transient error, such as a
// deadlock, it calls f again in another transaction; f must therefore have no effects outside of it.
//
// Run returns nil only if the transaction has committed. After ErrAborted no database keeps any change, and
// the error wraps the one that f returned. After ErrOutcomeUnknown the transaction may have committed.
// After ErrAtomicityViolated only some databases may have kept their changes.
//
// If ctx ends before the commit has started, running statements are interrupted and the transaction is
// rolled back. If it ends later, Run returns ErrOutcomeUnknown, and the commit continues in the background.
func (c *Client) Run(ctx context.Context, f func(*Tx) error, options ...Option) error {
	o, err := c.collect(ctx, "Run", forRun, options)
	if err != nil {
		return err
	}
	_, err = c.run(ctx, o, f)
	return err
}

// run also returns the last attempt, if there was one.
func (c *Client) run(ctx context.Context, o *options, f func(*Tx) error) (t *attempt, err error) {
	if err := c.admit(ctx); err != nil {
		return nil, err
	}
	defer c.leave()
	err = retry(ctx, o.retryFor, func() (bool, error) {
		t = &attempt{Tx: c.newTx(ctx, o)}
		err := t.run(f)
		return err != nil && worthRetrying(err) && t.canReconnect(), err
	})
	return t, err
}

// Snapshot calls f in a read-only transaction that sees each other transaction in all of the resources or
// in none. It reads through the agents, is not retried, and returns the error of f unchanged.
func (c *Client) Snapshot(ctx context.Context, resources []string, f func(*Tx) error, options ...Option) error {
	o, err := c.collect(ctx, "Snapshot", forSnapshot, options)
	if err != nil {
		return err
	}
	if len(resources) == 0 || len(resources) > branchesMax {
		return values.Invalid("a snapshot has %d resources: name 1 to %d", len(resources), branchesMax)
	}
	if err := checkResources(resources...); err != nil {
		return err
	}
	if err := c.admit(ctx); err != nil {
		return err
	}
	defer c.leave()
	o.resources, o.isolation = resources, pb.TransactionIsolation_TRANSACTION_ISOLATION_SNAPSHOT
	c.reports.SendAll(ctx) // The commit barrier waits for unreported branches.
	var read bool
	var returned error
	t := &attempt{Tx: c.newTx(ctx, o)}
	err = t.run(func(tx *Tx) error {
		read, returned = true, f(tx)
		return returned
	})
	if read { // The end only frees the sessions: the data read is valid regardless of the outcome.
		return returned
	}
	return err
}

// retry returns the error of the last attempt.
func retry(ctx context.Context, period time.Duration, attempt func() (again bool, err error)) error {
	giveUpAt, pauses := time.Now().Add(period), timing.Backoff{Max: time.Second}
	for {
		again, err := attempt()
		if !again {
			return err
		}
		pause := pauses.Next(0)
		if pause >= time.Until(giveUpAt) {
			return err
		}
		if ctx.Err() != nil || !timing.Sleep(ctx, pause) {
			return withContextError(err, ctx.Err())
		}
	}
}

// worthRetrying looks only at the outermost error: those inside may belong to other transactions.
func worthRetrying(err error) bool {
	switch e := err.(type) {
	case *AbortError:
		return e.Retryable || e.Cause == CauseKeyConflict // The next Begin names the transaction with the key.
	case *Error:
		return e.Kind == ErrKeyInUse
	}
	return false
}

func withContextError(err, ended error) error {
	switch e := err.(type) {
	case *AbortError:
		e.first = ended
	case *Error:
		e.Err = ended
	}
	return err
}
