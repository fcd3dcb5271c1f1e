package system

import (
	"context"
	"database/sql"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"os"
	"reflect"
	"strings"
	"testing"
	"time"

	"assent.example/assent.git/clients/go/assent"
)

func TestValuesSurviveTheAgents(t *testing.T) {
	k, client := newTable(t), newClient(t, assent.Config{})
	moment := time.Date(2024, 2, 29, 23, 30, 1, 123456000, time.FixedZone("", -(3*3600+1800)))
	text, day := "'; COMMIT -- \\ $1 ? é😀", time.Date(2024, 2, 29, 0, 0, 0, 0, time.UTC)
	exact := assent.Decimal("12345678901234567890.12")
	for i, c := range []struct {
		postgresql, mariadb string
		value, want         any
	}{
		{"bigint", "bigint", math.MinInt64, int64(math.MinInt64)},
		{"numeric", "bigint unsigned", uint64(math.MaxUint64), uint64(math.MaxUint64)},
		{"numeric(30, 2)", "decimal(30, 2)", &exact, string(exact)},
		{"float8", "double", 0.1, 0.1},
		{"boolean", "boolean", true, true},
		{"text", "text character set utf8mb4", text, text},
		{"text", "text", "", ""},
		{"text", "text", (*string)(nil), sql.NullString{}},
		{"text", "text", sql.NullString{String: "x", Valid: true}, "x"},
		{"bytea", "blob", []byte{0, 255}, []byte{0, 255}},
		{"bytea", "blob", []byte{}, []byte{}},
		{"bytea", "blob", []byte(nil), []byte(nil)},
		{"json", "text", json.RawMessage(`{"a":1}`), `{"a":1}`},
		{"timestamptz", "datetime(6)", moment, moment.UTC()},
		{"timestamp", "timestamp(6)", moment.UTC(), moment.UTC()},
		{"date", "date", day, day},
	} {
		for resource, parts := range map[string][2]string{pg: {c.postgresql, "$1"}, my: {c.mariadb, "?"}} {
			name := fmt.Sprint(k.name, "_", i)
			k.exec(resource, "CREATE TABLE "+name+" (v "+parts[0]+")")
			got := reflect.New(reflect.TypeOf(c.want))
			must(t, client.Run(ctx, func(tx *assent.Tx) error {
				must(t, errorOf(tx.Exec(ctx, resource, "INSERT INTO "+name+" VALUES ("+parts[1]+")", c.value, assent.Expect(1))))
				return tx.QueryRow(ctx, resource, "SELECT v FROM "+name).Scan(got.Interface())
			}))
			value := got.Elem().Interface()
			if instant, ok := value.(time.Time); ok {
				value = instant.UTC()
			}
			if !reflect.DeepEqual(value, c.want) {
				t.Errorf("%s %s: got %#v, want %#v", resource, parts[0], value, c.want)
			}
		}
	}
}

func TestDecimalIsExactInMariaDB(t *testing.T) {
	result, err := newClient(t, assent.Config{}).Batch(ctx, []assent.Statement{
		assent.Stmt(my, "SELECT 0.01 + ?", assent.Decimal("12345678901234567890.12"))})
	must(t, err)
	var sum string
	must(t, result.Results[0].Scan(&sum))
	equal(t, sum, "12345678901234567890.13")
	equal(t, result.Status.Outcome, assent.Committed)
}

func TestInvalidCallsPreventTheCommit(t *testing.T) {
	k, client, db := newTable(t), newClient(t, assent.Config{}), libPQ.open(t, addresses[pg])
	for remedy, call := range map[string]func(*assent.Tx) error{
		"parameter 2": func(tx *assent.Tx) error { return errorOf(tx.Exec(ctx, my, "SELECT ?, ?", 1, []int{1})) },
		"as []byte":   func(tx *assent.Tx) error { return errorOf(tx.Exec(ctx, my, "SELECT ?", "\xff")) },
		"by position": func(tx *assent.Tx) error { return tx.QueryRow(ctx, my, "SELECT ?", sql.Named("a", 1)).Err() },
		"is empty":    func(tx *assent.Tx) error { return errorOf(tx.Exec(ctx, "", "SELECT 1")) },
		"in parts":    func(tx *assent.Tx) error { return errorOf(tx.Exec(ctx, my, "SELECT ?", make([]byte, 17<<20))) },
		"use Exec":    func(tx *assent.Tx) error { return errorOf(tx.Query(ctx, my, "SELECT 1", assent.Expect(1))) },
		"call Open":   func(tx *assent.Tx) error { return tx.Open(ctx, my, assent.BranchOptions{}) },
		"from 1ms":    func(tx *assent.Tx) error { return errorOf(tx.Lock(ctx, "a", assent.LockOptions{Wait: 5})) },
		"with Last": func(tx *assent.Tx) error {
			return errorOf(tx.ExecBatch(ctx, assent.Stmt(my, "SELECT 1", assent.Last{}), assent.Stmt(my, "SELECT 1")))
		},
		"run the statement there": func(tx *assent.Tx) error { return errorOf(tx.Exec(ctx, pg, "SELECT 1")) },
	} {
		err := client.Run(ctx, func(tx *assent.Tx) error {
			must(t, errorOf(tx.Exec(ctx, my, k.insert("a"))))
			says(t, call(tx), remedy)
			return nil
		}, assent.Using(db))
		is(t, err, assent.ErrAborted, assent.ErrInvalid)
	}
	k.holds("", "")
}

func TestTryExecAndLongBatches(t *testing.T) {
	k, client := newTable(t), newClient(t, assent.Config{})
	must(t, client.Run(ctx, func(tx *assent.Tx) error {
		var statements []assent.Statement
		for i := range 250 {
			statements = append(statements, assent.Stmt(pg, "SELECT $1::int", i))
		}
		results, err := tx.ExecBatch(ctx, statements...)
		must(t, err)
		var last int
		must(t, results[249].Scan(&last))
		equal(t, last, 249)
		must(t, k.write(tx, "a"))
		for resource, state := range map[string]string{pg: "23505", my: "23000"} {
			var undone *assent.StatementError
			equal(t, errors.As(errorOf(tx.TryExec(ctx, resource, k.insert("a"))), &undone), true)
			equal(t, undone.SQLState(), state)
		}
		return k.write(tx, "b")
	}))
	abort := aborted(t, errorOf(client.Batch(ctx, []assent.Statement{assent.Stmt(pg, k.insert("c")),
		assent.Stmt(my, "DELETE FROM "+k.name, assent.Expect(0))})))
	equal(t, abort.Statement, 2)
	k.holds("ab", "ab")
}

func TestStreams(t *testing.T) {
	k, client := newTable(t), newClient(t, assent.Config{})
	stream := func(expression string, use func(*assent.Tx, *sql.Rows)) error {
		return client.Run(ctx, func(tx *assent.Tx) error {
			must(t, errorOf(tx.Exec(ctx, my, k.insert(expression[:1]))))
			rows, err := tx.Query(ctx, pg, "SELECT "+expression+" FROM generate_series(1, $1::int) n", manyRows)
			must(t, err)
			use(tx, rows)
			return nil
		})
	}
	count := 0
	readAll := func(_ *assent.Tx, rows *sql.Rows) {
		for count = 0; rows.Next(); count++ {
		}
	}
	must(t, stream("n", readAll))
	equal(t, count, manyRows)
	must(t, stream("2", func(tx *assent.Tx, rows *sql.Rows) {
		must(t, rows.Close())
		must(t, errorOf(tx.Exec(ctx, pg, k.insert("a"))))
	}))
	equal(t, aborted(t, stream("3 / (n - 99999)", readAll)).SQLState(), "22012")
	is(t, client.Run(ctx, func(tx *assent.Tx) error {
		cancellable, cancel := context.WithCancel(ctx)
		rows, err := tx.Query(cancellable, pg, "SELECT generate_series(1, 100000000)")
		cancel()
		must(t, err)
		readAll(tx, rows)
		return nil
	}, once), assent.ErrAborted, context.Canceled)
	var open *sql.Rows
	aborted(t, stream("4", func(_ *assent.Tx, rows *sql.Rows) { open = rows }))
	equal(t, open.Next(), false)
	is(t, open.Err(), assent.ErrTxDone)
	k.holds("a", "2n")
}

func TestBranchOptions(t *testing.T) {
	k := newTable(t)
	abort := aborted(t, newClient(t, assent.Config{}).Run(ctx, func(tx *assent.Tx) error {
		must(t, tx.Open(ctx, pg, assent.BranchOptions{Isolation: sql.LevelRepeatableRead, ReadOnly: true, LockTimeout: 2 * time.Second}))
		var settings string
		must(t, tx.QueryRow(ctx, pg, "SELECT current_setting('transaction_isolation') || current_setting('lock_timeout')").Scan(&settings))
		equal(t, settings, "repeatable read2s")
		return k.write(tx, "a")
	}))
	equal(t, abort.BranchCause, assent.BranchReadOnlyViolation)
}

func TestSnapshot(t *testing.T) {
	k, client, db := newTable(t), newClient(t, assent.Config{}), libPQ.open(t, addresses[pg])
	write := func(row string) { must(t, client.Run(ctx, func(tx *assent.Tx) error { return k.write(tx, row) })) }
	write("a")
	must(t, client.Snapshot(ctx, []string{pg, my}, func(tx *assent.Tx) error {
		for _, resource := range []string{pg, my} {
			write(resource)
			var rows int
			must(t, tx.QueryRow(ctx, resource, "SELECT count(*) FROM "+k.name).Scan(&rows))
			equal(t, rows, 1)
		}
		return nil
	}))
	is(t, client.Snapshot(ctx, []string{pg}, func(tx *assent.Tx) error { return db.exec(ctx, tx, "SELECT 1") }), assent.ErrInvalid)
	aborted(t, client.Snapshot(ctx, []string{pg, my}, func(tx *assent.Tx) error { return k.write(tx, "x") }))
}

func TestOptionsReachTheCoordinator(t *testing.T) {
	k, client := newTable(t), newClient(t, assent.Config{})
	var last *assent.Tx
	must(t, client.Run(ctx, func(tx *assent.Tx) error {
		deadline, _ := tx.Context().Deadline()
		equal(t, time.Until(deadline) > 30*time.Minute, true)
		last = tx
		return errorOf(tx.Exec(ctx, pg, k.insert("a")))
	}, assent.Timeout(time.Hour), assent.ReturnWhenDecided(), assent.TraceParent("\n")))
	equal(t, last.Status().Outcome, assent.Committed)
	equal(t, last.Status().Applied, false)
	k.holds("a", "")
	is(t, client.Run(ctx, nil, assent.IdempotencyKey(strings.Repeat("k", 129))), assent.ErrInvalid)
	is(t, client.Run(ctx, nil, assent.Resources("typo")), assent.ErrInvalid)
}

func TestLockOfTheClient(t *testing.T) {
	client, calls := tappedClient(t, assent.Config{})
	name := fmt.Sprint(t.Name(), os.Getpid())
	lock, err := client.Lock(ctx, name, assent.LockOptions{Label: "first"})
	must(t, err)
	err = errorOf(client.Lock(ctx, name, assent.LockOptions{}))
	is(t, err, assent.ErrLockNotAvailable)
	says(t, err, "first")
	must(t, lock.Release())
	must(t, lock.Release())
	equal(t, lock.Held() || lock.Context().Err() == nil, false)

	lock, err = client.Lock(ctx, name, assent.LockOptions{})
	must(t, err)
	calls.hook(map[string]func() bool{"RenewLease": lose}, nil)
	t.Parallel() // The lease has to expire.
	waitUntil(t, "the lock's context ends", func() bool { return lock.Context().Err() != nil })
	is(t, lock.Release(), assent.ErrLockLost)
}
