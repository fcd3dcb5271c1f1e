package main

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"os"
	"sync/atomic"
	"time"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assentsql"
	_ "github.com/go-sql-driver/mysql"
	_ "github.com/jackc/pgx/v5/stdlib"
)

const patience = time.Minute

type querier interface {
	QueryContext(context.Context, string, ...any) (*sql.Rows, error)
}

type connection struct {
	pool         *sql.DB
	conn         *sql.Conn // Nil if the client takes it from the pool.
	db           *assentsql.DB
	open, second *sql.DB // For scopes: the results of OpenDB for pool, and for another pool.
}

type driver struct {
	scopes    bool
	ctx       context.Context // Of the innermost scope, if any.
	cancel    atomic.Pointer[context.CancelFunc]
	client    *assent.Client
	own       map[string]connection
	tx        *assent.Tx // Of the running body.
	task      querier
	inner     map[*sql.DB]*sql.Tx // Has the scenario's savepoint.
	lock      *assent.Lock
	lastError error
}

func (d *driver) serve(c command) {
	run := d.run
	if d.scopes {
		run = d.runWithScopes
	}
	value, err := run(c)
	if err != nil {
		d.lastError = err
		sendError(err)
	} else {
		send(reply{"value": value})
	}
}

func (d *driver) run(c command) (any, error) {
	ctx, tx := d.ctx, d.tx
	switch c.Op {
	case "connect":
		return nil, d.connect(c)
	case "transaction":
		return nil, d.transaction(c)
	case "context":
		return d.header(tx)
	case "snapshot":
		return nil, d.client.Snapshot(ctx, c.Resources, d.privateBody)
	case "run_batch":
		return d.runBatch(c)
	case "on_commit":
		return nil, tx.OnCommit(func() {
			if err := os.WriteFile(c.Path, nil, 0o600); err != nil {
				panic(err)
			}
		})
	case "close":
		return d.close(time.Duration(c.WaitMs) * time.Millisecond), nil
	case "join":
		result, err := d.client.JoinResult(ctx, c.Context, d.body, append(d.options(c), assent.Fingerprint(c.Fingerprint))...)
		return string(result), err
	case "execute":
		result, err := tx.Exec(ctx, c.Resource, c.SQL, arguments(c)...)
		if err != nil {
			return nil, err
		}
		return result.RowsAffected, nil
	case "batch":
		return d.batch(c)
	case "result_sets":
		return d.resultSets(c)
	case "start":
		go tx.Exec(ctx, c.Resource, c.SQL)
		return nil, nil
	case "bad_parameter":
		return tx.Exec(ctx, c.Resource, "SELECT $1::text", struct{}{})
	case "query":
		return firstField(d.querier(c.Resource), c.SQL, c.Parameters...)
	case "nested":
		return nil, d.nested(c)
	case "spawn":
		d.task = d.querier(c.Resource)
		return nil, nil
	case "in_task":
		return firstField(d.task, c.SQL)
	case "lock":
		return d.takeLock(c)
	case "held":
		return d.lock.Held(), nil
	case "unlock":
		return nil, d.lock.Release()
	case "ask":
		return d.ask(c)
	case "outcome":
		status, err := d.client.Resolve(ctx, c.GTRID)
		return status.Outcome.String(), err
	}
	return nil, fmt.Errorf("unknown operation %q", c.Op)
}

func (d *driver) connect(c command) (err error) {
	if d.client != nil {
		d.client.Close()
	}
	for _, old := range d.own {
		if old.conn != nil {
			old.conn.Close()
		}
		if old.open != nil {
			old.open.Close()
			old.second.Close()
		}
		old.pool.Close()
	}
	config := assent.Config{Coordinators: c.Coordinators, ResourceAgentLists: c.Agents,
		Safeguards: d.scopes && (c.Safeguards == nil || *c.Safeguards),
		Timeouts: assent.Timeouts{Attempt: patience, Begin: patience, Commit: patience, Rollback: patience,
			Work: time.Duration(c.WorkMs) * time.Millisecond, Promote: patience}}
	if c.PromoteMs != 0 {
		config.Timeouts.Promote = time.Duration(c.PromoteMs) * time.Millisecond
	}
	poolSize := 1
	if d.scopes && !c.Pool {
		c.Pool, poolSize = true, 4
	}
	if lend := c.Lend; lend != nil {
		c.Pool, poolSize, config.Timeouts.Hold = true, lend.Size, time.Duration(lend.HoldMs)*time.Millisecond
		if config.HeldSessionsMax = lend.HeldMax; lend.HeldMax == 0 {
			config.HeldSessionsMax = -1
		}
	}
	if c.TLS != nil {
		if config.TLS, err = assent.LoadTLS(c.TLS["ca_file"], c.TLS["cert_file"], c.TLS["key_file"]); err != nil {
			return err
		}
	}
	if d.client, err = assent.NewClient(config); err != nil {
		return err
	}
	postgresql, my := os.Getenv("ASSENT_GO_POSTGRESQL"), c.MariaDB
	if d.scopes {
		postgresql = "pgx"
	} else if postgresql == "" {
		postgresql = "postgres"
	}
	d.own = map[string]connection{}
	for resource, source := range map[string][2]string{
		"bank_pg": {postgresql, c.PostgreSQL + "?sslmode=disable"},
		"bank_my": {"mysql", fmt.Sprintf("%s@tcp(%s:%d)/%s", my.User, my.Host, my.Port, my.Database)},
	} {
		pool, err := sql.Open(source[0], source[1])
		if err != nil {
			return err
		}
		if c.Pool {
			pool.SetMaxOpenConns(poolSize)
			pool.SetMaxIdleConns(poolSize)
			if d.scopes {
				second, err := sql.Open(source[0], source[1])
				if err != nil {
					return err
				}
				d.own[resource] = connection{pool: pool, open: assentsql.OpenDB(resource, pool), second: assentsql.OpenDB(resource, second)}
			} else {
				d.own[resource] = connection{pool: pool, db: assentsql.New(resource, pool)}
			}
			continue
		}
		conn, err := pool.Conn(d.ctx)
		if err != nil {
			return err
		}
		d.own[resource] = connection{pool: pool, conn: conn, db: assentsql.NewConn(resource, conn)}
	}
	return nil
}

// close reports whether Close has returned in time. A second call waits for the first.
func (d *driver) close(wait time.Duration) bool {
	client, closed := d.client, make(chan struct{})
	go func() {
		defer close(closed)
		client.Close()
	}()
	select {
	case <-closed:
		return true
	case <-time.After(wait):
		return false
	}
}

func (d *driver) options(c command) []assent.Option {
	options := []assent.Option{assent.Label(c.Label)}
	local := c.LocalFirst && c.Key == "" && !c.Serializable
	for _, resource := range c.Own {
		// Using counts a single connection as used. Without it, the first statement enlists the connection.
		if own := d.own[resource]; !d.scopes && (!local || own.conn == nil) {
			options = append(options, assent.Using(own.db))
		}
	}
	if c.Key != "" {
		options = append(options, assent.IdempotencyKey(c.Key))
	}
	if c.Serializable {
		options = append(options, assent.Serializable())
	}
	if c.TimeoutMs != 0 {
		options = append(options, assent.Timeout(time.Duration(c.TimeoutMs)*time.Millisecond))
	}
	if c.TraceParent != "" {
		options = append(options, assent.TraceParent(c.TraceParent))
	}
	switch c.Protocol {
	case "3pc":
		options = append(options, assent.ThreePhase())
	case "parallel":
		//lint:ignore SA1019 The option must stay accepted.
		options = append(options, assent.ParallelCommit())
	}
	return options
}

func (d *driver) transaction(c command) error {
	ctx, cancel := context.WithCancel(d.ctx)
	defer cancel()
	d.cancel.Store(&cancel)
	var retryFor time.Duration
	if c.Retry {
		retryFor = patience
	}
	body := func(tx *assent.Tx) error {
		if c.OnePhase || c.LocalFirst {
			return d.privateBody(tx)
		}
		_, err := d.body(tx)
		return err
	}
	options := append(d.options(c), assent.RetryFor(retryFor))
	var err error
	if d.scopes {
		err = d.scope(ctx, body, options...)
	} else {
		err = d.client.Run(ctx, body, append(options, assent.OnePhase(c.OnePhase), assent.LocalFirst(c.LocalFirst))...)
	}
	if errors.Is(err, assent.ErrAlreadyCommitted) {
		return nil
	}
	return err
}

func (d *driver) body(tx *assent.Tx) ([]byte, error) {
	header, err := d.header(tx)
	if err != nil {
		return nil, err
	}
	return d.serveBody(tx, reply{"gtrid": tx.GTRID(), "context": header})
}

// privateBody does not read the header, which would force two phases or a promotion.
func (d *driver) privateBody(tx *assent.Tx) error {
	_, err := d.serveBody(tx, reply{"gtrid": "", "context": ""})
	return err
}

func (d *driver) serveBody(tx *assent.Tx, started reply) ([]byte, error) {
	outer := d.tx
	d.tx = tx
	defer func() { d.tx = outer }()
	send(started)
	for {
		switch c := receive(); c.Op {
		case "return":
			return []byte(c.Value), nil
		case "throw":
			return nil, errors.New("the body failed")
		case "rethrow":
			return nil, d.lastError
		default:
			d.serve(c)
		}
	}
}

func (d *driver) querier(resource string) querier {
	c := d.own[resource]
	switch {
	case d.tx != nil:
		return c.db.In(d.tx)
	case c.conn != nil:
		return c.conn
	}
	return c.pool
}

func (d *driver) nested(c command) error {
	handle, undo := d.own[c.Resource].db.In(d.tx), errors.New("undo")
	err := handle.Savepoint(d.ctx, func() error {
		if _, err := handle.ExecContext(d.ctx, c.SQL); err != nil || c.Commit {
			return err
		}
		return undo
	})
	if err == undo {
		return nil
	}
	return err
}

func (d *driver) takeLock(c command) (token uint64, err error) {
	options := assent.LockOptions{Wait: time.Duration(c.WaitMs) * time.Millisecond, Shared: c.Shared}
	if d.tx != nil {
		return d.tx.Lock(d.ctx, c.Name, options)
	}
	lock, err := d.client.Lock(d.ctx, c.Name, options)
	if err != nil {
		return 0, err
	}
	d.lock = lock
	return lock.Token(), nil
}
