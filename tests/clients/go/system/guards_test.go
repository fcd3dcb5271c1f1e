package system

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"runtime"
	"strings"
	"sync"
	"testing"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assentsql"
)

const manyRows = 100_000 // More than a driver buffers.

func (f fixture) series(expression string) string {
	return fmt.Sprintf(f.byKind("SELECT %s FROM generate_series(1, %d) seq", "SELECT %s FROM seq_1_to_%d"), expression, manyRows)
}

func TestHandleCommitsAndRollsBack(t *testing.T) {
	forEachDriver(t, func(t *testing.T, f fixture) {
		must(t, f.run(func(tx *assent.Tx) error {
			var id string
			must(t, f.db.row(tx, "SELECT id FROM "+f.name).Scan(&id))
			equal(t, id, "a")
			says(t, f.db.row(tx, "SELECT id FROM "+f.name+" WHERE id = ''").Scan(&id), "no rows")
			return f.db.exec(ctx, tx, "INSERT INTO "+f.name+f.byKind(" VALUES ($1)", " VALUES (?)"), "b'; COMMIT")
		}))
		f.keeps("ab'; COMMIT")
		is(t, f.run(func(*assent.Tx) error { return errBody }), assent.ErrAborted, errBody)
		f.keeps("")
		must(t, f.client.Run(ctx, func(tx *assent.Tx) error { return f.db.exec(ctx, tx, f.insert("c")) })) // Not declared.
		f.keeps("c")
	})
}

func TestIgnoredErrorPreventsTheCommit(t *testing.T) {
	forEachDriver(t, func(t *testing.T, f fixture) {
		ended, cancel := context.WithCancel(ctx)
		cancel()
		lateError := f.series(f.byKind("1 / (seq - 999)", "(SELECT 1 UNION SELECT 2 FROM dual WHERE seq = 999)"))
		for name, fail := range map[string]func(*assent.Tx){
			"duplicate key":       func(tx *assent.Tx) { f.db.exec(ctx, tx, f.insert("a")) },
			"bad argument":        func(tx *assent.Tx) { f.db.exec(ctx, tx, f.byKind("SELECT $1::int", "SELECT ?"), make(chan int)) },
			"ended context":       func(tx *assent.Tx) { f.db.exec(ended, tx, f.insert("b")) },
			"one row":             func(tx *assent.Tx) { f.db.row(tx, "SELECT nonsense").Scan(new(int)) },
			"after the first row": func(tx *assent.Tx) { f.db.row(tx, lateError).Scan(new(int)) },
			"while reading": func(tx *assent.Tx) {
				rows, closeRows, err := f.db.query(tx, lateError)
				must(t, err)
				defer closeRows()
				for rows.Next() {
				}
				equal(t, rows.Err() != nil, true)
			},
		} {
			if abort, ok := f.run(func(tx *assent.Tx) error {
				fail(tx)
				return nil
			}).(*assent.AbortError); !ok || abort.Retryable {
				t.Fatalf("%s: got %v, not a final abort", name, abort)
			}
			f.keeps("")
		}
	})
}

func TestTransactionControlIsRefused(t *testing.T) {
	forEachDriver(t, func(t *testing.T, f fixture) {
		for _, query := range []string{"COMMIT", "begin", "SELECT 1; /* ; */ ROLLBACK", f.byKind("END", "XA END 'a'")} {
			is(t, f.run(func(tx *assent.Tx) error {
				is(t, f.db.exec(ctx, tx, query), assent.ErrInvalid)
				return nil
			}), assent.ErrAborted, assent.ErrInvalid)
			f.keeps("")
		}
	})
}

func TestSavepoint(t *testing.T) {
	forEachDriver(t, func(t *testing.T, f fixture) {
		duplicate := func(tx *assent.Tx) error {
			return f.db.savepoint(tx, func() error {
				must(t, f.db.exec(ctx, tx, f.insert("b")))
				return f.db.exec(ctx, tx, f.insert("a"))
			})
		}
		must(t, f.run(func(tx *assent.Tx) error {
			says(t, duplicate(tx), "uplicate")
			return f.db.savepoint(tx, func() error { return f.db.exec(ctx, tx, f.insert("c")) })
		}))
		f.keeps("ac")
		says(t, errors.New(aborted(t, f.run(duplicate)).DatabaseCode), f.byKind("23505", "1062"))
		aborted(t, f.run(func(tx *assent.Tx) error { // The failure precedes the savepoint.
			f.db.exec(ctx, tx, f.insert("a"))
			f.db.savepoint(tx, func() error { return errBody })
			return nil
		}))
		f.keeps("")
	})
}

func TestOpenRowsPreventTheCommit(t *testing.T) {
	forEachDriver(t, func(t *testing.T, f fixture) {
		var rows cursor
		open := func(tx *assent.Tx) (err error) {
			rows, _, err = f.db.query(tx, f.series("seq"))
			return err
		}
		equal(t, aborted(t, f.run(open)).BranchCause, assent.BranchStatementRunning)
		equal(t, rows.Next(), false)
		is(t, rows.Err(), assent.ErrTxDone) // Not the end of the result.
		f.keeps("")
		says(t, f.run(func(tx *assent.Tx) error {
			must(t, open(tx))
			return f.db.exec(ctx, tx, f.insert("b"))
		}), "still open")
		f.keeps("")
	})
}

func TestRunningStatementPreventsTheCommit(t *testing.T) {
	forEachDriver(t, func(t *testing.T, f fixture) {
		release, failed := f.block(f.db.resource, f.insert("b")), make(chan error, 1)
		err := f.run(func(tx *assent.Tx) error {
			go func() { failed <- f.db.exec(ctx, tx, f.insert("b")) }()
			f.waitForBlocked(f.db.resource)
			return nil
		})
		equal(t, aborted(t, err).BranchCause, assent.BranchStatementRunning)
		equal(t, <-failed != nil, true)
		release()
		f.keeps("")
	})
}

func TestGoroutinesShareAHandle(t *testing.T) {
	forEachDriver(t, func(t *testing.T, f fixture) {
		var late *assent.Tx
		must(t, f.client.Run(ctx, func(tx *assent.Tx) error {
			var all sync.WaitGroup
			for row := range strings.SplitSeq("abcdefgh", "") {
				all.Go(func() { f.db.exec(ctx, tx, f.insert(row)) })
			}
			all.Wait()
			late = tx
			return nil
		}, once))
		is(t, f.db.exec(ctx, late, f.insert("x")), assent.ErrTxDone)
		is(t, f.db.row(late, "SELECT 1").Scan(new(int)), assent.ErrTxDone)
		is(t, f.db.exec(ctx, nil, f.insert("y")), assent.ErrInvalid)
		f.keeps("abcdefgh")
	})
}

func TestPanicRollsBack(t *testing.T) {
	forEachDriver(t, func(t *testing.T, f fixture) {
		func() {
			defer func() { equal(t, fmt.Sprint(recover()), "boom") }()
			f.run(func(*assent.Tx) error { panic("boom") })
		}()
		f.keeps("")
		exited := make(chan struct{})
		go func() {
			defer close(exited)
			t.Error("Run returned", f.run(func(*assent.Tx) error {
				runtime.Goexit()
				return nil
			}))
		}()
		<-exited
		f.keeps("")
	})
}

func (f fixture) killSession(t *testing.T, tx *assent.Tx) {
	var id int
	must(t, f.db.row(tx, f.byKind("SELECT pg_backend_pid()", "SELECT CONNECTION_ID()")).Scan(&id))
	f.exec(f.db.resource, fmt.Sprintf(f.byKind("SELECT pg_terminate_backend(%d, 60000)", "KILL %d"), id))
}

func TestLostConnectionIsRetried(t *testing.T) {
	forEachDriver(t, func(t *testing.T, f fixture) {
		attempts := 0
		must(t, f.run(func(tx *assent.Tx) error {
			if attempts++; attempts == 1 {
				f.killSession(t, tx)
			}
			if err := f.db.exec(ctx, tx, f.insert(fmt.Sprint(attempts))); err != nil {
				return fmt.Errorf("not wrapped: %v", err)
			}
			return nil
		}, assent.RetryFor(hang)))
		f.keeps("2a")
	})
}

func TestLostConnectionIsNotPooled(t *testing.T) {
	forEachDriver(t, func(t *testing.T, f fixture) {
		for _, result := range []error{nil, nil, errBody} { // After a commit, the session may vote itself.
			abort := aborted(t, f.run(func(tx *assent.Tx) error {
				f.killSession(t, tx)
				return result
			}, once))
			equal(t, abort.Retryable || result != nil, true)
			f.keeps("")
			must(t, f.run(func(*assent.Tx) error { return nil }, once)) // The pool has one connection.
			f.keeps("a")
		}
	})
}

func TestUnreachableDatabaseIsTransient(t *testing.T) {
	address, p := tapDatabase(t, pg)
	p.hook(map[string]func() bool{"other": lose}, nil)
	db := libPQ.open(t, address)
	abort := aborted(t, newClient(t, assent.Config{}).Run(ctx, func(*assent.Tx) error {
		t.Error("the body was called")
		return nil
	}, assent.Using(db), once))
	equal(t, fmt.Sprint(abort.Resource, " ", abort.Retryable), "bank_pg true")
}

func TestTransactionLeakedIntoThePoolIsRefused(t *testing.T) {
	forEachDriver(t, func(t *testing.T, f fixture) {
		if !strings.HasPrefix(f.flavor.name, "pgx") { // pgx's pools close such a connection themselves.
			must(t, f.db.outside("BEGIN"))
			must(t, f.db.outside(f.insert("x")))
			says(t, f.run(func(*assent.Tx) error { return nil }), "already in a transaction")
		}
		must(t, f.run(func(*assent.Tx) error { return nil }))
		f.keeps("a")
	})
}

func TestConnectionToTheWrongKindOfDatabase(t *testing.T) {
	db := assentsql.New(my, openSQL(t, "postgres", addresses[pg]))
	for _, options := range [][]assent.Option{nil, {assent.Using(db)}} {
		says(t, newClient(t, assent.Config{}).Run(ctx, func(tx *assent.Tx) error {
			return errorOf(db.In(tx).ExecContext(ctx, "SELECT 1"))
		}, options...), "another kind of database")
	}
}

func TestDirectCommitIsReported(t *testing.T) {
	for _, driverName := range []string{"postgres", "pgx/v4", "pgx/v5", "wrapped"} {
		for _, returned := range []error{nil, errBody} {
			k, client := newTable(t), newClient(t, assent.Config{})
			conn, err := openSQL(t, driverName, addresses[pg]).Conn(ctx)
			must(t, err)
			defer conn.Close()
			db := assentsql.NewConn(pg, conn)
			err = client.Run(ctx, func(tx *assent.Tx) error {
				must(t, errorOf(conn.ExecContext(ctx, k.insert("a")))) // The branch has already begun.
				must(t, errorOf(tx.Exec(ctx, my, k.insert("a"))))
				is(t, client.Run(ctx, func(*assent.Tx) error { return nil }, assent.Using(db)), assent.ErrInvalid)
				must(t, errorOf(conn.ExecContext(ctx, "COMMIT")))
				if driverName != "wrapped" && returned != nil {
					db.In(tx).ExecContext(ctx, k.insert("b"))
				}
				return returned
			}, assent.Using(db))
			is(t, err, assent.ErrAtomicityViolated)
			equal(t, errors.Is(err, assent.ErrAborted), false)
			k.holds("a", "")
		}
	}
}

func TestPreparedStatements(t *testing.T) {
	forEachDriver(t, func(t *testing.T, f fixture) {
		db, isSQL := f.db.Database.(*assentsql.DB)
		if !isSQL {
			return
		}
		ended, cancel := context.WithCancel(ctx)
		cancel()
		var insert *sql.Stmt
		use := func(second context.Context, row string) error {
			return f.run(func(tx *assent.Tx) (err error) {
				insert, err = db.In(tx).PrepareContext(ctx, "INSERT INTO "+f.name+f.byKind(" VALUES ($1)", " VALUES (?)"))
				must(t, err)
				must(t, errorOf(insert.Exec("b")))
				count, err := db.In(tx).PrepareContext(ctx, "SELECT count(*) FROM "+f.name)
				must(t, err)
				defer count.Close()
				var rows int
				must(t, count.QueryRow().Scan(&rows))
				equal(t, rows, 2)
				insert.ExecContext(second, row)
				return nil
			})
		}
		must(t, use(ctx, "c"))
		is(t, errorOf(insert.Exec("x")), assent.ErrTxDone)
		must(t, insert.Close())
		f.keeps("abc")
		aborted(t, use(ctx, "a"))
		aborted(t, use(ended, "c"))
		f.keeps("")
	})
}

func TestUnfinishedCopyThatFails(t *testing.T) {
	k, db := newTable(t), assentsql.New(pg, openSQL(t, "postgres", addresses[pg]))
	for second, code := range map[string]string{"a": "23505", "b": ""} {
		k.exec(pg, "DELETE FROM "+k.name)
		err := newClient(t, assent.Config{}).Run(ctx, func(tx *assent.Tx) error {
			load, err := db.In(tx).PrepareContext(ctx, "COPY "+k.name+" (id) FROM STDIN")
			must(t, err)
			must(t, errorOf(load.Exec("a")))
			return errorOf(load.Exec(second))
		})
		if code == "" {
			must(t, err)
			k.holds("ab", "")
		} else {
			equal(t, aborted(t, err).SQLState(), code)
			k.holds("", "")
		}
	}
}

func TestResultSetsAndColumnTypesOfAHandle(t *testing.T) {
	k, db := newTable(t), assentsql.New(my, openSQL(t, "mysql", addresses[my]))
	k.exec(my, "CREATE PROCEDURE "+k.name+"() BEGIN SELECT 1 AS one UNION SELECT 2; SELECT 'x' AS a, NULL AS b; END")
	must(t, newClient(t, assent.Config{}).Run(ctx, func(tx *assent.Tx) error {
		for _, skipsRows := range []bool{false, true} {
			rows, err := db.In(tx).QueryContext(ctx, "CALL "+k.name+"()")
			must(t, err)
			types, err := rows.ColumnTypes()
			must(t, err)
			equal(t, types[0].Name()+" "+types[0].DatabaseTypeName(), "one INT")
			for !skipsRows && rows.Next() {
			}
			equal(t, rows.NextResultSet() && rows.Next(), true)
			var a, b sql.NullString
			must(t, rows.Scan(&a, &b))
			equal(t, fmt.Sprint(a, b), "{x true} { false}")
			equal(t, rows.Next() || rows.NextResultSet(), false)
			must(t, rows.Err())
		}
		return nil
	}))
}

func TestSerializable(t *testing.T) {
	forEachDriver(t, func(t *testing.T, f fixture) {
		serializable := []assent.Option{assent.Serializable(), assent.RetryFor(hang)}
		must(t, f.run(func(tx *assent.Tx) error {
			if f.db.resource == pg {
				var level string
				must(t, f.db.row(tx, "SHOW transaction_isolation").Scan(&level))
				equal(t, level, "serializable")
			}
			return nil
		}, serializable...))
		f.keeps("a")
		untracked := f.byKind(f.insert("b")+" ON CONFLICT DO NOTHING", "SELECT MATCH (id) AGAINST ('a') FROM "+f.name)
		is(t, f.run(func(tx *assent.Tx) error { return f.db.exec(ctx, tx, untracked) }, serializable...), assent.ErrInvalid)
		f.keeps("")
	})
}

// Each transaction reads one database and writes the other if it saw nothing, so at most one may write.
func TestSerializablePreventsWriteSkew(t *testing.T) {
	k, client := newTable(t), newClient(t, assent.Config{})
	var read, done sync.WaitGroup
	read.Add(2)
	for _, pair := range [][2]flavor{{libPQ, mariaDB}, {mariaDB, libPQ}} {
		from, to := pair[0].open(t, addresses[pair[0].resource]), pair[1].open(t, addresses[pair[1].resource])
		var first sync.Once
		done.Go(func() {
			if err := client.Run(ctx, func(tx *assent.Tx) error {
				var rows int
				if err := from.row(tx, "SELECT count(*) FROM "+k.name).Scan(&rows); err != nil {
					return err
				}
				first.Do(read.Done)
				if read.Wait(); rows > 0 {
					return nil
				}
				return to.exec(ctx, tx, k.insert("a"))
			}, assent.Serializable(), assent.Using(from, to), assent.RetryFor(hang)); err != nil {
				t.Error(err)
			}
		})
	}
	done.Wait()
	equal(t, len(k.column(pg, "SELECT id FROM "+k.name))+len(k.column(my, "SELECT id FROM "+k.name)), 1)
}
