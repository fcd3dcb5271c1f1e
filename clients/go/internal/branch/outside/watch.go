package outside

import (
	"context"
	"net/http/httptrace"
	"sync/atomic"

	"assent.example/assent.git/clients/go/internal/values"
)

// watch detects the requests of net/http that have a transaction's context, go to a listed host, and do not pass
// through assenthttp.Transport.
//
// A hook of httptrace does not see its request, and a derived context can't remove it. But a newer hook runs first, so
// an exempt request announces each connection just before the watch counts it.
type watch struct {
	hosts     values.Hosts
	announced atomic.Int64
}

// watchKey is the context key of the watch that has not exempted the context.
type watchKey struct{}

// Watch returns a context whose requests to the hosts call bypassed before they connect. It exempts them from an
// earlier watch.
func Watch(ctx context.Context, hosts values.Hosts, bypassed func(values.Address)) context.Context {
	if ctx = Excuse(ctx); hosts == nil {
		return ctx
	}
	w := &watch{hosts: hosts}
	return w.onConnection(context.WithValue(ctx, watchKey{}, w), func(address values.Address) {
		if w.announced.Add(-1) < 0 {
			w.announced.Add(1)
			bypassed(address)
		}
	})
}

// Excuse returns a context whose requests carry the transaction, or are not meant to.
func Excuse(ctx context.Context) context.Context {
	w, _ := ctx.Value(watchKey{}).(*watch)
	if w == nil {
		return ctx
	}
	return w.onConnection(context.WithValue(ctx, watchKey{}, nil), func(values.Address) { w.announced.Add(1) })
}

func (w *watch) onConnection(ctx context.Context, f func(values.Address)) context.Context {
	return httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{GetConn: func(hostPort string) {
		if address, valid := values.ParseAddress(hostPort, 0); valid && w.hosts.Contain(address) {
			f(address)
		}
	}})
}
