package transaction

import (
	"context"
	"errors"
	"sync"
	"time"

	"assent.example/assent.git/clients/go/internal/branch/own"
)

// The errors of Parking.Take.
var (
	ErrTurnKept     = errors.New("another call keeps the turn")
	ErrParkingEnded = errors.New("the parking has ended")
)

// Parkings has a client's parking for each transaction (docs/internals/resumed-joins.md). S is the type of their
// sessions. This file decides who may use those; it sends nothing.
type Parkings[S any] struct {
	Stopping context.Context // Ends the context of every parking.

	mu  sync.Mutex
	all map[string]*Parking[S]
}

// Parking passes its sessions from call to call, and finally to their holder, which prepares or abandons them.
type Parking[S any] struct {
	ID string

	table    *Parkings[S]
	gtrid    string
	ctx      context.Context
	cancel   context.CancelFunc
	turn     chan struct{} // Full while a call or the holder has the sessions.
	sessions S             // Guarded by turn.

	// These are guarded by table.mu.
	calls     int
	hasHolder bool
	ended     bool
	takenAt   time.Time
}

// Enter returns the transaction's parking, which it creates if necessary. Leave must follow.
func (t *Parkings[S]) Enter(gtrid string) *Parking[S] {
	t.mu.Lock()
	defer t.mu.Unlock()
	p := t.all[gtrid]
	if p == nil {
		p = &Parking[S]{ID: own.NewID(), table: t, gtrid: gtrid, turn: make(chan struct{}, 1)}
		p.ctx, p.cancel = context.WithCancel(t.Stopping)
		if t.all == nil {
			t.all = map[string]*Parking[S]{}
		}
		t.all[gtrid] = p
	}
	p.calls++
	return p
}

// Leave follows the call's FinishJoin. As at the leader, a parking without sessions ends with its last call.
func (p *Parking[S]) Leave() {
	p.table.mu.Lock()
	defer p.table.mu.Unlock()
	if p.calls--; p.calls == 0 && !p.hasHolder {
		p.end()
	}
}

// Context ends with the parking, or when the client stops.
func (p *Parking[S]) Context() context.Context { return p.ctx }

// Take waits for the turn, but only for patience while one other call keeps it. 0 is no limit. Unless it fails, Give
// must follow.
func (p *Parking[S]) Take(ctx context.Context, patience time.Duration) (none S, err error) {
	var expired <-chan time.Time
	timer := time.NewTimer(patience)
	defer timer.Stop()
	if patience > 0 {
		expired = timer.C
	}
	for {
		select {
		case p.turn <- struct{}{}:
			if !p.noteTaken() {
				<-p.turn
				return none, ErrParkingEnded
			}
			return p.sessions, nil
		case <-p.ctx.Done():
			return none, ErrParkingEnded
		case <-ctx.Done():
			return none, ctx.Err()
		case <-expired:
			left := patience - p.keptFor()
			if left <= 0 {
				return none, ErrTurnKept
			}
			timer.Reset(left)
		}
	}
}

func (p *Parking[S]) noteTaken() (usable bool) {
	p.table.mu.Lock()
	defer p.table.mu.Unlock()
	p.takenAt = time.Now()
	return !p.ended
}

func (p *Parking[S]) keptFor() time.Duration {
	p.table.mu.Lock()
	defer p.table.mu.Unlock()
	return time.Since(p.takenAt)
}

// Give ends the turn. It returns true for the first call that leaves a session, which must start the holder.
func (p *Parking[S]) Give(sessions S, open bool) (startHolder bool) {
	p.table.mu.Lock()
	defer p.table.mu.Unlock()
	startHolder = open && !p.hasHolder
	p.sessions, p.hasHolder, p.takenAt = sessions, p.hasHolder || open, time.Now()
	<-p.turn
	return startHolder
}

// End records that the sessions must not commit. No call gets the turn or the id again. It has no effect, and returns
// false, after Seize or another End.
func (p *Parking[S]) End() (ended bool) {
	p.table.mu.Lock()
	defer p.table.mu.Unlock()
	ended = !p.ended
	p.end()
	return ended
}

func (p *Parking[S]) end() {
	if !p.ended {
		p.ended = true
		delete(p.table.all, p.gtrid)
		p.cancel()
	}
}

// Seize is called once, by the holder. It waits for the call that has the turn, and ends the parking. The sessions
// are intact unless End was called before that.
func (p *Parking[S]) Seize() (sessions S, intact bool) {
	p.turn <- struct{}{}
	p.table.mu.Lock()
	defer p.table.mu.Unlock()
	intact = !p.ended
	p.end()
	return p.sessions, intact
}
