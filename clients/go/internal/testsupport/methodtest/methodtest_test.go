package methodtest

import (
	"io"
	"testing"
)

type onlyReader struct{ io.ReadCloser }

func (onlyReader) Read([]byte) (int, error) { return 0, io.EOF }

func TestMissingFindsMethodsOfANilInterface(t *testing.T) {
	if got := Missing[io.ReadCloser](onlyReader{}); len(got) != 1 || got[0] != "Close" {
		t.Fatalf("got %v, want only Close", got)
	}
}
