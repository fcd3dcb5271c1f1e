// Package own runs branches on the application's own connections. It implements the application's rules
// in docs/internals/protocols.md, section 5, for any driver.
package own

import (
	"context"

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
}

// Host is a transaction, as the driver adapters see it.
type Host interface {
	// Enter starts a call on the source's branch, and begins that if necessary.
	Enter(ctx context.Context, source Source, texts []string) (*Call, error)
}

// HostKey is the context key of a Host.
type HostKey struct{}

// Handle is what the handles of the adapters have in common.
type Handle struct {
	host   Host
	source Source
}

// NewHandle takes the context of a transaction.
func NewHandle(txContext context.Context, source Source) Handle {
	host, _ := txContext.Value(HostKey{}).(Host)
	return Handle{host, source}
}

// Enter starts a call that sends these SQL texts. The caller must end it.
func (h Handle) Enter(ctx context.Context, texts ...string) (*Call, error) {
	if h.host == nil {
		return nil, values.Invalid("%s: the transaction is nil: use the one of Run or Join. FromContext returns nil "+
			"for a request without the header assent-transaction", h.source.Resource)
	}
	return h.host.Enter(ctx, h.source, texts)
}
