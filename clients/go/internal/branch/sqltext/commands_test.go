package sqltext

import (
	"reflect"
	"testing"

	"assent.example/assent.git/clients/go/internal/testsupport/vectors"
)

type screening struct {
	Dialect, SQL string
	Control      []string
	Untracked    bool
}

func TestScreeningVectors(t *testing.T) {
	// The session's mode is unknown, so a text that has a vector for each mode gets the stricter result.
	strictest := map[[2]string]screening{}
	for _, v := range vectors.Read[screening](t, "screening.json") {
		key := [2]string{v.Dialect, v.SQL}
		if len(v.Control) == 0 {
			v.Control = strictest[key].Control
		}
		v.Untracked = v.Untracked || strictest[key].Untracked
		strictest[key] = v
	}
	verbs := map[string]Verb{"SAVEPOINT": Savepoint, "ROLLBACK_TO": RollbackTo,
		"BEGIN": Boundary, "COMMIT": Boundary, "ROLLBACK": Boundary, "FORBIDDEN": Boundary}
	for _, v := range strictest {
		dialect := map[string]Dialect{"postgresql": PostgreSQL, "mysql": MySQL}[v.Dialect]
		var got, want []Verb
		for _, command := range Commands(v.SQL, dialect) {
			if command.Verb != Release { // The vectors omit it.
				got = append(got, command.Verb)
			}
		}
		for _, name := range v.Control {
			want = append(want, verbs[name])
		}
		if why := WhyNotSerializable(v.SQL, dialect); !reflect.DeepEqual(got, want) || (why != "") != v.Untracked {
			t.Errorf("%+v: got %v and %q", v, got, why)
		}
		for end := range v.SQL { // No truncated text may panic or hang.
			Commands(v.SQL[:end], dialect)
			WhyNotSerializable(v.SQL[:end], dialect)
		}
	}
}

func TestCommands(t *testing.T) {
	for _, c := range []struct {
		dialect Dialect
		sql     string
		want    []Command
	}{
		{PostgreSQL, `SAVEPOINT a; RELEASE b; ROLLBACK WORK TO SAVEPOINT "A"`, []Command{{Savepoint, "A"}, {Release, "B"}, {RollbackTo, "A"}}},
		{PostgreSQL, "SELECT $1, a$b$; COMMIT; SELECT $2", []Command{{Boundary, "COMMIT"}}},
		{PostgreSQL, `SELECT '\''; COMMIT --'`, []Command{{Boundary, "COMMIT"}}}, // Valid in both modes.
		{PostgreSQL, "CREATE FUNCTION f(begin atomic) RETURN 1; COMMIT", []Command{{Boundary, "COMMIT"}}},
		{MySQL, "ROLLBACK TO `a`", []Command{{RollbackTo, "A"}}},
		{MySQL, `SELECT 'it\'s done; commit; that\'s all'`, nil},
		{MySQL, `SELECT \N, '\'; XA END 0x61 # '`, []Command{{Boundary, "XA"}}},
	} {
		if got := Commands(c.sql, c.dialect); !reflect.DeepEqual(got, c.want) {
			t.Errorf("%q: got %v, want %v", c.sql, got, c.want)
		}
	}
}
