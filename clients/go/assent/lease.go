package assent

import (
	"context"
	"sync"
	"time"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/transport"
	"assent.example/assent.git/clients/go/internal/values/timing"
)

// Lock is a named lock of the client. Its lease is renewed in the background until Release.
type Lock struct {
	client *Client
	name   string
	// Each lock has its own owner, so that other locks cannot keep it alive after a failed release.
	owner  *pb.LockOwner
	token  uint64
	ctx    context.Context
	cancel context.CancelFunc

	mu       sync.Mutex
	expires  time.Time
	lost     string // Why the last renewal failed.
	released bool
}

// Lock takes a named lock outside any transaction. ctx limits only the wait.
func (c *Client) Lock(ctx context.Context, name string, options LockOptions) (*Lock, error) {
	if err := options.check(name); err != nil {
		return nil, err
	}
	l := &Lock{client: c, name: name, owner: &pb.LockOwner{Client: randomID(), Number: 1}}
	reply, sent, err := l.awaitGrant(ctx, options)
	if err != nil {
		return nil, err
	}
	if reply.Token == 0 {
		return nil, notAvailable(name, options, reply)
	}
	lease := timing.FromMs(reply.LeaseMs)
	l.token, l.expires = reply.Token, sent.Add(lease)
	if l.ctx, l.cancel = context.WithCancel(c.background); !l.Held() {
		return nil, l.Release()
	}
	go l.keep(lease / 4)
	return l, nil
}

// awaitGrant returns the last reply, and when its request was sent: the lease counts from then. It repeats a
// request that has waited long, because the leader soon revokes such a grant unless it is confirmed.
func (l *Lock) awaitGrant(ctx context.Context, options LockOptions) (*pb.AcquireLockReply, time.Time, error) {
	waitEnds := time.Now().Add(options.Wait)
	for granted := false; ; granted = true {
		sent := time.Now()
		reply, failure := l.client.acquire(ctx, l.name, options, l.owner, "")
		if failure != nil {
			if granted || transport.Inconclusive(failure) && !failure.NeverSent {
				l.sendRelease(abortWaitMax) // It may be held.
			}
			return nil, sent, callError("", failure)
		}
		if reply.Token == 0 || time.Since(sent) <= timing.FromMs(reply.LeaseMs)/4 || granted && options.Wait == 0 {
			return reply, sent, nil
		}
		options.Wait = timing.Left(waitEnds)
	}
}

// Token returns the fencing token, which is higher than that of every earlier grant. A paused process cannot
// notice in time that its lease has expired, so send the token with the writes that the lock protects.
func (l *Lock) Token() uint64 { return l.token }

// Held is false once the lock is released, or its lease may have expired.
func (l *Lock) Held() bool { return l.ctx.Err() == nil && l.left() > 0 }

// Context ends when the lock is released or lost. Use it for the work that the lock protects.
func (l *Lock) Context() context.Context { return l.ctx }

// Release returns ErrLockLost if the lease had expired. Later calls do nothing.
func (l *Lock) Release() error {
	held := l.Held()
	l.mu.Lock()
	released := l.released
	l.released = true
	l.mu.Unlock()
	if released {
		return nil
	}
	l.cancel()
	l.sendRelease(l.client.config.Timeouts.Rollback)
	if !held {
		return l.lostError()
	}
	return nil
}

func (l *Lock) sendRelease(retryFor time.Duration) {
	c := l.client
	if failure := c.coordinators.Do(c.background, transport.Call{Method: "LockService/ReleaseLock", Group: transport.FirstGroup,
		Request: &pb.ReleaseLockRequest{Name: l.name, Owner: l.owner}, Reply: &pb.ReleaseLockReply{},
		RetryFor: retryFor, RetryIf: transport.Transient}); failure != nil {
		c.logf("lock %s may stay held until its lease expires: %s", quote(l.name), failure.Message)
	}
}

func (l *Lock) lostError() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	return &Error{Kind: ErrLockLost, Message: "the lease of lock " + quote(l.name) +
		" expired, so another process may have acquired it" + l.lost}
}

func (l *Lock) left() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	return timing.Left(l.expires)
}

func (l *Lock) keep(interval time.Duration) {
	defer l.cancel()
	for timing.Sleep(l.ctx, min(interval, l.left()/4)) && l.renew() {
	}
}

// renew counts the lease from before the request, so that it expires here first.
func (l *Lock) renew() bool {
	sent, left := time.Now(), l.left()
	ctx, cancel := context.WithTimeout(l.ctx, left)
	defer cancel()
	var reply pb.RenewLeaseReply
	failure := l.client.coordinators.Do(ctx, transport.Call{Method: "LockService/RenewLease", Group: transport.FirstGroup,
		Request: &pb.RenewLeaseRequest{Client: l.owner.Client}, Reply: &reply, RetryFor: left, RetryIf: transport.Transient})
	l.mu.Lock()
	defer l.mu.Unlock()
	if failure != nil {
		l.lost, l.expires = " ("+failure.Message+")", time.Time{}
	} else if timing.Left(l.expires) > 0 { // Once Held may have been false, it stays so.
		l.expires = sent.Add(timing.FromMs(reply.LeaseMs))
	}
	return timing.Left(l.expires) > 0
}
