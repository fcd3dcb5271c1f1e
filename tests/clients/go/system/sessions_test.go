package system

import (
	"context"
	"testing"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assentsql"
)

func TestRefusedCleanupDoesNotReachThePool(t *testing.T) {
	forEachDriver(t, func(t *testing.T, f fixture) {
		session := func() (id int) {
			is(t, f.run(func(tx *assent.Tx) error {
				must(t, f.db.row(tx, f.byKind("SELECT pg_backend_pid()", "SELECT CONNECTION_ID()")).Scan(&id))
				return errBody
			}), errBody)
			return id
		}
		ended, cancel := context.WithCancel(ctx)
		cancel()
		for name, c := range map[string]struct {
			fail    func(*assent.Tx) error
			cleanup context.Context
			reused  bool
		}{
			"failure here":      {func(tx *assent.Tx) error { return f.db.exec(ctx, tx, f.insert("a")) }, ctx, f.db.resource == my},
			"failure elsewhere": {func(tx *assent.Tx) error { return errorOf(tx.Exec(ctx, "", "SELECT 1")) }, ctx, false},
			"ended context":     {func(*assent.Tx) error { return errBody }, ended, false},
			"no refusal":        {func(*assent.Tx) error { return errBody }, ctx, true},
		} {
			before := session()
			aborted(t, f.run(func(tx *assent.Tx) error {
				defer f.db.exec(c.cleanup, tx, f.byKind("SELECT pg_advisory_unlock_all()", "SET foreign_key_checks = 1"))
				return c.fail(tx)
			}))
			if reused := session() == before; reused != c.reused {
				t.Errorf("%s: the connection is reused: %t", name, reused)
			}
		}
	})
}

func TestConnectionInAFailedTransactionIsLeftAlone(t *testing.T) {
	for _, driverName := range []string{"postgres", "pgx/v4", "pgx/v5", "wrapped"} {
		conn, err := openSQL(t, driverName, addresses[pg]).Conn(ctx)
		must(t, err)
		defer conn.Close()
		says(t, errorOf(conn.ExecContext(ctx, "BEGIN; SAVEPOINT s; SELECT 1 / 0")), "division")
		says(t, newClient(t, assent.Config{}).Run(ctx, nil, assent.Using(assentsql.NewConn(pg, conn))), "already in a transaction")
		must(t, errorOf(conn.ExecContext(ctx, "ROLLBACK TO s")))
	}
}

func TestRowsClosedUnread(t *testing.T) {
	forEachDriver(t, func(t *testing.T, f fixture) {
		must(t, f.run(func(tx *assent.Tx) error {
			_, closeRows, err := f.db.query(tx, f.series("seq"))
			must(t, err)
			closeRows()
			return f.db.exec(ctx, tx, f.insert("b"))
		}))
		f.keeps("ab")
	})
}
