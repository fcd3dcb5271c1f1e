package assentpgx

import (
	"sync/atomic"

	"assent.example/assent.git/clients/go/internal/branch/pgxshared"
	"assent.example/assent.git/clients/go/internal/values"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgconn"
	"github.com/jackc/pgx/v5/pgtype"
)

type nativeRows = pgxshared.NativeRows[pgconn.FieldDescription, pgconn.CommandTag]

type rows struct {
	*pgxshared.Rows[pgconn.FieldDescription, pgconn.CommandTag]
	futureRows
	types atomic.Pointer[pgtype.Map] // A buffer replaces it.
}

func failedRows(err error) *rows {
	return &rows{Rows: pgxshared.FailedRows[pgconn.FieldDescription, pgconn.CommandTag](err)}
}

// Conn withholds the connection, which could end the transaction.
func (r *rows) Conn() *pgx.Conn { return nil }

// TypeMap withholds the connection's map once the rows are closed: a map is not safe for concurrent use, and
// another goroutine may have the connection by then.
func (r *rows) TypeMap() *pgtype.Map {
	if r.Closed() {
		return pgtype.NewMap()
	}
	return r.types.Load()
}

type row struct {
	futureRow
	rows *rows
}

func (r row) Scan(dest ...any) error {
	for _, target := range dest {
		if _, borrows := target.(*pgtype.DriverBytes); borrows {
			r.rows.Close()
			return values.Invalid("pgtype.DriverBytes is not valid after QueryRow: scan into []byte")
		}
	}
	return r.rows.ScanFirst(pgx.ErrNoRows, dest...)
}
