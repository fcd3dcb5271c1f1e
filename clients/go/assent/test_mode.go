package assent

import (
	"context"
	"fmt"
	"strings"
	"sync"

	"assent.example/assent.git/clients/go/internal/branch/own"
	"assent.example/assent.git/clients/go/internal/branch/receipts"
	"assent.example/assent.git/clients/go/internal/values"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// testPrefix starts the ids of the test mode, so that neither mode accepts the headers of the other.
const testPrefix = "test-mode-"

// refuseCalls keeps a client in the test mode from reaching any server.
func refuseCalls() grpc.DialOption {
	return grpc.WithChainUnaryInterceptor(func(context.Context, string, any, any, *grpc.ClientConn, grpc.UnaryInvoker,
		...grpc.CallOption) error {
		return status.Error(codes.FailedPrecondition, "the test mode uses no servers: test this code with `assentctl dev`")
	})
}

// testKeys holds the results of the committed idempotency keys of the test mode.
type testKeys struct{ results sync.Map }

// testResult is the stored result of a join with an idempotency key.
type testResult struct {
	result  []byte
	receipt receipts.Receipt
}

// testTransactions has the running transactions with safeguards of all clients in the test mode, by id. It lets a
// failed join abort a caller in the same process.
var testTransactions sync.Map

const (
	secondTestJoin values.Hazard = "a transaction has called this service twice; outside the test mode, the second " +
		"call would not see the changes of the first"
	failedTestJoin values.Hazard = "a join has failed; outside the test mode, that would abort its caller's " +
		"transaction, even if the caller handles the failure"
)

// runInTestMode commits the work of f at once, whatever the caller does later.
func (j *join) runInTestMode(f func(*Tx) ([]byte, error)) (result []byte, err error) {
	c, o := j.client, j.options
	if !strings.HasPrefix(j.gtrid, testPrefix) {
		return nil, values.Invalid("a client in the test mode can't join the real transaction %s: unset Config.TestMode", j.gtrid)
	}
	key := [2]string{j.gtrid, o.key}
	if stored, finished := c.testKeys.results.Load(key); finished {
		o.issue(stored.(testResult).receipt)
		return stored.(testResult).result, nil
	}
	if c.recentJoins.Note(j.gtrid, "") {
		c.safeguards.Apply(secondTestJoin)
	}
	keyed := o.key != ""
	o.key, o.retryFor = "", 0
	t, err := c.run(j.caller, o, func(tx *Tx) (err error) {
		result, err = f(tx)
		return err
	})
	if err != nil {
		return nil, j.failInTestMode(t, err)
	}
	receipt := receipts.Receipt{Join: j.joinID, Effects: !j.parks() || t.hasEffects()}
	if o.issue(receipt); keyed {
		c.testKeys.results.Store(key, testResult{result, receipt})
	}
	return result, nil
}

// failInTestMode takes the attempt that was rolled back, or nil.
func (j *join) failInTestMode(t *attempt, err error) error {
	if t != nil && t.setback != nil && j.parks() && j.options.callID != "" && t.isReversible(t.setback) && !worthRetrying(err) {
		return j.undone(firstError(t.setback.returned, t.setback.failed))
	}
	if caller, found := testTransactions.Load(j.gtrid); found {
		caller.(*Tx).irreversible.Store(true)
		caller.(*Tx).calls.Fail(fmt.Errorf("assent: a join has failed: %v", err))
	} else if j.client.safeguards.On() {
		j.client.logf("%s", failedTestJoin)
	} else {
		j.client.safeguards.Warn(failedTestJoin)
	}
	return err
}

// beginInTestMode remembers the idempotency key, if the transaction commits.
func (t *attempt) beginInTestMode() error {
	t.testID, t.checksAccounts = testPrefix+own.NewID(), true
	if key, results := t.options.key, &t.client.testKeys.results; key != "" {
		if gtrid, committed := results.Load(key); committed {
			return alreadyCommitted(key, gtrid.(string))
		}
		t.callbacks = append(t.callbacks, func() { results.Store(key, t.testID) })
	}
	err := t.beginLocal()
	if t.client.safeguards.On() {
		testTransactions.Store(t.testID, t.Tx)
		t.cleanups = append(t.cleanups, func() { testTransactions.Delete(t.testID) })
	}
	return err
}
