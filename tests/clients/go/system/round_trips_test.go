package system

import (
	"fmt"
	"sync"
	"testing"
	"time"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/internal/values/timing"
)

const twoPhases, onePhase = "begin insert prepare commit", "begin insert check local-commit"

// meter counts the round trips of transactions. The client's timers are stopped, so that the counts do not
// depend on the machine's speed.
type meter struct {
	*table
	client              *assent.Client
	calls, pgTap, myTap *tap
	pg, my              database
	rows                int
}

// stopTimers applies to the clients that are created before restore is called.
func stopTimers() (restore func()) {
	before := timing.Default
	timing.Default = timing.Intervals{Ahead: time.Hour, Report: time.Hour, PrimaryCheck: time.Hour, UpgradeCheck: time.Hour}
	return func() { timing.Default = before }
}

func newMeter(t *testing.T, postgresql flavor, config assent.Config) *meter {
	m := &meter{table: newTable(t)}
	defer stopTimers()()
	var address string
	address, m.pgTap = tapDatabase(t, pg)
	m.pg = postgresql.open(t, address)
	address, m.myTap = tapDatabase(t, my)
	m.my = mariaDB.open(t, address)
	m.client, m.calls = tappedClient(t, config)
	return m
}

// write declares both databases, and inserts a row into the used ones.
func (m *meter) write(used []database, options ...assent.Option) error {
	m.rows++
	return m.client.Run(ctx, func(tx *assent.Tx) error {
		for _, db := range used {
			if err := db.exec(ctx, tx, m.insert(fmt.Sprint(m.rows))); err != nil {
				return err
			}
		}
		return nil
	}, append(options, once, assent.Using(m.pg, m.my))...)
}

func (m *meter) transfer(options ...assent.Option) {
	must(m.t, m.write([]database{m.pg, m.my}, options...))
}

type cost struct {
	calls, pg, my string
	decisions     int // The writes of the log that a commit waits for.
	agentVotes    int
}

func (m *meter) measure(f func()) cost {
	counts := func() (int, int) {
		return metric(m.t, "assent_log_proposals_total", "decision"), metric(m.t, "assent_link_messages_total", "prepare")
	}
	decisions, votes := counts()
	m.calls.take()
	m.pgTap.take()
	m.myTap.take()
	f()
	c := cost{calls: m.calls.take(), pg: m.pgTap.take(), my: m.myTap.take()}
	c.decisions, c.agentVotes = counts()
	c.decisions, c.agentVotes = c.decisions-decisions, c.agentVotes-votes
	return c
}

func forEachVotingDriver(t *testing.T, config assent.Config, test func(*testing.T, *meter)) {
	for _, f := range flavors {
		if f.resource == pg && f.name != wrapped.name {
			t.Run(f.name, func(t *testing.T) { test(t, newMeter(t, f, config)) })
		}
	}
}

// meeting returns a hook that waits for its second call.
func meeting(t *testing.T) func() bool {
	var mu sync.Mutex
	arrived, both := 0, make(chan struct{})
	return func() bool {
		mu.Lock()
		if arrived++; arrived == 2 {
			close(both)
		}
		mu.Unlock()
		select {
		case <-both:
		case <-time.After(hang):
			t.Error("the databases were not called concurrently")
		}
		return true
	}
}

func TestRoundTripsOfTwoPhases(t *testing.T) {
	forEachVotingDriver(t, assent.Config{}, func(t *testing.T, m *meter) {
		transfer := func() { m.transfer() }
		first := m.measure(transfer)
		equal(t, cost{calls: first.calls, agentVotes: first.agentVotes}, cost{calls: "Begin Commit", agentVotes: 2})
		equal(t, m.measure(transfer), cost{"Begin Commit", twoPhases, twoPhases, 1, 0})
		overlap := map[string]func() bool{"prepare": meeting(t), "commit": meeting(t)}
		m.pgTap.hook(overlap, nil)
		m.myTap.hook(overlap, nil)
		equal(t, m.measure(transfer), cost{"Commit", twoPhases, twoPhases, 1, 0})
		equal(t, m.measure(func() { must(t, m.write([]database{m.pg})) }), cost{"Commit", twoPhases, "", 1, 0})
		equal(t, m.measure(func() { m.transfer(assent.IdempotencyKey(m.name)) }),
			cost{"Begin Commit", twoPhases, twoPhases, 1, 0})
		equal(t, m.measure(m.client.Close).calls, "ReportFinished ReportFinished") // The gids, and the close notice.
		m.holds("12345", "1235")
	})
}

func TestRoundTripsOfAnUnknownDriver(t *testing.T) {
	m := newMeter(t, wrapped, assent.Config{OnePhase: true})
	m.transfer()
	m.transfer()
	equal(t, m.measure(func() { m.transfer() }), cost{"Commit", "probe probe " + twoPhases, twoPhases, 1, 1})
}

func TestRoundTripsThroughAgents(t *testing.T) {
	m := newMeter(t, libPQ, assent.Config{})
	for i, calls := range []string{"Begin Open Open Commit", "Begin Open Open Commit", "Open Open Commit"} {
		equal(t, m.measure(func() {
			must(t, m.client.Run(ctx, func(tx *assent.Tx) error { return m.table.write(tx, fmt.Sprint(i)) }))
		}), cost{calls, "", "", 1, 2})
	}
	equal(t, m.measure(func() {
		must(t, m.client.Run(ctx, func(tx *assent.Tx) error {
			_, err := tx.ExecBatch(ctx, assent.Stmt(pg, m.insert("a")), assent.Stmt(pg, m.insert("b"), assent.Last{}),
				assent.Stmt(my, m.insert("a"), assent.Last{}))
			return err
		}, assent.Resources(pg, my)))
	}), cost{"Begin Open Open Commit", "", "", 1, 0})
	equal(t, m.measure(func() {
		_, err := m.client.Batch(ctx, []assent.Statement{assent.Stmt(pg, m.insert("c")), assent.Stmt(my, m.insert("c"))})
		must(t, err)
	}).calls, "Batch")
	m.holds("012abc", "012ac")
}

func TestResetSessionIsVerifiedAgain(t *testing.T) {
	forEachVotingDriver(t, assent.Config{}, func(t *testing.T, m *meter) {
		m.transfer()
		m.transfer()
		must(t, m.pg.outside("RESET ALL"))
		for _, votes := range []int{1, 1, 0} { // It loses its mark, and then gets a new one.
			equal(t, m.measure(func() { m.transfer() }).agentVotes, votes)
		}
		must(t, m.my.outside("SET @assent_mark = NULL"))
		equal(t, aborted(t, m.write([]database{m.pg, m.my})).Retryable, true)
		m.transfer()
		m.holds("123457", "123457")
	})
}

// reachOnePhase repeats until the session is verified and the leader allows one phase.
func (m *meter) reachOnePhase() {
	waitUntil(m.t, "a transaction commits in one phase", func() bool {
		return m.measure(func() { must(m.t, m.write([]database{m.pg})) }).calls == "Commit(WANTED)"
	})
	m.exec(pg, "DELETE FROM "+m.name)
	m.rows = 0
}

func TestRoundTripsOfOnePhase(t *testing.T) {
	forEachVotingDriver(t, assent.Config{OnePhase: true}, func(t *testing.T, m *meter) {
		m.reachOnePhase()
		equal(t, m.measure(func() { must(t, m.write([]database{m.pg})) }), cost{"Commit(WANTED)", onePhase, "", 0, 0})
		for name, use := range map[string]func(*assent.Tx) error{
			"header":  func(tx *assent.Tx) error { return errorOf(tx.Header()) },
			"lock":    func(tx *assent.Tx) error { return errorOf(tx.Lock(ctx, m.name, assent.LockOptions{})) },
			"mariadb": func(tx *assent.Tx) error { return m.my.exec(ctx, tx, m.insert("m")) },
		} {
			equal(t, m.measure(func() {
				must(t, m.client.Run(ctx, func(tx *assent.Tx) error {
					must(t, use(tx))
					return m.pg.exec(ctx, tx, m.insert(name[:1]))
				}, assent.Using(m.pg, m.my)))
			}).pg, twoPhases)
		}
		equal(t, m.measure(func() { must(t, m.write([]database{m.pg}, assent.OnePhase(false))) }).pg, twoPhases)
		m.holds("12hlm", "m")
	})
}

func errorOf[T any](_ T, err error) error { return err }

func TestOnePhaseFailures(t *testing.T) {
	forEachVotingDriver(t, assent.Config{OnePhase: true}, func(t *testing.T, m *meter) {
		alone, losing := []database{m.pg}, map[string]func() bool{"local-commit": firstTime(lose)}
		m.reachOnePhase()
		m.pgTap.hook(nil, losing)
		must(t, m.write(alone)) // The database proves the commit.
		m.holds("1", "")

		m.reachOnePhase()
		m.pgTap.hook(map[string]func() bool{"local-commit": firstTime(lose)}, nil)
		equal(t, aborted(t, m.write(alone)).Retryable, true)
		m.holds("", "")

		m.reachOnePhase()
		m.exec(pg, "CREATE TABLE "+m.name+"_late (n int UNIQUE INITIALLY DEFERRED)")
		equal(t, m.measure(func() {
			equal(t, aborted(t, m.client.Run(ctx, func(tx *assent.Tx) error {
				return m.pg.exec(ctx, tx, "INSERT INTO "+m.name+"_late VALUES (1), (1)")
			}, assent.Using(m.pg, m.my))).SQLState(), "23505")
		}).calls, "Commit(WANTED) Rollback")
	})
}

func TestOnePhaseWithoutAnAnswer(t *testing.T) {
	m := newMeter(t, libPQ, assent.Config{OnePhase: true, Timeouts: assent.Timeouts{Commit: 3 * time.Second}})
	m.reachOnePhase()
	m.calls.hook(nil, map[string]func() bool{"Commit(WANTED)": lose})
	aborted(t, m.write([]database{m.pg})) // It was granted, but the reply was lost.
	m.holds("", "")

	m.calls.hook(nil, nil)
	m.reachOnePhase()
	m.calls.hook(map[string]func() bool{"Commit(SENT)": lose}, nil)
	m.pgTap.hook(nil, map[string]func() bool{"local-commit": firstTime(lose)})
	status, err := m.client.Resolve(ctx, unknown(t, m.write([]database{m.pg})).GTRID)
	must(t, err)
	equal(t, status.Outcome, assent.Committed)
	m.holds("1", "")
}
