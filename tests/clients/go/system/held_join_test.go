package system

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assentpgx"
	"assent.example/assent.git/clients/go/assentsql"
	"github.com/jackc/pgx/v5/pgxpool"
)

// journal is a client's log.
type journal struct {
	mu   sync.Mutex
	text string
}

func (j *journal) Printf(format string, arguments ...any) {
	j.mu.Lock()
	defer j.mu.Unlock()
	j.text += fmt.Sprintf(format+"\n", arguments...)
}

func (j *journal) has(text string) bool {
	j.mu.Lock()
	defer j.mu.Unlock()
	return strings.Contains(j.text, text)
}

// service is a called service with one connection. Its caller has no branches.
type service struct {
	*table
	caller, client  *assent.Client
	db              connected
	calls, requests *tap
	log             *journal
}

func newService(t *testing.T, driverName string, config assent.Config) service {
	s := service{table: newTable(t), caller: newClient(t, assent.Config{}), log: &journal{}}
	var address string
	address, s.requests = tapDatabase(t, resourceOf(driverName))
	s.db = connectTo(t, driverName, address)
	if config.Logger = s.log; config.Timeouts.Hold == 0 {
		config.Timeouts.Hold = hang
	}
	s.client, s.calls = tappedClient(t, config)
	return s
}

func forEachService(t *testing.T, config assent.Config, test func(*testing.T, service)) {
	for _, name := range []string{"mysql", "pgx/v5"} {
		t.Run(name, func(t *testing.T) { test(t, newService(t, name, config)) })
	}
}

// call runs a join that must succeed, and then lets decide end the transaction.
func (s service) call(work func(*assent.Tx) error, decide func(header string) error) error {
	return s.caller.Run(ctx, func(tx *assent.Tx) error {
		header, err := tx.Header()
		must(s.t, err)
		must(s.t, s.client.Join(ctx, header, work))
		if decide == nil {
			return nil
		}
		return decide(header)
	}, once)
}

func (s service) write(row string) func(*assent.Tx) error {
	return func(tx *assent.Tx) error { return s.db.exec(tx.Context(), s.insert(row)) }
}

// writeAndWatch sends the rows that a commit callback sees.
func (s service) writeAndWatch(row string, seen chan<- string) func(*assent.Tx) error {
	return func(tx *assent.Tx) error {
		must(s.t, tx.OnCommit(func() {
			seen <- strings.Join(s.column(s.db.resource, "SELECT id FROM "+s.name+" ORDER BY id"), "")
		}))
		return s.write(row)(tx)
	}
}

func (s service) held() int { return s.db.pool.Stats().InUse }

func (s service) session() (id string) {
	query := map[string]string{pg: "SELECT pg_backend_pid()", my: "SELECT CONNECTION_ID()"}[s.db.resource]
	must(s.t, s.db.pool.QueryRow(query).Scan(&id))
	return id
}

// keeps also checks that the pool's connection is clean.
func (s service) keeps(rows string) {
	s.t.Helper()
	localFixture{s.table, s.db, s.client}.keeps(rows)
}

func TestHeldJoinFinishesOnItsSession(t *testing.T) {
	for _, name := range append([]string{"mysql"}, postgresqlDrivers...) {
		t.Run(name, func(t *testing.T) {
			s := newService(t, name, assent.Config{})
			session := s.session()
			for _, result := range []error{nil, errBody, nil} {
				is(t, s.call(s.write("a"), func(string) error {
					equal(t, s.held(), 1)
					return result
				}), result)
				waitUntil(t, "the session is back", func() bool { return s.held() == 0 })
				s.keeps(map[error]string{nil: "a"}[result])
			}
			equal(t, s.session(), session)
			equal(t, s.log.has("assent"), false)
		})
	}
}

func TestHeldJoinOnAPgxPool(t *testing.T) {
	s := newService(t, "pgx/v5", assent.Config{})
	pool, err := pgxpool.New(ctx, postgresqlURL(addresses[pg])+"&pool_max_conns=2")
	must(t, err)
	defer pool.Close()
	db := assentpgx.New(pg, pool)
	must(t, s.call(func(tx *assent.Tx) error { return errorOf(db.In(tx).Exec(ctx, s.insert("a"))) }, nil))
	equal(t, s.calls.take(), heldJoinCalls)
	equal(t, pool.Stat().AcquiredConns(), 0)
	s.keeps("a")
}

func TestHeldSessionIsUnreachable(t *testing.T) {
	forEachService(t, assent.Config{}, func(t *testing.T, s service) {
		var handle *assentsql.Handle
		must(t, s.call(func(tx *assent.Tx) error {
			handle = assentsql.New(s.db.resource, s.db.pool).In(tx)
			return errorOf(handle.ExecContext(ctx, s.insert("a")))
		}, func(string) error {
			is(t, errorOf(handle.ExecContext(ctx, s.insert("b"))), assent.ErrTxDone)
			return nil
		}))
		s.keeps("a")
	})
}

func TestHeldSessionYieldsToTheNextJoin(t *testing.T) {
	forEachDriver(t, func(t *testing.T, f fixture) {
		s := service{table: f.table, caller: f.client, client: newClient(t, assent.Config{Timeouts: assent.Timeouts{Hold: time.Hour}})}
		write := func(row string) func(*assent.Tx) error {
			return func(tx *assent.Tx) error { return f.db.exec(ctx, tx, f.insert(row)) }
		}
		must(t, s.call(write("a"), func(header string) error { return s.client.Join(ctx, header, write("b")) }))
		f.keeps("ab")
	})
}

func TestHeldSessionIsReleased(t *testing.T) {
	for name, config := range map[string]assent.Config{
		"off":     {HeldSessionsMax: -1},
		"timeout": {Timeouts: assent.Timeouts{Hold: time.Millisecond}},
	} {
		t.Run(name, func(t *testing.T) {
			forEachService(t, config, func(t *testing.T, s service) {
				seen := make(chan string)
				must(t, s.call(s.writeAndWatch("a", seen), func(string) error {
					waitUntil(t, "the session is released", func() bool { return s.held() == 0 })
					return nil
				}))
				equal(t, <-seen, "a")
				equal(t, strings.Contains(s.requests.take(), "commit"), false)
				s.keeps("a")
			})
		})
	}
}

func TestHeldSessionsAreLimited(t *testing.T) {
	forEachService(t, assent.Config{HeldSessionsMax: 1}, func(t *testing.T, s service) {
		s.db.pool.SetMaxOpenConns(3)
		for range 2 { // The second round needs the first one's slot.
			must(t, s.call(s.write("a"), func(header string) error {
				must(t, s.client.Join(ctx, header, s.write("b")))
				equal(t, s.held(), 1)
				return nil
			}))
			s.keeps("ab")
		}
	})
}

func TestHeldJoinLeavesASingleConnectionToTheAgent(t *testing.T) {
	s := newService(t, "pgx/v5", assent.Config{})
	conn, err := s.db.pool.Conn(ctx)
	must(t, err)
	must(t, s.call(func(tx *assent.Tx) error {
		return errorOf(assentsql.NewConn(pg, conn).In(tx).ExecContext(ctx, s.insert("a")))
	}, func(string) error { return errorOf(conn.ExecContext(ctx, s.insert("b"))) }))
	equal(t, s.calls.take(), "StartJoin AddBranch FinishJoin")
	must(t, conn.Close())
	s.keeps("ab")
}

func TestHeldJoinRunsCallbacksAfterItsCommit(t *testing.T) {
	forEachService(t, assent.Config{}, func(t *testing.T, s service) {
		seen := make(chan string, 2)
		is(t, s.call(s.writeAndWatch("a", seen), func(string) error { return errBody }), errBody)
		waitUntil(t, "the session is back", func() bool { return s.held() == 0 })
		must(t, s.call(s.writeAndWatch("b", seen), nil))
		equal(t, <-seen, "b")
		must(t, s.call(func(tx *assent.Tx) error { return tx.OnCommit(func() { seen <- "no writes" }) }, nil))
		equal(t, <-seen, "no writes")
		s.client.Close()
		equal(t, len(seen), 0)
	})
}

func TestHeldJoinThatPreparesOnlyOneBranch(t *testing.T) {
	s, other := newService(t, "mysql", assent.Config{}), connect(t, "pgx/v5")
	s.exec(pg, "ALTER TABLE "+s.name+" ADD n int DEFAULT 1 UNIQUE DEFERRABLE INITIALLY DEFERRED")
	session := s.session()
	aborted(t, s.call(func(*assent.Tx) error { return nil }, func(header string) error {
		equal(t, aborted(t, s.client.Join(ctx, header, func(tx *assent.Tx) error {
			must(t, other.execInTx(tx.Context(), s.insert("a"), s.insert("b")))
			return s.write("a")(tx)
		})).SQLState(), "23505")
		equal(t, s.held()+other.pool.Stats().InUse, 0)
		return nil
	}))
	equal(t, s.session(), session)
	s.keeps("")
}

func TestHeldJoinWithoutAReplyToFinishJoin(t *testing.T) {
	t.Parallel()
	config := assent.Config{Timeouts: assent.Timeouts{Commit: 2 * time.Second, Rollback: 2 * time.Second}}
	for want, lostRequests := range map[string]map[string]func() bool{"": nil, "a": {"Rollback": lose}} {
		s := newService(t, "mysql", config)
		s.calls.hook(lostRequests, map[string]func() bool{"FinishJoin": lose})
		var joined error
		decided := s.caller.Run(ctx, func(tx *assent.Tx) error {
			header, err := tx.Header()
			joined = s.client.Join(ctx, header, s.write("a"))
			equal(t, s.held(), len(want))
			return err
		}, once)
		if want == "" {
			aborted(t, joined)
			aborted(t, decided)
		} else {
			unknown(t, joined)
			must(t, decided)
		}
		s.keeps(want)
	}
}

func TestHeldJoinLogsAFailedCommit(t *testing.T) {
	t.Parallel() // The agent waits for finish_grace.
	forEachService(t, assent.Config{}, func(t *testing.T, s service) {
		t.Parallel()
		s.requests.hook(map[string]func() bool{"commit": firstTime(lose)}, nil)
		seen := make(chan string)
		must(t, s.call(s.writeAndWatch("a", seen), nil))
		equal(t, <-seen, "a")
		equal(t, s.log.has("the COMMIT of a join failed"), true)
		s.keeps("a")
	})
}

func TestHeldJoinLogsAViolation(t *testing.T) {
	t.Parallel() // A heuristic outcome would block the snapshot tests.
	s, seen := newService(t, "postgres", assent.Config{}), make(chan string, 1)
	var gtrid string
	is(t, s.call(func(tx *assent.Tx) error {
		gtrid = tx.GTRID()
		s.requests.hook(map[string]func() bool{"commit": func() bool {
			s.endByHand(tx.GTRID(), "ROLLBACK")
			return true
		}}, nil)
		return s.writeAndWatch("a", seen)(tx)
	}, nil), assent.ErrAtomicityViolated)
	waitUntil(t, "the service has logged it", func() bool { return s.log.has("callbacks were not run") })
	equal(t, s.log.has("not confirmed: assent: atomicity is violated"), true)
	equal(t, len(seen), 0)
	forgetOutcome(t, gtrid)
	s.keeps("")
}

func TestCloseReleasesHeldSessions(t *testing.T) {
	t.Parallel() // Close first waits for the outcome.
	s := newService(t, "mysql", assent.Config{Timeouts: assent.Timeouts{Hold: time.Hour}})
	must(t, s.call(s.write("a"), func(string) error {
		s.client.Close()
		equal(t, s.held(), 0)
		equal(t, s.log.has("assent"), false)
		return nil
	}))
	s.keeps("a")
}
