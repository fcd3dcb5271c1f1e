// Package timing holds the client's fixed intervals, and its pauses between attempts.
package timing

import (
	"context"
	"math/rand/v2"
	"time"
)

// Intervals are the periods of the short commit path.
type Intervals struct {
	// Ahead is how long a transaction that was begun ahead may be used.
	Ahead time.Duration
	// Report is the period of reports. A report waits for one to two periods, well within the
	// coordinator's finish_grace.
	Report time.Duration
	// PrimaryCheck is how long a connection that has passed check_primary may skip it.
	PrimaryCheck time.Duration
	// UpgradeCheck is how long a call is avoided after a leader has not implemented it.
	UpgradeCheck time.Duration
}

// Default is copied by each new client. Tests that count round trips lengthen it.
var Default = Intervals{Ahead: 250 * time.Millisecond, Report: 125 * time.Millisecond, PrimaryCheck: time.Second,
	UpgradeCheck: 10 * time.Second}

// Backoff doubles from 10 ms to Max, with jitter.
type Backoff struct {
	Max  time.Duration
	next time.Duration
}

// Next returns the next pause, which is not shorter than atLeast.
func (b *Backoff) Next(atLeast time.Duration) time.Duration {
	if b.next == 0 {
		b.next = 10 * time.Millisecond
	}
	pause := b.next/2 + rand.N(b.next/2)
	b.next = min(2*b.next, b.Max)
	return max(pause, atLeast)
}

// Sleep returns false if ctx ends first.
func Sleep(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
		return true
	case <-ctx.Done():
		return false
	}
}

// Left returns the time until t, or 0 if it has passed.
func Left(t time.Time) time.Duration { return max(time.Until(t), 0) }

// FromMs converts a field of a reply.
func FromMs(ms uint32) time.Duration { return time.Duration(ms) * time.Millisecond }

// ToMs rounds up, because 0 selects a server's default.
func ToMs(d time.Duration) uint32 { return uint32((d + time.Millisecond - 1) / time.Millisecond) }
