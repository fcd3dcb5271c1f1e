package transaction

import (
	"sync"
	"time"

	pb "assent.example/assent.git/clients/go/assentv1"
)

const shapesMax = 1024

// BegunAhead holds the transactions that were begun with an earlier Commit (docs/internals/protocols.md 11).
type BegunAhead struct {
	KeptFor time.Duration

	mu        sync.Mutex
	waiting   map[string][]waitingBegin // By shape, oldest first.
	unused    []string
	committed map[string]time.Time // The last Commit of each shape.
}

type waitingBegin struct {
	sent  time.Time
	reply *pb.BeginReply
}

// Take returns a transaction if one is waiting, and whether this shape recurs soon enough to use one.
func (a *BegunAhead) Take(shape string) (reply *pb.BeginReply, recurs bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	waiting := a.waiting[shape]
	if last := len(waiting) - 1; last >= 0 && time.Since(waiting[last].sent) < a.KeptFor {
		a.waiting[shape] = waiting[:last]
		return waiting[last].reply, true
	}
	return nil, time.Since(a.committed[shape]) < a.KeptFor
}

func (a *BegunAhead) NoteCommit(shape string, sent time.Time, next *pb.BeginReply) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.committed == nil || len(a.committed) >= shapesMax {
		a.committed = map[string]time.Time{}
	}
	a.committed[shape] = sent
	if next != nil {
		if a.waiting == nil {
			a.waiting = map[string][]waitingBegin{}
		}
		a.waiting[shape] = append(a.waiting[shape], waitingBegin{sent, next})
	}
}

// ExpireAll is called when their leader may be gone.
func (a *BegunAhead) ExpireAll() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.expire(0)
}

func (a *BegunAhead) expire(age time.Duration) {
	for shape, waiting := range a.waiting {
		kept := waiting[:0]
		for _, one := range waiting {
			if time.Since(one.sent) >= age {
				a.unused = append(a.unused, one.reply.Gtrid)
			} else {
				kept = append(kept, one)
			}
		}
		if a.waiting[shape] = kept; len(kept) == 0 {
			delete(a.waiting, shape)
		}
	}
}

// takeUnused returns the gtrids of expired transactions, which the leader should discard.
func (a *BegunAhead) takeUnused() (gtrids []string) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.expire(a.KeptFor)
	gtrids, a.unused = a.unused, nil
	return gtrids
}

func (a *BegunAhead) empty() bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return len(a.waiting) == 0 && len(a.unused) == 0
}
