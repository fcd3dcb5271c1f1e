package transaction

import (
	"errors"
	"strings"
	"testing"
	"time"

	"assent.example/assent.git/clients/go/internal/values"
)

func TestHeader(t *testing.T) {
	for _, header := range []string{FormatHeader("a.b", "secret", time.Second), "a.b;token=secret;new=1;remaining-ms=0"} {
		if gtrid, token, err := ParseHeader(header); gtrid != "a.b" || token != "secret" || err != nil {
			t.Errorf("%q: got %q, %q, %v", header, gtrid, token, err)
		}
	}
	for _, header := range []string{"", "a.b;token=secret", "a b;remaining-ms=1;token=secret", "a;remaining-ms=-1",
		"a;remaining-ms=+1", "a;remaining-ms=86400001", "a;remaining-ms=1;token=", "a;remaining-ms=1;token=secret\n",
		"a;remaining-ms=1secret", "a;remaining-ms=1;token=secret;" + strings.Repeat("x", 256)} {
		if _, _, err := ParseHeader(header); !errors.Is(err, values.ErrInvalid) || strings.Contains(err.Error(), "secret") {
			t.Errorf("%q: got %v", header, err)
		}
	}
}
