package assent

import (
	"context"
	"io"
	"log"
	"testing"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/branch/own"
	"assent.example/assent.git/clients/go/internal/drivers"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"
)

// scriptedClient reaches no server: answer returns the reply to each unary call, or nil for an empty one.
func scriptedClient(t *testing.T, timeouts Timeouts, answer func(request any) (proto.Message, error)) *Client {
	nowhere := []string{"unix:" + t.TempDir() + "/socket"}
	client, err := NewClient(Config{Coordinators: nowhere, Agents: nowhere, Timeouts: timeouts,
		Logger: log.New(io.Discard, "", 0), DialOptions: []grpc.DialOption{grpc.WithUnaryInterceptor(
			func(_ context.Context, _ string, request, reply any, _ *grpc.ClientConn, _ grpc.UnaryInvoker, _ ...grpc.CallOption) error {
				message, err := answer(request)
				if proto.Reset(reply.(proto.Message)); message != nil {
					proto.Merge(reply.(proto.Message), message)
				}
				return err
			})}})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

// scriptedDatabase is a PostgreSQL connection that records its statements.
type scriptedDatabase struct {
	sent     []string
	failures map[string]error // By statement.
}

func (d *scriptedDatabase) Source() own.Source {
	return own.Source{Resource: "db", Origin: d, Acquire: func(context.Context) (drivers.Conn, error) { return d, nil }}
}

func (d *scriptedDatabase) Identify(context.Context) (drivers.Identity, error) {
	return drivers.Identity{PostgreSQL: true, ID: "1"}, nil
}

func (d *scriptedDatabase) Exec(_ context.Context, sql string) error {
	d.sent = append(d.sent, sql)
	return d.failures[sql]
}

func (d *scriptedDatabase) Value(ctx context.Context, sql string) (string, error) {
	return "", d.Exec(ctx, sql)
}

func (d *scriptedDatabase) Prepare(ctx context.Context, sql string) (drivers.PrepareReply, error) {
	return drivers.PrepareReply{}, d.Exec(ctx, sql)
}

func (d *scriptedDatabase) Key() any     { return d }
func (d *scriptedDatabase) Status() byte { return drivers.StatusIdle }
func (d *scriptedDatabase) Closed() bool { return false }
func (d *scriptedDatabase) Release()     {}
func (d *scriptedDatabase) Discard()     {}

// scriptedBegin registers the branch of a scriptedDatabase.
func scriptedBegin() *pb.BeginReply {
	return &pb.BeginReply{Gtrid: "t", RemainingMs: 3_600_000, Branches: []*pb.RegisteredBranch{{Gid: "g", Kind: "postgresql",
		Statements: &pb.BranchStatements{Begin: []string{"begin"}, Prepare: []string{"prepare"}, Abandon: []string{"abandon"},
			Steps: &pb.BranchSteps{Marker: "marker", MarkerCheck: "check", Commit: []string{"commit"}, Rollback: []string{"rollback"}}}}}}
}
