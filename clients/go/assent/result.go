package assent

import (
	"database/sql"
	"database/sql/driver"
	"io"
	"strings"
	"time"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/drivers/sqlrows"
)

const timestampLayout = "2006-01-02 15:04:05.999999"

// Result is the complete result of a statement. It stays valid after its transaction.
type Result struct {
	// RowsAffected is the number of rows that the statement changed or returned.
	RowsAffected int64
	sets         []*pb.ResultSet
}

func newResult(wire *pb.StatementResult) *Result {
	r := &Result{RowsAffected: int64(wire.RowsAffected),
		sets: append([]*pb.ResultSet{{Columns: wire.Columns, Rows: wire.Rows}}, wire.MoreResults...)}
	if r.RowsAffected == 0 {
		r.RowsAffected = int64(len(wire.Rows))
	}
	return r
}

// Rows returns the rows. After a CALL on MariaDB or MySQL, NextResultSet leads to its other result sets; the
// last one has the values of OUT and INOUT parameters.
func (r *Result) Rows() (*sql.Rows, error) { return sqlrows.Rows(r.reader(), nil) }

// Scan copies the first row as sql.Row does. Without rows it returns sql.ErrNoRows.
func (r *Result) Scan(dest ...any) error { return sqlrows.Row(r.reader(), nil).Scan(dest...) }

func (r *Result) reader() *resultReader {
	return &resultReader{columns: r.sets[0].Columns, rows: r.sets[0].Rows, more: r.sets[1:]}
}

// resultReader presents result sets to database/sql.
type resultReader struct {
	columns []*pb.Column
	rows    []*pb.Row
	more    []*pb.ResultSet
}

func (r *resultReader) Columns() []string {
	names := make([]string, len(r.columns))
	for i, column := range r.columns {
		names[i] = column.Name
	}
	return names
}

func (r *resultReader) ColumnTypeDatabaseTypeName(i int) string {
	return strings.ToUpper(r.columns[i].Type)
}

func (r *resultReader) Next(dest []driver.Value) error {
	if len(r.rows) == 0 {
		return io.EOF
	}
	values := r.rows[0].Values
	if r.rows = r.rows[1:]; len(values) != len(dest) {
		return errMalformedReply
	}
	for i, value := range values {
		dest[i] = decodeValue(value, r.columns[i].Type)
	}
	return nil
}

func (r *resultReader) HasNextResultSet() bool { return len(r.more) > 0 }

func (r *resultReader) NextResultSet() error {
	if len(r.more) == 0 {
		return io.EOF
	}
	r.columns, r.rows, r.more = r.more[0].Columns, r.more[0].Rows, r.more[1:]
	return nil
}

func (r *resultReader) Close() error { return nil }

var timeLayouts = map[string][]string{
	"date": {"2006-01-02"}, "datetime": {timestampLayout}, "timestamp": {timestampLayout},
	"timestamptz": {timestampLayout + "-07", timestampLayout + "-07:00", timestampLayout + "-07:00:00"},
}

func decodeValue(value *pb.Value, columnType string) driver.Value {
	switch kind := value.Kind.(type) {
	case *pb.Value_Boolean:
		return kind.Boolean
	case *pb.Value_Integer:
		return kind.Integer
	case *pb.Value_Real:
		return kind.Real
	case *pb.Value_Blob:
		return append([]byte{}, kind.Blob...) // Empty is not NULL.
	case *pb.Value_Text:
		for _, layout := range timeLayouts[strings.ToLower(columnType)] {
			if parsed, err := time.Parse(layout, kind.Text); err == nil {
				return parsed
			}
		}
		return kind.Text // Including times that Go has no value for, such as "infinity".
	}
	return nil
}
