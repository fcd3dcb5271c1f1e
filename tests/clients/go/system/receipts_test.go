package system

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
	"testing/iotest"
	"time"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assentgrpc"
	"assent.example/assent.git/clients/go/assenthttp"
	pb "assent.example/assent.git/clients/go/assentv1"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
)

// The tests in this file concern a caller with safeguards.

// spoiling changes each reply before the transport sees it.
type spoiling func(*http.Response) error

func (spoil spoiling) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := http.DefaultTransport.RoundTrip(request)
	if err != nil {
		return nil, err
	}
	io.Copy(io.Discard, response.Body)
	if err := spoil(response); err != nil {
		return nil, err
	}
	return response, nil
}

func (spoil spoiling) post(ctx context.Context, url, key string) answer {
	return requestWith(ctx, &http.Client{Transport: &assenthttp.Transport{Base: spoil}}, http.MethodPost, url, key, "body")
}

var lostReplies = []spoiling{
	func(*http.Response) error { return io.ErrUnexpectedEOF },
	func(r *http.Response) error { r.Body = io.NopCloser(iotest.ErrReader(io.ErrUnexpectedEOF)); return nil },
	func(r *http.Response) error { r.StatusCode = http.StatusBadGateway; return nil },
}

func TestReceiptsOfFailures(t *testing.T) {
	for _, testMode := range []bool{false, true} {
		r := newResumed(t, "pgx/v5", assent.Config{TestMode: testMode})
		r.caller = newClient(t, strict(assent.Config{TestMode: testMode, Logger: quiet}))
		failure := r.route(r.put("x", errBody))
		is(t, r.transact(func(ctx context.Context) {
			request(ctx, http.MethodPost, failure, "").acknowledge(ctx)
			request(ctx, http.MethodPost, failure, "")
		}), assent.ErrAborted, assent.ErrUnacknowledged)
		must(t, r.transact(func(ctx context.Context) {
			says(t, request(ctx, http.MethodGet, failure, "").err, "422")
			failing(t, r.caller, ctx, func(ctx context.Context) {
				must(t, r.call(ctx, r.sees(0)).err)
				says(t, request(ctx, http.MethodPost, failure, "").err, "422")
			})
			must(t, r.call(ctx, r.put("a", nil)).acknowledge(ctx))
		}))
		r.keeps("a")
		aborted(t, r.transact(func(ctx context.Context) { // The service ignores the failure of its own call.
			says(t, r.call(ctx, func(ctx context.Context) error {
				request(ctx, http.MethodPost, failure, "")
				return nil
			}).acknowledge(ctx), "not acknowledged")
		}))
	}
}

func TestReceiptsAndSavepoints(t *testing.T) {
	r, last := newResumed(t, "pgx/v5", assent.Config{}), newResumed(t, "mysql", assent.Config{})
	r.exec(pg, "CREATE FUNCTION f"+r.name+"() RETURNS int LANGUAGE sql AS $$"+r.insert("v")+" RETURNING 1$$")
	r.exec(pg, "CREATE VIEW v"+r.name+" AS SELECT f"+r.name+"()")
	for name, effect := range map[string]handler{
		"a write": r.put("x", nil),
		"a view":  r.reads("SELECT * FROM v"+r.name, "1"),
		"a hook":  func(ctx context.Context) error { return assent.FromContext(ctx).OnCommit(func() { t.Error("it ran") }) },
		"a call":  func(ctx context.Context) error { return last.call(ctx, last.put("x", nil)).err },
		"a lock":  last.reads("SELECT count(*) FROM "+last.name+" FOR UPDATE", "0"),
	} {
		t.Log(name)
		says(t, aborted(t, r.transact(func(ctx context.Context) {
			failing(t, r.caller, ctx, func(ctx context.Context) { must(t, r.call(ctx, effect).err) })
		})), "no savepoint undoes")
		r.keeps("")
		last.keeps("")
	}
}

func TestReceiptsOfLostReplies(t *testing.T) {
	r := newResumed(t, "pgx/v5", assent.Config{})
	write := r.route(r.put("a", nil))
	for _, lost := range lostReplies {
		says(t, aborted(t, r.transact(func(ctx context.Context) { lost.post(ctx, write, "").acknowledge(ctx) })), "has not kept its receipt")
		r.keeps("")
		must(t, r.transact(func(ctx context.Context) {
			equal(t, lost.post(ctx, r.route(r.sees(0)), "").acknowledge(ctx) != nil, true)
			equal(t, lost.post(ctx, write, "key").err != nil, true)
			must(t, request(ctx, http.MethodPost, write, "key").err)
		}))
		r.keeps("a")
	}
}

func TestReceiptOfAnUnusableReplyIsNotKept(t *testing.T) {
	r := newResumed(t, "pgx/v5", assent.Config{})
	undecodable := func(h handler) error {
		return r.transact(func(ctx context.Context) { answer{r.call(ctx, h).response, errBody}.acknowledge(ctx) })
	}
	must(t, undecodable(r.sees(0)))
	says(t, aborted(t, undecodable(r.put("a", nil))), "has not kept its receipt")
	r.keeps("")
}

func TestReceiptOfARetryNeedsTheSameRequest(t *testing.T) {
	r, failures := newResumed(t, "pgx/v5", assent.Config{}), make(chan error, 1)
	flaky := r.route(func(context.Context) error { return <-failures })
	for retry, commits := range map[[3]string]bool{{"", "key", "body"}: true, {"?other", "key", "body"}: false,
		{"", "other", "body"}: false, {"", "key", "other"}: false} {
		equal(t, r.transact(func(ctx context.Context) {
			failures <- errBody
			says(t, request(ctx, http.MethodPost, flaky, "key").err, "422")
			failures <- nil
			must(t, requestWith(ctx, collecting, http.MethodPost, flaky+retry[0], retry[1], retry[2]).err)
		}) == nil, commits)
	}
}

func TestReceiptIsRequired(t *testing.T) {
	r := newResumed(t, "pgx/v5", assent.Config{})
	plain := startServer(t, http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
		if w.Header().Set(assent.ReceiptHeaderName, "cached;join=j"); request.URL.Path == "/redirect" {
			http.Redirect(w, request, r.route(r.put("a", nil)), http.StatusFound)
		}
	}))
	says(t, aborted(t, r.transact(func(ctx context.Context) {
		says(t, request(ctx, http.MethodGet, plain, "").acknowledge(ctx), hostOf(plain)+" has succeeded without a receipt")
	})), "without a receipt")
	must(t, r.transact(func(ctx context.Context) { must(t, request(ctx, http.MethodPost, plain+"/redirect", "").err) }))
	r.keeps("a")
}

func TestReceiptsAfterTheTimeoutOfAClient(t *testing.T) {
	r := newResumed(t, "pgx/v5", assent.Config{})
	silent := startServer(t, http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		io.Copy(io.Discard, r.Body)
		<-r.Context().Done()
	}))
	web := &http.Client{Transport: collecting.Transport, Timeout: 20 * time.Millisecond}
	for _, ignoresOne := range []bool{false, true} {
		equal(t, errors.Is(r.transact(func(ctx context.Context) {
			if ignoresOne {
				requestWith(ctx, web, http.MethodPost, silent, "", "")
			}
			late := requestWith(ctx, web, http.MethodPost, silent, "", "")
			late.acknowledge(ctx)
			equal(t, late.acknowledge(ctx).(net.Error).Timeout(), true)
		}), assent.ErrUnacknowledged), ignoresOne)
	}
}

func TestReceiptsOfManualCalls(t *testing.T) {
	r := newResumed(t, "pgx/v5", assent.Config{})
	byHand := func(ctx context.Context, web *http.Client, h handler) *assent.Call {
		call, err := assent.BeginCall(ctx, "put")
		must(t, err)
		defer call.End(0, "")
		request, err := http.NewRequestWithContext(ctx, http.MethodPost, r.route(h), nil)
		must(t, err)
		for name, value := range call.Headers {
			request.Header.Set(name, value)
		}
		response, err := web.Do(request)
		must(t, err)
		response.Body.Close()
		must(t, call.End(response.StatusCode, response.Header.Get(assent.ReceiptHeaderName)))
		return call
	}
	for _, web := range []*http.Client{http.DefaultClient, collecting} {
		must(t, r.transact(func(ctx context.Context) {
			byHand(ctx, web, r.put("a", nil)).Acknowledge()
			byHand(ctx, web, r.put("x", errBody)).Acknowledge()
		}))
		r.keeps("a")
		is(t, r.transact(func(ctx context.Context) { byHand(ctx, web, r.put("x", errBody)) }), assent.ErrUnacknowledged)
	}
	says(t, r.transact(func(ctx context.Context) { assent.BeginCall(ctx, "forgotten") }), "forgotten")
	is(t, errorOf(assent.BeginCall(ctx, "lost")), assent.ErrInvalid)
	byHand(assent.WithoutTransaction(ctx), http.DefaultClient, r.put("a", nil)).Acknowledge()
	r.caller = newClient(t, assent.Config{})
	must(t, r.transact(func(ctx context.Context) { byHand(ctx, http.DefaultClient, r.put("b", nil)).Acknowledge() }))
	r.keeps("ab")
}

func TestHeadersOfACalledService(t *testing.T) {
	r := newResumed(t, "pgx/v5", assent.Config{})
	var seen http.Header
	service := assenthttp.Middleware(newClient(t, assent.Config{Safeguards: true}), assenthttp.Options{})(
		http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { seen = r.Header }))
	must(t, r.transact(func(ctx context.Context) {
		header, err := assent.FromContext(ctx).Header()
		must(t, err)
		serve := func(header string, calls ...string) int {
			request, response := httptest.NewRequest(http.MethodPost, "/", nil), httptest.NewRecorder()
			request.Header = http.Header{"Assent-Transaction": {header}, "Assent-Call": calls}
			service.ServeHTTP(response, request)
			return response.Code
		}
		for _, calls := range [][]string{{""}, {"a b"}, {"a", "b"}, {strings.Repeat("a", 65)}} {
			equal(t, serve(header, calls...), http.StatusBadRequest)
		}
		equal(t, serve(header, "a"), http.StatusOK)
		equal(t, seen.Get(assent.CallHeaderName), "")
		equal(t, serve(seen.Get(assent.HeaderName)), http.StatusBadRequest) // A copy must not join unnoticed.
	}))
}

// rpcRows inserts the request's gid. It then fails if the request has Prepare.
type rpcRows struct {
	pb.UnimplementedBranchServiceServer
	r resumed
}

func (s rpcRows) Execute(ctx context.Context, request *pb.ExecuteRequest) (*pb.ExecuteReply, error) {
	if err := s.r.put(request.Gid, nil)(ctx); err != nil || request.Prepare {
		return nil, status.Error(codes.OutOfRange, "refused")
	}
	return &pb.ExecuteReply{Results: []*pb.StatementResult{{}}}, nil // A size limit can refuse only a reply with content.
}

func (s rpcRows) ExecuteStream(request *pb.ExecuteRequest, stream pb.BranchService_ExecuteStreamServer) error {
	if err := errorOf(s.Execute(stream.Context(), request)); err != nil {
		return err
	}
	return stream.Send(&pb.ExecutePart{})
}

func TestReceiptsInGRPC(t *testing.T) {
	r, joining, plain := newResumed(t, "mysql", assent.Config{}), listen(t, "tcp", "127.0.0.1:0"), listen(t, "tcp", "127.0.0.1:0")
	serveRPC(t, r.client, rpcRows{r: r}, joining)
	server := grpc.NewServer()
	pb.RegisterBranchServiceServer(server, rpcSlow{})
	go server.Serve(plain)
	defer server.Stop()
	conn := dialConn(t, joining.Addr().String(), assentgrpc.ClientOptions{})
	service := pb.NewBranchServiceClient(conn)
	upload := func(ctx context.Context, _ pb.BranchServiceClient, request *pb.ExecuteRequest) error {
		stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true}, pb.BranchService_ExecuteStream_FullMethodName)
		must(t, err)
		must(t, stream.SendMsg(request))
		must(t, stream.CloseSend())
		return stream.RecvMsg(&pb.ExecutePart{})
	}
	for _, call := range []func(context.Context, pb.BranchServiceClient, *pb.ExecuteRequest) error{callUnary, callStream, upload} {
		must(t, r.transact(func(ctx context.Context) {
			must(t, call(ctx, service, &pb.ExecuteRequest{Gid: "a"}))
			for _, request := range []*pb.ExecuteRequest{{Gid: "a"}, {Gid: "x", Prepare: true}} {
				err := call(ctx, service, request)
				equal(t, status.Convert(err).String(), status.New(codes.OutOfRange, "refused").String())
				assentgrpc.Acknowledge(err)
			}
		}))
		r.keeps("a")
		is(t, r.transact(func(ctx context.Context) { call(ctx, service, &pb.ExecuteRequest{Prepare: true}) }), assent.ErrUnacknowledged)
	}
	for _, call := range []func(context.Context, pb.BranchServiceClient, *pb.ExecuteRequest) error{callUnary, callStream} {
		aborted(t, r.transact(func(ctx context.Context) {
			says(t, call(ctx, dial(t, plain.Addr().String(), assentgrpc.ClientOptions{}), &pb.ExecuteRequest{Gid: "a"}), "without a receipt")
		}))
	}
	says(t, r.transact(func(ctx context.Context) { service.ExecuteStream(ctx, &pb.ExecuteRequest{Gid: "a"}) }), "a call was running")
	must(t, r.transact(func(ctx context.Context) { // The first reply has a receipt, but is too large for its caller.
		keyed, request := metadata.AppendToOutgoingContext(ctx, assentgrpc.IdempotencyKeyName, "key"), &pb.ExecuteRequest{Gid: "b"}
		equal(t, status.Code(errorOf(service.Execute(keyed, request, grpc.MaxCallRecvMsgSize(-1)))), codes.ResourceExhausted)
		must(t, callUnary(keyed, service, request))
	}))
	r.keeps("b")
}

func TestTestModeWarnsOfHiddenBehavior(t *testing.T) {
	var logged lines
	r := newResumed(t, "pgx/v5", assent.Config{})
	r.called, r.caller = newCalled(t, assent.Config{TestMode: true, Logger: &logged}), testModeClient(t)
	calls := func(ctx context.Context) {
		must(t, r.call(ctx, r.sees(0)).err)
		r.call(ctx, r.put("x", errBody)).acknowledge(ctx)
	}
	must(t, r.transact(calls))
	equal(t, [2]int{logged.count("called this service twice"), logged.count("a join has failed")}, [2]int{1, 1})
	r.caller = newClient(t, strict(assent.Config{TestMode: true, Logger: quiet}))
	says(t, aborted(t, r.transact(calls)), "a join has failed")
}
