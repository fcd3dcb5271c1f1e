// The runner of tests/bench/transfer for the Go client, with database/sql, pgx and go-sql-driver/mysql.
//
//	runners/go FOLDER PORT assent|join-mariadb|join-postgresql COORDINATOR,... RESOURCE=AGENT=URL...
package main

import (
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"time"
)

const idsPerWorker = 1 << 32 // As kIdsPerWorker in tests/bench/transfer-src/crew.h.

// runner serves the harness, which alternates between /open and /work.
type runner struct {
	bank    *bank
	mu      sync.Mutex
	workers int
}

func (r *runner) ServeHTTP(w http.ResponseWriter, request *http.Request) {
	r.mu.Lock()
	defer r.mu.Unlock()
	answer, err := r.answer(request)
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	io.WriteString(w, answer)
}

func (r *runner) answer(request *http.Request) (answer string, err error) {
	switch request.URL.Path {
	case "/open":
		if r.workers, err = strconv.Atoi(request.FormValue("workers")); err == nil {
			err = r.bank.open(r.workers)
		}
	case "/work":
		defer r.bank.close()
		warmup, warmupErr := time.ParseDuration(request.FormValue("warmup_ms") + "ms")
		length, lengthErr := time.ParseDuration(request.FormValue("length_ms") + "ms")
		if err = errors.Join(warmupErr, lengthErr); err == nil {
			answer, err = r.work(time.Now().Add(warmup), length)
		}
	}
	return answer, err
}

// work returns one line for each worker.
func (r *runner) work(measureFrom time.Time, length time.Duration) (string, error) {
	lines, errs := make([]string, r.workers), make([]error, r.workers)
	var workers sync.WaitGroup
	for i := range r.workers {
		workers.Go(func() { lines[i], errs[i] = r.transferUntil(int64(i), measureFrom, measureFrom.Add(length)) })
	}
	workers.Wait()
	return strings.Join(lines, ""), errors.Join(errs...)
}

// transferUntil returns "COMMITTED TO_MARIADB MICROSECONDS...".
func (r *runner) transferUntil(account int64, measureFrom, end time.Time) (string, error) {
	var committed, toMariaDB int64
	var latencies []byte
	for begun := time.Now(); begun.Before(end); begun = time.Now() {
		t := transfer{id: account*idsPerWorker + committed, account: account}
		if err := r.bank.transfer(t); err != nil {
			return "", err
		}
		if now := time.Now(); !now.Before(measureFrom) && now.Before(end) {
			latencies = strconv.AppendInt(append(latencies, ' '), now.Sub(begun).Microseconds(), 10)
		}
		committed++
		toMariaDB += t.amount()
	}
	return fmt.Sprintf("%d %d%s\n", committed, toMariaDB, latencies), nil
}

func main() {
	if len(os.Args) < 7 {
		log.Fatal("usage: runners/go FOLDER PORT MODE COORDINATOR,... RESOURCE=AGENT=URL...")
	}
	bank, err := newBank(os.Args[3], os.Args[4], os.Args[5:])
	if err != nil {
		log.Fatal(err)
	}
	log.Fatal(http.ListenAndServe("127.0.0.1:"+os.Args[2], &runner{bank: bank}))
}
