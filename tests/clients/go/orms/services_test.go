package orms

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assenthttp"
)

func TestLibrariesInTwoServices(t *testing.T) {
	tables := []table{pg.table(t, "items"), my.table(t, "items")}
	caller, called := newClient(t, assent.Config{}), newClient(t, assent.Config{})
	web := &http.Client{Transport: &assenthttp.Transport{}}
	for name, open := range libraries {
		for _, order := range [][2]server{{pg, my}, {my, pg}} {
			t.Run(name+" with "+order[1].resource+" in the service", func(t *testing.T) {
				inCaller, inService := open(t, order[0]), open(t, order[1])
				service := httptest.NewServer(assenthttp.Middleware(called, assenthttp.Options{Required: true})(
					http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
						if err := inService.work(t, r.Context(), func() error { return nil }); err != nil {
							http.Error(w, err.Error(), http.StatusInternalServerError)
						}
					})))
				defer service.Close()
				transact := func(result error, want string) {
					is(t, caller.Scope(ctx, func(ctx context.Context) error {
						return inCaller.work(t, ctx, func() error {
							request, err := http.NewRequestWithContext(ctx, http.MethodPost, service.URL, nil)
							must(t, err)
							response, err := web.Do(request)
							must(t, err)
							response.Body.Close()
							equal(t, response.StatusCode, http.StatusOK)
							return result
						})
					}), result)
					equal(t, [2]string{tables[0].take(), tables[1].take()}, [2]string{want, want})
				}
				transact(nil, bothRows)
				before := connects.Load()
				transact(nil, bothRows)
				transact(nil, bothRows)
				equal(t, connects.Load(), before)
				transact(errBody, "")
			})
		}
	}
}
