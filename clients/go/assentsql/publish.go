package assentsql

import (
	"context"
	"database/sql"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/internal/branch/own"
	"assent.example/assent.git/clients/go/internal/values/message"
)

// Execer is the result of OpenDB, one of its sql.Tx or sql.Conn, a Handle, or a library's wrapper of those.
type Execer interface {
	ExecContext(ctx context.Context, query string, args ...any) (sql.Result, error)
}

// Publish stores a message in the outbox of db, and returns its UUID. It commits and rolls back like a statement of
// db with that context. Outside an Assent transaction it fails with assent.ErrInvalid.
func Publish(ctx context.Context, db Execer, m assent.Message) (id string, err error) {
	return own.Publish(ctx, message.Draft(m), db.ExecContext)
}

func (h *Handle) publish(ctx context.Context, p *own.Publication) error {
	return h.branch.Publish(ctx, p, func(call *own.Call, query string, args []any) error {
		_, err := native(call).ExecContext(call.Context(), query, args...)
		return err
	})
}
