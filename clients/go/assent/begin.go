package assent

import (
	"context"
	"fmt"
	"time"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/transport"
	"assent.example/assent.git/clients/go/internal/values"
	"assent.example/assent.git/clients/go/internal/values/timing"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
)

const traceParentKey = "traceparent"

// begin sets t.gtrid if there is a transaction to roll back, even if it fails.
func (t *attempt) begin() error {
	if err := t.caller.Err(); err != nil {
		return &AbortError{Cause: CauseClientRollback, Message: err.Error(), Err: err}
	}
	if t.client.config.TestMode && !t.isSnapshot() {
		return t.beginInTestMode()
	} else if t.options.beginsLocally() {
		return t.beginLocal()
	}
	// Transactions that wait for each other's pools must not wait forever.
	ctx, cancel := context.WithTimeout(t.caller, t.options.timeoutOrDefault())
	defer cancel()
	if err := t.connectDeclared(ctx); err != nil {
		return err
	}
	t.plan()
	reply := t.takeBegunAhead()
	if reply == nil {
		var err error
		if reply, err = t.sendBegin(t.caller, t.client.config.Timeouts.Begin); err != nil {
			return err
		}
	}
	t.client.liveness.Attend(t.client.coordinators.LeaderOf(reply.Gtrid))
	if err := t.adopt(reply); err != nil {
		return err
	}
	return t.beginUnpooled()
}

// plan builds the Begin request.
func (t *attempt) plan() {
	o := t.options
	t.request = &pb.BeginRequest{TimeoutMs: timing.ToMs(o.timeout), ClientKey: o.key, Label: o.label,
		Protocol: o.protocol, Client: t.client.id, Isolation: o.isolation, Service: t.client.config.Service}
	for _, resource := range o.resources {
		t.request.Branches = append(t.request.Branches, &pb.BranchRequest{Resource: resource})
	}
	for _, branch := range t.own {
		branch.OfferVote()
		t.request.Branches = append(t.request.Branches, requestFor(branch))
	}
	t.request.OnePhase = t.mayCommitInOnePhase()
}

// takeBegunAhead returns a transaction that an earlier Commit has begun for an equal request, or nil.
func (t *attempt) takeBegunAhead() (reply *pb.BeginReply) {
	r := t.request
	// A promotion asks for the rest of its timeout.
	if r.ClientKey != "" || t.options.traceParent != "" || t.isSnapshot() || t.promoter != nil && r.TimeoutMs != 0 {
		return nil
	}
	shape := fmt.Appendf(nil, "%d %q %d %d %t", r.TimeoutMs, r.Label, r.Protocol, r.Isolation, r.OnePhase)
	for _, branch := range r.Branches {
		held := branch.AppHeld
		if held.GetLocalName() != "" { // It belongs to one transaction.
			return nil
		}
		// The evidence is not part of the shape, because the leader validates each ticket.
		shape = fmt.Appendf(shape, " %q %q %q %t", branch.Resource, held.GetConnectionId(), held.GetMark(), held.GetPromoted())
	}
	t.shape = string(shape)
	reply, t.recurs = t.client.ahead.Take(t.shape)
	return reply
}

func (t *attempt) sendBegin(ctx context.Context, retryFor time.Duration) (*pb.BeginReply, error) {
	ctx, reply := t.options.traced(ctx), &pb.BeginReply{}
	call := transport.Call{Method: "TransactionService/Begin", Request: t.request, Reply: reply, Group: transport.AnyGroup,
		RetryFor: retryFor, RetryIf: transport.Transient}
	if t.isSnapshot() {
		call.Group = transport.FirstGroup
	}
	var header metadata.MD
	if t.options.traceParent != "" {
		call.Options = []grpc.CallOption{grpc.Header(&header)}
	}
	expand := t.client.templates.Offer(t.request.Branches...)
	failure := t.client.coordinators.Do(ctx, call)
	if failure == nil || failure.Cause == nil { // Otherwise the caller has stopped waiting.
		t.client.outage.Note(failure == nil || !transport.Transient(failure) || failure.Code == codes.ResourceExhausted)
	}
	if failure != nil {
		if t.isSnapshot() && failure.Code == codes.FailedPrecondition { // A stuck branch prevents the commit barrier.
			return nil, unavailable("", failure, true)
		}
		return nil, notBegun(failure)
	}
	if reply.Outcome == pb.Outcome_OUTCOME_COMMITTED {
		return nil, alreadyCommitted(t.options.key, reply.Gtrid)
	}
	expand(reply.Branches...)
	if values := header.Get(traceParentKey); len(values) > 0 {
		t.mu.Lock()
		t.traceParent = values[0]
		t.mu.Unlock()
	}
	return reply, nil
}

func (t *attempt) adopt(reply *pb.BeginReply) error {
	o := t.options
	t.identify(reply.Gtrid, reply.Token)
	t.checksAccounts = reply.ChecksAccounts
	t.activate(time.Now().Add(timing.FromMs(reply.RemainingMs)))
	if reply.OnePhase {
		t.localCommit = pb.LocalCommit_LOCAL_COMMIT_NEVER
	}
	// An older coordinator ignores the fields that it does not know.
	if o.protocol != pb.Protocol_PROTOCOL_UNSPECIFIED && reply.Protocol != o.protocol ||
		reply.Isolation != o.isolation || len(reply.Branches) != len(t.request.Branches) {
		return values.Invalid("the coordinator is too old for this protocol or isolation level: upgrade it")
	}
	t.registered = map[string]*pb.RegisteredBranch{}
	for _, branch := range reply.Branches[:len(o.resources)] {
		if branch.Gid != "" { // Otherwise several agents serve it, and Open registers it.
			t.registered[branch.Resource] = branch
		}
	}
	for i, branch := range reply.Branches[len(o.resources):] {
		if err := t.own[i].Register(branch.Gid, branch.Kind, branch.Statements); err != nil {
			return err
		}
	}
	return nil
}
