// Package sqltext finds transaction control statements and untracked reads in SQL text.
package sqltext

import "strings"

// Dialect selects the rules for quotes and comments.
type Dialect int

// The dialects.
const (
	PostgreSQL Dialect = iota
	MySQL
	postgreSQLBackslashes // With standard_conforming_strings off.
)

// statements splits the text into statements of upper-case tokens, without comments.
func statements(sql string, dialect Dialect) (all [][]string) {
	var words []string
	inFunction := false // In BEGIN ATOMIC ... END, a semicolon does not end the statement.
	for sql != "" {
		length, skip := next(sql, dialect)
		token := sql[:length]
		sql = sql[length:]
		if skip {
			continue
		}
		if token == ";" && !inFunction {
			if len(words) > 0 {
				all = append(all, words)
			}
			words = nil
			continue
		}
		token = strings.ToUpper(token)
		if len(words) > 0 && words[0] == "CREATE" {
			last := words[len(words)-1]
			if token == "ATOMIC" && last == "BEGIN" {
				inFunction = true
			} else if token == "END" && (last == ";" || last == "ATOMIC") {
				inFunction = false
			}
		}
		words = append(words, token)
	}
	if len(words) > 0 {
		all = append(all, words)
	}
	return all
}

// next returns the length of the first token, and whether that is white space or a comment.
func next(s string, dialect Dialect) (length int, skip bool) {
	if s[0] <= ' ' {
		return 1, true
	}
	special := nextInPostgreSQL
	if dialect == MySQL {
		special = nextInMySQL
	}
	if length, skip = special(s); length > 0 {
		return length, skip
	}
	if s[0] == '\'' {
		return quoted(s, dialect != PostgreSQL), false
	}
	if !isWordByte(s[0]) {
		return 1, false
	}
	return span(s, func(c byte) bool { return isWordByte(c) || c == '$' }), false
}

func nextInPostgreSQL(s string) (length int, skip bool) {
	switch {
	case strings.HasPrefix(s, "--"):
		return span(s, func(c byte) bool { return c != '\n' && c != '\r' }), true
	case strings.HasPrefix(s, "/*"):
		return nestedComment(s), true
	case s[0] == '"':
		return quoted(s, false), false
	case strings.HasPrefix(s, "E'") || strings.HasPrefix(s, "e'"):
		return 1 + quoted(s[1:], true), false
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

func nextInMySQL(s string) (length int, skip bool) {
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
	case s[0] == '"' || s[0] == '`':
		return quoted(s, s[0] == '"'), false
	}
	return 0, false
}

func quoted(s string, backslashes bool) int {
	for i := 1; i < len(s); i++ {
		switch {
		case backslashes && s[i] == '\\', s[i] == s[0] && i+1 < len(s) && s[i+1] == s[0]:
			i++
		case s[i] == s[0]:
			return i + 1
		}
	}
	return len(s)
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
