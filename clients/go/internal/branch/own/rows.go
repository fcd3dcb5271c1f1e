package own

import (
	"sync"

	"assent.example/assent.git/clients/go/internal/values"
)

// Rows keeps a call open while the application reads its result. If the transaction ends first, it closes
// the driver's rows from another goroutine, so every use of those must go through Use.
type Rows struct {
	mu    sync.Mutex
	call  *Call // Nil once the rows are closed.
	close func() error
	err   error
}

// Rows takes a function that closes the driver's rows, and returns their error.
func (c *Call) Rows(closeRows func() error) *Rows {
	r := &Rows{call: c, close: closeRows}
	c.hasRows = true
	c.op.Hold(func() { r.end(values.ErrTxDone) }) // The reader must not take this for the last row.
	return r
}

// FailedRows returns closed rows with an error.
func FailedRows(err error) *Rows { return &Rows{err: err} }

// Use calls f unless the rows are closed.
func (r *Rows) Use(f func()) (open bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.call != nil {
		f()
	}
	return r.call != nil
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
	if r.call != nil {
		if r.err = r.close(); interruption != nil {
			r.err = interruption
		}
		r.call.End(r.err)
		r.call = nil
	}
	return r.err
}
