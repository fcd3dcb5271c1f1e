package sqltext

import "testing"

func TestIsRead(t *testing.T) {
	for want, texts := range map[bool][]string{
		true: {"", "select 1;", "(SELECT 1) UNION (SELECT 2)", "WITH a AS (SELECT 1) TABLE a", "SHOW CREATE TABLE t",
			"-- name: Update :one\nSELECT 'delete'", "--comment\nSELECT 1", "# comment\nSELECT 1", "SELECT `update` FROM t",
			`SELECT "update", a #> '{b}' FROM t`, `SELECT 'it\'s'`, "EXPLAIN SELECT 1"},
		false: {"INSERT INTO t VALUES (1) RETURNING 1", "WITH a AS (DELETE FROM t RETURNING 1) SELECT 1", "SELECT 1; DROP TABLE t",
			"SELECT 1 INTO t", "SELECT 1 FROM t FOR UPDATE", "CALL p()", "SET x = 1", "EXPLAIN ANALYZE EXECUTE p", "name",
			"SELECT pg_notify('a', 'b')", "/*! DELETE FROM t */", "SELECT 1 # 2; DELETE FROM t", "--comment\nDELETE FROM t",
			`SELECT '\'; DELETE FROM t; -- '`, "#\nDELETE FROM `t`", "SELECT public.assent_publish($1, $2, $3)",
			"select assent_step($1, $2, 'message')"},
	} {
		for _, sql := range texts {
			if got := IsRead(sql); got != want {
				t.Errorf("%q: got %v", sql, got)
			}
		}
	}
}
