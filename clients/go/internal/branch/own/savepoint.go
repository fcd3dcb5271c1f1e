package own

import (
	"context"
	"fmt"
	"sync/atomic"
)

var savepoints atomic.Uint64

// Savepoint runs f, and undoes its statements on this branch if it fails.
func (h Handle) Savepoint(ctx context.Context, f func() error) (err error) {
	name := fmt.Sprint("assent_", savepoints.Add(1))
	if err := h.exec(ctx, "SAVEPOINT "+name); err != nil {
		return err
	}
	returned := false
	defer func() {
		// If a statement here fails, that prevents the commit; f's error is the better explanation.
		if (err != nil || !returned) && h.exec(ctx, "ROLLBACK TO SAVEPOINT "+name) != nil {
			return
		}
		if released := h.exec(ctx, "RELEASE SAVEPOINT "+name); err == nil {
			err = released
		}
	}()
	err = f()
	returned = true
	return err
}

func (h Handle) exec(ctx context.Context, sql string) error {
	call, err := h.Enter(ctx, sql)
	if err != nil {
		return err
	}
	return call.End(call.Conn().Exec(call.Context(), sql))
}
