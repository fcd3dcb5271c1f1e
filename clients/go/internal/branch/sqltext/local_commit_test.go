package sqltext

import (
	"testing"

	"assent.example/assent.git/clients/go/internal/testsupport/vectors"
)

func TestLocalCommitTemplates(t *testing.T) {
	type templates struct{ End, Commit string }
	got, want := templates{localEnd, localCommit}, vectors.Decode[templates](t, "local_commit.json")
	if got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
