package message

import (
	"bytes"
	"encoding"
	"encoding/json"
	"errors"
	"fmt"
	"reflect"
	"unicode/utf8"
)

// depthMax ends the search in a cycle of fields that encoding/json ignores.
const depthMax = 1000

// setPayload also sets the default content type. Its errors omit the payload, which may be confidential.
func (m *Encoded) setPayload(payload any) (err error) {
	value := reflect.ValueOf(payload)
	for value.Kind() == reflect.Pointer && !value.IsNil() && !encodesItself(value) {
		value = value.Elem()
	}
	var defaultType string
	switch {
	case !value.IsValid(), value.Kind() == reflect.Pointer && value.IsNil():
		return errors.New(`the payload is nil: pass "" for an empty message, or set Tombstone`)
	case value.Type() == reflect.TypeFor[string]():
		if m.Payload, defaultType = []byte(value.String()), "text/plain; charset=utf-8"; !utf8.Valid(m.Payload) {
			return errors.New("the payload is a string that is not valid UTF-8: pass binary data as []byte")
		}
	case value.Kind() == reflect.Slice && value.Type().Elem().Kind() == reflect.Uint8 && !encodesItself(value):
		m.Payload, defaultType = append([]byte{}, value.Bytes()...), "application/octet-stream"
	default:
		if m.Payload, err = toJSON(payload, value); err != nil {
			return fmt.Errorf("the payload of the type %T can't be sent as JSON: %v; correct it, or pass []byte", payload, err)
		}
		defaultType = "application/json"
	}
	if m.ContentType == "" {
		m.ContentType = defaultType
	}
	return nil
}

// toJSON refuses the values that encoding/json would alter without an error. target is payload without its pointers.
func toJSON(payload any, target reflect.Value) ([]byte, error) {
	if raw, isJSON := payload.(json.RawMessage); isJSON { // Marshal would change its spaces and escapes.
		if !json.Valid(raw) || !utf8.Valid(raw) {
			return nil, errors.New("it is not valid JSON in UTF-8")
		}
		return append([]byte{}, raw...), nil
	}
	text, err := json.Marshal(payload)
	if err != nil {
		return nil, err
	}
	replaced := bytes.Contains(text, []byte(`\ufffd`)) || bytes.Contains(text, []byte("\ufffd"))
	switch {
	case !utf8.Valid(text), replaced && hasInvalidText(reflect.ValueOf(payload), 0):
		return nil, errors.New("it contains a string that is not valid UTF-8")
	case string(text) == "{}" && isOpaque(target):
		return nil, errors.New("it has no exported fields")
	}
	return text, nil
}

func encodesItself(value reflect.Value) bool {
	if value.CanAddr() {
		value = value.Addr()
	}
	return value.Type().Implements(reflect.TypeFor[json.Marshaler]()) ||
		value.Type().Implements(reflect.TypeFor[encoding.TextMarshaler]())
}

// isOpaque recognizes a struct that has only private fields, such as a bytes.Buffer.
func isOpaque(value reflect.Value) bool {
	if value.Kind() != reflect.Struct || value.IsZero() || encodesItself(value) {
		return false
	}
	for _, field := range reflect.VisibleFields(value.Type()) {
		if field.IsExported() {
			return false
		}
	}
	return true
}

// hasInvalidText searches the parts of a value that encoding/json encodes.
func hasInvalidText(value reflect.Value, depth int) (found bool) {
	if depth++; !value.IsValid() || depth > depthMax || encodesItself(value) {
		return false
	}
	switch value.Kind() {
	case reflect.String:
		return !utf8.ValidString(value.String())
	case reflect.Pointer, reflect.Interface:
		return hasInvalidText(value.Elem(), depth)
	case reflect.Slice, reflect.Array:
		for i := 0; i < value.Len() && !found; i++ {
			found = hasInvalidText(value.Index(i), depth)
		}
	case reflect.Map:
		for entry := value.MapRange(); !found && entry.Next(); {
			found = hasInvalidText(entry.Key(), depth) || hasInvalidText(entry.Value(), depth)
		}
	case reflect.Struct:
		for i := 0; i < value.NumField() && !found; i++ {
			field := value.Type().Field(i)
			found = (field.IsExported() || field.Anonymous) && field.Tag.Get("json") != "-" && hasInvalidText(value.Field(i), depth)
		}
	}
	return found
}
