package assentsql

import (
	"database/sql/driver"

	"assent.example/assent.git/clients/go/internal/drivers"
)

// WatchPQNotices lets the connections of lib/pq vote for themselves on a server with a synchronous standby.
// For that the client must see the warnings of PREPARE TRANSACTION. Call it before the first transaction:
//
//	assentsql.WatchPQNotices(pq.NoticeHandler, pq.SetNoticeHandler)
//
// A connection's own notice handler still receives every notice.
func WatchPQNotices[Notice any](get func(driver.Conn) func(Notice), set func(driver.Conn, func(Notice))) {
	watcher := drivers.NoticeWatcher(func(conn driver.Conn, seen func()) (stop func()) {
		handler := get(conn)
		set(conn, func(notice Notice) {
			if seen(); handler != nil {
				handler(notice)
			}
		})
		return func() { set(conn, handler) }
	})
	drivers.PQNotices.Store(&watcher)
}
