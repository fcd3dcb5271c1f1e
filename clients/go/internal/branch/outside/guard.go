package outside

import (
	"context"
	"sync"
	"sync/atomic"

	"assent.example/assent.git/clients/go/internal/branch/sqltext"
	"assent.example/assent.git/clients/go/internal/values"
)

const lostContext values.Hazard = "a pool of OpenDB or OpenPool has run a statement that may write, or begun a " +
	"transaction, outside a running Assent transaction; if it had lost that transaction's context, it has " +
	"committed independently"

const readingFunctions = ". A query counts as a write if it locks rows or calls a function that Assent does not " +
	"know: if that function only reads, use assent.WithoutTransaction(ctx) or a read-only transaction"

// Client is the guard's view of an assent.Client.
type Client struct {
	Safeguards *values.Safeguards
	HasHosts   bool         // Calls to its listed hosts need a mark, even without safeguards.
	running    atomic.Int64 // Its transactions and joins.
}

// A pool belongs to no client, and a lost context names none. The guard therefore obeys all open clients.
var (
	clientsMu sync.RWMutex
	clients   = map[*Client]bool{}
)

// Open applies the client's setting to all pools, until Close.
func (c *Client) Open() {
	clientsMu.Lock()
	defer clientsMu.Unlock()
	clients[c] = true
}

// Close reverses Open.
func (c *Client) Close() {
	clientsMu.Lock()
	defer clientsMu.Unlock()
	delete(clients, c)
}

// Enter is called when a transaction or join begins from ctx. leave may be called more than once.
func (c *Client) Enter(ctx context.Context) (leave func()) {
	m := markOf(ctx)
	count := func(change int64) {
		c.running.Add(change)
		m.transactions.Add(change)
	}
	count(1)
	var once sync.Once
	return func() { once.Do(func() { count(-1) }) }
}

// interested reports whether a client has safeguards, and lists those that would warn of an unmarked write.
func interested() (refuses bool, warn []*Client) {
	clientsMu.RLock()
	defer clientsMu.RUnlock()
	for c := range clients {
		if c.Safeguards.On() {
			return true, nil
		} else if c.running.Load() > 0 && !c.Safeguards.Warned(lostContext) {
			warn = append(warn, c)
		}
	}
	return false, warn
}

func demanded() bool {
	clientsMu.RLock()
	defer clientsMu.RUnlock()
	for c := range clients {
		if c.Safeguards.On() || c.HasHosts {
			return true
		}
	}
	return false
}

// Admit decides on statements whose context carries no transaction. The server has one of the dialects.
func Admit(ctx context.Context, resource string, dialects []sqltext.Dialect, texts ...string) error {
	return admit(ctx, resource, func() bool {
		for _, text := range texts {
			if sqltext.MayWrite(text, dialects...) {
				return true
			}
		}
		return false
	})
}

// AdmitWrite is Admit for work without a text.
func AdmitWrite(ctx context.Context, resource string) error {
	return admit(ctx, resource, func() bool { return true })
}

// Begin is Admit for a plain transaction. Unless it fails, call end at least once, when the transaction has ended.
func Begin(ctx context.Context, resource string, readOnly bool) (end func(), err error) {
	if readOnly {
		return func() {}, nil
	}
	if err := AdmitWrite(ctx, resource); err != nil {
		return nil, err
	}
	return markOf(ctx).beginPlain(), nil
}

func admit(ctx context.Context, resource string, writes func() bool) error {
	m := markOf(ctx)
	if m.allowsWrites() {
		return nil
	}
	refuses, warn := interested()
	if !refuses && len(warn) == 0 || !writes() {
		return nil
	}
	for _, c := range warn {
		c.Safeguards.Warn(lostContext)
	}
	switch {
	case !refuses:
		return nil
	case m != unmarked:
		return values.Invalid("%s: this write or transaction has the request's context while a scope of that request is "+
			"open: pass the context that the scope's function receives, or assent.WithoutTransaction(ctx) to commit "+
			"independently"+readingFunctions, resource)
	}
	return values.Invalid("%s: with safeguards, a write or transaction needs the context of a scope, or "+
		"assent.WithoutTransaction(ctx) to commit independently: use the methods that take a context, WithContext in "+
		"GORM, and ContextWithFallback in gin"+readingFunctions, resource)
}
