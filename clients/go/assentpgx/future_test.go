package assentpgx

import (
	"io"
	"testing"

	"assent.example/assent.git/clients/go/internal/branch/own"
	"assent.example/assent.git/clients/go/internal/testsupport/methodtest"
	"github.com/jackc/pgx/v5"
)

func TestEveryPgx5MethodIsImplemented(t *testing.T) {
	failed := failedRows(io.EOF)
	for name, missing := range map[string][]string{
		"Rows":         methodtest.Missing[pgx.Rows](failed),
		"Row":          methodtest.Missing[pgx.Row](row{rows: failed}),
		"BatchResults": methodtest.Missing[pgx.BatchResults](batchResults{guard: own.FailedRows(io.EOF)}),
		"Tx":           methodtest.Missing[pgx.Tx](closedTx{}),
	} {
		if len(missing) > 0 {
			t.Errorf("these methods of pgx.%s are not implemented: %v", name, missing)
		}
	}
}
