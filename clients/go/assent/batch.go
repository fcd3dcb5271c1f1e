package assent

import (
	"context"
	"fmt"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/transport"
	"assent.example/assent.git/clients/go/internal/values"
	"assent.example/assent.git/clients/go/internal/values/timing"
	"google.golang.org/protobuf/proto"
)

const batchBytesMax = 1 << 20

// BatchResult is the result of a committed batch.
type BatchResult struct {
	Results []*Result // One for each statement.
	Status  Status
}

// Batch runs up to 100 statements and commits them, in one call to a coordinator. The statements of one
// resource run together, and the resources follow the order of their first statements. It retries as Run
// does, but after a lost reply only with an IdempotencyKey.
func (c *Client) Batch(ctx context.Context, statements []Statement, options ...Option) (*BatchResult, error) {
	o, err := c.collect(ctx, "Batch", forBatch, options)
	if err != nil {
		return nil, err
	}
	b := &batch{client: c, options: o}
	if b.request, err = batchRequest(statements, o); err != nil {
		return nil, err
	}
	if err := c.admit(ctx); err != nil {
		return nil, err
	}
	defer c.leave()
	var result *BatchResult
	err = retry(ctx, o.retryFor, func() (again bool, err error) {
		result, err = b.attempt(ctx)
		return worthRetrying(err) && (b.lost == "" || o.key != ""), err
	})
	return result, b.explain(ctx, err)
}

func batchRequest(statements []Statement, o *options) (*pb.BatchRequest, error) {
	if len(statements) == 0 || len(statements) > statementsPerCallMax {
		return nil, values.Invalid("the batch has %d statements: pass 1 to %d, or use Run", len(statements), statementsPerCallMax)
	}
	request := &pb.BatchRequest{ClientKey: o.key, Label: o.label, TimeoutMs: timing.ToMs(o.timeout), Protocol: o.protocol}
	if o.isolation == pb.TransactionIsolation_TRANSACTION_ISOLATION_SERIALIZABLE {
		request.Isolation = pb.IsolationLevel_ISOLATION_LEVEL_SERIALIZABLE
	}
	for i, statement := range statements {
		e, err := statement.encode()
		if err != nil {
			return nil, fmt.Errorf("statement %d: %w", i+1, err)
		}
		request.Statements = append(request.Statements, &pb.BatchStatement{Resource: statement.Resource,
			Sql: e.wire.Sql, Parameters: e.wire.Parameters, Expect: e.expect})
	}
	if size := proto.Size(request); size > batchBytesMax {
		return nil, values.Invalid("the batch has %d bytes: at most %d are allowed; use Run", size, batchBytesMax)
	}
	return request, nil
}

type batch struct {
	client  *Client
	options *options
	request *pb.BatchRequest
	lost    string // The error of an attempt that may have committed, or may still do so.
}

func (b *batch) mayResend(f *transport.Failure) bool {
	if f.Answered || f.NeverSent || !transport.Inconclusive(f) {
		return transport.Transient(f)
	}
	b.lost = f.Message
	return b.options.key != ""
}

func (b *batch) attempt(ctx context.Context) (*BatchResult, error) {
	if err := ctx.Err(); err != nil {
		return nil, &AbortError{Cause: CauseClientRollback, Message: err.Error(), Err: err}
	}
	c, reply := b.client, &pb.BatchReply{}
	if failure := c.coordinators.Do(b.options.traced(ctx), transport.Call{Method: "BatchService/Batch", Request: b.request, Reply: reply,
		Group: transport.AnyGroup, RetryFor: c.config.Timeouts.Begin, RetryIf: b.mayResend,
		ServerWait: b.options.timeoutOrDefault()}); failure != nil {
		return nil, notBegun(failure)
	}
	if reply.AlreadyCommitted {
		return nil, alreadyCommitted(b.options.key, reply.Gtrid)
	}
	decision := &pb.CommitReply{Outcome: reply.Outcome, Applied: reply.Applied, Pending: reply.Pending,
		Abort: reply.Abort, Heuristic: reply.Heuristic}
	if !settled(decision) { // The statements have succeeded, and the leader has changed.
		if failure := c.coordinators.Do(ctx, transport.Call{Method: "TransactionService/Commit",
			Request: &pb.CommitRequest{Gtrid: reply.Gtrid}, Reply: decision, Group: transport.GroupOf(reply.Gtrid),
			RetryFor: c.config.Timeouts.Commit, RetryIf: transport.Inconclusive,
			Settled: func() bool { return settled(decision) }}); failure != nil {
			return nil, outcomeUnknown(reply.Gtrid, failure.Message, failure.Cause)
		}
	}
	result := &BatchResult{Status: statusOfCommit(reply.Gtrid, decision)}
	c.warnIfHeuristic(result.Status)
	if abort := result.Status.Abort; abort != nil && reply.FailedStatement != nil {
		abort.Statement = int(*reply.FailedStatement) + 1
		abort.Message = fmt.Sprintf("statement %d: %s", abort.Statement, abort.Message)
	}
	if err := result.Status.err(); err != nil {
		return nil, err
	}
	for _, wire := range reply.Results {
		result.Results = append(result.Results, newResult(wire))
	}
	return result, nil
}

// explain keeps the failure of a later attempt from hiding that an earlier one may commit.
func (b *batch) explain(ctx context.Context, err error) error {
	if e, ok := err.(*Error); err == nil || b.lost == "" || ok && (e.Kind == ErrAlreadyCommitted || e.Kind == ErrAtomicityViolated) {
		return err
	}
	remedy := "repeat the call with the same idempotency key"
	if b.options.key == "" {
		remedy = "check the data before you repeat the batch. An IdempotencyKey makes retries safe"
	}
	return &OutcomeUnknownError{Message: b.lost + ": " + remedy, Err: ctx.Err()}
}
