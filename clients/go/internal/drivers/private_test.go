package drivers

import (
	"errors"
	"reflect"
	"strings"
	"testing"

	"assent.example/assent.git/clients/go/internal/values"
)

func TestUnsupportedLibPQIsNamed(t *testing.T) {
	for _, conn := range []any{struct{}{}, struct{ txnStatus string }{"idle"}} {
		_, err := pqStatusOf(reflect.ValueOf(conn))
		if !errors.Is(err, values.ErrInvalid) || !strings.Contains(err.Error(), "github.com/lib/pq") {
			t.Errorf("%T: got %v", conn, err)
		}
	}
}
