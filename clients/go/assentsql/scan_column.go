package assentsql

import (
	"database/sql"
	"database/sql/driver"
	"errors"
	"reflect"
	"time"

	"assent.example/assent.git/clients/go/internal/branch/pgxshared"
)

// A driver can scan into further types, as pgx does for arrays and ranges.
var _ driver.RowsColumnScanner = (*rows)(nil)

func (r *rows) NextRow() error {
	if len(r.current) != len(r.columns) {
		r.current = make([]driver.Value, len(r.columns))
	}
	return r.Next(r.current)
}

// ScanColumn asks the driver only where that can make a difference, because sql.Rows scans only whole rows.
func (r *rows) ScanColumn(scan driver.ScanContext, index int, dest any) (err error) {
	if !needsDriver(reflect.TypeOf(dest)) {
		return sql.ConvertAssign(scan, dest, r.current[index])
	}
	fields := make([]any, len(r.columns))
	for i := range fields {
		fields[i] = skippedColumn{}
	}
	fields[index] = dest
	buffered := false
	if !r.guard.Use(func() {
		if _, buffered = r.native.(*buffer); !buffered {
			err = r.native.Scan(fields...)
		}
	}) {
		return pgxshared.ClosedError(r.guard)
	} else if buffered {
		return sql.ConvertAssign(scan, dest, r.current[index])
	}
	if cause := errors.Unwrap(err); cause != nil {
		return cause // database/sql adds the column's name again.
	}
	return err
}

// needsDriver reports whether dest points to a composite type for which database/sql defines no conversion.
func needsDriver(dest reflect.Type) bool {
	if dest == nil || dest.Implements(reflect.TypeFor[sql.Scanner]()) {
		return false
	}
	switch dest {
	case reflect.TypeFor[[]byte](), reflect.TypeFor[sql.RawBytes](), reflect.TypeFor[time.Time]():
		return false
	}
	switch dest.Kind() {
	case reflect.Pointer:
		return dest.Name() != "" || needsDriver(dest.Elem()) // A named pointer type may be recursive.
	case reflect.Array, reflect.Map, reflect.Slice, reflect.Struct:
		return true
	}
	return false
}

type skippedColumn struct{}

func (skippedColumn) Scan(any) error { return nil }
