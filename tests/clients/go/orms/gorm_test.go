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
	"gorm.io/driver/mysql"
	"gorm.io/driver/postgres"
	"gorm.io/gorm"
	"gorm.io/gorm/logger"
	"gorm.io/plugin/dbresolver"
)

func dialector(s server, db *sql.DB) gorm.Dialector {
	if s == pg {
		return postgres.New(postgres.Config{Conn: db})
	}
	return mysql.New(mysql.Config{Conn: db})
}

func openGORM(t *testing.T, s server, db *sql.DB, config gorm.Config) *gorm.DB {
	config.Logger = logger.Discard
	orm, err := gorm.Open(dialector(s, db), &config)
	must(t, err)
	return orm
}

// TestGORMStaysOnAHandle gives GORM a handle in place of a sql.Tx.
func TestGORMStaysOnAHandle(t *testing.T) {
	for _, s := range servers {
		items, pool, client := s.table(t, "items"), s.pool(t), newClient(t, assent.Config{})
		orm, source := openGORM(t, s, pool, gorm.Config{}), assentsql.New(s.resource, pool)
		must(t, orm.Use(dbresolver.Register(dbresolver.Config{Replicas: []gorm.Dialector{dialector(s, s.pool(t))}})))
		run := func(work func(*gorm.DB) error) error {
			return client.Run(ctx, func(tx *assent.Tx) error {
				db := orm.WithContext(ctx)
				db.Statement.ConnPool = source.In(tx)
				return work(db)
			})
		}
		prepared := &gorm.Session{PrepareStmt: true}
		for result, want := range map[error]string{nil: "1=1;2=2;3=3;4=4;5=5;", errBody: ""} {
			is(t, run(func(db *gorm.DB) error {
				must(t, db.Session(prepared).Create(&Item{1, 1}).Error)
				must(t, db.CreateInBatches([]Item{{2, 2}, {3, 3}, {4, 4}}, 2).Error)
				must(t, db.Transaction(func(db *gorm.DB) error { return db.Create(&Item{5, 5}).Error }))
				is(t, db.Transaction(func(db *gorm.DB) error { return errors.Join(db.Create(&Item{6, 6}).Error, errBody) }), errBody)
				must(t, db.First(&Item{}, 5).Error)
				return result
			}), result)
			equal(t, items.take(), want)
		}

		ofPool, err := pool.Prepare("INSERT INTO items VALUES (7, 7)")
		must(t, err)
		for _, refused := range []func(*gorm.DB){
			func(db *gorm.DB) { db.Commit() },
			func(db *gorm.DB) { db.Rollback() },
			func(db *gorm.DB) { db.Statement.ConnPool.(gorm.Tx).StmtContext(ctx, ofPool).Exec() },
		} {
			is(t, run(func(db *gorm.DB) error {
				must(t, db.Create(&Item{1, 1}).Error)
				refused(db)
				return nil
			}), assent.ErrAborted)
			equal(t, items.take(), "")
		}
	}
}

func TestGORMInTheTransactionOfATest(t *testing.T) {
	client := newClient(t, assent.Config{TestMode: true, Logger: log.New(io.Discard, "", 0)})
	for _, s := range servers {
		items, tx := s.table(t, "items"), openGORM(t, s, s.open(t), gorm.Config{}).Begin()
		for _, result := range []error{errBody, nil} {
			is(t, client.Scope(ctx, func(ctx context.Context) error {
				return errors.Join(withGORM(tx).work(t, ctx, func() error { return nil }), result)
			}), result)
		}
		var count int64
		must(t, tx.Model(&Item{}).Count(&count).Error)
		must(t, tx.Rollback().Error)
		equal(t, count, 2)
		equal(t, items.take(), "")
	}
}

func TestGORMNeedsAContextWithSafeguards(t *testing.T) {
	newClient(t, assent.Config{Safeguards: true})
	for _, s := range servers {
		db := openGORM(t, s, s.open(t), gorm.Config{})
		outside := db.WithContext(assent.WithoutTransaction(ctx))
		is(t, db.AutoMigrate(&Item{}), assent.ErrInvalid)
		must(t, outside.AutoMigrate(&Item{}))
		must(t, outside.AutoMigrate(&Item{}))
		must(t, outside.Create(&Item{1, 1}).Error)
		for _, session := range []gorm.Session{{}, {SkipDefaultTransaction: true}, {SkipDefaultTransaction: true, PrepareStmt: true}} {
			is(t, db.Session(&session).Create(&Item{2, 2}).Error, assent.ErrInvalid)
			var items []Item
			must(t, db.Session(&session).Find(&items).Error)
			equal(t, len(items), 1)
		}
		must(t, outside.Migrator().DropTable(&Item{}))
	}
}

func TestGORMMigratesOutsideAScope(t *testing.T) {
	for _, s := range servers {
		db := openGORM(t, s, s.open(t), gorm.Config{})
		must(t, db.AutoMigrate(&Item{}))
		must(t, db.AutoMigrate(&Item{})) // This time it reads the column types.
		must(t, db.Migrator().DropTable(&Item{}))
	}
}
