package message

import (
	"bytes"
	"database/sql"
	"encoding/json"
	"errors"
	"math"
	"regexp"
	"strings"
	"testing"
	"time"

	"assent.example/assent.git/clients/go/internal/values"
)

type order struct {
	Name    string
	Ignored string `json:"-"`
	private string
}

type headers = map[string]string

func TestPayloads(t *testing.T) {
	const binary, text, inJSON = "application/octet-stream", "text/plain; charset=utf-8", "application/json"
	word, raw := "\U0001F600", []byte{0, 0xff}
	for _, c := range []struct {
		payload           any
		want, contentType string
	}{
		{raw, "\x00\xff", binary}, {&raw, "\x00\xff", binary}, {sql.RawBytes("a"), "a", binary}, {[]byte(nil), "", binary},
		{word, word, text}, {&word, word, text}, {"", "", text},
		{json.RawMessage(`{ "a": "<\ufffd" }`), `{ "a": "<\ufffd" }`, inJSON},
		{&order{"\ufffd", "\xff", "\xff"}, "{\"Name\":\"\ufffd\"}", inJSON},
		{uint64(math.MaxUint64), "18446744073709551615", inJSON}, {struct{}{}, "{}", inJSON}, {false, "false", inJSON},
		{time.Unix(0, 0).UTC(), `"1970-01-01T00:00:00Z"`, inJSON},
	} {
		m, err := Draft{Destination: "d", Payload: c.payload}.Encode("db", "")
		if err != nil || m.Payload == nil || string(m.Payload) != c.want || m.ContentType != c.contentType {
			t.Errorf("%#v became %q of the type %q: %v", c.payload, m.Payload, m.ContentType, err)
		}
	}
}

func TestInvalidPayloads(t *testing.T) {
	for text, payloads := range map[string][]any{
		"is nil":            {nil, (*order)(nil), (*time.Time)(nil)},
		"NaN":               {math.NaN(), map[string]any{"a": math.NaN()}},
		"chan int":          {make(chan int)},
		"not valid UTF-8":   {"secret\xff", &order{Name: "secret\xff"}, []any{headers{"\xff": ""}}, headers{"a": "\xff"}},
		"not valid JSON":    {json.RawMessage(nil), json.RawMessage("{secret"), json.RawMessage("\"\xff\"")},
		"no exported field": {bytes.NewBufferString("secret"), errors.New("secret")},
	} {
		for _, payload := range payloads {
			_, err := Draft{Destination: "d", Payload: payload}.Encode("db", "")
			if !errors.Is(err, values.ErrInvalid) || !strings.Contains(err.Error(), text) || strings.Contains(err.Error(), "secret") {
				t.Errorf("%#v: got %v, want ErrInvalid with %q", payload, err, text)
			}
		}
	}
}

func TestInvalidFields(t *testing.T) {
	long := strings.Repeat("é", 128)
	for text, change := range map[string]func(*Draft){
		`destination is ""`:         func(d *Draft) { d.Destination = "" },
		"key has 256 bytes":         func(d *Draft) { d.Key = long },
		`key is "\xff"`:             func(d *Draft) { d.Key = "\xff" },
		`key is "a\x00"`:            func(d *Draft) { d.Key = "a\x00" },
		`route is "é`:               func(d *Draft) { d.Route = long },
		`route is "a\n"`:            func(d *Draft) { d.Route = "a\n" },
		`content type is "é"`:       func(d *Draft) { d.ContentType = "é" },
		`content type is ""`:        func(d *Draft) { d.Headers = headers{"content-type": ""} },
		`types "a" and "b"`:         func(d *Draft) { d.ContentType, d.Headers = "a", headers{"Content-Type": "b"} },
		`name is "a\n"`:             func(d *Draft) { d.Headers = headers{"a\n": ""} },
		`"Assent-Route" is reserve`: func(d *Draft) { d.Headers = headers{"Assent-Route": ""} },
		`"HOST" is reserved`:        func(d *Draft) { d.Headers = headers{"HOST": ""} },
		`header a is "\t"`:          func(d *Draft) { d.Headers = headers{"a": "\t"} },
		`header a is "\xff"`:        func(d *Draft) { d.Headers = headers{"a": "\xff"} },
		"have 8193 bytes":           func(d *Draft) { d.Headers = headers{"a": strings.Repeat("<", 8185)} },
		`tombstone has the key ""`:  func(d *Draft) { d.Tombstone, d.Payload = true, nil },
		"payload of the type str":   func(d *Draft) { d.Tombstone, d.Key = true, "k" },
	} {
		draft := Draft{Destination: "d", Payload: ""}
		change(&draft)
		if _, err := draft.Encode("db", ""); !errors.Is(err, values.ErrInvalid) || !strings.Contains(err.Error(), text) {
			t.Errorf("got %v, want ErrInvalid with %q", err, text)
		}
	}
}

func TestHeaders(t *testing.T) {
	const trace = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"
	uuid := regexp.MustCompile(`^[0-9a-f]{8}-[0-9a-f]{4}-4[0-9a-f]{3}-[89ab][0-9a-f]{3}-[0-9a-f]{12}$`)
	for _, c := range []struct {
		given                    headers
		trace, want, contentType string
	}{
		{nil, "malformed", "", "application/json"},
		{headers{"Content-Type": "a/b"}, trace, `{"traceparent":"` + trace + `"}`, "a/b"},
		{headers{"TraceParent": "own"}, trace, `{"TraceParent":"own"}`, "application/json"},
	} {
		m, err := Draft{Destination: "d", Payload: 1, Headers: c.given}.Encode("db", c.trace)
		if err != nil || m.headerJSON() != c.want || m.ContentType != c.contentType || !uuid.MatchString(m.ID) {
			t.Errorf("%v became %+v: %v", c.given, m, err)
		}
	}
}
