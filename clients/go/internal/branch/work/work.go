// Package work tracks the calls that are running in a transaction, so that it commits only complete work.
package work

import (
	"context"
	"fmt"
	"sync"

	"assent.example/assent.git/clients/go/internal/values"
)

// Set holds the operations of one transaction. Its zero value is ready for use.
type Set struct {
	mu      sync.Mutex
	running []*Operation
	failure error
	sealed  bool
	idle    chan struct{} // Made by Seal if something runs, and closed when nothing does.
}

// Operation is one call, including the rows that it has returned until they are closed.
type Operation struct {
	ctx       context.Context
	cancel    context.CancelFunc
	borrowed  bool // ctx is the caller's, so End must not cancel it.
	set       *Set
	turn      *Turn // This and the following fields are guarded by set.mu.
	closeRows func()
	stopped   bool
}

// Start fails after Seal with ErrTxDone, and after Fail with that failure.
func (s *Set) Start(ctx context.Context) (*Operation, error) {
	ctx, cancel := context.WithCancel(ctx)
	op, err := s.add(&Operation{set: s, ctx: ctx, cancel: cancel})
	if err != nil {
		cancel()
	}
	return op, err
}

// StartIn is a cheaper Start that derives no context. Interrupt calls cancel, which must end ctx unless the
// operation sends nothing.
func (s *Set) StartIn(ctx context.Context, cancel context.CancelFunc) (*Operation, error) {
	return s.add(&Operation{set: s, ctx: ctx, cancel: cancel, borrowed: true})
}

func (s *Set) add(op *Operation) (*Operation, error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if err := s.refusal(); err != nil {
		return nil, err
	}
	s.running = append(s.running, op)
	return op, nil
}

func (s *Set) refusal() error {
	if s.sealed {
		return values.ErrTxDone
	}
	if s.failure != nil {
		return fmt.Errorf("assent: the transaction can only roll back after an earlier failure: %w", s.failure)
	}
	return nil
}

// Fail prevents the commit. Only the first failure before Seal is kept.
func (s *Set) Fail(err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.failure == nil && !s.sealed {
		s.failure = err
	}
}

// Seal refuses further operations. It returns whether any is still running, and the first failure.
// Call it once.
func (s *Set) Seal() (running bool, failure error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.sealed = true; len(s.running) > 0 {
		s.idle = make(chan struct{})
	}
	return len(s.running) > 0, s.failure
}

// Sealed reports whether Seal was called.
func (s *Set) Sealed() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.sealed
}

// Idle returns a channel that is closed when nothing runs. Call it only if Seal has found a running operation.
func (s *Set) Idle() <-chan struct{} { return s.idle }

// Interrupt cancels the running operations and closes their rows, without waiting. Call it only if they
// cannot commit.
func (s *Set) Interrupt() {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, op := range s.running {
		op.cancel()
		if op.closeRows != nil && !op.stopped {
			go op.closeRows()
		}
		op.stopped = true
	}
}

// Context ends when the caller's does, or when the operation is interrupted.
func (op *Operation) Context() context.Context { return op.ctx }

// Interrupted reports whether Interrupt has reached the operation.
func (op *Operation) Interrupted() bool {
	op.set.mu.Lock()
	defer op.set.mu.Unlock()
	return op.stopped
}

// Take waits for the turn. It fails if the transaction has failed or ended in the meantime.
func (op *Operation) Take(turn *Turn, resource string) error {
	if err := turn.take(op.ctx, resource); err != nil {
		return err
	}
	op.set.mu.Lock()
	defer op.set.mu.Unlock()
	op.turn = turn
	return op.set.refusal()
}

// Hold declares that the operation lasts until the application closes its rows. closeRows must call End. So must yield,
// which another call uses to get the turn. If it is nil, that call fails.
func (op *Operation) Hold(closeRows, yield func()) {
	op.set.mu.Lock()
	defer op.set.mu.Unlock()
	op.turn.holdForRows(yield)
	op.closeRows = closeRows
	if op.stopped {
		go closeRows()
	}
}

// End releases the turn, and returns failure. If that is not nil it prevents the commit, even if the
// application ignores it.
func (op *Operation) End(failure error) error {
	s := op.set
	if failure != nil {
		s.Fail(failure)
	}
	if !op.borrowed {
		op.cancel()
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.remove(op) {
		if op.turn != nil {
			op.turn.release()
		}
		if s.sealed && len(s.running) == 0 {
			close(s.idle)
		}
	}
	return failure
}

// remove reports whether the operation was running.
func (s *Set) remove(op *Operation) bool {
	for i, running := range s.running {
		if running == op {
			last := len(s.running) - 1
			s.running[i], s.running = s.running[last], s.running[:last]
			return true
		}
	}
	return false
}
