package system

import (
	"context"
	"database/sql"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assentgrpc"
	"assent.example/assent.git/clients/go/assenthttp"
	"assent.example/assent.git/clients/go/assentsql"
	"github.com/jackc/pgx/v5"
	"google.golang.org/grpc"
)

// The tests in this file concern work outside a scope: on its pool, on another one, or in a plain transaction.

func TestScopePoolsDemandAContextForWrites(t *testing.T) {
	useSafeguards(t)
	f := newPoolFixture(t)
	db := connect(t, "pgx/v5")
	prepared, err := db.PrepareContext(assent.WithoutTransaction(ctx), f.insert("a"))
	must(t, err)
	var text string
	for name, write := range map[string]func(context.Context) error{
		"Exec": func(ctx context.Context) error { return db.exec(ctx, f.insert("a")) },
		"Query": func(ctx context.Context) error {
			return db.QueryRowContext(ctx, f.insert("a")+" RETURNING id").Scan(&text)
		},
		"Begin":        func(ctx context.Context) error { return db.execInTx(ctx, f.insert("a")) },
		"Stmt":         func(ctx context.Context) error { return errorOf(prepared.ExecContext(ctx)) },
		"pgx Exec":     func(ctx context.Context) error { return f.put(ctx, f.db, "a") },
		"pgx QueryRow": func(ctx context.Context) error { return f.db.QueryRow(ctx, f.insert("a")+" RETURNING id").Scan(&text) },
		"pgx Query": func(ctx context.Context) error {
			rows, _ := f.db.Query(ctx, f.insert("a"))
			rows.Close()
			return rows.Err()
		},
		"pgx Begin": func(ctx context.Context) error {
			return pgx.BeginFunc(ctx, f.db, func(tx pgx.Tx) error { return f.put(context.Background(), tx, "a") })
		},
		"pgx CopyFrom": func(ctx context.Context) error {
			return errorOf(f.db.CopyFrom(ctx, pgx.Identifier{f.name}, []string{"id"}, pgx.CopyFromRows([][]any{{"a"}})))
		},
		"pgx SendBatch": func(ctx context.Context) error {
			var batch pgx.Batch
			batch.Queue("SELECT 1")
			batch.Queue(f.insert("a"))
			return f.db.SendBatch(ctx, &batch).Close()
		},
		"Raw": func(ctx context.Context) error {
			conn, err := db.Conn(ctx)
			must(t, err)
			defer conn.Close()
			if err := assentsql.Raw(ctx, conn, func(any) error { return nil }); err != nil {
				return err
			}
			return errorOf(conn.ExecContext(ctx, f.insert("a")))
		},
	} {
		t.Log(name)
		says(t, write(ctx), "WithoutTransaction")
		f.holds("", "")
		must(t, write(assent.WithoutTransaction(ctx)))
		f.holds("a", "")
		f.exec(pg, "DELETE FROM "+f.name)
	}
	must(t, db.QueryRow("SELECT 'a'").Scan(&text))
	must(t, f.db.QueryRow(ctx, "SELECT 'a'").Scan(&text))
	must(t, inTx(ctx, db.DB, &sql.TxOptions{ReadOnly: true}, func(tx *sql.Tx) error { return tx.QueryRow("SELECT 'a'").Scan(&text) }))
	f.client.Close()
	must(t, db.exec(ctx, f.insert("a")))
}

func TestScopePoolsDemandAContextForUnknownFunctions(t *testing.T) {
	useSafeguards(t)
	f := newPoolFixture(t)
	const unknown, quoted = "SELECT ascii('a')", "SELECT $$ f() $$"
	says(t, errorOf(f.db.Exec(ctx, unknown)), "if that function only reads")
	must(t, errorOf(f.db.Exec(assent.WithoutTransaction(ctx), unknown)))
	must(t, errorOf(f.db.Exec(ctx, quoted)))
	for driver, read := range map[string]string{"pgx/v5": quoted, "postgres": quoted, "mysql": "SELECT 1 # f()"} {
		db := connect(t, driver)
		says(t, db.exec(ctx, unknown), "if that function only reads")
		must(t, db.exec(assent.WithoutTransaction(ctx), unknown))
		must(t, inTx(ctx, db.DB, &sql.TxOptions{ReadOnly: true}, func(tx *sql.Tx) error { return errorOf(tx.Exec(unknown)) }))
		must(t, db.exec(ctx, read))
	}
}

type serverStream struct{ grpc.ServerStream }

func (serverStream) Context() context.Context { return ctx }

func TestScopeSuspendsTheMarkOfItsRequest(t *testing.T) {
	useSafeguards(t)
	f := localFixture{newTable(t), connect(t, "mysql"), testModeClient(t)}
	f.db.pool.SetMaxOpenConns(2)
	handle := func(request context.Context) error {
		must(t, f.db.exec(request, f.insert("a")))
		must(t, f.client.Scope(request, func(ctx context.Context) error {
			says(t, f.db.exec(request, f.insert("x")), "request's context")
			must(t, f.db.exec(assent.WithoutTransaction(request), f.insert("b")))
			return assent.FromContext(ctx).OnCommit(func() { must(t, f.db.execInTx(request, f.insert("c"))) })
		}))
		return nil
	}
	assenthttp.Middleware(f.client, assenthttp.Options{})(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		handle(r.Context())
	})).ServeHTTP(httptest.NewRecorder(), httptest.NewRequest(http.MethodPost, "/", nil))
	f.keeps("abc")
	must(t, errorOf(assentgrpc.UnaryServerInterceptor(f.client)(ctx, nil, &grpc.UnaryServerInfo{},
		func(ctx context.Context, _ any) (any, error) { return nil, handle(ctx) })))
	f.keeps("abc")
	must(t, assentgrpc.StreamServerInterceptor(f.client)(nil, serverStream{}, &grpc.StreamServerInfo{},
		func(_ any, stream grpc.ServerStream) error { return handle(stream.Context()) }))
	f.keeps("abc")
}

func TestScopeInAPlainTransactionIsRefused(t *testing.T) {
	useSafeguards(t)
	f, db, marked := newPoolFixture(t), connect(t, "mysql"), assent.WithoutTransaction(ctx)
	nothing := func(context.Context) error { return nil }
	must(t, inTx(marked, db.DB, nil, func(*sql.Tx) error {
		says(t, testModeClient(t).Scope(marked, nil), "begin the Scope first")
		must(t, f.client.Scope(marked, nothing, assent.Independent()))
		return f.client.Scope(assent.WithoutTransaction(marked), nothing)
	}))
	must(t, pgx.BeginFunc(marked, f.db, func(tx pgx.Tx) error {
		must(t, pgx.BeginFunc(marked, tx, func(pgx.Tx) error { return nil }))
		says(t, f.client.Scope(marked, nil), "begin the Scope first")
		return nil
	}))

	// Goroutines may share a mark.
	other, err := db.BeginTx(marked, nil)
	must(t, err)
	go other.Rollback()
	must(t, f.client.Scope(marked, nothing))
}

func TestScopeRefusesASecondSession(t *testing.T) {
	useSafeguards(t)
	f, db := newPoolFixture(t), connect(t, "pgx/v5")
	for _, client := range []*assent.Client{f.client, testModeClient(t)} {
		says(t, aborted(t, client.Scope(ctx, func(ctx context.Context) error {
			must(t, db.exec(ctx, f.insert("a")))
			must(t, errorOf(assentsql.OpenDB(pg, db.pool).ExecContext(ctx, f.insert("b"))))
			must(t, errorOf(assentsql.New(pg, db.pool).In(assent.FromContext(ctx)).ExecContext(ctx, f.insert("c"))))
			must(t, errorOf(assentsql.OpenReplica(pg, db.pool, f.observers[pg]).ExecContext(ctx, "SELECT 1")))
			is(t, f.put(ctx, f.db, "d"), assent.ErrInvalid)
			return nil
		})), "use one pool")
	}
	says(t, f.client.Scope(ctx, func(ctx context.Context) error {
		must(t, errorOf(assent.FromContext(ctx).Exec(ctx, pg, f.insert("a"))))
		return db.exec(ctx, f.insert("b"))
	}), "use one pool")
	f.holds("", "")
}

func TestScopeWarnsOnceWithoutSafeguards(t *testing.T) {
	var logged strings.Builder
	k, db, second := newTable(t), connect(t, "pgx/v5"), connect(t, "pgx/v5")
	client := newClient(t, assent.Config{Logger: log.New(&logged, "", 0)})
	db.pool.SetMaxOpenConns(2)
	write := "DELETE FROM " + k.name
	inScope := func(body func(context.Context)) func() {
		return func() {
			client.Scope(ctx, func(ctx context.Context) error {
				must(t, db.exec(ctx, write))
				body(ctx)
				return nil
			})
		}
	}
	must(t, db.exec(ctx, write))
	inScope(func(ctx context.Context) {
		must(t, db.exec(context.Background(), "SELECT 1"))
		must(t, db.exec(assent.WithoutTransaction(ctx), write))
	})()
	equal(t, logged.String(), "")
	for text, hazard := range map[string]func(){
		"lost":                 inScope(func(context.Context) { must(t, db.exec(ctx, write)) }),
		"two sessions":         inScope(func(ctx context.Context) { must(t, second.exec(ctx, write)) }),
		"rollback of a sql.Tx": inScope(func(ctx context.Context) { db.undone(ctx, nil) }),
		"nested Scope":         inScope(func(ctx context.Context) { client.Scope(ctx, func(context.Context) error { return errBody }) }),
		"plain sql.Tx":         func() { db.undone(ctx, inScope(func(context.Context) {})) },
		"savepoint was used":   inScope(func(ctx context.Context) { must(t, db.exec(ctx, "SAVEPOINT s")) }),
		"rollback to a savepoint": inScope(func(ctx context.Context) {
			must(t, inTx(ctx, db.DB, nil, func(tx *sql.Tx) error {
				must(t, errorOf(tx.Exec("SAVEPOINT s")))
				must(t, db.exec(ctx, write))
				return errorOf(tx.Exec("ROLLBACK TO s"))
			}))
		}),
	} {
		hazard()
		hazard()
		line := logged.String()
		if logged.Reset(); strings.Count(line, "\n") != 1 || !strings.Contains(line, text) ||
			!strings.Contains(line, "Config.Safeguards or ASSENT_SAFEGUARDS") {
			t.Errorf("%s: the log is %q", text, line)
		}
	}
}

func TestPromotedScopeNamesTheRemedyForNotify(t *testing.T) {
	db, other := connect(t, "pgx/v5"), connect(t, "mysql")
	says(t, aborted(t, newClient(t, assent.Config{}).Scope(ctx, func(ctx context.Context) error {
		must(t, db.exec(ctx, "NOTIFY jobs"))
		return other.exec(ctx, "SELECT 1")
	})), "River")
}
