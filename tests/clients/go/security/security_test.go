// Package security tests the module under mutual TLS and an access policy; test_go_security.py starts the
// servers. The service shop may write bank_pg, and billing may write bank_my.
package security

import (
	"context"
	"database/sql"
	"errors"
	"os"
	"strings"
	"testing"
	"time"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assentsql"
	_ "github.com/go-sql-driver/mysql"
)

var ctx = context.Background()

func connect(t *testing.T, name string, change func(*assent.Config)) *assent.Client {
	if os.Getenv("ASSENT_COORDINATORS") == "" || os.Getenv("ASSENT_AGENTS") == "" {
		t.Fatal("this test needs servers: run ./tests/run clients")
	}
	files := strings.Split(os.Getenv("GO_TEST_TLS_"+name), ",")
	identity, err := assent.LoadTLS(files[0], files[1], files[2])
	if err != nil {
		t.Fatal(err)
	}
	config := assent.Config{TLS: identity, AgentTLS: identity, Timeouts: assent.Timeouts{Begin: time.Minute, Work: time.Minute}}
	if change != nil {
		change(&config)
	}
	client, err := assent.NewClient(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(client.Close)
	return client
}

func insert(resource, row string) func(*assent.Tx) error {
	return func(tx *assent.Tx) error {
		_, err := tx.Exec(ctx, resource, "INSERT INTO entries VALUES ('"+row+"')")
		return err
	}
}

func expect(t *testing.T, err error, targets ...error) {
	t.Helper()
	for _, target := range targets {
		if !errors.Is(err, target) {
			t.Fatalf("the error is %v, not %v", err, target)
		}
	}
}

func TestJoinNeedsTheToken(t *testing.T) {
	shop, billing := connect(t, "shop", nil), connect(t, "billing", nil)
	pool, err := sql.Open("mysql", os.Getenv("GO_TEST_MARIADB_DSN"))
	expect(t, err, nil)
	defer pool.Close()
	db := assentsql.New("bank_my", pool)
	expect(t, shop.Run(ctx, func(tx *assent.Tx) error {
		header, err := tx.Header()
		expect(t, err, nil)
		bare, token, _ := strings.Cut(header, ";token=")
		for _, wrong := range []string{bare, header + "x"} {
			err := billing.Join(ctx, wrong, insert("bank_my", "go-denied"))
			if expect(t, err, assent.ErrAccessDenied); token == "" || strings.Contains(err.Error(), token) {
				t.Errorf("the token %q is missing, or appears in %v", token, err)
			}
		}
		expect(t, billing.Join(ctx, header, insert("bank_my", "go-agent")), nil)
		expect(t, billing.Join(ctx, header, func(tx *assent.Tx) error {
			_, err := db.In(tx).ExecContext(ctx, "INSERT INTO entries VALUES ('go-own')")
			return err
		}), nil)
		_, err = tx.Lock(ctx, "shop/order", assent.LockOptions{})
		expect(t, err, nil)
		return insert("bank_pg", "go-agent")(tx)
	}), nil)
}

func TestDeniedCallsAreNotRetried(t *testing.T) {
	shop, calls := connect(t, "shop", nil), 0
	expect(t, shop.Run(ctx, func(tx *assent.Tx) error {
		calls++
		expect(t, insert("bank_pg", "go-denied")(tx), nil)
		return insert("bank_my", "go-denied")(tx)
	}), assent.ErrAborted, assent.ErrAccessDenied)
	if calls != 1 {
		t.Errorf("the function was called %d times", calls)
	}
	_, err := shop.Lock(ctx, "other/lock", assent.LockOptions{})
	expect(t, err, assent.ErrAccessDenied)
	expect(t, connect(t, "stranger", nil).Run(ctx, insert("bank_pg", "go-denied")), assent.ErrAccessDenied)
}

func TestMissingTLSIsExplained(t *testing.T) {
	for _, change := range []func(*assent.Config){
		func(c *assent.Config) { c.TLS, c.Timeouts.Begin = nil, time.Millisecond },
		func(c *assent.Config) { c.AgentTLS, c.Timeouts.Work = nil, time.Millisecond },
	} {
		// The first attempts may time out before the server closes the connection.
		for client, start := connect(t, "shop", change), time.Now(); ; {
			err := client.Run(ctx, insert("bank_pg", "go-denied"), assent.RetryFor(0))
			if expect(t, err, assent.ErrAborted); strings.Contains(err.Error(), "Config.AgentTLS") {
				break
			} else if time.Since(start) > time.Minute {
				t.Fatalf("no remedy in %v", err)
			}
		}
	}
}
