package assentpgx

import (
	"io"
	"testing"

	"assent.example/assent.git/clients/go/internal/branch/own"
	"assent.example/assent.git/clients/go/internal/testsupport/methodtest"
	"github.com/jackc/pgx/v5"
)

// withLargeObjects replaces the method that panics by design.
type withLargeObjects struct{ *memberTx }

func (withLargeObjects) LargeObjects() pgx.LargeObjects { return pgx.LargeObjects{} }

func TestEveryPgx5MethodIsImplemented(t *testing.T) {
	failed, ended := failedRows(io.EOF), (&memberTx{ending: &own.Tx{}}).routed()
	ended.ended.Store(true)
	for name, missing := range map[string][]string{
		"Rows":           methodtest.Missing[pgx.Rows](failed),
		"Row":            methodtest.Missing[pgx.Row](row{rows: failed}),
		"BatchResults":   methodtest.Missing[pgx.BatchResults](batchResults{guard: own.FailedRows(io.EOF)}),
		"Tx":             methodtest.Missing[pgx.Tx](closedTx{}),
		"Tx of a Pool":   methodtest.Missing[pgx.Tx](withLargeObjects{ended}),
		"Rows in memory": methodtest.Missing[pgx.Rows](&buffer{}),
	} {
		if len(missing) > 0 {
			t.Errorf("these methods of pgx.%s are not implemented: %v", name, missing)
		}
	}
}
