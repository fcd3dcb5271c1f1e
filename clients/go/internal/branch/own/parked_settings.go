package own

import (
	"context"
	"fmt"
	"strconv"
	"strings"
	"time"

	"assent.example/assent.git/clients/go/internal/drivers"
)

// unlimitTimeout limits the statement that gives a session its own lock timeouts back.
const unlimitTimeout = 5 * time.Second

// Parking says how a session that serves several calls is set up.
type Parking struct {
	LockTimeout time.Duration // 0 keeps the database's.
	// Restored names the PostgreSQL settings that a call must not pass on, besides the role and search_path.
	Restored []string
	// Tenant is Config.Tenant.
	Tenant func(ctx context.Context, resource string) string
}

// sessionSettings is the SQL that keeps the settings of a parked session.
type sessionSettings struct {
	isolation string   // The session's default, as in isolationLevels.
	limit     []string // Follows the beginning of the transaction.
	restore   string   // PostgreSQL: ends each call. It returns the transaction's id, if it has one.
	unlimit   string   // MariaDB and MySQL: precedes the return to the pool.
}

// readSettings runs before the transaction begins, where a query takes no snapshot.
func readSettings(ctx context.Context, conn drivers.Conn, postgreSQL bool, p *Parking) (sessionSettings, error) {
	query, plan := mySQLSettingsQuery, planMySQLSettings
	if postgreSQL {
		query, plan = postgreSQLSettingsQuery(p.Restored), planPostgreSQLSettings
	}
	value, err := conn.Value(ctx, query)
	if err != nil {
		return sessionSettings{}, err
	}
	fields := strings.SplitN(value, "|", 3)
	if len(fields) != 3 {
		return sessionSettings{}, fmt.Errorf("its settings are unreadable: %q", value)
	}
	lockTimeout, err := strconv.ParseInt(fields[1], 10, 64)
	if err != nil {
		return sessionSettings{}, err
	}
	settings, err := plan(p.LockTimeout, lockTimeout, fields[2])
	settings.isolation = strings.ToUpper(strings.ReplaceAll(fields[0], "-", " "))
	return settings, err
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

func planPostgreSQLSettings(limit time.Duration, ms int64, restoringCalls string) (s sessionSettings, _ error) {
	if most := limit.Milliseconds(); most > 0 && (ms == 0 || ms > most) {
		ms, s.limit = most, []string{fmt.Sprint("SET LOCAL lock_timeout = ", most)}
	}
	s.restore = fmt.Sprintf("SELECT pg_catalog.txid_current_if_assigned()::text, %s, "+
		"pg_catalog.set_config('lock_timeout', '%d', true)", restoringCalls, ms)
	return s, nil
}

// MariaDB and MySQL each ignore the other's comment. They have no settings that end with a transaction, so a call
// passes on only what a request would pass on through the pool.
const mySQLSettingsQuery = "SELECT CONCAT_WS('|', /*!50720 @@transaction_isolation */ /*M! @@tx_isolation */, " +
	"@@innodb_lock_wait_timeout, @@lock_wait_timeout)"

func planMySQLSettings(limit time.Duration, forRows int64, metadata string) (s sessionSettings, _ error) {
	forMetadata, err := strconv.ParseInt(metadata, 10, 64)
	if err != nil || limit == 0 {
		return s, err
	}
	seconds := int64((limit + time.Second - 1) / time.Second)
	s.limit = []string{fmt.Sprintf("SET SESSION innodb_lock_wait_timeout = LEAST(%d, %d), lock_wait_timeout = LEAST(%d, %d)",
		forRows, seconds, forMetadata, seconds)}
	s.unlimit = fmt.Sprintf("SET SESSION innodb_lock_wait_timeout = %d, lock_wait_timeout = %d", forRows, forMetadata)
	return s, nil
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
