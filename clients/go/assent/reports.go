package assent

import (
	"context"
	"sync"
	"time"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/rpc"
	"assent.example/assent.git/clients/go/internal/timing"
)

const (
	reportTimeout = time.Second
	// This outlasts an election: only the report tells the next leader the outcome of a one-phase commit.
	reportRetriedFor = 30 * time.Second
	idsPerReportMax  = 256
)

// reports tells the leaders about finished branches and unused transactions. A report travels with the next
// Commit to its group. If none follows, a goroutine sends it.
type reports struct {
	client *Client

	sending   sync.Mutex // Keeps Close from overtaking the goroutine.
	mu        sync.Mutex
	finished  map[string][]finishedBranch // By group, oldest first.
	scheduled bool
}

type finishedBranch struct {
	gid string
	at  time.Time
}

func gidsOf(branches []finishedBranch) (gids []string) {
	for _, branch := range branches {
		gids = append(gids, branch.gid)
	}
	return gids
}

func (r *reports) add(gtrid string, gids []string) {
	group, now := rpc.GroupOf(gtrid), time.Now()
	r.update(group, func(waiting []finishedBranch) []finishedBranch {
		for _, gid := range gids {
			waiting = append(waiting, finishedBranch{gid, now})
		}
		return waiting
	})
	r.schedule()
}

// take removes the branches for a request that is about to be sent.
func (r *reports) take(group string) (taken []finishedBranch) {
	r.update(group, func(waiting []finishedBranch) []finishedBranch {
		taken, waiting = cut(waiting, idsPerReportMax)
		return waiting
	})
	return taken
}

// putBack keeps the branches of a failed request, unless they are too old to matter.
func (r *reports) putBack(group string, branches []finishedBranch) {
	r.update(group, func(waiting []finishedBranch) (kept []finishedBranch) {
		for _, branch := range branches {
			if time.Since(branch.at) < reportRetriedFor {
				kept = append(kept, branch)
			}
		}
		return append(kept, waiting...)
	})
	r.schedule()
}

func (r *reports) update(group string, change func([]finishedBranch) []finishedBranch) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.finished == nil {
		r.finished = map[string][]finishedBranch{}
	}
	if r.finished[group] = change(r.finished[group]); len(r.finished[group]) == 0 {
		delete(r.finished, group)
	}
}

// schedule starts the goroutine, which ends when nothing is left to report.
func (r *reports) schedule() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.scheduled {
		return
	}
	r.scheduled = true
	go func() {
		interval := r.client.intervals.Report
		for timing.Sleep(r.client.background, interval) {
			r.sending.Lock()
			r.sendDue(r.client.background, interval)
			r.sending.Unlock()
			if r.unscheduleIfIdle() {
				return
			}
		}
	}()
}

func (r *reports) unscheduleIfIdle() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.scheduled = len(r.finished) > 0 || !r.client.ahead.empty()
	return !r.scheduled
}

// sendNow is for a caller that depends on the end of this transaction.
func (r *reports) sendNow(ctx context.Context, gtrid string) { r.send(ctx, rpc.GroupOf(gtrid), nil) }

func (r *reports) sendAll(ctx context.Context) { r.sendDue(ctx, 0) }

func (r *reports) close() {
	r.sending.Lock()
	defer r.sending.Unlock()
	r.client.ahead.expireAll()
	r.sendAll(r.client.background)
}

func (r *reports) sendDue(ctx context.Context, waited time.Duration) {
	due := map[string][]string{} // The unused transactions of each group.
	r.mu.Lock()
	for group, waiting := range r.finished {
		if time.Since(waiting[0].at) >= waited {
			due[group] = nil
		}
	}
	r.mu.Unlock()
	for _, gtrid := range r.client.ahead.takeUnused() {
		due[rpc.GroupOf(gtrid)] = append(due[rpc.GroupOf(gtrid)], gtrid)
	}
	for group, unused := range due {
		r.send(ctx, group, unused)
	}
}

func (r *reports) send(ctx context.Context, group string, unused []string) {
	for more := true; more; {
		finished := r.take(group)
		request := &pb.ReportFinishedRequest{Gids: gidsOf(finished)}
		if request.Unused, unused = cut(unused, idsPerReportMax); len(finished)+len(request.Unused) == 0 {
			return
		}
		if failure := r.client.coordinators.Do(ctx, rpc.Call{Method: "TransactionService/ReportFinished",
			Request: request, Reply: &pb.ReportFinishedReply{}, Group: group, RetryFor: reportTimeout,
			RetryIf: rpc.Transient}); failure != nil {
			if rpc.Transient(failure) {
				r.putBack(group, finished)
			}
			return
		}
		more = len(finished) == idsPerReportMax || len(unused) > 0
	}
}

func cut[T any](all []T, limit int) (head, rest []T) {
	if len(all) <= limit {
		return all, nil
	}
	return all[:limit], all[limit:]
}
