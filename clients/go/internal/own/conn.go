// Package own runs branches on the application's own connections. It implements the application's rules
// in docs/internals/protocols.md, section 5, for any driver.
package own

import (
	"context"

	"assent.example/assent.git/clients/go/internal/work"
)

// Source is a pool, or a single connection, for one resource.
type Source struct {
	Resource string
	// Origin is the pool or connection. Sources with equal Resource and Origin share a branch.
	Origin any
	// Pooled is false if the application keeps the connection, and could use it directly.
	Pooled  bool
	Acquire func(context.Context) (Conn, error)
}

// Conn adapts a driver's connection for one branch.
type Conn interface {
	// Key identifies the driver's connection across transactions. It is a pointer, or nil if there is none.
	Key() any
	Identify(ctx context.Context) (Identity, error)
	// Exec sends sql as a plain statement. On PostgreSQL it may contain several.
	Exec(ctx context.Context, sql string) error
	// Value returns the first field of the first result, or "" for NULL, after all statements of sql have
	// succeeded. Several statements are allowed only with Identity.Tells.
	Value(ctx context.Context, sql string) (string, error)
	// Status is PostgreSQL's transaction status, or StatusUnknown.
	Status() byte
	Closed() bool
	// Release returns the connection to its pool or owner.
	Release()
	// Discard closes the connection without resetting its session.
	Discard()
}

// The values of Conn.Status that matter here.
const (
	StatusUnknown byte = 0
	StatusIdle    byte = 'I'
)

// Identity describes a database session.
type Identity struct {
	PostgreSQL bool
	ID         string // The server's number for the session.
	Tells      bool   // Value accepts several statements.
}

// Host is a transaction, as the driver adapters see it.
type Host interface {
	// Enter starts a call on the source's branch, and begins that if necessary.
	Enter(ctx context.Context, source Source, sql string) (*Call, error)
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

// Enter starts a call. The caller must end it.
func (h Handle) Enter(ctx context.Context, sql string) (*Call, error) {
	if h.host == nil {
		return nil, work.Invalid("%s: the transaction is nil: use the one of Run or Join. FromContext returns nil "+
			"for a request without the header assent-transaction", h.source.Resource)
	}
	return h.host.Enter(ctx, h.source, sql)
}
