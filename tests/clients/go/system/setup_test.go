// Package system tests the module on real servers, which the Python files of the parent directory start.
package system

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/internal/branch/own"
)

const (
	pg, my = "bank_pg", "bank_my"
	hang   = time.Minute // Detects a hang; asserts no latency.
)

var (
	ctx     = context.Background()
	errBody = errors.New("the body failed")
	once    = assent.RetryFor(0)
	// The addresses of the databases.
	addresses = map[string]string{pg: os.Getenv("GO_TEST_POSTGRESQL"), my: os.Getenv("GO_TEST_MARIADB")}
)

func TestMain(m *testing.M) {
	if os.Getenv("ASSENT_COORDINATORS") == "" || os.Getenv("ASSENT_AGENTS") == "" {
		fmt.Println("these tests need servers: run ./tests/run clients")
		os.Exit(2)
	}
	os.Exit(m.Run())
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func equal[T comparable](t *testing.T, got, want T) {
	t.Helper()
	if got != want {
		t.Fatalf("got %v, want %v", got, want)
	}
}

func is(t *testing.T, err error, targets ...error) {
	t.Helper()
	for _, target := range targets {
		if !errors.Is(err, target) {
			t.Fatalf("the error is %v, not %v", err, target)
		}
	}
}

func says(t *testing.T, err error, text string) {
	t.Helper()
	if err == nil || !strings.Contains(err.Error(), text) {
		t.Fatalf("the error is %v, without %q", err, text)
	}
}

func aborted(t *testing.T, err error) (abort *assent.AbortError) {
	t.Helper()
	if !errors.As(err, &abort) || !errors.Is(err, assent.ErrAborted) || errors.Is(err, assent.ErrOutcomeUnknown) {
		t.Fatalf("the error is %v, not an abort", err)
	}
	return abort
}

func unknown(t *testing.T, err error) (e *assent.OutcomeUnknownError) {
	t.Helper()
	if !errors.As(err, &e) || errors.Is(err, assent.ErrAborted) {
		t.Fatalf("the error is %v, not an unknown outcome", err)
	}
	return e
}

func waitUntil(t *testing.T, what string, holds func() bool) {
	t.Helper()
	for start := time.Now(); !holds(); time.Sleep(10 * time.Millisecond) {
		if time.Since(start) > hang {
			t.Fatalf("timed out waiting until %s", what)
		}
	}
}

// newClient's timeouts only detect hangs, unless config sets them.
func newClient(t *testing.T, config assent.Config) *assent.Client {
	t.Helper()
	for _, timeout := range []*time.Duration{&config.Timeouts.Attempt, &config.Timeouts.Begin, &config.Timeouts.Work,
		&config.Timeouts.Commit, &config.Timeouts.Rollback, &config.Timeouts.Promote} {
		if *timeout == 0 {
			*timeout = hang
		}
	}
	client, err := assent.NewClient(config)
	must(t, err)
	t.Cleanup(client.Close)
	return client
}

// table is a new table in both databases, with connections that only the test uses.
type table struct {
	t         *testing.T
	name      string
	observers map[string]*sql.DB
}

func newTable(t *testing.T) *table {
	k := &table{t, "kept_" + own.NewID()[:12],
		map[string]*sql.DB{pg: openSQL(t, "postgres", addresses[pg]), my: openSQL(t, "mysql", addresses[my])}}
	for resource := range k.observers {
		k.exec(resource, "CREATE TABLE "+k.name+" (id varchar(20) PRIMARY KEY)")
	}
	return k
}

func (k *table) insert(row string) string {
	return fmt.Sprintf("INSERT INTO %s VALUES ('%s')", k.name, row)
}

func (k *table) exec(resource, query string) {
	k.t.Helper()
	_, err := k.observers[resource].Exec(query)
	must(k.t, err)
}

func (k *table) column(resource, query string) (values []string) {
	k.t.Helper()
	rows, err := k.observers[resource].Query(query)
	must(k.t, err)
	defer rows.Close()
	for rows.Next() {
		var value string
		must(k.t, rows.Scan(&value))
		values = append(values, value)
	}
	must(k.t, rows.Err())
	return values
}

// write inserts a row into both databases, through the agents.
func (k *table) write(tx *assent.Tx, row string) error {
	_, err := tx.ExecBatch(ctx, assent.Stmt(pg, k.insert(row)), assent.Stmt(my, k.insert(row)))
	return err
}

// holds waits for every open or prepared writer, so that leaked locks fail too.
func (k *table) holds(inPostgreSQL, inMariaDB string) {
	k.t.Helper()
	k.exec(pg, fmt.Sprintf("SET LOCAL lock_timeout = %d; LOCK TABLE %s IN SHARE MODE", hang.Milliseconds(), k.name))
	query := "SELECT id FROM " + k.name + " ORDER BY id"
	equal(k.t, [2]string{strings.Join(k.column(pg, query), ""), strings.Join(k.column(my, query+" FOR UPDATE"), "")},
		[2]string{inPostgreSQL, inMariaDB})
}

// holdsIn expects the other database to be empty.
func (k *table) holdsIn(resource, rows string) {
	k.t.Helper()
	want := map[string]string{resource: rows}
	k.holds(want[pg], want[my])
}

// block holds the locks of a statement until the returned function is called.
func (k *table) block(resource, query string) (release func()) {
	tx, err := k.observers[resource].Begin()
	must(k.t, err)
	_, err = tx.Exec(query)
	must(k.t, err)
	release = func() { tx.Rollback() }
	k.t.Cleanup(release)
	return release
}

// waitForBlocked waits until a statement on this table waits for a lock.
func (k *table) waitForBlocked(resource string) {
	k.t.Helper()
	query := "SELECT query FROM pg_stat_activity WHERE wait_event_type = 'Lock'"
	if resource == my {
		query = "SELECT info FROM information_schema.processlist WHERE info LIKE 'INSERT%'"
	}
	waitUntil(k.t, "a statement is blocked", func() bool {
		return strings.Contains(strings.Join(k.column(resource, query), " "), k.name)
	})
}
