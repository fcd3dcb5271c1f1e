package assentsql

import (
	"context"
	"database/sql"

	"assent.example/assent.git/clients/go/internal/branch/outside"
)

// Raw is Conn.Raw for a connection of OpenDB: f receives the real driver's connection, such as pgx's
// *stdlib.Conn. If ctx carries an Assent transaction, that is the transaction's session, and the work of f commits
// with it. For a connection of any other database, Raw is the same as Conn.Raw.
//
// No guard checks the statements of f, so f must not end the transaction. It must not keep the connection. Other
// statements of the transaction on this database wait for f, so f must not run any.
func Raw(ctx context.Context, connection *sql.Conn, f func(driverConn any) error) error {
	return connection.Raw(func(driverConn any) error {
		if c, wraps := driverConn.(*conn); wraps {
			return c.raw(ctx, f)
		}
		return f(driverConn)
	})
}

func (c *conn) raw(ctx context.Context, f func(any) error) error {
	if c.bypasses(ctx) {
		if err := outside.AdmitWrite(ctx, c.source.Resource); err != nil {
			return err
		}
	}
	var handle *Handle
	if err := c.use(ctx, func(s session) error { // It may repeat its function, which f need not allow.
		handle, _ = s.(*Handle)
		return nil
	}); err != nil {
		return err
	}
	if handle == nil {
		return c.pinned.Raw(f)
	}
	call, err := handle.branch.Enter(ctx)
	if err != nil {
		return err
	}
	defer call.EndIfPanicked()
	return call.End(native(call).Raw(f))
}
