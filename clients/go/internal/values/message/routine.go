package message

import (
	"fmt"
	"strings"
)

// Text is passed as bytes, so that the connection's character set does not matter.
const (
	callInPostgreSQL = "SELECT public.assent_publish_message(convert_from($1::bytea, 'UTF8'), " +
		"convert_from($2::bytea, 'UTF8'), $3::bytea, convert_from($4::bytea, 'UTF8'), convert_from($5::bytea, 'UTF8'), " +
		"convert_from($6::bytea, 'UTF8'), convert_from($7::bytea, 'UTF8'), $8::boolean)"
	callInMySQL = "CALL assent_publish_message(?, ?, ?, ?, ?, ?, ?, ?)"
)

// Statement returns the call of the SQL routine.
func (m Encoded) Statement(postgresql bool) (sql string, args []any) {
	var payload any
	if !m.Tombstone {
		payload = m.Payload
	}
	args = []any{orNull(m.Destination), orNull(m.Key), payload, orNull(m.headerJSON()), orNull(m.ContentType),
		orNull(m.Route), orNull(m.ID), m.Tombstone}
	if postgresql {
		return callInPostgreSQL, args
	}
	return callInMySQL, args
}

func orNull(text string) any {
	if text == "" {
		return nil
	}
	return []byte(text)
}

// Remedy takes the database's code for a failed Statement. It returns "" unless the routine is missing or not executable.
func Remedy(resource, code string) string {
	switch number, _, _ := strings.Cut(code, "/"); number {
	case "42883", "42501", "1305", "1370": // MariaDB and MySQL also report a missing routine as a missing privilege.
		return fmt.Sprintf("run `assentctl resource init %s --outbox`, with --upgrade if it has an older outbox, and "+
			"grant EXECUTE on assent_publish_message to this user", resource)
	}
	return ""
}
