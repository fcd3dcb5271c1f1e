package system

import (
	"context"
	"database/sql"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assentsql"
	pb "assent.example/assent.git/clients/go/assentv1"
	"github.com/jackc/pgx/v5"
	"google.golang.org/grpc"
)

// The tests in this file concern a called service with safeguards.

func TestParkedCallsShareASession(t *testing.T) {
	forEachResumed(t, func(t *testing.T, r resumed) {
		for result, rows := range map[error]string{nil: "ab", errBody: ""} {
			hooks := make(chan string, 3)
			hooked := func(row string, result error) handler {
				return func(ctx context.Context) error {
					assent.FromContext(ctx).OnCommit(func() { hooks <- row })
					return r.put(row, result)(ctx)
				}
			}
			is(t, r.caller.Scope(ctx, func(ctx context.Context) error {
				says(t, r.call(ctx, hooked("x", errBody)).acknowledge(ctx), "422")
				must(t, r.call(ctx, hooked("a", nil)).err)
				says(t, r.call(ctx, r.put("a", nil)).acknowledge(ctx), "uplicate")
				says(t, r.call(ctx, func(ctx context.Context) error { // The first sql.Tx of a call must not begin again.
					r.db.undone(ctx, nil, r.insert("y"))
					return r.db.execInTx(ctx, r.insert("y"), r.insert("a"))
				}).acknowledge(ctx), "uplicate")
				must(t, r.call(ctx, r.sees(1)).err)
				must(t, r.call(ctx, hooked("b", nil)).err)
				equal(t, len(hooks), 0)
				return result
			}), result)
			r.keeps(rows)
			for _, row := range rows {
				equal(t, receive(t, hooks), string(row))
			}
			equal(t, len(hooks), 0)
		}
	})
}

func TestParkedCallsOnAPgxPool(t *testing.T) {
	f, r := newPoolFixture(t), newResumed(t, "mysql", assent.Config{})
	put := func(row string, result error) handler {
		return func(ctx context.Context) error {
			must(t, pgx.BeginFunc(ctx, f.db, func(tx pgx.Tx) error { return f.put(ctx, tx, row) }))
			return r.put(row, result)(ctx)
		}
	}
	must(t, r.transact(func(ctx context.Context) {
		must(t, r.call(ctx, put("a", nil)).err)
		says(t, r.call(ctx, put("b", errBody)).acknowledge(ctx), "422")
		must(t, r.call(ctx, put("c", nil)).err)
	}))
	f.holds("ac", "")
	r.keeps("ac")
}

func TestParkedCallsTakeTurns(t *testing.T) {
	const count = 200
	r := newResumed(t, "pgx/v5", assent.Config{})
	next := r.route(func(ctx context.Context) error {
		var rows int
		if err := r.db.QueryRowContext(ctx, "SELECT count(*) FROM "+r.name).Scan(&rows); err != nil {
			return err
		}
		return r.db.exec(ctx, r.insert(fmt.Sprint(rows)))
	})
	must(t, r.transact(func(ctx context.Context) {
		results := make(chan error, count)
		for range 4 {
			go func() {
				for range count / 4 {
					results <- request(ctx, http.MethodPost, next, "").err
				}
			}()
		}
		for range count {
			must(t, receive(t, results))
		}
	}))
	equal(t, len(r.column(pg, "SELECT id FROM "+r.name)), count)
	sent := r.calls.take()
	equal(t, strings.Count(sent, "AddBranch"), 1)
	equal(t, strings.Count(sent, "AwaitJoin") < count/10, true)
}

func TestParkedCallBackAborts(t *testing.T) {
	r := newResumed(t, "pgx/v5", assent.Config{JoinLockTimeout: 50 * time.Millisecond})
	says(t, aborted(t, r.transact(func(ctx context.Context) {
		r.call(ctx, func(ctx context.Context) error {
			must(t, r.put("a", nil)(ctx))
			r.call(ctx, r.sees(1)).acknowledge(ctx)
			return nil
		}).acknowledge(ctx)
	})), "do not call back")
	r.keeps("")
}

func TestParkedCallAtAnotherReplicaAborts(t *testing.T) {
	r := newResumed(t, "pgx/v5", assent.Config{})
	other := r
	other.db, other.called = connect(t, "pgx/v5"), newCalled(t, strict(assent.Config{}))
	throughAgent := func(ctx context.Context) error {
		return errorOf(assent.FromContext(ctx).Exec(ctx, pg, "SELECT count(*) FROM "+r.name))
	}
	for _, stale := range []handler{other.sees(0), throughAgent} {
		says(t, aborted(t, r.transact(func(ctx context.Context) {
			must(t, r.call(ctx, r.put("a", nil)).err)
			says(t, other.call(ctx, stale).acknowledge(ctx), "ASSENT_SERVICE")
		})), "another replica")
		r.keeps("")
	}
	r.called, other.called = newCalled(t, strict(assent.Config{Service: "one"})), newCalled(t, strict(assent.Config{Service: "other"}))
	must(t, r.transact(func(ctx context.Context) {
		must(t, request(ctx, http.MethodPost, r.route(r.put("a", nil)), "key").err)
		must(t, request(ctx, http.MethodPost, other.route(other.put("b", nil)), "key").err)
	}))
	r.keeps("ab")
}

func TestParkedFailuresThatAbort(t *testing.T) {
	r, last := newResumed(t, "pgx/v5", assent.Config{Service: "first"}), newResumed(t, "mysql", assent.Config{Service: "last"})
	conn, err := r.observers[my].Conn(ctx)
	must(t, err)
	defer conn.Close()
	for name, before := range map[string]func(context.Context, *assent.Tx){
		"a call that wrote": func(ctx context.Context, _ *assent.Tx) { last.call(ctx, last.put("x", nil)) },
		"a header":          func(_ context.Context, tx *assent.Tx) { tx.Header() },
		"an agent's error":  func(ctx context.Context, tx *assent.Tx) { tx.Exec(ctx, my, "SELECT missing") },
		"open rows":         func(ctx context.Context, _ *assent.Tx) { r.db.QueryContext(ctx, "SELECT 1") },
		"a single connection": func(ctx context.Context, tx *assent.Tx) {
			assentsql.NewConn(my, conn).In(tx).ExecContext(ctx, "SELECT 1")
		},
		"a handled transient error": func(ctx context.Context, _ *assent.Tx) {
			r.db.execInTx(ctx, "DO 'BEGIN RAISE lock_not_available; END'")
			r.db.exec(ctx, "SELECT 1")
		},
	} {
		t.Log(name)
		abort := aborted(t, r.transact(func(ctx context.Context) {
			must(t, r.call(ctx, r.put("a", nil)).err)
			failed := r.call(ctx, func(ctx context.Context) error {
				before(ctx, assent.FromContext(ctx))
				return errBody
			})
			says(t, failed.acknowledge(ctx), "422")
			equal(t, failed.response.Header.Get(assent.ReceiptHeaderName), "")
		}))
		equal(t, abort.Retryable, name == "a handled transient error")
		r.keeps("")
		last.keeps("")
	}
}

func TestParkedFailureWithoutACallAborts(t *testing.T) {
	r := newResumed(t, "mysql", assent.Config{})
	r.caller = newClient(t, assent.Config{})
	for result, rows := range map[error]string{nil: "ab", errBody: ""} {
		equal(t, r.transact(func(ctx context.Context) {
			must(t, r.call(ctx, r.put("a", nil)).err)
			must(t, r.call(ctx, r.sees(1)).err)
			r.call(ctx, r.put("b", result)).acknowledge(ctx)
		}) == nil, result == nil)
		r.keeps(rows)
	}
}

func TestParkedCallIsUndoneAfterAPanicOrACancellation(t *testing.T) {
	r := newResumed(t, "pgx/v5", assent.Config{})
	must(t, r.transact(func(ctx context.Context) {
		must(t, r.call(ctx, r.put("a", nil)).err)
		says(t, r.call(ctx, func(ctx context.Context) error {
			r.put("x", nil)(ctx)
			panic(http.ErrAbortHandler)
		}).acknowledge(ctx), "EOF")
		impatient, giveUp := context.WithCancel(ctx)
		is(t, r.call(impatient, func(ctx context.Context) error {
			r.put("y", nil)(ctx)
			giveUp()
			<-ctx.Done()
			return nil
		}).acknowledge(ctx), context.Canceled)
		must(t, r.call(ctx, r.sees(1)).err)
	}))
	r.keeps("a")
}

func TestParkedCallIsNotUndoneAfterFinishJoin(t *testing.T) {
	r := newResumed(t, "pgx/v5", assent.Config{})
	r.called = newCalled(t, strict(assent.Config{Timeouts: assent.Timeouts{Commit: time.Millisecond}}))
	r.calls.hook(nil, map[string]func() bool{"FinishJoin": lose})
	r.caller = newClient(t, assent.Config{}) // It collects no receipts, so the service waits.
	aborted(t, r.transact(func(ctx context.Context) { says(t, r.call(ctx, r.put("a", nil)).acknowledge(ctx), "503") }))
	r.keeps("")
}

func TestParkedBranchOfAnAgent(t *testing.T) {
	for _, resource := range []string{pg, my} {
		r := newResumed(t, "mysql", assent.Config{})
		run := func(result error, query string, args ...any) handler {
			return func(ctx context.Context) error {
				tx := assent.FromContext(ctx)
				must(t, tx.Open(ctx, resource, assent.BranchOptions{LockTimeout: hang}))
				if _, err := tx.TryExec(ctx, resource, query, args...); err != nil {
					return err
				}
				return result
			}
		}
		must(t, r.transact(func(ctx context.Context) {
			says(t, r.call(ctx, run(errBody, r.insert("x"))).acknowledge(ctx), "422")
			must(t, r.call(ctx, run(nil, "SAVEPOINT s")).err)
			must(t, r.call(ctx, run(nil, r.insert("a"), assent.Last{})).err)
			says(t, r.call(ctx, run(nil, "ROLLBACK TO SAVEPOINT s")).acknowledge(ctx), "does not exist")
			says(t, r.call(ctx, run(nil, r.insert("a"))).acknowledge(ctx), "uplicate")
			says(t, r.call(ctx, func(ctx context.Context) error {
				rows, err := assent.FromContext(ctx).Query(ctx, resource, r.insert("y"))
				must(t, err)
				must(t, rows.Close())
				return errBody
			}).acknowledge(ctx), "422")
			failing(t, r.caller, ctx, func(ctx context.Context) {
				must(t, r.call(ctx, run(nil, "SELECT id FROM "+r.name, assent.Expect(1))).err)
			})
		}))
		says(t, aborted(t, r.transact(func(ctx context.Context) {
			failing(t, r.caller, ctx, func(ctx context.Context) { must(t, r.call(ctx, run(nil, r.insert("z"))).err) })
		})), "no savepoint undoes")
		r.holdsIn(resource, "a")
	}
}

func TestParkedCallIsNotWeakenedByAnEarlierOne(t *testing.T) {
	forBothKinds(t, assent.Config{}, func(t *testing.T, r resumed) {
		at := func(level sql.IsolationLevel) handler {
			return func(ctx context.Context) error {
				return inTx(ctx, r.db.DB, &sql.TxOptions{Isolation: level}, func(tx *sql.Tx) error { return errorOf(tx.Exec("SELECT 1")) })
			}
		}
		must(t, r.transact(func(ctx context.Context) {
			must(t, r.call(ctx, at(sql.LevelSerializable)).err)
			must(t, r.call(ctx, at(sql.LevelDefault)).err)
		}))
		for _, usual := range []handler{at(sql.LevelDefault), r.sees(0)} {
			aborted(t, r.transact(func(ctx context.Context) {
				must(t, r.call(ctx, at(sql.LevelReadUncommitted)).err)
				must(t, r.call(ctx, at(sql.LevelReadUncommitted)).err)
				says(t, r.call(ctx, usual).acknowledge(ctx), "below the session's default")
			}))
		}
		r.keeps("")
	})
}

func TestSecondJoinOnASingleConnectionIsRefused(t *testing.T) {
	r := newResumed(t, "pgx/v5", assent.Config{})
	conn, err := r.db.pool.Conn(ctx)
	must(t, err)
	single := assentsql.NewConn(pg, conn)
	aborted(t, r.transact(func(ctx context.Context) {
		header, err := assent.FromContext(ctx).Header()
		must(t, err)
		put := func(tx *assent.Tx) error { return errorOf(single.In(tx).ExecContext(ctx, r.insert("a"))) }
		must(t, r.client.Join(context.Background(), header, put, assent.Using(single)))
		says(t, r.client.Join(context.Background(), header, put, assent.Using(single)), "pass only pools")
	}))
	conn.Close()
	r.keeps("")
}

func TestParkedTransactionsKeepTheirOptions(t *testing.T) {
	forBothKinds(t, assent.Config{}, func(t *testing.T, r resumed) {
		run := func(options sql.TxOptions, query string) handler {
			return func(ctx context.Context) error {
				return inTx(ctx, r.db.DB, &options, func(tx *sql.Tx) error { return errorOf(tx.Exec(query)) })
			}
		}
		usual := map[string]sql.IsolationLevel{pg: sql.LevelReadCommitted, my: sql.LevelRepeatableRead}[r.db.resource]
		must(t, r.transact(func(ctx context.Context) {
			must(t, r.call(ctx, run(sql.TxOptions{ReadOnly: true}, "SELECT 1")).err)
			must(t, r.call(ctx, run(sql.TxOptions{Isolation: usual}, r.insert("a"))).err)
			must(t, r.call(ctx, run(sql.TxOptions{ReadOnly: true}, "SELECT 1")).err)
		}))
		r.keeps("a")
		for why, options := range map[string]sql.TxOptions{"read-only": {ReadOnly: true}, "differ": {Isolation: sql.LevelSerializable}} {
			aborted(t, r.transact(func(ctx context.Context) {
				must(t, r.call(ctx, r.put("a", nil)).err)
				says(t, r.call(ctx, run(options, r.insert("b"))).acknowledge(ctx), why)
			}))
			r.keeps("")
		}
	})
}

func TestParkedCallsStartWithFreshSettings(t *testing.T) {
	for _, name := range postgresqlDrivers {
		r := newResumed(t, name, assent.Config{TenantSettings: []string{"app.tenant"}})
		must(t, r.db.exec(assent.WithoutTransaction(ctx), `SET search_path = public, "it's \"`))
		const query = `SELECT concat_ws(' ', current_setting('role'), current_setting('search_path'),
			nullif(current_setting('app.tenant', true), ''), current_setting('lock_timeout'))`
		fresh := r.reads(query, `none public, "it's \" 1min`)
		must(t, r.transact(func(ctx context.Context) {
			must(t, r.call(ctx, fresh).err)
			must(t, r.call(ctx, func(ctx context.Context) error {
				return r.db.execInTx(ctx, r.insert("a"), "SET LOCAL app.tenant = 'a'", "SET LOCAL search_path = tenant",
					"SET LOCAL lock_timeout = 0", "SET LOCAL ROLE pg_monitor")
			}).err)
			must(t, r.call(ctx, fresh).err)
		}))
		r.keeps("a")
	}
}

func TestParkedLockTimeout(t *testing.T) {
	forBothKinds(t, assent.Config{JoinLockTimeout: 100 * time.Millisecond}, func(t *testing.T, r resumed) {
		show, shorten := "SHOW lock_timeout", "SET lock_timeout = 7"
		if r.db.resource == my {
			show, shorten = "SELECT CONCAT(@@innodb_lock_wait_timeout, ' ', @@lock_wait_timeout)", "SET innodb_lock_wait_timeout = 7, lock_wait_timeout = 7"
		}
		var initial string
		must(t, r.db.QueryRow(show).Scan(&initial))
		release := r.block(r.db.resource, r.insert("a"))
		abort := aborted(t, r.transact(func(ctx context.Context) { r.call(ctx, r.put("a", nil)).acknowledge(ctx) }))
		equal(t, abort.BranchCause, assent.BranchLockTimeout)
		release()
		must(t, r.reads(show, initial)(ctx))
		must(t, r.transact(func(ctx context.Context) { must(t, r.call(ctx, r.put("a", nil)).err) }))
		must(t, r.reads(show, initial)(ctx))

		must(t, r.db.exec(assent.WithoutTransaction(ctx), shorten))
		must(t, r.db.QueryRow(show).Scan(&initial))
		r.called = newCalled(t, strict(assent.Config{}))
		must(t, r.transact(func(ctx context.Context) { must(t, r.call(ctx, r.reads(show, initial)).err) }))
	})
}

func TestParkedSessionKeepsItsReadLocks(t *testing.T) {
	r := newResumed(t, "mysql", assent.Config{})
	r.exec(my, r.insert("a"))
	must(t, r.transact(func(ctx context.Context) {
		must(t, r.call(ctx, r.reads("SELECT id FROM "+r.name+" WHERE id = 'a' LOCK IN SHARE MODE", "a")).err)
		says(t, errorOf(r.observers[my].Exec("SELECT id FROM "+r.name+" FOR UPDATE NOWAIT")), "ock")
	}))
	r.keeps("a")
}

func TestParkedPoolIsExhaustedAndRecovers(t *testing.T) {
	r := newResumed(t, "pgx/v5", assent.Config{})
	must(t, r.put("a", nil)(assent.WithoutTransaction(ctx))) // It opens the connection.
	r.called = newCalled(t, strict(assent.Config{Timeouts: assent.Timeouts{Pool: time.Second}}))
	must(t, r.transact(func(inFirst context.Context) {
		must(t, r.call(inFirst, r.put("b", nil)).err)
		waiter := make(chan error)
		go func() {
			waiter <- r.transact(func(ctx context.Context) { r.call(ctx, r.put("x", nil)).acknowledge(ctx) })
		}()
		waitUntil(t, "a call waits", func() bool { return r.db.pool.Stats().WaitCount > 0 })
		must(t, r.call(inFirst, r.sees(2)).err)
		err := receive(t, waiter)
		says(t, err, "Timeouts.Pool")
		equal(t, aborted(t, err).Retryable, true)
	}))
	r.keeps("ab")
}

func TestParkedServiceCloses(t *testing.T) {
	forBothKinds(t, assent.Config{Timeouts: assent.Timeouts{Hold: time.Millisecond}}, func(t *testing.T, r resumed) {
		err := r.transact(func(ctx context.Context) {
			must(t, r.call(ctx, r.put("a", nil)).err)
			r.client.Close()
		})
		if r.db.resource == pg {
			must(t, err)
			r.keeps("a")
		} else {
			says(t, err, "read locks")
			equal(t, aborted(t, err).Retryable, true)
			r.keeps("")
		}
	})
}

// olderLeader removes the fields that a leader of 0.4.0 does not send.
var olderLeader = []grpc.DialOption{grpc.WithChainUnaryInterceptor(func(ctx context.Context, method string, request, reply any,
	conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
	err := invoke(ctx, method, request, reply, conn, options...)
	switch reply := reply.(type) {
	case *pb.BeginReply:
		reply.ChecksAccounts = false
	case *pb.StartJoinReply:
		reply.Resumable = false
	}
	return err
})}

func TestParkingsAndReceiptsRefuseAnOlderLeader(t *testing.T) {
	r := newResumed(t, "pgx/v5", assent.Config{DialOptions: olderLeader})
	for _, r.caller = range []*assent.Client{r.caller, r.client} {
		says(t, aborted(t, r.transact(func(ctx context.Context) {
			says(t, r.call(ctx, nil).acknowledge(ctx), "too old")
		})), "too old")
	}
}

func TestJoinsWithoutSafeguardsWarn(t *testing.T) {
	var logged lines
	r := newResumed(t, "mysql", assent.Config{})
	r.db.pool.SetMaxOpenConns(3)
	r.called = newCalled(t, assent.Config{Logger: &logged, HeldSessionsMax: -1})
	must(t, r.transact(func(ctx context.Context) {
		must(t, r.call(ctx, r.put("a", nil)).err)
		equal(t, logged.count("ASSENT_SAFEGUARDS"), 0)
		for range 2 {
			must(t, r.call(ctx, r.reads("SELECT 1 FOR UPDATE", "1")).err)
		}
	}))
	equal(t, [2]int{logged.count("called this service twice"), logged.count("locked rows")}, [2]int{1, 1})
	r.keeps("a")
	aborted(t, r.transact(func(ctx context.Context) { r.call(ctx, r.put("a", errBody)).acknowledge(ctx) }))
}

func TestKeyOfAnotherServiceIsRefused(t *testing.T) {
	connect(t, "mysql")
	elsewhere := newClient(t, assent.Config{DialOptions: []grpc.DialOption{grpc.WithUnaryInterceptor(func(ctx context.Context,
		method string, request, reply any, conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
		if start, ok := request.(*pb.StartJoinRequest); ok { // As in a process with other pools.
			start.Resources = []string{"elsewhere"}
		}
		return invoke(ctx, method, request, reply, conn, options...)
	})}})
	client, key, nothing := newClient(t, assent.Config{}), assent.IdempotencyKey("key"), func(*assent.Tx) error { return nil }
	must(t, client.Run(ctx, func(tx *assent.Tx) error {
		header, err := tx.Header()
		must(t, elsewhere.Join(ctx, header, nothing, key))
		is(t, client.Join(ctx, header, nothing, key), assent.ErrKeyMismatch)
		return err
	}))
}
