//go:build !go1.21

package timing

import "context"

// AfterDone calls f in its own goroutine when ctx ends, unless stop is called first.
func AfterDone(ctx context.Context, f func()) (stop func()) {
	stopped, stop := context.WithCancel(context.Background())
	go func() {
		select {
		case <-ctx.Done():
			f()
		case <-stopped.Done():
		}
	}()
	return stop
}
