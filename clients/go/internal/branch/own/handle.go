// Package own runs branches on the application's own connections. It implements the application's rules
// in docs/internals/protocols.md, section 5, for any driver.
package own

import (
	"context"

	"assent.example/assent.git/clients/go/internal/branch/receipts"
	"assent.example/assent.git/clients/go/internal/drivers"
	"assent.example/assent.git/clients/go/internal/values"
)

// Source is a pool, or a single connection, for one resource.
type Source struct {
	Resource string
	// Origin is the pool or connection. Sources with equal Resource and Origin share a branch.
	Origin any
	// Pooled is false if the application keeps the connection, and could use it directly.
	Pooled  bool
	Acquire func(context.Context) (drivers.Conn, error)
	// Watch is called before Acquire. Its result reports whether a request may be waiting for a connection.
	Watch func() (starved func() bool)
	// InTestTransaction means that the connection is in a transaction of a test, so the branch is a savepoint.
	InTestTransaction bool
}

// Host is a transaction, as the driver adapters see it.
type Host interface {
	// Enter starts a call on the source's branch, and begins that if necessary. See Branch.Request for request.
	Enter(ctx, request context.Context, source Source, texts []string) (*Call, error)
	// WithBranch calls f with the turn of the source's branch, which it does not begin. An error prevents the commit.
	WithBranch(ctx context.Context, source Source, f func(*Branch) error) error
	// Committed is called after the Commit of a sql.Tx. If that ends the transaction, it returns the result.
	Committed() error
	// Fail prevents the commit.
	Fail(err error)
	// TestMode is that of the client's configuration.
	TestMode() bool
	// Scope is the nested scope of the context that carries the Host.
	Scope() *Scope
	// Hosts is the list of the transaction's client.
	Hosts() values.Hosts
	// BeginCall is Tx.Header for a call that starts now, and sends one request unless it is lasting. Unless it
	// fails, call end once, after the reply. An abandoned call prevents the commit.
	BeginCall(lasting bool) (header string, end func(abandoned bool), err error)
	// Account is nil unless calls of listed hosts are collected.
	Account() *receipts.Account
	// Collect replaces BeginCall for such a call.
	Collect(receipts.Request) (header string, call *receipts.Call, err error)
	// TraceParent is the trace context for messages, or "".
	TraceParent() string
	// Note adds a message that the test mode records at the commit, unless it is undone.
	Note(*NotedMessage)
}

// HostKey is the context key of a Host, or of the mark that replaces it in package outside.
type HostKey struct{}

// Handle is the common part of the adapters' handles.
type Handle struct {
	host     Host
	source   Source
	tolerant bool
	tx       *Tx // The Tx that owns the statements, or nil.
}

// NewHandle takes the context of a transaction.
func NewHandle(txContext context.Context, source Source) Handle {
	return Handle{host: HostOf(txContext), source: source}
}

// NewTolerantHandle returns a handle on which a failed statement has only the effect that it has in the database.
func NewTolerantHandle(host Host, source Source) Handle {
	return Handle{host: host, source: source, tolerant: true}
}

// Tolerant reports whether the handle is from NewTolerantHandle.
func (h Handle) Tolerant() bool { return h.tolerant }

// HostOf returns nil if the context carries no transaction.
func HostOf(ctx context.Context) Host {
	host, _ := ctx.Value(HostKey{}).(Host)
	return host
}

// Fail prevents the commit unless err is nil, and returns err.
func (h Handle) Fail(err error) error {
	if h.host != nil && err != nil {
		h.host.Fail(err)
	}
	return err
}

// Enter starts a call that sends these SQL texts. The caller must end it.
func (h Handle) Enter(ctx context.Context, texts ...string) (*Call, error) {
	call, err := h.admit(ctx, ctx, texts)
	if err != nil {
		return nil, err
	}
	b, by := call.branch, h.author(ctx, call.branch.settings.Nesting)
	scopes, err := b.settings.Nesting.record(by, b, h)
	if err == nil && h.tx != nil {
		err = b.admitInTx(h.tx, texts)
	}
	if err == nil && b.settings.InJoin {
		err = b.inspectInJoin(h.tx, texts)
	}
	if err == nil {
		err = b.checkSavepoints(h, call.commands)
	}
	if err != nil {
		return nil, call.op.End(err)
	}
	if err = b.beforeStatement(call.Context(), by, scopes); err == nil && h.tx == nil && len(scopes) == 0 {
		err = call.isolate(texts)
	}
	if b.parked.untouched = false; err != nil {
		call.commands = nil
		return nil, h.Fail(call.End(err))
	}
	return call, nil
}

func (h Handle) author(ctx context.Context, nesting *Nesting) author {
	by := author{tx: h.tx, ofHandle: h.host.Scope()}
	if host := HostOf(ctx); host != nil && host.Scope() != nil && host.Scope().nesting == nesting {
		by.ofCtx = host.Scope()
	}
	return by
}

// Borrow starts a call that runs no statement of the application. The caller must end it.
func (h Handle) Borrow() (*Call, error) { return h.admit(context.Background(), nil, nil) }

func (h Handle) admit(ctx, request context.Context, texts []string) (*Call, error) {
	if h.host == nil {
		return nil, h.refuseNilTransaction()
	}
	if h.tx != nil {
		request = h.tx.ctx
	}
	call, err := h.host.Enter(ctx, request, h.source, texts)
	if err == nil {
		call.tolerant, call.tx = h.tolerant, h.tx
	}
	return call, err
}

func (h Handle) refuseNilTransaction() error {
	return values.Invalid("%s: the transaction is nil: use the one of Run or Join. FromContext returns nil "+
		"for a request without the header assent-transaction", h.source.Resource)
}
