package system

import (
	"context"
	"database/sql"
	"testing"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assentsql"
	"github.com/jackc/pgx/v5"
)

// failing runs body in a scope that then fails.
func failing(t *testing.T, client *assent.Client, ctx context.Context, body func(context.Context)) {
	t.Helper()
	is(t, client.Scope(ctx, func(ctx context.Context) error {
		body(ctx)
		return errBody
	}), errBody)
}

func TestPromotedScopeUndoesANestedOneInEachDatabase(t *testing.T) {
	useSafeguards(t)
	forEachOrder(t, func(t *testing.T, p pair) {
		for _, client := range []*assent.Client{p.client, testModeClient(t)} {
			hooks := ""
			work := func(ctx context.Context, row string) {
				must(t, p.writeBoth(ctx, row))
				must(t, assent.FromContext(ctx).OnCommit(func() { hooks += row }))
			}
			must(t, client.Scope(ctx, func(ctx context.Context) error {
				must(t, p.first.exec(ctx, p.insert("a")))
				failing(t, client, ctx, func(ctx context.Context) {
					must(t, client.Scope(ctx, func(ctx context.Context) error {
						work(ctx, "x")
						return nil
					}))
					failing(t, client, ctx, func(ctx context.Context) { work(ctx, "y") })
					says(t, p.second.exec(ctx, p.insert("x")), "uplicate")
				})
				work(ctx, "b")
				return client.Scope(ctx, func(ctx context.Context) error {
					work(ctx, "c")
					defer func() { equal(t, recover() == errBody, true) }()
					return client.Scope(ctx, func(ctx context.Context) error {
						work(ctx, "x")
						handle := assentsql.New(p.first.resource, p.first.pool).In(assent.FromContext(ctx))
						says(t, errorOf(handle.ExecContext(context.Background(), p.insert("x"))), "uplicate")
						panic(errBody)
					})
				})
			}))
			p.keeps("abc", "bc")
			equal(t, hooks, "bc")
		}
	})
}

func TestNestedScopeKeepsEarlierDirectWrites(t *testing.T) {
	useSafeguards(t)
	k, client := newTable(t), newClient(t, assent.Config{})
	conn, err := openSQL(t, "pgx/v5", addresses[pg]).Conn(ctx)
	must(t, err)
	defer conn.Close()
	db := assentsql.NewConn(pg, conn)
	must(t, client.Run(ctx, func(tx *assent.Tx) error {
		must(t, errorOf(conn.ExecContext(ctx, k.insert("a"))))
		failing(t, client, tx.Context(), func(ctx context.Context) {
			must(t, errorOf(db.In(assent.FromContext(ctx)).ExecContext(ctx, k.insert("b"))))
		})
		return nil
	}, assent.Using(db)))
	k.holds("a", "")
}

func TestScopeAndTxNestInEachOther(t *testing.T) {
	useSafeguards(t)
	forEachLocalDriver(t, func(t *testing.T, f localFixture) {
		must(t, f.client.Scope(ctx, func(ctx context.Context) error {
			return inTx(ctx, f.db.DB, nil, func(tx *sql.Tx) error {
				for _, row := range []string{"a", "b"} {
					failing(t, f.client, ctx, func(ctx context.Context) {
						must(t, f.db.execInTx(ctx, f.insert("x")))
						must(t, errorOf(tx.ExecContext(ctx, f.insert("y"))))
					})
					f.db.undone(ctx, nil, f.insert("x"))
					must(t, errorOf(tx.Exec(f.insert(row))))
				}
				return f.db.execInTx(ctx, f.insert("c"))
			})
		}))
		f.keeps("abc")
	})
}

// Each open savepoint that has written holds a lock, and the server has a limited number of those.
func TestScopeReleasesTheSavepointsOfNestedOnes(t *testing.T) {
	useSafeguards(t)
	k, db := newTable(t), connect(t, "pgx/v5")
	client, _ := clientWithoutServers(t)
	must(t, client.Scope(ctx, func(ctx context.Context) error {
		for _, row := range "abcde" {
			must(t, client.Scope(ctx, func(ctx context.Context) error {
				must(t, db.exec(ctx, k.insert(string(row))))
				return db.execInTx(ctx, k.insert(string(row)+"2"))
			}))
		}
		var locks int
		must(t, db.QueryRowContext(ctx,
			"SELECT count(*) FROM pg_locks WHERE pid = pg_backend_pid() AND locktype = 'transactionid'").Scan(&locks))
		equal(t, locks, 3)
		return nil
	}))
}

func TestScopeAbortsAfterARollbackAcrossACall(t *testing.T) {
	useSafeguards(t)
	f, db := newPoolFixture(t), connect(t, "pgx/v5")
	service := httpService(t, newClient(t, assent.Config{}), f.table, connect(t, "mysql"))
	calls := map[string]func(context.Context) error{
		"service": func(ctx context.Context) error { return service(ctx, "x") },
		"agent":   func(ctx context.Context) error { return errorOf(assent.FromContext(ctx).Exec(ctx, my, f.insert("x"))) },
	}
	for name, undo := range map[string]func(ctx context.Context, work func(context.Context)){
		"Scope":  func(ctx context.Context, work func(context.Context)) { failing(t, f.client, ctx, work) },
		"sql.Tx": func(ctx context.Context, work func(context.Context)) { db.undone(ctx, func() { work(ctx) }) },
		"savepoint": func(ctx context.Context, work func(context.Context)) {
			inTx(ctx, db.DB, nil, func(tx *sql.Tx) error {
				must(t, errorOf(tx.Exec("SAVEPOINT s")))
				work(ctx)
				tx.Exec("ROLLBACK TO s")
				return nil
			})
		},
		"handle": func(ctx context.Context, work func(context.Context)) {
			assentsql.New(pg, db.pool).In(assent.FromContext(ctx)).Savepoint(ctx, func() error {
				work(ctx)
				return errBody
			})
		},
		"pgx.Tx": func(ctx context.Context, work func(context.Context)) {
			pgx.BeginFunc(ctx, f.db, func(pgx.Tx) error {
				work(ctx)
				return errBody
			})
		},
		"nested pgx.Tx": func(ctx context.Context, work func(context.Context)) {
			pgx.BeginFunc(ctx, f.db, func(tx pgx.Tx) error {
				pgx.BeginFunc(ctx, tx, func(pgx.Tx) error {
					work(ctx)
					return errBody
				})
				return nil
			})
		},
	} {
		t.Log(name)
		for _, call := range calls {
			says(t, aborted(t, f.client.Scope(ctx, func(ctx context.Context) error {
				undo(ctx, func(ctx context.Context) { must(t, call(ctx)) })
				return nil
			})), "no savepoint undoes")
		}
		says(t, aborted(t, f.client.Scope(ctx, func(ctx context.Context) error {
			must(t, errorOf(assent.FromContext(ctx).Header()))
			undo(ctx, func(context.Context) {})
			return nil
		})), "Tx.Header")
		must(t, f.client.Scope(ctx, func(ctx context.Context) error {
			must(t, service(ctx, "a"))
			undo(ctx, func(context.Context) {})
			return nil
		}))
		f.holds("", "a")
		f.exec(my, "DELETE FROM "+f.name)
	}
}

func TestScopeAbortsIfANestedOneIsNotUndoneExactly(t *testing.T) {
	useSafeguards(t)
	p := pair{table: newTable(t), first: connect(t, "pgx/v5"), second: connect(t, "mysql")}
	locking := "SELECT id FROM " + p.name + " FOR UPDATE"
	for _, client := range []*assent.Client{newClient(t, assent.Config{}), testModeClient(t)} {
		for text, body := range map[string]func(context.Context){
			"without the nested scope's context": func(outer context.Context) {
				failing(t, client, outer, func(context.Context) { must(t, p.second.exec(outer, p.insert("x"))) })
			},
			"statements and hooks": func(outer context.Context) {
				failing(t, client, outer, func(context.Context) { must(t, assent.FromContext(outer).OnCommit(func() {})) })
			},
			"nested scope has failed": func(ctx context.Context) {
				var late context.Context
				failing(t, client, ctx, func(ctx context.Context) { late = detached{ctx} })
				is(t, p.first.exec(late, p.insert("x")), assent.ErrTxDone)
			},
			"replace the sql.Tx": func(ctx context.Context) {
				p.first.undone(ctx, func() {
					must(t, client.Scope(ctx, func(ctx context.Context) error { return p.second.exec(ctx, p.insert("x")) }))
				})
			},
			"undone other statements": func(ctx context.Context) {
				p.first.undone(ctx, func() { must(t, p.first.execInTx(ctx, p.insert("y"))) }, p.insert("x"))
			},
			"FOR UPDATE": func(ctx context.Context) { p.first.undone(ctx, func() { p.first.execInTx(ctx, locking) }, locking) },
			"40001": func(ctx context.Context) {
				failing(t, client, ctx, func(ctx context.Context) { p.first.exec(ctx, "DO $$ BEGIN RAISE SQLSTATE '40001'; END $$") })
			},
		} {
			says(t, aborted(t, client.Scope(ctx, func(ctx context.Context) error {
				must(t, p.first.exec(ctx, p.insert("a")))
				body(ctx)
				return nil
			})), text)
			p.keeps("", "")
		}
	}
}

func TestScopeTakesTxFromSeveralGoroutines(t *testing.T) {
	useSafeguards(t)
	forEachLocalDriver(t, func(t *testing.T, f localFixture) {
		must(t, f.scope(func(ctx context.Context) error {
			const rows = "bcdefg"
			done := make(chan error, len(rows))
			for _, row := range rows {
				go func(query string) {
					done <- f.client.Scope(ctx, func(ctx context.Context) error { return f.db.execInTx(ctx, query) })
				}(f.insert(string(row)))
			}
			for range rows {
				must(t, <-done)
			}
			return nil
		}))
		f.keeps("abcdefg")
	})
}
