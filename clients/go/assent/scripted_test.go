package assent

import (
	"context"
	"io"
	"log"
	"testing"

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
