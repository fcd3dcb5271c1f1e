package orms

import (
	"context"
	"database/sql"
	"errors"
	"io"
	"log"
	"testing"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assentsql"
	"assent.example/assent.git/clients/go/tests/orms/ent"
	"entgo.io/ent/dialect"
	entsql "entgo.io/ent/dialect/sql"
	"github.com/jmoiron/sqlx"
	"github.com/uptrace/bun"
	"github.com/uptrace/bun/dialect/mysqldialect"
	"github.com/uptrace/bun/dialect/pgdialect"
	"gorm.io/gorm"
	"gorm.io/plugin/dbresolver"
)

// Item is a row of the table items, in all libraries.
type Item struct {
	ID     int `bun:",pk" gorm:"autoIncrement:false"`
	Amount int
}

// library is ordinary application code, without any reference to Assent.
type library struct {
	// inTx inserts the item in the library's own transaction, which it commits unless then returns an error.
	inTx func(ctx context.Context, item Item, then func() error) error
	// insert and amount use no explicit transaction.
	insert func(ctx context.Context, item Item) error
	amount func(ctx context.Context, id int) (int, error)
}

var libraries = map[string]func(*testing.T, server) library{
	"GORM": func(t *testing.T, s server) library { return withGORM(openGORM(t, s, s.open(t), gorm.Config{})) },
	"GORM with prepared statements": func(t *testing.T, s server) library {
		return withGORM(openGORM(t, s, s.open(t), gorm.Config{PrepareStmt: true}))
	},
	"GORM with a prepared session": func(t *testing.T, s server) library {
		return withGORM(openGORM(t, s, s.open(t), gorm.Config{}).Session(&gorm.Session{PrepareStmt: true}))
	},
	"GORM with dbresolver": func(t *testing.T, s server) library {
		primary := s.pool(t)
		db := openGORM(t, s, assentsql.OpenDB(s.resource, primary), gorm.Config{})
		replica := dialector(s, assentsql.OpenReplica(s.resource, primary, s.pool(t)))
		must(t, db.Use(dbresolver.Register(dbresolver.Config{Replicas: []gorm.Dialector{replica}})))
		return withGORM(db)
	},
	"sqlx":                          withSQLX,
	"sqlc":                          func(t *testing.T, s server) library { return withSQLC(t, s, false) },
	"sqlc with prepared statements": func(t *testing.T, s server) library { return withSQLC(t, s, true) },
	"ent":                           withEnt,
	"bun":                           withBun,
}

func withGORM(db *gorm.DB) library {
	return library{
		func(ctx context.Context, item Item, then func() error) error {
			return db.WithContext(ctx).Transaction(func(tx *gorm.DB) error {
				return errors.Join(tx.Create(&item).Error, then())
			})
		},
		func(ctx context.Context, item Item) error { return db.WithContext(ctx).Create(&item).Error },
		func(ctx context.Context, id int) (int, error) {
			var item Item
			err := db.WithContext(ctx).First(&item, id).Error
			return item.Amount, err
		}}
}

// finish ends a transaction by the result of its work.
func finish(tx interface {
	Commit() error
	Rollback() error
}, err error) error {
	if err != nil {
		return errors.Join(err, tx.Rollback())
	}
	return tx.Commit()
}

func errorOf[T any](_ T, err error) error { return err }

func withSQLX(t *testing.T, s server) library {
	const insert = "INSERT INTO items VALUES (:id, :amount)"
	db := sqlx.NewDb(s.open(t), s.driver)
	return library{
		func(ctx context.Context, item Item, then func() error) error {
			tx, err := db.BeginTxx(ctx, nil)
			must(t, err)
			return finish(tx, errors.Join(errorOf(tx.NamedExec(insert, item)), then()))
		},
		func(ctx context.Context, item Item) error { return errorOf(db.NamedExecContext(ctx, insert, item)) },
		func(ctx context.Context, id int) (int, error) {
			var item Item
			err := db.GetContext(ctx, &item, db.Rebind("SELECT * FROM items WHERE id = ?"), id)
			return item.Amount, err
		}}
}

// withSQLC makes the calls of the code that sqlc generates, without and with emit_prepared_queries.
func withSQLC(t *testing.T, s server, prepares bool) library {
	db, bind := s.open(t), sqlx.BindType(s.driver)
	insert := sqlx.Rebind(bind, "-- name: Insert :exec\nINSERT INTO items VALUES (?, ?)")
	read := sqlx.Rebind(bind, "-- name: Amount :one\nSELECT amount FROM items WHERE id = ?")
	statements := map[string]*sql.Stmt{}
	for _, query := range []string{insert, read} {
		if prepares {
			statement, err := db.PrepareContext(ctx, query)
			must(t, err)
			statements[query] = statement
		}
	}
	return library{
		func(ctx context.Context, item Item, then func() error) error {
			tx, err := db.BeginTx(ctx, nil)
			must(t, err)
			if prepares {
				_, err = tx.StmtContext(ctx, statements[insert]).ExecContext(ctx, item.ID, item.Amount)
			} else {
				_, err = tx.ExecContext(ctx, insert, item.ID, item.Amount)
			}
			return finish(tx, errors.Join(err, then()))
		},
		func(ctx context.Context, item Item) error {
			if prepares {
				return errorOf(statements[insert].ExecContext(ctx, item.ID, item.Amount))
			}
			return errorOf(db.ExecContext(ctx, insert, item.ID, item.Amount))
		},
		func(ctx context.Context, id int) (amount int, err error) {
			if prepares {
				err = statements[read].QueryRowContext(ctx, id).Scan(&amount)
			} else {
				err = db.QueryRowContext(ctx, read, id).Scan(&amount)
			}
			return amount, err
		}}
}

func openEnt(t *testing.T, s server) *ent.Client {
	return ent.NewClient(ent.Driver(entsql.OpenDB(map[server]string{pg: dialect.Postgres, my: dialect.MySQL}[s], s.open(t))))
}

func withEnt(t *testing.T, s server) library {
	db := openEnt(t, s)
	return library{
		func(ctx context.Context, item Item, then func() error) error {
			tx, err := db.Tx(ctx)
			must(t, err)
			return finish(tx, errors.Join(tx.Item.Create().SetID(item.ID).SetAmount(item.Amount).Exec(ctx), then()))
		},
		func(ctx context.Context, item Item) error {
			must(t, db.Item.Create().SetID(item.ID).SetAmount(0).Exec(ctx))
			return db.Item.UpdateOneID(item.ID).AddAmount(item.Amount).Exec(ctx) // ent begins a transaction for it.
		},
		func(ctx context.Context, id int) (int, error) {
			item, err := db.Item.Get(ctx, id)
			must(t, err)
			return item.Amount, nil
		}}
}

func withBun(t *testing.T, s server) library {
	var db *bun.DB
	if s == pg {
		db = bun.NewDB(s.open(t), pgdialect.New())
	} else {
		db = bun.NewDB(s.open(t), mysqldialect.New())
	}
	return library{
		func(ctx context.Context, item Item, then func() error) error {
			return db.RunInTx(ctx, nil, func(ctx context.Context, tx bun.Tx) error {
				return errors.Join(errorOf(tx.NewInsert().Model(&item).Exec(ctx)), then())
			})
		},
		func(ctx context.Context, item Item) error { return errorOf(db.NewInsert().Model(&item).Exec(ctx)) },
		func(ctx context.Context, id int) (int, error) {
			item := Item{ID: id}
			err := db.NewSelect().Model(&item).WherePK().Scan(ctx)
			return item.Amount, err
		}}
}

// work writes two rows, and reads one back.
func (l library) work(t *testing.T, ctx context.Context, then func() error) error {
	must(t, l.insert(ctx, Item{1, 10}))
	amount, err := l.amount(ctx, 1)
	must(t, err)
	equal(t, amount, 10)
	return l.inTx(ctx, Item{2, 20}, then)
}

const bothRows = "1=10;2=20;"

func TestLibrariesOnOneDatabase(t *testing.T) {
	for _, s := range servers {
		items := s.table(t, "items")
		for name, open := range libraries {
			t.Run(name+" on "+s.resource, func(t *testing.T) {
				l, client := open(t, s), localClient(t)
				for _, c := range []struct {
					inTx, atEnd error
					want        string
				}{{nil, nil, bothRows}, {errBody, nil, ""}, {nil, errBody, ""}, {nil, nil, bothRows}} {
					is(t, client.Scope(ctx, func(ctx context.Context) error {
						return errors.Join(l.work(t, ctx, func() error { return c.inTx }), c.atEnd)
					}), map[string]error{"": errBody}[c.want])
					equal(t, items.take(), c.want)
				}
				is(t, l.work(t, ctx, func() error { return errBody }), errBody) // Without a scope.
				equal(t, items.take(), "1=10;")
			})
		}
	}
}

func TestLibrariesContinueAfterARollback(t *testing.T) {
	t.Setenv("ASSENT_SAFEGUARDS", "1")
	for _, s := range servers {
		items := s.table(t, "items")
		for name, open := range libraries {
			t.Run(name+" on "+s.resource, func(t *testing.T) {
				l := open(t, s)
				must(t, localClient(t).Scope(ctx, func(ctx context.Context) error {
					is(t, l.inTx(ctx, Item{3, 30}, func() error { return errBody }), errBody)
					must(t, l.work(t, ctx, func() error { return nil }))
					is(t, l.inTx(ctx, Item{4, 40}, func() error { return errBody }), errBody)
					equal(t, l.inTx(ctx, Item{1, 50}, func() error { return nil }) != nil, true)
					return nil
				}))
				equal(t, items.take(), bothRows)
			})
		}
	}
}

func TestLibrariesOnTwoDatabases(t *testing.T) {
	tables := []table{pg.table(t, "items"), my.table(t, "items")}
	clients := []*assent.Client{newClient(t, assent.Config{}),
		newClient(t, assent.Config{TestMode: true, Logger: log.New(io.Discard, "", 0)})}
	for name, open := range libraries {
		t.Run(name, func(t *testing.T) {
			a, b := open(t, pg), open(t, my)
			for _, client := range clients {
				for _, order := range [][2]library{{a, b}, {b, a}} {
					for result, want := range map[error]string{nil: bothRows, errBody: ""} {
						is(t, client.Scope(ctx, func(ctx context.Context) error {
							return order[0].work(t, ctx, func() error {
								must(t, order[1].work(t, ctx, func() error { return nil }))
								return result
							})
						}), result)
						equal(t, [2]string{tables[0].take(), tables[1].take()}, [2]string{want, want})
					}
				}
			}
		})
	}
}

func TestEntCommitHooksSeeTheOutcome(t *testing.T) {
	inPG, inMy := pg.table(t, "items"), my.table(t, "items")
	inPG.exec("ALTER TABLE items ADD UNIQUE (amount) DEFERRABLE INITIALLY DEFERRED")
	client, orders, stock := newClient(t, assent.Config{}), openEnt(t, my), withEnt(t, pg)
	for secondAmount, want := range map[int]string{20: "1=1;" + bothRows, 10: ""} {
		seen := ""
		err := client.Scope(ctx, func(ctx context.Context) error {
			tx, err := orders.Tx(ctx)
			must(t, err)
			tx.OnCommit(func(next ent.Committer) ent.Committer {
				return ent.CommitFunc(func(ctx context.Context, tx *ent.Tx) error {
					err := next.Commit(ctx, tx)
					if err == nil {
						seen = inMy.take() + inPG.take()
					}
					return err
				})
			})
			must(t, tx.Item.Create().SetID(1).SetAmount(1).Exec(ctx))
			must(t, errors.Join(stock.insert(ctx, Item{1, 10}), stock.insert(ctx, Item{2, secondAmount})))
			return tx.Commit()
		}, assent.DecideAtCommit())
		equal(t, errors.Is(err, assent.ErrAborted), want == "")
		equal(t, seen, want)
		equal(t, inMy.take()+inPG.take(), "")
	}
}
