package system

import (
	"context"
	"database/sql"
	"errors"
	"strings"
	"testing"
	"time"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assentsql"
	"assent.example/assent.git/clients/go/internal/drivers"
	"github.com/lib/pq"
)

// The tests in this file use one database, and no coordinator or agent.

func TestScopeCommitsAndRollsBack(t *testing.T) {
	forEachLocalDriver(t, func(t *testing.T, f localFixture) {
		callbacks := 0
		work := func(result error) error {
			return f.scope(func(ctx context.Context) error {
				must(t, assent.FromContext(ctx).OnCommit(func() { callbacks++ }))
				must(t, f.db.execInTx(ctx, f.insert("b")))
				must(t, f.db.execInTx(ctx, f.insert("c")))
				equal(t, len(f.column(f.db.resource, "SELECT id FROM "+f.name)), 0)
				return result
			})
		}
		must(t, work(nil))
		f.keeps("abc")
		equal(t, work(errBody) == errBody, true)
		f.keeps("")
		equal(t, callbacks, 1)

		func() {
			defer func() { equal(t, recover() == errBody, true) }()
			f.scope(func(ctx context.Context) error {
				return inTx(ctx, f.db.DB, nil, func(*sql.Tx) error { panic(errBody) })
			})
		}()
		f.keeps("")
	})
}

func TestScopeRefusesPartialWork(t *testing.T) {
	forEachLocalDriver(t, func(t *testing.T, f localFixture) {
		for text, body := range map[string]func(context.Context){
			"was rolled back": func(ctx context.Context) { inTx(ctx, f.db.DB, nil, func(*sql.Tx) error { return errBody }) },
			"a nested scope":  func(ctx context.Context) { f.client.Scope(ctx, func(context.Context) error { return errBody }) },
			"sql.Tx was open": func(ctx context.Context) { f.db.BeginTx(ctx, nil) },
			"still open":      func(ctx context.Context) { inTx(ctx, f.db.DB, nil, func(*sql.Tx) error { return f.db.execInTx(ctx) }) },
			"rows were open":  func(ctx context.Context) { f.db.QueryContext(ctx, "SELECT 1") },
			"same options":    func(ctx context.Context) { f.db.BeginTx(ctx, &sql.TxOptions{ReadOnly: true}) },
			"not allowed":     func(ctx context.Context) { f.db.exec(ctx, "COMMIT") },
			"outermost Scope": func(ctx context.Context) { f.client.Scope(ctx, nil, assent.Serializable()) },
			"comes later":     func(ctx context.Context) { f.client.Scope(ctx, nil, assent.DecideAtCommit()) },
		} {
			err := f.scope(func(ctx context.Context) error {
				body(ctx)
				return nil
			})
			says(t, aborted(t, err), text)
			f.keeps("")
		}

		var late context.Context
		must(t, f.scope(func(ctx context.Context) error {
			late = detached{ctx}
			return f.client.Scope(ctx, func(ctx context.Context) error { return f.db.exec(ctx, f.insert("b")) })
		}))
		is(t, f.db.exec(late, f.insert("c")), assent.ErrTxDone)
		must(t, f.db.exec(assent.WithoutTransaction(late), f.insert("d")))
		f.keeps("abd")

		must(t, inTx(ctx, f.db.DB, nil, func(outside *sql.Tx) error {
			says(t, f.client.Scope(ctx, func(ctx context.Context) error {
				outside.ExecContext(ctx, f.insert("a"))
				return nil
			}), "first used outside")
			return nil
		}))
		f.db.SetMaxOpenConns(5)
		says(t, f.client.Scope(ctx, func(ctx context.Context) error { return f.db.exec(ctx, f.insert("a")) }), "SetMaxOpenConns(5)")
		f.keeps("")
	})
}

// detached never ends.
type detached struct{ context.Context }

func (detached) Done() <-chan struct{} { return nil }
func (detached) Err() error            { return nil }

func TestScopeLeavesACaughtErrorToTheDatabase(t *testing.T) {
	forEachLocalDriver(t, func(t *testing.T, f localFixture) {
		err := f.scope(func(ctx context.Context) error {
			says(t, f.db.exec(ctx, f.insert("a")), "uplicate")
			return nil
		})
		if f.db.resource == my {
			must(t, err)
			f.keeps("a")
		} else {
			equal(t, aborted(t, err).SQLState(), "23505")
			f.keeps("")
		}
		must(t, f.scope(func(ctx context.Context) error {
			must(t, f.db.exec(ctx, "SAVEPOINT s"))
			says(t, f.db.exec(ctx, f.insert("a")), "uplicate")
			return f.db.execInTx(ctx, "ROLLBACK TO SAVEPOINT s", f.insert("b"))
		}))
		f.keeps("ab")
	})
}

func TestScopeDetectsACaughtDeadlock(t *testing.T) {
	k, db := newTable(t), connect(t, "mysql")
	client, _ := clientWithoutServers(t)
	rival, err := k.observers[my].Begin()
	must(t, err)
	defer rival.Rollback()
	for _, row := range []string{"b", "c", "d", "e"} { // InnoDB rolls back the smaller transaction.
		must(t, errorOf(rival.Exec(k.insert(row))))
	}
	blocked := make(chan error, 1)
	err = client.Scope(ctx, func(ctx context.Context) error {
		must(t, db.exec(ctx, k.insert("a")))
		go func() { blocked <- errorOf(rival.Exec(k.insert("a"))) }()
		k.waitForBlocked(my)
		says(t, db.exec(ctx, k.insert("b")), "Deadlock")
		db.exec(ctx, k.insert("f"))
		return nil
	})
	equal(t, aborted(t, err).BranchCause, assent.BranchDeadlock)
	must(t, <-blocked)
	must(t, rival.Rollback())
	k.holds("", "")
}

func TestScopeOptionsOfBeginTx(t *testing.T) {
	forEachLocalDriver(t, func(t *testing.T, f localFixture) {
		says(t, f.client.Scope(ctx, func(ctx context.Context) error {
			return inTx(ctx, f.db.DB, &sql.TxOptions{ReadOnly: true}, func(tx *sql.Tx) error { return errorOf(tx.Exec(f.insert("a"))) })
		}), "transaction")
		f.keeps("")
		for level, want := range map[sql.IsolationLevel]int{sql.LevelReadCommitted: 1, sql.LevelRepeatableRead: 0} {
			must(t, f.client.Scope(ctx, func(ctx context.Context) error {
				tx, err := f.db.BeginTx(ctx, &sql.TxOptions{Isolation: level, ReadOnly: true})
				must(t, err)
				var count int
				must(t, tx.QueryRow("SELECT count(*) FROM "+f.name).Scan(&count))
				f.exec(f.db.resource, f.insert("a"))
				must(t, tx.QueryRow("SELECT count(*) FROM "+f.name).Scan(&count))
				equal(t, count, want)
				return tx.Rollback() // It has nothing to undo.
			}))
			f.keeps("a")
		}
	})
}

func TestScopeTimeoutAndCancellation(t *testing.T) {
	forEachLocalDriver(t, func(t *testing.T, f localFixture) {
		err := f.client.Scope(ctx, func(ctx context.Context) error {
			must(t, f.db.exec(detached{ctx}, f.insert("a")))
			<-ctx.Done()
			return nil
		}, assent.Timeout(100*time.Millisecond))
		equal(t, aborted(t, err).Cause, assent.CauseDeadlinePassed)
		f.keeps("")

		caller, cancel := context.WithCancel(ctx)
		is(t, f.client.Scope(caller, func(ctx context.Context) error {
			defer cancel()
			return f.db.execInTx(ctx, f.insert("a"))
		}), assent.ErrAborted, context.Canceled)
		f.keeps("")
	})
}

func TestScopeRunsStatementsWhileRowsAreOpen(t *testing.T) {
	forEachLocalDriver(t, func(t *testing.T, f localFixture) {
		must(t, f.scope(func(ctx context.Context) error {
			rows, err := f.db.QueryContext(ctx, "SELECT 'b' UNION ALL SELECT 'c' UNION ALL SELECT 'd'")
			must(t, err)
			for rows.Next() {
				var row string
				must(t, rows.Scan(&row))
				must(t, f.db.exec(ctx, f.insert(row)))
			}
			return rows.Err()
		}))
		f.keeps("abcd")
	})

	client, _ := clientWithoutServers(t)
	db, read := connect(t, "pgx/v5"), 0
	err := client.Scope(ctx, func(ctx context.Context) error {
		rows, err := db.QueryContext(ctx, "SELECT 1 / (3 - n) FROM generate_series(1, 5) n")
		must(t, err)
		for ; rows.Next(); read++ {
			db.exec(ctx, "SELECT 1")
		}
		says(t, rows.Err(), "division by zero")
		return nil
	})
	equal(t, read, 2)
	equal(t, aborted(t, err).SQLState(), "22012")
}

func TestScopePreparedStatementsFollowTheirContext(t *testing.T) {
	forEachLocalDriver(t, func(t *testing.T, f localFixture) {
		insert, err := f.db.Prepare("INSERT INTO " + f.name + " VALUES (" + map[string]string{pg: "$1", my: "?"}[f.db.resource] + ")")
		must(t, err)
		must(t, errorOf(insert.Exec("b")))
		work := func(ctx context.Context) error {
			must(t, errorOf(insert.ExecContext(ctx, "c")))
			return inTx(ctx, f.db.DB, nil, func(tx *sql.Tx) error { return errorOf(tx.Stmt(insert).Exec("d")) })
		}
		is(t, f.scope(func(ctx context.Context) error {
			must(t, work(ctx))
			return errBody
		}), errBody)
		f.keeps("b")
		must(t, f.scope(work))
		f.keeps("acd")
		must(t, work(ctx))
		f.keeps("cd")
		must(t, insert.Close())
	})
}

func TestOpenDBOutsideAScope(t *testing.T) {
	forEachLocalDriver(t, func(t *testing.T, f localFixture) {
		must(t, f.db.Ping())
		must(t, f.db.execInTx(ctx, "CREATE TABLE "+f.name+"_2 (n int)", "DROP TABLE "+f.name+"_2")) // XA would refuse it.
		says(t, f.db.execInTx(ctx, f.insert("a"), f.insert("a")), "uplicate")
		f.keeps("")

		f.db.pool.SetMaxOpenConns(2)
		conn, err := f.db.Conn(ctx)
		must(t, err)
		must(t, errorOf(conn.ExecContext(ctx, "CREATE TEMPORARY TABLE own_session (n int)")))
		says(t, f.db.exec(ctx, "SELECT * FROM own_session"), "own_session")
		must(t, errorOf(conn.ExecContext(ctx, "DROP TABLE own_session")))
		must(t, conn.Close())

		caller, cancel := context.WithCancel(ctx)
		tx, err := f.db.BeginTx(caller, nil)
		must(t, err)
		must(t, errorOf(tx.Exec(f.insert("a"))))
		cancel()
		waitUntil(t, "the connection is free", func() bool { return f.db.pool.Stats().InUse == 0 })
		f.keeps("")
	})
}

// lib/pq reports a lost reply as driver.ErrBadConn, so database/sql repeats the statement.
func TestOpenDBRepeatsAStatementAsItsPoolDoes(t *testing.T) {
	k := newTable(t)
	address, requests := tapDatabase(t, pg)
	db := connectTo(t, "postgres", address)
	requests.hook(map[string]func() bool{"insert": lose}, nil)
	sent := func(db *sql.DB) int {
		equal(t, errorOf(db.Exec(k.insert("a"))) != nil, true)
		return strings.Count(requests.take(), "insert")
	}
	equal(t, sent(db.DB), sent(db.pool))
}

func TestScopeReplacesAClosedIdleConnection(t *testing.T) {
	forEachLocalDriver(t, func(t *testing.T, f localFixture) {
		query, kill := "SELECT pg_backend_pid()", "SELECT pg_terminate_backend(%s)"
		sessions := "SELECT pid FROM pg_stat_activity WHERE pid = "
		if f.db.resource == my {
			query, kill, sessions = "SELECT CONNECTION_ID()", "KILL %s", "SELECT id FROM information_schema.processlist WHERE id = "
		}
		var id string
		must(t, f.db.QueryRow(query).Scan(&id))
		f.exec(f.db.resource, strings.Replace(kill, "%s", id, 1))
		waitUntil(t, "the session has ended", func() bool { return len(f.column(f.db.resource, sessions+id)) == 0 })
		must(t, f.scope(func(context.Context) error { return nil }))
		f.keeps("a")
	})
}

func TestScopeOnPostgreSQLIsAPlainTransaction(t *testing.T) {
	k := newTable(t)
	client, _ := clientWithoutServers(t)
	listener := pq.NewListener(postgresqlURL(addresses[pg]), time.Second, time.Second, nil)
	defer listener.Close()
	must(t, listener.Listen(k.name))
	for _, name := range []string{"postgres", "pgx/v5", "pgx/v4"} {
		address, requests := tapDatabase(t, pg)
		plain, db := openSQL(t, name, address), connectTo(t, name, address)
		read := func(ctx context.Context, db *sql.DB) error {
			return inTx(ctx, db, nil, func(tx *sql.Tx) error {
				var unassigned bool
				must(t, errorOf(tx.Exec("SELECT * FROM "+k.name+" WHERE id = $1", "a")))
				must(t, tx.QueryRow("SELECT pg_current_xact_id_if_assigned() IS NULL").Scan(&unassigned))
				equal(t, unassigned, true)
				return nil
			})
		}
		for _, connection := range []string{"new", "used"} {
			must(t, read(ctx, plain))
			want := len(strings.Fields(requests.take()))
			must(t, client.Scope(ctx, func(ctx context.Context) error { return read(ctx, db.DB) }))
			if got := len(strings.Fields(requests.take())); got != want {
				t.Errorf("%s, %s connection: %d requests, and %d without Assent", name, connection, got, want)
			}
		}

		must(t, client.Scope(ctx, func(ctx context.Context) error {
			return db.execInTx(ctx, "CREATE TEMPORARY TABLE scratch (n int) ON COMMIT DROP", "NOTIFY "+k.name+", '"+name+"'")
		}))
		equal(t, (<-listener.Notify).Extra, name)
	}
}

func TestScopeReturnsTheDriversErrorOfCommit(t *testing.T) {
	k, db := newTable(t), connect(t, "postgres")
	client, _ := clientWithoutServers(t)
	k.exec(pg, "ALTER TABLE "+k.name+" ADD n int DEFAULT 1 UNIQUE DEFERRABLE INITIALLY DEFERRED")
	violate := func(ctx context.Context) error { return db.execInTx(ctx, k.insert("a"), k.insert("b")) }
	_, isDrivers := client.Scope(ctx, violate).(*pq.Error)
	equal(t, isDrivers, true)
	equal(t, aborted(t, client.Run(ctx, func(tx *assent.Tx) error { return violate(tx.Context()) },
		assent.LocalFirst(true))).SQLState(), "23505")

	says(t, client.Scope(ctx, func(ctx context.Context) error {
		_, isDrivers := violate(ctx).(*pq.Error)
		equal(t, isDrivers, true)
		return nil
	}, assent.DecideAtCommit()), "duplicate")
	k.holds("", "")
}

func TestScopeLostCommitIsNotAnAbort(t *testing.T) {
	for name, request := range map[string]string{"pgx/v5": "other", "postgres": "other", "mysql": "commit"} {
		k := newTable(t)
		client, _ := clientWithoutServers(t)
		address, requests := tapDatabase(t, resourceOf(name))
		db := connectTo(t, name, address)
		work := func(ctx context.Context, row string) error {
			requests.hook(nil, nil)
			defer requests.hook(nil, map[string]func() bool{request: lose})
			return db.exec(ctx, k.insert(row))
		}
		err := client.Scope(ctx, func(ctx context.Context) error { return work(ctx, "a") }, assent.RetryFor(hang))
		if err == nil || errors.Is(err, assent.ErrAborted) || drivers.Describe(err).Code != "" {
			t.Fatalf("%s: the error is %v", name, err)
		}
		unknown(t, client.Run(ctx, func(tx *assent.Tx) error { return work(tx.Context(), "b") }, assent.LocalFirst(true)))
		k.holdsIn(db.resource, "ab")
	}
}

func TestScopeDecideAtCommit(t *testing.T) {
	forEachLocalDriver(t, func(t *testing.T, f localFixture) {
		is(t, f.scope(func(ctx context.Context) error {
			must(t, f.db.execInTx(ctx, f.insert("b")))
			f.holdsIn(f.db.resource, "ab")
			return f.db.exec(ctx, f.insert("c"))
		}, assent.DecideAtCommit(), assent.RetryFor(hang)), assent.ErrTxDone)
		f.keeps("ab")
	})
}

func TestScopeReadsTheReplicaFromThePrimary(t *testing.T) {
	forEachLocalDriver(t, func(t *testing.T, f localFixture) {
		pool := openSQL(t, f.db.driverName, addresses[f.db.resource])
		replica := assentsql.OpenReplica(f.db.resource, f.db.pool, pool)
		defer replica.Close()
		var row string
		must(t, f.scope(func(ctx context.Context) error {
			return replica.QueryRowContext(ctx, "SELECT id FROM "+f.name).Scan(&row)
		}))
		equal(t, pool.Stats().OpenConnections, 0)
		must(t, replica.QueryRow("SELECT id FROM "+f.name).Scan(&row))
		equal(t, pool.Stats().OpenConnections, 1)
	})
}

func TestLocalFirstChecksTheApplicationsConnection(t *testing.T) {
	for _, name := range postgresqlDrivers {
		k := newTable(t)
		client, _ := clientWithoutServers(t)
		conn, err := openSQL(t, name, addresses[pg]).Conn(ctx)
		must(t, err)
		run := func(queries ...string) error {
			return client.Run(ctx, func(*assent.Tx) error {
				for _, query := range queries {
					conn.ExecContext(ctx, query)
				}
				return nil
			}, assent.LocalFirst(true), assent.Using(assentsql.NewConn(pg, conn)))
		}
		must(t, errorOf(conn.ExecContext(ctx, "BEGIN")))
		says(t, run(), "already in a transaction")
		must(t, errorOf(conn.ExecContext(ctx, "ROLLBACK")))
		for _, last := range []string{"ROLLBACK", k.insert("a")} {
			says(t, run(k.insert("a"), last), "transaction")
		}
		must(t, run(k.insert("b")))
		k.holds("b", "")
		conn.Close()
	}
}

func TestLocalFirstHandlesNeedNoServers(t *testing.T) {
	forEachDriver(t, func(t *testing.T, f fixture) {
		var calls *tap
		f.client, calls = clientWithoutServers(t)
		must(t, f.run(func(tx *assent.Tx) error {
			says(t, f.db.savepoint(tx, func() error { return f.db.exec(ctx, tx, f.insert("a")) }), "uplicate")
			return f.db.exec(ctx, tx, f.insert("c"))
		}, assent.LocalFirst(true)))
		f.keeps("ac")
		aborted(t, f.run(func(tx *assent.Tx) error {
			f.db.exec(ctx, tx, f.insert("a")) // On a handle, even an ignored error prevents the commit.
			return nil
		}, assent.LocalFirst(true)))
		f.keeps("")
		equal(t, calls.take(), "")
	})
}
