package sqltext

import "strings"

// IsRead reports whether a text only reads, on any server that would accept it. A locking read does not count.
// It cannot see what the application's own functions do.
func IsRead(sql string) bool {
	accepted := false
	for _, dialect := range []Dialect{PostgreSQL, MySQL} {
		likely, other := readings(sql, dialect)
		if likely.inAnotherDialect() {
			continue
		}
		if accepted = true; !likely.onlyReads() || !other.onlyReads() {
			return false
		}
	}
	return accepted
}

// inAnotherDialect recognizes a leading comment or a quote that this dialect rejects before it runs anything.
func (r reading) inAnotherDialect() bool {
	for i, words := range r.statements {
		if i == 0 && (words[0] == "#" || words[0] == "-") {
			return true
		}
		for _, word := range words {
			if word == "`" && r.dialect == PostgreSQL {
				return true
			}
		}
	}
	return false
}

func (r reading) onlyReads() bool {
	for _, words := range r.statements {
		for len(words) > 1 && words[0] == "(" {
			words = words[1:]
		}
		switch words[0] {
		case "SELECT", "WITH", "VALUES", "TABLE", "SHOW", "EXPLAIN", "DESCRIBE", "DESC":
		default:
			return false
		}
		for _, word := range words {
			switch word {
			case "INSERT", "UPDATE", "DELETE", "MERGE", "INTO", "ANALYZE", "ANALYSE", "ASSENT_PUBLISH", "ASSENT_STEP",
				"SETVAL", "PG_NOTIFY", "LO_CREATE", "LO_FROM_BYTEA", "LO_PUT", "LO_UNLINK":
				return false
			}
		}
	}
	return true
}

// LocksForUpdate reports whether a text has the clause FOR UPDATE or FOR NO KEY UPDATE.
func LocksForUpdate(sql string, dialect Dialect) bool {
	if !strings.Contains(strings.ToUpper(sql), "FOR") {
		return false
	}
	likely, _ := readings(sql, dialect)
	for _, words := range likely.statements {
		for i := 2; i < len(words); i++ {
			if words[i] == "UPDATE" && (words[i-1] == "FOR" || words[i-2] == "NO" && words[i-1] == "KEY") {
				return true
			}
		}
	}
	return false
}
