package own

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"assent.example/assent.git/clients/go/internal/drivers"
)

// unlimitTimeout limits the statement that restores a session's own lock timeouts.
const unlimitTimeout = 5 * time.Second

// Parking configures a session that serves several calls.
type Parking struct {
	LockTimeout time.Duration // 0 keeps the database's.
	// Restored names the PostgreSQL settings that a call must not pass on, besides the role and search_path.
	Restored []string
	// Tenant is Config.Tenant.
	Tenant func(ctx context.Context, resource string) string
}

// sessionSettings holds a parked session's settings before its first call.
type sessionSettings struct {
	isolation string // The session's default, as in isolationLevels.
	restore   string // PostgreSQL: the select list that undoes the settings of a call.
	unlimit   string // MariaDB and MySQL: precedes the return to the pool.
}

// beginParked reads the session's settings, sends the statements that begin its transaction, limits its lock waits,
// and begins the first call. The query precedes the transaction, in which it would take a snapshot.
func (b *Branch) beginParked(ctx context.Context, begin []string) error {
	limit, query := b.settings.Parking.LockTimeout, mySQLSettingsQuery
	var before []string
	if b.session.PostgreSQL {
		query = postgreSQLSettingsQuery(b.settings.Parking.Restored)
	}
	if b.session.Tells { // In one text, the query would otherwise become part of the branch.
		before, begin = []string{"BEGIN"}, append([]string{"END"}, begin...)
	}
	if ms := limit.Milliseconds(); b.session.PostgreSQL && ms > 0 {
		begin = append(begin, postgreSQLLimit(ms))
	} else if !b.session.PostgreSQL && limit > 0 {
		begin = append(begin, mySQLLimit(limit))
	}
	savepoint := b.nextCall()
	value, err := b.ask(ctx, before, query, append(begin, savepoint)...)
	if err != nil {
		return err
	}
	fields := strings.SplitN(value, "|", 3)
	if len(fields) != 3 {
		return fmt.Errorf("its settings are unreadable: %q", value)
	}
	lockTimeout, err := strconv.ParseInt(fields[1], 10, 64)
	if err != nil {
		return err
	}
	s := &b.parked.sessionSettings
	s.isolation = strings.ToUpper(strings.ReplaceAll(fields[0], "-", " "))
	if !b.session.PostgreSQL {
		return s.noteMySQL(limit, lockTimeout, fields[2])
	} else if s.notePostgreSQL(limit, lockTimeout, fields[2]) {
		return b.run(ctx, b.combine("RELEASE "+savepoint, postgreSQLLimit(lockTimeout), savepoint))
	}
	return nil
}

// postgreSQLSettingsQuery lets the server quote the values. The names need no escapes.
func postgreSQLSettingsQuery(restored []string) string {
	var calls []string
	for _, name := range append([]string{"role", "search_path"}, restored...) {
		calls = append(calls, "format('pg_catalog.set_config(%L, %L, true)', '"+name+"', current_setting('"+name+"', true))")
	}
	return "SELECT concat_ws('|', current_setting('default_transaction_isolation'), " +
		"(extract(epoch FROM current_setting('lock_timeout')::interval) * 1000)::bigint, " +
		"concat_ws(', ', " + strings.Join(calls, ", ") + "))"
}

func postgreSQLLimit(ms int64) string { return fmt.Sprint("SET LOCAL lock_timeout = ", ms) }

// notePostgreSQL reports whether the limit has replaced a shorter timeout of the session.
func (s *sessionSettings) notePostgreSQL(limit time.Duration, ms int64, restoringCalls string) (lengthened bool) {
	most := limit.Milliseconds()
	if most > 0 && (ms == 0 || ms > most) {
		ms = most
	}
	s.restore = fmt.Sprintf("%s, pg_catalog.set_config('lock_timeout', '%d', true)", restoringCalls, ms)
	return ms < most
}

// MariaDB and MySQL each ignore the other's comment. They have no settings that end with a transaction, so a call
// passes on only the state that a request would pass on through the pool.
const mySQLSettingsQuery = "SELECT CONCAT_WS('|', /*!50720 @@transaction_isolation */ /*M! @@tx_isolation */, " +
	"@@innodb_lock_wait_timeout, @@lock_wait_timeout)"

// mySQLLimit casts, because MySQL makes a decimal of a signed and an unsigned number.
func mySQLLimit(limit time.Duration) string {
	return fmt.Sprintf("SET SESSION innodb_lock_wait_timeout = CAST(LEAST(@@innodb_lock_wait_timeout, %d) AS UNSIGNED), "+
		"lock_wait_timeout = CAST(LEAST(@@lock_wait_timeout, %[1]d) AS UNSIGNED)", int64((limit+time.Second-1)/time.Second))
}

func (s *sessionSettings) noteMySQL(limit time.Duration, forRows int64, metadata string) error {
	forMetadata, err := strconv.ParseInt(metadata, 10, 64)
	if err == nil && limit > 0 {
		s.unlimit = fmt.Sprintf("SET SESSION innodb_lock_wait_timeout = %d, lock_wait_timeout = %d", forRows, forMetadata)
	}
	return err
}

// leave reports whether the session may return to its pool.
func (s sessionSettings) leave(conn drivers.Conn) bool {
	if s.unlimit == "" {
		return true
	}
	ctx, cancel := context.WithTimeout(context.Background(), unlimitTimeout)
	defer cancel()
	return conn.Exec(ctx, s.unlimit) == nil
}
