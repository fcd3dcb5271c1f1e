package transport

import (
	"context"
	"fmt"
	"path"
	"time"

	"assent.example/assent.git/clients/go/internal/values/timing"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
)

const (
	// An attempt that starts just before the deadline still gets this much time.
	attemptMin = 100 * time.Millisecond
	// An election takes about a second, and many calls wait for it.
	coordinatorPauseMax = 100 * time.Millisecond
)

// Coordinators finds the leader of each group.
type Coordinators struct {
	*Dialer
	routes         *routes
	attemptTimeout time.Duration
	// LeaderLost is called whenever a leader may have changed.
	LeaderLost func()
}

// NewCoordinators needs at least one address.
func NewCoordinators(dialer *Dialer, addresses []string, attemptTimeout time.Duration, leaderLost func()) *Coordinators {
	dialer.Role, dialer.ConnectTimeout = "coordinator", 5*time.Second
	if len(addresses) > 1 {
		dialer.ConnectTimeout = 2 * time.Second // There are other nodes to try.
	}
	return &Coordinators{dialer, newRoutes(addresses), attemptTimeout, leaderLost}
}

// Call describes a call to a leader.
type Call struct {
	Method         string // Such as "TransactionService/Begin".
	Request, Reply any
	Group          string
	RetryFor       time.Duration
	RetryIf        func(*Failure) bool
	// Settled, if set, inspects Reply after each successful attempt. False causes a retry.
	Settled func() bool
	// ServerWait is how long the request lets the server wait.
	ServerWait time.Duration
	Options    []grpc.CallOption
}

// Do makes at least one attempt. It returns the last failure if that cannot be retried or the retry period has expired.
func (c *Coordinators) Do(ctx context.Context, call Call) *Failure {
	giveUpAt := time.Now().Add(call.RetryFor)
	address := c.routes.first(call.Group)
	pauses := timing.Backoff{Max: coordinatorPauseMax}
	tried := map[string]bool{}
	for {
		tried[address] = true
		timeout := max(min(c.attemptTimeout, timing.Left(giveUpAt)), attemptMin) + call.ServerWait
		failure := c.invoke(ctx, address, call.Method, call.Request, call.Reply, timeout, call.Options...)
		if failure == nil {
			c.answered(call, address)
			if call.Settled == nil || call.Settled() {
				return nil
			}
			failure = &Failure{Code: codes.Unavailable,
				Message: fmt.Sprintf("%s at coordinator %s: the outcome is not known yet", path.Base(call.Method), address)}
		} else {
			retry := call.RetryIf(failure)
			if failure.Cause != nil {
				// The node may be at fault if it took all of the caller's time.
				if failure.Cause == context.DeadlineExceeded {
					c.routes.failed(address, failure, tried)
				}
				return failure
			}
			if Transient(failure) && !failure.Answered || failure.Code == codes.Unavailable && call.Group != AnyGroup {
				c.LeaderLost()
			}
			// With RESOURCE_EXHAUSTED the leader is right, but busy.
			if failure.Code != codes.ResourceExhausted && (retry || Transient(failure) && !failure.Answered) {
				address = c.routes.failed(address, failure, tried)
			}
			if !retry {
				return failure
			}
		}
		left, advised := timing.Left(giveUpAt), timing.FromMs(failure.Detail.GetRetryDelayMs())
		if left == 0 || advised > left {
			return failure
		}
		if tried[address] { // Other nodes are tried without a pause.
			tried = map[string]bool{}
			if !timing.Sleep(ctx, min(pauses.Next(advised), left)) {
				failure.Cause = ctx.Err()
				return failure
			}
		}
	}
}

func (c *Coordinators) answered(call Call, address string) {
	c.routes.answered(call.Group, address, 0)
	if begun, ok := call.Reply.(interface {
		GetGtrid() string
		GetGroups() uint32
	}); ok && call.Group == AnyGroup {
		c.routes.answered(GroupOf(begun.GetGtrid()), address, begun.GetGroups())
	}
}

// LeaderOf returns the address that last answered for the transaction's group.
func (c *Coordinators) LeaderOf(gtrid string) string { return c.routes.first(GroupOf(gtrid)) }

// HasTurn reports whether Begin would now go to the leader of the transaction's group.
func (c *Coordinators) HasTurn(gtrid string) bool {
	return c.routes.first(AnyGroup) == c.LeaderOf(gtrid)
}
