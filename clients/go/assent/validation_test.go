package assent

import (
	"context"
	"errors"
	"os"
	"strings"
	"testing"
	"time"
)

func expectInvalid(t *testing.T, text string, err error) {
	t.Helper()
	if !errors.Is(err, ErrInvalid) || !strings.Contains(err.Error(), text) || strings.Contains(err.Error(), "secret") {
		t.Errorf("got %v, want ErrInvalid with %q", err, text)
	}
}

func TestInvalidConfig(t *testing.T) {
	t.Setenv("ASSENT_COORDINATORS", " a:1, [::1]:2")
	t.Setenv("ASSENT_AGENTS", "unix:/a")
	if err := new(Config).complete(); err != nil {
		t.Error(err)
	}
	for text, config := range map[string]Config{
		`coordinator "a"`:    {Coordinators: []string{"a"}},
		`"http://a:1"`:       {Coordinators: []string{"http://a:1"}},
		`"a:1,b:2"`:          {Agents: []string{"a:1,b:2"}},
		`agent "a:0"`:        {ResourceAgents: map[string]string{"db": "a:0"}},
		`agent "b"`:          {ResourceAgentLists: map[string][]string{"db": {"a:1", "b"}}},
		"has no address":     {ResourceAgentLists: map[string][]string{"db": nil}},
		"list at most 16":    {Coordinators: make([]string, 17)},
		"Timeouts is 30ns: ": {Timeouts: Timeouts{Commit: 30}},
	} {
		_, err := NewClient(config)
		expectInvalid(t, text, err)
	}
	_, err := LoadTLS(os.DevNull, "", "")
	expectInvalid(t, "no PEM certificate", err)
}

// None of these calls reaches a server.
func TestInvalidCalls(t *testing.T) {
	nowhere, ctx := []string{"unix:" + t.TempDir() + "/socket"}, context.Background()
	client, err := NewClient(Config{Coordinators: nowhere, Agents: nowhere})
	if err != nil {
		t.Fatal(err)
	}
	for text, option := range map[string]Option{
		`"Fingerprint" does not apply to Run`: Fingerprint("a"), "does not apply": {}, "key is empty": IdempotencyKey(""),
		"129 bytes": Label(strings.Repeat("a", 129)), "UTF-8": Label("\xff"), "Timeout is 60ns": Timeout(60),
		"RetryFor is -1s": RetryFor(-time.Second), "is nil": Using(nil), "name is empty": Resources(""),
	} {
		expectInvalid(t, text, client.Run(ctx, nil, option))
	}
	expectInvalid(t, "does not apply to Join", client.Join(ctx, "a;remaining-ms=1", nil, Serializable()))
	expectInvalid(t, "name 1 to 64", client.Snapshot(ctx, nil, nil))
	_, err = client.Batch(ctx, nil)
	expectInvalid(t, "0 statements", err)
	_, err = client.Batch(ctx, []Statement{Stmt("db", "SELECT ?", make([]byte, 1<<20))})
	expectInvalid(t, "use Run", err)
	_, err = client.Resolve(ctx, "a;remaining-ms=1;token=secret")
	expectInvalid(t, "not a gtrid", err)
	_, err = FromContext(ctx).Exec(ctx, "db", "SELECT 1")
	expectInvalid(t, "transaction is nil", err)
	client.Close()
	expectInvalid(t, "closed", client.Run(ctx, nil))
}
