package assent

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/branch/outside"
	"assent.example/assent.git/clients/go/internal/branch/own"
	"assent.example/assent.git/clients/go/internal/branch/receipts"
	"assent.example/assent.git/clients/go/internal/branch/work"
	"assent.example/assent.git/clients/go/internal/transaction"
	"assent.example/assent.git/clients/go/internal/values"
	"assent.example/assent.git/clients/go/internal/values/timing"
)

// HeaderName is the HTTP header and gRPC metadata key that carries a transaction to another service.
const HeaderName = "assent-transaction"

// CallHeaderName carries the id of a call whose caller collects its receipt, and ReceiptHeaderName that receipt.
const (
	CallHeaderName    = "assent-call"
	ReceiptHeaderName = "assent-receipt"
)

// prepareGrace is how long PREPARE may continue after the caller's context has ended. Interrupting it
// closes the connection, and its locks then stay until the agent finds the branch.
const prepareGrace = time.Second

// overdueGrace is how long calls may continue after the deadline, so that an agent can report why it has ended
// a statement. Nothing else ends one on the application's connection.
const overdueGrace = time.Second

// Tx is a transaction or a join, valid until its function returns. It has no Commit or Rollback: the
// function's result decides. Several goroutines may use it, and the function must wait for them.
//
// A failed call prevents the commit, even if the function ignores the error. So does a call that is still
// running, or whose rows are still open, when the function returns.
type Tx struct {
	*txState
	scope  *own.Scope      // Nil unless this is the view of a nested scope with safeguards.
	scoped context.Context // That scope's context.
}

// txState is common to a transaction and its nested scopes.
type txState struct {
	client  *Client
	options *options
	joinID  string // Empty unless it is a join.
	calls   work.Set
	nesting own.Nesting
	parked  *parkedCall // Nil unless it is a join in the sessions of a parking.

	account        receipts.Account
	settled        *pb.CallAccount // The account's state when the function returned.
	checksAccounts bool            // The leader checks accounts. Set like gtrid.
	callsByHand    atomic.Int32    // Calls of BeginCall that have not ended.
	headerTaken    atomic.Bool     // The application has called Header.
	irreversible   atomic.Bool     // It may have had an effect that no savepoint undoes.

	promoter  *promoter    // Nil unless the transaction has begun locally.
	testID    string       // Replaces gtrid in the test mode.
	decideNow func() error // Set with DecideAtCommit.

	// The promotion sets these. Read them after promote, or when no call is running.
	gtrid, token, traceParent string
	deadline                  time.Time
	registered                map[string]*pb.RegisteredBranch // Agent-held branches of Begin.

	caller    context.Context // As passed to Run or Join.
	ctx       context.Context // For the application.
	preparing context.Context // Ends a little after the other two.
	cancel    func()          // Ends ctx.
	resume    func()          // Notifies the pools that the function has returned.
	cleanups  []func()

	mu        sync.Mutex
	own       []*own.Branch
	held      map[string]*agentBranch
	exported  bool // Its header may have reached another service.
	locking   bool // It has requested a named lock.
	stuck     bool // Calls have ignored their cancellation, and own is no longer theirs to change.
	callbacks []func()
	noted     []*own.NotedMessage
	status    Status
}

func (c *Client) newTx(ctx context.Context, o *options) *Tx {
	return &Tx{txState: &txState{client: c, options: o, caller: ctx}}
}

// identify is called when the coordinator has accepted the transaction or join.
func (tx *Tx) identify(gtrid, token string) {
	tx.mu.Lock()
	defer tx.mu.Unlock()
	tx.gtrid, tx.token, tx.status = gtrid, token, Status{GTRID: gtrid}
}

// id returns gtrid to a goroutine that could run during the promotion.
func (tx *Tx) id() string {
	tx.mu.Lock()
	defer tx.mu.Unlock()
	return tx.gtrid
}

// activate makes the contexts. A local transaction may have no deadline.
func (tx *Tx) activate(deadline time.Time) {
	ctx := context.WithValue(outside.Watch(tx.caller, tx.client.hosts, tx.bypassed), own.HostKey{}, host{tx})
	tx.resume = tx.client.pools.Enter(tx.caller)
	tx.cleanups = append(make([]func(), 0, 4), tx.resume)
	preparing, cancelPreparing := context.WithCancel(context.WithoutCancel(tx.caller))
	if tx.preparing = preparing; deadline.IsZero() {
		tx.ctx, tx.cancel = context.WithCancel(ctx)
	} else {
		tx.ctx, tx.cancel = context.WithDeadline(ctx, deadline)
		tx.limit(deadline)
	}
	tx.cleanups = append(tx.cleanups, tx.cancel, cancelPreparing)
	if tx.caller.Done() == nil {
		return
	}
	stop := context.AfterFunc(tx.caller, func() {
		tx.calls.Fail(tx.caller.Err())
		tx.calls.Interrupt()
		timing.Sleep(preparing, prepareGrace)
		cancelPreparing()
	})
	tx.cleanups = append(tx.cleanups, func() { stop() })
}

// limit sets the deadline, once.
func (tx *Tx) limit(deadline time.Time) {
	overdue := time.AfterFunc(time.Until(deadline)+overdueGrace, func() {
		tx.calls.Fail(tx.deadlinePassed())
		tx.calls.Interrupt()
	})
	var cancel context.CancelFunc
	tx.preparing, cancel = context.WithDeadline(tx.preparing, deadline.Add(prepareGrace))
	tx.deadline, tx.cleanups = deadline, append(tx.cleanups, cancel, func() { overdue.Stop() })
}

// release ends the contexts and timers.
func (tx *Tx) release() {
	for _, cleanup := range tx.cleanups {
		cleanup()
	}
}

func (tx *Tx) deadlinePassed() error {
	return newAbort(tx.id(), &pb.Abort{Cause: pb.AbortCause_ABORT_CAUSE_DEADLINE_PASSED,
		Message: "its function was still running at the deadline: do less work, or raise Timeout"})
}

// FromContext returns the transaction of a context that is derived from Tx.Context, or nil.
func FromContext(ctx context.Context) *Tx {
	h, _ := ctx.Value(own.HostKey{}).(host)
	return h.tx
}

// Context carries the transaction to FromContext, and so to the HTTP transport and the gRPC interceptors.
// It ends at the transaction's deadline, and when Run or Join returns.
func (tx *Tx) Context() context.Context {
	if tx == nil {
		return context.Background() // A handle then reports the missing transaction.
	} else if tx.scope != nil {
		return tx.scoped
	}
	return tx.ctx
}

// GTRID returns the transaction's global id. Each attempt of Run has a new one. It promotes a running
// local transaction, and returns "" if no coordinator has begun one.
func (tx *Tx) GTRID() string {
	if tx.testID != "" {
		return tx.testID
	}
	if tx.promoter != nil {
		_ = tx.promote(tx.ctx) // A failure prevents the commit.
	}
	return tx.id()
}

// String keeps the transaction's token out of logs. It does not promote the transaction.
func (tx *Tx) String() string {
	if gtrid := tx.id(); gtrid != "" {
		return "transaction " + gtrid
	}
	return "a local transaction"
}

// GoString does the same for %#v.
func (tx *Tx) GoString() string { return tx.String() }

// TraceParent returns the parent for the spans of the transaction's work, or "" if it is not traced.
// A local transaction is not traced.
func (tx *Tx) TraceParent() string {
	tx.mu.Lock()
	defer tx.mu.Unlock()
	return tx.traceParent
}

// Header returns the value of HeaderName with which another service can join the transaction. Under an
// access policy it contains a secret: keep it out of logs. It promotes a local transaction.
//
// The client cannot see when the value is used, so no later savepoint counts as exact: the failure of a nested
// scope or the rollback of a sql.Tx then rolls back the whole transaction. For the same reason, a later request
// to a listed host without assenthttp.Transport is not detected. BeginCall has neither drawback.
func (tx *Tx) Header() (string, error) {
	header, err := tx.header(true)
	if err == nil {
		tx.headerTaken.Store(true)
	}
	return header, err
}

func (tx *Tx) header(lasting bool) (string, error) {
	op, err := tx.start(context.Background())
	if err != nil {
		return "", err
	}
	defer op.End(nil)
	if err := tx.nesting.Call(tx.scope, lasting); err != nil {
		return "", err
	}
	tx.irreversible.Store(true)
	return tx.export(op.Context())
}

func (tx *Tx) export(ctx context.Context) (string, error) {
	if tx.testID != "" {
		return transaction.FormatHeader(tx.testID, "", tx.options.timeoutOrDefault()), nil
	}
	if err := tx.promote(ctx); err != nil {
		return "", err
	}
	tx.mu.Lock()
	defer tx.mu.Unlock()
	tx.exported = true
	return transaction.FormatHeader(tx.gtrid, tx.token, timing.Left(tx.deadline)), nil
}

// OnCommit registers a function to run after the commit, normally before Run returns. In a join it runs in
// another goroutine, when the caller has committed. It is lost if the process ends first. It does not
// run if tx is that of a nested scope that has failed.
func (tx *Tx) OnCommit(callback func()) error {
	op, err := tx.start(context.Background())
	if err != nil {
		return err
	}
	defer op.End(nil)
	if err := tx.nesting.Hook(tx.scope); err != nil {
		return err
	}
	tx.mu.Lock()
	defer tx.mu.Unlock()
	tx.callbacks = append(tx.callbacks, func() {
		if !tx.scope.Failed() {
			callback()
		}
	})
	return nil
}

// OnCommitContext is OnCommit for a function that needs a context. That has the values of ctx, is not cancelled
// with it, and is marked as by WithoutTransaction.
func (tx *Tx) OnCommitContext(ctx context.Context, callback func(context.Context)) error {
	if tx != nil && ginRequest(ctx) != nil {
		err := values.Invalid("gin reuses a *gin.Context, so the callback could see the values of another request: " +
			"derive its context from c.Request.Context()")
		tx.calls.Fail(err)
		return err
	}
	return tx.OnCommit(func() { callback(WithoutTransaction(context.WithoutCancel(ctx))) })
}

// Status returns the outcome as known to this process, after Run has returned.
func (tx *Tx) Status() Status {
	tx.mu.Lock()
	defer tx.mu.Unlock()
	return tx.status
}

func (tx *Tx) setStatus(status Status) {
	tx.mu.Lock()
	defer tx.mu.Unlock()
	tx.status = status
}

func (tx *Tx) start(ctx context.Context) (*work.Operation, error) {
	if tx == nil {
		return nil, values.Invalid("the transaction is nil: use the one of Run or Join")
	}
	return tx.calls.Start(ctx)
}

// startStatement derives no context from the transaction's own. Calls are interrupted only if the transaction
// cannot commit, so its whole context may end then.
func (tx *Tx) startStatement(ctx context.Context) (*work.Operation, error) {
	if ctx.Done() == tx.ctx.Done() {
		return tx.calls.StartIn(ctx, tx.cancel)
	}
	return tx.calls.Start(ctx)
}

func (tx *Tx) isSnapshot() bool {
	return tx.options.isolation == pb.TransactionIsolation_TRANSACTION_ISOLATION_SNAPSHOT
}

// runCallbacks takes the final status. err explains an unknown or heuristic one.
func (tx *Tx) runCallbacks(status Status, err error) {
	if status.Outcome == Committed && !status.Heuristic {
		for _, callback := range tx.callbacks {
			callback()
		}
	} else if status.Outcome != Aborted && len(tx.callbacks) > 0 {
		tx.client.logf("%d OnCommit callbacks were not run: %v", len(tx.callbacks), err)
	}
}
