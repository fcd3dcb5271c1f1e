package assentpgx4

import (
	"io"
	"testing"

	"assent.example/assent.git/clients/go/internal/branch/pgxshared"
	"assent.example/assent.git/clients/go/internal/testsupport/methodtest"
	"github.com/jackc/pgconn"
	"github.com/jackc/pgproto3/v2"
	"github.com/jackc/pgx/v4"
)

func TestEveryPgx4MethodIsImplemented(t *testing.T) {
	failed := &rows{Rows: pgxshared.FailedRows[pgproto3.FieldDescription, pgconn.CommandTag](io.EOF)}
	for name, missing := range map[string][]string{
		"Rows": methodtest.Missing[pgx.Rows](failed),
		"Row":  methodtest.Missing[pgx.Row](row{rows: failed}),
	} {
		if len(missing) > 0 {
			t.Errorf("these methods of pgx.%s are not implemented: %v", name, missing)
		}
	}
}
