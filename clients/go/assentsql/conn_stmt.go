package assentsql

import (
	"context"
	"database/sql/driver"

	"assent.example/assent.git/clients/go/internal/branch/own"
)

// connStmt is a prepared statement of a conn, which may have another session at each execution. In a session
// that has not prepared it, it runs as text.
type connStmt struct {
	conn   *conn
	query  string
	shared *poolStmt
	contextOnly
}

// sessionStmt is a statement that one session has prepared.
type sessionStmt interface {
	driver.StmtExecContext
	driver.StmtQueryContext
	Close() error
}

type preparedIn struct {
	session session
	sessionStmt
}

func (c *conn) PrepareContext(ctx context.Context, query string) (driver.Stmt, error) {
	var prepared preparedIn
	if err := c.use(ctx, func(s session) (err error) {
		prepared.session = s
		prepared.sessionStmt, err = s.prepare(ctx, query)
		return err
	}); err != nil {
		return nil, err
	}
	if c.prepared == nil {
		c.prepared = map[*connStmt]preparedIn{}
	}
	statement := &connStmt{conn: c, query: query, shared: c.share(query)}
	c.prepared[statement] = prepared
	return statement, nil
}

func (c *conn) forget(statement *connStmt) error {
	prepared, found := c.prepared[statement]
	if !found {
		return nil
	}
	delete(c.prepared, statement)
	return prepared.Close()
}

func (s *connStmt) run(ctx context.Context, f func(sessionStmt) error) error {
	if err := s.conn.admit(ctx, s.query); err != nil {
		return err
	}
	if s.conn.session == nil && own.HostOf(ctx) == nil { // Any connection is suitable, and the pool keeps it prepared.
		native, err := s.shared.get(ctx, s.conn.pool, s.query)
		if err != nil {
			return err
		}
		return f(plainStmt{native})
	}
	return s.conn.use(ctx, func(current session) error {
		if prepared := s.conn.prepared[s]; prepared.session == current {
			return f(prepared)
		}
		return f(textStmt{current, s.query})
	})
}

func (s *connStmt) ExecContext(ctx context.Context, values []driver.NamedValue) (result driver.Result, err error) {
	err = s.run(ctx, func(statement sessionStmt) (err error) {
		result, err = statement.ExecContext(ctx, values)
		return err
	})
	return result, err
}

func (s *connStmt) QueryContext(ctx context.Context, values []driver.NamedValue) (rows driver.Rows, err error) {
	err = s.run(ctx, func(statement sessionStmt) (err error) {
		rows, err = statement.QueryContext(ctx, values)
		return err
	})
	return rows, err
}

func (s *connStmt) Close() error {
	err := s.conn.forget(s)
	if unshared := s.conn.unshare(s.query); err == nil {
		err = unshared
	}
	return err
}

// textStmt runs a statement without preparing it.
type textStmt struct {
	session session
	query   string
}

func (s textStmt) ExecContext(ctx context.Context, values []driver.NamedValue) (driver.Result, error) {
	return s.session.execText(ctx, s.query, arguments(values))
}

func (s textStmt) QueryContext(ctx context.Context, values []driver.NamedValue) (driver.Rows, error) {
	return s.session.queryText(ctx, s.query, arguments(values))
}

func (textStmt) Close() error { return nil }
