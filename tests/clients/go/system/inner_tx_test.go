package system

import (
	"context"
	"database/sql"
	"testing"

	"assent.example/assent.git/clients/go/assent"
	"github.com/lib/pq"
)

// useSafeguards applies to the clients that the test creates afterwards.
func useSafeguards(t *testing.T) { t.Setenv("ASSENT_SAFEGUARDS", "1") }

// undone runs statements in a sql.Tx, calls then, and rolls back.
func (db connected) undone(ctx context.Context, then func(), queries ...string) {
	inTx(ctx, db.DB, nil, func(tx *sql.Tx) error {
		for _, query := range queries {
			tx.Exec(query)
		}
		if then != nil {
			then()
		}
		return errBody
	})
}

func TestScopeTxAbortsItsScopeWithoutSafeguards(t *testing.T) {
	forEachLocalDriver(t, func(t *testing.T, f localFixture) {
		says(t, f.scope(func(ctx context.Context) error {
			f.db.undone(ctx, nil, f.insert("x"))
			return nil
		}), "Config.Safeguards")
		f.keeps("")
	})
}

func TestScopeTxUndoesOnlyItsOwnStatements(t *testing.T) {
	useSafeguards(t)
	forEachLocalDriver(t, func(t *testing.T, f localFixture) {
		for _, client := range []*assent.Client{f.client, testModeClient(t)} {
			must(t, client.Scope(ctx, func(ctx context.Context) error {
				f.db.undone(ctx, nil)
				f.db.undone(ctx, nil, f.insert("x"))
				f.db.undone(ctx, nil, f.insert("x"), f.insert("x"))
				must(t, f.db.execInTx(ctx, f.insert("a")))
				f.db.undone(ctx, nil, f.insert("x"), f.insert("a"))
				must(t, f.db.execInTx(ctx, f.insert("b")))
				must(t, f.db.exec(ctx, f.insert("c")))
				f.db.undone(ctx, nil, f.insert("x"), "SAVEPOINT s", f.insert("y"))
				return f.db.execInTx(ctx, f.insert("d"))
			}))
			f.keeps("abcd")
		}
	})
}

func TestScopeConfinesASavepointToItsTx(t *testing.T) {
	useSafeguards(t)
	forEachLocalDriver(t, func(t *testing.T, f localFixture) {
		must(t, f.scope(func(ctx context.Context) error {
			must(t, f.db.execInTx(ctx, f.insert("b"), "SAVEPOINT s", f.insert("x"), "ROLLBACK TO SAVEPOINT s"))
			must(t, f.db.execInTx(ctx, f.insert("c")))
			f.db.undone(ctx, nil, f.insert("x"))
			return nil
		}))
		f.keeps("abc")

		for _, query := range []string{"SAVEPOINT s", "ROLLBACK TO SAVEPOINT s"} {
			aborted(t, f.scope(func(ctx context.Context) error {
				must(t, f.db.execInTx(ctx, "SAVEPOINT s"))
				says(t, f.db.exec(ctx, query), "nested Scope")
				return nil
			}))
		}
		aborted(t, f.scope(func(ctx context.Context) error {
			must(t, f.db.execInTx(ctx, "SAVEPOINT s"))
			must(t, f.db.exec(ctx, f.insert("b")))
			says(t, f.db.execInTx(ctx, "ROLLBACK TO SAVEPOINT s"), "undone other statements")
			return nil
		}))
		f.keeps("")
	})
}

// An ORM nests with savepoints there, where production would begin a sql.Tx.
func TestScopeAllowsASavepointInTheTxOfATest(t *testing.T) {
	useSafeguards(t)
	forEachLocalDriver(t, func(t *testing.T, f localFixture) {
		must(t, inTx(assent.WithoutTransaction(ctx), f.db.DB, nil, func(tx *sql.Tx) error {
			return testModeClient(t).Scope(ctx, func(ctx context.Context) error {
				for _, query := range []string{f.insert("a"), "SAVEPOINT s", f.insert("x"), "ROLLBACK TO SAVEPOINT s"} {
					must(t, errorOf(tx.ExecContext(ctx, query)))
				}
				return nil
			})
		}))
		f.keeps("a")
	})
}

// Without safeguards, as in 0.4.0.
func TestScopeAllowsASavepointOutsideATx(t *testing.T) {
	forEachLocalDriver(t, func(t *testing.T, f localFixture) {
		must(t, f.scope(func(ctx context.Context) error {
			for _, query := range []string{"SAVEPOINT s", f.insert("x"), "ROLLBACK TO SAVEPOINT s"} {
				must(t, f.db.exec(ctx, query))
			}
			return nil
		}))
		f.keeps("a")
	})
}

func TestScopeAbortsIfARollbackWouldUndoOtherWork(t *testing.T) {
	useSafeguards(t)
	forEachLocalDriver(t, func(t *testing.T, f localFixture) {
		body := func(ctx context.Context) error {
			f.db.undone(ctx, func() {
				done := make(chan error)
				go func() { done <- f.db.exec(ctx, f.insert("c")) }()
				must(t, <-done)
			}, f.insert("b"))
			return nil
		}
		says(t, aborted(t, f.client.Scope(ctx, body)), "undone other statements")
		says(t, aborted(t, f.scope(body)), "undone other statements")
		f.keeps("")
	})
}

func TestScopeAbortsIfTheContextOfATxEnds(t *testing.T) {
	useSafeguards(t)
	forEachLocalDriver(t, func(t *testing.T, f localFixture) {
		aborted(t, f.scope(func(ctx context.Context) error {
			inner, cancel := context.WithCancel(ctx)
			defer cancel()
			f.db.undone(inner, cancel, f.insert("b"))
			return nil
		}))
		f.keeps("")
	})
}

func TestScopeTxAfterAFailureOnPostgreSQL(t *testing.T) {
	useSafeguards(t)
	k, db := newTable(t), connect(t, "pgx/v5")
	client, _ := clientWithoutServers(t)
	equal(t, aborted(t, client.Scope(ctx, func(ctx context.Context) error {
		db.exec(ctx, "SELECT 1 / 0")
		db.undone(ctx, nil, k.insert("a"))
		return nil
	})).SQLState(), "22012")

	// The function's error need not wrap the failure.
	for code, result := range map[string]error{"40001": nil, "40P01": nil, "55P03": errBody} {
		equal(t, aborted(t, client.Run(ctx, func(tx *assent.Tx) error {
			db.undone(tx.Context(), nil, "DO $$ BEGIN RAISE SQLSTATE '"+code+"'; END $$")
			return result
		}, assent.LocalFirst(true), once)).SQLState(), code)
	}
}

// Each open savepoint that has written holds a lock, and the server has a limited number of those.
func TestScopeTxReleasesItsSavepoint(t *testing.T) {
	useSafeguards(t)
	k, db := newTable(t), connect(t, "pgx/v5")
	client, _ := clientWithoutServers(t)
	must(t, client.Scope(ctx, func(ctx context.Context) error {
		for _, row := range "abcde" {
			must(t, db.execInTx(ctx, k.insert(string(row))))
		}
		var locks int
		must(t, db.QueryRowContext(ctx,
			"SELECT count(*) FROM pg_locks WHERE pid = pg_backend_pid() AND locktype = 'transactionid'").Scan(&locks))
		equal(t, locks, 2)
		return nil
	}))
}

func TestScopeTxRollsBackAnOpenCopy(t *testing.T) {
	useSafeguards(t)
	k, db := newTable(t), connect(t, "postgres")
	client, _ := clientWithoutServers(t)
	must(t, client.Scope(ctx, func(ctx context.Context) error {
		must(t, db.exec(ctx, k.insert("a")))
		is(t, inTx(ctx, db.DB, nil, func(tx *sql.Tx) error {
			statement, err := tx.Prepare("COPY " + pq.QuoteIdentifier(k.name) + " FROM STDIN")
			must(t, err)
			must(t, errorOf(statement.Exec("a")))
			return errBody
		}), errBody)
		return db.exec(ctx, k.insert("b"))
	}))
	k.holds("ab", "")
}

func TestPromotedTxUndoesOnlyItsOwnStatements(t *testing.T) {
	useSafeguards(t)
	forEachOrder(t, func(t *testing.T, p pair) {
		for _, before := range []string{"", "a"} {
			must(t, p.client.Scope(ctx, func(ctx context.Context) error {
				if before != "" {
					must(t, p.first.exec(ctx, p.insert(before)))
				}
				p.first.undone(ctx, func() {
					p.second.undone(ctx, nil, p.insert("x"), p.insert("x"))
					must(t, p.second.execInTx(ctx, p.insert("b")))
				}, p.insert("x"))
				for _, db := range []connected{p.first, p.second} {
					if db.resource == pg {
						var tags int
						must(t, db.QueryRowContext(ctx, "SELECT count(*) FROM pg_locks WHERE pid = pg_backend_pid() AND "+
							"relation = 'pg_transform'::regclass").Scan(&tags))
						equal(t, tags, 1)
					}
					db.undone(ctx, nil, p.insert("x"))
				}
				return p.writeBoth(ctx, "c")
			}))
			p.keeps(before+"c", "bc")
		}

		must(t, p.client.Scope(ctx, func(ctx context.Context) error {
			p.first.undone(ctx, nil, p.insert("x"))
			p.second.undone(ctx, nil, p.insert("x"))
			return p.writeBoth(ctx, "a")
		}, assent.Serializable()))
		p.keeps("a", "a")
	})
}

func TestScopeDecideAtCommitRollsBackWithItsOutermostTx(t *testing.T) {
	useSafeguards(t)
	forEachOrder(t, func(t *testing.T, p pair) {
		aborted(t, p.client.Scope(ctx, func(ctx context.Context) error {
			p.first.undone(ctx, func() { must(t, p.second.exec(ctx, p.insert("x"))) }, p.insert("x"))
			return nil
		}, assent.DecideAtCommit()))
		must(t, p.client.Scope(ctx, func(ctx context.Context) error {
			return inTx(ctx, p.first.DB, nil, func(tx *sql.Tx) error {
				p.second.undone(ctx, nil, p.insert("x"))
				return errorOf(tx.Exec(p.insert("a")))
			})
		}, assent.DecideAtCommit()))
		p.keeps("a", "")
	})
}
