package assent

import (
	"context"
	"errors"
	"fmt"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/branch/own"
	"assent.example/assent.git/clients/go/internal/branch/work"
	"assent.example/assent.git/clients/go/internal/transport"
	"assent.example/assent.git/clients/go/internal/values"
	"assent.example/assent.git/clients/go/internal/values/timing"
	"google.golang.org/protobuf/proto"
)

const (
	statementsPerCallMax = 100
	callBytesMax         = 8 << 20 // Half of an agent's limit.
)

var errMalformedReply = errors.New("assent: the server's reply is incomplete; please report this")

// agentBranch is a branch whose database session its agent holds. Only the holder of turn may use it.
type agentBranch struct {
	tx       *Tx
	resource string
	turn     work.Turn
	opening  *pb.OpenRequest
	agent    string // The agent's address, once the branch is open.
	gid      string
	seq      uint64 // Sequence number of the last call with statements.
	prepared bool
	ticket   *pb.Ticket
	options  *BranchOptions // Set by Tx.Open.

	savepoints own.AgentSavepoints
	parked     callSavepoints
}

// takeAgentBranch finds or adds the resource's branch, and waits for its turn.
func (tx *Tx) takeAgentBranch(op *work.Operation, resource string) (*agentBranch, error) {
	if err := tx.nesting.CallAgent(tx.scope); err != nil {
		return nil, err
	}
	if err := tx.promote(op.Context()); err != nil {
		return nil, err
	}
	if err := tx.takeTurn(op.Context()); err != nil {
		return nil, err
	}
	branch, err := tx.agentBranch(resource)
	if err == nil {
		err = op.Take(&branch.turn, resource)
	}
	if err == nil && branch.prepared {
		err = values.Invalid("%s accepts no more statements in this transaction after one with Last", resource)
	}
	return branch, err
}

func (tx *Tx) agentBranch(resource string) (*agentBranch, error) {
	tx.mu.Lock()
	defer tx.mu.Unlock()
	if tx.stuck {
		return nil, ErrTxDone
	}
	if branch := tx.held[resource]; branch != nil {
		return branch, nil
	}
	for _, branch := range tx.own {
		if branch.Source.Resource == resource { // Two sessions would not see each other's changes.
			return nil, values.Invalid("%s uses the application's connection in this transaction: run the statement there", resource)
		}
	}
	if err := tx.checkSecondJoin(resource); err != nil {
		return nil, err
	}
	opening := &pb.OpenRequest{Token: tx.token, ReadOnly: tx.isSnapshot()}
	if registered := tx.registered[resource]; registered != nil {
		opening.Gid, opening.AgentIncarnation = registered.Gid, registered.AgentIncarnation
	} else {
		opening.Gtrid, opening.Resource, opening.OpenId = tx.gtrid, resource, own.NewID()
	}
	if tx.held == nil {
		tx.held = map[string]*agentBranch{}
	}
	tx.held[resource] = &agentBranch{tx: tx, resource: resource, opening: opening}
	return tx.held[resource], nil
}

// run sends the statements in as few calls as the agent's limits allow.
func (b *agentBranch) run(ctx context.Context, statements []encoded) (results []*Result, err error) {
	for len(statements) > 0 {
		var call []*pb.Statement
		for size := 0; len(call) < len(statements) && len(call) < statementsPerCallMax; {
			next := statements[len(call)].wire
			if size += proto.Size(next); size > callBytesMax && len(call) > 0 {
				break
			}
			if err := b.beginCall(ctx, next); err != nil {
				return nil, err
			}
			call = append(call, next)
		}
		replies, err := b.send(ctx, call, statements[len(call)-1].last && b.tx.parked == nil) // Other calls may follow.
		if err != nil {
			return nil, err
		}
		for i, reply := range replies {
			result := newResult(reply)
			if expect := statements[i].expect; expect != nil && uint64(result.RowsAffected) != *expect {
				return nil, &AbortError{GTRID: b.tx.gtrid, Cause: CauseClientRollback, Resource: b.resource, Message: fmt.Sprintf(
					"%s: the statement changed or returned %d rows, not %d", b.resource, result.RowsAffected, *expect)}
			}
			results = append(results, result)
		}
		statements = statements[len(call):]
	}
	return results, nil
}

// savepointsAfter fails if a statement would roll back across a call of a service.
func (b *agentBranch) savepointsAfter(statements ...*pb.Statement) (after own.AgentSavepoints, err error) {
	c := b.tx.client
	after = b.savepoints
	for _, statement := range statements {
		if after, err = after.After(statement.Sql, &b.tx.nesting, c.hosts != nil || c.safeguards.On()); err != nil {
			break
		}
	}
	return after, err
}

// send opens the branch if necessary, and returns one successful result for each statement.
func (b *agentBranch) send(ctx context.Context, statements []*pb.Statement, prepare bool) ([]*pb.StatementResult, error) {
	savepoints, err := b.savepointsAfter(statements...)
	if err != nil {
		return nil, err
	}
	if len(statements) > 0 {
		b.seq++
	}
	var reply pb.ExecuteReply
	var failure *transport.Failure
	if b.agent == "" {
		failure = b.open(ctx, statements, prepare, &reply)
	} else {
		failure = b.tx.client.agents.Do(ctx, b.agent, transport.AgentCall{Method: "Execute", Deadline: b.tx.deadline, Reply: &reply,
			Request: &pb.ExecuteRequest{Gid: b.gid, Seq: b.seq, Statements: statements, Prepare: prepare}})
	}
	if failure != nil {
		return nil, agentError(b.tx.gtrid, b.resource, failure)
	}
	for _, result := range reply.Results {
		if result.Error != nil {
			return nil, b.statementError(result.Error)
		}
	}
	if refusal := reply.Verdict.GetRefusal(); refusal != nil {
		return nil, branchAbort(b.tx.gtrid, b.resource, refusal.Cause, refusal.DatabaseCode, refusal.Message)
	}
	if len(reply.Results) != len(statements) {
		return nil, errMalformedReply
	}
	b.prepared, b.ticket, b.savepoints = prepare, reply.Verdict.GetTicket(), savepoints
	return reply.Results, nil
}

func (b *agentBranch) open(ctx context.Context, statements []*pb.Statement, prepare bool, into *pb.ExecuteReply) *transport.Failure {
	b.opening.Statements, b.opening.Prepare = statements, prepare
	if b.opening.Gid != "" {
		b.opening.RemainingMs = timing.ToMs(timing.Left(b.tx.deadline) + 1)
	}
	var reply pb.OpenReply
	agent, failure := b.tx.client.agents.First(ctx, b.tx.gtrid, b.resource,
		transport.AgentCall{Method: "Open", Request: b.opening, Reply: &reply, Deadline: b.tx.deadline})
	if failure == nil {
		b.agent, b.gid, b.opening = agent, reply.Gid, nil
		into.Results, into.Verdict = reply.Results, reply.Verdict
	}
	return failure
}

func (b *agentBranch) statementError(wire *pb.StatementError) error {
	abort := branchAbort(b.tx.gtrid, b.resource, wire.Cause, wire.DatabaseCode, wire.Message)
	if abort.Retryable { // A failure of the call must let its caller retry the transaction.
		b.tx.irreversible.Store(true)
	}
	if wire.BranchDoomed {
		return abort
	}
	return &StatementError{b.resource, abort.BranchCause, wire.DatabaseCode, wire.Message, abort}
}
