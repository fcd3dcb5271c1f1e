package assenthttp

import (
	"net/http"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/internal/branch/own"
	"assent.example/assent.git/clients/go/internal/values"
)

// Transport sends the transaction of each request's context, which must be derived from Tx.Context. Use it
// only for services that may take part: the header lets them roll the transaction back.
type Transport struct {
	// Base sends the request. The default is http.DefaultTransport.
	Base http.RoundTripper
	// Optional allows requests without a transaction. By default they fail, because a request with the wrong
	// context would do its work outside the transaction.
	Optional bool
}

// RoundTrip implements http.RoundTripper.
func (t *Transport) RoundTrip(request *http.Request) (*http.Response, error) {
	header, err := t.header(request)
	if err != nil {
		if request.Body != nil {
			request.Body.Close()
		}
		return nil, err
	}
	if header != "" {
		if request = request.Clone(request.Context()); request.Header == nil {
			request.Header = http.Header{}
		}
		request.Header.Set(assent.HeaderName, header)
	}
	if t.Base == nil {
		return http.DefaultTransport.RoundTrip(request)
	}
	return t.Base.RoundTrip(request)
}

func (t *Transport) header(request *http.Request) (string, error) {
	tx := own.HostOf(request.Context())
	switch redirect := request.Response; {
	case tx == nil && t.Optional:
		return "", nil
	case tx == nil:
		return "", values.Invalid("the request's context has no transaction: create the request with Tx.Context, or " +
			"set Transport.Optional")
	case redirect != nil && redirect.Request != nil &&
		(redirect.Request.URL.Host != request.URL.Host || redirect.Request.URL.Scheme != request.URL.Scheme):
		return "", values.Invalid("a transaction does not follow a redirect to another origin, %q: call that service "+
			"directly", request.URL.Scheme+"://"+request.URL.Host)
	}
	return tx.HeaderForOneCall()
}
