package assentgrpc

import (
	"errors"
	"fmt"
	"io"
	"strings"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/internal/branch/receipts"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

// Acknowledge takes the error of a call or a stream, and declares that the application has handled it. With
// Config.Safeguards, a transaction does not commit after a failed call without that. It has no effect on any other
// error, or on nil.
func Acknowledge(err error) {
	if failed, ok := errors.AsType[*callError](err); ok {
		failed.call.Acknowledge()
	}
}

// callError is the error of a collected call.
type callError struct {
	error
	call *receipts.Call
}

func (e *callError) Unwrap() error { return e.error }

// GRPCStatus keeps the status, including its message, for package status.
func (e *callError) GRPCStatus() *status.Status { return status.Convert(e.error) }

// describe gives no identity to a request that can't be compared with its retry.
func describe(target, method string, keys []string, request any) receipts.Request {
	described := receipts.Request{Name: method + " at " + target}
	if len(keys) == 1 && keys[0] != "" {
		if fingerprint, err := fingerprintOf(method, request); err == nil {
			described.Identity = fmt.Sprintf("%q %q %s", keys[0], target, fingerprint)
		}
	}
	return described
}

// conclude takes the final status of a call, and returns the application's error.
func conclude(call *receipts.Call, err error, trailer metadata.MD) error {
	receipt := strings.Join(trailer.Get(assent.ReceiptHeaderName), ",")
	if err == nil {
		return call.End(receipts.Success, receipt)
	}
	_ = call.End(receipts.Broken, receipt)
	return &callError{err, call}
}

// collectedStream ends its call when the application has the final status.
type collectedStream struct {
	grpc.ClientStream
	call        *receipts.Call
	manyReplies bool
}

func collectStream(call *receipts.Call, description *grpc.StreamDesc,
	open func(grpc.CallOption) (grpc.ClientStream, error)) (grpc.ClientStream, error) {
	stream, err := open(grpc.OnFinish(func(err error) {
		// The application need not read a stream that it has cancelled.
		if code := status.Code(err); code == codes.Canceled || code == codes.DeadlineExceeded {
			_ = call.End(receipts.Broken, "")
		}
	}))
	if err != nil {
		return nil, conclude(call, err, nil)
	}
	return &collectedStream{stream, call, description.ServerStreams}, nil
}

func (s *collectedStream) SendMsg(message any) error {
	err := s.ClientStream.SendMsg(message)
	if err == nil || err == io.EOF { // RecvMsg has the status.
		return err
	}
	return conclude(s.call, err, nil)
}

func (s *collectedStream) RecvMsg(message any) error {
	err := s.ClientStream.RecvMsg(message)
	switch {
	case err == nil && s.manyReplies:
		return nil
	case err == io.EOF && !s.manyReplies: // The reply is missing, or was read before.
		_ = s.call.End(receipts.Broken, "")
		return err
	case err == io.EOF:
		if err := conclude(s.call, nil, s.Trailer()); err != nil {
			return err
		}
		return io.EOF
	}
	return conclude(s.call, err, s.Trailer())
}
