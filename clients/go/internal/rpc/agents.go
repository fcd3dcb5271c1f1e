package rpc

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/timing"
	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"
)

const (
	// DeadlineSlack lets an agent report that it has ended a branch at the transaction's deadline.
	DeadlineSlack = 2 * time.Second
	// RequestBytesMax is an agent's limit of 16 MiB, less the framing.
	RequestBytesMax = 16<<20 - 64<<10
)

// Agents finds the agent of each resource.
type Agents struct {
	*Dialer
	candidates []string
	fixed      map[string]string
	retryFor   time.Duration
	found      sync.Map // The address for each resource.
}

// NewAgents takes the addresses of some resources' agents, and candidates for the other resources.
func NewAgents(dialer *Dialer, fixed map[string]string, candidates []string, retryFor time.Duration) *Agents {
	dialer.Role, dialer.ConnectTimeout = "agent", 5*time.Second
	return &Agents{Dialer: dialer, candidates: candidates, fixed: fixed, retryFor: retryFor}
}

// AgentCall describes an idempotent call of BranchService.
type AgentCall struct {
	Method         string // Such as "Open".
	Request, Reply proto.Message
	Deadline       time.Time // The transaction's.
}

// First makes a branch's first call, and returns the address of the agent that served it.
func (a *Agents) First(ctx context.Context, resource string, call AgentCall) (string, *Failure) {
	if address, ok := a.fixed[resource]; ok {
		return address, a.Do(ctx, address, call)
	}
	if address, ok := a.found.Load(resource); ok {
		failure := a.Do(ctx, address.(string), call)
		if failure != nil && (failure.NeverSent || failure.Reason() == pb.Reason_REASON_UNKNOWN_RESOURCE) {
			a.found.Delete(resource) // The next transaction searches again.
		}
		return address.(string), failure
	}
	// An unreachable agent is waited for only if no other one serves the resource.
	var refusals []string
	for queue, i := a.candidates[:len(a.candidates):len(a.candidates)], 0; i < len(queue); i++ {
		waits := i >= len(a.candidates)
		switch failure := a.do(ctx, queue[i], call, waits); {
		case failure == nil:
			a.found.Store(resource, queue[i])
			return queue[i], nil
		case failure.Reason() == pb.Reason_REASON_UNKNOWN_RESOURCE:
			refusals = append(refusals, failure.Message)
		case failure.NeverSent && !waits && !failure.Ambiguous:
			queue = append(queue, queue[i])
		default:
			return "", failure
		}
	}
	if len(refusals) == 0 {
		refusals = []string{"Config.ResourceAgents has no entry for it"}
	}
	return "", &Failure{Code: codes.InvalidArgument, Answered: true,
		Message: fmt.Sprintf("no agent serves resource %q: %s", resource, strings.Join(refusals, "; "))}
}

// Do repeats the same request while its result is ambiguous or transient.
func (a *Agents) Do(ctx context.Context, address string, call AgentCall) *Failure {
	return a.do(ctx, address, call, true)
}

func (a *Agents) do(ctx context.Context, address string, call AgentCall, waitsForConnection bool) *Failure {
	if size := proto.Size(call.Request); size > RequestBytesMax {
		return &Failure{Code: codes.InvalidArgument, NeverSent: true, Message: fmt.Sprintf(
			"a request of %d bytes exceeds the limit of %d: send it in parts", size, RequestBytesMax)}
	}
	var giveUpAt time.Time
	ambiguous, pauses := false, timing.Backoff{Max: 500 * time.Millisecond}
	for {
		failure := a.invoke(ctx, address, "BranchService/"+call.Method, call.Request, call.Reply,
			timing.Left(call.Deadline)+DeadlineSlack)
		if failure == nil {
			return nil
		}
		ambiguous = ambiguous || !failure.Answered && !failure.NeverSent
		failure.Ambiguous = ambiguous
		if failure.Cause != nil || !worthRepeating(failure) || failure.NeverSent && !waitsForConnection {
			return failure
		}
		if giveUpAt.IsZero() {
			giveUpAt = time.Now().Add(timing.Min(a.retryFor, time.Until(call.Deadline)+DeadlineSlack))
		}
		pause := pauses.Next(timing.FromMs(failure.Detail.GetRetryDelayMs()))
		if pause >= time.Until(giveUpAt) {
			return failure
		}
		if !timing.Sleep(ctx, pause) {
			failure.Cause = ctx.Err()
			return failure
		}
	}
}

func worthRepeating(f *Failure) bool {
	switch f.Code {
	case codes.Unavailable:
		return true
	case codes.ResourceExhausted:
		return f.Answered // Otherwise gRPC has refused a large message.
	case codes.Canceled, codes.Unknown, codes.Internal, codes.DeadlineExceeded:
		return !f.Answered
	}
	return false
}
