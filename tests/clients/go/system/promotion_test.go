package system

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"testing"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assentgrpc"
	"assent.example/assent.git/clients/go/assenthttp"
	"assent.example/assent.git/clients/go/assentsql"
	pb "assent.example/assent.git/clients/go/assentv1"
)

func TestPromotionByASecondDatabase(t *testing.T) {
	forEachOrder(t, func(t *testing.T, p pair) {
		for _, result := range []error{errBody, nil} {
			is(t, p.client.Scope(ctx, func(ctx context.Context) error {
				p.calls.take()
				must(t, p.first.execInTx(ctx, p.insert("a")))
				equal(t, strings.Contains(p.calls.take(), "Begin"), false)
				must(t, p.writeBoth(ctx, "b"))
				equal(t, strings.Contains(p.calls.take(), "Begin"), true)
				must(t, p.first.exec(ctx, p.insert("c")))
				return result
			}), result)
		}
		p.keeps("abc", "b")
	})
}

func TestPromotionRollsBackBothDatabases(t *testing.T) {
	forEachOrder(t, func(t *testing.T, p pair) {
		is(t, p.client.Scope(ctx, func(ctx context.Context) error {
			must(t, p.writeBoth(ctx, "a"))
			return errBody
		}), errBody)
		p.keeps("", "")

		p.exec(pg, "ALTER TABLE "+p.name+" ADD n int DEFAULT 1 UNIQUE DEFERRABLE INITIALLY DEFERRED")
		err := p.client.Scope(ctx, func(ctx context.Context) error { // PostgreSQL refuses PREPARE.
			must(t, p.writeBoth(ctx, "a"))
			return p.writeBoth(ctx, "b")
		})
		var driverError interface{ SQLState() string }
		equal(t, errors.As(aborted(t, err).Err, &driverError) && driverError.SQLState() == "23505", true)
		p.keeps("", "")
	})
}

func TestPromotionInsideASavepoint(t *testing.T) {
	forEachOrder(t, func(t *testing.T, p pair) {
		must(t, p.client.Scope(ctx, func(ctx context.Context) error {
			must(t, p.first.execInTx(ctx, p.insert("a"), "SAVEPOINT s", p.insert("b")))
			must(t, p.second.exec(ctx, p.insert("c")))
			return p.first.execInTx(ctx, "ROLLBACK TO SAVEPOINT s", p.insert("d"))
		}))
		p.keeps("ad", "c")
	})
}

func TestPromotedBranchIsFinishedByItsAgent(t *testing.T) {
	t.Parallel()
	forEachOrder(t, func(t *testing.T, p pair) {
		t.Parallel()
		address, requests := tapDatabase(t, p.first.resource)
		p.first = connectTo(t, p.first.driverName, address)
		requests.hook(map[string]func() bool{"commit": firstTime(lose)}, nil)
		must(t, p.client.Scope(ctx, func(ctx context.Context) error { return p.writeBoth(ctx, "a") }))
		p.keeps("a", "a")
	})
}

func TestPromotionWhileOtherWorkRuns(t *testing.T) {
	forEachOrder(t, func(t *testing.T, p pair) {
		must(t, p.client.Scope(ctx, func(ctx context.Context) error {
			rows, err := p.first.QueryContext(ctx, "SELECT 'a' UNION ALL SELECT 'b'")
			must(t, err)
			for rows.Next() {
				var row string
				must(t, rows.Scan(&row))
				must(t, p.second.exec(ctx, p.insert(row)))
			}
			return rows.Err()
		}))
		p.keeps("", "ab")

		must(t, p.client.Scope(ctx, func(ctx context.Context) error {
			var all sync.WaitGroup
			for i, db := range []connected{p.first, p.second, p.first, p.second, p.first, p.second} {
				all.Add(1)
				go func(db connected, row string) {
					defer all.Done()
					if db.exec(ctx, p.insert(row)); row == "4" {
						assent.FromContext(ctx).GTRID()
					}
				}(db, fmt.Sprint(i))
			}
			all.Wait()
			return nil
		}))
		p.keeps("024", "135")
	})
}

func TestPromotionDoesNotRegisterAReadOnlyMember(t *testing.T) {
	forEachOrder(t, func(t *testing.T, p pair) {
		read := func(ctx context.Context) error {
			return inTx(ctx, p.first.DB, &sql.TxOptions{ReadOnly: true}, func(tx *sql.Tx) error {
				return errorOf(tx.Exec("SELECT * FROM " + p.name))
			})
		}
		p.first.DB = assentsql.OpenDB("no_agent", p.first.pool)
		write := func(ctx context.Context) error { return p.second.exec(ctx, p.insert("a")) }
		for _, steps := range [][]func(context.Context) error{{read, write}, {write, read}} {
			must(t, p.client.Scope(ctx, func(ctx context.Context) error {
				must(t, steps[0](ctx))
				must(t, steps[1](ctx))
				equal(t, p.first.pool.Stats().InUse, 1)
				return nil
			}))
			p.keeps("", "a")
		}
	})
}

func TestLaterMemberKeepsItsIsolationLevel(t *testing.T) {
	forEachOrder(t, func(t *testing.T, p pair) {
		for level, want := range map[sql.IsolationLevel]int{sql.LevelReadCommitted: 1, sql.LevelRepeatableRead: 0} {
			must(t, p.client.Scope(ctx, func(ctx context.Context) error {
				must(t, p.first.exec(ctx, p.insert("a")))
				return inTx(ctx, p.second.DB, &sql.TxOptions{Isolation: level}, func(tx *sql.Tx) error {
					var count int
					must(t, tx.QueryRow("SELECT count(*) FROM "+p.name).Scan(&count))
					p.exec(p.second.resource, p.insert("b"))
					must(t, tx.QueryRow("SELECT count(*) FROM "+p.name).Scan(&count))
					equal(t, count, want)
					return errorOf(tx.Exec(p.insert("c")))
				})
			}))
			p.keeps("a", "bc")
		}
	})
}

func TestPromotionDecideAtCommit(t *testing.T) {
	forEachOrder(t, func(t *testing.T, p pair) {
		must(t, p.client.Scope(ctx, func(ctx context.Context) error {
			must(t, inTx(ctx, p.first.DB, nil, func(tx *sql.Tx) error {
				must(t, errorOf(tx.Exec(p.insert("a"))))
				must(t, p.second.execInTx(ctx, p.insert("a")))
				equal(t, len(p.column(p.second.resource, "SELECT id FROM "+p.name)), 0)
				return nil
			}))
			p.holds("a", "a")
			return nil
		}, assent.DecideAtCommit()))
	})
}

func TestLocalFirstHandlesArePromoted(t *testing.T) {
	forEachDriver(t, func(t *testing.T, f fixture) {
		other := map[string]string{pg: my, my: pg}[f.db.resource]
		var calls *tap
		f.client, calls = tappedClient(t, assent.Config{LocalFirst: true})
		for name, cause := range map[string]func(*assent.Tx) error{
			"agent":   func(tx *assent.Tx) error { return errorOf(tx.Exec(ctx, other, "SELECT 1")) },
			"lock":    func(tx *assent.Tx) error { return errorOf(tx.Lock(ctx, f.name, assent.LockOptions{Wait: hang})) },
			"header":  func(tx *assent.Tx) error { return errorOf(tx.Header()) },
			"promote": func(tx *assent.Tx) error { return tx.Promote(ctx) },
			"gtrid":   func(tx *assent.Tx) error { return errorOf(f.client.Status(ctx, tx.GTRID())) },
		} {
			calls.take()
			must(t, f.run(func(tx *assent.Tx) error {
				equal(t, fmt.Sprint(name, ": ", tx), name+": a local transaction")
				return cause(tx)
			}))
			equal(t, strings.Contains(calls.take(), "Commit"), true)
			f.keeps("a")
		}
	})
}

// httpService inserts the path into a database, in its own scope.
func httpService(t *testing.T, client *assent.Client, k *table, db connected) func(context.Context, string) error {
	server := httptest.NewServer(assenthttp.Middleware(client, assenthttp.Options{})(
		http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if err := client.Scope(r.Context(), func(ctx context.Context) error {
				return db.execInTx(ctx, k.insert(r.URL.Path[1:]))
			}); err != nil {
				http.Error(w, err.Error(), http.StatusInternalServerError)
			}
		})))
	t.Cleanup(server.Close)
	services := &http.Client{Transport: &assenthttp.Transport{Optional: true}}
	return func(ctx context.Context, row string) error {
		request, err := http.NewRequestWithContext(ctx, http.MethodPost, server.URL+"/"+row, nil)
		must(t, err)
		response, err := services.Do(request)
		if err != nil {
			return err
		}
		if response.Body.Close(); response.StatusCode != http.StatusOK {
			return errors.New(response.Status)
		}
		return nil
	}
}

func TestPromotionByAnHTTPCall(t *testing.T) {
	forEachOrder(t, func(t *testing.T, p pair) {
		call := httpService(t, newClient(t, assent.Config{}), p.table, p.second)
		work := func(result error, rows ...string) error {
			return p.client.Scope(ctx, func(ctx context.Context) error {
				must(t, p.first.execInTx(ctx, p.insert("a")))
				for _, row := range rows {
					call(ctx, row)
				}
				return result
			})
		}
		must(t, work(nil, "b"))
		p.keeps("a", "b")
		is(t, work(errBody, "b"), errBody)
		p.keeps("", "")
		aborted(t, work(nil, "b", "too-long-for-the-column-of-the-table"))
		p.keeps("", "")
		must(t, call(ctx, "c"))
		p.keeps("", "c")
	})
}

func TestPromotionByAGRPCCall(t *testing.T) {
	k, db, client := newTable(t), connect(t, "mysql"), newClient(t, assent.Config{})
	service := dialService(t, k, assentgrpc.ClientOptions{})
	for _, result := range []error{errBody, nil} {
		is(t, client.Scope(ctx, func(ctx context.Context) error {
			must(t, db.execInTx(ctx, k.insert("a")))
			must(t, errorOf(service.Execute(ctx, &pb.ExecuteRequest{Gid: "b"})))
			return result
		}), result)
	}
	k.holds("b", "ab")
}

func TestFailedPromotionKeepsNothing(t *testing.T) {
	forEachOrder(t, func(t *testing.T, p pair) {
		p.client, _ = clientWithoutServers(t)
		err := p.client.Scope(ctx, func(ctx context.Context) error {
			is(t, p.writeBoth(ctx, "a"), assent.ErrUnavailable)
			equal(t, p.second.pool.Stats().InUse, 0)
			return nil
		})
		is(t, err, assent.ErrAborted, assent.ErrUnavailable)
		p.keeps("", "")
		must(t, p.client.Scope(ctx, func(ctx context.Context) error { return p.first.exec(ctx, p.insert("a")) }))
		p.keeps("a", "")
	})
}

func TestOnlyOnePromotionWaitsInAnOutage(t *testing.T) {
	client, calls := tappedClient(t, assent.Config{})
	promote := func() error {
		return client.Scope(ctx, func(ctx context.Context) error { return assent.FromContext(ctx).Promote(ctx) })
	}
	calls.hook(map[string]func() bool{"Begin": lose}, nil)
	is(t, promote(), assent.ErrUnavailable)

	waiting, proceed, done := make(chan struct{}), make(chan struct{}), make(chan error)
	calls.hook(map[string]func() bool{"Begin": firstTime(func() bool {
		close(waiting)
		<-proceed
		return true
	})}, nil)
	go func() { done <- promote() }()
	<-waiting
	calls.take()
	is(t, promote(), assent.ErrUnavailable)
	equal(t, calls.take(), "")
	close(proceed)
	<-done // It may have timed out.
	must(t, promote())
}

func TestPromotionAfterADirectCommitIsAViolation(t *testing.T) {
	k, client := newTable(t), newClient(t, assent.Config{LocalFirst: true})
	conn, err := openSQL(t, "postgres", addresses[pg]).Conn(ctx)
	must(t, err)
	defer conn.Close()
	db := assentsql.NewConn(pg, conn)
	for _, then := range []func(*assent.Tx, context.Context) error{(*assent.Tx).Promote, func(*assent.Tx, context.Context) error { return nil }} {
		is(t, client.Run(ctx, func(tx *assent.Tx) error {
			must(t, errorOf(conn.ExecContext(ctx, "DELETE FROM "+k.name+"; COMMIT")))
			return then(tx, ctx)
		}, assent.Using(db)), assent.ErrAtomicityViolated)
	}
}

func TestDirectCommitBeforePromotionOrRollbackWithAWrappedDriver(t *testing.T) {
	k, client := newTable(t), newClient(t, assent.Config{LocalFirst: true})
	conn, err := openSQL(t, "wrapped", addresses[pg]).Conn(ctx)
	must(t, err)
	defer conn.Close()
	run := func(query string, then func(*assent.Tx) error) error {
		return client.Run(ctx, func(tx *assent.Tx) error {
			conn.ExecContext(ctx, query)
			return then(tx)
		}, assent.Using(assentsql.NewConn(pg, conn)))
	}
	fail := func(*assent.Tx) error { return errBody }
	aborted(t, run(k.insert("a"), fail))
	aborted(t, run("SELECT 1 / 0", fail))
	is(t, run(k.insert("b")+"; COMMIT", fail), assent.ErrAtomicityViolated)
	is(t, run(k.insert("c")+"; COMMIT", func(tx *assent.Tx) error { return tx.Promote(ctx) }), assent.ErrAtomicityViolated)
	k.holds("bc", "")
}

func TestMissingGrantIsExplained(t *testing.T) {
	k, client := newTable(t), newClient(t, assent.Config{})
	k.exec(my, "CREATE USER "+k.name+"@'%'")
	k.exec(my, "GRANT INSERT ON "+k.name+" TO "+k.name+"@'%'")
	defer k.exec(my, "DROP USER "+k.name+"@'%'")
	pool, err := sql.Open("mysql", k.name+"@tcp("+addresses[my]+")/bank")
	must(t, err)
	db := assentsql.OpenDB(my, pool)
	defer db.Close()
	says(t, client.Scope(ctx, func(ctx context.Context) error {
		must(t, errorOf(db.ExecContext(ctx, k.insert("a"))))
		assent.FromContext(ctx).GTRID()
		return nil
	}), "INSERT on the table assent_names")
	k.holds("", "")
}
