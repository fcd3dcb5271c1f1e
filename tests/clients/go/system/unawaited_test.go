package system

import (
	"context"
	"net/http"
	"net/http/httptest"
	"testing"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assenthttp"
)

// entryPoints call work with the context of a transaction or join. The interceptors of gRPC use Join.
func entryPoints(client *assent.Client) map[string]func(work func(context.Context) error) error {
	in := func(work func(context.Context) error) func(*assent.Tx) error {
		return func(tx *assent.Tx) error { return work(tx.Context()) }
	}
	calling := func(service func(header string) error) error {
		return client.Scope(ctx, func(ctx context.Context) error {
			header, err := assent.FromContext(ctx).Header()
			if err != nil {
				return err
			}
			return service(header)
		})
	}
	return map[string]func(func(context.Context) error) error{
		"Scope": func(work func(context.Context) error) error { return client.Scope(ctx, work) },
		"Run":   func(work func(context.Context) error) error { return client.Run(ctx, in(work), once) },
		"LocalFirst": func(work func(context.Context) error) error {
			return client.Run(ctx, in(work), once, assent.LocalFirst(true))
		},
		"DecideAtCommit": func(work func(context.Context) error) error {
			return client.Scope(ctx, work, assent.DecideAtCommit())
		},
		"Join": func(work func(context.Context) error) error {
			return calling(func(header string) error { return client.Join(ctx, header, in(work)) })
		},
		"Middleware": func(work func(context.Context) error) error {
			return calling(func(header string) (err error) {
				request := httptest.NewRequest(http.MethodPost, "/", nil)
				request.Header.Set(assent.HeaderName, header)
				handler := http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { err = work(r.Context()) })
				assenthttp.Middleware(client, assenthttp.Options{})(handler).ServeHTTP(httptest.NewRecorder(), request)
				return err
			})
		},
	}
}

func TestScopeAndOtherEntryPointsWithUnawaitedGoroutines(t *testing.T) {
	client := newClient(t, assent.Config{})
	for _, driverName := range []string{"pgx/v5", "mysql"} {
		for name, enter := range entryPoints(client) {
			t.Run(driverName+" "+name, func(t *testing.T) {
				k, db := newTable(t), connect(t, driverName)
				finished := make(chan error)

				// A statement is running.
				release := k.block(db.resource, k.insert("x"))
				aborted(t, enter(func(ctx context.Context) error {
					must(t, db.exec(ctx, k.insert("a")))
					go func() { finished <- db.exec(ctx, k.insert("x")) }()
					k.waitForBlocked(db.resource)
					return nil
				}))
				if release(); <-finished == nil {
					t.Fatal("the running statement succeeded")
				}

				// A nested scope is between two statements.
				paused := make(chan struct{})
				aborted(t, enter(func(ctx context.Context) error {
					go func() {
						finished <- client.Scope(ctx, func(ctx context.Context) error {
							err := db.exec(ctx, k.insert("b"))
							close(paused)
							<-ctx.Done()
							return err
						})
					}()
					<-paused
					return nil
				}))
				<-finished

				// Nothing shows that the goroutine has more to do.
				var late context.Context
				must(t, enter(func(ctx context.Context) error {
					late = detached{ctx}
					return db.exec(ctx, k.insert("c"))
				}))
				is(t, db.exec(late, k.insert("d")), assent.ErrTxDone)
				is(t, db.execInTx(late, k.insert("e")), assent.ErrTxDone)
				insert := func(row string) func(context.Context) error {
					return func(ctx context.Context) error { return db.exec(ctx, k.insert(row)) }
				}
				is(t, client.Scope(late, insert("f")), assent.ErrTxDone)
				must(t, client.Scope(late, insert("g"), assent.Independent()))
				k.holdsIn(db.resource, "cg")
			})
		}
	}
}
