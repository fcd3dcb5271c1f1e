package system

import (
	"context"
	"io"
	"net"
	"testing"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assentgrpc"
	pb "assent.example/assent.git/clients/go/assentv1"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

// rpcService borrows the messages of BranchService. It inserts the request's gid, and ignores errors.
type rpcService struct {
	pb.UnimplementedBranchServiceServer
	*table
}

func (s rpcService) Execute(ctx context.Context, request *pb.ExecuteRequest) (*pb.ExecuteReply, error) {
	if assent.FromContext(ctx) == nil {
		return nil, status.Error(codes.Unauthenticated, "outside")
	}
	if s.write(assent.FromContext(ctx), request.Gid); request.Prepare {
		return nil, status.Error(codes.OutOfRange, "refused")
	}
	return &pb.ExecuteReply{Results: []*pb.StatementResult{{RowsAffected: 7}}}, nil
}

func (s rpcService) ExecuteStream(request *pb.ExecuteRequest, stream pb.BranchService_ExecuteStreamServer) error {
	if err := stream.Send(&pb.ExecutePart{}); err != nil {
		return err
	}
	return errorOf(s.Execute(stream.Context(), request))
}

func listen(t *testing.T, network, address string) net.Listener {
	listener, err := net.Listen(network, address)
	must(t, err)
	return listener
}

func serveRPC(t *testing.T, client *assent.Client, service pb.BranchServiceServer, listeners ...net.Listener) {
	server := grpc.NewServer(grpc.UnaryInterceptor(assentgrpc.UnaryServerInterceptor(client)),
		grpc.StreamInterceptor(assentgrpc.StreamServerInterceptor(client)))
	pb.RegisterBranchServiceServer(server, service)
	for _, listener := range listeners {
		go server.Serve(listener)
	}
	t.Cleanup(server.Stop)
}

func dialService(t *testing.T, k *table, options assentgrpc.ClientOptions) pb.BranchServiceClient {
	listener := listen(t, "tcp", "127.0.0.1:0")
	serveRPC(t, newClient(t, assent.Config{}), rpcService{table: k}, listener)
	return dial(t, listener.Addr().String(), options)
}

func dial(t *testing.T, target string, options assentgrpc.ClientOptions, others ...grpc.DialOption) pb.BranchServiceClient {
	return pb.NewBranchServiceClient(dialConn(t, target, options, others...))
}

func dialConn(t *testing.T, target string, options assentgrpc.ClientOptions, others ...grpc.DialOption) *grpc.ClientConn {
	conn, err := grpc.NewClient(target, append(others, grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithUnaryInterceptor(assentgrpc.UnaryClientInterceptor(options)),
		grpc.WithStreamInterceptor(assentgrpc.StreamClientInterceptor(options)))...)
	must(t, err)
	t.Cleanup(func() { conn.Close() })
	return conn
}

func callStream(ctx context.Context, service pb.BranchServiceClient, request *pb.ExecuteRequest) error {
	stream, err := service.ExecuteStream(ctx, request)
	for err == nil {
		_, err = stream.Recv()
	}
	if err == io.EOF {
		return nil
	}
	return err
}

func TestGRPCJoins(t *testing.T) {
	for name, call := range map[string]func(context.Context, pb.BranchServiceClient, *pb.ExecuteRequest) error{
		"stream": callStream,
		"unary": func(ctx context.Context, service pb.BranchServiceClient, request *pb.ExecuteRequest) error {
			return errorOf(service.Execute(ctx, request))
		},
	} {
		t.Run(name, func(t *testing.T) {
			k, client := newTable(t), newClient(t, assent.Config{})
			service := dialService(t, k, assentgrpc.ClientOptions{})
			run := func(request *pb.ExecuteRequest, code codes.Code) error {
				return client.Run(ctx, func(tx *assent.Tx) error {
					equal(t, status.Code(call(tx.Context(), service, request)), code)
					return nil
				})
			}
			must(t, run(&pb.ExecuteRequest{Gid: "a"}, codes.OK))
			aborted(t, run(&pb.ExecuteRequest{Gid: "b", Prepare: true}, codes.OutOfRange))
			aborted(t, run(&pb.ExecuteRequest{Gid: "a"}, codes.Aborted))
			is(t, call(ctx, service, &pb.ExecuteRequest{}), assent.ErrInvalid)
			optional := dialService(t, k, assentgrpc.ClientOptions{Optional: true})
			equal(t, status.Code(call(ctx, optional, &pb.ExecuteRequest{})), codes.Unauthenticated)
			k.holds("a", "a")
		})
	}
}

func TestGRPCIdempotencyKey(t *testing.T) {
	k := newTable(t)
	service := dialService(t, k, assentgrpc.ClientOptions{})
	must(t, newClient(t, assent.Config{}).Run(ctx, func(tx *assent.Tx) error {
		keyed := metadata.AppendToOutgoingContext(tx.Context(), assentgrpc.IdempotencyKeyName, "1")
		for range 2 {
			reply, err := service.Execute(keyed, &pb.ExecuteRequest{Gid: "a"})
			must(t, err)
			equal(t, reply.Results[0].RowsAffected, 7)
		}
		equal(t, status.Code(errorOf(service.Execute(keyed, &pb.ExecuteRequest{Gid: "b"}))), codes.InvalidArgument)
		equal(t, status.Code(callStream(keyed, service, &pb.ExecuteRequest{Gid: "c"})), codes.InvalidArgument)
		return nil
	}))
	k.holds("a", "a")
}
