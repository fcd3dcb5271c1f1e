package own

import (
	"fmt"
	"sync"
	"sync/atomic"

	"assent.example/assent.git/clients/go/internal/values"
)

// This file decides whether savepoints can undo a nested scope or a Tx, as far as that concerns the whole
// transaction. undo.go does the rest in each branch.

var (
	errRemoteWork = fmt.Errorf("%w, because no savepoint undoes a called service or a statement through an agent: "+
		"make such calls outside the part that may fail", ErrRolledBack)
	errExposed = fmt.Errorf("%w, because a service may have been called with the result of Tx.Header or on a stream: "+
		"call services through assenthttp.Transport or unary gRPC, outside the part that may fail", ErrRolledBack)
	errOtherWork = fmt.Errorf("%w, because work without the nested scope's context has run meanwhile: pass that "+
		"context to all its statements and hooks, and let no other goroutine use the transaction", ErrRolledBack)
	errSplitScope = fmt.Errorf("%w, because it contained a nested scope with other work than its own statements: "+
		"replace the sql.Tx with a scope", ErrRolledBack)
	errScopeFailed = fmt.Errorf("%w: its nested scope has failed; wait for all goroutines there", values.ErrTxDone)
)

// Nesting counts the work of one transaction. Its zero value is ready for use.
type Nesting struct {
	mu       sync.Mutex
	work     int  // Statements on own connections, and hooks.
	calls    int  // Of services and agents.
	services int  // Calls of services.
	awaited  int  // Calls of listed hosts that have no reply yet.
	scopes   int  // Nested ones that have worked and succeeded.
	exposed  bool // A service can be called at any time.

	wrote atomic.Bool // Followed only in a join with safeguards.
}

// NoteWrite records that a statement may have written.
func (n *Nesting) NoteWrite() { n.wrote.Store(true) }

// Wrote reports whether NoteWrite was called.
func (n *Nesting) Wrote() bool { return n.wrote.Load() }

// checkpoint counts the work that the rollback of a Tx would not undo.
type checkpoint struct{ calls, services, scopes int }

// Scope is a nested scope with safeguards. Nil stands for the outermost one.
type Scope struct {
	nesting       *Nesting
	parent        *Scope
	ended, failed atomic.Bool

	// These are guarded by nesting.mu.
	work, calls int // The counters of nesting, excluding the work of others.
	worked      bool
	only        *Tx // If all its work went through one Tx.
	handles     map[*Branch]Handle
}

// author is the origin of a statement.
type author struct {
	tx              *Tx
	ofHandle, ofCtx *Scope
}

// openScopes lists the scopes to which the statement belongs.
func (a author) openScopes() (scopes []*Scope) {
	for s := a.ofHandle; s != nil; s = s.parent {
		if !s.over() {
			scopes = append(scopes, s)
		}
	}
	for s := a.ofCtx; s != nil && !s.contains(a.ofHandle); s = s.parent {
		if !s.over() {
			scopes = append(scopes, s)
		}
	}
	return scopes
}

// Begin starts a scope inside parent. It sends nothing: the first statement in each branch sets the savepoint.
func (n *Nesting) Begin(parent *Scope) *Scope {
	n.mu.Lock()
	defer n.mu.Unlock()
	return &Scope{nesting: n, parent: parent, work: n.work, calls: n.calls, handles: map[*Branch]Handle{}}
}

// CallAgent precedes a statement through an agent from a scope.
func (n *Nesting) CallAgent(from *Scope) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if from.Failed() {
		return errScopeFailed
	}
	n.calls++
	return nil
}

// Call precedes a call of a service from a scope. lasting means that more requests may follow without notice.
func (n *Nesting) Call(from *Scope, lasting bool) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if from.Failed() {
		return errScopeFailed
	}
	n.calls++
	n.services++
	n.exposed = n.exposed || lasting
	return nil
}

// Await keeps all savepoints from undoing anything until a call of a service is answered.
func (n *Nesting) Await() (answered func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.awaited++
	return func() {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.awaited--
	}
}

// Collect replaces Call and Await for a collected call. Once that has ended, it counts only if it has had effects.
func (n *Nesting) Collect(from *Scope) (ended func(effects bool), err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if from.Failed() {
		return nil, errScopeFailed
	}
	n.awaited++
	return func(effects bool) {
		n.mu.Lock()
		defer n.mu.Unlock()
		if n.awaited--; effects {
			n.calls++
			n.services++
		}
	}, nil
}

// Hook precedes the registration of a commit hook.
func (n *Nesting) Hook(in *Scope) error {
	_, err := n.record(author{ofHandle: in}, nil, Handle{})
	return err
}

// record counts a statement that handle runs on branch, or a hook. It returns the open scopes of that.
func (n *Nesting) record(by author, branch *Branch, handle Handle) ([]*Scope, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if by.ofHandle.Failed() || by.ofCtx.Failed() {
		return nil, errScopeFailed
	}
	n.work++
	scopes := by.openScopes()
	for _, s := range scopes {
		if !s.worked {
			s.worked, s.only = true, by.tx
		} else if s.only != by.tx {
			s.only = nil
		}
		if s.work++; branch != nil {
			s.handles[branch] = handle
		}
	}
	return scopes, nil
}

// checkpoint takes a nil tx for a savepoint outside a Tx, which only calls make irreversible.
func (n *Nesting) checkpoint(tx *Tx) checkpoint {
	n.mu.Lock()
	defer n.mu.Unlock()
	if tx == nil {
		return checkpoint{calls: n.calls, services: n.services}
	}
	return checkpoint{n.calls, n.services, n.scopes - tx.scopes}
}

// whyIrreversible explains why tx cannot return to a checkpoint, or returns nil.
func (n *Nesting) whyIrreversible(tx *Tx, since checkpoint) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if tx != nil && since.scopes != n.scopes-tx.scopes {
		return errSplitScope
	}
	return n.whyRemote(n.calls != since.calls)
}

// whyCalled is whyIrreversible for calls of services alone. Unless it is cautious, it ignores those that the
// application may have made with an earlier header.
func (n *Nesting) whyCalled(since checkpoint, cautious bool) error {
	n.mu.Lock()
	defer n.mu.Unlock()
	if called := n.services != since.services; called || cautious {
		return n.whyRemote(called)
	}
	return nil
}

// whyRemote needs n.mu.
func (n *Nesting) whyRemote(called bool) error {
	if called || n.awaited > 0 {
		return errRemoteWork
	} else if n.exposed {
		return errExposed
	}
	return nil
}

// Failed reports whether the scope, or one around it, was rolled back.
func (s *Scope) Failed() bool { return s != nil && (s.failed.Load() || s.parent.Failed()) }

func (s *Scope) contains(inner *Scope) bool {
	return inner != nil && (inner == s || s.contains(inner.parent))
}

func (s *Scope) owns(by author) bool { return s.contains(by.ofHandle) || s.contains(by.ofCtx) }

func (s *Scope) over() bool { return s.ended.Load() }

// Commit leaves the work to the enclosing scope. It fails if that has been rolled back.
func (s *Scope) Commit() error {
	n := s.nesting
	n.mu.Lock()
	defer n.mu.Unlock()
	if s.ended.Store(true); s.Failed() {
		return errScopeFailed
	}
	if s.worked {
		if n.scopes++; s.only != nil {
			s.only.scopes++
		}
	}
	return nil
}

// Rollback undoes the scope's work. It returns an error if the whole transaction must be rolled back instead.
func (s *Scope) Rollback() error {
	defer s.ended.Store(true)
	if err := s.fail(); err != nil {
		return err
	}
	for _, handle := range s.handles { // record no longer changes them.
		handle.undo(s)
	}
	return nil
}

// fail does not let other work pass even in another database, because it may be the scope's own, with the wrong context.
func (s *Scope) fail() error {
	n := s.nesting
	n.mu.Lock()
	defer n.mu.Unlock()
	if s.failed.Store(true); s.work != n.work {
		return errOtherWork
	}
	return n.whyRemote(n.calls != s.calls)
}
