package system

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assenthttp"
)

// webService inserts the request's body into MariaDB, and then performs the action that the path names.
type webService struct {
	*table
	client  *assent.Client
	url     string
	calls   atomic.Int32
	entered chan struct{}
	proceed chan struct{}
}

func newWebService(t *testing.T, options assenthttp.Options) *webService {
	s := &webService{table: newTable(t), client: newClient(t, assent.Config{}),
		entered: make(chan struct{}), proceed: make(chan struct{})}
	db, join := mariaDB.open(t, addresses[my]), assenthttp.Middleware(newClient(t, assent.Config{}), options)
	server := httptest.NewUnstartedServer(join(join(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		call, tx := s.calls.Add(1), assent.FromContext(r.Context())
		if tx == nil {
			fmt.Fprint(w, "outside")
			return
		}
		row, _ := io.ReadAll(r.Body)
		db.exec(r.Context(), tx, s.insert(string(row)))
		w.Header().Set("X-Call", fmt.Sprint(call))
		switch action := r.URL.Path[1:]; action {
		case "panic":
			panic(http.ErrAbortHandler)
		case "large":
			w.Write(make([]byte, 2<<20))
		case "redirect":
			http.Redirect(w, r, "http://"+deadAddress(t), http.StatusTemporaryRedirect)
		case "wait":
			s.entered <- struct{}{}
			<-s.proceed
		case "busy":
			if call == 1 {
				tx.Exec(ctx, pg, "DO 'BEGIN RAISE serialization_failure; END'")
				w.WriteHeader(http.StatusInternalServerError)
			}
		default:
			status, _ := strconv.Atoi(action)
			w.WriteHeader(status)
		}
		fmt.Fprint(w, "done")
	}))))
	server.Config.ErrorLog = log.New(io.Discard, "", 0)
	server.Start()
	t.Cleanup(server.Close)
	s.url = server.URL
	return s
}

var caller = &http.Client{Transport: &assenthttp.Transport{Base: &http.Transport{DisableKeepAlives: true}}}

// post returns the status, X-Call and the body. headers are names and values.
func (s *webService) post(ctx context.Context, client *http.Client, path, row string, headers ...string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, s.url+"/"+path, strings.NewReader(row))
	if err != nil {
		return "", err
	}
	for i := 0; i < len(headers); i += 2 {
		request.Header.Add(headers[i], headers[i+1])
	}
	response, err := client.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return fmt.Sprint(response.StatusCode, " ", response.Header.Get("X-Call"), " ", string(body)), err
}

func (s *webService) expect(ctx context.Context, client *http.Client, prefix, path, row string, headers ...string) {
	s.t.Helper()
	got, err := s.post(ctx, client, path, row, headers...)
	if err != nil || !strings.HasPrefix(got, prefix) {
		s.t.Fatalf("/%s: got %.200q and %v, want %q", path, got, err, prefix)
	}
}

// run inserts the row a into PostgreSQL, and ignores the service's response.
func (s *webService) run(call func(context.Context)) error {
	return s.client.Run(ctx, func(tx *assent.Tx) error {
		_, err := tx.Exec(ctx, pg, s.insert("a"))
		call(tx.Context())
		return err
	}, once)
}

func TestHTTPFailuresAbortTheCaller(t *testing.T) {
	s := newWebService(t, assenthttp.Options{BodyBytesMax: 1 << 20})
	for _, call := range []func(context.Context){
		func(ctx context.Context) { s.expect(ctx, caller, "404 1 done", "404", "a") },
		func(ctx context.Context) { s.expect(ctx, caller, "409", "200", "a'") }, // The handler ignores an error.
		func(ctx context.Context) { s.expect(ctx, caller, "500", "large", "a") },
		func(ctx context.Context) { says(t, errorOf(s.post(ctx, caller, "panic", "a")), "EOF") },
		func(ctx context.Context) { says(t, errorOf(s.post(ctx, caller, "7", "a")), "EOF") },
	} {
		equal(t, aborted(t, s.run(call)).Retryable, false)
		s.holds("", "")
	}
}

func TestHTTPFailsOption(t *testing.T) {
	s := newWebService(t, assenthttp.Options{Fails: func(int) bool { return false }})
	aborted(t, s.run(func(ctx context.Context) { s.expect(ctx, caller, "500", "500", "a") }))
	must(t, s.run(func(ctx context.Context) { s.expect(ctx, caller, "404", "404", "a") }))
	s.holds("a", "a")
}

func TestHTTPTransientFailureIsRetriedByTheCaller(t *testing.T) {
	s := newWebService(t, assenthttp.Options{})
	must(t, s.client.Run(ctx, func(tx *assent.Tx) error {
		if got, err := s.post(tx.Context(), caller, "busy", "a"); err != nil || got != "200 2 done" {
			return errors.New(got)
		}
		return nil
	}))
	s.holds("", "a")
}

func TestHTTPIdempotencyKey(t *testing.T) {
	s, key := newWebService(t, assenthttp.Options{}), "Idempotency-Key"
	must(t, s.run(func(ctx context.Context) {
		s.expect(ctx, caller, "201 1 done", "201", "a", key, "1")
		s.expect(ctx, caller, "201 1 done", "201", "a", key, "1")
		s.expect(ctx, caller, "422", "201", "b", key, "1")
		s.expect(ctx, caller, "422", "201?other", "a", key, "1")
		s.expect(ctx, caller, "200 2", "large", "c", key, "2")
		s.expect(ctx, caller, "409", "large", "c", key, "2")

		impatient, giveUp := context.WithCancel(ctx)
		go func() {
			<-s.entered
			giveUp()
		}()
		is(t, errorOf(s.post(impatient, caller, "wait", "d", key, "3")), context.Canceled)
		close(s.proceed)
		s.expect(ctx, caller, "200 3 done", "wait", "d", key, "3")
	}))
	s.holds("a", "acd")
}

func TestHTTPRefusals(t *testing.T) {
	s, plain := newWebService(t, assenthttp.Options{BodyBytesMax: 100}), http.DefaultClient
	is(t, errorOf(s.post(ctx, caller, "200", "x")), assent.ErrInvalid)
	s.expect(ctx, &http.Client{Transport: &assenthttp.Transport{Optional: true}}, "200  outside", "200", "x")
	newWebService(t, assenthttp.Options{Required: true}).expect(ctx, plain, "400", "200", "x")
	var header string
	var ended context.Context
	must(t, s.run(func(ctx context.Context) {
		header, _ = assent.FromContext(ctx).Header()
		ended = ctx
		s.expect(ctx, caller, "413", "200", strings.Repeat("x", 101))
		s.expect(ctx, plain, "400", "200", "x", assent.HeaderName, "nonsense")
		s.expect(ctx, plain, "400", "200", "x", assent.HeaderName, header, assent.HeaderName, header)
		s.expect(ctx, caller, "400", "200", "x", "Idempotency-Key", strings.Repeat("k", 257))
		says(t, errorOf(s.post(ctx, caller, "redirect", "b")), "another origin")
	}))
	s.expect(ctx, plain, "409", "200", "x", assent.HeaderName, header)
	equal(t, errorOf(s.post(ended, caller, "200", "x")) != nil, true)
	equal(t, s.calls.Load(), 2)
	s.holds("a", "b")
}
