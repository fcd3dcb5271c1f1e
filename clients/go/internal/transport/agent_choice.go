package transport

import (
	"slices"
	"sort"
	"sync"

	pb "assent.example/assent.git/clients/go/assentv1"
	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"
)

// refusal is a failure of a branch's first call that ran no work, so another agent may get the request.
// The highest is reported.
type refusal int

const (
	notRefused refusal = iota
	unknownResource
	misconfigured
	notHolder
	neverSent
	unavailable
	busy
)

func (r refusal) transient() bool { return r >= neverSent }

// Unavailable without a reason is not a refusal: a stopping agent returns it for running work too.
var refusals = map[codes.Code]map[pb.Reason]refusal{
	codes.NotFound:           {pb.Reason_REASON_UNKNOWN_RESOURCE: unknownResource, pb.Reason_REASON_BRANCH_LOST: notHolder},
	codes.FailedPrecondition: {pb.Reason_REASON_DATABASE: misconfigured},
	codes.Unavailable:        {pb.Reason_REASON_DATABASE: unavailable, pb.Reason_REASON_NOT_LEADER: unavailable},
	codes.ResourceExhausted:  {pb.Reason_REASON_LIMIT: busy},
}

func refusalOf(f *Failure, request proto.Message) refusal {
	open, _ := request.(*pb.OpenRequest)
	switch {
	case f.Ambiguous || f.Cause != nil:
		return notRefused
	case f.NeverSent && f.Code == codes.Unavailable:
		return neverSent
	case f.Reason() == pb.Reason_REASON_NOT_ACTIVE && open.GetGid() != "":
		return notHolder
	}
	return refusals[f.Code][f.Reason()]
}

// agentChoice is the order in which to try agents (docs/guides/client-grpc.md, "Choosing an agent").
// Its slices are replaced, never modified.
type agentChoice struct {
	mu         sync.Mutex
	byResource map[string][]string
	others     []string
}

func (c *agentChoice) candidates(resource string) []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	if order, ok := c.byResource[resource]; ok {
		return order
	}
	return c.others
}

// learn returns the candidates. Their order is kept while the agents are the same.
func (c *agentChoice) learn(resource string, agents []string) []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	same := len(agents) == len(c.byResource[resource])
	for _, agent := range agents {
		same = same && slices.Contains(c.byResource[resource], agent)
	}
	if !same {
		c.byResource[resource] = agents
	}
	return c.byResource[resource]
}

func (c *agentChoice) prefer(resource, agent string) {
	if order := c.candidates(resource); len(order) > 0 && order[0] != agent {
		c.mu.Lock()
		defer c.mu.Unlock()
		c.byResource[resource] = moveToFront(order, func(one string) bool { return one == agent })
	}
}

// avoid makes the agent the last choice for every resource.
func (c *agentChoice) avoid(agent string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	isOther := func(one string) bool { return one != agent }
	c.others = moveToFront(c.others, isOther)
	for resource, order := range c.byResource {
		c.byResource[resource] = moveToFront(order, isOther)
	}
}

func moveToFront(order []string, selected func(string) bool) []string {
	order = append([]string{}, order...)
	sort.SliceStable(order, func(i, j int) bool { return selected(order[i]) && !selected(order[j]) })
	return order
}
