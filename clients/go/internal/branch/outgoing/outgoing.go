// Package outgoing decides whether a call of another service carries a transaction (docs/guides/calls.md).
package outgoing

import (
	"context"

	"assent.example/assent.git/clients/go/internal/branch/outside"
	"assent.example/assent.git/clients/go/internal/branch/own"
	"assent.example/assent.git/clients/go/internal/branch/receipts"
	"assent.example/assent.git/clients/go/internal/values"
)

// Sender is a transport or an interceptor.
type Sender struct {
	// Name is that of the type with its options, for messages.
	Name string
	// HasClient means that the options name a client, whose list is Hosts. The sender may then serve any host.
	HasClient bool
	Hosts     values.Hosts
	// Optional allows all calls without a transaction.
	Optional bool
}

// Request describes a call.
type Request struct {
	// Address is called only if there is a list.
	Address func() (values.Address, error)
	// HasHeader means that the application has set the header itself.
	HasHeader bool
	// Stream means that the request can send more work at any time.
	Stream bool
	// CallID is the header Assent-Call, if the application has set it.
	CallID string
	// Describe is called only if the call is collected.
	Describe func() (receipts.Request, error)
}

// Call is a request that may be sent.
type Call struct {
	// Header is empty unless the call is part of a transaction.
	Header string
	// Collected is nil unless the caller must read the call's receipt. End and Abandon then have no effect.
	Collected *receipts.Call

	ctx context.Context
	end func(abandoned bool)
}

// End must follow the reply, or the failure to obtain one. A cancelled call prevents the commit, because there may be
// no caller waiting for its error, as after the return of a nested scope. One that has timed out may be retried.
func (c Call) End(err error) {
	if c.end != nil {
		c.end(err != nil && c.ctx.Err() == context.Canceled)
	}
}

// Abandon replaces End, and prevents the commit.
func (c Call) Abandon() {
	if c.end != nil {
		c.end(true)
	}
}

// HostsFor returns the list that applies to a context, or nil. The list of its transaction takes precedence.
func (s Sender) HostsFor(ctx context.Context) values.Hosts {
	if tx := own.HostOf(ctx); tx != nil {
		return tx.Hosts()
	}
	return s.Hosts
}

// Begin returns an error if the request must not be sent.
func (s Sender) Begin(ctx context.Context, request Request) (call Call, err error) {
	tx := own.HostOf(ctx)
	if tx == nil {
		return Call{}, s.admit(ctx, request)
	}
	if takesPart, err := s.takesPart(tx.Hosts(), request); err != nil {
		tx.Fail(err)
		return Call{}, err
	} else if !takesPart {
		return Call{}, nil
	}
	if account := tx.Account(); account != nil {
		return collect(tx, account, request)
	}
	call.ctx = ctx
	call.Header, call.end, err = tx.BeginCall(request.Stream)
	return call, err
}

func collect(tx own.Host, account *receipts.Account, request Request) (call Call, err error) {
	if account.Awaits(request.CallID) { // The application collects it, with assent.BeginCall.
		return Call{}, nil
	}
	described, err := request.Describe()
	if err != nil {
		tx.Fail(err)
		return Call{}, err
	}
	if call.Header, call.Collected, err = tx.Collect(described); err != nil {
		return Call{}, err
	}
	return call, nil
}

func (s Sender) takesPart(hosts values.Hosts, request Request) (bool, error) {
	if hosts == nil && s.HasClient { // Any guess would either reveal the header or lose the transaction.
		return false, values.Invalid("%s.Client is set, but the transaction's client has no host list: set "+
			"Config.PropagateTo or ASSENT_PROPAGATE_TO", s.Name)
	} else if hosts == nil {
		return true, nil
	}
	address, err := request.Address()
	return hosts.Contain(address), err
}

// admit decides on a request whose context has no transaction, and may have lost it.
func (s Sender) admit(ctx context.Context, request Request) error {
	if !s.Optional && !s.HasClient {
		return values.Invalid("the call's context has no transaction: pass the context of a scope, or set %[1]s.Client "+
			"or %[1]s.Optional", s.Name)
	}
	if s.Optional || s.Hosts == nil || request.HasHeader || outside.AllowsWrites(ctx) {
		return nil
	}
	address, err := request.Address()
	if err != nil || !s.Hosts.Contain(address) {
		return err
	}
	return values.Invalid("%v is a listed host, and the call's context has no transaction: pass the context that the "+
		"scope's function receives, or assent.WithoutTransaction(ctx) to commit independently", address)
}
