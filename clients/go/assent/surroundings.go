package assent

import (
	"context"
	"net/http"
	"reflect"
	"time"

	"assent.example/assent.git/clients/go/internal/branch/outside"
	"assent.example/assent.git/clients/go/internal/values"
)

// This file finds the transactions around an outermost Scope that its context does not carry.

// plainWait is how long a Scope waits to learn whether a plain transaction is another goroutine's.
const plainWait = time.Second

// ginContextKey is gin.ContextKey, for which a *gin.Context returns itself.
const ginContextKey = "_gin-gonic/gin/contextkey"

const (
	scopeInPlainTx values.Hazard = "a Scope has begun while a plain sql.Tx or pgx.Tx was open; if that enclosed it, " +
		"the scope has committed independently"
	hiddenByGin values.Hazard = "a *gin.Context without ContextWithFallback has hidden its request's transaction " +
		"from a Scope, which has committed independently"
)

func (c *Client) checkSurroundings(ctx context.Context) error {
	if request := ginRequest(ctx); request != nil && FromContext(request.Context()) != nil && !outside.Marked(ctx) &&
		c.safeguards.Apply(hiddenByGin) {
		return values.Invalid("this *gin.Context hides its request's transaction, so the Scope would commit " +
			"independently: set ContextWithFallback on the router, or pass c.Request.Context()")
	}
	var wait time.Duration
	if c.safeguards.On() {
		wait = plainWait
	}
	if outside.InPlainTransaction(ctx, wait) && c.safeguards.Apply(scopeInPlainTx) {
		return firstError(ctx.Err(), values.Invalid("a plain sql.Tx or pgx.Tx is open with this context, and the Scope "+
			"would commit independently of it: begin the Scope first, or add the option Independent"))
	}
	return nil
}

// ginRequest reads the field Request by reflection, so that this module does not depend on gin.
func ginRequest(ctx context.Context) (request *http.Request) {
	if c := reflect.Indirect(reflect.ValueOf(ctx.Value(ginContextKey))); c.Kind() == reflect.Struct {
		if field := c.FieldByName("Request"); field.IsValid() {
			request, _ = field.Interface().(*http.Request)
		}
	}
	return request
}
