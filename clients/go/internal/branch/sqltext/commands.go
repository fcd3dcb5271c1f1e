package sqltext

import (
	"slices"
	"strings"
)

// Verb is the kind of a Command.
type Verb int

// The verbs.
const (
	Savepoint  Verb = iota + 1
	RollbackTo      // A rollback to a savepoint.
	Release         // Of a savepoint.
	Boundary        // Begins, prepares or ends a transaction.
)

// Command is a transaction control statement.
type Command struct {
	Verb Verb
	Name string // Of the savepoint, or the first word of a Boundary.
}

// Commands returns the transaction control statements of a text, in order.
func Commands(sql string, dialect Dialect) []Command {
	if isPlain(sql) {
		return nil
	}
	likely, other := readings(sql, dialect)
	found := likely.commands()
	for _, command := range found {
		if command.Verb == Boundary {
			return found
		}
	}
	for _, command := range other.commands() {
		// MariaDB and MySQL themselves refuse the other boundaries in an XA branch.
		if command.Verb == Boundary && (dialect == PostgreSQL || command.Name == "XA") {
			return append(found, command)
		}
	}
	return found
}

// isPlain is a quick test for a single query or data change.
func isPlain(sql string) bool {
	if strings.Contains(sql, ";") {
		return false
	}
	sql = strings.TrimLeft(sql, " \t\r\n")
	switch strings.ToUpper(sql[:span(sql, isWordByte)]) {
	case "SELECT", "INSERT", "UPDATE", "DELETE", "WITH":
		return true
	}
	return false
}

func (r reading) commands() (found []Command) {
	for _, words := range r.statements {
		name := strings.Trim(words[len(words)-1], "\"`")
		rest := words[1:]
		if len(rest) > 0 && (rest[0] == "WORK" || rest[0] == "TRANSACTION") {
			rest = rest[1:]
		}
		switch {
		case words[0] == "SAVEPOINT":
			found = append(found, Command{Savepoint, name})
		case words[0] == "ROLLBACK" && len(rest) > 0 && rest[0] == "TO":
			found = append(found, Command{RollbackTo, name})
		case words[0] == "RELEASE":
			found = append(found, Command{Release, name})
		case isBoundary(words, rest, r.dialect):
			found = append(found, Command{Boundary, words[0]})
		}
	}
	return found
}

func isBoundary(words, rest []string, dialect Dialect) bool {
	switch words[0] {
	case "COMMIT", "ROLLBACK", "ABORT":
		return true
	case "BEGIN": // In MariaDB, END and a BEGIN with more words belong to compound statements.
		return dialect != MySQL || len(rest) == 0
	case "END":
		return dialect != MySQL
	case "START", "PREPARE":
		return len(words) > 1 && words[1] == "TRANSACTION"
	case "XA":
		return len(rest) == 0 || rest[0] != "RECOVER"
	}
	return false
}

// WhyNotSerializable explains a read that the database's SERIALIZABLE does not track, or returns "".
func WhyNotSerializable(sql string, dialect Dialect) string {
	likely, other := readings(sql, dialect)
	if why := likely.whyNotSerializable(); why != "" {
		return why
	}
	return other.whyNotSerializable()
}

func (r reading) whyNotSerializable() string {
	for _, words := range r.statements {
		has := func(first, second string) bool {
			for i := 1; i < len(words); i++ {
				if words[i-1] == first && words[i] == second {
					return true
				}
			}
			return false
		}
		switch {
		case r.dialect == MySQL:
			if has("AGAINST", "(") && strings.Contains(strings.Join(words, " "), " MATCH ") {
				return "a full-text search is not isolated: search outside this transaction, then read the rows by key"
			}
		case has("ON", "CONFLICT") && has("DO", "NOTHING"):
			return "ON CONFLICT DO NOTHING is not serializable, because it does not lock the existing row: " +
				"use ON CONFLICT (key) DO UPDATE SET key = EXCLUDED.key WHERE false"
		case has("LO_GET", "(") || has("LO_OPEN", "(") || has("LO_EXPORT", "("):
			return "reading a large object is not serializable: use a bytea column, or a snapshot"
		case words[0] == "DO":
			for _, word := range words {
				if isLiteral(word) {
					if why := WhyNotSerializable(valueOf(word, r.backslashes), r.dialect); why != "" {
						return why
					}
				}
			}
		}
	}
	return ""
}

// HasNumberedParameters reports whether a statement uses PostgreSQL's placeholders.
func HasNumberedParameters(sql string) bool {
	likely, _ := readings(sql, PostgreSQL)
	for _, words := range likely.statements {
		if slices.Contains(words, "$1") {
			return true
		}
	}
	return false
}
