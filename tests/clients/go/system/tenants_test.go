package system

import (
	"context"
	"database/sql"
	"fmt"
	"testing"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assentpgx"
	"assent.example/assent.git/clients/go/assentsql"
	"github.com/jackc/pgx/v5"
	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/jackc/pgx/v5/stdlib"
)

type (
	tenantKey struct{}
	spanKey   struct{}
	span      struct{ request int }
)

func (s *span) SpanContext() int { return s.request }

func tenantOf(ctx context.Context) string {
	if name, isPointer := ctx.Value(tenantKey{}).(*string); isPointer {
		return *name
	}
	name, _ := ctx.Value(tenantKey{}).(string)
	return name
}

// selectTenant also reads the span, as a tracer does.
func selectTenant(ctx context.Context, conn *pgx.Conn) error {
	_ = ctx.Value(spanKey{})
	return errorOf(conn.Exec(ctx, "SELECT set_config('app.tenant', $1, false)", tenantOf(ctx)))
}

type execer func(ctx context.Context, query string) error

func openTenantDB(t *testing.T) connected {
	config, err := pgx.ParseConfig(postgresqlURL(addresses[pg]))
	must(t, err)
	db := assentsql.OpenDB(pg, stdlib.OpenDB(*config, stdlib.OptionAfterConnect(selectTenant), stdlib.OptionResetSession(selectTenant)))
	t.Cleanup(func() { db.Close() })
	return connected{DB: db}
}

func openTenantPool(t *testing.T) *assentpgx.Pool {
	config, err := pgxpool.ParseConfig(postgresqlURL(addresses[pg]))
	must(t, err)
	//lint:ignore SA1019 The oldest supported pgx lacks PrepareConn.
	config.BeforeAcquire = func(ctx context.Context, conn *pgx.Conn) bool { return selectTenant(ctx, conn) == nil }
	pool, err := pgxpool.NewWithConfig(ctx, config)
	must(t, err)
	db := assentpgx.OpenPool(pg, pool)
	t.Cleanup(db.Close)
	return db
}

var tenantPools = map[string]func(*testing.T) execer{
	"ResetSession": func(t *testing.T) execer {
		db := openTenantDB(t)
		return func(ctx context.Context, query string) error { return db.exec(ctx, query) }
	},
	"BeginTx": func(t *testing.T) execer { // The statement has no context.
		db := openTenantDB(t)
		return func(ctx context.Context, query string) error {
			return inTx(ctx, db.DB, nil, func(tx *sql.Tx) error { return errorOf(tx.Exec(query)) })
		}
	},
	"BeforeAcquire": func(t *testing.T) execer {
		db := openTenantPool(t)
		return func(ctx context.Context, query string) error { return errorOf(db.Exec(ctx, query)) }
	},
	"BeginFunc": func(t *testing.T) execer {
		db := openTenantPool(t)
		return func(request context.Context, query string) error {
			return pgx.BeginFunc(request, db, func(tx pgx.Tx) error { return errorOf(tx.Exec(ctx, query)) })
		}
	},
}

// tenantService inserts rows that begin with the tenant of its session.
type tenantService struct {
	resumed
	exec execer
	rows int
}

func (s *tenantService) add(ctx context.Context, tenant any) error {
	s.rows++
	ctx = context.WithValue(context.WithValue(ctx, tenantKey{}, tenant), spanKey{}, &span{s.rows})
	return s.exec(ctx, fmt.Sprintf("INSERT INTO %s VALUES (current_setting('app.tenant') || '%d')", s.name, s.rows))
}

// order makes one call for each tenant. The handlers ignore their errors.
func (s *tenantService) order(tenants ...any) error {
	return s.transact(func(ctx context.Context) {
		for _, tenant := range tenants {
			_ = s.call(ctx, func(ctx context.Context) error {
				_ = s.add(ctx, tenant)
				return nil
			}).acknowledge(ctx)
		}
	})
}

func forTenantPools(t *testing.T, config assent.Config, test func(*testing.T, *tenantService)) {
	for name, open := range tenantPools {
		t.Run(name, func(t *testing.T) {
			exec := open(t)
			test(t, &tenantService{resumed: newResumed(t, "pgx/v5", config), exec: exec})
		})
	}
}

func TestParkedSessionRefusesAnotherTenant(t *testing.T) {
	forTenantPools(t, assent.Config{}, func(t *testing.T, s *tenantService) {
		must(t, s.order("a", "a"))
		for _, tenants := range [][]any{{"a", "b"}, {"a", nil}, {nil, "b"}} {
			says(t, aborted(t, s.order(tenants...)), "system.tenantKey")
		}
		says(t, aborted(t, s.transact(func(ctx context.Context) {
			_ = s.call(ctx, func(ctx context.Context) error {
				must(t, s.add(ctx, "a"))
				return s.add(ctx, "b")
			}).acknowledge(ctx)
		})), "Config.Tenant")
		s.holdsIn(pg, "a1a2")
	})
}

func TestDeclaredTenantReplacesTheComparisonOfValues(t *testing.T) {
	config := assent.Config{Tenant: func(ctx context.Context, resource string) string { return resource + tenantOf(ctx) }}
	forTenantPools(t, config, func(t *testing.T, s *tenantService) {
		first, second := "a", "a"
		must(t, s.order(&first, &second))
		says(t, aborted(t, s.order("a", "b")), "for another tenant")
		s.holdsIn(pg, "a1a2")
	})
}
