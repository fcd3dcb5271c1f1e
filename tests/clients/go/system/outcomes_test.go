package system

import (
	"bufio"
	"context"
	"database/sql/driver"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"testing"
	"time"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assentsql"
	"google.golang.org/grpc"
)

// deadAddress is a port of this process that closes every connection.
func deadAddress(t *testing.T) string {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	must(t, err)
	t.Cleanup(func() { listener.Close() })
	go func() {
		for conn, err := listener.Accept(); err == nil; conn, err = listener.Accept() {
			conn.Close()
		}
	}()
	return listener.Addr().String()
}

func TestCancellationInterruptsAStatement(t *testing.T) {
	forEachDriver(t, func(t *testing.T, f fixture) {
		release := f.block(f.db.resource, f.insert("b"))
		cancellable, cancel := context.WithCancel(ctx)
		ended := make(chan error)
		go func() {
			ended <- f.client.Run(cancellable, func(tx *assent.Tx) error {
				f.db.exec(ctx, tx, f.insert("a"))
				f.db.exec(ctx, tx, f.insert("b")) // With another context.
				return nil
			}, assent.Using(f.db))
		}()
		f.waitForBlocked(f.db.resource)
		cancel()
		is(t, <-ended, assent.ErrAborted, context.Canceled)
		release()
		f.keeps("")
	})
}

func TestCancellationBeforeTheCommit(t *testing.T) {
	k, client := newTable(t), newClient(t, assent.Config{})
	cancellable, cancel := context.WithCancel(ctx)
	defer cancel()
	calls := 0
	for range 2 {
		is(t, client.Run(cancellable, func(tx *assent.Tx) error {
			defer cancel()
			calls++
			return k.write(tx, "a")
		}), assent.ErrAborted, context.Canceled)
	}
	equal(t, calls, 1)
	k.holds("", "")
}

func TestCancellationDuringTheCommit(t *testing.T) {
	m := newMeter(t, libPQ, assent.Config{})
	cancellable, cancel := context.WithCancel(ctx)
	returned, committed := make(chan struct{}), false
	m.calls.hook(map[string]func() bool{"Commit": func() bool {
		cancel()
		<-returned
		return true
	}}, nil)
	err := m.client.Run(cancellable, func(tx *assent.Tx) error {
		must(t, tx.OnCommit(func() { committed = true }))
		must(t, m.pg.exec(ctx, tx, m.insert("a")))
		return m.my.exec(ctx, tx, m.insert("a"))
	}, assent.Using(m.pg, m.my))
	close(returned)
	unknown(t, err)
	is(t, err, context.Canceled)
	m.client.Close()
	equal(t, committed, true)
	equal(t, len(m.column(my, "SELECT id FROM "+m.name)), 1) // Without a wait for the agent.
	m.holds("a", "a")
}

func TestLostReplyToCommit(t *testing.T) {
	t.Parallel() // The agents wait for finish_grace.
	k, pgDB, myDB := newTable(t), libPQ.open(t, addresses[pg]), mariaDB.open(t, addresses[my])
	client, calls := tappedClient(t, assent.Config{Timeouts: assent.Timeouts{Commit: 3 * time.Second}})
	calls.hook(nil, map[string]func() bool{"Commit": lose})
	attempts := 0
	err := client.Run(ctx, func(tx *assent.Tx) error {
		attempts++
		must(t, pgDB.exec(ctx, tx, k.insert("a")))
		return myDB.exec(ctx, tx, k.insert("a"))
	}, assent.Using(pgDB, myDB))
	status, err := newClient(t, assent.Config{}).Resolve(ctx, unknown(t, err).GTRID)
	must(t, err)
	equal(t, fmt.Sprint(status.Outcome, attempts), "COMMITTED 1")
	must(t, myDB.outside(k.insert("b"))) // The prepared session is not in the pool.
	k.holds("a", "ab")
}

func TestLostRepliesOfAgentsAreRetriedOnce(t *testing.T) {
	k := newTable(t)
	client, calls := tappedClient(t, assent.Config{})
	calls.hook(nil, map[string]func() bool{"Open": firstTime(lose), "Execute": firstTime(lose), "Commit": firstTime(lose)})
	must(t, client.Run(ctx, func(tx *assent.Tx) error {
		must(t, k.write(tx, "a"))
		return k.write(tx, "b")
	}, once))
	equal(t, calls.take(), "Begin Open Open Open Execute Execute Execute Commit Commit")
	k.holds("ab", "ab")
}

func TestLostReplyToBatch(t *testing.T) {
	k := newTable(t)
	client, calls := tappedClient(t, assent.Config{})
	batch := func(row string, options ...assent.Option) error {
		calls.hook(nil, map[string]func() bool{"Batch": firstTime(lose)})
		return errorOf(client.Batch(ctx, []assent.Statement{assent.Stmt(pg, k.insert(row)), assent.Stmt(my, k.insert(row))}, options...))
	}
	unknown(t, batch("a"))
	equal(t, calls.take(), "Batch")
	is(t, batch("b", assent.IdempotencyKey(k.name)), assent.ErrAlreadyCommitted)
	k.holds("ab", "ab")
}

func TestLostReplyToFinishJoin(t *testing.T) {
	k, caller := newTable(t), newClient(t, assent.Config{})
	service, calls := tappedClient(t, assent.Config{Timeouts: assent.Timeouts{Commit: 2 * time.Second, Rollback: 2 * time.Second}})
	call := func(row string, lostRequests map[string]func() bool) (joined, committed error) {
		calls.hook(lostRequests, map[string]func() bool{"FinishJoin": lose})
		committed = caller.Run(ctx, func(tx *assent.Tx) error {
			header, err := tx.Header()
			joined = service.Join(ctx, header, func(tx *assent.Tx) error { return k.write(tx, row) })
			return err
		}, once)
		return joined, committed
	}
	joined, committed := call("a", nil)
	aborted(t, joined)
	aborted(t, committed)
	joined, committed = call("b", map[string]func() bool{"Rollback": lose})
	unknown(t, joined)
	must(t, committed)
	k.holds("b", "b")
}

func TestOutcomesOfOtherTransactionsAreNotConfused(t *testing.T) {
	k, client := newTable(t), newClient(t, assent.Config{})
	inner := func() error {
		return client.Run(ctx, func(tx *assent.Tx) error { return k.write(tx, "a") }, assent.IdempotencyKey(k.name))
	}
	must(t, inner())
	is(t, inner(), assent.ErrAlreadyCommitted)
	err := client.Run(ctx, func(*assent.Tx) error { return inner() })
	aborted(t, err)
	equal(t, errors.Is(err, assent.ErrAlreadyCommitted), false)
	unknown(t, client.Run(ctx, func(*assent.Tx) error { return &assent.OutcomeUnknownError{GTRID: "other"} }))
}

func TestDeadline(t *testing.T) {
	abort := aborted(t, newClient(t, assent.Config{}).Run(ctx, func(tx *assent.Tx) error {
		<-tx.Context().Done()
		return nil
	}, assent.Timeout(time.Millisecond), once))
	equal(t, abort.Cause, assent.CauseDeadlinePassed)
	says(t, abort, "raise Timeout")
}

func TestDeadlineInterruptsAStatement(t *testing.T) {
	t.Parallel() // The deadline has to pass.
	k, pgDB, myDB := newTable(t), libPQ.open(t, addresses[pg]), mariaDB.open(t, addresses[my])
	release := k.block(pg, k.insert("a"))
	abort := aborted(t, newClient(t, assent.Config{}).Run(ctx, func(tx *assent.Tx) error {
		myDB.exec(ctx, tx, k.insert("a"))
		return pgDB.exec(ctx, tx, k.insert("a")) // Its context never ends.
	}, assent.Using(pgDB, myDB), assent.Timeout(5*time.Second), once))
	equal(t, abort.Cause, assent.CauseDeadlinePassed)
	release()
	must(t, myDB.outside(k.insert("a")))
	k.holds("", "a")
}

func TestAbortWrapsTheErrorOfTheFunction(t *testing.T) {
	err := newClient(t, assent.Config{}).Run(ctx, func(tx *assent.Tx) error {
		return fmt.Errorf("debit: %w", errorOf(tx.Exec(ctx, my, "SELECT nonsense")))
	})
	abort := aborted(t, err)
	says(t, err, "assent: transaction "+abort.GTRID+" is aborted: debit: bank_my: ")
	equal(t, abort.Resource+" "+abort.SQLState(), "bank_my 42S22")
}

func TestRunInsideAnotherTransaction(t *testing.T) {
	k, client := newTable(t), newClient(t, assent.Config{})
	write := func(tx *assent.Tx) error { return k.write(tx, "a") }
	aborted(t, client.Run(ctx, func(tx *assent.Tx) error {
		is(t, client.Run(tx.Context(), write), assent.ErrInvalid)
		is(t, errorOf(client.Batch(tx.Context(), []assent.Statement{assent.Stmt(pg, k.insert("b"))})), assent.ErrInvalid)
		must(t, client.Run(tx.Context(), write, assent.Independent()))
		return errBody
	}))
	k.holds("a", "a")
}

// valuer runs the test's code inside a driver's call.
type valuer func()

func (v valuer) Value() (driver.Value, error) {
	v()
	return "b", nil
}

func TestCallThatIgnoresItsCancellation(t *testing.T) {
	k, db, other := newTable(t), mariaDB.open(t, addresses[my]), libPQ.open(t, addresses[pg])
	entered, proceed := make(chan struct{}), make(chan struct{})
	client := newClient(t, assent.Config{Timeouts: assent.Timeouts{Rollback: time.Second}})
	aborted(t, client.Run(ctx, func(tx *assent.Tx) error {
		must(t, db.exec(ctx, tx, k.insert("a")))
		must(t, other.exec(ctx, tx, k.insert("a")))
		go db.exec(ctx, tx, "INSERT INTO "+k.name+" VALUES (?)", valuer(func() {
			close(entered)
			<-proceed
		}))
		<-entered
		return nil
	}))
	must(t, other.outside(k.insert("a"))) // Its connection and locks do not wait for the call.
	close(proceed)
	must(t, db.outside(k.insert("c")))
	k.holds("a", "c")
}

func TestRecoveredPanicOfADriverPreventsTheCommit(t *testing.T) {
	k, db := newTable(t), mariaDB.open(t, addresses[my])
	says(t, newClient(t, assent.Config{}).Run(ctx, func(tx *assent.Tx) error {
		must(t, db.exec(ctx, tx, k.insert("a")))
		defer func() { recover() }()
		return db.exec(ctx, tx, "INSERT INTO "+k.name+" VALUES (?)", valuer(func() { panic("boom") }))
	}), "panicked")
	must(t, db.outside(k.insert("c")))
	k.holds("", "c")
}

func TestRecoveredPanicOfAnArgumentForAnAgent(t *testing.T) {
	k, db, boom := newTable(t), mariaDB.open(t, addresses[my]), valuer(func() { panic("boom") })
	for _, call := range []func(*assent.Tx) error{
		func(tx *assent.Tx) error { return errorOf(tx.Exec(ctx, pg, "SELECT $1", boom)) },
		func(tx *assent.Tx) error { return errorOf(tx.Query(ctx, pg, "SELECT $1", boom)) },
	} {
		says(t, newClient(t, assent.Config{}).Run(ctx, func(tx *assent.Tx) error {
			must(t, db.exec(ctx, tx, k.insert("a")))
			defer func() { recover() }()
			return call(tx)
		}), "panicked")
	}
	must(t, db.outside(k.insert("c")))
	k.holds("", "c")
}

func TestPanicInAQueryFreesTheLocks(t *testing.T) {
	t.Parallel() // The connection is closed after a timeout.
	k, db := newTable(t), assentsql.New(my, openSQL(t, "mysql", addresses[my]))
	defer k.holds("", "")
	defer func() { equal(t, fmt.Sprint(recover()), "boom") }()
	newClient(t, assent.Config{}).Run(ctx, func(tx *assent.Tx) error {
		must(t, errorOf(db.In(tx).ExecContext(ctx, k.insert("a"))))
		return errorOf(db.In(tx).QueryContext(ctx, "SELECT ?", valuer(func() { panic("boom") })))
	})
}

func TestKeyIsLoggedWithoutAStatement(t *testing.T) {
	k, client, db := newTable(t), newClient(t, assent.Config{}), libPQ.open(t, addresses[pg])
	options := []assent.Option{assent.IdempotencyKey(k.name), assent.Using(db), once}
	must(t, client.Run(ctx, func(tx *assent.Tx) error {
		var inUse *assent.Error
		err := client.Run(ctx, nil, assent.IdempotencyKey(k.name), once)
		equal(t, errors.As(err, &inUse) && inUse.Kind == assent.ErrKeyInUse && inUse.GTRID == tx.GTRID(), true)
		status, err := client.Status(ctx, tx.GTRID())
		equal(t, status.Outcome, assent.Unknown)
		return err
	}, options...))
	is(t, client.Run(ctx, nil, options...), assent.ErrAlreadyCommitted)
}

func TestOnCommit(t *testing.T) {
	k, client := newTable(t), newClient(t, assent.Config{})
	ran := make(chan string, 4)
	for _, returned := range []error{errBody, nil} {
		client.Run(ctx, func(tx *assent.Tx) error {
			header, _ := tx.Header()
			must(t, tx.OnCommit(func() { ran <- fmt.Sprint(returned) }))
			must(t, client.Join(ctx, header, func(tx *assent.Tx) error {
				must(t, tx.OnCommit(func() { ran <- fmt.Sprint(returned) }))
				return k.write(tx, "a")
			}))
			return returned
		})
	}
	equal(t, <-ran+<-ran, "<nil><nil>")
}

func TestServersThatAreDown(t *testing.T) {
	k, dead := newTable(t), []string{deadAddress(t)}
	write := func(config assent.Config) error {
		return newClient(t, config).Run(ctx, func(tx *assent.Tx) error { return k.write(tx, "a") }, once)
	}
	quickly := assent.Timeouts{Begin: time.Millisecond, Attempt: time.Millisecond}
	err := write(assent.Config{Coordinators: dead, Timeouts: quickly})
	is(t, err, assent.ErrAborted, assent.ErrUnavailable)
	says(t, err, dead[0])
	quickly.Commit = time.Millisecond
	unknown(t, errorOf(newClient(t, assent.Config{Coordinators: dead, Timeouts: quickly}).Resolve(ctx, "a.b.0000.c.d")))
	// No request was sent, so the outcome of a batch is certain.
	aborted(t, errorOf(newClient(t, assent.Config{Coordinators: dead, Timeouts: quickly}).Batch(ctx,
		[]assent.Statement{assent.Stmt(pg, k.insert("a"))}, once)))
	abort := aborted(t, write(assent.Config{Agents: dead, Timeouts: assent.Timeouts{Work: time.Millisecond}}))
	equal(t, fmt.Sprint(abort.Cause, " ", abort.Retryable), "AGENT_UNREACHABLE true")
	k.holds("", "")
	must(t, write(assent.Config{Coordinators: append(dead, os.Getenv("ASSENT_COORDINATORS")),
		Agents: append(dead, os.Getenv("ASSENT_AGENTS"))}))
	k.holds("a", "a")
}

// acceptedStream signals its first reply.
type acceptedStream struct {
	grpc.ClientStream
	accepted chan<- struct{}
}

func (s acceptedStream) RecvMsg(reply any) error {
	err := s.ClientStream.RecvMsg(reply)
	if err == nil {
		s.accepted <- struct{}{}
	}
	return err
}

// runUntilKilled prints a gtrid when the coordinator has accepted the liveness stream.
func runUntilKilled(t *testing.T) {
	accepted := make(chan struct{}, 1)
	client := newClient(t, assent.Config{DialOptions: []grpc.DialOption{grpc.WithStreamInterceptor(func(ctx context.Context,
		description *grpc.StreamDesc, conn *grpc.ClientConn, method string, open grpc.Streamer, options ...grpc.CallOption,
	) (grpc.ClientStream, error) {
		stream, err := open(ctx, description, conn, method, options...)
		return acceptedStream{stream, accepted}, err
	})}})
	t.Fatal(client.Run(ctx, func(tx *assent.Tx) error {
		<-accepted
		fmt.Println(tx.GTRID())
		return errorOf(fmt.Scanln())
	}, assent.Timeout(time.Hour)))
}

// The test runs itself as the client that dies.
func TestDeadClientIsNoticed(t *testing.T) {
	if os.Getenv("GO_TEST_CHILD") != "" {
		runUntilKilled(t)
	}
	t.Parallel() // The coordinator waits for client_grace.
	child := exec.Command(os.Args[0], "-test.run", "^"+t.Name()+"$", "-test.timeout", hang.String())
	child.Env = append(os.Environ(), "GO_TEST_CHILD=1")
	input, err := child.StdinPipe()
	must(t, err)
	defer input.Close()
	output, err := child.StdoutPipe()
	must(t, err)
	must(t, child.Start())
	lines := bufio.NewScanner(output)
	equal(t, lines.Scan(), true)
	must(t, child.Process.Kill())
	child.Wait()
	status, err := newClient(t, assent.Config{}).Resolve(ctx, lines.Text())
	must(t, err)
	equal(t, status.Abort.Cause, assent.CauseClientGone)
}
