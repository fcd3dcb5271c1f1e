// Package pgxshared guards the rows of pgx 4 and 5 without importing either.
package pgxshared

import (
	"errors"

	"assent.example/assent.git/clients/go/internal/branch/own"
)

// ClosedError is the error of reading a closed result.
func ClosedError(guard Guard) error {
	if err := guard.Err(); err != nil {
		return err
	}
	return errors.New("assent: the result is closed")
}

// Guard is an *own.Rows, or a part of one.
type Guard interface {
	Use(func()) bool
	Close() error
	Err() error
}

// NativeRows has the methods that pgx.Rows has in both versions.
type NativeRows interface {
	Next() bool
	Scan(dest ...any) error
	Values() ([]any, error)
	RawValues() [][]byte
	Close()
	Err() error
}

// Rows guards NativeRows.
type Rows struct {
	guard  Guard
	native NativeRows
}

// NewRows takes the results of Query. It calls describe while the connection still belongs to the call:
// now, and again when the rows are closed.
func NewRows(call *own.Call, native NativeRows, err error, describe func(closed bool)) Rows {
	if err != nil {
		return FailedRows(call.End(err))
	}
	describe(false)
	return Rows{call.Rows(func() error {
		native.Close()
		describe(true)
		return native.Err()
	}), native}
}

// FailedRows lets a caller ignore the error of Query, as pgx allows.
func FailedRows(err error) Rows { return Rows{guard: own.FailedRows(err)} }

// Next closes the rows after the last one.
func (r Rows) Next() (more bool) {
	if r.guard.Use(func() { more = r.native.Next() }) && !more {
		r.Close()
	}
	return more
}

// Scan closes the rows after an error, as pgx does.
func (r Rows) Scan(dest ...any) error {
	return r.read(func() error { return r.native.Scan(dest...) })
}

// Values implements pgx.Rows.
func (r Rows) Values() (values []any, err error) {
	err = r.read(func() (err error) {
		values, err = r.native.Values()
		return err
	})
	return values, err
}

func (r Rows) read(f func() error) (err error) {
	if !r.guard.Use(func() { err = f() }) {
		err = ClosedError(r.guard)
	} else if err != nil {
		r.Close()
	}
	return err
}

// RawValues implements pgx.Rows.
func (r Rows) RawValues() (values [][]byte) {
	r.guard.Use(func() { values = r.native.RawValues() })
	return values
}

// Close implements pgx.Rows.
func (r Rows) Close() { r.guard.Close() }

// Closed reports whether the application or the end of the transaction has closed the rows.
func (r Rows) Closed() bool { return !r.guard.Use(func() {}) }

// Err implements pgx.Rows.
func (r Rows) Err() error { return r.guard.Err() }

// ScanFirst is the Scan of pgx.Row.
func (r Rows) ScanFirst(errNoRows error, dest ...any) error {
	if !r.Next() {
		if err := r.Err(); err != nil {
			return err
		}
		return errNoRows
	}
	if err := r.Scan(dest...); err != nil {
		return err
	}
	return r.guard.Close()
}

// PartOf guards one result of a batch. Closing it leaves the batch open.
func PartOf(batch *own.Rows, native NativeRows, onClose func()) Rows {
	return Rows{&part{batch: batch, native: native, onClose: onClose}, native}
}

type part struct {
	batch   *own.Rows
	native  NativeRows
	onClose func()
	closed  bool
	err     error
}

func (p *part) Use(f func()) bool { return !p.closed && p.batch.Use(f) }

func (p *part) Close() error {
	p.Use(func() {
		p.native.Close()
		p.onClose()
		p.closed, p.err = true, p.native.Err()
	})
	return p.Err()
}

func (p *part) Err() error {
	if p.closed {
		return p.err
	}
	return p.batch.Err()
}
