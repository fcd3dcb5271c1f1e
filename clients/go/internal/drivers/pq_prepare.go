package drivers

import (
	"context"
	"database/sql"
	"database/sql/driver"
	"io"
	"sync/atomic"
)

// NoticeWatcher makes a connection of lib/pq call seen for each notice, until stop is called.
type NoticeWatcher func(conn driver.Conn, seen func()) (stop func())

// PQNotices is nil unless the application has supplied it: lib/pq has functions for this, but no methods.
var PQNotices atomic.Pointer[NoticeWatcher]

// preparePQ implements Conn.Prepare. It bypasses database/sql, which hides the command tags.
func preparePQ(ctx context.Context, conn driver.Conn, query string) (reply PrepareReply, err error) {
	stop := (*PQNotices.Load())(conn, func() { reply.Warned = true })
	defer stop()
	rows, err := conn.(driver.QueryerContext).QueryContext(ctx, query, nil)
	if err != nil {
		return reply, err
	}
	err = readResults(rows.(driver.RowsNextResultSet), &reply)
	if closeErr := rows.Close(); err == nil {
		err = closeErr
	}
	return reply, err
}

func readResults(rows driver.RowsNextResultSet, reply *PrepareReply) error {
	for {
		fields := make([]driver.Value, len(rows.Columns()))
		err := rows.Next(fields)
		if tagged, ok := rows.(interface{ Tag() string }); ok { // That of the last complete statement.
			reply.addTag(tagged.Tag())
		}
		switch {
		case err == nil && len(fields) > 0:
			var value sql.NullString
			err = value.Scan(fields[0])
			reply.addValue(value.String)
		case err == io.EOF && rows.HasNextResultSet():
			err = rows.NextResultSet()
		case err == io.EOF:
			return nil
		}
		if err != nil {
			return err
		}
	}
}
