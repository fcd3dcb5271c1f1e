package assent

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/branch/own"
	"assent.example/assent.git/clients/go/internal/branch/receipts"
	"assent.example/assent.git/clients/go/internal/transaction"
)

// This file has a join that runs in the sessions of a parking (docs/internals/resumed-joins.md).

// sessions are the branches of a parking. The call that has the turn keeps them in Tx.own and Tx.held.
type sessions struct {
	own  []*own.Branch
	held map[string]*agentBranch
}

type parking = transaction.Parking[sessions]

// parkedCall is a join's part in its parking.
type parkedCall struct {
	parking      *parking
	waiting      chan struct{} // Full while one of the call's goroutines waits for the turn.
	hasTurn      atomic.Bool
	startsHolder bool
}

// parks is false for a join on a connection that the application keeps.
func (j *join) parks() bool {
	for _, source := range j.options.sources {
		if !source.Pooled {
			return false
		}
	}
	return j.client.safeguards.On()
}

func (j *join) enterParking() {
	j.parked = &parkedCall{parking: j.client.parkings.Enter(j.gtrid), waiting: make(chan struct{}, 1)}
}

// leaveParking follows FinishJoin or AddBranch, so the leader keeps the parking whose holder asks for an order.
func (j *join) leaveParking() {
	j.giveTurn()
	if j.parked.startsHolder {
		j.client.holders.Go(j.gtrid, j.newHolder().run)
	}
	j.parked.parking.Leave()
}

// takeTurn precedes each use of a branch. The call keeps the turn to its end.
func (tx *Tx) takeTurn(ctx context.Context) error {
	c := tx.parked
	if c == nil || c.hasTurn.Load() {
		return nil
	}
	if ctx.Done() == nil {
		ctx = tx.ctx
	}
	select {
	case c.waiting <- struct{}{}:
		defer func() { <-c.waiting }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if c.hasTurn.Load() {
		return nil
	}
	taken, err := c.parking.Take(ctx, tx.client.parkingSetup.LockTimeout)
	if err != nil {
		return tx.noTurn(err)
	}
	tx.mu.Lock()
	defer tx.mu.Unlock()
	if tx.calls.Sealed() { // The call may have ended without waiting for this goroutine.
		c.parking.Give(taken, false)
		return ErrTxDone
	}
	tx.own, tx.held = taken.own, taken.held
	for _, branch := range tx.own {
		branch.Resume(tx.branchSettings())
	}
	for _, branch := range tx.held {
		branch.resume(tx)
	}
	c.hasTurn.Store(true)
	return nil
}

func (tx *Tx) noTurn(err error) error {
	switch err {
	case transaction.ErrTurnKept:
		return branchAbort(tx.gtrid, "", pb.BranchCause_BRANCH_CAUSE_LOCK_TIMEOUT, "", fmt.Sprintf("another call of this "+
			"transaction has kept the service's sessions for %v: do not call back into a service that waits for a reply, "+
			"or raise %s", tx.client.parkingSetup.LockTimeout, lockTimeoutVariable))
	case transaction.ErrParkingEnded:
		return branchAbort(tx.gtrid, "", pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "",
			"the service has already rolled back its sessions of this transaction")
	}
	return err
}

// giveTurn returns the resources on which the parking keeps a branch of an agent.
func (j *join) giveTurn() (throughAgents []string) {
	j.mu.Lock()
	defer j.mu.Unlock()
	if !j.parked.hasTurn.Swap(false) {
		return nil
	}
	kept := sessions{held: j.held}
	for _, branch := range j.own {
		if branch.Begun() {
			kept.own = append(kept.own, branch)
		}
	}
	for resource := range j.held {
		throughAgents = append(throughAgents, resource)
	}
	j.own, j.held = nil, nil
	j.parked.startsHolder = j.parked.parking.Give(kept, len(kept.own)+len(kept.held) > 0)
	return throughAgents
}

// keepCall ends a call that has succeeded. From FinishJoin on, only the whole transaction can be undone.
func (j *join) keepCall(result []byte) error {
	ctx, cancel := cleanupContext(j.caller, j.client.config.Timeouts.Rollback)
	defer cancel()
	collected := j.options.callID != ""
	for _, failure := range concurrently(j.own, func(b *own.Branch) *own.Failure { return b.KeepCall(ctx, collected) }) {
		if failure != nil {
			return j.abort(&setback{failed: failure})
		}
	}
	if j.client.hookQueues.Add(j.gtrid, j.callbacks) {
		j.client.joinCallbacks.Go(j.gtrid, j.newHolder().runHooks)
	}
	request := j.finishRequest(result)
	wrote := j.nesting.Wrote() && len(j.usedOwn()) > 0
	request.NoEffects, request.Parked = !j.hasEffects(), j.giveTurn()
	// The leader learns of an agent's branch from this request, and must then refuse calls at other replicas.
	if !collected || !wrote || len(request.Parked) > 0 {
		return j.finishCall(request)
	}
	request.Result = append([]byte(nil), request.Result...) // The application receives the original.
	j.client.active.Add(1)
	go j.newHolder().finishAnswered(request)
	return nil
}

// finishCall rolls the parking back if FinishJoin fails.
func (j *join) finishCall(request *pb.FinishJoinRequest) error {
	err := j.finish(request)
	if err != nil {
		j.parked.parking.End()
	}
	return err
}

// hasEffects needs safeguards, without which writes are not noted.
func (tx *Tx) hasEffects() bool {
	return tx.nesting.Wrote() || tx.irreversible.Load() || tx.locking || len(tx.callbacks) > 0
}

// isReversible reports whether a rollback of its sessions undoes a failed call exactly. A misuse of the client is never
// undone, because the caller could mistake it for the service's answer.
func (tx *Tx) isReversible(s *setback) bool {
	if s.interrupted || tx.irreversible.Load() {
		return false
	}
	switch failure, inDatabase := s.failed.(*own.Failure); {
	case s.failed == nil:
		return s.returned != nil
	case inDatabase:
		return s.returned != nil && failure.Cause == pb.BranchCause_BRANCH_CAUSE_STATEMENT_FAILED
	}
	return s.failed == context.Canceled || s.failed == context.DeadlineExceeded
}

// undoCall ends a call that has failed. It aborts the transaction unless it can undo that call alone.
func (j *join) undoCall(s *setback) error {
	account, answered := j.account.Disown()
	if j.options.callID == "" || !answered || !j.isReversible(s) || !j.undoSessions() {
		for _, branch := range j.own {
			if failure := branch.TransientFailure(); failure != nil && s.failed == nil {
				s.failed = failure // The caller may retry the transaction.
			}
		}
		return j.abort(s)
	}
	cause := firstError(s.returned, s.failed)
	request := &pb.FinishJoinRequest{Gtrid: j.gtrid, JoinId: j.joinID, Token: j.token, Account: account, Parked: j.giveTurn(),
		Failure: &pb.JoinFailure{Message: printable(cause.Error(), joinMessageBytesMax), Undone: true}}
	if err := j.finishCall(request); err != nil {
		return err
	}
	return j.undone(cause)
}

func (j *join) undoSessions() bool {
	ctx, cancel := cleanupContext(j.caller, j.client.config.Timeouts.Rollback)
	defer cancel()
	for _, undone := range concurrently(j.own, func(b *own.Branch) bool { return b.UndoCall(ctx) }) {
		if !undone {
			return false
		}
	}
	for _, branch := range j.held {
		if !branch.undoCall(ctx) {
			return false
		}
	}
	return true
}

func (j *join) undone(cause error) error {
	j.options.issue(receipts.Receipt{Join: j.joinID, Undone: true})
	return &Error{Kind: ErrUndone, GTRID: j.gtrid, Message: cause.Error(), Err: cause}
}

// connectParked limits the wait for a connection, which transactions could otherwise withhold from each other.
func (tx *Tx) connectParked(ctx context.Context, branch *own.Branch) error {
	limit := tx.client.config.Timeouts.Pool
	limited, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	err := branch.Connect(limited, true)
	if err != nil && ctx.Err() == nil && errors.Is(limited.Err(), context.DeadlineExceeded) {
		return branchAbort(tx.gtrid, branch.Source.Resource, pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE, "", fmt.Sprintf(
			"the service got no connection within %v: each transaction keeps one until it ends, so enlarge the pool, "+
				"or raise Timeouts.Pool", limit))
	}
	return err
}
