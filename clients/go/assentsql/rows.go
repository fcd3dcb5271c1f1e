package assentsql

import (
	"database/sql"
	"database/sql/driver"
	"io"
	"reflect"

	"assent.example/assent.git/clients/go/internal/branch/own"
	"assent.example/assent.git/clients/go/internal/drivers"
)

// rows passes the driver's rows on, so that the branch sees their errors and their end.
type rows struct {
	guard          *own.Rows
	native         cursor // Use it only within guard.Use.
	columns        []*sql.ColumnType
	current        []driver.Value // The values that Next has last returned.
	values, fields []any          // For Scan. Each field points to a value.
	nextSet        bool           // native is already at the next result set.
}

func newRows(call *own.Call, native *sql.Rows) *rows {
	r := &rows{native: native}
	r.columns, _ = native.ColumnTypes() // If that fails, so does Next.
	r.guard = call.BufferableRows(func() error { return drivers.CloseRows(native) }, func() { r.native = newBuffer(native) })
	return r
}

// plainRows passes on the result of a query outside Assent transactions.
func plainRows(native *sql.Rows, err error) (driver.Rows, error) {
	if err != nil {
		return nil, err
	}
	r := &rows{native: native, guard: own.UnguardedRows(func() error { return drivers.CloseRows(native) })}
	r.columns, _ = native.ColumnTypes()
	return r, nil
}

func (r *rows) Next(dest []driver.Value) (err error) {
	r.current = dest
	found := false
	r.guard.Use(func() {
		if r.nextSet {
			return
		}
		if found = r.native.Next(); !found {
			r.nextSet = r.native.Err() == nil && r.native.NextResultSet()
			return
		}
		if len(r.values) != len(dest) {
			r.values = make([]any, len(dest))
			r.fields = pointersTo(r.values)
		}
		err = r.native.Scan(r.fields...)
		for i, value := range r.values {
			dest[i] = value
		}
	})
	switch {
	case found:
		return err
	case r.nextSet:
		return io.EOF
	}
	return r.end()
}

func (r *rows) end() error {
	if err := r.guard.Close(); err != nil {
		return err
	}
	return io.EOF
}

func (r *rows) HasNextResultSet() bool { return r.nextSet }

func (r *rows) NextResultSet() error {
	found := false
	r.guard.Use(func() {
		if found = r.nextSet || r.native.NextResultSet(); found {
			r.columns, _ = r.native.ColumnTypes()
		}
	})
	if r.nextSet = false; found {
		return nil
	}
	return r.end()
}

func (r *rows) Close() error { return r.guard.Close() }

func (r *rows) Columns() []string {
	names := make([]string, len(r.columns))
	for i, column := range r.columns {
		names[i] = column.Name()
	}
	return names
}

func (r *rows) ColumnTypeDatabaseTypeName(i int) string { return r.columns[i].DatabaseTypeName() }
func (r *rows) ColumnTypeScanType(i int) reflect.Type   { return r.columns[i].ScanType() }
func (r *rows) ColumnTypeLength(i int) (int64, bool)    { return r.columns[i].Length() }
func (r *rows) ColumnTypeNullable(i int) (bool, bool)   { return r.columns[i].Nullable() }

func (r *rows) ColumnTypePrecisionScale(i int) (int64, int64, bool) {
	return r.columns[i].DecimalSize()
}
