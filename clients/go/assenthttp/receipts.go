package assenthttp

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/internal/branch/own"
	"assent.example/assent.git/clients/go/internal/branch/receipts"
)

// Acknowledge takes the results of a request through Transport, and declares that the application has handled its
// failure. With Config.Safeguards, a transaction does not commit after a failed request other than GET or HEAD without
// that. Either result may be nil. It has no effect on a success, without safeguards, or outside a transaction.
//
// A successful response with an error, such as that of decoding its body, counts as a lost reply.
func Acknowledge(ctx context.Context, response *http.Response, err error) {
	if response != nil && response.Request != nil {
		call, _ := response.Request.Context().Value(callKey{}).(*receipts.Call)
		if call != nil && err != nil && response.StatusCode < http.StatusBadRequest {
			call.Lose()
		}
		call.Acknowledge()
	}
	var timeout *url.Error
	if failed, ok := errors.AsType[*callError](err); ok {
		failed.call.Acknowledge()
	} else if tx := own.HostOf(ctx); tx != nil && tx.Account() != nil && errors.As(err, &timeout) && timeout.Timeout() {
		// After its Timeout, http.Client keeps only the text of the transport's error.
		if parsed, err := url.Parse(timeout.URL); err == nil {
			tx.Account().AcknowledgeTimeout(targetOf(parsed), timeout)
		}
	}
}

// callKey leads from the request of a response to its call.
type callKey struct{}

// callError is the error of a collected call.
type callError struct {
	error
	call *receipts.Call
}

func (e *callError) Unwrap() error { return e.error }

// Timeout is for url.Error, which does not unwrap.
func (e *callError) Timeout() bool {
	cause, tells := e.error.(interface{ Timeout() bool })
	return tells && cause.Timeout()
}

// Temporary is for url.Error too.
func (e *callError) Temporary() bool {
	cause, tells := e.error.(interface{ Temporary() bool })
	return tells && cause.Temporary()
}

func targetOf(u *url.URL) string { return u.Scheme + "://" + u.Host + u.RequestURI() }

// description describes a request to the account.
type description struct {
	request *http.Request
	body    *bytes.Buffer // Set if describe has consumed the request's body.
}

func (d *description) describe() (receipts.Request, error) {
	r, method := d.request, d.request.Method
	if method == "" {
		method = http.MethodGet
	}
	described := receipts.Request{Name: method + " " + r.URL.Host + r.URL.EscapedPath(), Target: targetOf(r.URL),
		Reads: method == http.MethodGet || method == http.MethodHead}
	key := r.Header.Get(keyHeader)
	if key == "" {
		return described, nil
	}
	digest := sha256.New()
	fmt.Fprintf(digest, "%q %q %q %q\n", key, method, described.Target, r.Host)
	err := d.copyBody(digest)
	described.Identity = string(digest.Sum(nil))
	return described, err
}

func (d *description) copyBody(to io.Writer) (err error) {
	body := d.request.Body
	if body == nil || body == http.NoBody {
		return nil
	} else if d.request.GetBody == nil {
		d.body = &bytes.Buffer{}
		to = io.MultiWriter(to, d.body)
	} else if body, err = d.request.GetBody(); err != nil {
		return err
	}
	defer body.Close()
	_, err = io.Copy(to, body)
	return err
}

func (d *description) restoreBody(sent *http.Request) {
	if d.body != nil {
		sent.Body = io.NopCloser(d.body)
	}
}

// collect sends a copy of the application's request.
func (t *Transport) collect(call *receipts.Call, request, sent *http.Request) (*http.Response, error) {
	defer call.End(receipts.Broken, "") // After a panic.
	sent.Header.Set(assent.CallHeaderName, call.ID)
	response, err := t.base().RoundTrip(sent)
	if err != nil {
		if deadline, limited := request.Context().Deadline(); limited && !time.Now().Before(deadline) {
			call.EndInTimeout()
		}
		return nil, &callError{err, call}
	}
	if response.Body == nil {
		response.Body = http.NoBody
	}
	receipt := strings.Join(response.Header.Values(assent.ReceiptHeaderName), ",")
	if err := call.End(receipts.ReplyOf(response.StatusCode), receipt); err != nil {
		response.Body.Close()
		return nil, err
	}
	response.Request = request.WithContext(context.WithValue(request.Context(), callKey{}, call))
	if response.Body != http.NoBody {
		response.Body = &watchedBody{ReadCloser: response.Body, call: call}
	}
	return response, nil
}

// watchedBody withdraws the receipt if the application can't read the reply.
type watchedBody struct {
	io.ReadCloser
	call *receipts.Call
	over atomic.Bool
}

func (b *watchedBody) Read(buffer []byte) (int, error) {
	n, err := b.ReadCloser.Read(buffer)
	if err != nil && !b.over.Swap(true) && err != io.EOF {
		b.call.Lose()
	}
	return n, err
}

func (b *watchedBody) Close() error {
	b.over.Store(true)
	return b.ReadCloser.Close()
}
