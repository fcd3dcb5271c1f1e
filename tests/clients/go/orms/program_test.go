package orms

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"

	"assent.example/assent.git/clients/go/assent"
	"github.com/go-sql-driver/mysql"
	"github.com/jackc/pgx/v5/pgconn"
	"gorm.io/gorm"
	"gorm.io/gorm/clause"
)

// This file generates and runs the programs of the differential test.

var (
	tableNames = [2]string{"left_items", "right_items"}
	errHook    = errors.New("the hook failed")
)

// step is a call of GORM, or a nested transaction if it has children.
type step struct {
	Verb       string
	Table      int
	ID, Amount int
	Prepared   bool           // It runs in a prepared session.
	Caught     bool           // The program continues after its error.
	Scope      *assent.Client // If set, a block is a nested scope of this client.
	Children   []step
}

var verbs = []string{"create", "create", "create", "batches", "save", "upsert", "update", "delete", "first", "sum",
	"locked", "rows", "invalid", "block", "block", "failing block", "panicking block"}

// generate uses only the given tables.
func generate(random *rand.Rand, depth int, tables ...int) (steps []step) {
	for range 1 + random.IntN(5-depth) {
		s := step{Verb: verbs[random.IntN(len(verbs))], Table: tables[random.IntN(len(tables))], ID: 1 + random.IntN(6),
			Amount: random.IntN(20), Prepared: random.IntN(4) == 0, Caught: random.IntN(5) > 0}
		if s.Verb == "block" || s.Verb == "failing block" || s.Verb == "panicking block" {
			if depth == 3 {
				continue
			}
			s.Children = generate(random, depth+1, tables...)
		}
		steps = append(steps, s)
	}
	return steps
}

// hooked has hooks that write in the statement's transaction, and fail for some amounts.
type hooked struct {
	ID     int `gorm:"autoIncrement:false"`
	Amount int
}

func (h *hooked) AfterCreate(tx *gorm.DB) error {
	trace := tx.Statement.Context.Value(traceKey{}).(*[]string)
	if *trace = append(*trace, fmt.Sprint("hook ", h.ID)); h.Amount == 0 {
		return errHook
	}
	return tx.Exec("UPDATE "+tx.Statement.Table+" SET amount = amount + 100 WHERE id = ?", h.ID).Error
}

type traceKey struct{}

// handles holds the *gorm.DB of each table. They are equal if one database has both.
type handles [2]*gorm.DB

// transaction calls f in a transaction, or a nested one, of each database.
func (h handles) transaction(f func(handles) error) error {
	return h[0].Transaction(func(left *gorm.DB) error {
		if h[0] == h[1] {
			return f(handles{left, left})
		}
		return h[1].Transaction(func(right *gorm.DB) error { return f(handles{left, right}) })
	})
}

func (h handles) run(steps []step, trace *[]string) error {
	for _, s := range steps {
		result, err := h.perform(s, trace)
		if *trace = append(*trace, fmt.Sprint(s.Verb, ": ", result, " ", kindOf(err))); err != nil && !s.Caught {
			return err
		}
	}
	return nil
}

func (h handles) perform(s step, trace *[]string) (result any, err error) {
	db, row := h[s.Table].Session(&gorm.Session{PrepareStmt: s.Prepared}).Table(tableNames[s.Table]), hooked{s.ID, s.Amount}
	switch s.Verb {
	case "create":
		db = db.Create(&row)
	case "batches":
		db = db.CreateInBatches([]hooked{{s.ID + 10, 1}, {s.ID + 20, 2}, row}, 2)
	case "save":
		db = db.Save(&row)
	case "upsert":
		db = db.Clauses(clause.OnConflict{UpdateAll: true}).Create(&row)
	case "update":
		db = db.Where("id <= ?", s.ID).Update("amount", gorm.Expr("amount + ?", s.Amount))
	case "delete":
		db = db.Delete(&row)
	case "first":
		db = db.First(&row)
	case "locked":
		db = db.Clauses(clause.Locking{Strength: "UPDATE"}).Find(&row)
	case "sum":
		db = db.Select("coalesce(sum(amount), 0)").Scan(&row.Amount)
	case "invalid":
		db = db.Exec("SELECT missing FROM " + tableNames[s.Table])
	case "rows":
		rows, err := db.Order("id").Rows()
		if err != nil {
			return nil, err
		}
		if rows.Next() { // The others stay unread.
			err = rows.Scan(&row.ID, &row.Amount)
		}
		return row, errors.Join(err, rows.Close())
	default:
		return nil, h.block(s, trace)
	}
	return fmt.Sprint(db.RowsAffected, row), db.Error
}

func (h handles) block(s step, trace *[]string) (err error) {
	defer func() {
		if panicked := recover(); panicked == errBody {
			err = errBody
		} else if panicked != nil {
			panic(panicked)
		}
	}()
	enter := h.transaction
	if s.Scope != nil {
		enter = func(f func(handles) error) error {
			return s.Scope.Scope(h[0].Statement.Context, func(ctx context.Context) error { return f(on(ctx, h[0], h[1])) })
		}
	}
	return enter(func(h handles) error {
		if err := h.run(s.Children, trace); err != nil || s.Verb == "block" {
			return err
		} else if s.Verb == "panicking block" {
			panic(errBody)
		}
		return errBody
	})
}

// kindOf returns the type and the code or text of an error.
func kindOf(err error) string {
	var refusal *pgconn.PgError
	if errors.As(err, &refusal) && refusal.Code == "25P02" { // Its type depends on the statement cache of pgx.
		err = refusal
	}
	switch e := err.(type) {
	case nil:
		return "ok"
	case *pgconn.PgError:
		return "PgError " + e.Code
	case *mysql.MySQLError:
		return fmt.Sprint("MySQLError ", e.Number)
	}
	return fmt.Sprintf("%T %v", err, err)
}
