package assentsql

import "database/sql"

// cursor is a *sql.Rows or a *buffer.
type cursor interface {
	Next() bool
	NextResultSet() bool
	Scan(dest ...any) error
	ColumnTypes() ([]*sql.ColumnType, error)
	Err() error
}

// buffer holds the unread rows of a query whose connection another statement needed.
type buffer struct {
	sets    []resultSet // The first is the current one.
	current []any
	err     error // The error of Scan, after the last row.
}

type resultSet struct {
	columns []*sql.ColumnType
	rows    [][]any
}

// newBuffer stops at an error. Closing the source returns the database's error.
func newBuffer(source cursor) *buffer {
	b := &buffer{}
	for more := true; more; more = source.NextResultSet() {
		var set resultSet
		set.columns, _ = source.ColumnTypes()
		for source.Next() {
			row := make([]any, len(set.columns))
			if b.err = source.Scan(pointersTo(row)...); b.err != nil {
				b.sets = append(b.sets, set)
				return b
			}
			set.rows = append(set.rows, row)
		}
		b.sets = append(b.sets, set)
	}
	return b
}

func pointersTo(values []any) []any {
	pointers := make([]any, len(values))
	for i := range values {
		pointers[i] = &values[i]
	}
	return pointers
}

func (b *buffer) Next() bool {
	set := &b.sets[0]
	if len(set.rows) == 0 {
		b.current = nil
		return b.err != nil && len(b.sets) == 1
	}
	b.current, set.rows = set.rows[0], set.rows[1:]
	return true
}

func (b *buffer) NextResultSet() bool {
	if len(b.sets) == 1 {
		return false
	}
	b.sets = b.sets[1:]
	return true
}

// Scan takes only the result of pointersTo.
func (b *buffer) Scan(dest ...any) error {
	if b.current == nil {
		return b.err
	}
	for i, value := range b.current {
		*dest[i].(*any) = value
	}
	return nil
}

func (b *buffer) ColumnTypes() ([]*sql.ColumnType, error) { return b.sets[0].columns, nil }
func (b *buffer) Err() error                              { return nil }
