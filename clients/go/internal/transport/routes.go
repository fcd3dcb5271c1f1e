package transport

import (
	"strings"
	"sync"
	"time"
)

const (
	// NodesMax limits the configured addresses, and separately those that are learned from redirects.
	NodesMax = 16
	// FirstGroup also manages named locks and snapshots.
	FirstGroup = "0000"
	// AnyGroup is for Begin, which the leader of any group accepts.
	AnyGroup = ""

	// With several groups, transactions begin at each node in turn, so that they share log writes.
	turnLength = 250 * time.Millisecond
	// A node that did not answer is tried last for this long.
	avoidFor = 10 * time.Second
)

// GroupOf returns the coordinator group of a transaction.
func GroupOf(gtrid string) string {
	if fields := strings.Split(gtrid, "."); len(fields) == 5 && fields[2] != AnyGroup {
		return fields[2]
	}
	return FirstGroup
}

// routes chooses the node for each call.
type routes struct {
	mu            sync.Mutex
	addresses     []string // The configured ones, then advertised ones.
	configured    int
	current       string
	leaders       map[string]string // By group.
	avoidedUntil  map[string]time.Time
	severalGroups bool
	turnEnds      time.Time
}

func newRoutes(addresses []string) *routes {
	r := &routes{current: addresses[0], leaders: map[string]string{}, avoidedUntil: map[string]time.Time{}}
	for _, address := range addresses {
		if r.index(address) < 0 {
			r.addresses = append(r.addresses, address)
		}
	}
	r.configured = len(r.addresses)
	return r
}

func (r *routes) first(group string) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !r.severalGroups {
		return r.current
	}
	if now := time.Now(); group == AnyGroup && !now.Before(r.turnEnds) {
		r.turnEnds = now.Add(turnLength)
		r.current = r.after(r.current, "", nil)
	}
	if leader, known := r.leaders[group]; known {
		return leader
	}
	return r.current
}

func (r *routes) answered(group, address string, groups uint32) {
	r.mu.Lock()
	defer r.mu.Unlock()
	delete(r.avoidedUntil, address)
	if groups > 1 || group != AnyGroup && group != FirstGroup {
		r.severalGroups = true
	}
	if group != AnyGroup {
		r.leaders[group] = address
	}
	if group == AnyGroup || !r.severalGroups {
		r.current = address
	}
}

// failed returns the node to try next: one that was not tried, if any is left. An advertised address may
// be unreachable from here, so it cannot take precedence twice in a round.
func (r *routes) failed(address string, failure *Failure, tried map[string]bool) string {
	r.mu.Lock()
	defer r.mu.Unlock()
	hint := failure.Detail.GetLeader()
	if hint != "" && CheckAddress(hint) == nil && r.index(hint) < 0 {
		if len(r.addresses)-r.configured == NodesMax {
			r.addresses = append(r.addresses[:r.configured], r.addresses[r.configured+1:]...)
		}
		r.addresses = append(r.addresses, hint)
	}
	next := r.after(address, hint, tried)
	if !failure.Answered {
		// The next call must not start there, even if this call has no time left.
		r.avoidedUntil[address] = time.Now().Add(avoidFor)
		for group, leader := range r.leaders {
			if leader == address {
				r.leaders[group] = next
			}
		}
		if r.current == address {
			r.current = next
		}
	}
	return next
}

func (r *routes) after(address, hint string, tried map[string]bool) string {
	start, now := r.index(address)+1, time.Now()
	best, lowest := "", 8
	for i := range r.addresses {
		node, penalty := r.addresses[(start+i)%len(r.addresses)], 0
		if tried[node] {
			penalty += 4
		}
		if now.Before(r.avoidedUntil[node]) {
			penalty += 2
		}
		if node != hint {
			penalty++
		}
		if penalty < lowest {
			best, lowest = node, penalty
		}
	}
	return best
}

func (r *routes) index(address string) int {
	for i, known := range r.addresses {
		if known == address {
			return i
		}
	}
	return -1
}
