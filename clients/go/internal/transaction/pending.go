package transaction

import (
	"context"
	"sync"
	"time"

	"assent.example/assent.git/clients/go/internal/values/timing"
)

// Pending runs goroutines that a closing client waits for, but not indefinitely.
type Pending struct {
	all     sync.WaitGroup
	running sync.Map // The keys point to gtrids.
}

// Go runs f for a transaction.
func (p *Pending) Go(gtrid string, f func()) {
	p.all.Add(1)
	p.running.Store(&gtrid, nil)
	go func() {
		defer p.all.Done()
		defer p.running.Delete(&gtrid)
		f()
	}()
}

// Drain returns the transactions whose goroutines still run after the limit. Call it after the last Go.
func (p *Pending) Drain(limit time.Duration) (gtrids []string) {
	idle, done := context.WithCancel(context.Background())
	go func() {
		defer done()
		p.all.Wait()
	}()
	timing.Sleep(idle, limit)
	p.running.Range(func(gtrid, _ any) bool {
		gtrids = append(gtrids, *gtrid.(*string))
		return true
	})
	return gtrids
}
