package system

import (
	"database/sql"
	"encoding/json"
	"fmt"
	"reflect"
	"testing"
	"time"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assentsql"
	"github.com/jackc/pgx/v5/pgtype"
)

func TestHandleScansAsItsDriverDoes(t *testing.T) {
	client := newClient(t, assent.Config{})
	for _, driverName := range []string{"pgx/v5", "postgres"} {
		pool := openSQL(t, driverName, addresses[pg])
		db := assentsql.New(pg, pool)
		for expression, target := range map[string]any{
			"ARRAY[1, 2]":        []int64{},
			"ARRAY[3, 4]":        pgtype.FlatArray[byte]{},
			"ARRAY['a']":         []int64{},
			"NULL::int[]":        &[]int64{},
			"int4range(1, 5)":    pgtype.Range[int32]{},
			`'{"a": 1}'::json`:   map[string]int{},
			"'[1]'::json":        json.RawMessage{},
			"'2020-01-02'::date": time.Time{},
			"'ab'::bytea":        []byte{},
			"7":                  &sql.NullString{},
			"'x'":                0,
		} {
			scan := func(row *sql.Row) []any {
				var before, after int
				value := reflect.New(reflect.TypeOf(target))
				err := row.Scan(&before, value.Interface(), &after)
				return []any{before, value.Elem().Interface(), after, fmt.Sprint(err)}
			}
			query := "SELECT 1, " + expression + ", 2"
			want := scan(pool.QueryRow(query))
			must(t, client.Run(ctx, func(tx *assent.Tx) error {
				if got := scan(db.In(tx).QueryRowContext(ctx, query)); !reflect.DeepEqual(got, want) {
					t.Errorf("%s, %s: got %v, want %v", driverName, expression, got, want)
				}
				return nil
			}, assent.Using(db)))
		}
	}
}
