package drivers

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"reflect"
	"strings"
	"time"
)

const discardTimeout = 5 * time.Second

// SQL is a Conn of database/sql. A sql.Conn never reconnects, and never repeats a statement.
type SQL struct {
	Native   *sql.Conn
	pooled   bool
	key      any
	pgx      *Pgx        // Set for pgx's driver. Use it only within Raw.
	pqStatus func() byte // Set for lib/pq. Likewise.
}

// NewSQL adapts a connection. Release returns a pooled one to its pool.
func NewSQL(native *sql.Conn, pooled bool) (Conn, error) {
	c := &SQL{Native: native, pooled: pooled}
	err := native.Raw(func(driverConn any) (err error) {
		value := reflect.ValueOf(driverConn)
		if value.Kind() != reflect.Pointer {
			return nil
		}
		c.key, c.pgx = driverConn, pgxOf(driverConn)
		if c.pgx != nil {
			c.key = c.pgx.Key() // A pgxpool may be beneath the sql.DB.
		} else if value = value.Elem(); value.Kind() == reflect.Struct && value.Type().PkgPath() == pqModule {
			c.pqStatus, err = pqStatusOf(value)
		}
		return err
	})
	if err != nil {
		c.Release()
		return nil, err
	}
	return c, nil
}

func (c *SQL) Key() any { return c.key }

func (c *SQL) Identify(ctx context.Context) (identity Identity, err error) {
	if c.pgx != nil {
		err = c.Native.Raw(func(any) (err error) {
			identity, err = c.pgx.Identify(ctx)
			return err
		})
		return identity, err
	}
	known := c.pqStatus != nil
	identity.PostgreSQL, identity.Tells = known, known
	identity.SeesNotices = known && PQNotices.Load() != nil
	if !identity.PostgreSQL {
		version, err := c.Value(ctx, "SELECT version()")
		if err != nil {
			return identity, err
		}
		identity.PostgreSQL = strings.HasPrefix(version, "PostgreSQL")
	}
	query := "SELECT CONNECTION_ID() + 0" // A proxy may answer a bare CONNECTION_ID() itself.
	if identity.PostgreSQL {
		query = backendPIDQuery
	}
	identity.ID, err = c.Value(ctx, query)
	return identity, err
}

// Begin uses the driver's own transaction. Statements on Native run in it, so no context may end it.
func (c *SQL) Begin(ctx context.Context, options sql.TxOptions) (*sql.Tx, error) {
	return c.Native.BeginTx(context.WithoutCancel(ctx), &options)
}

func (c *SQL) Exec(ctx context.Context, query string) (err error) {
	if c.pgx != nil {
		_, err = c.Value(ctx, query)
	} else {
		_, err = c.Native.ExecContext(ctx, query)
	}
	return err
}

func (c *SQL) Value(ctx context.Context, query string) (value string, err error) {
	if c.pgx != nil { // Its driver would prepare the text, which allows only one statement.
		err = c.Native.Raw(func(any) (err error) {
			value, err = c.pgx.Value(ctx, query)
			return err
		})
		return value, err
	}
	rows, err := c.Native.QueryContext(ctx, query)
	if err != nil {
		return "", err
	}
	defer rows.Close()
	for more := true; more; more = value == "" && rows.NextResultSet() {
		for value == "" && rows.Next() {
			if value, err = firstField(rows); err != nil {
				return "", err
			}
		}
	}
	return value, CloseRows(rows)
}

func firstField(rows *sql.Rows) (string, error) {
	columns, err := rows.Columns()
	if len(columns) == 0 {
		return "", err
	}
	fields := make([]any, len(columns))
	for i := range fields {
		fields[i] = new(sql.NullString)
	}
	err = rows.Scan(fields...)
	return fields[0].(*sql.NullString).String, err
}

func (c *SQL) Prepare(ctx context.Context, query string) (reply PrepareReply, err error) {
	err = c.Native.Raw(func(driverConn any) (err error) {
		if c.pgx != nil {
			reply, err = c.pgx.Prepare(ctx, query)
		} else {
			reply, err = preparePQ(ctx, driverConn.(driver.Conn), query)
		}
		return err
	})
	return reply, err
}

// CloseRows also returns an error of a later statement or row, which was not read.
func CloseRows(rows *sql.Rows) error {
	if err := rows.Close(); err != nil {
		return err
	}
	return rows.Err()
}

func (c *SQL) Status() (status byte) {
	// If the connection is closed the status is unknown, and the next statement reports it.
	_ = c.Native.Raw(func(any) error {
		if c.pgx != nil {
			status = c.pgx.Status()
		} else if c.pqStatus != nil {
			status = c.pqStatus()
		}
		return nil
	})
	return status
}

func (c *SQL) Closed() (closed bool) {
	err := c.Native.Raw(func(driverConn any) error {
		validator, validates := driverConn.(driver.Validator)
		closed = validates && !validator.IsValid() || c.pgx != nil && c.pgx.Closed()
		return nil
	})
	return closed || err != nil
}

func (c *SQL) Release() {
	if c.pooled {
		c.Native.Close()
	}
}

// Discard relies on database/sql to close a connection that reports ErrBadConn. That waits forever after
// a panic in a query, or for rows that the application has opened directly.
func (c *SQL) Discard() {
	closed := make(chan struct{})
	go func() {
		defer close(closed)
		_ = c.Native.Raw(func(any) error {
			if c.pgx != nil {
				c.pgx.Discard()
			}
			return driver.ErrBadConn
		})
	}()
	timer := time.NewTimer(discardTimeout)
	defer timer.Stop()
	select {
	case <-closed:
	case <-timer.C:
		if driverConn, ok := c.key.(driver.Conn); ok {
			driverConn.Close() // This frees the branch's locks.
		}
	}
}
