// These tests use only generated stubs, as docs/guides/client-grpc.md describes. This file is their client.
package stubs

import (
	"context"
	"fmt"
	"log"
	"math/rand"
	"strings"
	"time"

	assent "assent.example/assent.git/clients/go/assentv1"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/status"
)

const (
	tryTimeout = 20 * time.Second // Commit may take prepare_timeout and apply_wait: 10 s and 5 s.
	retryFor   = 30 * time.Second
)

func dial(address string) *grpc.ClientConn {
	// By default gRPC's reconnect backoff grows to two minutes.
	patience := backoff.Config{BaseDelay: 100 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: time.Second}
	conn, err := grpc.NewClient(address, grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithConnectParams(grpc.ConnectParams{Backoff: patience, MinConnectTimeout: 5 * time.Second}))
	if err != nil {
		log.Fatal(err) // The address is invalid. Connection errors appear at the first call.
	}
	return conn
}

// detail returns the ErrorDetail of an Assent error. For other errors it returns nil, whose getters are safe.
func detail(err error) *assent.ErrorDetail {
	for _, one := range status.Convert(err).Details() {
		if found, ok := one.(*assent.ErrorDetail); ok {
			return found
		}
	}
	return nil
}

// group holds the coordinators, one of which is the leader.
type group []assent.TransactionServiceClient

func dialGroup(addresses string) (all group) {
	for address := range strings.SplitSeq(addresses, ",") {
		all = append(all, assent.NewTransactionServiceClient(dial(address)))
	}
	return all
}

// ask retries a call on each coordinator in turn, until one responds and `done` is true.
func (all group) ask(call func(context.Context, assent.TransactionServiceClient) (done bool, err error)) error {
	giveUp, delay := time.Now().Add(retryFor), 10*time.Millisecond
	for try := 0; ; try++ {
		ctx, cancel := context.WithTimeout(context.Background(), tryTimeout)
		done, err := call(ctx, all[try%len(all)])
		cancel()
		if done && err == nil {
			return nil
		}
		switch status.Code(err) {
		case codes.InvalidArgument, codes.NotFound, codes.AlreadyExists, codes.FailedPrecondition,
			codes.Unauthenticated, codes.PermissionDenied, codes.Unimplemented:
			return err // A retry would not help, but an earlier attempt may have taken effect.
		}
		if time.Now().After(giveUp) {
			return fmt.Errorf("timed out after %v; last error: %v", retryFor, err)
		}
		wait := delay/2 + time.Duration(rand.Int63n(int64(delay/2)))
		if advice := time.Duration(detail(err).GetRetryDelayMs()) * time.Millisecond; wait < advice {
			wait = advice
		}
		time.Sleep(wait)
		if delay *= 2; delay > 500*time.Millisecond {
			delay = 500 * time.Millisecond
		}
	}
}

// work holds the statements of a transaction for one database.
type work struct {
	agent      assent.BranchServiceClient
	resource   string
	statements []*assent.Statement
}

func statement(sql string, numbers ...int64) *assent.Statement {
	made := &assent.Statement{Sql: sql}
	for _, number := range numbers {
		made.Parameters = append(made.Parameters, &assent.Value{Kind: &assent.Value_Integer{Integer: number}})
	}
	return made
}

func (w work) do(gtrid string) error {
	ctx, cancel := context.WithTimeout(context.Background(), tryTimeout)
	defer cancel()
	reply, err := w.agent.Open(ctx, &assent.OpenRequest{
		Gtrid: gtrid, Resource: w.resource, OpenId: w.resource, Statements: w.statements})
	if err != nil {
		return err // The call may have taken effect. An identical retry is safe; this client rolls back.
	}
	for _, result := range reply.Results {
		if result.Error != nil {
			return fmt.Errorf("%s: %s (%s)", w.resource, result.Error.Message, result.Error.DatabaseCode)
		}
		if result.RowsAffected != 1 { // An UPDATE that matches no row is not a database error.
			return fmt.Errorf("%s: no such account, or not enough money", w.resource)
		}
	}
	return nil
}

// transact commits all of the work or none, and returns the gtrid and the outcome. UNKNOWN is
// neither success nor failure.
func (all group) transact(parts ...work) (gtrid string, outcome assent.Outcome, err error) {
	err = all.ask(func(ctx context.Context, one assent.TransactionServiceClient) (bool, error) {
		reply, err := one.Begin(ctx, &assent.BeginRequest{Label: "raw stubs"})
		gtrid = reply.GetGtrid()
		return true, err
	})
	if err != nil {
		return "", assent.Outcome_OUTCOME_ABORTED, err
	}
	for _, part := range parts {
		if err = part.do(gtrid); err != nil {
			// Without Commit it can only roll back: now, or at its deadline if this call is lost.
			all.ask(func(ctx context.Context, one assent.TransactionServiceClient) (bool, error) {
				_, err := one.Rollback(ctx, &assent.RollbackRequest{Gtrid: gtrid})
				return true, err
			})
			return gtrid, assent.Outcome_OUTCOME_ABORTED, err
		}
	}
	var reply *assent.CommitReply
	err = all.ask(func(ctx context.Context, one assent.TransactionServiceClient) (_ bool, err error) {
		reply, err = one.Commit(ctx, &assent.CommitRequest{Gtrid: gtrid})
		outcome = reply.GetOutcome()
		return outcome == assent.Outcome_OUTCOME_COMMITTED || outcome == assent.Outcome_OUTCOME_ABORTED, err
	})
	if err != nil {
		return gtrid, assent.Outcome_OUTCOME_UNKNOWN, err
	}
	if reply.Abort != nil {
		err = fmt.Errorf("%v: %s", reply.Abort.Cause, reply.Abort.Message)
	}
	return gtrid, outcome, err
}
