// Package drivers adapts the connections and errors of database drivers, without importing any.
package drivers

import "context"

// Conn adapts a driver's connection for one branch.
type Conn interface {
	// Key identifies the driver's connection across transactions. It is a pointer, or nil if there is none.
	Key() any
	Identify(ctx context.Context) (Identity, error)
	// Exec sends sql as a plain statement. On PostgreSQL it may contain several.
	Exec(ctx context.Context, sql string) error
	// Value returns the first value in a first column that is neither NULL nor empty, after all statements of sql
	// have succeeded. Several statements are allowed only with Identity.Tells.
	Value(ctx context.Context, sql string) (string, error)
	// Prepare is Value for a text that contains PREPARE TRANSACTION. It requires Identity.SeesNotices. After an error
	// the reply has the results that preceded it.
	Prepare(ctx context.Context, sql string) (PrepareReply, error)
	// Status is PostgreSQL's transaction status, or StatusUnknown.
	Status() byte
	Closed() bool
	// Release returns the connection to its pool or owner.
	Release()
	// Discard closes the connection without resetting its session.
	Discard()
}

// The values of Conn.Status that matter here.
const (
	StatusUnknown       byte = 0
	StatusIdle          byte = 'I'
	StatusInTransaction byte = 'T'
)

// StaleConnectionsMax limits how many idle connections of a pool are tried, if the server has closed them.
const StaleConnectionsMax = 32

const backendPIDQuery = "SELECT pg_backend_pid()"

// Identity describes a database session.
type Identity struct {
	PostgreSQL  bool
	ID          string // The server's number for the session.
	Tells       bool   // Value accepts several statements.
	SeesNotices bool   // Conn.Prepare is supported.
	KeepsPlans  bool   // The driver uses named prepared statements, and no pooler shares the session.
}

// PrepareReply is PostgreSQL's reply to a text that contains PREPARE TRANSACTION.
type PrepareReply struct {
	Prepared      bool   // That statement has succeeded.
	Before, After string // The first values that preceded and followed its success.
	Warned        bool   // There was a notice of any severity.
}

func (r *PrepareReply) addTag(tag string) { r.Prepared = r.Prepared || tag == "PREPARE TRANSACTION" }

func (r *PrepareReply) addValue(value string) {
	if r.Prepared && r.After == "" {
		r.After = value
	} else if !r.Prepared && r.Before == "" {
		r.Before = value
	}
}

// ProbeTransaction reports whether a PostgreSQL session whose Status is unknown is in a transaction.
func ProbeTransaction(ctx context.Context, conn Conn) (bool, error) {
	// A local setting persists after its statement only inside a transaction.
	if err := conn.Exec(ctx, "SELECT set_config('assent.probe', 'on', true)"); err != nil {
		return false, err
	}
	value, err := conn.Value(ctx, "SELECT current_setting('assent.probe', true)")
	return value == "on", err
}
