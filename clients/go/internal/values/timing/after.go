//go:build go1.21

package timing

import "context"

// AfterDone calls f in its own goroutine when ctx ends, unless stop is called first.
func AfterDone(ctx context.Context, f func()) (stop func()) {
	cancel := context.AfterFunc(ctx, f)
	return func() { cancel() }
}
