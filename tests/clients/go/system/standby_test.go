package system

import (
	"os"
	"os/exec"
	"syscall"
	"testing"

	"assent.example/assent.git/clients/go/internal/drivers"
)

// startStandby makes PostgreSQL's commits wait for the returned process, until the test ends.
func startStandby(t *testing.T) *os.Process {
	m := newVoteMeter(t, libPQ)
	receiver := exec.Command(m.column(pg, "SELECT setting FROM pg_config WHERE name = 'BINDIR'")[0]+"/pg_receivewal",
		"--synchronous", "--directory", t.TempDir(), "--dbname", postgresqlURL(addresses[pg]))
	receiver.Stderr, receiver.SysProcAttr = os.Stderr, &syscall.SysProcAttr{Pdeathsig: syscall.SIGKILL}
	must(t, receiver.Start())
	t.Cleanup(func() {
		receiver.Process.Kill()
		receiver.Wait()
	})
	configure := func(change string, positions bool) {
		m.exec(pg, "ALTER SYSTEM "+change)
		m.exec(pg, "SELECT pg_reload_conf()")
		waitUntil(t, "the leader knows of the change", func() bool {
			agentVotes := m.measure(func() { m.transferWith(pg, nil) }).agentVotes
			return agentVotes == 0 && (m.ticket(pg).GetPosition() != "") == positions
		})
	}
	t.Cleanup(func() { configure("RESET synchronous_standby_names", false) })
	configure("SET synchronous_standby_names = 'pg_receivewal'", true)
	return receiver.Process
}

func TestSynchronousStandby(t *testing.T) {
	standby := startStandby(t)
	forEachVoteMeter(t, func(t *testing.T, m *voteMeter) {
		transfer, steady := func() { m.transfer() }, cost{"Commit", twoPhases, twoPhases, 1, 0}
		equal(t, m.measure(transfer).agentVotes, 2)
		equal(t, m.measure(transfer).agentVotes, 0)
		equal(t, m.measure(transfer), steady)
		equal(t, m.measure(func() { m.transferWithCancelledWait(standby) }).agentVotes, 1)
		equal(t, m.ticket(pg), nil)
		equal(t, m.measure(transfer), steady)
		m.holds("12345", "12345")
	})
	t.Run("joins", func(t *testing.T) { forEachVotingOrder(t, checkRoundTripsOfAJoin) })
	t.Run("pq without WatchPQNotices", func(t *testing.T) {
		defer drivers.PQNotices.Store(drivers.PQNotices.Swap(nil))
		m := newVoteMeter(t, libPQ)
		m.transfer()
		equal(t, m.held[pg].Positions, false)
		equal(t, m.measure(func() { m.transfer() }).agentVotes, 1)
		m.holds("12", "12")
	})
}

// transferWithCancelledWait stops the standby from before PREPARE until the client calls Commit.
func (m *voteMeter) transferWithCancelledWait(standby *os.Process) {
	resume := func() bool { return standby.Signal(syscall.SIGCONT) == nil }
	defer resume()
	m.calls.hook(map[string]func() bool{"Commit": resume}, nil)
	defer m.calls.hook(nil, nil)
	must(m.t, standby.Signal(syscall.SIGSTOP))
	waiting := "FROM pg_stat_activity WHERE wait_event = 'SyncRep' AND pid = " + m.held[pg].ConnectionId
	done := make(chan error, 1)
	go func() { done <- m.write([]database{m.pg, m.my}) }()
	waitUntil(m.t, "PREPARE waits for the standby", func() bool {
		return len(m.column(pg, "SELECT pg_cancel_backend(pid) "+waiting)) > 0
	})
	must(m.t, <-done)
}
