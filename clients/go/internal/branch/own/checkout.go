package own

import (
	"context"
	"reflect"
	"sync"

	"assent.example/assent.git/clients/go/internal/values"
)

// This file keeps a parked session from serving two tenants. A pool's hooks and connectors run only at the checkout,
// and can learn the request's tenant only from its context.

// checkout records how the branch got its connection.
type checkout struct {
	request context.Context // Has the values that the pool would see without Assent. It may be nil.
	tenant  string          // The result of Parking.Tenant.
	read    []lookup        // Without Parking.Tenant: the values that the pool has read.
	earlier bool            // An earlier call has made the checkout.
}

type lookup struct{ key, value any }

// Request precedes a statement. Without Assent, its connection would be checked out with the context request. It fails
// if the pool might then select another tenant than the one that the parked session has. request is nil if no
// statement of the application follows.
func (b *Branch) Request(request context.Context) error {
	c, parking, resource := &b.checkout, b.settings.Parking, b.Source.Resource
	switch {
	case !b.Connected():
		c.request = request
	case parking == nil, request == nil:
	case parking.Tenant != nil:
		if parking.Tenant(request, resource) != c.tenant {
			return values.Invalid("%s: this transaction has checked out its connection for another tenant: use one "+
				"transaction for each tenant, or select the tenant with SET LOCAL and remove Config.Tenant", resource)
		}
	default:
		for _, read := range c.read {
			// A framework may reuse its context, such as a *gin.Context, for another request.
			_, reusable := read.value.(context.Context)
			if reusable && c.earlier || !equal(read.value, significant(request.Value(read.key))) {
				return values.Invalid("%s: the pool has read the context value %T at the checkout, which may select a "+
					"tenant, and differs for this statement: set Config.Tenant to a function that returns the context's "+
					"tenant, or \"\" if no checkout depends on the request", resource, read.key)
			}
		}
	}
	return nil
}

// forCheckout returns the context for Source.Acquire. Call done when that has returned.
func (b *Branch) forCheckout(ctx context.Context) (_ context.Context, done func()) {
	c, parking := &b.checkout, b.settings.Parking
	if c.request == nil {
		return ctx, func() {}
	}
	watched := &watchedContext{Context: ctx, request: c.request, watching: parking != nil && parking.Tenant == nil}
	if parking != nil && parking.Tenant != nil {
		c.tenant = parking.Tenant(c.request, b.Source.Resource)
	}
	return watched, func() { c.read = watched.stop() }
}

// watchedContext ends with its Context, but has the values of request.
type watchedContext struct {
	context.Context
	request context.Context

	mu       sync.Mutex // A pool may connect in another goroutine.
	watching bool
	read     []lookup
}

func (w *watchedContext) Value(key any) any {
	value := w.request.Value(key)
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.watching {
		w.read = append(w.read, lookup{key, significant(value)})
	}
	return value
}

func (w *watchedContext) stop() []lookup {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.watching = false
	return w.read
}

// significant returns nil for the values that differ in each request and name no tenant: those that package context
// uses for cancellation, and the spans of OpenTelemetry and OpenCensus.
func significant(value any) any {
	if value == nil {
		return nil
	}
	kind := reflect.TypeOf(value)
	if _, isSpan := kind.MethodByName("SpanContext"); isSpan || kind.Kind() == reflect.Pointer && kind.Elem().PkgPath() == "context" {
		return nil
	}
	return value
}

// equal compares pointers by identity, because another goroutine may be changing their targets.
func equal(a, b any) (same bool) {
	defer func() {
		if recover() != nil { // The type is not comparable.
			same = reflect.DeepEqual(a, b)
		}
	}()
	return a == b
}
