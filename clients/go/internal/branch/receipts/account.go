package receipts

import (
	"errors"
	"fmt"
	"sync"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/values"
)

// callsMax is the leader's limit on each list of an account.
const callsMax = 10_000

// ErrUnacknowledged is the failure of a transaction that has ignored a failed call.
var ErrUnacknowledged = errors.New("assent: a call has failed, and the application has not acknowledged that")

// Request describes a call.
type Request struct {
	// Name has the method and the host, for messages.
	Name string
	// Identity is equal for a keyed request and its retries. It is empty without a key.
	Identity string
	// Reads means that a failure needs no acknowledgement.
	Reads bool
	// Target identifies the request for AcknowledgeTimeout.
	Target string
}

// Reply is the result of a call as the application sees it.
type Reply int

// The replies.
const (
	Broken   Reply = iota // There is none, or it is an error that no successful join returns.
	Refusal               // It reports a failure, but its join may have succeeded.
	Redirect              // It need not come from the service.
	Success
)

// ReplyOf classifies an HTTP status. 0 stands for no reply.
func ReplyOf(status int) Reply {
	switch {
	case status <= 0 || status >= 500:
		return Broken
	case status >= 400:
		return Refusal
	case status >= 300 && status != 304: // 304 stands for a stored success.
		return Redirect
	}
	return Success
}

// Observer is the part of a transaction that has made a call.
type Observer interface {
	// Ended is called once for each call. A failure must prevent the commit.
	Ended(effects bool, failure error)
	// RolledBack reports whether the savepoint around the call was rolled back.
	RolledBack() bool
}

// Account has the calls of one transaction or join. Its zero value is ready for use.
type Account struct {
	mu      sync.Mutex
	calls   []*Call
	running map[string]bool
}

// Call is one collected request.
type Call struct {
	ID       string
	request  Request
	account  *Account
	observer Observer

	// These are guarded by account.mu.
	kept         string // The join of its receipt, while the call counts as successful.
	undone       bool
	acknowledged bool
	timedOut     bool
	timeout      error // That of AcknowledgeTimeout.
}

// Begin records a call that is about to be sent.
func (a *Account) Begin(id string, request Request, observer Observer) (*Call, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.calls) == callsMax {
		return nil, values.Invalid("the transaction has made %d calls, the maximum: do more work in each", callsMax)
	}
	if a.running == nil {
		a.running = map[string]bool{}
	}
	call := &Call{ID: id, request: request, account: a, observer: observer}
	a.calls, a.running[id] = append(a.calls, call), true
	return call, nil
}

// Awaits reports whether the call with this id is running.
func (a *Account) Awaits(id string) bool {
	a.mu.Lock()
	defer a.mu.Unlock()
	return a.running[id]
}

// End takes the reply and its header Assent-Receipt. If it returns an error, the application must get that in place
// of the reply. Only the first End of a call counts.
func (c *Call) End(reply Reply, header string) (err error) {
	a := c.account
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.running[c.ID] {
		return nil
	}
	receipt, found := Find(header, c.ID)
	switch {
	case receipt.Undone:
		c.undone = true
	case found && reply != Broken:
		c.kept = receipt.Join
	case reply == Redirect:
		c.acknowledged = true
	case reply == Success:
		err = values.Invalid("%s has succeeded without a receipt, so its work may have committed independently: upgrade "+
			"that service, install Assent's middleware there, let the headers Assent-Call and Assent-Receipt pass, or "+
			"remove the host from the list", c.request.Name)
	}
	c.observer.Ended(receipt.Effects, err)
	delete(a.running, c.ID)
	return err
}

// EndInTimeout is End for a request that has timed out.
func (c *Call) EndInTimeout() {
	_ = c.End(Broken, "")
	c.account.mu.Lock()
	defer c.account.mu.Unlock()
	c.timedOut = true
}

// Lose records that the application failed to read the reply.
func (c *Call) Lose() {
	c.account.mu.Lock()
	defer c.account.mu.Unlock()
	c.kept = ""
}

// Acknowledge marks a failure as handled. It has no effect on a call that has not failed yet, or on nil.
func (c *Call) Acknowledge() {
	if c == nil {
		return
	}
	c.account.mu.Lock()
	defer c.account.mu.Unlock()
	if c.kept == "" && !c.account.running[c.ID] {
		c.acknowledged = true
	}
}

// AcknowledgeTimeout is Acknowledge for an error that no longer leads to its call. One error acknowledges at most one
// call to the target that has timed out.
func (a *Account) AcknowledgeTimeout(target string, timeout error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	var latest *Call
	for _, c := range a.calls {
		if c.timeout == timeout {
			return
		} else if c.timedOut && !c.acknowledged && c.request.Target == target {
			latest = c
		}
	}
	if latest != nil {
		latest.acknowledged, latest.timeout = true, timeout
	}
}

// Settle returns the account of work that is complete, or why it must not commit. It is nil without calls.
func (a *Account) Settle() (*pb.CallAccount, error) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if len(a.calls) == 0 {
		return nil, nil
	}
	succeeded := map[string]bool{}
	for _, c := range a.calls {
		if c.kept != "" && c.request.Identity != "" {
			succeeded[c.request.Identity] = true
		}
	}
	account := &pb.CallAccount{}
	for _, c := range a.calls {
		switch {
		case a.running[c.ID]:
			return nil, values.Invalid("the function returned while a call was running, %s: wait for all goroutines, "+
				"read each stream to its end, and end each Call", c.request.Name)
		case c.kept != "":
			account.Receipts = append(account.Receipts, c.kept)
		case c.acknowledged, c.request.Reads, succeeded[c.request.Identity], c.observer.RolledBack():
			c.addAsHandled(account)
		default:
			return nil, fmt.Errorf("%w: %s. Return an error, retry it with an idempotency key, or call Acknowledge if the "+
				"failure is handled", ErrUnacknowledged, c.request.Name)
		}
	}
	return account, nil
}

// Disown returns the account of a join that is undone. It fails if a call is running.
func (a *Account) Disown() (_ *pb.CallAccount, ok bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	account := &pb.CallAccount{}
	for _, c := range a.calls {
		if c.kept == "" {
			c.addAsHandled(account)
		}
	}
	return account, len(a.running) == 0
}

func (c *Call) addAsHandled(account *pb.CallAccount) {
	account.Acknowledged = append(account.Acknowledged, c.ID)
	account.Unanswered = account.Unanswered || !c.undone
}
