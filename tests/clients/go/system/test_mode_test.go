package system

import (
	"context"
	"database/sql"
	"log"
	"strings"
	"testing"

	"assent.example/assent.git/clients/go/assent"
)

func testModeClient(t *testing.T) *assent.Client {
	return newClient(t, assent.Config{TestMode: true, Logger: quiet, Coordinators: []string{deadAddress(t)}})
}

func TestTestModeCommitsOneAfterAnother(t *testing.T) {
	forEachOrder(t, func(t *testing.T, p pair) {
		p.client = testModeClient(t)
		for _, result := range []error{errBody, nil} {
			is(t, p.client.Scope(ctx, func(ctx context.Context) error {
				must(t, p.writeBoth(ctx, "a"))
				return result
			}, assent.IdempotencyKey("key"), assent.Serializable()), result)
		}
		is(t, p.client.Scope(ctx, nil, assent.IdempotencyKey("key")), assent.ErrAlreadyCommitted)
		p.keeps("a", "a")

		call := httpService(t, p.client, p.table, p.second)
		must(t, p.client.Scope(ctx, func(ctx context.Context) error {
			must(t, p.first.exec(ctx, p.insert("a")))
			return call(ctx, "b")
		}))
		p.keeps("a", "b")
	})
}

func TestTestModeInsideTheTransactionOfATest(t *testing.T) {
	forEachLocalDriver(t, func(t *testing.T, f localFixture) {
		client := testModeClient(t)
		is(t, inTx(ctx, f.db.DB, nil, func(tx *sql.Tx) error {
			for row, result := range map[string]error{"a": nil, "b": errBody} {
				is(t, client.Scope(ctx, func(ctx context.Context) error {
					must(t, errorOf(tx.ExecContext(ctx, f.insert(row))))
					return result
				}), result)
			}
			var rows string
			must(t, tx.QueryRow("SELECT max(id) FROM "+f.name).Scan(&rows))
			equal(t, rows, "a")
			return errBody
		}), errBody)
		f.keeps("")
	})
}

func TestTestModeIsExplicitAndUsesNoServers(t *testing.T) {
	var logged strings.Builder
	mock, live := newClient(t, assent.Config{TestMode: true, Logger: log.New(&logged, "", 0)}), newClient(t, assent.Config{})
	equal(t, strings.Contains(logged.String(), "not atomic"), true)
	says(t, errorOf(mock.Batch(ctx, []assent.Statement{assent.Stmt(pg, "SELECT 1")})), "test mode")
	says(t, mock.Run(ctx, func(tx *assent.Tx) error { return errorOf(tx.Exec(ctx, pg, "SELECT 1")) }), "test mode")
	for _, clients := range [][2]*assent.Client{{mock, live}, {live, mock}} {
		must(t, clients[0].Run(ctx, func(tx *assent.Tx) error {
			header, err := tx.Header()
			says(t, clients[1].Join(ctx, header, nil), "test mode")
			return err
		}))
	}
}
