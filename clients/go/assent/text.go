package assent

import (
	"fmt"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"assent.example/assent.git/clients/go/internal/values"
)

func checkText(name, value string, bytesMax int) error {
	if len(value) > bytesMax {
		return values.Invalid("%s has %d bytes: at most %d are allowed", name, len(value), bytesMax)
	}
	if !utf8.ValidString(value) {
		return values.Invalid("%s is %s: it must be valid UTF-8", name, quote(value))
	}
	return nil
}

// checkDuration also catches a number of seconds that lacks its unit.
func checkDuration(name string, value, limit time.Duration) error {
	if value != 0 && (value < time.Millisecond || value > limit) {
		return values.Invalid("%s is %v: pass 0, or a duration from 1ms to %v", name, value, limit)
	}
	return nil
}

func firstError(errs ...error) error {
	for _, err := range errs {
		if err != nil {
			return err
		}
	}
	return nil
}

// quote shows the start of a user's text in a message.
func quote(text string) string { return fmt.Sprintf("%.256q", text) }

// printable makes any text fit into a label or message of a request.
func printable(text string, bytesMax int) string {
	if len(text) > bytesMax {
		text = text[:bytesMax]
	}
	return strings.Map(func(r rune) rune {
		if unicode.IsPrint(r) {
			return r
		}
		return ' '
	}, strings.ToValidUTF8(text, "?"))
}
