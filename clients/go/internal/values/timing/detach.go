package timing

import (
	"context"
	"time"
)

// Detach keeps the values of ctx, but not its deadline or cancellation. Go 1.19 lacks context.WithoutCancel.
func Detach(ctx context.Context) context.Context { return detached{ctx} }

type detached struct{ values context.Context }

func (detached) Deadline() (time.Time, bool) { return time.Time{}, false }
func (detached) Done() <-chan struct{}       { return nil }
func (detached) Err() error                  { return nil }
func (d detached) Value(key any) any         { return d.values.Value(key) }
