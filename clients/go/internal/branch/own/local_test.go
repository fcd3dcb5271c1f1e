package own

import "testing"

func TestLiteralIsSafeInAComment(t *testing.T) {
	for text, want := range map[string]string{"bank": "'bank'", "*/": "X'2a2f'", "/*": "X'2f2a'"} {
		if got := literal(text); got != want {
			t.Errorf("%q: got %s, want %s", text, got, want)
		}
	}
}
