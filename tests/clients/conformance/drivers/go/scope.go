package main

import (
	"context"
	"database/sql"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assenthttp"
)

// inContext runs all statements with one context.
type inContext struct {
	ctx context.Context
	db  *sql.DB
}

func (q inContext) QueryContext(_ context.Context, query string, args ...any) (*sql.Rows, error) {
	return q.db.QueryContext(q.ctx, query, args...)
}

// runWithScopes serves the commands that differ in a scope.
func (d *driver) runWithScopes(c command) (any, error) {
	db := d.own[c.Resource].open
	switch c.Op {
	case "join":
		result, err := d.client.JoinResult(d.ctx, c.Context, d.joinedScope, append(d.options(c), assent.Fingerprint(c.Fingerprint))...)
		return string(result), err
	case "query":
		return d.queryInScope(db, c)
	case "bypass":
		return firstField(db, c.SQL)
	case "outside":
		return firstField(inContext{assent.WithoutTransaction(d.ctx), db}, c.SQL)
	case "second_pool":
		return firstField(inContext{d.ctx, d.own[c.Resource].second}, c.SQL)
	case "spawn":
		d.task = inContext{d.ctx, db}
		return nil, nil
	case "nested":
		tx, err := db.BeginTx(d.ctx, nil)
		if err != nil {
			return nil, err
		}
		if _, err := tx.Exec(c.SQL); err != nil || !c.Commit {
			return nil, errors.Join(err, tx.Rollback())
		}
		return nil, tx.Commit()
	case "local":
		tx, err := db.BeginTx(d.ctx, nil)
		if err != nil {
			return nil, err
		}
		defer tx.Rollback()
		return nil, d.privateBody(nil)
	}
	return d.run(c)
}

// queryInScope runs the statements from a savepoint to its rollback in a sql.Tx, as safeguards require.
func (d *driver) queryInScope(db *sql.DB, c command) (value any, err error) {
	if strings.HasPrefix(c.SQL, "SAVEPOINT ") {
		d.inner = map[*sql.DB]*sql.Tx{}
		if d.inner[db], err = db.BeginTx(d.ctx, nil); err != nil {
			return nil, err
		}
	}
	tx := d.inner[db]
	if tx == nil {
		return firstField(inContext{d.ctx, db}, c.SQL, c.Parameters...)
	}
	if value, err = firstField(tx, c.SQL, c.Parameters...); strings.HasPrefix(c.SQL, "ROLLBACK TO ") {
		delete(d.inner, db)
		err = errors.Join(err, tx.Commit())
	}
	return value, err
}

// header obtains the header of a scope as an application does, by a request through the transport.
func (d *driver) header(tx *assent.Tx) (string, error) {
	if !d.scopes {
		return tx.Header()
	}
	response, err := (&assenthttp.Transport{Base: echo{}}).RoundTrip(new(http.Request).WithContext(tx.Context()))
	if err != nil {
		return "", err
	}
	return response.Header.Get(assent.HeaderName), nil
}

// echo responds with the headers of the request, and sends nothing.
type echo struct{}

func (echo) RoundTrip(request *http.Request) (*http.Response, error) {
	return &http.Response{Header: request.Header}, nil
}

// scope returns the panic of a hook as an error, as net/http would recover from it.
func (d *driver) scope(ctx context.Context, body func(*assent.Tx) error, options ...assent.Option) (err error) {
	outer := d.ctx
	defer func() {
		d.ctx = outer
		if reason := recover(); reason != nil {
			err = fmt.Errorf("panic: %v", reason)
		}
	}()
	return d.client.Scope(ctx, func(ctx context.Context) error {
		d.ctx = ctx
		return body(assent.FromContext(ctx))
	}, options...)
}

// joinedScope is a handler that also serves requests without a transaction.
func (d *driver) joinedScope(joined *assent.Tx) (result []byte, err error) {
	err = d.scope(joined.Context(), func(tx *assent.Tx) (err error) {
		result, err = d.body(tx)
		return err
	})
	return result, err
}
