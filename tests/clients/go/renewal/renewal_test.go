// Package renewal tests clients whose TLS files are replaced; test_go_security.py runs the servers.
package renewal

import (
	"context"
	"fmt"
	"os"
	"strings"
	"sync"
	"testing"
	"time"

	"assent.example/assent.git/clients/go/assent"
)

// warnings is a Logger that keeps the messages about certificates.
type warnings struct {
	mu    sync.Mutex
	lines []string
}

func (w *warnings) Printf(format string, arguments ...any) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if line := fmt.Sprintf(format, arguments...); strings.Contains(line, "previous certificates") {
		w.lines = append(w.lines, line)
	}
}

func (w *warnings) take() (lines []string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	lines, w.lines = w.lines, nil
	return lines
}

var ctx = context.Background()

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func connect(t *testing.T, config assent.Config) *assent.Client {
	client, err := assent.NewClient(config)
	must(t, err)
	t.Cleanup(client.Close)
	return client
}

func insert(tx *assent.Tx, row string) error {
	_, err := tx.Exec(ctx, "bank_pg", "INSERT INTO entries VALUES ($1)", row)
	return err
}

// The steps of test_go_security.py, in their order.
const (
	replaceHalf = iota
	firstRestart
	replaceAuthority
	secondRestart
)

// ask creates a file, which test_go_security.py removes when it has performed the step.
func ask(t *testing.T, step int) {
	request := fmt.Sprint(os.Getenv("GO_TEST_STEPS"), "/step-", step)
	must(t, os.WriteFile(request, nil, 0o600))
	for giveUpAt := time.Now().Add(3 * time.Minute); time.Now().Before(giveUpAt); time.Sleep(10 * time.Millisecond) {
		if _, err := os.Stat(request); os.IsNotExist(err) {
			return
		}
	}
	t.Fatalf("step %d was not performed", step)
}

func TestReplacedFilesApplyToNewConnections(t *testing.T) {
	logs, patience := []*warnings{{}, {}}, assent.RetryFor(time.Minute)
	key := os.Getenv("ASSENT_TLS_KEY_FILE")
	identity, err := assent.LoadTLS(os.Getenv("ASSENT_TLS_CA_FILE"), os.Getenv("ASSENT_TLS_CERT_FILE"), key)
	must(t, err)
	clients := []*assent.Client{
		connect(t, assent.Config{TLS: identity, AgentTLS: identity.Clone(), Logger: logs[0]}),
		connect(t, assent.Config{Logger: logs[1]}),
	}
	commit := func(row string) {
		for i, client := range clients {
			must(t, client.Run(ctx, func(tx *assent.Tx) error { return insert(tx, fmt.Sprint(row, i)) }, patience))
		}
	}
	var replace sync.Once
	must(t, clients[0].Run(ctx, func(tx *assent.Tx) error {
		if err := insert(tx, "go-before"); err != nil {
			return err
		}
		replace.Do(func() { ask(t, replaceHalf) })
		return insert(tx, "go-during")
	}, patience))
	ask(t, firstRestart)
	commit("go-half")
	for _, log := range logs {
		if lines := log.take(); len(lines) != 1 || !strings.Contains(lines[0], key) {
			t.Errorf("the warnings are %q", lines)
		}
	}
	ask(t, replaceAuthority)
	ask(t, secondRestart)
	commit("go-renewed")
}
