package transport

import (
	"context"
	"crypto/tls"
	"fmt"
	"net"
	"path"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"assent.example/assent.git/clients/go/internal/values/timing"
	"google.golang.org/grpc"
	"google.golang.org/grpc/backoff"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/connectivity"
	"google.golang.org/grpc/credentials/insecure"
	health "google.golang.org/grpc/health/grpc_health_v1"
	"google.golang.org/grpc/keepalive"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"
)

const (
	replyBytesMax = 16 << 20
	// grpc-go pings at most every 10 s, which is too slow to notice a frozen leader. A call that waits
	// therefore probes the server's health service.
	probeInterval = time.Second
	probeTimeout  = 1500 * time.Millisecond
)

// CheckAddress returns an error unless address is HOST:PORT or unix:PATH.
func CheckAddress(address string) error {
	if strings.HasPrefix(address, "unix:") && address != "unix:" {
		return nil
	}
	if host, port, err := net.SplitHostPort(address); err == nil && host != "" && !strings.ContainsAny(host, "/ ,=") {
		if number, err := strconv.ParseUint(port, 10, 16); err == nil && number > 0 {
			return nil
		}
	}
	return fmt.Errorf("%q is not a valid address; use HOST:PORT, such as 127.0.0.1:7400, or unix:/path/to/socket",
		address)
}

// Dialer connects to each server at its first use.
type Dialer struct {
	Role           string // "coordinator" or "agent", for messages.
	TLS            *tls.Config
	Logf           func(string, ...any)
	Options        []grpc.DialOption
	ConnectTimeout time.Duration

	mu      sync.Mutex
	servers map[string]*server
	closed  bool
}

type server struct {
	conn       *grpc.ClientConn
	answeredAt atomic.Pointer[time.Time] // Of the last successful probe.
}

func (d *Dialer) server(address string) (*server, *Failure) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.closed {
		return nil, &Failure{Code: codes.FailedPrecondition, Message: "the client is closed", NeverSent: true}
	}
	if known := d.servers[address]; known != nil {
		return known, nil
	}
	conn, err := d.dial(address)
	if err != nil {
		return nil, &Failure{Code: codes.InvalidArgument, NeverSent: true,
			Message: fmt.Sprintf("%s %s: %v", d.Role, address, err)}
	}
	if d.servers == nil {
		d.servers = map[string]*server{}
	}
	d.servers[address] = &server{conn: conn}
	return d.servers[address], nil
}

func (d *Dialer) dial(address string) (*grpc.ClientConn, error) {
	options := []grpc.DialOption{
		grpc.WithDisableRetry(),
		grpc.WithDefaultCallOptions(grpc.MaxCallRecvMsgSize(replyBytesMax)),
		grpc.WithKeepaliveParams(keepalive.ClientParameters{Time: 10 * time.Second, Timeout: 5 * time.Second}),
		grpc.WithConnectParams(grpc.ConnectParams{MinConnectTimeout: d.ConnectTimeout, Backoff: backoff.Config{
			BaseDelay: 100 * time.Millisecond, Multiplier: 1.6, Jitter: 0.2, MaxDelay: 500 * time.Millisecond}}),
	}
	security := grpc.WithTransportCredentials(insecure.NewCredentials())
	if socket, ok := strings.CutPrefix(address, "unix:"); ok {
		address = "localhost"
		options = append(options, grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) {
			return new(net.Dialer).DialContext(ctx, "unix", socket)
		}))
	} else if d.TLS != nil {
		security = grpc.WithTransportCredentials(newRenewedTLS(d.TLS, d.Logf))
	}
	return grpc.NewClient("passthrough:///"+address, append(append(options, security), d.Options...)...)
}

// Conn returns the connection to a server, for streams.
func (d *Dialer) Conn(address string) (*grpc.ClientConn, *Failure) {
	s, failure := d.server(address)
	if failure != nil {
		return nil, failure
	}
	return s.conn, nil
}

// Close closes all connections. Later calls fail.
func (d *Dialer) Close() {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, s := range d.servers {
		s.conn.Close()
	}
	d.servers, d.closed = nil, true
}

// invoke makes one attempt.
func (d *Dialer) invoke(ctx context.Context, address, method string, request, reply any, timeout time.Duration,
	options ...grpc.CallOption) *Failure {
	s, failure := d.server(address)
	if failure != nil {
		return failure
	}
	attempt, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	var silent atomic.Bool
	defer time.AfterFunc(probeInterval, func() {
		if s.fallsSilent(attempt) {
			silent.Store(true)
			cancel()
		}
	}).Stop()

	var reached peer.Peer // Set only if the call had a connection.
	err := s.conn.Invoke(attempt, "/assent.v1."+method, request, reply, append(options, grpc.Peer(&reached))...)
	if err == nil {
		return nil
	}
	if silent.Load() && status.Code(err) == codes.Canceled {
		err = status.Error(codes.Unavailable, "the server has stopped responding")
	}
	failure = FailureOf(err, fmt.Sprintf("%s at %s %s", path.Base(method), d.Role, address))
	if !failure.Answered {
		failure.Cause = contextError(ctx)
		if failure.Code == codes.Unavailable && reached.Addr == nil {
			failure.NeverSent = true
			failure.Message += connectHint(failure.Message)
		}
	}
	return failure
}

// contextError also covers a deadline that gRPC has noticed before the context's timer.
func contextError(ctx context.Context) error {
	if deadline, ok := ctx.Deadline(); ok && timing.Left(deadline) == 0 {
		<-ctx.Done()
	}
	return ctx.Err()
}

// fallsSilent returns true when a probe gets no answer, and false when ctx ends.
func (s *server) fallsSilent(ctx context.Context) bool {
	for {
		last := s.answeredAt.Load()
		if s.conn.GetState() == connectivity.Ready && (last == nil || time.Since(*last) >= probeInterval) {
			probe, cancel := context.WithTimeout(ctx, probeTimeout)
			_, err := health.NewHealthClient(s.conn).Check(probe, &health.HealthCheckRequest{})
			cancel()
			if status.Code(err) == codes.DeadlineExceeded {
				return contextError(ctx) == nil
			}
			now := time.Now()
			s.answeredAt.Store(&now)
		}
		if !timing.Sleep(ctx, probeInterval) {
			return false
		}
	}
}
