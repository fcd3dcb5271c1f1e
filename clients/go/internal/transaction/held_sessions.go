package transaction

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"assent.example/assent.git/clients/go/internal/branch/own"
)

const (
	// A session is held at least this long, even if a request waits for its pool.
	holdMin = 50 * time.Millisecond
	// No pool announces a wait, so a held session looks for one at this interval.
	holdCheckInterval = 20 * time.Millisecond
)

// HeldSessions limits how many sessions of finished joins a client keeps, and for how long
// (docs/internals/held-joins.md).
type HeldSessions struct {
	Max     int
	Timeout time.Duration
	Closing context.Context // All sessions are released when it ends.

	count atomic.Int64
}

func (s *HeldSessions) reserve() bool {
	for {
		count := s.count.Load()
		if count >= int64(s.Max) {
			return false
		} else if s.count.CompareAndSwap(count, count+1) {
			return true
		}
	}
}

// Hold owns the prepared branches of one join. Each is either released or passed to Finish, never both.
type Hold struct {
	sessions *HeldSessions
	since    time.Time
	announce func(gids []string)
	ctx      context.Context
	end      context.CancelFunc

	mu       sync.Mutex
	branches []*own.Branch
	timer    *time.Timer
}

// Hold takes the branches over, and returns the gids of those that it has released at once. It calls announce,
// from any goroutine, after it has released further ones. It returns no Hold if it keeps no branch.
func (s *HeldSessions) Hold(branches []*own.Branch, announce func(gids []string)) (_ *Hold, released []string) {
	h := &Hold{sessions: s, since: time.Now(), announce: announce}
	for _, branch := range branches {
		if s.reserve() {
			h.branches = append(h.branches, branch)
		} else {
			branch.LeaveToAgent()
			released = append(released, branch.GID)
		}
	}
	if len(h.branches) == 0 {
		return nil, released
	}
	h.ctx, h.end = context.WithCancel(context.Background())
	h.mu.Lock()
	defer h.mu.Unlock()
	h.timer = time.AfterFunc(min(holdMin, s.Timeout), h.check)
	return h, released
}

// Context ends when all branches are finished, or released and announced.
func (h *Hold) Context() context.Context { return h.ctx }

func (h *Hold) check() {
	left := h.sessions.Timeout - time.Since(h.since)
	overdue := left <= 0 || h.sessions.Closing.Err() != nil
	if h.releaseIf(func(branch *own.Branch) bool { return overdue || branch.StarvesPool() }) {
		h.mu.Lock()
		defer h.mu.Unlock()
		h.timer.Reset(min(holdCheckInterval, left))
	}
}

// Release leaves the remaining branches to their agents.
func (h *Hold) Release() { h.releaseIf(func(*own.Branch) bool { return true }) }

func (h *Hold) releaseIf(due func(*own.Branch) bool) (remain bool) {
	released, remain := h.take(due)
	if len(released) == 0 {
		return remain
	}
	var gids []string
	for _, branch := range released {
		branch.LeaveToAgent()
		h.sessions.count.Add(-1)
		gids = append(gids, branch.GID)
	}
	if h.announce(gids); !remain {
		h.end()
	}
	return remain
}

// Finish passes the remaining branches to f, which must end them. There may be none.
func (h *Hold) Finish(f func([]*own.Branch)) {
	branches, _ := h.take(func(*own.Branch) bool { return true })
	f(branches)
	h.sessions.count.Add(-int64(len(branches)))
	h.end()
}

func (h *Hold) take(wanted func(*own.Branch) bool) (taken []*own.Branch, remain bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	var kept []*own.Branch
	for _, branch := range h.branches {
		if wanted(branch) {
			taken = append(taken, branch)
		} else {
			kept = append(kept, branch)
		}
	}
	if h.branches = kept; len(kept) == 0 {
		h.timer.Stop()
	}
	return taken, len(kept) > 0
}
