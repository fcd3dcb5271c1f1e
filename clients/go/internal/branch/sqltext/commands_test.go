package sqltext

import (
	"fmt"
	"testing"
)

func TestCommands(t *testing.T) {
	for _, c := range []struct {
		dialect   Dialect
		sql, want string
	}{
		{PostgreSQL, "", ""},
		{PostgreSQL, "SELECT 'COMMIT'", ""},
		{PostgreSQL, " commit ", "!COMMIT"},
		{PostgreSQL, "END; ABORT; START TRANSACTION; BEGIN READ ONLY", "!END!ABORT!START!BEGIN"},
		{PostgreSQL, "PREPARE TRANSACTION 'a'; PREPARE p AS SELECT 1", "!PREPARE"},
		{PostgreSQL, "SELECT 1 -- ; COMMIT", ""},
		{PostgreSQL, "SELECT 1 -- a\r; COMMIT", "!COMMIT"},
		{PostgreSQL, "/* a /* b */ ; COMMIT */ SELECT 1", ""},
		{PostgreSQL, "/* a /* b */ */ROLLBACK AND CHAIN", "!ROLLBACK"},
		{PostgreSQL, `SELECT 'a''; COMMIT', "b;COMMIT"`, ""},
		{PostgreSQL, `SELECT E'\'; COMMIT'`, ""},
		{PostgreSQL, `SELECT '\'; COMMIT`, "!COMMIT"},
		{PostgreSQL, `SELECT '\''; COMMIT`, "!COMMIT"}, // With standard_conforming_strings off.
		{PostgreSQL, "DO $a$ BEGIN $$; COMMIT; END $a$", ""},
		{PostgreSQL, "SELECT $1, a$b$; COMMIT; SELECT $2", "!COMMIT"},
		{PostgreSQL, "CREATE FUNCTION f() BEGIN ATOMIC SELECT CASE WHEN a THEN 1 END; END; COMMIT", "!COMMIT"},
		{PostgreSQL, `SAVEPOINT a; RELEASE b; ROLLBACK WORK TO SAVEPOINT "A"`, "+A-A"},
		{MySQL, "BEGIN WORK", "!BEGIN"},
		{MySQL, "BEGIN NOT ATOMIC SELECT 1; END", ""},
		{MySQL, "XA END 'a'; XA RECOVER", "!XA"},
		{MySQL, "/*!50000 COMMIT */", "!COMMIT"},
		{MySQL, "SELECT 1 # ; COMMIT", ""},
		{MySQL, "SELECT 1--1; COMMIT", "!COMMIT"},
		{MySQL, "SELECT \"\\\"; COMMIT\", `;COMMIT`", ""},
		{MySQL, "ROLLBACK TO `a`", "-A"},
	} {
		got := ""
		for _, command := range Commands(c.sql, c.dialect) {
			got += fmt.Sprint(map[Verb]string{Boundary: "!", Savepoint: "+", RollbackTo: "-"}[command.Verb], command.Name)
		}
		if got != c.want {
			t.Errorf("%q: got %q, want %q", c.sql, got, c.want)
		}
		for end := range c.sql { // No truncated text may panic or hang.
			Commands(c.sql[:end], c.dialect)
			WhyNotSerializable(c.sql[:end], c.dialect)
		}
	}
}

func TestUntrackedReads(t *testing.T) {
	for _, c := range []struct {
		dialect Dialect
		sql     string
		refused bool
	}{
		{PostgreSQL, "insert into t values (1) on conflict (id) do nothing", true},
		{PostgreSQL, "INSERT INTO t VALUES ('ON CONFLICT DO NOTHING')", false},
		{PostgreSQL, "INSERT INTO t VALUES (1) ON CONFLICT (id) DO UPDATE SET id = 1", false},
		{PostgreSQL, "DO $x$ BEGIN PERFORM lo_get (1); END $x$", true},
		{MySQL, "SELECT 1 FROM t WHERE MATCH (a) AGAINST ('b')", true},
		{MySQL, "SELECT against FROM t", false},
	} {
		if why := WhyNotSerializable(c.sql, c.dialect); (why != "") != c.refused {
			t.Errorf("%q: got %q", c.sql, why)
		}
	}
}
