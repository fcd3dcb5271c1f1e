package assent

import (
	"context"
	"sync"

	"assent.example/assent.git/clients/go/internal/branch/own"
	"assent.example/assent.git/clients/go/internal/branch/work"
	"assent.example/assent.git/clients/go/internal/transport"
	"assent.example/assent.git/clients/go/internal/values"
)

// host gives the driver adapters access to a transaction.
type host struct{ tx *Tx }

func (h host) Enter(ctx, request context.Context, source own.Source, texts []string) (*own.Call, error) {
	call, err := h.admit(ctx, request, source, texts)
	if err != nil && len(texts) > 0 {
		h.tx.mu.Lock()
		defer h.tx.mu.Unlock()
		if branch := h.tx.findOwn(source); branch != nil {
			branch.NoteRefusal()
		}
	}
	return call, err
}

func (h host) WithBranch(ctx context.Context, source own.Source, f func(*own.Branch) error) error {
	op, err := h.tx.calls.StartIn(ctx, func() {})
	if err != nil {
		return err
	}
	branch, err := h.take(op, source)
	if err != nil {
		return err
	}
	err = op.End(f(branch))
	if failure, inDatabase := err.(*own.Failure); inDatabase {
		abort := branchAbort(h.tx.id(), failure.Resource, failure.Cause, failure.Code, failure.Message)
		abort.Err, abort.local = failure, h.tx.isLocal()
		return abort
	}
	return err
}

func (h host) Committed() error {
	tx := h.tx
	tx.mu.Lock()
	decides := tx.decideNow != nil && tx.openTx() == nil
	tx.mu.Unlock()
	if !decides {
		return nil
	}
	return tx.decideNow()
}

func (h host) Fail(err error) { h.tx.calls.Fail(err) }

func (h host) TestMode() bool { return h.tx.client.config.TestMode }

func (h host) Scope() *own.Scope { return h.tx.scope }

// take gives op the turn of the source's branch, or ends it.
func (h host) take(op *work.Operation, source own.Source) (*own.Branch, error) {
	if err := h.tx.takeTurn(op.Context()); err != nil {
		return nil, op.End(err)
	}
	branch, err := h.tx.ownBranch(source)
	if err == nil {
		err = op.Take(&branch.Turn, source.Resource)
	}
	if err != nil {
		return nil, op.End(err)
	}
	return branch, nil
}

func (h host) admit(ctx, request context.Context, source own.Source, texts []string) (*own.Call, error) {
	op, err := h.tx.startStatement(ctx)
	if err != nil {
		return nil, err
	}
	branch, err := h.take(op, source)
	if err != nil {
		return nil, err
	}
	if err := branch.Request(request); err != nil {
		return nil, op.End(err)
	}
	if !branch.Begun() {
		if err := h.tx.beginOwn(op.Context(), branch); err != nil {
			return nil, op.End(err)
		}
	}
	call, err := branch.Admit(op, texts)
	if err != nil {
		op.End(err)
	}
	return call, err
}

// findOwn needs tx.mu.
func (tx *Tx) findOwn(source own.Source) *own.Branch {
	for _, branch := range tx.own {
		if branch.Source.Resource == source.Resource && branch.Source.Origin == source.Origin {
			return branch
		}
	}
	return nil
}

// openTx returns a branch with an open sql.Tx, if there is one. It needs tx.mu while calls can start.
func (tx *Tx) openTx() *own.Branch {
	for _, branch := range tx.own {
		if branch.HasOpenTx() {
			return branch
		}
	}
	return nil
}

// txDecides reports whether the only open sql.Tx stands for the whole transaction.
func (tx *Tx) txDecides() bool {
	tx.mu.Lock()
	defer tx.mu.Unlock()
	open := 0
	for _, branch := range tx.own {
		open += branch.OpenTxCount()
	}
	return tx.options.decideAtCommit && open == 1
}

// ownBranch finds or adds the source's branch.
func (tx *Tx) ownBranch(source own.Source) (*own.Branch, error) {
	tx.mu.Lock()
	defer tx.mu.Unlock()
	if tx.stuck {
		return nil, ErrTxDone
	}
	if branch := tx.findOwn(source); branch != nil {
		return branch, nil
	}
	if err := checkResources(source.Resource); err != nil {
		return nil, err
	}
	if source.Acquire == nil {
		return nil, values.Invalid("%s: the pool or connection is nil", source.Resource)
	}
	if tx.isSnapshot() {
		return nil, values.Invalid("%s: a snapshot reads only through the agents: use Tx.Query", source.Resource)
	}
	if tx.parked != nil && !source.Pooled {
		return nil, values.Invalid("%s: with safeguards, a called service keeps its connection until the caller commits: "+
			"use a pool, or pass this connection to Join with Using", source.Resource)
	}
	if tx.hasOtherSession(source) && tx.client.safeguards.Apply(secondSession) {
		return nil, values.Invalid("%s already has a session in this transaction, from another pool or an agent, and a "+
			"second one would not see its changes: use one pool for the resource, and assentsql.OpenReplica for a "+
			"replica", source.Resource)
	}
	if err := tx.checkSecondJoin(source.Resource); err != nil {
		return nil, err
	}
	branch := own.NewBranch(source, tx.branchSettings())
	tx.own = append(tx.own, branch)
	return branch, nil
}

func (tx *Tx) branchSettings() own.Settings {
	c := tx.client
	settings := own.Settings{Client: c.id, InJoin: tx.options.joins, PrimaryCheck: c.intervals.PrimaryCheck,
		TestMode: c.config.TestMode, Safeguards: c.safeguards, Nesting: &tx.nesting, TxDecides: tx.txDecides}
	settings.Autocommit = c.safeguards.On() && tx.options.receipt != nil // The join serves a request.
	if tx.parked != nil {
		settings.Parking = &c.parkingSetup
	}
	return settings
}

const secondJoin values.Hazard = "a transaction has called this service twice, and the second call does not see the " +
	"changes of the first, so both can commit a wrong result"

// checkSecondJoin precedes a new session. It needs tx.mu.
func (tx *Tx) checkSecondJoin(resource string) error {
	c := tx.client
	if tx.joinID == "" || tx.parked != nil || !c.recentJoins.Note(tx.gtrid, resource) || !c.safeguards.Apply(secondJoin) {
		return nil
	}
	return values.Invalid("%s: an earlier call of this transaction has used another session, whose changes this call "+
		"would not see: pass only pools to Join, so that it can keep their sessions between calls", resource)
}

const secondSession values.Hazard = "a transaction has used two sessions for one resource, which do not see each " +
	"other's changes"

// hasOtherSession needs tx.mu. The transaction of a test stands for its pool.
func (tx *Tx) hasOtherSession(source own.Source) bool {
	for _, branch := range tx.own {
		if branch.Source.Resource == source.Resource && !branch.Source.InTestTransaction && !source.InTestTransaction {
			return true
		}
	}
	return tx.held[source.Resource] != nil
}

// connectDeclared takes the connections of Using.
func (tx *Tx) connectDeclared(ctx context.Context) error {
	for _, source := range tx.options.sources {
		branch, err := tx.ownBranch(source)
		if err == nil {
			err = branch.Connect(ctx, tx.promoter == nil)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// beginUnpooled begins the branches on connections that the application could use without a handle. Before
// BEGIN, such a statement would commit independently. The other branches wait for their first statement.
func (tx *Tx) beginUnpooled() error {
	for _, branch := range tx.own {
		if !branch.Source.Pooled {
			if err := tx.beginOwn(tx.ctx, branch); err != nil {
				return err
			}
		}
	}
	return nil
}

// beginOwn performs the steps that the branch still lacks.
func (tx *Tx) beginOwn(ctx context.Context, branch *own.Branch) error {
	if local, err := tx.staysLocal(ctx, branch); err != nil || branch.Begun() {
		return err
	} else if local {
		return branch.BeginLocal(ctx)
	}
	ctx, cancel := context.WithDeadline(ctx, tx.deadline.Add(transport.DeadlineSlack)) // A pool may be exhausted.
	defer cancel()
	if tx.parked != nil {
		if err := tx.connectParked(ctx, branch); err != nil {
			return err
		}
	} else if err := branch.Connect(ctx, true); err != nil {
		return err
	}
	if branch.GID == "" {
		if err := tx.registerOwn(ctx, branch); err != nil {
			return err
		}
	}
	return branch.Begin(ctx)
}

// usedOwn returns the registered branches that have begun.
func (tx *Tx) usedOwn() (used []*own.Branch) {
	for _, branch := range tx.own {
		if branch.Used() && !branch.Local() {
			used = append(used, branch)
		}
	}
	return used
}

// prepareOwn returns the first failure.
func (tx *Tx) prepareOwn() error {
	branches := append(tx.usedOwn(), tx.localOwn()...)
	for _, failure := range concurrently(branches, func(b *own.Branch) *own.Failure { return b.Prepare(tx.preparing) }) {
		if failure != nil {
			return failure
		}
	}
	return nil
}

// endOwn runs a step that ends branches, even if the caller's context has ended.
func (tx *Tx) endOwn(branches []*own.Branch, step func(*own.Branch, context.Context)) {
	if len(branches) == 0 {
		return
	}
	ctx, cancel := cleanupContext(tx.caller, tx.client.config.Timeouts.Rollback)
	defer cancel()
	concurrently(branches, func(b *own.Branch) bool {
		step(b, ctx)
		return true
	})
}

// leaveOwnToAgents also releases the connections that were never used.
func (tx *Tx) leaveOwnToAgents() {
	for _, branch := range tx.own {
		branch.LeaveToAgent()
	}
}

func concurrently[R any](branches []*own.Branch, step func(*own.Branch) R) []R {
	results := make([]R, len(branches))
	var others sync.WaitGroup
	for i := len(branches) - 1; i > 0; i-- {
		others.Go(func() { results[i] = step(branches[i]) })
	}
	if len(branches) > 0 {
		results[0] = step(branches[0])
	}
	others.Wait()
	return results
}
