package transaction

import "sync/atomic"

// Outage keeps promotions from holding all connections of a pool while no leader answers. Its zero value is
// ready for use.
type Outage struct{ known, waiting atomic.Bool }

// Note takes the result of a call to a leader.
func (o *Outage) Note(answered bool) { o.known.Store(!answered) }

// Enter admits one caller at a time during an outage, and otherwise all.
func (o *Outage) Enter() (leave func(), admitted bool) {
	if !o.known.Load() {
		return func() {}, true
	}
	return func() { o.waiting.Store(false) }, o.waiting.CompareAndSwap(false, true)
}
