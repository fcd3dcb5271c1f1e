// Package transaction holds the protocol state that outlives one transaction, and the header of joins. The types that
// applications use are in package assent, because a Go type takes its name and documentation from its package.
package transaction

import (
	"context"
	"sync"
	"time"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/transport"
	"assent.example/assent.git/clients/go/internal/values/timing"
)

const (
	reportTimeout = time.Second
	// Longer than an election: the next leader learns the outcome of a one-phase commit only from the report.
	reportRetriedFor = 30 * time.Second
	idsPerReportMax  = 256
)

// Reports notifies the leaders of finished branches and unused transactions. A report is sent with the next Commit to
// its group. If none follows, a goroutine sends it.
type Reports struct {
	Background   context.Context // Ends when the client is closed.
	Coordinators *transport.Coordinators
	Ahead        *BegunAhead
	Interval     time.Duration

	sending   sync.Mutex // Keeps Close from overtaking the goroutine.
	mu        sync.Mutex
	finished  map[string][]FinishedBranch // By group, oldest first.
	scheduled bool
}

type FinishedBranch struct {
	gid string
	at  time.Time
}

func GIDsOf(branches []FinishedBranch) (gids []string) {
	for _, branch := range branches {
		gids = append(gids, branch.gid)
	}
	return gids
}

func finishedNow(gids []string) (branches []FinishedBranch) {
	now := time.Now()
	for _, gid := range gids {
		branches = append(branches, FinishedBranch{gid, now})
	}
	return branches
}

func (r *Reports) Add(gtrid string, gids []string) {
	r.update(transport.GroupOf(gtrid), func(waiting []FinishedBranch) []FinishedBranch {
		return append(waiting, finishedNow(gids)...)
	})
	r.Schedule()
}

// Take removes the branches for a request that is about to be sent.
func (r *Reports) Take(group string) (taken []FinishedBranch) {
	r.update(group, func(waiting []FinishedBranch) []FinishedBranch {
		taken, waiting = cut(waiting, idsPerReportMax)
		return waiting
	})
	return taken
}

// PutBack keeps the branches of a failed request, unless they are too old to matter.
func (r *Reports) PutBack(group string, branches []FinishedBranch) {
	r.update(group, func(waiting []FinishedBranch) (kept []FinishedBranch) {
		for _, branch := range branches {
			if time.Since(branch.at) < reportRetriedFor {
				kept = append(kept, branch)
			}
		}
		return append(kept, waiting...)
	})
	r.Schedule()
}

func (r *Reports) update(group string, change func([]FinishedBranch) []FinishedBranch) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.finished == nil {
		r.finished = map[string][]FinishedBranch{}
	}
	if r.finished[group] = change(r.finished[group]); len(r.finished[group]) == 0 {
		delete(r.finished, group)
	}
}

// Schedule starts the goroutine, which ends when nothing is left to report.
func (r *Reports) Schedule() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.scheduled {
		return
	}
	r.scheduled = true
	go func() {
		interval := r.Interval
		for timing.Sleep(r.Background, interval) {
			r.sending.Lock()
			r.sendDue(r.Background, interval)
			r.sending.Unlock()
			if r.unscheduleIfIdle() {
				return
			}
		}
	}()
}

func (r *Reports) unscheduleIfIdle() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.scheduled = len(r.finished) > 0 || !r.Ahead.empty()
	return !r.scheduled
}

// Report returns when the leader has these gids. In the queue, another call could delay them.
func (r *Reports) Report(ctx context.Context, gtrid string, gids []string) {
	r.call(ctx, transport.GroupOf(gtrid), finishedNow(gids), nil)
}

// SendNow is for a caller that depends on the end of this transaction.
func (r *Reports) SendNow(ctx context.Context, gtrid string) {
	r.send(ctx, transport.GroupOf(gtrid), nil)
}

func (r *Reports) SendAll(ctx context.Context) { r.sendDue(ctx, 0) }

func (r *Reports) Close() {
	r.sending.Lock()
	defer r.sending.Unlock()
	r.Ahead.ExpireAll()
	r.SendAll(r.Background)
}

func (r *Reports) sendDue(ctx context.Context, waited time.Duration) {
	due := map[string][]string{} // The unused transactions of each group.
	r.mu.Lock()
	for group, waiting := range r.finished {
		if time.Since(waiting[0].at) >= waited {
			due[group] = nil
		}
	}
	r.mu.Unlock()
	for _, gtrid := range r.Ahead.takeUnused() {
		due[transport.GroupOf(gtrid)] = append(due[transport.GroupOf(gtrid)], gtrid)
	}
	for group, unused := range due {
		r.send(ctx, group, unused)
	}
}

func (r *Reports) send(ctx context.Context, group string, unused []string) {
	for more := true; more; {
		finished := r.Take(group)
		var some []string
		if some, unused = cut(unused, idsPerReportMax); len(finished)+len(some) == 0 || !r.call(ctx, group, finished, some) {
			return
		}
		more = len(finished) == idsPerReportMax || len(unused) > 0
	}
}

func (r *Reports) call(ctx context.Context, group string, finished []FinishedBranch, unused []string) bool {
	failure := r.Coordinators.Do(ctx, transport.Call{Method: "TransactionService/ReportFinished",
		Request: &pb.ReportFinishedRequest{Gids: GIDsOf(finished), Unused: unused}, Reply: &pb.ReportFinishedReply{},
		Group: group, RetryFor: reportTimeout, RetryIf: transport.Transient})
	if failure != nil && transport.Transient(failure) {
		r.PutBack(group, finished)
	}
	return failure == nil
}

func cut[T any](all []T, limit int) (head, rest []T) {
	if len(all) <= limit {
		return all, nil
	}
	return all[:limit], all[limit:]
}
