package assentpgx

import (
	"context"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/internal/branch/own"
	"assent.example/assent.git/clients/go/internal/values/message"
	"github.com/jackc/pgx/v5/pgconn"
)

// Execer is the result of OpenPool, one of its pgx.Tx, a Handle, or a wrapper of those.
type Execer interface {
	Exec(ctx context.Context, sql string, args ...any) (pgconn.CommandTag, error)
}

// Publish stores a message in the outbox of db, and returns its UUID. It commits and rolls back like a statement of
// db with that context. Outside an Assent transaction it fails with assent.ErrInvalid.
func Publish(ctx context.Context, db Execer, m assent.Message) (id string, err error) {
	return own.Publish(ctx, message.Draft(m), db.Exec)
}
