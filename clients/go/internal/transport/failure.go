// Package transport calls coordinators and agents, and retries the calls that are safe to retry.
package transport

import (
	"strings"

	pb "assent.example/assent.git/clients/go/assentv1"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Failure describes a failed call. Unless Answered or NeverSent is set, the request may have taken effect.
type Failure struct {
	Code      codes.Code
	Message   string
	Answered  bool // The server itself returned the error.
	NeverSent bool // There was no connection.
	Ambiguous bool // Of a call to an agent: this or an earlier attempt may have taken effect.
	Detail    *pb.ErrorDetail
	Cause     error // The error of the caller's context, if that ended the call.
}

// Reason returns the server's machine-readable cause, if any.
func (f *Failure) Reason() pb.Reason { return f.Detail.GetReason() }

// Denied reports whether the access policy refused the call.
func (f *Failure) Denied() bool { return f.Code == codes.PermissionDenied }

// Transient reports whether a later attempt may succeed.
func Transient(f *Failure) bool {
	switch f.Code {
	case codes.Unavailable, codes.ResourceExhausted, codes.DeadlineExceeded, codes.Canceled:
		return true
	}
	return false
}

// Inconclusive is the retry rule of requests for an outcome: any unforeseen error leaves it in doubt.
func Inconclusive(f *Failure) bool {
	switch f.Code {
	case codes.InvalidArgument, codes.FailedPrecondition, codes.Unauthenticated, codes.PermissionDenied,
		codes.Unimplemented:
		return false
	}
	return true
}

// FailureOf reads a gRPC error. The message starts with the argument what, which names the call and the server.
func FailureOf(err error, what string) *Failure {
	s := status.Convert(err)
	f := &Failure{Code: s.Code(), Message: what + ": " + s.Message()}
	for _, detail := range s.Details() {
		if detail, ok := detail.(*pb.ErrorDetail); ok {
			f.Detail, f.Answered = detail, true
		}
	}
	switch f.Code {
	case codes.InvalidArgument, codes.NotFound, codes.AlreadyExists, codes.FailedPrecondition, codes.Aborted,
		codes.OutOfRange, codes.DataLoss, codes.PermissionDenied:
		f.Answered = true // gRPC itself never generates these.
	case codes.Unimplemented:
		f.Message += ": the server does not implement this call; check its address and version"
	}
	return f
}

var connectHints = []struct{ text, hint string }{
	{"connection refused", "is the server running at this address?"},
	{"does not look like a TLS handshake", "the client uses TLS, but the server does not"},
	{"x509:", "check the server's certificate with `assentctl certs show`"},
	{"closed", tlsHint},
	{"EOF", tlsHint},
	{"reset by peer", tlsHint},
	{"broken pipe", tlsHint},
}

const tlsHint = "the server may require TLS and a client certificate: set Config.TLS for coordinators, " +
	"and Config.AgentTLS for agents; or ASSENT_TLS_* together with ASSENT_COORDINATORS"

func connectHint(message string) string {
	for _, known := range connectHints {
		if strings.Contains(message, known.text) {
			return ": " + known.hint
		}
	}
	return ""
}
