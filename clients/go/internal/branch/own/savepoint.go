package own

import (
	"context"
	"database/sql/driver"
	"fmt"
	"sync/atomic"
)

var savepoints atomic.Uint64

func newSavepointName() string { return fmt.Sprint("assent_", savepoints.Add(1)) }

// Savepoint runs f, and undoes its statements on this branch if it fails.
func (h Handle) Savepoint(ctx context.Context, f func() error) (err error) {
	name := newSavepointName()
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

// Nest begins a nested transaction on the handle of a Tx, in PostgreSQL.
func (h Handle) Nest(ctx context.Context) (driver.Tx, error) {
	nested := &nestedTx{handle: h, name: newSavepointName()}
	return nested, h.exec(ctx, "SAVEPOINT "+nested.name)
}

type nestedTx struct {
	handle Handle
	name   string
}

func (n *nestedTx) Commit() error {
	return n.handle.exec(context.Background(), "RELEASE SAVEPOINT "+n.name)
}

// Rollback fails the whole transaction in the cases in which that of a Tx does.
func (n *nestedTx) Rollback() error {
	sql := "ROLLBACK TO SAVEPOINT " + n.name + "; RELEASE SAVEPOINT " + n.name
	call, err := n.handle.Enter(context.Background(), sql)
	if err != nil {
		return err
	}
	if needsNewTransaction(call.branch.Failure()) {
		return call.op.End(ErrRolledBack)
	}
	return call.End(call.Conn().Exec(call.Context(), sql))
}

func (h Handle) exec(ctx context.Context, sql string) error {
	call, err := h.Enter(ctx, sql)
	if err != nil {
		return err
	}
	return call.End(call.Conn().Exec(call.Context(), sql))
}
