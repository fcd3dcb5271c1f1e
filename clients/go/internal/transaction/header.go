package transaction

import (
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"

	"assent.example/assent.git/clients/go/internal/values"
)

const (
	headerBytesMax = 256
	remainingMsMax = 24 * 60 * 60 * 1000
)

var (
	gtridPattern = regexp.MustCompile(`^[A-Za-z0-9_.:-]{1,64}$`)
	tokenPattern = regexp.MustCompile(`^[A-Za-z0-9_-]{1,64}$`)
)

// IsGTRID checks the syntax of a transaction's id.
func IsGTRID(text string) bool { return gtridPattern.MatchString(text) }

// FormatHeader returns the header with which another service can join.
func FormatHeader(gtrid, token string, remaining time.Duration) string {
	header := fmt.Sprint(gtrid, ";remaining-ms=", remaining.Milliseconds())
	if token != "" {
		header += ";token=" + token
	}
	return header
}

// ParseHeader skips unknown fields. The remaining time is only validated, because StartJoin returns it.
func ParseHeader(header string) (gtrid, token string, err error) {
	// In a malformed header the token could be anywhere, so no message quotes it.
	malformed := func(why string) (string, string, error) {
		return "", "", values.Invalid("the header assent-transaction %s: pass the result of Tx.Header unchanged", why)
	}
	if header == "" {
		return malformed("is missing")
	}
	if len(header) > headerBytesMax {
		return malformed(fmt.Sprint("has more than ", headerBytesMax, " bytes"))
	}
	fields := strings.Split(header, ";")
	if !gtridPattern.MatchString(fields[0]) {
		return malformed("does not start with a gtrid")
	}
	value := func(name string) (string, bool) {
		for _, field := range fields[1:] {
			if strings.HasPrefix(field, name) {
				return field[len(name):], true
			}
		}
		return "", false
	}
	remaining, _ := value("remaining-ms=")
	if ms, err := strconv.ParseUint(remaining, 10, 32); err != nil || ms > remainingMsMax {
		return malformed(fmt.Sprint("lacks remaining-ms with a number from 0 to ", remainingMsMax))
	}
	token, found := value("token=")
	if found && !tokenPattern.MatchString(token) {
		return malformed("has a token that is not 1 to 64 letters, digits, '_' or '-'")
	}
	return fields[0], token, nil
}
