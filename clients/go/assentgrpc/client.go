// Package assentgrpc passes Assent transactions between gRPC services.
package assentgrpc

import (
	"context"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/internal/branch/own"
	"assent.example/assent.git/clients/go/internal/values"
	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
)

// ClientOptions configure the client interceptors. The zero value is valid.
type ClientOptions struct {
	// Optional allows calls without a transaction. By default they fail, because a call with the wrong context
	// would do its work outside the transaction.
	Optional bool
}

// UnaryClientInterceptor sends the transaction of each call's context, which must be derived from Tx.Context.
func UnaryClientInterceptor(options ClientOptions) grpc.UnaryClientInterceptor {
	return func(ctx context.Context, method string, request, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker,
		callOptions ...grpc.CallOption) error {
		ctx, err := options.outgoing(ctx, method, false)
		if err != nil {
			return err
		}
		return invoke(ctx, method, request, reply, conn, callOptions...)
	}
}

// StreamClientInterceptor does the same for streams. Read a stream to its end before the transaction commits.
func StreamClientInterceptor(options ClientOptions) grpc.StreamClientInterceptor {
	return func(ctx context.Context, description *grpc.StreamDesc, conn *grpc.ClientConn, method string, open grpc.Streamer,
		callOptions ...grpc.CallOption) (grpc.ClientStream, error) {
		ctx, err := options.outgoing(ctx, method, true)
		if err != nil {
			return nil, err
		}
		return open(ctx, description, conn, method, callOptions...)
	}
}

func (o ClientOptions) outgoing(ctx context.Context, method string, stream bool) (context.Context, error) {
	tx := assent.FromContext(ctx)
	if tx == nil && o.Optional {
		return ctx, nil
	} else if tx == nil {
		return nil, values.Invalid("the context of %s has no transaction: pass Tx.Context, or set ClientOptions.Optional", method)
	}
	export := own.HostOf(ctx).HeaderForOneCall
	if stream { // It can send more work at any time.
		export = tx.Header
	}
	header, err := export()
	if err != nil {
		return nil, err
	}
	existing, _ := metadata.FromOutgoingContext(ctx)
	outgoing := existing.Copy()
	outgoing.Set(assent.HeaderName, header)
	return metadata.NewOutgoingContext(ctx, outgoing), nil
}
