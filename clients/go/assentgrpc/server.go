package assentgrpc

import (
	"context"
	"crypto/sha256"
	"errors"
	"fmt"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/internal/branch/incoming"
	"assent.example/assent.git/clients/go/internal/branch/outside"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"
)

// IdempotencyKeyName is the metadata key that makes the retry of a unary call return the stored reply.
const IdempotencyKeyName = "idempotency-key"

// UnaryServerInterceptor runs each call that has the metadata assent-transaction as a join, which the handler
// finds with assent.FromContext. Any error of the handler fails the join; see Client.Join. With Config.Safeguards or
// Config.PropagateTo, the context of any other call allows independent writes and calls, except while a transaction
// that was begun from it is open. With either setting, the handler does not see the transaction in its metadata.
//
// It does not authenticate callers: install it after the interceptor that does.
func UnaryServerInterceptor(client *assent.Client) grpc.UnaryServerInterceptor {
	return func(ctx context.Context, request any, info *grpc.UnaryServerInfo, handle grpc.UnaryHandler) (any, error) {
		call, err := joinOf(ctx, info.FullMethod)
		if err != nil {
			return nil, err
		} else if call == nil {
			ctx, _ = outside.MarkRequest(ctx)
			return handle(ctx, request)
		}
		if call.key != "" {
			fingerprint, err := fingerprintOf(info.FullMethod, request)
			if err != nil {
				return nil, err
			}
			call.options = append(call.options, assent.IdempotencyKey(call.key), assent.Fingerprint(fingerprint))
			ctx = context.WithoutCancel(ctx) // A caller that times out may retry for this result.
		}
		var reply any
		var failed error
		handled := false
		defer func() { _ = grpc.SetTrailer(ctx, call.trailer()) }() // The caller may be gone.
		stored, err := client.JoinResult(call.hide(ctx, client), call.header, func(tx *assent.Tx) ([]byte, error) {
			handled = true
			if reply, failed = handle(tx.Context(), request); failed != nil || call.key == "" {
				return nil, failed
			}
			return store(reply)
		}, call.options...)
		if err != nil {
			return nil, statusOf(failed, err)
		} else if !handled {
			return replay(stored)
		}
		return reply, nil
	}
}

// StreamServerInterceptor does the same for streams, which cannot have an idempotency key. Messages are sent
// at once; only the final status says that the join has finished.
func StreamServerInterceptor(client *assent.Client) grpc.StreamServerInterceptor {
	return func(server any, stream grpc.ServerStream, info *grpc.StreamServerInfo, handle grpc.StreamHandler) error {
		call, err := joinOf(stream.Context(), info.FullMethod)
		switch {
		case err != nil:
			return err
		case call == nil:
			if ctx, marked := outside.MarkRequest(stream.Context()); marked {
				stream = contextStream{stream, ctx}
			}
			return handle(server, stream)
		case call.key != "":
			return status.Errorf(codes.InvalidArgument, "assent: a stream cannot be replayed: remove the metadata %s", IdempotencyKeyName)
		}
		var failed error
		defer func() { stream.SetTrailer(call.trailer()) }()
		if err := client.Join(call.hide(stream.Context(), client), call.header, func(tx *assent.Tx) error {
			failed = handle(server, contextStream{stream, tx.Context()})
			return failed
		}, call.options...); err != nil {
			return statusOf(failed, err)
		}
		return nil
	}
}

// hide returns the context with the metadata that the handler may see.
func (c *joinedCall) hide(ctx context.Context, client *assent.Client) context.Context {
	received, _ := metadata.FromIncomingContext(ctx) // A copy.
	received.Delete(assent.CallHeaderName)
	received.Delete(assent.HeaderName)
	if visible := incoming.VisibleHeader(c.header, client.Hosts(), client.HasSafeguards()); visible != "" {
		received.Set(assent.HeaderName, visible)
	}
	return metadata.NewIncomingContext(ctx, received)
}

type contextStream struct {
	grpc.ServerStream
	ctx context.Context
}

func (s contextStream) Context() context.Context { return s.ctx }

type joinedCall struct {
	header, key, receipt string
	options              []assent.Option
}

func (c *joinedCall) trailer() metadata.MD {
	if c.receipt == "" {
		return nil
	}
	return metadata.Pairs(assent.ReceiptHeaderName, c.receipt)
}

// joinOf returns nil if there is no transaction to join.
func joinOf(ctx context.Context, method string) (*joinedCall, error) {
	received, _ := metadata.FromIncomingContext(ctx)
	headers, keys := received.Get(assent.HeaderName), received.Get(IdempotencyKeyName)
	if len(headers) == 0 || assent.FromContext(ctx) != nil {
		return nil, nil
	}
	if len(headers) > 1 || len(keys) > 1 {
		return nil, status.Errorf(codes.InvalidArgument, "assent: send the metadata %s and %s at most once",
			assent.HeaderName, IdempotencyKeyName)
	}
	id, err := incoming.CallID(received.Get(assent.CallHeaderName))
	if err != nil {
		return nil, status.Error(codes.InvalidArgument, err.Error())
	}
	call := &joinedCall{header: headers[0]}
	call.options = []assent.Option{assent.Label(fmt.Sprintf("%.128s", method)), assent.ReceiptFor(id, &call.receipt)}
	if len(keys) > 0 {
		call.key = keys[0]
	}
	return call, nil
}

func fingerprintOf(method string, request any) (string, error) {
	message, ok := request.(proto.Message)
	if !ok {
		return "", status.Errorf(codes.Unimplemented, "assent: %s needs messages of google.golang.org/protobuf, not %T",
			IdempotencyKeyName, request)
	}
	data, err := proto.MarshalOptions{Deterministic: true}.MarshalAppend([]byte(method+"\n"), message)
	return fmt.Sprintf("%x", sha256.Sum256(data)), err
}

func store(reply any) ([]byte, error) {
	message, ok := reply.(proto.Message)
	if !ok {
		return nil, fmt.Errorf("a reply of type %T cannot be stored", reply)
	}
	typed, err := anypb.New(message)
	if err != nil {
		return nil, err
	}
	return proto.Marshal(typed)
}

func replay(stored []byte) (any, error) {
	var typed anypb.Any
	if proto.Unmarshal(stored, &typed) == nil {
		if reply, err := typed.UnmarshalNew(); err == nil {
			return reply, nil
		}
	}
	return nil, status.Error(codes.AlreadyExists, "assent: the work is done, but its stored result is not a reply of this service")
}

// statusOf prefers the handler's error to that of the join.
func statusOf(handler, join error) error {
	if handler != nil {
		return handler
	}
	code := codes.Internal
	switch {
	case errors.Is(join, assent.ErrOutcomeUnknown), errors.Is(join, assent.ErrUnavailable):
		code = codes.Unavailable
	case errors.Is(join, assent.ErrAborted), errors.Is(join, assent.ErrKeyInUse):
		code = codes.Aborted
	case errors.Is(join, assent.ErrJoinTooLate):
		code = codes.FailedPrecondition
	case errors.Is(join, assent.ErrResultDropped):
		code = codes.AlreadyExists
	case errors.Is(join, assent.ErrAccessDenied):
		code = codes.PermissionDenied
	case errors.Is(join, assent.ErrKeyMismatch), errors.Is(join, assent.ErrInvalid):
		code = codes.InvalidArgument
	}
	return status.Error(code, join.Error())
}
