package own

import (
	"context"
	"fmt"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/branch/sqltext"
	"assent.example/assent.git/clients/go/internal/drivers"
	"assent.example/assent.git/clients/go/internal/generated/dberrors"
	"assent.example/assent.git/clients/go/internal/values"
)

// This file undoes the statements of a Tx or a nested scope in one branch. One that has the first statement of the
// branch needs no savepoint, because the branch can begin again. It therefore sends only the statements that it would
// send without Assent, and may still use SET TRANSACTION, which PostgreSQL refuses after a savepoint.

var errSharedRollback = fmt.Errorf("%w, because it would have undone other statements: while a transaction is open, "+
	"run all statements of its database through it", ErrRolledBack)

const inexactRollback values.Hazard = "a rollback to a savepoint has undone the statements of others, or has left " +
	"the work of a called service or an agent in place"

const bareSavepoint values.Hazard = "a savepoint was used outside a sql.Tx or pgx.Tx, where a rollback also undoes " +
	"the statements of other goroutines"

// unit is a *Tx or a *Scope.
type unit interface {
	owns(author) bool
	over() bool
}

// undoPoint is the state of a branch before the first statement of a unit.
type undoPoint struct {
	owner     unit
	savepoint *savepoint // Nil if the branch must begin again.
	at        int        // The length of history.authors.
	failed    bool       // The branch had a failure, so no savepoint was set.
	local     bool
}

// history has the undo points of a branch, and the authors of the statements since the first one.
type history struct {
	points  []undoPoint
	authors []author
}

func (h *history) find(owner unit) (undoPoint, bool) {
	for _, point := range h.points {
		if point.owner == owner {
			return point, true
		}
	}
	return undoPoint{}, false
}

func (h *history) needs(s *savepoint) bool {
	for _, point := range h.points {
		if point.savepoint == s {
			return true
		}
	}
	return false
}

// keep discards the history after a position, and the points of units that have ended.
func (h *history) keep(before int) {
	kept := h.points[:0]
	for _, point := range h.points {
		if point.at < before && !point.owner.over() {
			kept = append(kept, point)
		}
	}
	if h.points, h.authors = kept, h.authors[:before]; len(kept) == 0 {
		h.authors = h.authors[:0]
	}
}

// shared reports whether a statement since that position is not the unit's.
func (h *history) shared(since int, owner unit) bool {
	for _, by := range h.authors[since:] {
		if !owner.owns(by) {
			return true
		}
	}
	return false
}

// setSavepoint replaces the savepoints of earlier units, which saves each Commit a round trip. It keeps those
// below one of the application, which a release would destroy. The first unit of a call shares the call's savepoint.
func (b *Branch) setSavepoint(ctx context.Context) (*savepoint, error) {
	stack := b.guard.stack
	if b.parked.untouched {
		b.guard.stack = append(stack, &savepoint{name: b.parked.savepoint, messages: len(b.guard.noted)})
		return b.guard.stack[len(stack)], nil
	}
	kept := len(stack)
	for kept > 0 && stack[kept-1].internal && !b.history.needs(stack[kept-1]) {
		kept--
	}
	set := &savepoint{name: fmt.Sprint("ASSENT_TX_", kept+1), internal: true} // sqltext reports names in upper case.
	set.messages = len(b.guard.noted)
	var statements []string
	if kept < len(stack) && b.session.PostgreSQL { // MariaDB and MySQL replace a savepoint of the same name.
		statements = append(statements, "RELEASE SAVEPOINT "+set.name)
	}
	b.guard.stack = append(stack[:kept], set)
	return set, b.run(ctx, b.combine(append(statements, "SAVEPOINT "+set.name)...))
}

// beforeStatement sets the undo points that the statement's Tx and scopes still lack.
func (b *Branch) beforeStatement(ctx context.Context, by author, scopes []*Scope) (err error) {
	if err := b.beginCall(ctx); err != nil {
		return err
	}
	h, first := &b.history, !b.member.worked
	b.member.worked, b.guard.rolledBack = true, false
	h.keep(len(h.authors))
	var lacking []unit
	consider := func(owner unit) {
		if _, found := h.find(owner); !found {
			lacking = append(lacking, owner)
		}
	}
	for _, scope := range scopes {
		consider(scope)
	}
	if by.tx != nil {
		by.tx.worked.Store(true)
		consider(by.tx)
	}
	start := undoPoint{at: len(h.authors), failed: b.guard.failure != nil, local: b.Local()}
	undoable := len(lacking) > 0 && (by.tx == nil || by.tx.undoable)
	// A new transaction would lose the record of serializable reads, and the application's direct use of its connection.
	if undoable && !start.failed && (!first || b.steps.Serializable || !b.Source.Pooled) {
		start.savepoint, err = b.setSavepoint(ctx)
	}
	for _, start.owner = range lacking {
		h.points = append(h.points, start)
	}
	if len(h.points) > 0 {
		h.authors = append(h.authors, by)
	}
	return err
}

// undo fails the whole transaction, unless it can undo the unit's statements in this branch and no others.
func (h Handle) undo(owner unit) {
	call, err := h.Borrow()
	if err != nil {
		return // The whole transaction has failed or ended.
	}
	h.Fail(call.branch.undo(call.Context(), owner))
	call.End(nil)
}

func (b *Branch) undo(ctx context.Context, owner unit) error {
	start, found := b.history.find(owner)
	failure := b.guard.failure
	tx, isTx := owner.(*Tx)
	switch {
	case !found, isTx && tx.readOnly && failure == nil:
		return nil
	case start.failed, needsNewTransaction(failure):
		return ErrRolledBack
	case start.savepoint != nil && b.guard.stack.find(start.savepoint.name) != start.savepoint:
		return fmt.Errorf("%w, because a statement of the application has removed its savepoint", ErrRolledBack)
	case b.history.shared(start.at, owner):
		return errSharedRollback
	}
	if isTx {
		b.guard.closeStatementsOf(tx)
	}
	if err := b.returnTo(ctx, start); err != nil {
		b.guard.broken = true
		b.guard.record(b.failure(ctx, dberrors.Statement, "a rollback failed on its connection", drivers.Describe(err)))
		return ErrRolledBack
	}
	b.history.keep(start.at)
	b.guard.undoMessages(start.savepoint)
	b.guard.failure, b.guard.rolledBack = nil, failure != nil || b.guard.rolledBack
	return nil
}

// checkSavepoints applies the conditions of undo to savepoints in SQL text, which ORMs and Handle.Savepoint send.
func (b *Branch) checkSavepoints(h Handle, commands []sqltext.Command) error {
	for _, command := range commands {
		undoes := command.Verb == sqltext.RollbackTo && (h.tx == nil || !h.tx.readOnly)
		target := b.guard.stack.find(command.Name)
		if undoes && target != nil { // Calls of services count in any client. With a host list, all remote work does.
			err := b.settings.Nesting.whyCalled(target.since, false)
			if h.host.Hosts() != nil {
				err = b.settings.Nesting.whyIrreversible(nil, target.since)
			}
			if err != nil {
				return err
			}
		}
		// Without a Tx, the statements of goroutines that share a context can't be distinguished.
		if h.tx == nil && h.tolerant && !h.source.InTestTransaction {
			if b.settings.Safeguards.Apply(bareSavepoint) {
				return values.Invalid("%s: a savepoint outside a transaction could undo the statements of other "+
					"goroutines: run it in a sql.Tx or pgx.Tx, or use a nested Scope", b.Source.Resource)
			}
		} else if undoes {
			err := b.whyInexact(h.tx, target)
			if err != nil && (h.tx != nil && h.tx.undoable || b.settings.Safeguards.Apply(inexactRollback)) {
				return err
			}
		}
	}
	return nil
}

// whyInexact takes a nil tx for the handle of a whole branch.
func (b *Branch) whyInexact(tx *Tx, target *savepoint) error {
	switch {
	case target == nil && b.member.overlapped: // Another Tx may have removed it.
		return errSharedRollback
	case target == nil:
		return nil
	case target.tx != tx, tx != nil && b.history.shared(target.at, tx):
		return errSharedRollback
	}
	return b.settings.Nesting.whyIrreversible(tx, target.since)
}

// needsNewTransaction reports a failure that would recur with the branch's snapshot, locks or server.
func needsNewTransaction(failure *Failure) bool {
	if failure == nil {
		return false
	}
	return failure.Cause == pb.BranchCause_BRANCH_CAUSE_DEADLOCK || failure.Cause == notPrimary ||
		failure.Cause == pb.BranchCause_BRANCH_CAUSE_SERIALIZATION || failure.Cause == readOnly
}

func (b *Branch) returnTo(ctx context.Context, start undoPoint) (err error) {
	if start.savepoint == nil {
		err = b.beginAgain(ctx)
	} else if err = b.conn.Exec(ctx, "ROLLBACK TO SAVEPOINT "+start.savepoint.name); err == nil {
		b.guard.stack.track(sqltext.Command{Verb: sqltext.RollbackTo, Name: start.savepoint.name}, savepoint{})
	}
	if err != nil || b.promotion == nil || !b.session.PostgreSQL || start.savepoint != nil && !start.local {
		return err
	}
	b.local = b.promotion.local // The rollback has removed the tag, and a new transaction has another start time.
	return b.Promote(ctx, b.promotion.registered)
}

func (b *Branch) beginAgain(ctx context.Context) (err error) {
	if b.steps.MarkerCheck != "" && hasToken(b.conn.Exec(ctx, b.steps.MarkerCheck), b.steps.EndedToken) {
		return b.refuseEnded()
	}
	if err := b.abandonWork(ctx); err != nil {
		return err
	}
	b.member.worked, b.guard.stack = false, nil
	if b.Local() && b.local.driver != nil {
		b.local.driver, err = b.conn.(*drivers.SQL).Begin(ctx, b.member.mode)
		return err
	}
	return b.run(ctx, b.begin)
}
