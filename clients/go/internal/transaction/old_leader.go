package transaction

import (
	"sync/atomic"
	"time"
)

// OldLeader remembers that a leader lacks AddBranch and AwaitJoin. It forgets that, because the cluster may be
// upgraded while the client runs.
type OldLeader struct {
	KeptFor time.Duration

	notedAt atomic.Pointer[time.Time]
}

// Note is called after UNIMPLEMENTED.
func (o *OldLeader) Note() {
	now := time.Now()
	o.notedAt.Store(&now)
}

// Suspected reports whether the calls should be avoided.
func (o *OldLeader) Suspected() bool {
	at := o.notedAt.Load()
	return at != nil && time.Since(*at) < o.KeptFor
}
