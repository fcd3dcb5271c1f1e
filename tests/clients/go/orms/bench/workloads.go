package main

import (
	"context"
	"database/sql"
	"fmt"
	"log"
	"math/rand/v2"

	"assent.example/assent.git/clients/go/internal/branch/sqltext"
	_ "github.com/go-sql-driver/mysql"
	_ "github.com/jackc/pgx/v5/stdlib"
	"gorm.io/driver/mysql"
	"gorm.io/driver/postgres"
	"gorm.io/gorm"
)

type server struct{ name, resource, driver, variable, parameter, durable string }

var (
	postgreSQL = server{"PostgreSQL", "bank_pg", "pgx", "GO_TEST_POSTGRESQL_DSN", "$1",
		"SELECT current_setting('fsync') = 'on' AND current_setting('synchronous_commit') = 'on'"}
	mariaDB = server{"MariaDB", "bank_my", "mysql", "GO_TEST_MARIADB_DSN", "?",
		"SELECT @@innodb_flush_log_at_trx_commit = 1"}
)

func (s server) checkDurable(pool *sql.DB) {
	var durable bool
	if must(0, pool.QueryRow(s.durable).Scan(&durable)); !durable {
		log.Fatalf("%s does not sync its commits", s.name)
	}
}

// frameworks return one point read or update in their own transaction, and the same in an XA transaction without Assent.
var frameworks = []struct {
	name string
	open func(s server, db *sql.DB, writes bool) (own, bare request)
}{{"database/sql", openSQL}, {"GORM", openGORM}}

func openSQL(s server, db *sql.DB, writes bool) (own, bare request) {
	query := "SELECT balance FROM wallets WHERE id = " + s.parameter
	update := "UPDATE wallets SET balance = balance + 1 WHERE id = " + s.parameter
	work := func(ctx context.Context, tx gorm.ConnPool, id int) error {
		if !writes {
			return tx.QueryRowContext(ctx, query, id).Scan(new(int64))
		}
		_, err := tx.ExecContext(ctx, update, id)
		return err
	}
	return func(ctx context.Context, id int) error {
		tx, err := db.BeginTx(ctx, nil)
		if err != nil {
			return err
		}
		defer tx.Rollback()
		if err := work(ctx, tx, id); err != nil {
			return err
		}
		return tx.Commit()
	}, inXA(db, work)
}

type wallet struct {
	ID      int
	Balance int64
}

func openGORM(s server, db *sql.DB, writes bool) (own, bare request) {
	dialect := postgres.New(postgres.Config{Conn: db})
	if s == mariaDB {
		dialect = mysql.New(mysql.Config{Conn: db})
	}
	orm := must(gorm.Open(dialect))
	work := func(tx *gorm.DB, id int) error {
		if !writes {
			return tx.Take(&wallet{}, id).Error
		}
		return tx.Model(&wallet{}).Where("id = ?", id).Update("balance", gorm.Expr("balance + 1")).Error
	}
	own = func(ctx context.Context, id int) error {
		return orm.WithContext(ctx).Transaction(func(tx *gorm.DB) error { return work(tx, id) })
	}
	return own, inXA(db, func(ctx context.Context, conn gorm.ConnPool, id int) error {
		tx := orm.Session(&gorm.Session{Context: ctx, SkipDefaultTransaction: true})
		tx.Statement.ConnPool = conn
		return work(tx, id)
	})
}

// inXA sends the statements that a scope sends to MariaDB. It shows the server's share of the cost.
func inXA(db *sql.DB, work func(context.Context, gorm.ConnPool, int) error) request {
	return func(ctx context.Context, id int) error {
		conn, err := db.Conn(ctx)
		if err != nil {
			return err
		}
		defer conn.Close()
		name := fmt.Sprintf("%032x", rand.Uint64())
		xid := "'" + name + "','bank_my',1"
		if _, err := conn.ExecContext(ctx, "XA START "+xid); err != nil {
			return err
		}
		if err := work(ctx, conn, id); err != nil {
			return err
		}
		_, err = conn.ExecContext(context.Background(), sqltext.LocalCommit(xid, name, true)[0])
		return err
	}
}
