// Package message validates and encodes the messages of the outbox (docs/internals/clients.md, section 14).
package message

import (
	"crypto/rand"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"unicode/utf8"

	"assent.example/assent.git/clients/go/internal/values"
)

// The limits of assent_publish_message.
const (
	fieldBytesMax   = 255
	headersBytesMax = 8192
)

var (
	headerName     = regexp.MustCompile(`^[A-Za-z0-9_.-]{1,64}$`)
	reservedHeader = regexp.MustCompile(`(?i)^(webhook-.*|assent-.*|host|content-length|transfer-encoding|connection|expect|authorization)$`)
	contentType    = regexp.MustCompile(`^[ -~]{1,255}$`)
	control        = regexp.MustCompile(`[\x00-\x1f\x7f]`)
	traceParent    = regexp.MustCompile(`^[0-9a-f]{2}-[0-9a-f]{32}-[0-9a-f]{16}-[0-9a-f]{2}$`)
)

// Draft has the fields of assent.Message.
type Draft struct {
	Destination string
	Payload     any
	Key         string
	ContentType string
	Headers     map[string]string
	Route       string
	Tombstone   bool
}

// Encoded has the fields of assent.PublishedMessage. It shares no memory that the application could change.
type Encoded struct {
	ID          string
	Resource    string
	Destination string
	Payload     []byte
	Key         string
	ContentType string
	Headers     map[string]string
	Route       string
	Tombstone   bool
}

// Encode refuses a message that is invalid for every destination. trace may be empty.
func (d Draft) Encode(resource, trace string) (Encoded, error) {
	m := Encoded{ID: newUUID(), Resource: resource, Destination: d.Destination, Key: d.Key, ContentType: d.ContentType,
		Route: d.Route, Tombstone: d.Tombstone}
	err := d.check()
	if err == nil {
		err = m.setHeaders(d.Headers, trace)
	}
	if err == nil && !d.Tombstone {
		err = m.setPayload(d.Payload)
	}
	if err != nil {
		return m, values.Invalid("%s: %v", resource, err)
	}
	return m, nil
}

func (d Draft) check() error {
	switch {
	case d.Destination == "" || !isLine(d.Destination):
		return fmt.Errorf("the destination is %.70q: pass its name in the agent's configuration", d.Destination)
	case len(d.Key) > fieldBytesMax:
		return fmt.Errorf("the key has %d bytes: use at most %d", len(d.Key), fieldBytesMax)
	case !utf8.ValidString(d.Key) || strings.Contains(d.Key, "\x00"):
		return fmt.Errorf("the key is %.70q: use valid UTF-8 without zero bytes, such as hexadecimal digits", d.Key)
	case len(d.Route) > fieldBytesMax || !isLine(d.Route):
		return fmt.Errorf("the route is %.70q: use at most %d bytes of UTF-8 without control characters", d.Route, fieldBytesMax)
	case d.ContentType != "" && !contentType.MatchString(d.ContentType):
		return invalidContentType(d.ContentType)
	case d.Tombstone && (d.Key == "" || d.Payload != nil):
		return fmt.Errorf("a tombstone has the key %.70q and a payload of the type %T: set Key, and leave Payload nil", d.Key, d.Payload)
	}
	return nil
}

func invalidContentType(value string) error {
	return fmt.Errorf("the content type is %.70q: use 1 to %d printable ASCII characters", value, fieldBytesMax)
}

func isLine(text string) bool { return utf8.ValidString(text) && !control.MatchString(text) }

// setHeaders moves a header content-type to ContentType.
func (m *Encoded) setHeaders(headers map[string]string, trace string) error {
	m.Headers = map[string]string{}
	for name, value := range headers {
		switch {
		case !headerName.MatchString(name):
			return fmt.Errorf("a header's name is %.70q: use 1 to 64 letters, digits or any of - _ and the period", name)
		case reservedHeader.MatchString(name):
			return fmt.Errorf("the header name %q is reserved: use another", name)
		case !isLine(value):
			return fmt.Errorf("the header %s is %.70q: use valid UTF-8 without control characters", name, value)
		case !strings.EqualFold(name, "content-type"):
			m.Headers[name] = value
		case m.ContentType != "":
			return fmt.Errorf("the message has the content types %q and %.70q: remove the header %s", m.ContentType, value, name)
		case !contentType.MatchString(value):
			return invalidContentType(value)
		default:
			m.ContentType = value
		}
		if strings.EqualFold(name, "traceparent") {
			trace = ""
		}
	}
	if traceParent.MatchString(trace) {
		m.Headers["traceparent"] = trace
	}
	if size := len(m.headerJSON()); size > headersBytesMax {
		return fmt.Errorf("the headers have %d bytes as JSON: use at most %d", size, headersBytesMax)
	}
	return nil
}

// headerJSON returns "" if there are no headers.
func (m Encoded) headerJSON() string {
	if len(m.Headers) == 0 {
		return ""
	}
	var text strings.Builder
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)  // The escapes would count toward the limit.
	_ = encoder.Encode(m.Headers) // Strings can always be encoded.
	return strings.TrimSuffix(text.String(), "\n")
}

// newUUID returns one of version 4.
func newUUID() string {
	var b [16]byte
	if _, err := rand.Read(b[:]); err != nil {
		panic("assent: no random numbers: " + err.Error())
	}
	b[6], b[8] = b[6]&0x0f|0x40, b[8]&0x3f|0x80
	return fmt.Sprintf("%x-%x-%x-%x-%x", b[:4], b[4:6], b[6:8], b[8:10], b[10:])
}
