// Package pgxshared is the common code of assentpgx and assentpgx4. The types of pgx are its type parameters.
package pgxshared

import (
	"context"
	"errors"

	"assent.example/assent.git/clients/go/internal/branch/own"
	"assent.example/assent.git/clients/go/internal/drivers"
)

type poolConn[Conn any] interface {
	Conn() Conn
	Release()
}

type poolStat interface {
	AcquiredConns() int32
	MaxConns() int32
}

// PoolSource takes a pool, which may be nil, two of its methods, and the method expression of pgx.Conn.PgConn.
func PoolSource[Pool, Conn any, Pooled poolConn[Conn], Stat poolStat, Wire drivers.Wire](resource string, pool *Pool,
	acquire func(context.Context) (Pooled, error), stat func() Stat, wire func(Conn) Wire) own.Source {
	source := own.Source{Resource: resource, Origin: pool, Pooled: true}
	if pool != nil {
		own.NotePool(resource)
		source.Acquire = func(ctx context.Context) (drivers.Conn, error) {
			pooled, err := acquire(ctx)
			if err != nil {
				return nil, err
			}
			return &drivers.Pgx{Wire: wire(pooled.Conn()), Native: pooled.Conn(), OnRelease: pooled.Release}, nil
		}
		full := func() bool { // The pool counts a wait only when that has ended.
			now := stat()
			return now.AcquiredConns() >= now.MaxConns()
		}
		source.Watch = func() func() bool { return full }
	}
	return source
}

// ConnSource takes a connection, which may be nil, and its method PgConn.
func ConnSource[Conn any, Wire drivers.Wire](resource string, conn *Conn, wire func() Wire) own.Source {
	source := own.Source{Resource: resource, Origin: conn}
	if conn != nil {
		source.Acquire = func(context.Context) (drivers.Conn, error) { return &drivers.Pgx{Wire: wire(), Native: conn}, nil }
	}
	return source
}

// ConnOf returns the *pgx.Conn of a call.
func ConnOf[Conn any](call *own.Call) Conn { return call.Conn().(*drivers.Pgx).Native.(Conn) }

// Run guards a call that sends these SQL texts and returns no rows.
func Run[Conn, Result any](ctx context.Context, branch own.Handle, send func(context.Context, Conn) (Result, error),
	texts ...string) (result Result, err error) {
	call, err := branch.Enter(ctx, texts...)
	if err != nil {
		return result, err
	}
	defer call.EndIfPanicked()
	result, err = send(call.Context(), ConnOf[Conn](call))
	return result, call.End(err)
}

// Exec takes the method expression of pgx.Conn.Exec.
func Exec[Conn, Tag any](ctx context.Context, branch own.Handle, exec func(Conn, context.Context, string, ...any) (Tag, error),
	sql string, args []any) (tag Tag, err error) {
	if p := own.PublicationOf(ctx, sql); p != nil {
		return tag, branch.Publish(ctx, p, func(call *own.Call, sql string, args []any) error {
			_, err := exec(ConnOf[Conn](call), call.Context(), sql, args...)
			return err
		})
	}
	return Run(ctx, branch, func(ctx context.Context, conn Conn) (Tag, error) { return exec(conn, ctx, sql, args...) }, sql)
}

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
type NativeRows[Field, Tag any] interface {
	FieldDescriptions() []Field
	CommandTag() Tag
	Next() bool
	Scan(dest ...any) error
	Values() ([]any, error)
	RawValues() [][]byte
	Close()
	Err() error
}

// Rows guards NativeRows. It copies their fields and tag while the connection still belongs to the call.
type Rows[Field, Tag any] struct {
	guard   Guard
	native  NativeRows[Field, Tag]
	fields  []Field
	tag     Tag
	yields  bool  // Another call may read the remaining rows at any time.
	onRow   bool  // The last Next has returned true.
	readErr error // Of Scan or Values. A buffer does not report it to the guard.
}

// Buffer reads the rest of native into memory. onRow means that it has a current row.
type Buffer[Field, Tag any] func(native NativeRows[Field, Tag], onRow bool) NativeRows[Field, Tag]

// Query guards a call that returns rows. buffer may be nil; see own.Call.BufferableRows.
func Query[Field, Tag, Conn any](ctx context.Context, branch own.Handle, sql string,
	send func(context.Context, Conn) (NativeRows[Field, Tag], error), buffer Buffer[Field, Tag]) *Rows[Field, Tag] {
	call, err := branch.Enter(ctx, sql)
	if err != nil {
		return FailedRows[Field, Tag](err)
	}
	defer call.EndIfPanicked()
	native, err := send(call.Context(), ConnOf[Conn](call))
	if err != nil {
		return FailedRows[Field, Tag](call.End(err))
	}
	r := newRows(native)
	if r.yields = buffer != nil && branch.Tolerant(); r.yields {
		r.guard = call.BufferableRows(r.closeNative, func() { r.native = buffer(native, r.onRow) })
	} else {
		r.guard = call.Rows(r.closeNative)
	}
	return r
}

func newRows[Field, Tag any](native NativeRows[Field, Tag]) *Rows[Field, Tag] {
	return &Rows[Field, Tag]{native: native, fields: append([]Field(nil), native.FieldDescriptions()...)}
}

func (r *Rows[Field, Tag]) closeNative() error {
	r.native.Close()
	r.tag = r.native.CommandTag()
	return r.native.Err()
}

// FailedRows lets a caller ignore the error of Query, as pgx allows.
func FailedRows[Field, Tag any](err error) *Rows[Field, Tag] {
	return &Rows[Field, Tag]{guard: own.FailedRows(err)}
}

// FieldDescriptions implements pgx.Rows.
func (r *Rows[Field, Tag]) FieldDescriptions() []Field { return r.fields }

// CommandTag implements pgx.Rows.
func (r *Rows[Field, Tag]) CommandTag() Tag { return r.tag }

// Next closes the rows after the last one.
func (r *Rows[Field, Tag]) Next() (more bool) {
	if r.guard.Use(func() {
		more = r.native.Next()
		r.onRow = more
	}) && !more {
		r.Close()
	}
	return more
}

// Scan closes the rows after an error, as pgx does.
func (r *Rows[Field, Tag]) Scan(dest ...any) error {
	return r.read(func() error { return r.native.Scan(dest...) })
}

// Values implements pgx.Rows.
func (r *Rows[Field, Tag]) Values() (values []any, err error) {
	err = r.read(func() (err error) {
		values, err = r.native.Values()
		return err
	})
	return values, err
}

func (r *Rows[Field, Tag]) read(f func() error) (err error) {
	if !r.guard.Use(func() { err = f() }) {
		err = ClosedError(r.guard)
	} else if err != nil {
		r.readErr = err
		r.Close()
	}
	return err
}

// RawValues implements pgx.Rows.
func (r *Rows[Field, Tag]) RawValues() (values [][]byte) {
	r.guard.Use(func() {
		if values = r.native.RawValues(); r.yields {
			values = CopyRow(values)
		}
	})
	return values
}

// CopyRow copies raw values, which the driver overwrites when it reads the next row.
func CopyRow(row [][]byte) [][]byte {
	copied := make([][]byte, len(row))
	for i, value := range row {
		if value != nil { // Nil is NULL.
			copied[i] = append([]byte{}, value...)
		}
	}
	return copied
}

// Close implements pgx.Rows.
func (r *Rows[Field, Tag]) Close() { r.guard.Close() }

// Closed reports whether the application or the end of the transaction has closed the rows.
func (r *Rows[Field, Tag]) Closed() bool { return !r.guard.Use(func() {}) }

// Err implements pgx.Rows.
func (r *Rows[Field, Tag]) Err() error {
	if err := r.guard.Err(); err != nil {
		return err
	}
	return r.readErr
}

// ScanFirst is the Scan of pgx.Row.
func (r *Rows[Field, Tag]) ScanFirst(errNoRows error, dest ...any) error {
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

// PartOf guards one result of a batch. Closing it leaves the batch open. Call it inside batch.Use.
func PartOf[Field, Tag any](batch *own.Rows, native NativeRows[Field, Tag]) *Rows[Field, Tag] {
	r := newRows(native)
	r.guard = &part{batch: batch, close: r.closeNative}
	return r
}

type part struct {
	batch  *own.Rows
	close  func() error
	closed bool
	err    error
}

func (p *part) Use(f func()) bool { return !p.closed && p.batch.Use(f) }

func (p *part) Close() error {
	p.Use(func() { p.closed, p.err = true, p.close() })
	return p.Err()
}

func (p *part) Err() error {
	if p.closed {
		return p.err
	}
	return p.batch.Err()
}
