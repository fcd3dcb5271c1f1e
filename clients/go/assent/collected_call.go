package assent

import (
	"context"
	"sync"

	"assent.example/assent.git/clients/go/internal/branch/outside"
	"assent.example/assent.git/clients/go/internal/branch/receipts"
	"assent.example/assent.git/clients/go/internal/values"
)

// Call is one request to a called service, for a library that can use neither assenthttp.Transport nor the
// interceptors of assentgrpc. With Config.Safeguards the transaction accounts for it as for their calls.
type Call struct {
	// Headers must be sent with the request, and with no other. They are empty outside a transaction.
	Headers map[string]string

	collected *receipts.Call // Nil without safeguards.
	ended     sync.Once
	release   func()
}

// BeginCall promotes the transaction of ctx. name describes the request in errors. End must follow, unless it fails.
// A context without a transaction must be that of WithoutTransaction, or one that the middleware has marked.
func BeginCall(ctx context.Context, name string) (*Call, error) {
	call, tx := &Call{Headers: map[string]string{}, release: func() {}}, FromContext(ctx)
	if tx == nil && outside.AllowsWrites(ctx) {
		return call, nil
	} else if tx == nil {
		return nil, values.Invalid("the context of the call %s has no transaction: pass the context that the scope's "+
			"function receives, or assent.WithoutTransaction(ctx) to commit independently", quote(name))
	}
	var header string
	var err error
	end := func(bool) {}
	if tx.client.safeguards.On() {
		header, call.collected, err = host{tx}.Collect(receipts.Request{Name: quote(name)})
	} else {
		header, end, err = host{tx}.BeginCall(false)
	}
	if err != nil {
		return nil, err
	}
	if call.Headers[HeaderName] = header; call.collected != nil {
		call.Headers[CallHeaderName] = call.collected.ID
	}
	tx.callsByHand.Add(1)
	call.release = func() {
		tx.callsByHand.Add(-1)
		end(false)
	}
	return call, nil
}

// End takes the HTTP status of the complete reply, or 0 if there is none, and its header ReceiptHeaderName. Another
// protocol passes 200 for a success, and 500 for an error. If End returns an error, the transaction can't commit.
// Only the first End counts, so a deferred End(0, "") is safe.
func (c *Call) End(status int, receipt string) (err error) {
	c.ended.Do(func() {
		if c.collected != nil {
			err = c.collected.End(receipts.ReplyOf(status), receipt)
		}
		c.release()
	})
	return err
}

// Acknowledge follows End, and declares that the application has handled the call's failure. It has no effect on a
// success.
func (c *Call) Acknowledge() { c.collected.Acknowledge() }
