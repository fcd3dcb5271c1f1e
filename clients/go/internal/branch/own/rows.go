package own

import (
	"sync"

	"assent.example/assent.git/clients/go/internal/values"
)

// Rows keeps a call open while the application reads its result. If the transaction ends first, it closes
// the driver's rows from another goroutine, so every use of those must go through Use.
type Rows struct {
	mu    sync.Mutex
	open  bool
	call  *Call        // Nil once the connection is free.
	close func() error // Nil once the driver's rows are closed.
	err   error
}

// Rows takes a function that closes the driver's rows, and returns their error.
func (c *Call) Rows(closeRows func() error) *Rows { return c.BufferableRows(closeRows, nil) }

// BufferableRows lets another call have the connection of a tolerant handle while the rows are open. buffer must
// then copy the unread rows, because the driver's are closed.
func (c *Call) BufferableRows(closeRows func() error, buffer func()) *Rows {
	r := &Rows{open: true, call: c, close: closeRows}
	c.hasRows = true
	var yield func()
	if buffer != nil && c.tolerant {
		yield = func() {
			r.mu.Lock()
			defer r.mu.Unlock()
			if r.call != nil {
				buffer()
				r.free(nil)
			}
		}
	}
	c.op.Hold(func() { r.end(values.ErrTxDone) }, yield) // The reader must not mistake this for the last row.
	return r
}

// UnguardedRows is Call.Rows outside a transaction.
func UnguardedRows(closeRows func() error) *Rows { return &Rows{open: true, close: closeRows} }

// FailedRows returns closed rows with an error.
func FailedRows(err error) *Rows { return &Rows{err: err} }

// Use calls f unless the rows are closed.
func (r *Rows) Use(f func()) (open bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.open {
		f()
	}
	return r.open
}

// Close ends the call, and returns Err.
func (r *Rows) Close() error { return r.end(nil) }

// Err returns the error with which the rows were closed.
func (r *Rows) Err() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.err
}

func (r *Rows) end(interruption error) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.open = false; r.close != nil {
		r.free(interruption)
	}
	return r.err
}

func (r *Rows) free(interruption error) {
	if r.err = r.close(); interruption != nil {
		r.err = interruption
	}
	if r.call != nil {
		r.call.End(r.err)
	}
	r.call, r.close = nil, nil
}
