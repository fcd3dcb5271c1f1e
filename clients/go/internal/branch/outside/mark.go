// Package outside guards the work of the application's pools that is not part of an Assent transaction. A pool cannot
// distinguish such work from work that has lost its context, so with safeguards it requires a marked context.
package outside

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"assent.example/assent.git/clients/go/internal/branch/own"
)

// mark replaces the transaction in a context.
type mark struct {
	// ofRequest is set if the application has not asked for the mark. It is then suspended during a transaction that
	// was begun from it, where its use is more likely a mistake.
	ofRequest    bool
	transactions atomic.Int64

	mu    sync.Mutex
	plain map[chan struct{}]bool // Each is closed at the end of a plain transaction.
}

// unmarked stands for all contexts without a mark.
var unmarked = &mark{}

func markOf(ctx context.Context) *mark {
	if m, marked := ctx.Value(own.HostKey{}).(*mark); marked {
		return m
	}
	return unmarked
}

// Mark returns a context that carries no transaction, and allows writes.
func Mark(ctx context.Context) context.Context {
	return context.WithValue(Excuse(ctx), own.HostKey{}, &mark{})
}

// Marked reports whether ctx is derived from a result of Mark or MarkRequest, and carries no transaction.
func Marked(ctx context.Context) bool { return markOf(ctx) != unmarked }

// MarkRequest is Mark for middleware. It does nothing if ctx carries a transaction, or if no mark is required.
func MarkRequest(ctx context.Context) (_ context.Context, marked bool) {
	if own.HostOf(ctx) != nil || !demanded() {
		return ctx, false
	}
	return context.WithValue(ctx, own.HostKey{}, &mark{ofRequest: true}), true
}

// AllowsWrites reports whether ctx has a mark that is not suspended.
func AllowsWrites(ctx context.Context) bool { return markOf(ctx).allowsWrites() }

func (m *mark) allowsWrites() bool {
	return m != unmarked && !(m.ofRequest && m.transactions.Load() > 0)
}

func (m *mark) beginPlain() (end func()) {
	ended := make(chan struct{})
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.plain == nil {
		m.plain = map[chan struct{}]bool{}
	}
	m.plain[ended] = true
	return func() {
		m.mu.Lock()
		defer m.mu.Unlock()
		if m.plain[ended] {
			delete(m.plain, ended)
			close(ended)
		}
	}
}

// InPlainTransaction reports whether a plain transaction with the mark of ctx is open, and stays open for the
// given time. Goroutines may share a mark, but a transaction that ends during the wait cannot enclose the caller.
func InPlainTransaction(ctx context.Context, wait time.Duration) bool {
	m := markOf(ctx)
	var open []chan struct{}
	m.mu.Lock()
	for ended := range m.plain {
		open = append(open, ended)
	}
	m.mu.Unlock()
	if len(open) == 0 {
		return false
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	for _, ended := range open {
		select {
		case <-ended:
		case <-ctx.Done():
			return true
		}
	}
	return false
}
