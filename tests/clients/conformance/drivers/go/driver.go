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
	_ "github.com/lib/pq"
)

const patience = time.Minute

type querier interface {
	QueryContext(context.Context, string, ...any) (*sql.Rows, error)
}

type connection struct {
	pool *sql.DB
	conn *sql.Conn
	db   *assentsql.DB
}

type driver struct {
	ctx       context.Context
	cancel    atomic.Pointer[context.CancelFunc]
	client    *assent.Client
	own       map[string]connection
	tx        *assent.Tx // Of the running body.
	task      querier
	lock      *assent.Lock
	lastError error
}

func (d *driver) serve(c command) {
	value, err := d.run(c)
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
	case "join":
		result, err := d.client.JoinResult(ctx, c.Context, d.body, append(d.options(c), assent.Fingerprint(c.Fingerprint))...)
		return string(result), err
	case "execute":
		result, err := tx.Exec(ctx, c.Resource, c.SQL, expectation(c)...)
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
		return firstField(d.querier(c.Resource), c.SQL)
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
		old.conn.Close()
		old.pool.Close()
	}
	if d.client, err = assent.NewClient(assent.Config{Coordinators: c.Coordinators, ResourceAgentLists: c.Agents,
		Timeouts: assent.Timeouts{Attempt: patience, Begin: patience, Commit: patience, Rollback: patience,
			Work: time.Duration(c.WorkMs) * time.Millisecond}}); err != nil {
		return err
	}
	postgresql, my := os.Getenv("ASSENT_GO_POSTGRESQL"), c.MariaDB
	if postgresql == "" {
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
		conn, err := pool.Conn(d.ctx)
		if err != nil {
			return err
		}
		d.own[resource] = connection{pool, conn, assentsql.NewConn(resource, conn)}
	}
	return nil
}

func (d *driver) options(c command) []assent.Option {
	options := []assent.Option{assent.Label(c.Label)}
	for _, resource := range c.Own {
		options = append(options, assent.Using(d.own[resource].db))
	}
	if c.Key != "" {
		options = append(options, assent.IdempotencyKey(c.Key))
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
	err := d.client.Run(ctx, func(tx *assent.Tx) error {
		_, err := d.body(tx)
		return err
	}, append(d.options(c), assent.RetryFor(retryFor))...)
	if errors.Is(err, assent.ErrAlreadyCommitted) {
		return nil
	}
	return err
}

func (d *driver) body(tx *assent.Tx) ([]byte, error) {
	header, err := tx.Header()
	if err != nil {
		return nil, err
	}
	d.tx = tx
	defer func() { d.tx = nil }()
	send(reply{"gtrid": tx.GTRID(), "context": header})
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
	if d.tx == nil {
		return d.own[resource].conn
	}
	return d.own[resource].db.In(d.tx)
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
