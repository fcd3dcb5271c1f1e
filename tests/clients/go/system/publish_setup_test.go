package system

import (
	"context"
	"database/sql"
	"os"
	"reflect"
	"strings"
	"testing"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assentpgx"
	"assent.example/assent.git/clients/go/assentpgx4"
	"assent.example/assent.git/clients/go/assentsql"
	"github.com/jackc/pgx/v5/pgxpool"
)

// outbox has the committed messages of a client, in the databases or in the test mode.
type outbox struct {
	t         *testing.T
	client    *assent.Client
	observers map[string]*sql.DB // Nil in the test mode.
}

// newOutbox directs the test's later pools and clients to the servers of outbox_servers.py. The test mode keeps the
// databases without an outbox.
func newOutbox(t *testing.T, config assent.Config) outbox {
	if config.Logger = quiet; config.TestMode {
		return outbox{t, newClient(t, config), nil}
	}
	t.Setenv("ASSENT_COORDINATORS", os.Getenv("GO_TEST_OUTBOX_COORDINATOR"))
	t.Setenv("ASSENT_AGENTS", os.Getenv("GO_TEST_OUTBOX_AGENT"))
	t.Setenv("GO_TEST_POSTGRESQL_DATABASE", "outbox")
	t.Setenv("GO_TEST_MARIADB_DATABASE", "outbox")
	o := outbox{t, newClient(t, config),
		map[string]*sql.DB{pg: openSQL(t, "postgres", addresses[pg]), my: openSQL(t, "mysql", addresses[my])}}
	t.Cleanup(func() { o.take() })
	return o
}

// inBothModes requires the same behavior of the test mode as of the databases.
func inBothModes(t *testing.T, test func(*testing.T, outbox)) {
	for name, testMode := range map[string]bool{"real": false, "test mode": true} {
		t.Run(name, func(t *testing.T) { test(t, newOutbox(t, strict(assent.Config{TestMode: testMode}))) })
	}
}

// take returns the messages and deletes them. Those of PostgreSQL come first, except in the test mode.
func (o outbox) take() []assent.PublishedMessage {
	if o.observers == nil {
		defer o.client.ClearPublished()
		return o.client.Published()
	}
	// This waits for open and prepared publishers, as FOR UPDATE does on MariaDB.
	must(o.t, errorOf(o.observers[pg].Exec("SELECT 1; LOCK TABLE assent_messages.outbox IN SHARE MODE")))
	return append(o.takeRows(pg, "assent_messages.outbox", "payload"),
		o.takeRows(my, "assent_outbox", "coalesce(short_payload, payload)")...)
}

func (o outbox) takeRows(resource, table, payload string) (messages []assent.PublishedMessage) {
	rows, err := o.observers[resource].Query("SELECT id, destination, msg_key, headers, " + payload + " FROM " + table +
		" ORDER BY seq FOR UPDATE")
	must(o.t, err)
	for rows.Next() {
		m := assent.PublishedMessage{Resource: resource, Headers: map[string]string{}}
		var key sql.NullString
		var lines, body string
		must(o.t, rows.Scan(&m.ID, &m.Destination, &key, &lines, &body))
		equal(o.t, key.Valid, key.String != "")
		m.Key, m.Payload = key.String, []byte(body)
		for line := range strings.SplitSeq(lines, "\n") {
			switch name, value, _ := strings.Cut(line, ":"); name {
			case "":
			case "content-type":
				m.ContentType = value
			case "assent-route":
				m.Route = value
			case "assent-tombstone":
				m.Tombstone, m.Payload = true, nil
			default:
				m.Headers[name] = value
			}
		}
		messages = append(messages, m)
	}
	must(o.t, rows.Err())
	must(o.t, errorOf(o.observers[resource].Exec("DELETE FROM "+table)))
	return messages
}

// holds compares the concatenated payloads.
func (o outbox) holds(want string) {
	o.t.Helper()
	var got string
	for _, m := range o.take() {
		got += string(m.Payload)
	}
	equal(o.t, got, want)
}

func (o outbox) holdsExactly(want []assent.PublishedMessage) {
	o.t.Helper()
	got := o.take()
	equal(o.t, len(got), len(want))
	for i := range got {
		if !reflect.DeepEqual(got[i], want[i]) {
			o.t.Fatalf("message %d is\n%.300v, not\n%.300v", i, got[i], want[i])
		}
	}
}

func event(payload any) assent.Message {
	return assent.Message{Destination: "events", Payload: payload}
}

func publish(t *testing.T, ctx context.Context, db assentsql.Execer, payload string) {
	t.Helper()
	must(t, errorOf(assentsql.Publish(ctx, db, event(payload))))
}

// publisher is one way to publish, with the context of a transaction.
type publisher func(context.Context, assent.Message) (string, error)

func onHandle(db assent.Database) publisher {
	return func(scope context.Context, m assent.Message) (string, error) {
		tx := assent.FromContext(scope)
		switch db := db.(type) {
		case *assentpgx.DB:
			return assentpgx.Publish(ctx, db.In(tx), m)
		case *assentpgx4.DB:
			return assentpgx4.Publish(ctx, db.In(tx), m)
		}
		return assentsql.Publish(ctx, db.(*assentsql.DB).In(tx), m)
	}
}

func onSQL(db assentsql.Execer) publisher {
	return func(ctx context.Context, m assent.Message) (string, error) { return assentsql.Publish(ctx, db, m) }
}

func throughAgent(resource string) publisher {
	return func(ctx context.Context, m assent.Message) (string, error) {
		return assent.FromContext(ctx).Publish(ctx, resource, m)
	}
}

func openPool(t *testing.T, options string) *assentpgx.Pool {
	native, err := pgxpool.New(ctx, postgresqlURL(addresses[pg])+"&pool_max_conns=1"+options)
	must(t, err)
	t.Cleanup(native.Close)
	return assentpgx.OpenPool(pg, native)
}

func forEachPublisher(t *testing.T, test func(t *testing.T, resource string, publish publisher)) {
	run := func(name, resource string, open func(*testing.T) publisher) {
		t.Run(name, func(t *testing.T) { test(t, resource, open(t)) })
	}
	for _, f := range flavors {
		run("handle of "+f.name, f.resource, func(t *testing.T) publisher { return onHandle(f.open(t, addresses[f.resource]).Database) })
	}
	for _, name := range append([]string{"mysql"}, postgresqlDrivers...) {
		run(name, resourceOf(name), func(t *testing.T) publisher { return onSQL(connect(t, name)) })
	}
	for _, options := range []string{"?interpolateParams=true", "?charset=latin1"} {
		run("mysql"+options, my, func(t *testing.T) publisher {
			t.Setenv("GO_TEST_MARIADB_DATABASE", os.Getenv("GO_TEST_MARIADB_DATABASE")+options)
			return onSQL(connect(t, "mysql"))
		})
	}
	for _, options := range []string{"", "&default_query_exec_mode=simple_protocol", "&client_encoding=LATIN1&search_path=other"} {
		run("pgxpool"+options, pg, func(t *testing.T) publisher {
			pool := openPool(t, options)
			return func(ctx context.Context, m assent.Message) (string, error) { return assentpgx.Publish(ctx, pool, m) }
		})
	}
	for _, resource := range []string{pg, my} {
		run("agent of "+resource, resource, func(*testing.T) publisher { return throughAgent(resource) })
	}
}
