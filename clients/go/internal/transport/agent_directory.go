package transport

import (
	"context"
	"slices"
	"strings"
	"sync"
	"time"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/values/timing"
	"google.golang.org/grpc/codes"
)

const (
	lookupInterval = 250 * time.Millisecond
	lookupTimeout  = 5 * time.Second
)

// AgentDirectory holds the agents that the coordinators name for each resource.
type AgentDirectory struct {
	call     func(context.Context, Call) *Failure
	fallback []string

	turn       chan struct{} // Full during a lookup. It guards nextLookup.
	nextLookup time.Time

	mu        sync.Mutex
	status    *pb.GetStatusReply
	failure   *Failure
	updatedAt time.Time
}

// NewAgentDirectory takes Coordinators.Do. An address of fallback is tried last, if it may be an agent that
// is not named by that address.
func NewAgentDirectory(call func(context.Context, Call) *Failure, fallback []string) *AgentDirectory {
	return &AgentDirectory{call: call, fallback: fallback, turn: make(chan struct{}, 1),
		failure: unreachable("the coordinators have not answered yet")}
}

func unreachable(why string) *Failure {
	return &Failure{Code: codes.Unavailable, NeverSent: true, Message: why}
}

func unnamed(why string) *Failure {
	return &Failure{Code: codes.NotFound, Answered: true, Detail: &pb.ErrorDetail{Reason: pb.Reason_REASON_UNKNOWN_RESOURCE},
		Message: why + ": add it to Config.ResourceAgents, or set the agent's `advertise`"}
}

func (d *AgentDirectory) expire() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.updatedAt = time.Time{}
}

func (d *AgentDirectory) updatedAfter(since time.Time) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.updatedAt.After(since)
}

// update asks the transaction's leader, unless a lookup has ended after since.
func (d *AgentDirectory) update(ctx context.Context, since time.Time, gtrid string, deadline time.Time) {
	if d.updatedAfter(since) {
		return
	}
	ctx, cancel := context.WithDeadline(ctx, deadline)
	defer cancel()
	select {
	case d.turn <- struct{}{}:
		defer func() { <-d.turn }()
	case <-ctx.Done():
		return
	}
	if d.updatedAfter(since) || !timing.Sleep(ctx, timing.Left(d.nextLookup)) {
		return
	}
	status := &pb.GetStatusReply{}
	failure := d.call(ctx, Call{Method: "AdminService/GetStatus", Request: &pb.GetStatusRequest{}, Reply: status,
		Group: GroupOf(gtrid), RetryFor: lookupTimeout, RetryIf: Transient})
	d.nextLookup = time.Now().Add(lookupInterval)
	if failure != nil && failure.Cause != nil {
		return // The end of this context is not a result for other callers.
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.failure, d.updatedAt = failure, time.Now(); failure == nil {
		d.status = status
	}
}

// find returns the addresses to try, and a refusal if the coordinators name none.
func (d *AgentDirectory) find(resource string) ([]string, *Failure) {
	d.mu.Lock()
	defer d.mu.Unlock()
	var entry *pb.ResourceStatus
	for _, one := range d.status.GetResources() {
		if one.Name == resource {
			entry = one
		}
	}
	switch addresses := d.addressesOf(entry); {
	case len(addresses) > 0:
		return addresses, nil
	case d.failure != nil && Inconclusive(d.failure):
		return nil, unreachable("its agents could not be looked up: " + d.failure.Message)
	case d.failure != nil:
		return d.fallback, unnamed(d.failure.Message)
	case entry.GetAgents() > 0:
		return d.fallback, unnamed("the coordinators have no address of its agents")
	case entry != nil || d.status.CatalogIncomplete != "":
		return nil, unreachable("no agent is available for it; see `assentctl status`")
	}
	var known []string
	for _, one := range d.status.Resources {
		known = append(known, one.Name)
	}
	unknown := unnamed("it is not among the coordinators' resources (" + strings.Join(known, ", ") + ")")
	if d.status.ReadableRecordSet == 0 {
		return d.fallback, unknown // Old coordinators may not know a resource while its agents are disconnected.
	}
	return nil, unknown
}

func (d *AgentDirectory) addressesOf(entry *pb.ResourceStatus) (addresses []string) {
	port := func(address string) string { return address[strings.LastIndex(address, ":"):] }
	var ports []string
	for _, address := range entry.GetAgentAddresses() {
		if CheckAddress(address) == nil && !strings.HasPrefix(address, "unix:") { // That would bypass TLS.
			addresses, ports = append(addresses, address), append(ports, port(address))
		}
	}
	partlyNamed := len(addresses) > 0 && int(entry.Agents) > len(addresses)
	for _, address := range d.fallback {
		if (partlyNamed || slices.Contains(ports, port(address))) && !slices.Contains(addresses, address) {
			addresses = append(addresses, address)
		}
	}
	return addresses
}
