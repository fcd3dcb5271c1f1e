package work

import (
	"context"
	"sync"

	"assent.example/assent.git/clients/go/internal/values"
)

// Turn lets one call at a time use a database session. Its zero value is ready for use.
type Turn struct {
	mu      sync.Mutex
	taken   bool
	hasRows bool
	yield   func()        // Releases the turn of open rows, if they allow that.
	changed chan struct{} // Made by a waiter.
}

// take waits for a running statement. It refuses to wait for open rows, which may be the caller's own.
func (t *Turn) take(ctx context.Context, resource string) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	for t.taken && ctx.Err() == nil {
		if yield := t.yield; yield != nil {
			t.mu.Unlock()
			yield()
			t.mu.Lock()
			continue
		}
		if t.hasRows {
			return values.Invalid("%s: the rows of an earlier query are still open; close them before the next statement", resource)
		}
		if t.changed == nil {
			t.changed = make(chan struct{})
		}
		changed := t.changed
		t.mu.Unlock()
		select {
		case <-changed:
		case <-ctx.Done():
		}
		t.mu.Lock()
	}
	if err := ctx.Err(); err != nil { // lib/pq would still send the statement.
		return err
	}
	t.taken = true
	return nil
}

// Taken reports whether a call or its rows have the turn.
func (t *Turn) Taken() bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.taken
}

func (t *Turn) holdForRows(yield func()) { t.set(true, yield) }

func (t *Turn) release() { t.set(false, nil) }

func (t *Turn) set(held bool, yield func()) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.taken, t.hasRows, t.yield = held, held, yield
	if t.changed != nil {
		close(t.changed)
		t.changed = nil
	}
}
