package assenthttp

import (
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"reflect"

	"assent.example/assent.git/clients/go/assent"
)

// response is buffered until the join has finished, and stored for retries.
type response struct {
	Status int `json:"status"`
	// Header has only the fields that the handler has changed; a nil value removes a field.
	Header http.Header `json:"header"`
	Body   []byte      `json:"body"`
}

func (r *response) send(w http.ResponseWriter) {
	maps.Copy(w.Header(), r.Header)
	w.WriteHeader(r.Status)
	_, _ = w.Write(r.Body) // The caller may be gone.
}

func errorResponse(err error, status int) *response {
	body, _ := json.Marshal(map[string]string{"message": err.Error()})
	return &response{status, http.Header{"Content-Type": {"application/json"}}, body}
}

// with sets the receipt, unless that is empty.
func (r *response) with(receipt string) *response {
	if receipt != "" {
		r.Header.Set(assent.ReceiptHeaderName, receipt)
	}
	return r
}

func replay(stored []byte, receipt string) *response {
	var r response
	if json.Unmarshal(stored, &r) != nil || r.Status < 200 || r.Status > 999 || r.Header == nil {
		return errorResponse(errors.New("assent: the work is done, but its stored result is not a response of this "+
			"service: use a different Idempotency-Key for each call"), http.StatusConflict)
	}
	r.Header.Del(assent.ReceiptHeaderName)
	return r.with(receipt)
}

// recorder is the handler's http.ResponseWriter. It can neither flush nor hijack.
type recorder struct {
	response
	outer, current http.Header
	bytesMax       int64
	overflow       error
}

func newRecorder(outer http.Header, bytesMax int64) *recorder {
	return &recorder{outer: outer, current: outer.Clone(), bytesMax: bytesMax}
}

func (r *recorder) Header() http.Header { return r.current }

func (r *recorder) WriteHeader(status int) {
	if status < 100 || status > 999 {
		panic(fmt.Sprintf("invalid WriteHeader code %d", status)) // As net/http does, but before the join finishes.
	}
	if r.Status != 0 || status < 200 {
		return
	}
	r.Status, r.response.Header = status, r.current.Clone()
	for name, values := range r.outer {
		if changed, kept := r.current[name]; !kept {
			r.response.Header[name] = nil
		} else if reflect.DeepEqual(changed, values) {
			delete(r.response.Header, name)
		}
	}
}

func (r *recorder) Write(data []byte) (int, error) {
	r.WriteHeader(http.StatusOK)
	if r.overflow == nil && int64(len(r.Body)+len(data)) > r.bytesMax {
		r.overflow = fmt.Errorf("the response exceeds %d bytes: send less, or raise BodyBytesMax", r.bytesMax)
	}
	if r.overflow != nil {
		return 0, r.overflow
	}
	r.Body = append(r.Body, data...)
	return len(data), nil
}
