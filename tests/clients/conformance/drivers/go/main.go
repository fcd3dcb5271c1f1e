// The conformance driver of the Go client, with database/sql. See ../../README.md.
// With the argument "scope" it uses Scope and OpenDB, on pgx. Otherwise it uses Run and handles, and
// ASSENT_GO_POSTGRESQL names PostgreSQL's driver: "postgres" (lib/pq, the default) or "pgx".
package main

import (
	"bufio"
	"context"
	"encoding/json"
	"errors"
	"os"
	"os/signal"
	"sync"

	"assent.example/assent.git/clients/go/assent"
	"assent.example/assent.git/clients/go/assentsql"
	"github.com/lib/pq"
)

// command has the arguments of all operations.
type command struct {
	Op, Resource, SQL, Way, Name, Reduce, GTRID, Value string
	Context, Key, Fingerprint, Label, PostgreSQL       string
	Protocol, TraceParent, Decimal, Path               string
	Parameters                                         []any
	Coordinators, Own, Resources                       []string
	Agents                                             map[string][]string
	Retry, Commit, Shared, Pool, Serializable          bool
	Safeguards                                         *bool
	Expect                                             *uint64
	Statements                                         []command
	WorkMs                                             int64 `json:"work_ms"`
	WaitMs                                             int64 `json:"wait_ms"`
	PromoteMs                                          int64 `json:"promote_ms"`
	TimeoutMs                                          int64 `json:"timeout_ms"`
	LocalFirst                                         bool  `json:"local_first"`
	OnePhase                                           bool  `json:"one_phase"`
	TLS                                                map[string]string
	Lend                                               *struct {
		Size    int
		HeldMax int   `json:"held_max"`
		HoldMs  int64 `json:"hold_ms"`
	}
	MariaDB struct {
		Host, User, Database string
		Port                 int
	}
}

type reply map[string]any

var (
	input  = json.NewDecoder(bufio.NewReader(os.Stdin))
	output sync.Mutex
)

func receive() (c command) {
	if input.Decode(&c) != nil {
		os.Exit(0)
	}
	return c
}

func send(r reply) {
	output.Lock()
	defer output.Unlock()
	write(r)
}

func write(r reply) {
	if json.NewEncoder(os.Stdout).Encode(r) != nil {
		os.Exit(1)
	}
}

func sendError(err error) {
	r := reply{"error": "other", "message": err.Error(), "cause": "", "retryable": false}
	var abort *assent.AbortError
	switch {
	case errors.Is(err, assent.ErrOutcomeUnknown):
		r["error"] = "unknown"
	case errors.Is(err, assent.ErrAtomicityViolated):
		r["error"] = "violated"
	case errors.Is(err, assent.ErrKeyInUse):
		r["error"] = "key_in_use"
	case errors.As(err, &abort):
		r["error"], r["cause"], r["retryable"] = "aborted", abort.Cause, abort.Retryable
	}
	send(r)
}

func main() {
	assentsql.WatchPQNotices(pq.NoticeHandler, pq.SetNoticeHandler)
	d := &driver{ctx: assent.WithoutTransaction(context.Background()), scopes: len(os.Args) > 1 && os.Args[1] == "scope"}
	interrupts := make(chan os.Signal, 1)
	signal.Notify(interrupts, os.Interrupt)
	go func() {
		for range interrupts {
			output.Lock() // This reply precedes that of the cancelled command.
			(*d.cancel.Load())()
			write(reply{"value": "cancelled"})
			output.Unlock()
		}
	}()
	for {
		d.serve(receive())
	}
}
