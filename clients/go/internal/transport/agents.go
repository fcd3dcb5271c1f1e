package transport

import (
	"context"
	"fmt"
	"sort"
	"time"

	"assent.example/assent.git/clients/go/internal/values/timing"
	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"
)

const (
	// DeadlineSlack lets an agent report that it has ended a branch at the transaction's deadline.
	DeadlineSlack = 2 * time.Second
	// RequestBytesMax is an agent's limit of 16 MiB, less the framing.
	RequestBytesMax = 16<<20 - 64<<10
)

// Agents makes the calls to agents.
type Agents struct {
	*Dialer
	choice     agentChoice
	configured func(resource string) bool
	directory  *AgentDirectory
	retryFor   time.Duration
}

// NewAgents takes the addresses of some resources' agents, and candidates for the other resources.
// It keeps and modifies the map. The directory serves resources that have neither.
func NewAgents(dialer *Dialer, byResource map[string][]string, others []string, directory *AgentDirectory,
	retryFor time.Duration) *Agents {
	dialer.Role, dialer.ConnectTimeout = "agent", 5*time.Second
	listed := map[string]bool{}
	for resource := range byResource {
		listed[resource] = true
	}
	return &Agents{Dialer: dialer, choice: agentChoice{byResource: byResource, others: others}, retryFor: retryFor,
		directory: directory, configured: func(resource string) bool { return len(others) > 0 || listed[resource] }}
}

// AgentCall describes an idempotent call of BranchService.
type AgentCall struct {
	Method         string // Such as "Open".
	Request, Reply proto.Message
	Deadline       time.Time // The transaction's.
}

// First sends a branch's first request to each candidate in turn, until one does not refuse. It returns
// that agent's address.
func (a *Agents) First(ctx context.Context, gtrid, resource string, call AgentCall) (string, *Failure) {
	refused := map[string]*Failure{}
	started, since := time.Now(), time.Time{}
	for retries := a.retries(call); ; {
		candidates, missing := a.candidates(ctx, gtrid, resource, since, call.Deadline)
		var round []*Failure
		for _, address := range candidates {
			if refused[address] == nil {
				failure := a.do(ctx, address, call, true)
				if failure == nil {
					a.choice.prefer(resource, address)
					return address, nil
				}
				if refusalOf(failure, call.Request) == notRefused {
					return "", failure
				}
				refused[address] = failure
			}
			round = append(round, refused[address])
		}
		if since.IsZero() { // A new lookup may name other agents.
			since = started
			continue
		}
		if missing != nil {
			round = append(round, missing)
		}
		failure := summarize(resource, round, call.Request)
		if !refusalOf(failure, call.Request).transient() || !retries.wait(ctx, failure) {
			return "", failure
		}
		since = time.Now().Add(-lookupInterval)
		for address, last := range refused {
			if refusalOf(last, call.Request) != unknownResource {
				delete(refused, address)
			}
		}
	}
}

// candidates returns at least one address, or a failure.
func (a *Agents) candidates(ctx context.Context, gtrid, resource string, since, deadline time.Time) ([]string, *Failure) {
	if a.configured(resource) {
		return a.choice.candidates(resource), nil
	}
	a.directory.update(ctx, since, gtrid, deadline)
	if err := ctx.Err(); err != nil {
		return nil, &Failure{Code: codes.Canceled, Message: "its agents could not be looked up: " + err.Error(), Cause: err}
	}
	addresses, missing := a.directory.find(resource)
	return a.choice.learn(resource, addresses), missing
}

// summarize returns the highest refusal, with the messages of all.
func summarize(resource string, refused []*Failure, request proto.Message) *Failure {
	sort.SliceStable(refused, func(i, j int) bool { return refusalOf(refused[i], request) > refusalOf(refused[j], request) })
	summary := *refused[0]
	for _, other := range refused[1:] {
		summary.Message += "; " + other.Message
	}
	if refusalOf(&summary, request) == unknownResource {
		summary.Message = fmt.Sprintf("no agent serves resource %q: %s", resource, summary.Message)
	}
	return &summary
}

// Do repeats the same request while its result is ambiguous or transient.
func (a *Agents) Do(ctx context.Context, address string, call AgentCall) *Failure {
	return a.do(ctx, address, call, false)
}

// do returns a refusal of a branch's first request at once, unless an earlier attempt was ambiguous.
func (a *Agents) do(ctx context.Context, address string, call AgentCall, first bool) *Failure {
	if size := proto.Size(call.Request); size > RequestBytesMax {
		return &Failure{Code: codes.InvalidArgument, NeverSent: true, Message: fmt.Sprintf(
			"a request of %d bytes exceeds the limit of %d: send it in parts", size, RequestBytesMax)}
	}
	for ambiguous, retries := false, a.retries(call); ; {
		failure := a.invoke(ctx, address, "BranchService/"+call.Method, call.Request, call.Reply,
			timing.Left(call.Deadline)+DeadlineSlack)
		if failure == nil {
			return nil
		}
		if first && !ambiguous && refusalOf(failure, call.Request) != notRefused {
			return failure
		}
		repeat := failure.Cause == nil && worthRepeating(failure)
		ambiguous = ambiguous || first && repeat || !failure.Answered && !failure.NeverSent
		failure.Ambiguous = ambiguous
		// This includes an ended context, whose timeout may be too short to detect a silent agent.
		if ambiguous || failure.Code == codes.Aborted {
			a.choice.avoid(address)
			a.directory.expire()
		}
		if !repeat || !retries.wait(ctx, failure) {
			return failure
		}
	}
}

// agentRetries makes the pauses of one call. Its period starts at the first pause.
type agentRetries struct {
	period   time.Duration
	giveUpAt time.Time
	pauses   timing.Backoff
}

func (a *Agents) retries(call AgentCall) agentRetries {
	return agentRetries{a.retryFor, call.Deadline.Add(DeadlineSlack), timing.Backoff{Max: 500 * time.Millisecond}}
}

// wait reports whether to make another attempt. If ctx ends, it sets the failure's Cause.
func (r *agentRetries) wait(ctx context.Context, failure *Failure) bool {
	if end := time.Now().Add(r.period); end.Before(r.giveUpAt) {
		r.giveUpAt = end
	}
	pause := r.pauses.Next(timing.FromMs(failure.Detail.GetRetryDelayMs()))
	if pause >= time.Until(r.giveUpAt) {
		return false
	}
	if !timing.Sleep(ctx, pause) {
		failure.Cause = ctx.Err()
	}
	return failure.Cause == nil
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
