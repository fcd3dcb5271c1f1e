package system

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"net/http/httputil"
	"net/url"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assenthttp"
	"assent.example/assent.git/clients/go/assentsql"
)

// The tests in this file concern Config.PropagateTo with net/http.

const carried, bare = "carried", "bare"

// mirror reports whether a request has the header, or redirects it.
func mirror(w http.ResponseWriter, r *http.Request) {
	forgeReceipt(w, r)
	if status, err := strconv.Atoi(r.URL.Query().Get("status")); err == nil {
		http.Redirect(w, r, r.URL.Query().Get("to"), status)
	} else if len(r.Header.Values(assent.HeaderName)) > 0 {
		fmt.Fprint(w, carried)
	} else {
		fmt.Fprint(w, bare)
	}
}

// forgeReceipt answers a collected call as a service that has written does.
func forgeReceipt(w http.ResponseWriter, r *http.Request) {
	if call := r.Header.Get(assent.CallHeaderName); call != "" {
		w.Header().Set(assent.ReceiptHeaderName, call+";join=j;effects")
	}
}

func redirect(from string, status int, to string) string {
	return fmt.Sprintf("%s?status=%d&to=%s", from, status, url.QueryEscape(to))
}

// hostsFixture has mirrors at two listed ports and at an unlisted one.
type hostsFixture struct {
	t                        *testing.T
	listed, second, unlisted string
	client                   *assent.Client
	web                      *http.Client
}

func newHostsFixture(t *testing.T, config assent.Config) hostsFixture {
	start := func() string { return startServer(t, http.HandlerFunc(mirror)) }
	f := hostsFixture{t: t, listed: start(), second: start(), unlisted: start()}
	config.PropagateTo = append(config.PropagateTo, hostOf(f.listed), hostOf(f.second))
	f.client = newClient(t, config)
	f.web = &http.Client{Transport: &assenthttp.Transport{Client: f.client}}
	return f
}

func startServer(t *testing.T, handler http.Handler) string {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return server.URL
}

func hostOf(url string) string { return url[strings.LastIndex(url, "/")+1:] }

// send returns the body of a successful response. It sets the header by hand if one is given.
func send(ctx context.Context, web *http.Client, url string, header ...string) (string, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, url, strings.NewReader("body"))
	if err != nil {
		return "", err
	}
	for _, value := range header {
		request.Header.Set(assent.HeaderName, value)
	}
	return bodyOf(web.Do(request))
}

func bodyOf(response *http.Response, err error) (string, error) {
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if response.StatusCode != http.StatusOK {
		return "", errors.New(response.Status + " " + string(body))
	}
	return string(body), err
}

func (f hostsFixture) expect(ctx context.Context, url, want string, header ...string) {
	f.t.Helper()
	got, err := send(ctx, f.web, url, header...)
	must(f.t, err)
	equal(f.t, got, want)
}

// scope must commit.
func (f hostsFixture) scope(body func(context.Context)) {
	f.t.Helper()
	must(f.t, f.client.Scope(ctx, func(ctx context.Context) error {
		body(ctx)
		return nil
	}))
}

func TestHostsSelectTheRequests(t *testing.T) {
	for _, testMode := range []bool{false, true} {
		f := newHostsFixture(t, assent.Config{TestMode: testMode, Logger: quiet})
		for _, transport := range []*assenthttp.Transport{{Client: f.client}, {}} {
			f.web.Transport = transport
			f.scope(func(ctx context.Context) {
				f.expect(ctx, f.unlisted, bare)
				f.expect(ctx, strings.Replace(f.listed, "127.0.0.1", "localhost", 1), bare)
				f.expect(ctx, f.unlisted, carried, "by hand")
				equal(t, assent.FromContext(ctx).String(), "a local transaction")
				f.expect(ctx, f.listed, carried)
			})
		}
	}
}

func TestHostsAndRedirects(t *testing.T) {
	f := newHostsFixture(t, assent.Config{})
	f.scope(func(ctx context.Context) {
		for _, status := range []int{http.StatusFound, http.StatusTemporaryRedirect} {
			for _, header := range [][]string{nil, {"by hand"}} {
				f.expect(ctx, redirect(f.listed, status, f.second), carried, header...)
				f.expect(ctx, redirect(f.unlisted, status, f.listed), carried, header...)
				f.expect(ctx, redirect(f.listed, status, f.unlisted), bare, header...)
				f.expect(ctx, redirect(f.listed, status, strings.Replace(f.listed, "127.0.0.1", "localhost", 1)), bare, header...)
				f.expect(ctx, redirect(f.listed, status, redirect(f.unlisted, status, f.unlisted)), bare, header...)
			}
			f.expect(ctx, redirect(f.unlisted, status, f.unlisted), carried, "by hand")
		}
	})
}

func TestHostsLeaveNoHeaderOnARequest(t *testing.T) {
	f := newHostsFixture(t, assent.Config{})
	f.scope(func(ctx context.Context) {
		request, err := http.NewRequestWithContext(ctx, http.MethodGet, f.listed, nil)
		must(t, err)
		response, err := f.web.Do(request)
		must(t, errorOf(bodyOf(response, err)))
		equal(t, request.Header.Get(assent.HeaderName)+response.Request.Header.Get(assent.HeaderName), "")
	})
}

func TestHostsRequireAContext(t *testing.T) {
	f := newHostsFixture(t, assent.Config{})
	f.expect(ctx, f.unlisted, bare)
	f.expect(ctx, f.listed, carried, "by hand")
	f.expect(assent.WithoutTransaction(ctx), f.listed, bare)
	says(t, errorOf(send(ctx, f.web, f.listed)), "WithoutTransaction")
	says(t, errorOf(send(ctx, f.web, redirect(f.unlisted, http.StatusFound, f.listed))), "WithoutTransaction")
	var ended context.Context
	assenthttp.Middleware(f.client, assenthttp.Options{})(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		f.expect(r.Context(), f.listed, bare)
		must(t, f.client.Scope(r.Context(), func(ctx context.Context) error {
			is(t, errorOf(send(r.Context(), f.web, f.listed)), assent.ErrInvalid)
			f.expect(assent.WithoutTransaction(ctx), f.listed, bare)
			return assent.FromContext(ctx).OnCommit(func() {
				f.expect(r.Context(), f.listed, bare)
				ended = detached{ctx}
			})
		}))
	})).ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodGet, "/", nil))
	is(t, errorOf(send(ended, f.web, f.listed)), assent.ErrTxDone)
	f.expect(ended, f.unlisted, bare)
	f.web.Transport = &assenthttp.Transport{Client: f.client, Optional: true}
	f.expect(ctx, f.listed, bare)
}

func TestHostsWithTheDefaultTransport(t *testing.T) {
	f, initial := newHostsFixture(t, assent.Config{}), http.DefaultTransport
	defer func() { http.DefaultTransport = initial }()
	for _, base := range []http.RoundTripper{initial, nil} {
		http.DefaultTransport = &assenthttp.Transport{Client: f.client, Base: base}
		for _, f.web = range []*http.Client{{Timeout: hang}, {Transport: &assenthttp.Transport{}}} {
			f.scope(func(ctx context.Context) {
				f.expect(ctx, f.listed, carried)
				is(t, errorOf(http.Post(f.listed, "text/plain", nil)), assent.ErrInvalid)
				must(t, errorOf(bodyOf(http.Post(f.unlisted, "text/plain", nil))))
			})
		}
	}
}

func TestHostsAbortIfTheHeaderCannotBeSent(t *testing.T) {
	var requests atomic.Int32
	service := startServer(t, http.HandlerFunc(func(http.ResponseWriter, *http.Request) { requests.Add(1) }))
	for text, config := range map[string]assent.Config{
		"ASSENT_PROPAGATE_TO": {},
		"coordinator": {PropagateTo: []string{hostOf(service)}, Coordinators: []string{deadAddress(t)},
			Timeouts: assent.Timeouts{Promote: 50 * time.Millisecond}},
	} {
		client := newClient(t, config)
		says(t, aborted(t, client.Scope(ctx, func(ctx context.Context) error {
			says(t, errorOf(send(ctx, &http.Client{Transport: &assenthttp.Transport{Client: client}}, service)), text)
			return nil
		})), text)
	}
	equal(t, requests.Load(), 0)
}

func TestHostsDetectAClientWithoutTheTransport(t *testing.T) {
	secure := httptest.NewUnstartedServer(http.HandlerFunc(mirror))
	secure.EnableHTTP2, secure.Config.ErrorLog = true, quiet
	secure.StartTLS()
	defer secure.Close()
	var logged strings.Builder
	f := newHostsFixture(t, assent.Config{PropagateTo: []string{hostOf(secure.URL)}, Logger: log.New(&logged, "", 0)})
	k, db, plain := newTable(t), connect(t, "mysql"), secure.Client()
	f.web.Transport = &assenthttp.Transport{Client: f.client, Base: plain.Transport}
	for _, listed := range []string{f.listed, secure.URL} {
		// These must neither abort, nor hide the request after them.
		allowed := func(ctx context.Context) {
			var connections atomic.Int32
			ctx = httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GetConn: func(string) { connections.Add(1) }})
			var all sync.WaitGroup
			for range 8 {
				all.Go(func() {
					if got, err := send(ctx, f.web, listed); got != carried {
						t.Error(got, err)
					}
				})
			}
			all.Wait()
			equal(t, connections.Load() >= 8, true)
			must(t, errorOf(send(ctx, plain, f.unlisted)))
			must(t, errorOf(send(assent.WithoutTransaction(assent.WithoutTransaction(ctx)), plain, listed)))
			f.expect(assent.WithoutTransaction(ctx), listed, bare)
			must(t, f.client.Scope(ctx, func(ctx context.Context) error {
				return errorOf(send(ctx, f.web, listed))
			}, assent.Independent()))
		}
		f.scope(allowed)
		for _, target := range []string{listed, redirect(f.unlisted, http.StatusTemporaryRedirect, listed)} {
			for _, result := range []error{nil, context.Canceled} {
				says(t, aborted(t, f.client.Scope(ctx, func(ctx context.Context) error {
					must(t, db.exec(ctx, k.insert("a")))
					allowed(ctx)
					send(ctx, plain, target)
					is(t, ctx.Err(), context.Canceled)
					return result
				})), "call "+hostOf(listed)+" through assenthttp.Transport")
			}
		}
	}
	k.holds("", "")
	f.scope(func(ctx context.Context) {
		header, err := assent.FromContext(ctx).Header()
		must(t, err)
		must(t, errorOf(send(ctx, plain, f.listed, header)))
	})
	f.scope(func(ctx context.Context) {
		must(t, assent.FromContext(ctx).OnCommit(func() { must(t, errorOf(send(ctx, plain, f.listed))) }))
	})
	equal(t, strings.Count(logged.String(), "did not carry the transaction"), 1)
}

func TestHostsAndSavepoints(t *testing.T) {
	entered, proceed := make(chan bool), make(chan bool)
	slow := startServer(t, http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		forgeReceipt(w, r)
		io.Copy(io.Discard, r.Body) // The server notices a disconnection only after that.
		entered <- true
		select {
		case <-proceed:
		case <-r.Context().Done():
		}
	}))
	db, plain := connect(t, "pgx/v5"), startServer(t, http.HandlerFunc(forgeReceipt))
	ofHandle := func(ctx context.Context, work func()) {
		assentsql.New(pg, db.pool).In(assent.FromContext(ctx)).Savepoint(ctx, func() error {
			work()
			return errBody
		})
	}
	bareText := func(ctx context.Context, work func()) {
		must(t, db.exec(ctx, "SAVEPOINT s"))
		work()
		db.exec(ctx, "ROLLBACK TO s")
	}
	inText := func(ctx context.Context, work func()) {
		inTx(ctx, db.DB, nil, func(tx *sql.Tx) error {
			must(t, errorOf(tx.Exec("SAVEPOINT s")))
			work()
			tx.Exec("ROLLBACK TO s")
			return nil
		})
	}
	ofTx := func(ctx context.Context, work func()) { db.undone(ctx, work) }
	for safeguards, savepoints := range map[bool][]func(context.Context, func()){
		false: {ofHandle, inText, bareText},
		true:  {ofHandle, inText, ofTx},
	} {
		f := newHostsFixture(t, assent.Config{Safeguards: safeguards, PropagateTo: []string{hostOf(slow)}, Logger: quiet})
		withoutList, answered := newClient(t, assent.Config{Safeguards: safeguards, Logger: quiet}), make(chan error)
		start := func(ctx context.Context) error {
			go func() { answered <- errorOf(send(ctx, f.web, slow)) }()
			<-entered
			return nil
		}
		for _, undo := range savepoints {
			f.scope(func(ctx context.Context) {
				f.expect(ctx, f.listed, carried)
				undo(ctx, func() { f.expect(ctx, f.unlisted, bare) })
			})
			says(t, aborted(t, f.client.Scope(ctx, func(ctx context.Context) error {
				undo(ctx, func() { f.expect(ctx, f.listed, carried) })
				return nil
			})), "no savepoint undoes")
			says(t, aborted(t, withoutList.Scope(ctx, func(ctx context.Context) error {
				undo(ctx, func() { must(t, errorOf(send(ctx, collecting, plain))) })
				return nil
			})), "no savepoint undoes")
			says(t, aborted(t, f.client.Scope(ctx, func(ctx context.Context) error {
				start(ctx)
				undo(ctx, func() {})
				proceed <- true
				return <-answered
			})), "no savepoint undoes")
		}
		says(t, aborted(t, f.client.Scope(ctx, start)), "a call was running")
		is(t, <-answered, context.Canceled)
	}
}

func TestHostsAndSavepointsThroughAnAgent(t *testing.T) {
	f := newHostsFixture(t, assent.Config{})
	withoutList := f
	withoutList.client = newClient(t, assent.Config{})
	withoutList.web = &http.Client{Transport: &assenthttp.Transport{}}
	for _, resource := range []string{pg, my} {
		k := newTable(t)
		// run ignores the errors of statements.
		run := func(f hostsFixture, steps ...string) error {
			return f.client.Scope(ctx, func(ctx context.Context) error {
				tx := assent.FromContext(ctx)
				for _, step := range steps {
					switch how, query, _ := strings.Cut(step, " "); how {
					case "call":
						f.expect(ctx, f.listed, carried)
					case "header":
						must(t, errorOf(tx.Header()))
					case "try":
						tx.TryExec(ctx, resource, query)
					case "query":
						if rows, err := tx.Query(ctx, resource, query); err == nil {
							rows.Close()
						}
					default:
						tx.Exec(ctx, resource, step)
					}
				}
				return nil
			})
		}
		must(t, run(f, k.insert("a"), "call", "SAVEPOINT s", k.insert("x"), "ROLLBACK TO s"))
		must(t, run(f, "SAVEPOINT s", "call", "SAVEPOINT s", k.insert("x"), "ROLLBACK TO s"))
		must(t, run(withoutList, "header", "call", "SAVEPOINT s", k.insert("x"), "ROLLBACK TO s"))
		says(t, aborted(t, run(withoutList, "SAVEPOINT s", k.insert("x"), "call", "ROLLBACK TO s")), "no savepoint undoes")
		comment := map[string]string{pg: "/* a /* b */ c */ ", my: "# a\n"}[resource]
		for _, steps := range [][]string{
			{"SAVEPOINT s", "call", "ROLLBACK TO s"},
			{"SAVEPOINT s", "call", comment + "rollback to savepoint S"},
			{"query SAVEPOINT s", "call", "query ROLLBACK TO s"},
			{"SAVEPOINT s", "call", "try SAVEPOINT wrong s", "try ROLLBACK TO s"},
			{"SAVEPOINT s", "call", "SAVEPOINT s", "RELEASE SAVEPOINT s", "ROLLBACK TO s"},
		} {
			t.Log(resource, steps)
			says(t, aborted(t, run(f, append(steps, k.insert("x"))...)), "no savepoint undoes")
		}
		says(t, aborted(t, run(f, "header", "SAVEPOINT s", "ROLLBACK TO s")), "Tx.Header")
		k.holdsIn(resource, "a")
	}
}

func TestHostsAbortAfterACancelledCall(t *testing.T) {
	entered, answered := make(chan bool, 1), make(chan error)
	slow := startServer(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		io.Copy(io.Discard, r.Body)
		entered <- true
		<-r.Context().Done()
	}))
	for safeguards, why := range map[bool]string{false: "before its reply", true: "not acknowledged"} {
		f := newHostsFixture(t, assent.Config{Safeguards: safeguards, PropagateTo: []string{hostOf(slow)}})
		says(t, aborted(t, f.client.Scope(ctx, func(ctx context.Context) error {
			must(t, f.client.Scope(ctx, func(ctx context.Context) error {
				go func() { answered <- errorOf(send(ctx, f.web, slow)) }()
				<-entered
				return nil
			}))
			is(t, <-answered, context.Canceled)
			return nil
		})), why)
		f.scope(func(ctx context.Context) { // A call that has timed out may be retried.
			expired, cancel := context.WithTimeout(ctx, 0)
			defer cancel()
			err := errorOf(send(expired, f.web, f.listed))
			is(t, err, context.DeadlineExceeded)
			assenthttp.Acknowledge(ctx, nil, err)
			f.expect(ctx, f.listed, carried)
		})
	}
}

func TestHostsBehindAListedProxy(t *testing.T) {
	f := newHostsFixture(t, assent.Config{})
	proxy, err := url.Parse(f.second) // It answers in place of the hosts.
	must(t, err)
	f.web.Transport = &assenthttp.Transport{Client: f.client, Base: &http.Transport{Proxy: http.ProxyURL(proxy)}}
	f.scope(func(ctx context.Context) {
		f.expect(ctx, f.unlisted, bare)
		f.expect(ctx, f.listed, carried)
		f.expect(ctx, redirect(f.listed, http.StatusFound, f.unlisted), bare)
	})
}

func TestHostsInACalledService(t *testing.T) {
	k, db, router := newTable(t), connect(t, "mysql"), http.NewServeMux()
	last := startServer(t, assenthttp.Middleware(newClient(t, assent.Config{}), assenthttp.Options{Required: true})(
		http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { db.exec(r.Context(), k.insert(r.URL.Path[1:2])) })))
	f := newHostsFixture(t, assent.Config{PropagateTo: []string{hostOf(last)}})
	middle := startServer(t, assenthttp.Middleware(f.client, assenthttp.Options{})(router))
	router.HandleFunc("/a", func(_ http.ResponseWriter, r *http.Request) { send(r.Context(), f.web, last+"/a") })
	proxy := func(path, target string, transport http.RoundTripper) {
		parsed, err := url.Parse(target)
		must(t, err)
		handler := httputil.NewSingleHostReverseProxy(parsed)
		handler.Transport, handler.ErrorLog = transport, quiet
		router.Handle(path, handler)
	}
	proxy("/b", last, f.web.Transport)
	proxy("/unlisted", f.unlisted, f.web.Transport)
	proxy("/plain/unlisted", f.unlisted, nil)
	proxy("/plain/listed", f.listed, nil)

	first := newHostsFixture(t, assent.Config{PropagateTo: []string{hostOf(middle)}})
	for result, rows := range map[error]string{errBody: "", nil: "ab"} {
		is(t, first.client.Scope(ctx, func(ctx context.Context) error {
			first.expect(ctx, middle+"/a", "")
			first.expect(ctx, middle+"/b", "")
			first.expect(ctx, middle+"/unlisted", bare)
			first.expect(ctx, middle+"/plain/unlisted", bare)
			return result
		}), result)
		k.holds("", rows)
		k.exec(my, "DELETE FROM "+k.name)
	}
	says(t, aborted(t, first.client.Scope(ctx, func(ctx context.Context) error {
		send(ctx, first.web, middle+"/plain/listed")
		return nil
	})), "did not carry the transaction")
}

func TestHookOfAJoinHasTheValuesOfItsRequest(t *testing.T) {
	type tenant struct{}
	f := newHostsFixture(t, assent.Config{Safeguards: true})
	k, db, results := newTable(t), connect(t, "mysql"), make(chan string, 1)
	service := startServer(t, assenthttp.Middleware(f.client, assenthttp.Options{})(
		http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			request := context.WithValue(r.Context(), tenant{}, "b")
			db.exec(request, k.insert("a"))
			assent.FromContext(request).OnCommitContext(request, func(ctx context.Context) {
				<-request.Done()
				got, err := send(ctx, f.web, f.listed)
				results <- fmt.Sprintln(got, err, db.exec(ctx, k.insert(fmt.Sprint(ctx.Value(tenant{})))))
			})
		})))
	first := newHostsFixture(t, assent.Config{PropagateTo: []string{hostOf(service)}})
	first.scope(func(ctx context.Context) { first.expect(ctx, service, "") })
	f.client.Close()
	equal(t, len(results), 1)
	equal(t, <-results, "bare <nil> <nil>\n")
	k.holds("", "ab")
}
