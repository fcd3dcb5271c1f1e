package assentpgx

import "github.com/jackc/pgx/v5"

// pgx adds methods to its interfaces in minor releases. Each implementation in this package embeds one of these
// types, so that it still compiles. The struct around the interface gives other embedded methods precedence.
//
// The interfaces are always nil: an unknown method must panic rather than use the connection without a guard.
// TestEveryPgx5MethodIsImplemented reports such methods.
type (
	futureRows         struct{ pgx.Rows }
	futureRow          struct{ pgx.Row }
	futureBatchResults struct{ pgx.BatchResults }
	futureTx           struct{ pgx.Tx }
)
