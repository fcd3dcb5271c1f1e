package own

import (
	"crypto/rand"
	"encoding/hex"
	"sync"
	"sync/atomic"
	"time"

	"assent.example/assent.git/clients/go/internal/drivers"
)

const (
	// A pool that resets its connections removes the mark each time, so marking them is wasted.
	markLossesMax = 3
	// Pools do not report the connections that they close. The cache therefore has two generations of
	// this size, and drops the older one. A dropped session is merely verified again.
	generationSize = 1024
)

// NewID returns 32 random hexadecimal digits.
func NewID() string {
	var random [16]byte
	if _, err := rand.Read(random[:]); err != nil {
		panic("assent: no random numbers: " + err.Error())
	}
	return hex.EncodeToString(random[:])
}

// verifier is the client and resource for which an agent has verified a session.
type verifier struct {
	client   uint64
	resource string
}

// session is the state that is kept for a connection between transactions. One branch at a time owns it.
type session struct {
	drivers.Identity
	identifiedAt time.Time
	recognized   bool // PostgreSQL and mariaDB are set, even without an ID.
	mariaDB      bool
	mark         string // Empty if the session no longer tries to vote for itself.
	marked       bool
	markLosses   int
	plans        checkPlans
	evidence     map[verifier]string
	checkedAt    time.Time // When it last passed check_primary.
	checkedAfter uint64    // The value of demotions at that time.
}

// demotions counts the signs that a server is no longer the primary. After one, every session checks again.
var demotions atomic.Uint64

func (s *session) loseMark() {
	s.markLosses++
	s.mark, s.marked, s.evidence = "", false, nil
	if s.markLosses < markLossesMax {
		s.mark = NewID()
	}
}

// sessionCache keeps its keys alive, so that an address is never reused for another connection.
type sessionCache struct {
	mu                   sync.Mutex
	inUse, recent, older map[any]*session
}

var sessions = sessionCache{inUse: map[any]*session{}, recent: map[any]*session{}}

// take returns nil if another branch has the connection.
func (c *sessionCache) take(key any) *session {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.inUse[key] != nil {
		return nil
	}
	s := c.recent[key]
	if s == nil {
		s = c.older[key]
	}
	if s == nil {
		s = &session{mark: NewID()}
	}
	delete(c.recent, key)
	delete(c.older, key)
	c.inUse[key] = s
	return s
}

func (c *sessionCache) put(key any, keep bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if keep {
		if len(c.recent) == generationSize {
			c.older, c.recent = c.recent, map[any]*session{}
		}
		c.recent[key] = c.inUse[key]
	}
	delete(c.inUse, key)
}
