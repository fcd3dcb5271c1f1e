package assent

import (
	"context"
	"fmt"
	"strings"
	"time"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/transport"
	"assent.example/assent.git/clients/go/internal/values/timing"
	"google.golang.org/grpc/codes"
)

// LockOptions configure a request for a named lock.
type LockOptions struct {
	// Wait is the longest wait, at most an hour. Zero does not wait.
	Wait time.Duration
	// Shared admits other shared holders.
	Shared bool
	// Label describes the holder to operators and other waiters.
	Label string
}

// Lock takes a named lock until every database has finished the transaction. It returns the fencing token,
// which is higher than that of every earlier grant.
func (tx *Tx) Lock(ctx context.Context, name string, options LockOptions) (uint64, error) {
	op, err := tx.start(ctx)
	if err != nil {
		return 0, err
	}
	if err := options.check(name); err != nil {
		return 0, op.End(err)
	}
	if err := tx.promote(op.Context()); err != nil {
		return 0, op.End(err)
	}
	tx.mu.Lock()
	tx.locking = true
	tx.mu.Unlock()
	reply, failure := tx.client.acquire(op.Context(), name, options, &pb.LockOwner{Gtrid: tx.gtrid}, tx.token)
	switch {
	case failure == nil && reply.Token != 0:
		return reply.Token, op.End(nil)
	case failure == nil:
		refusal := notAvailable(name, options, reply)
		abort := branchAbort(tx.gtrid, "", pb.BranchCause_BRANCH_CAUSE_LOCK_TIMEOUT, "", refusal.Message)
		abort.Err = refusal
		return 0, op.End(abort)
	case failure.Denied():
		return 0, op.End(deniedWork(tx.gtrid, "", failure))
	case transport.Transient(failure) || failure.Code == codes.Aborted || failure.Reason() == pb.Reason_REASON_NOT_ACTIVE:
		return 0, op.End(unavailable(tx.gtrid, failure, true))
	}
	return 0, op.End(callError(tx.gtrid, failure))
}

func (o LockOptions) check(name string) error {
	return firstError(checkText("the lock's name", name, 256), checkText("the label", o.Label, 128),
		checkDuration("Wait", o.Wait, time.Hour))
}

func (c *Client) acquire(ctx context.Context, name string, o LockOptions, owner *pb.LockOwner, token string) (
	*pb.AcquireLockReply, *transport.Failure) {
	request := &pb.AcquireLockRequest{Name: name, Owner: owner, Shared: o.Shared, WaitMs: timing.ToMs(o.Wait),
		Label: o.Label, TransactionToken: token, ConfirmsGrant: owner.Client != 0}
	reply, waitEnds := &pb.AcquireLockReply{}, time.Now().Add(o.Wait)
	return reply, c.coordinators.Do(ctx, transport.Call{Method: "LockService/AcquireLock", Request: request, Reply: reply,
		Group: transport.FirstGroup, RetryFor: o.Wait + c.config.Timeouts.Begin, ServerWait: o.Wait,
		RetryIf: func(f *transport.Failure) bool {
			request.WaitMs = timing.ToMs(timing.Left(waitEnds))
			return transport.Transient(f)
		}})
}

func notAvailable(name string, o LockOptions, reply *pb.AcquireLockReply) *Error {
	var holders []string
	for _, holder := range reply.Holders {
		switch {
		case holder.Label != "":
			holders = append(holders, quote(holder.Label))
		case holder.Owner.GetGtrid() != "":
			holders = append(holders, "transaction "+holder.Owner.Gtrid)
		default:
			holders = append(holders, fmt.Sprint("client ", holder.Owner.GetClient()))
		}
	}
	why := "earlier requests were waiting for it"
	if len(holders) > 0 {
		why = "it is held by " + strings.Join(holders, ", ")
	}
	return &Error{Kind: ErrLockNotAvailable, Message: fmt.Sprintf("lock %s was not granted within %v: %s", quote(name), o.Wait, why)}
}
