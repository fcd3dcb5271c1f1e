package assent

import (
	"context"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/branch/own"
	"assent.example/assent.git/clients/go/internal/branch/receipts"
	"assent.example/assent.git/clients/go/internal/transaction"
	"assent.example/assent.git/clients/go/internal/transport"
	"assent.example/assent.git/clients/go/internal/values"
	"assent.example/assent.git/clients/go/internal/values/timing"
	"google.golang.org/grpc/codes"
)

const (
	joinResultBytesMax  = 1 << 20
	joinMessageBytesMax = 1024
)

// Join calls f in a transaction that another process began; header is the result of its Tx.Header. The work is atomic.
// If Join returns nil, the work commits or rolls back with the caller's. If f fails, the whole transaction is aborted.
// Join does not retry.
//
// Join returns before the caller decides. The client keeps the connections that it took from pools, and finishes
// their branches in the background; see Config.HeldSessionsMax.
//
// With Config.Safeguards, all joins of a transaction share one session for each database, and use it one at a time. If
// f fails in a call that its caller collects (see ReceiptFor), only its own work is rolled back where that is possible,
// and the error matches ErrUndone. Neither applies if Using names a single connection.
//
// With IdempotencyKey, f is not called again after a join with that key has finished in the transaction.
func (c *Client) Join(ctx context.Context, header string, f func(*Tx) error, options ...Option) error {
	_, err := c.JoinResult(ctx, header, func(tx *Tx) ([]byte, error) { return nil, f(tx) }, options...)
	return err
}

// JoinResult is Join for a function with a result. With IdempotencyKey the coordinator stores the result, up
// to 1 MiB for each transaction, and returns it to retries.
func (c *Client) JoinResult(ctx context.Context, header string, f func(*Tx) ([]byte, error), options ...Option) (
	[]byte, error) {
	o, err := c.collect(ctx, "Join", forJoin, options)
	if err != nil {
		return nil, err
	}
	j := &join{Tx: c.newTx(ctx, o)}
	j.joinID = own.NewID()
	if j.gtrid, j.token, err = transaction.ParseHeader(header); err != nil {
		return nil, err
	}
	if c.config.TestMode {
		return j.runInTestMode(f)
	} else if strings.HasPrefix(j.gtrid, testPrefix) {
		return nil, values.Invalid("the caller's client is in the test mode: set Config.TestMode in both services, or in neither")
	}
	if err := c.admit(ctx); err != nil {
		return nil, err
	}
	defer c.leave()
	return j.run(f)
}

// join is a unit of work in another process's transaction (docs/internals/protocols.md 5.5).
type join struct {
	*Tx
	hold *transaction.Hold // Nil unless it keeps sessions after FinishJoin. They are no longer the worker's.
}

func (j *join) run(f func(*Tx) ([]byte, error)) (result []byte, err error) {
	fail, keep := j.abort, j.prepare
	if j.parks() {
		j.enterParking()
		defer j.leaveParking()
		fail, keep = j.undoCall, j.keepCall
	}
	started, err := j.register()
	switch {
	case err != nil:
		return nil, err
	case started.AlreadyFinished && started.ResultDropped:
		return nil, &Error{Kind: ErrResultDropped, GTRID: j.gtrid, Message: "the join with the key " +
			quote(j.options.key) + " has finished in transaction " + j.gtrid}
	case started.AlreadyFinished:
		if started.Resumable {
			j.options.issue(receipts.Receipt{Join: started.FirstJoinId, Effects: started.Effects})
		}
		return started.Result, nil
	}
	j.identify(j.gtrid, j.token)
	j.checksAccounts = started.Resumable
	j.activate(time.Now().Add(timing.FromMs(started.RemainingMs)))
	defer j.release()
	if err := j.begin(started); err != nil {
		return nil, j.abort(&setback{failed: err})
	}
	if s := j.runBody(func(tx *Tx) (err error) {
		result, err = f(tx)
		return err
	}, fail); s != nil {
		return nil, fail(s)
	}
	if err := keep(result); err != nil {
		return nil, err
	}
	if started.Resumable { // Effects include those of its own calls.
		j.options.issue(receipts.Receipt{Join: j.joinID, Effects: j.parked == nil || j.hasEffects()})
	}
	return result, nil
}

func (j *join) begin(started *pb.StartJoinReply) error {
	switch {
	case j.parked == nil:
		if err := j.connectDeclared(j.ctx); err != nil {
			return err
		}
		return j.beginUnpooled()
	case !started.Resumable:
		return errOldLeader
	case started.Holder != "": // No other process has this client's server id.
		return errMalformedReply
	}
	return nil
}

// prepare ends a join that has its own sessions. It always counts as having effects, because its function can see
// the transaction's header.
func (j *join) prepare(result []byte) error {
	if err := firstError(j.prepareOwn(), j.caller.Err()); err != nil {
		return j.abort(&setback{failed: err})
	}
	return j.finishPrepared(result)
}

func (j *join) finishPrepared(result []byte) error {
	request := j.finishRequest(result)
	request.Tickets, request.Released = j.holdOwn()
	err := j.finish(request)
	j.follow(err)
	return err
}

func (j *join) call(ctx context.Context, method string, request, reply any, retryFor time.Duration) *transport.Failure {
	return j.client.coordinators.Do(ctx, transport.Call{Method: "TransactionService/" + method, Request: request,
		Reply: reply, Group: transport.GroupOf(j.gtrid), RetryFor: retryFor, RetryIf: transport.Transient})
}

// register waits while another join with the same key is running.
func (j *join) register() (*pb.StartJoinReply, error) {
	o, timeouts := j.options, j.client.config.Timeouts
	request := &pb.StartJoinRequest{Gtrid: j.gtrid, JoinId: j.joinID, Key: o.key, Fingerprint: o.fingerprint,
		Label: o.label, Token: j.token, Service: j.client.config.Service, CallId: o.callID}
	if o.key != "" { // They distinguish unnamed services. AddBranch detects another replica.
		request.Resources = own.PooledResources()
	}
	ctx := j.caller
	if j.parked != nil {
		process := strconv.FormatUint(j.client.id, 16)
		request.Parking = &pb.Parking{Id: j.parked.parking.ID, Server: process, Process: process}
		// A join that may have started would abort the transaction; a cancelled one is undone.
		ctx = context.WithoutCancel(ctx)
	}
	if request.Label == "" && len(os.Args) > 0 {
		request.Label = printable(filepath.Base(os.Args[0]), 128)
	}
	giveUpAt, pauses := time.Now().Add(timeouts.Work), timing.Backoff{Max: 500 * time.Millisecond}
	for {
		reply := &pb.StartJoinReply{}
		failure := j.call(ctx, "StartJoin", request, reply, timeouts.Begin)
		if failure == nil {
			return reply, nil
		}
		if failure.Code != codes.AlreadyExists || timing.Left(giveUpAt) == 0 ||
			!timing.Sleep(j.caller, pauses.Next(timing.FromMs(failure.Detail.GetRetryDelayMs()))) {
			return nil, j.notStarted(failure)
		}
	}
}

// notStarted is an abort only if the transaction is: an earlier attempt of this request may still commit.
func (j *join) notStarted(failure *transport.Failure) error {
	e := callError(j.gtrid, failure)
	switch {
	case failure.Reason() == pb.Reason_REASON_NOT_ACTIVE:
		if status, _ := j.client.Status(j.caller, j.gtrid); status.Outcome == Aborted {
			return status.Abort
		}
		e.Kind = ErrJoinTooLate
	case failure.Code == codes.AlreadyExists:
		e.Kind, e.Err = ErrKeyInUse, j.caller.Err()
	case e.Kind == ErrInvalid && j.options.key != "" && strings.Contains(failure.Message, "fingerprint"):
		e.Kind = ErrKeyMismatch
	}
	return e
}

func (j *join) finishRequest(result []byte) *pb.FinishJoinRequest {
	request := &pb.FinishJoinRequest{Gtrid: j.gtrid, JoinId: j.joinID, Token: j.token, Account: j.settled}
	if j.options.key != "" {
		if request.ResultDropped = len(result) > joinResultBytesMax; !request.ResultDropped {
			request.Result = result
		}
	}
	return request
}

func (j *join) finish(request *pb.FinishJoinRequest) error {
	var reply pb.FinishJoinReply
	timeouts := j.client.config.Timeouts
	failure := j.call(j.client.background, "FinishJoin", request, &reply, timeouts.Commit)
	if failure != nil {
		// It may have arrived. Only a confirmed rollback makes it safe to report a failure.
		rolledBack, lost := j.sendRollback(pb.LocalCommit_LOCAL_COMMIT_UNSPECIFIED, timeouts.Rollback)
		if lost != nil {
			return outcomeUnknown(j.gtrid, failure.Message, nil)
		}
		if reply.Outcome = rolledBack.Outcome; reply.Outcome == pb.Outcome_OUTCOME_ABORTED {
			cause := unavailable(j.gtrid, failure, transport.Transient(failure))
			if failure.Denied() {
				cause = deniedWork(j.gtrid, "", failure)
			}
			j.rollBackHeld()
			return j.explain(&setback{failed: cause}, rolledBack.Abort)
		}
	}
	switch outcomeOf(reply.Outcome) {
	case Aborted:
		j.rollBackHeld()
		return j.explain(&setback{failed: newAbort(j.gtrid, reply.Abort)}, nil)
	case Expired:
		return outcomeExpired(j.gtrid)
	}
	if reply.Effects { // The leader may know of a call with a forwarded header.
		j.irreversible.Store(true)
	}
	return nil
}

// abort fails the join. Even without a reply the transaction cannot commit, because the join stays unfinished.
func (j *join) abort(s *setback) error {
	if j.parked != nil {
		j.parked.parking.End()
	}
	j.endOwn(j.own, (*own.Branch).Abandon) // This may correct the cause.
	defer j.leaveOwnToAgents()
	failure := j.describe(j.explain(s, nil))
	var reply pb.FinishJoinReply
	if lost := j.call(j.client.background, "FinishJoin", &pb.FinishJoinRequest{Gtrid: j.gtrid, JoinId: j.joinID,
		Failure: failure, Token: j.token}, &reply, j.client.config.Timeouts.Rollback); lost != nil {
		j.client.logf("transaction %s: the failure of a join was not confirmed: %s", j.gtrid, lost.Message)
		return j.explain(s, nil)
	}
	switch outcomeOf(reply.Outcome) {
	case Aborted:
		j.endOwn(j.own, (*own.Branch).Rollback)
	case Committed, Expired:
		return j.notRolledBack(reply.Outcome)
	}
	return j.explain(s, reply.Abort)
}

// describe gives the failure a branch cause only if the caller may retry.
func (j *join) describe(err error) *pb.JoinFailure {
	abort, clean := err.(*AbortError)
	if !clean {
		j.client.logf("a join in transaction %s failed: %q", j.gtrid, err) // Middleware may not pass this on.
		return &pb.JoinFailure{Message: printable(err.Error(), joinMessageBytesMax)}
	}
	failure := &pb.JoinFailure{Message: printable(abort.Message, joinMessageBytesMax)}
	if abort.Retryable {
		failure.BranchCause, failure.DatabaseCode, failure.Resource = abort.BranchCause.toWire(), abort.DatabaseCode, abort.Resource
		if !abort.BranchCause.transient() {
			failure.BranchCause = pb.BranchCause_BRANCH_CAUSE_UNAVAILABLE
		}
	}
	return failure
}
