// Package sqltext finds transaction control statements, writes and untracked reads in SQL text.
package sqltext

import "strings"

// Dialect selects the rules for quotes and comments.
type Dialect int

// The dialects.
const (
	PostgreSQL Dialect = iota
	MySQL
)

// syntax is a dialect in one mode of the session.
type syntax struct {
	dialect Dialect
	// backslashes is true with standard_conforming_strings off, or without NO_BACKSLASH_ESCAPES.
	backslashes bool
}

// reading is a text as the server reads it in one syntax.
type reading struct {
	syntax
	statements [][]string // Tokens without comments, in upper case except for literals.
	// valid counts the statements before the first with an unterminated quote or a misplaced backslash.
	valid int
}

func (r reading) malformed() bool { return r.valid < len(r.statements) }

// readings returns the likely reading, and the statements that the server would execute in the other mode. Not every
// driver reveals the session's mode.
func readings(sql string, dialect Dialect) (likely, other reading) {
	likely = read(sql, syntax{dialect, dialect == MySQL})
	if !strings.Contains(sql, `\`) {
		return likely, reading{}
	}
	other = read(sql, syntax{dialect, dialect != MySQL})
	if likely.malformed() && !other.malformed() {
		likely, other = other, likely
	}
	if dialect == MySQL {
		other.statements = other.statements[:other.valid]
	} else if other.malformed() && !likely.malformed() { // PostgreSQL parses the whole text first.
		other.statements = nil
	}
	return likely, other
}

func read(sql string, s syntax) reading {
	r := reading{syntax: s}
	var current statement
	malformed := false
	for sql != "" {
		length, skip := s.next(sql)
		if length > len(sql) {
			length, malformed = len(sql), true
		} else if sql[0] == '\\' && !(s.dialect == MySQL && strings.HasPrefix(sql, `\N`)) { // That is NULL.
			malformed = true
		}
		ends := sql[0] == ';' && !current.inBody
		if !skip && !ends {
			current.add(sql[:length])
		}
		if sql = sql[length:]; (ends || sql == "") && len(current.words) > 0 {
			r.statements, current = append(r.statements, current.words), statement{}
			if !malformed {
				r.valid++
			}
		}
	}
	return r
}

// statement collects tokens.
type statement struct {
	words  []string
	depth  int  // Of parentheses.
	inBody bool // In a routine's BEGIN ATOMIC ... END, a semicolon does not end the statement.
}

func (s *statement) add(token string) {
	if !isLiteral(token) {
		token = strings.ToUpper(token)
	}
	switch last := len(s.words) - 1; {
	case token == "(":
		s.depth++
	case token == ")":
		s.depth--
	case token == "ATOMIC" && s.depth == 0 && s.createsRoutine() && s.words[last] == "BEGIN":
		s.inBody = true
	case token == "END" && s.inBody && (s.words[last] == ";" || s.words[last] == "ATOMIC"):
		s.inBody = false
	}
	s.words = append(s.words, token)
}

func (s *statement) createsRoutine() bool {
	if len(s.words) < 4 || s.words[0] != "CREATE" {
		return false
	}
	kind := s.words[1]
	if kind == "OR" {
		kind = s.words[3]
	}
	return kind == "FUNCTION" || kind == "PROCEDURE"
}

// next returns the length of the first token, and whether that is white space or a comment. The length of an
// unterminated quote exceeds that of the text.
func (s syntax) next(text string) (length int, skip bool) {
	if text[0] <= ' ' {
		return 1, true
	}
	special := nextInPostgreSQL
	if s.dialect == MySQL {
		special = nextInMySQL
	}
	if length, skip = special(text, s.backslashes); length > 0 {
		return length, skip
	}
	if !isWordByte(text[0]) {
		return 1, false
	}
	return span(text, func(c byte) bool { return isWordByte(c) || c == '$' }), false
}

func nextInPostgreSQL(s string, backslashes bool) (length int, skip bool) {
	switch {
	case strings.HasPrefix(s, "--"):
		return span(s, func(c byte) bool { return c != '\n' && c != '\r' }), true
	case strings.HasPrefix(s, "/*"):
		return nestedComment(s), true
	case s[0] == '"':
		return quoted(s, false), false
	case s[0] == '\'' || isEscapeString(s):
		return scanString(s, backslashes, nil), false
	case s[0] == '$':
		if digits := span(s[1:], isDigit); digits > 0 {
			return 1 + digits, false
		}
		if end := 1 + span(s[1:], isWordByte); end < len(s) && s[end] == '$' {
			return through(s, end+1, s[:end+1]), false
		}
	}
	return 0, false
}

func nextInMySQL(s string, backslashes bool) (length int, skip bool) {
	switch {
	case s[0] == '#' || strings.HasPrefix(s, "--") && (len(s) == 2 || s[2] <= ' '):
		return through(s, 0, "\n"), true
	case strings.HasPrefix(s, "/*!") || strings.HasPrefix(s, "/*M!"): // The server executes the contents.
		start := strings.IndexByte(s, '!') + 1
		return start + span(s[start:], isDigit), true
	case strings.HasPrefix(s, "/*"):
		return through(s, 2, "*/"), true
	case strings.HasPrefix(s, "*/") && !strings.HasPrefix(s, "*/*"):
		return 2, true
	case s[0] == '\'' || s[0] == '"' || s[0] == '`':
		return quoted(s, backslashes && s[0] != '`'), false
	}
	return 0, false
}

func nestedComment(s string) int {
	for i, depth := 0, 0; i+1 < len(s); i++ {
		switch s[i : i+2] {
		case "/*":
			depth, i = depth+1, i+1
		case "*/":
			if depth, i = depth-1, i+1; depth == 0 {
				return i + 1
			}
		}
	}
	return len(s)
}

// through returns the length of s up to and including the first end at or after from.
func through(s string, from int, end string) int {
	if i := strings.Index(s[from:], end); i >= 0 {
		return from + i + len(end)
	}
	return len(s)
}

func span(s string, matches func(byte) bool) (length int) {
	for length < len(s) && matches(s[length]) {
		length++
	}
	return length
}

func isDigit(c byte) bool { return '0' <= c && c <= '9' }

func isWordByte(c byte) bool {
	return isDigit(c) || c == '_' || c >= 0x80 || 'a' <= c|0x20 && c|0x20 <= 'z'
}
