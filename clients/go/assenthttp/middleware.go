// Package assenthttp passes Assent transactions between services that use net/http.
package assenthttp

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/internal/branch/incoming"
	"assent.example/assent.git/clients/go/internal/branch/outside"
	"assent.example/assent.git/clients/go/internal/values"
)

const (
	defaultBodyBytesMax = 10 << 20
	keyHeader           = "Idempotency-Key"
)

// Options configure Middleware. The zero value is valid.
type Options struct {
	// Fails reports whether a status below 500 fails the join. The default is 400 and above. With Config.Safeguards, a
	// failed join undoes only its own work if its caller collects receipts. Otherwise it aborts the transaction.
	Fails func(status int) bool
	// Required refuses requests without a transaction, with 400. By default they reach the handler.
	Required bool
	// BodyBytesMax limits the request and the response of a join, which are held in memory. The default is 10 MiB.
	BodyBytesMax int64
}

// Middleware runs each request that has the header assent-transaction as a join, which the handler finds with
// assent.FromContext. The response is sent when the join has finished. A retry with the same Idempotency-Key
// header receives the stored response. With Config.Safeguards or Config.PropagateTo, the context of any other request
// allows independent writes and calls, except while a transaction that was begun from it is open. With
// either setting, the handler does not see the transaction in its header.
//
// It does not authenticate callers: remove the header from public requests.
func Middleware(client *assent.Client, options Options) func(http.Handler) http.Handler {
	if options.Fails == nil {
		options.Fails = func(status int) bool { return status >= 400 }
	}
	if options.BodyBytesMax <= 0 {
		options.BodyBytesMax = defaultBodyBytesMax
	}
	return func(next http.Handler) http.Handler { return &joiner{client, options, next} }
}

type joiner struct {
	client *assent.Client
	Options
	next http.Handler
}

func (j *joiner) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	headers := r.Header.Values(assent.HeaderName)
	switch {
	case assent.FromContext(r.Context()) != nil, len(headers) == 0 && !j.Required: // First case: nested middleware.
		if ctx, marked := outside.MarkRequest(r.Context()); marked {
			r = r.WithContext(ctx)
		}
		j.next.ServeHTTP(w, r)
	case len(headers) != 1:
		errorResponse(values.Invalid("the request has %d headers %s: call this service in a transaction, and send "+
			"the header once", len(headers), assent.HeaderName), http.StatusBadRequest).send(w)
	default:
		j.serve(w, r, headers[0]).send(w)
	}
}

// readBody reads the whole request first, so that no handler acts on a part of it.
func (j *joiner) readBody(w http.ResponseWriter, r *http.Request) (body []byte, refusal *response) {
	var err error
	var tooLarge *http.MaxBytesError
	if r.Body != nil && r.ContentLength <= j.BodyBytesMax {
		body, err = io.ReadAll(http.MaxBytesReader(w, r.Body, j.BodyBytesMax))
	}
	if r.ContentLength > j.BodyBytesMax || errors.As(err, &tooLarge) {
		return nil, errorResponse(values.Invalid("the request body exceeds %d bytes: send less, or raise the service's "+
			"BodyBytesMax", j.BodyBytesMax), http.StatusRequestEntityTooLarge)
	} else if err != nil {
		return nil, errorResponse(values.Invalid("the request body is incomplete: %v", err), http.StatusBadRequest)
	}
	return body, nil
}

func (j *joiner) serve(w http.ResponseWriter, r *http.Request, header string) *response {
	body, refusal := j.readBody(w, r)
	if refusal != nil {
		return refusal
	}
	var receipt string
	ctx, key := r.Context(), r.Header.Get(keyHeader)
	call, err := incoming.CallID(r.Header.Values(assent.CallHeaderName))
	if err != nil {
		return errorResponse(err, http.StatusBadRequest)
	}
	options := []assent.Option{assent.Label(fmt.Sprintf("%.128s", r.Method+" "+r.URL.EscapedPath())),
		assent.ReceiptFor(call, &receipt)}
	if key != "" {
		digest := sha256.New()
		fmt.Fprintf(digest, "%q %q\n", r.Method, r.URL.RequestURI())
		digest.Write(body)
		options = append(options, assent.IdempotencyKey(key), assent.Fingerprint(fmt.Sprintf("%x", digest.Sum(nil))))
		ctx = context.WithoutCancel(ctx) // A caller that disconnects may retry, and then receives this result.
	}
	var own *recorder
	stored, err := j.client.JoinResult(ctx, header, func(tx *assent.Tx) ([]byte, error) {
		own = newRecorder(w.Header(), j.BodyBytesMax)
		request := r.WithContext(tx.Context())
		request.Body = io.NopCloser(bytes.NewReader(body))
		request.Header = j.visibleHeader(r.Header, header)
		j.next.ServeHTTP(own, request)
		own.WriteHeader(http.StatusOK)
		own.response.Header.Del(assent.ReceiptHeaderName) // A reverse proxy copies the receipt of its own call.
		switch {
		case own.overflow != nil:
			return nil, own.overflow
		case j.fails(own.Status):
			return nil, fmt.Errorf("the handler responded with status %d", own.Status)
		case key == "":
			return nil, nil
		}
		return json.Marshal(own.response)
	}, options...)
	switch {
	case own == nil && err == nil:
		return replay(stored, receipt)
	case own == nil:
		return errorResponse(err, statusOf(err))
	case own.overflow != nil:
		return errorResponse(err, http.StatusInternalServerError).with(receipt)
	case err != nil && !j.fails(own.Status):
		return errorResponse(err, statusOf(err)).with(receipt)
	}
	return own.response.with(receipt)
}

// visibleHeader returns the header of the handler's request.
func (j *joiner) visibleHeader(received http.Header, transaction string) http.Header {
	visible := incoming.VisibleHeader(transaction, j.client.Hosts(), j.client.HasSafeguards())
	if visible == transaction && received.Get(assent.CallHeaderName) == "" {
		return received
	}
	header := received.Clone()
	header.Del(assent.CallHeaderName)
	if header.Del(assent.HeaderName); visible != "" {
		header.Set(assent.HeaderName, visible)
	}
	return header
}

func (j *joiner) fails(status int) bool { return status >= 500 || j.Fails(status) }

func statusOf(err error) int {
	var abort *assent.AbortError
	switch {
	case errors.Is(err, assent.ErrUnavailable), errors.Is(err, assent.ErrOutcomeUnknown):
		return http.StatusServiceUnavailable
	case errors.As(err, &abort):
		if abort.Cause == assent.CauseAgentUnreachable || abort.BranchCause == assent.BranchUnavailable {
			return http.StatusServiceUnavailable
		}
		return http.StatusConflict
	case errors.Is(err, assent.ErrKeyInUse), errors.Is(err, assent.ErrJoinTooLate), errors.Is(err, assent.ErrResultDropped):
		return http.StatusConflict
	case errors.Is(err, assent.ErrKeyMismatch):
		return http.StatusUnprocessableEntity
	case errors.Is(err, assent.ErrAccessDenied):
		return http.StatusForbidden
	case errors.Is(err, assent.ErrInvalid):
		return http.StatusBadRequest
	}
	return http.StatusInternalServerError
}
