// Package receipts accounts for a transaction's collected calls (docs/internals/resumed-joins.md).
package receipts

import (
	"regexp"
	"strings"
)

var idPattern = regexp.MustCompile(`^[A-Za-z0-9_-]{1,64}$`)

// IsID checks the syntax of the id of a call or a join.
func IsID(text string) bool { return idPattern.MatchString(text) }

// Receipt reports how a join has ended.
type Receipt struct {
	Join            string
	Undone, Effects bool
}

// Format returns the header for the reply to a call.
func (r Receipt) Format(call string) string {
	header := call + ";join=" + r.Join
	if r.Undone {
		header += ";undone"
	}
	if r.Effects {
		header += ";effects"
	}
	return header
}

// Find returns the receipt of a call. The header may have those of other calls, separated by commas.
func Find(header, call string) (_ Receipt, found bool) {
	for entry := range strings.SplitSeq(header, ",") {
		fields := strings.Split(entry, ";")
		if strings.TrimSpace(fields[0]) != call {
			continue
		}
		var r Receipt
		for _, field := range fields[1:] {
			switch field = strings.TrimSpace(field); {
			case field == "undone":
				r.Undone = true
			case field == "effects":
				r.Effects = true
			case strings.HasPrefix(field, "join="):
				r.Join = field[len("join="):]
			}
		}
		if IsID(r.Join) {
			return r, true
		}
	}
	return Receipt{}, false
}
