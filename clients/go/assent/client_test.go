package assent

import (
	"context"
	"runtime"
	"testing"

	pb "assent.example/assent.git/clients/go/assentv1"
	"google.golang.org/protobuf/proto"
)

func committingClient(t *testing.T) *Client {
	return scriptedClient(t, Timeouts{}, func(request any) (proto.Message, error) {
		switch request := request.(type) {
		case *pb.BeginRequest:
			reply := &pb.BeginReply{Gtrid: "t", RemainingMs: 3_600_000, Isolation: request.Isolation}
			for range request.Branches {
				reply.Branches = append(reply.Branches, &pb.RegisteredBranch{Gid: "g"})
			}
			return reply, nil
		case *pb.CommitRequest:
			return &pb.CommitReply{Outcome: pb.Outcome_OUTCOME_COMMITTED, Applied: true}, nil
		case *pb.BatchRequest:
			return &pb.BatchReply{Outcome: pb.Outcome_OUTCOME_COMMITTED, Applied: true}, nil
		}
		return nil, nil
	})
}

func TestRunningBodyMayCallAClosingClient(t *testing.T) {
	client, outside, closed := committingClient(t), context.Background(), make(chan struct{})
	nothing := func(*Tx) error { return nil }
	var inside context.Context
	err := client.Run(outside, func(tx *Tx) error {
		inside = tx.Context()
		go func() {
			defer close(closed)
			client.Close()
		}()
		for client.Run(outside, nothing) == nil {
			runtime.Gosched()
		}
		_, err := client.Batch(inside, []Statement{{Resource: "db", SQL: "SELECT 1"}}, Independent())
		return firstError(err, client.Snapshot(inside, []string{"db"}, nothing), client.Run(inside, nothing, Independent()))
	})
	if err != nil {
		t.Error(err)
	}
	<-closed
	expectInvalid(t, "closed", client.Run(inside, nothing))
	if err := committingClient(t).Run(outside, func(other *Tx) error {
		expectInvalid(t, "closed", client.Run(other.Context(), nothing, Independent()))
		return nil
	}); err != nil {
		t.Error(err)
	}
}
