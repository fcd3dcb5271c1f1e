package assentsql

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"errors"

	"assent.example/assent.git/clients/go/internal/branch/outside"
	"assent.example/assent.git/clients/go/internal/branch/own"
	"assent.example/assent.git/clients/go/internal/branch/sqltext"
	"assent.example/assent.git/clients/go/internal/drivers"
	"assent.example/assent.git/clients/go/internal/values"
)

// conn is a connection of OpenDB. It has no session while it is idle. Its first call binds it either to the
// transaction of that call's context or to a connection of the pool, until database/sql puts it back.
type conn struct {
	*connector
	dialects []sqltext.Dialect // The dialects that the server may use.

	session  session   // Nil while it is not bound.
	host     own.Host  // The transaction of session, if any.
	pinned   *sql.Conn // The pool's connection, if any.
	plainTx  *sql.Tx   // A transaction on pinned.
	endPlain func()    // Reports the end of plainTx.
	member   *own.Tx   // A sql.Tx in host.
	inMember *Handle   // For the statements of member.
	prepared map[*connStmt]preparedIn
}

// session is a *Handle or a plainSession.
type session interface {
	execText(ctx context.Context, query string, args []any) (sql.Result, error)
	queryText(ctx context.Context, query string, args []any) (driver.Rows, error)
	prepare(ctx context.Context, query string) (sessionStmt, error)
}

// use calls f with the session for ctx.
func (c *conn) use(ctx context.Context, f func(session) error) error {
	switch host := own.HostOf(ctx); {
	case c.member != nil: // A sql.Tx stays in its transaction, whatever the context of a statement.
		return f(c.inMember)
	case host == nil && c.plainTx != nil:
		return f(plainSession{c.plainTx})
	case host == nil && c.session == nil:
		return c.pin(ctx, f)
	case host != nil && host != c.host:
		if err := c.bind(host); err != nil {
			host.Fail(err)
			return err
		}
	}
	return f(c.session)
}

// bypasses reports whether a call would run on the pool, and not in a plain transaction that was admitted as a whole.
func (c *conn) bypasses(ctx context.Context) bool {
	return c.host == nil && c.plainTx == nil && own.HostOf(ctx) == nil
}

// admit precedes the execution of a statement.
func (c *conn) admit(ctx context.Context, query string) error {
	if c.bypasses(ctx) {
		return outside.Admit(ctx, c.source.Resource, c.dialects, query)
	}
	return nil
}

// pin takes a connection of the pool. After driver.ErrBadConn it tries the other idle ones, because the retries
// of database/sql can't make the pool open a new one.
func (c *conn) pin(ctx context.Context, f func(session) error) (err error) {
	for range drivers.StaleConnectionsMax {
		if c.pinned, err = c.pool.Conn(ctx); err != nil {
			break
		}
		c.session = plainSession{c.pinned}
		if err = f(c.session); !errors.Is(err, driver.ErrBadConn) {
			break
		}
		if c.unbind(); c.pool.Stats().Idle == 0 {
			break
		}
	}
	return err
}

func (c *conn) bind(host own.Host) error {
	source := c.source
	if pinned := c.pinned; c.plainTx != nil && host.TestMode() {
		source = own.Source{Resource: source.Resource, Origin: c.plainTx, InTestTransaction: true,
			Acquire: func(context.Context) (drivers.Conn, error) { return drivers.NewSQL(pinned, false) }}
	} else if pinned != nil {
		return values.Invalid("%s: this sql.Tx or sql.Conn was first used outside the Assent transaction, so its work "+
			"would commit independently: begin it with the transaction's context", source.Resource)
	}
	c.host, c.session = host, &Handle{own.NewTolerantHandle(host, source)}
	return c.checkUnlimited()
}

func (c *conn) unbind() {
	for statement := range c.prepared {
		c.forget(statement)
	}
	if c.pinned != nil {
		c.pinned.Close()
	}
	c.session, c.host, c.pinned = nil, nil, nil
}

// IsValid is called whenever database/sql puts the conn back.
func (c *conn) IsValid() bool {
	c.unbind()
	return true
}

// ResetSession makes database/sql keep the conn after a cancelled transaction. The pool resets its own.
func (c *conn) ResetSession(context.Context) error { return nil }

func (c *conn) Close() error {
	c.unbind()
	return nil
}

// CheckNamedValue leaves the conversion of arguments to the real driver.
func (c *conn) CheckNamedValue(*driver.NamedValue) error { return nil }

func (c *conn) ExecContext(ctx context.Context, query string, values []driver.NamedValue) (result driver.Result, err error) {
	if err := c.admit(ctx, query); err != nil {
		return nil, err
	}
	err = c.use(ctx, func(s session) (err error) {
		result, err = s.execText(ctx, query, arguments(values))
		return err
	})
	return result, err
}

func (c *conn) QueryContext(ctx context.Context, query string, values []driver.NamedValue) (rows driver.Rows, err error) {
	if err := c.admit(ctx, query); err != nil {
		return nil, err
	}
	err = c.use(ctx, func(s session) (err error) {
		rows, err = s.queryText(ctx, query, arguments(values))
		return err
	})
	return rows, err
}

// Ping is not part of any transaction.
func (c *conn) Ping(ctx context.Context) error {
	if c.pinned != nil {
		return c.pinned.PingContext(ctx)
	}
	return c.pool.PingContext(ctx)
}

func (c *conn) BeginTx(ctx context.Context, options driver.TxOptions) (driver.Tx, error) {
	mode := sql.TxOptions{Isolation: sql.IsolationLevel(options.Isolation), ReadOnly: options.ReadOnly}
	if c.bypasses(ctx) {
		return c.beginPlain(ctx, mode)
	}
	err := c.use(ctx, func(s session) error {
		handle, inTransaction := s.(*Handle)
		if !inTransaction {
			return c.refuseSecondTx()
		} else if c.member != nil {
			return handle.branch.Fail(c.refuseSecondTx())
		}
		member, err := handle.branch.Begin(ctx, mode)
		if err == nil {
			c.member, c.inMember = member, &Handle{member.Handle()}
		}
		return err
	})
	if err != nil {
		return nil, err
	}
	return connTx{c}, nil
}

func (c *conn) refuseSecondTx() error {
	return values.Invalid("%s: another sql.Tx of this sql.Conn is still open: use that one, or end it first", c.source.Resource)
}

func (c *conn) beginPlain(ctx context.Context, mode sql.TxOptions) (_ driver.Tx, err error) {
	if c.endPlain, err = outside.Begin(ctx, c.source.Resource, mode.ReadOnly); err != nil {
		return nil, err
	}
	if err := c.use(ctx, func(session) (err error) {
		c.plainTx, err = c.pinned.BeginTx(ctx, &mode)
		return err
	}); err != nil {
		c.endPlain()
		return nil, err
	}
	return connTx{c}, nil
}

// connTx is the sql.Tx of a conn.
type connTx struct{ *conn }

func (tx connTx) Commit() error { return tx.end().Commit() }

func (tx connTx) Rollback() error {
	if err := tx.end().Rollback(); !errors.Is(err, sql.ErrTxDone) { // Its context has ended it.
		return err
	}
	return nil
}

func (tx connTx) end() (ended driver.Tx) {
	if ended = tx.member; tx.plainTx != nil {
		ended, tx.session, tx.host = tx.plainTx, plainSession{tx.pinned}, nil
		tx.endPlain()
	}
	tx.member, tx.inMember, tx.plainTx = nil, nil, nil
	return ended
}

func (c *conn) Begin() (driver.Tx, error)           { return nil, errNoContext }
func (c *conn) Prepare(string) (driver.Stmt, error) { return nil, errNoContext }
