package assent

import (
	"errors"
	"fmt"
	"strings"
	"time"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/branch/own"
	"assent.example/assent.git/clients/go/internal/branch/receipts"
	"assent.example/assent.git/clients/go/internal/values"
)

// setback is the reason why the work of a transaction or join must not commit.
type setback struct {
	returned error // The error of the application's function.
	failed   error // The first failed call, or a failed step of the client.

	interrupted bool // Calls were still running.
}

var errPanicked = errors.New("the transaction's function panicked")

// runBody calls the function and closes the transaction to further work. It returns nil if the work is
// complete. After a panic or runtime.Goexit it calls abort, and lets the panic continue.
func (tx *Tx) runBody(f func(*Tx) error, abort func(*setback) error) *setback {
	returned := false
	defer func() {
		if !returned {
			if err := abort(tx.seal(errPanicked)); !errors.Is(err, ErrAborted) && !errors.Is(err, ErrUndone) {
				tx.client.logf("%v", err)
			}
		}
	}()
	err := f(tx)
	returned = true
	return tx.seal(err)
}

func (tx *Tx) seal(returned error) *setback {
	if err := tx.caller.Err(); err != nil {
		tx.calls.Fail(err)
	}
	running, failed := tx.calls.Seal()
	tx.resume()
	if running {
		if failed == nil && returned == nil {
			failed = newAbort(tx.id(), &pb.Abort{Cause: pb.AbortCause_ABORT_CAUSE_CLIENT_ROLLBACK,
				BranchCause: pb.BranchCause_BRANCH_CAUSE_STATEMENT_RUNNING, Message: "its function returned while " +
					"a call was running or rows were open: wait for all goroutines, and close all rows"})
		}
		tx.interruptCalls()
	}
	if branch := tx.openTx(); branch != nil && returned == nil && failed == nil {
		failed = values.Invalid("%s: the function returned while a sql.Tx was open: commit it, and wait for all goroutines",
			branch.Source.Resource)
	}
	if returned == nil && failed == nil && tx.ownFailure(nil) == nil {
		if !tx.deadline.IsZero() && !time.Now().Before(tx.deadline) {
			failed = tx.deadlinePassed()
		} else if tx.settled, failed = tx.account.Settle(); failed == nil {
			return nil
		}
	}
	return &setback{returned, failed, running}
}

// interruptCalls returns when no call can use tx.own any more.
func (tx *Tx) interruptCalls() {
	tx.calls.Interrupt()
	timer := time.NewTimer(tx.client.config.Timeouts.Rollback)
	defer timer.Stop()
	select {
	case <-tx.calls.Idle():
	case <-timer.C:
		// A driver ignores the cancellation. Nothing is prepared, so its branch can be abandoned later. No call
		// can start on the others any more.
		var free, stuck []*own.Branch
		tx.mu.Lock()
		for _, branch := range tx.own {
			if branch.Turn.Taken() {
				stuck = append(stuck, branch)
			} else {
				free = append(free, branch)
			}
		}
		tx.own, tx.stuck = free, true
		tx.mu.Unlock()
		go func() {
			<-tx.calls.Idle()
			tx.endOwn(stuck, (*own.Branch).Abandon)
		}()
	}
}

// ownFailure also finds a failure that a savepoint has undone, if the function has returned its error.
func (tx *Tx) ownFailure(returned error) *own.Failure {
	for _, branch := range tx.own {
		if failure := branch.Failure(); failure != nil {
			return failure
		}
		if undone := branch.UndoneCause(returned); undone != nil {
			return undone
		}
	}
	return nil
}

// localCause explains a setback by its first failure. The function's error may only be a consequence.
func (tx *Tx) localCause(s *setback) *AbortError {
	first := s.failed
	var abort *AbortError
	var failure *own.Failure
	var undone *StatementError
	if !errors.As(first, &abort) && !errors.As(first, &failure) && tx.caller.Err() == nil {
		if failure = tx.ownFailure(s.returned); failure != nil {
			first = failure
		}
	}
	e := AbortError{Cause: CauseClientRollback}
	switch {
	case abort != nil:
		e = *abort
	case failure != nil:
		e = *branchAbort(tx.gtrid, failure.Resource, failure.Cause, failure.Code, failure.Message)
	case first != nil:
		e.Message = strings.TrimPrefix(first.Error(), "assent: ")
	case errors.As(s.returned, &undone) && undone.abort.GTRID == tx.gtrid:
		e, first = *undone.abort, undone
	}
	e.GTRID, e.local, e.Err, e.first = tx.gtrid, tx.isLocal(), first, tx.caller.Err()
	if s.returned == nil || s.returned == first || failure != nil && errors.Is(failure.Err, s.returned) {
		return &e
	}
	prefix := (&AbortError{GTRID: tx.gtrid, local: e.local}).Error() // e has it too.
	message := strings.Replace(s.returned.Error(), prefix, "", 1)
	if first != nil && !errors.Is(s.returned, first) && (failure == nil || !errors.Is(s.returned, failure.Err)) {
		message += "; the first failure was: " + e.Message
	}
	e.Message = message
	// Another transaction's commit must not be taken for this one's.
	if !errors.Is(s.returned, ErrAlreadyCommitted) {
		e.Err, e.first = s.returned, firstError(e.first, first)
	}
	return &e
}

// explain returns the error of work that was rolled back. remote is the coordinator's cause, if it answered.
func (tx *Tx) explain(s *setback, remote *pb.Abort) error {
	e := tx.localCause(s)
	// Only the coordinator knows that a statement was cancelled because of a deadlock, or why a called
	// service has failed.
	known := newAbort(tx.gtrid, remote)
	tx.mu.Lock()
	calledService := tx.exported && e.Cause == CauseClientRollback &&
		(s.failed == nil || errors.Is(s.failed, own.ErrRolledBack) || errors.Is(s.failed, receipts.ErrUnacknowledged))
	tx.mu.Unlock()
	if known.Cause == CauseDeadlock || known.Cause == CauseSelfDeadlock ||
		calledService && known.Cause != "" && known.Cause != CauseClientRollback {
		known.Message, known.Err, known.first = known.Message+"; then: "+e.Message, e.Err, e.first
		e = known
	}
	tx.setStatus(Status{GTRID: tx.gtrid, Outcome: Aborted, Abort: e})
	for _, branch := range tx.own {
		if branch.Escaped() {
			return &Error{Kind: ErrAtomicityViolated, GTRID: tx.gtrid, Message: fmt.Sprintf(
				"%v was ended directly on the connection of %s. That database may have kept data, while "+
					"the others were rolled back: check the data before you retry", tx, branch.Source.Resource)}
		}
	}
	// The function ran another transaction, which a retry could repeat.
	if errors.Is(s.returned, ErrOutcomeUnknown) || errors.Is(s.returned, ErrAtomicityViolated) {
		return s.returned
	}
	return e
}
