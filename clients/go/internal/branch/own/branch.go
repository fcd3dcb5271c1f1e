package own

import (
	"context"
	"fmt"
	"time"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/branch/work"
	"assent.example/assent.git/clients/go/internal/drivers"
	"assent.example/assent.git/clients/go/internal/generated/dberrors"
	"assent.example/assent.git/clients/go/internal/values"
	"assent.example/assent.git/clients/go/internal/values/timing"
)

type state int

const (
	taken      state = iota // The connection is ready for a branch.
	working                 // PREPARE was not sent, so the work can be abandoned.
	prepared                // PREPARE was sent, and may have taken effect.
	committing              // A one-phase COMMIT may have been sent.
	over                    // The connection is released or closed.
)

// Settings are the same for all branches of a transaction.
type Settings struct {
	Client       uint64
	InJoin       bool
	PrimaryCheck time.Duration
	TestMode     bool
	Safeguards   *values.Safeguards
	Nesting      *Nesting
	// TxDecides reports whether the Tx that is ending stands for the whole transaction. It may be nil.
	TxDecides func() bool
	// Autocommit means that without Assent, each statement outside a Tx or a nested scope would commit by itself.
	Autocommit bool
	// Parking is nil unless the branch serves several calls.
	Parking *Parking
}

// Branch is an app-held branch. While the transaction accepts work, only the holder of Turn may use it.
// A branch that may be prepared is never ended before the outcome is known.
type Branch struct {
	Source Source
	Turn   work.Turn
	GID    string
	Held   *pb.AppHeld

	settings   Settings
	conn       drivers.Conn
	key        any
	session    *session
	statements *pb.BranchStatements
	steps      *pb.BranchSteps
	state      state
	guard      guard
	vote       vote
	member     member
	history    history
	parked     parked
	checkout   checkout
	begin      []string   // The statements that began the transaction on the connection.
	local      *localTx   // Nil unless Local.
	promotion  *promotion // Nil unless it was promoted.
	used       bool       // The branch was begun on the connection, or that was tried.
	discarded  bool
	escaped    bool
	missing    bool
	finishErr  error
	starved    func() bool // From Source.Watch, in a join.
}

// NewBranch returns a branch without a connection.
func NewBranch(source Source, settings Settings) *Branch {
	return &Branch{Source: source, settings: settings, state: over,
		vote: vote{verifier: verifier{settings.Client, source.Resource}}}
}

// Used reports whether the branch was begun on its connection.
func (b *Branch) Used() bool { return b.used }

// Connected reports whether Connect has succeeded, and the branch has not ended.
func (b *Branch) Connected() bool { return b.state != over }

// Begun reports whether the branch accepts statements.
func (b *Branch) Begun() bool { return b.state == working }

// Prepared reports whether the branch may be prepared, and has not been finished or left to its agent.
func (b *Branch) Prepared() bool { return b.state == prepared }

// Discarded reports whether the connection was closed.
func (b *Branch) Discarded() bool { return b.discarded }

// Escaped reports whether the application has ended the transaction on the connection.
func (b *Branch) Escaped() bool { return b.escaped }

// Missing reports whether Commit found that the server or another session had ended the prepared branch.
func (b *Branch) Missing() bool { return b.missing }

// FinishError returns why Commit or Rollback has failed, or nil.
func (b *Branch) FinishError() error { return b.finishErr }

// StarvesPool reports whether a request may be waiting for the connection of a join.
func (b *Branch) StarvesPool() bool { return b.starved != nil && b.starved() }

// Connect obtains the connection, unless the branch has one. If identify is set, it also sets Held.
func (b *Branch) Connect(ctx context.Context, identify bool) error {
	if !b.Connected() {
		if err := b.acquire(ctx); err != nil {
			return err
		}
	}
	if !identify || b.Held != nil {
		return nil
	}
	if err := b.checkIdle(ctx); err != nil {
		return err
	}
	b.hold()
	return nil
}

func (b *Branch) checkIdle(ctx context.Context) error {
	if busy, err := b.inspect(ctx); busy ||
		err != nil && drivers.Describe(err).Cause(dberrors.Statement) == pb.BranchCause_BRANCH_CAUSE_TRANSACTION_FAILED {
		return b.refuseInTransaction()
	} else if err != nil {
		return b.failToBegin(ctx, err)
	}
	return nil
}

func (b *Branch) acquire(ctx context.Context) error {
	if b.settings.InJoin && b.Source.Watch != nil {
		b.starved = b.Source.Watch()
	}
	ctx, done := b.forCheckout(ctx)
	conn, err := b.Source.Acquire(ctx)
	done()
	if err != nil {
		b.discarded = true
		return newFailure(b.Source.Resource, dberrors.Connect, "no connection is available", drivers.Describe(err))
	}
	b.conn, b.key = conn, conn.Key()
	cached := b.key != nil
	if !cached {
		b.key = b
	}
	if b.session = sessions.take(b.key); b.session == nil {
		conn.Release()
		return values.Invalid("%s: the connection is already in an Assent transaction: use a separate connection "+
			"for each transaction and resource", b.Source.Resource)
	}
	b.state = taken
	return nil
}

func (b *Branch) hold() {
	age := min(time.Since(b.session.identifiedAt), 1000*time.Hour).Truncate(time.Second)
	b.Held = &pb.AppHeld{ConnectionId: b.session.ID, Finisher: pb.Finisher_FINISHER_APP, AgeMs: timing.ToMs(age)}
}

// inspect identifies a new session, and reports whether it is in a PostgreSQL transaction, where BEGIN would
// only warn. XA START fails instead.
func (b *Branch) inspect(ctx context.Context) (busy bool, err error) {
	status := b.conn.Status()
	if status != drivers.StatusUnknown && status != drivers.StatusIdle {
		return true, nil
	}
	if err := b.identifySession(ctx); err != nil {
		return false, err
	}
	if b.session.PostgreSQL && status == drivers.StatusUnknown {
		return drivers.ProbeTransaction(ctx, b.conn)
	}
	return false, nil
}

func (b *Branch) identifySession(ctx context.Context) error {
	if b.session.ID != "" {
		return nil
	}
	identity, err := b.conn.Identify(ctx)
	if err == nil {
		b.session.Identity, b.session.identifiedAt = identity, time.Now()
	}
	return err
}

func (b *Branch) refuseInTransaction() error {
	if b.Source.Pooled {
		b.discard() // A transaction has leaked into the pool.
	} else {
		b.release()
	}
	return values.Invalid("%s: the connection is already in a transaction: commit it or roll it back first",
		b.Source.Resource)
}

// Register takes the reply of Begin, AddBranch or Enlist.
func (b *Branch) Register(gid, kind string, statements *pb.BranchStatements) error {
	if err := b.checkKind(kind); err != nil {
		return err
	}
	b.parked.compound = kind == "mariadb" && b.settings.Parking != nil
	steps := statements.GetSteps()
	if steps == nil && statements != nil {
		steps = legacySteps(statements, b.session.PostgreSQL, b.Held.Mark)
	}
	return b.adopt(gid, statements, steps)
}

func (b *Branch) checkKind(kind string) error {
	if (kind == "postgresql") != b.session.PostgreSQL {
		return values.Invalid("%s is a %s resource, but its connection is to another kind of database: check the "+
			"resource's name", b.Source.Resource, kind)
	}
	return nil
}

func (b *Branch) adopt(gid string, statements *pb.BranchStatements, steps *pb.BranchSteps) error {
	if gid == "" || len(statements.GetBegin()) == 0 && !b.Local() || len(statements.Prepare) == 0 || len(statements.Abandon) == 0 ||
		len(steps.Commit) == 0 || len(steps.Rollback) == 0 || b.session.PostgreSQL && steps.MarkerCheck == "" {
		return b.refuseIncomplete()
	}
	b.GID, b.statements, b.steps = gid, statements, steps
	return nil
}

func (b *Branch) refuseIncomplete() error {
	return fmt.Errorf("assent: %s: the server returned incomplete statements for the branch", b.Source.Resource)
}

// Begin starts the registered branch on its connection.
func (b *Branch) Begin(ctx context.Context) error {
	b.used = true
	if err := b.checkAndMark(ctx); err != nil {
		return b.failToBegin(ctx, err)
	}
	statements := b.withMode(append([]string{}, b.statements.Begin...))
	if b.steps.Marker != "" {
		statements = append(statements, b.steps.Marker)
	}
	statements = append(statements, b.statements.Tag...)
	var err error
	if b.settings.Parking != nil {
		err = b.beginParked(ctx, statements)
	} else {
		b.begin = b.combine(statements...)
		err = b.run(ctx, b.begin)
	}
	return b.noteBegun(ctx, err)
}

// noteBegun takes the result of the statements that begin the transaction.
func (b *Branch) noteBegun(ctx context.Context, err error) error {
	switch {
	case err == nil:
		b.state = working
		return nil
	case drivers.Describe(err).Has(dberrors.InTransaction, dberrors.Statement):
		return b.refuseInTransaction()
	}
	return b.failToBegin(ctx, err)
}

// failToBegin closes the connection, which may be lost, on a standby, or halfway into the branch.
func (b *Branch) failToBegin(ctx context.Context, err error) error {
	failure := b.failure(ctx, dberrors.Statement, "its connection could not begin a branch", drivers.Describe(err))
	if failure.Cause == notPrimary {
		failure.Message = "its connection is to a standby or a read-only server"
	}
	b.discardAfterFailure()
	return failure
}

func (b *Branch) checkAndMark(ctx context.Context) error {
	s, now, demoted := b.session, time.Now(), demotions.Load()
	var statements []string
	checks := b.statements.CheckPrimary != "" && (now.Sub(s.checkedAt) >= b.settings.PrimaryCheck || s.checkedAfter != demoted)
	if checks {
		statements = append(statements, b.statements.CheckPrimary)
	}
	if !s.marked && b.statements.Mark != "" {
		statements = append(statements, b.statements.Mark)
	}
	if err := b.run(ctx, b.combine(statements...)); err != nil {
		return err
	}
	s.marked = s.marked || b.statements.Mark != ""
	if checks {
		s.checkedAt, s.checkedAfter = now, demoted
	}
	return nil
}

// failure classifies an error of the connection. Drivers close it when a context ends, which is not a database failure.
func (b *Branch) failure(ctx context.Context, phase dberrors.Phase, what string, e drivers.Error) *Failure {
	failure := newFailure(b.Source.Resource, phase, what, e)
	if ctx.Err() != nil {
		failure.Cause, b.guard.broken = statementFailed, true
	} else if failure.Cause == connectionLost || e.Has(dberrors.SessionEnded, phase) || b.conn.Closed() {
		b.guard.broken = true
		if e.Code == "" {
			failure.Cause = connectionLost
		}
	}
	return failure
}

func (b *Branch) release() {
	b.guard.closeStatements()
	if b.Source.Pooled && b.used && b.guard.refused.Load() || !b.parked.leave(b.conn) {
		b.discard()
		return
	}
	b.state = over
	sessions.put(b.key, b.key != b)
	b.conn.Release()
}

func (b *Branch) discard() {
	b.state, b.discarded = over, true
	if b.Local() && b.local.driver != nil {
		go b.local.driver.Rollback() // database/sql closes a connection only after its transaction.
	}
	b.conn.Discard()
	sessions.put(b.key, false)
}

// discardAfterFailure also makes all connections check their server. It may be demoted, and they would
// wait there for this branch's locks.
func (b *Branch) discardAfterFailure() {
	demotions.Add(1)
	b.discard()
}
