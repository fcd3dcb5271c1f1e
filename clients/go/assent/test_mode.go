package assent

import (
	"context"
	"strings"
	"sync"

	"assent.example/assent.git/clients/go/internal/branch/own"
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

// joinInTestMode commits the work of f at once, whatever the caller does later.
func (c *Client) joinInTestMode(ctx context.Context, gtrid string, o *options, f func(*Tx) ([]byte, error)) (
	result []byte, err error) {
	if !strings.HasPrefix(gtrid, testPrefix) {
		return nil, values.Invalid("a client in the test mode can't join the real transaction %s: unset Config.TestMode", gtrid)
	}
	key := [2]string{gtrid, o.key}
	if stored, finished := c.testKeys.results.Load(key); finished {
		return stored.([]byte), nil
	}
	keyed := o.key != ""
	o.key, o.retryFor = "", 0
	if _, err = c.run(ctx, o, func(tx *Tx) (err error) {
		result, err = f(tx)
		return err
	}); err != nil {
		return nil, err
	}
	if keyed {
		c.testKeys.results.Store(key, result)
	}
	return result, nil
}

// beginInTestMode remembers the idempotency key, if the transaction commits.
func (t *attempt) beginInTestMode() error {
	t.testID = testPrefix + own.NewID()
	if key, results := t.options.key, &t.client.testKeys.results; key != "" {
		if gtrid, committed := results.Load(key); committed {
			return alreadyCommitted(key, gtrid.(string))
		}
		t.callbacks = append(t.callbacks, func() { results.Store(key, t.testID) })
	}
	return t.beginLocal()
}
