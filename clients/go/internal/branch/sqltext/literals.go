package sqltext

import (
	"regexp"
	"strconv"
	"strings"
)

// PostgreSQL joins two strings that only white space with a newline separates.
var continuation = regexp.MustCompile(`^[ \t\f\v]*(--[^\n\r]*)?[\n\r]([\s\v]|--[^\n\r]*[\n\r])*'`)

func isEscapeString(s string) bool { return strings.HasPrefix(s, "E'") || strings.HasPrefix(s, "e'") }

func isLiteral(token string) bool {
	return token[0] == '\'' || isEscapeString(token) || token[0] == '$' && strings.Contains(token[1:], "$")
}

// quoted returns the length of a quoted token, or more than len(s) if that is unterminated.
func quoted(s string, backslashes bool) int {
	for i := 1; i < len(s); i++ {
		switch {
		case backslashes && s[i] == '\\', s[i] == s[0] && i+1 < len(s) && s[i+1] == s[0]:
			i++
		case s[i] == s[0]:
			return i + 1
		}
	}
	return len(s) + 1
}

// scanString is quoted for a string of PostgreSQL. It writes the value to value, unless that is nil.
func scanString(s string, backslashes bool, value *strings.Builder) int {
	start := 0
	if isEscapeString(s) {
		start, backslashes = 1, true
	}
	for {
		end := start + quoted(s[start:], backslashes)
		if end > len(s) {
			return end
		}
		if value != nil {
			unescape(s[start+1:end-1], backslashes, value)
		}
		gap := continuation.FindString(s[end:])
		if gap == "" {
			return end
		}
		start = end + len(gap) - 1
	}
}

func unescape(s string, backslashes bool, value *strings.Builder) {
	for s != "" {
		if escape := backslashes && s[0] == '\\'; escape || s[0] == '\'' {
			if c, _, rest, err := strconv.UnquoteChar(s, 0); escape && err == nil {
				value.WriteRune(c)
				s = rest
				continue
			}
			s = s[1:]
		}
		value.WriteByte(s[0])
		s = s[1:]
	}
}

// valueOf returns the contents of a literal of PostgreSQL.
func valueOf(literal string, backslashes bool) string {
	if literal[0] == '$' {
		tag := literal[:through(literal, 1, "$")]
		return strings.TrimSuffix(literal[len(tag):], tag)
	}
	var value strings.Builder
	scanString(literal, backslashes, &value)
	return value.String()
}
