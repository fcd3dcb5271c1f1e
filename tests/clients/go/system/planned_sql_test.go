package system

import (
	"context"
	"database/sql"
	"testing"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assentsql"
	pb "assent.example/assent.git/clients/go/assentv1"
	"google.golang.org/grpc"
)

// The tests in this file concern the templates of a branch's SQL, and the plans of its check.

// changeBranches passes each branch in a reply to Begin or AddBranch to f.
func changeBranches(f func(*pb.RegisteredBranch)) []grpc.DialOption {
	return []grpc.DialOption{grpc.WithChainUnaryInterceptor(func(ctx context.Context, method string, request, reply any,
		conn *grpc.ClientConn, invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
		err := invoke(ctx, method, request, reply, conn, options...)
		switch reply := reply.(type) {
		case *pb.BeginReply:
			for _, branch := range reply.Branches {
				f(branch)
			}
		case *pb.AddBranchReply:
			f(reply.Branch)
		}
		return err
	})}
}

func TestKnownTemplatesAreNotSentAgain(t *testing.T) {
	forEachOrder(t, func(t *testing.T, p pair) {
		sent := map[string]int{}
		omitted := 0
		p.client = newClient(t, assent.Config{DialOptions: changeBranches(func(branch *pb.RegisteredBranch) {
			if branch.Statements == nil {
				omitted++
			} else {
				sent[string(branch.TemplateId)]++
			}
		})})
		for _, row := range []string{"a", "b", "c"} { // The timeout prevents a Begin ahead.
			must(t, p.client.Scope(ctx, func(ctx context.Context) error { return p.writeBoth(ctx, row) }, assent.Timeout(hang)))
		}
		equal(t, omitted >= 2 && omitted+len(sent) == 6, true)
		p.keeps("abc", "abc")
	})
}

func TestUnknownTemplateKeepsNothing(t *testing.T) {
	forEachOrder(t, func(t *testing.T, p pair) {
		for _, db := range []connected{p.first, p.second} {
			resource := db.resource
			p.client = newClient(t, assent.Config{DialOptions: changeBranches(func(branch *pb.RegisteredBranch) {
				if branch.Resource == resource {
					branch.Statements = nil
				}
			})})
			says(t, aborted(t, p.client.Scope(ctx, func(ctx context.Context) error {
				says(t, p.writeBoth(ctx, "a"), "incomplete statements")
				return nil
			})), "incomplete statements")
			p.keeps("", "")
		}
	})
}

func countPlans(t *testing.T, pool *sql.DB) (count int) {
	must(t, pool.QueryRow("SELECT count(*) FROM pg_prepared_statements WHERE from_sql").Scan(&count))
	return count
}

func TestPlansFollowTheDriversSetting(t *testing.T) {
	for _, c := range []struct {
		driver, setting string
		planned         bool
	}{
		{"pgx/v5", "", true}, {"pgx/v5", "&default_query_exec_mode=cache_describe", false},
		{"pgx/v4", "", true}, {"pgx/v4", "&prefer_simple_protocol=true", false},
		{"pgx/v4", "&statement_cache_mode=describe", false}, {"pgx/v4", "&statement_cache_capacity=0", false},
		{"postgres", "", false},
	} {
		t.Run(c.driver+c.setting, func(t *testing.T) {
			pool, err := sql.Open(c.driver, postgresqlURL(addresses[pg])+c.setting)
			must(t, err)
			defer pool.Close()
			f := fixture{table: newTable(t), db: sqlDatabase(pg, pool), client: newClient(t, assent.Config{})}
			must(t, f.run(func(*assent.Tx) error { return nil }))
			equal(t, countPlans(t, pool) == 1, c.planned)
			f.keeps("a")
		})
	}
}

func TestLostPlanAbortsNothing(t *testing.T) {
	p := pair{table: newTable(t), first: connect(t, "pgx/v5"), second: connect(t, "mysql"), client: newClient(t, assent.Config{})}
	for _, row := range "abcdefghij" {
		must(t, p.client.Scope(ctx, func(ctx context.Context) error {
			must(t, p.first.exec(ctx, "DEALLOCATE ALL"))
			return p.writeBoth(ctx, string(row))
		}))
	}
	equal(t, countPlans(t, p.first.pool), 0) // The session no longer uses plans.
	p.keeps("abcdefghij", "abcdefghij")
}

func TestPlannedCheckFindsAnotherTransaction(t *testing.T) {
	k := newTable(t)
	conn, err := openSQL(t, "pgx/v5", addresses[pg]).Conn(ctx)
	must(t, err)
	defer conn.Close()
	for _, promoted := range []bool{false, true} {
		client := newClient(t, assent.Config{LocalFirst: promoted})
		run := func(query string) error {
			return client.Run(ctx, func(tx *assent.Tx) error {
				must(t, tx.Promote(ctx))
				return errorOf(conn.ExecContext(ctx, query))
			}, once, assent.Using(assentsql.NewConn(pg, conn)))
		}
		must(t, run("SELECT 1"))
		for _, query := range []string{"COMMIT", "COMMIT; BEGIN; " + k.insert("a"), "DEALLOCATE ALL; COMMIT; BEGIN; " + k.insert("a")} {
			is(t, run(query), assent.ErrAtomicityViolated)
		}
	}
	k.holds("", "")
}
