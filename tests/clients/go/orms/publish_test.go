package orms

import (
	"context"
	"errors"
	"io"
	"log"
	"os"
	"strings"
	"testing"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assentsql"
	"github.com/jmoiron/sqlx"
	"github.com/uptrace/bun"
	"github.com/uptrace/bun/dialect/mysqldialect"
	"github.com/uptrace/bun/dialect/pgdialect"
	"github.com/uptrace/bun/schema"
	"gorm.io/gorm"
	"gorm.io/plugin/dbresolver"
)

// transact calls f in a library's own transaction.
type transact func(ctx context.Context, f func(assentsql.Execer) error) error

func inGORM(db *gorm.DB) transact {
	return func(ctx context.Context, f func(assentsql.Execer) error) error {
		return db.WithContext(ctx).Transaction(func(tx *gorm.DB) error { return f(tx.Statement.ConnPool) })
	}
}

// publishers return the library's database too.
var publishers = map[string]func(*testing.T, server) (assentsql.Execer, transact){
	"GORM": func(t *testing.T, s server) (assentsql.Execer, transact) {
		db := openGORM(t, s, s.open(t), gorm.Config{})
		return db.Statement.ConnPool, inGORM(db)
	},
	"GORM with prepared statements and dbresolver": func(t *testing.T, s server) (assentsql.Execer, transact) {
		primary := s.pool(t)
		db := openGORM(t, s, assentsql.OpenDB(s.resource, primary), gorm.Config{PrepareStmt: true})
		replica := dialector(s, assentsql.OpenReplica(s.resource, primary, s.pool(t)))
		must(t, db.Use(dbresolver.Register(dbresolver.Config{Replicas: []gorm.Dialector{replica}})))
		return db.Statement.ConnPool, inGORM(db)
	},
	"GORM with nested transactions": func(t *testing.T, s server) (assentsql.Execer, transact) {
		db := openGORM(t, s, s.open(t), gorm.Config{})
		return db.Statement.ConnPool, func(ctx context.Context, f func(assentsql.Execer) error) (err error) {
			must(t, db.WithContext(ctx).Transaction(func(outer *gorm.DB) error {
				err = inGORM(outer)(ctx, f)
				return nil
			}))
			return err
		}
	},
	"sqlx": func(t *testing.T, s server) (assentsql.Execer, transact) {
		db := sqlx.NewDb(s.open(t), s.driver)
		return db, func(ctx context.Context, f func(assentsql.Execer) error) error {
			tx := db.MustBeginTx(ctx, nil)
			return finish(tx, f(tx))
		}
	},
	"bun": func(t *testing.T, s server) (assentsql.Execer, transact) {
		db := bun.NewDB(s.open(t), map[server]schema.Dialect{pg: pgdialect.New(), my: mysqldialect.New()}[s])
		return db, func(ctx context.Context, f func(assentsql.Execer) error) error {
			return db.RunInTx(ctx, nil, func(_ context.Context, tx bun.Tx) error { return f(tx) })
		}
	},
}

// takeMessages returns the concatenated payloads in the outbox, and deletes them.
func (s server) takeMessages(t *testing.T) (payloads string) {
	db, table, column := s.pool(t), "assent_messages.outbox", "payload"
	if s == my {
		table, column = "assent_outbox", "short_payload"
	}
	var rows []string
	must(t, sqlx.NewDb(db, s.driver).Select(&rows, "SELECT "+column+" FROM "+table+" ORDER BY seq"))
	must(t, errorOf(db.Exec("DELETE FROM "+table)))
	return strings.Join(rows, "")
}

func TestPublishThroughLibraries(t *testing.T) {
	t.Setenv("ASSENT_SAFEGUARDS", "1")
	for _, s := range servers {
		t.Setenv(s.variable, strings.Replace(os.Getenv(s.variable), "/bank", "/outbox", 1))
		for name, open := range publishers {
			t.Run(name+" on "+s.resource, func(t *testing.T) {
				db, inTx := open(t, s)
				mock := newClient(t, assent.Config{TestMode: true, Logger: log.New(io.Discard, "", 0)})
				for _, client := range []*assent.Client{localClient(t), mock} {
					must(t, client.Scope(ctx, func(ctx context.Context) error {
						publish := func(db assentsql.Execer, payload string) error {
							return errorOf(assentsql.Publish(ctx, db, assent.Message{Destination: "events", Payload: payload}))
						}
						for _, result := range []error{errBody, nil, errBody} {
							is(t, inTx(ctx, func(tx assentsql.Execer) error { return errors.Join(publish(tx, "?"), result) }), result)
						}
						return publish(db, "$1")
					}))
				}
				equal(t, s.takeMessages(t), "?$1")
				recorded := mock.Published()
				equal(t, len(recorded), 2)
				equal(t, string(recorded[0].Payload)+string(recorded[1].Payload), "?$1")
			})
		}
	}
}
