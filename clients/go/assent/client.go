package assent

import (
	"context"
	"crypto/rand"
	"encoding/binary"
	"sync"
	"time"

	"assent.example/assent.git/clients/go/internal/branch/outside"
	"assent.example/assent.git/clients/go/internal/branch/own"
	"assent.example/assent.git/clients/go/internal/transaction"
	"assent.example/assent.git/clients/go/internal/transport"
	"assent.example/assent.git/clients/go/internal/values"
	"assent.example/assent.git/clients/go/internal/values/timing"
	"google.golang.org/grpc"
)

// callbackWaitMax is short, because the caller of a join may be waiting for this process to exit.
const callbackWaitMax = 5 * time.Second

// Client begins and joins transactions. Create one for the process; it is safe for concurrent use.
type Client struct {
	id            uint64
	config        Config
	intervals     timing.Intervals
	coordinators  *transport.Coordinators
	agents        *transport.Agents
	ahead         transaction.BegunAhead
	templates     transaction.Templates
	reports       transaction.Reports
	liveness      transaction.Liveness
	joinCallbacks transaction.Pending
	heldJoins     transaction.Pending
	heldSessions  transaction.HeldSessions
	parkings      transaction.Parkings[sessions]
	parkingSetup  own.Parking
	holders       transaction.Pending
	hookQueues    transaction.HookQueues
	recentJoins   transaction.RecentJoins
	oldLeader     transaction.OldLeader
	outage        transaction.Outage
	testKeys      testKeys
	testOutbox    testOutbox
	postgresql    sync.Map // Whether each resource is PostgreSQL, once Tx.Publish has checked.
	safeguards    *values.Safeguards
	pools         outside.Client
	hosts         values.Hosts

	background  context.Context // Ends at Close.
	stop        context.CancelFunc
	stopHolding context.CancelFunc
	stopParking context.CancelFunc
	closing     sync.Once
	mu          sync.Mutex
	closed      bool
	active      sync.WaitGroup // Transactions, joins and batches.
}

// NewClient validates the configuration. The client connects at its first call.
func NewClient(config Config) (*Client, error) {
	if err := config.complete(); err != nil {
		return nil, err
	}
	hosts, err := config.hosts()
	if err != nil {
		return nil, err
	}
	if config.TestMode {
		config.DialOptions = []grpc.DialOption{refuseCalls()}
		config.Logger.Printf("assent: the test mode is on: transactions across databases or services are not atomic")
	}
	c := &Client{id: randomID(), config: config, intervals: timing.Default, hosts: hosts}
	c.safeguards = values.NewSafeguards(config.Safeguards, c.logf)
	c.pools.Safeguards, c.pools.HasHosts = c.safeguards, hosts != nil
	c.pools.Open()
	c.ahead.KeptFor = c.intervals.Ahead
	c.background, c.stop = context.WithCancel(context.Background())
	c.oldLeader.KeptFor = c.intervals.UpgradeCheck
	c.heldSessions.Max, c.heldSessions.Timeout = config.HeldSessionsMax, config.Timeouts.Hold
	c.heldSessions.Closing, c.stopHolding = context.WithCancel(context.Background())
	c.parkings.Stopping, c.stopParking = context.WithCancel(context.Background())
	c.parkingSetup = own.Parking{LockTimeout: max(config.JoinLockTimeout, 0), Restored: config.TenantSettings,
		Tenant: config.Tenant}
	c.coordinators = transport.NewCoordinators(&transport.Dialer{TLS: config.TLS, Logf: c.logf, Options: config.DialOptions},
		config.Coordinators, config.Timeouts.Attempt, c.ahead.ExpireAll)
	c.agents = transport.NewAgents(&transport.Dialer{TLS: config.AgentTLS, Logf: c.logf, Options: config.DialOptions},
		config.ResourceAgentLists, config.Agents, transport.NewAgentDirectory(c.coordinators.Do, config.fallbackAgents()),
		config.Timeouts.Work)
	c.reports = transaction.Reports{Background: c.background, Coordinators: c.coordinators, Ahead: &c.ahead,
		Interval: c.intervals.Report}
	c.liveness = transaction.Liveness{Background: c.background, Coordinators: c.coordinators, Client: c.id, Logf: c.logf}
	return c, nil
}

// Close waits for running transactions, and up to 5 s for the held sessions and OnCommit callbacks of finished
// joins. It then closes the connections to the servers. Do not call it inside a transaction.
func (c *Client) Close() {
	c.closing.Do(func() {
		c.mu.Lock()
		c.closed = true
		c.mu.Unlock()
		c.active.Wait()
		c.pools.Close()
		c.reports.Close()
		giveUpAt := time.Now().Add(callbackWaitMax)
		c.closeParkings()
		c.closeHeldJoins()
		for _, gtrid := range c.joinCallbacks.Drain(timing.Left(giveUpAt)) {
			c.logf("transaction %s: the client is closing before the OnCommit callbacks of a join have completed", gtrid)
		}
		c.liveness.Leave()
		c.stop()
		c.coordinators.Close()
		c.agents.Close()
	})
}

// closeParkings gives the callers a short time to commit. The holders then prepare early, or abort.
func (c *Client) closeParkings() {
	c.holders.Drain(min(c.config.Timeouts.Hold, callbackWaitMax))
	c.stopParking()
	for _, gtrid := range c.holders.Drain(c.config.Timeouts.Rollback) {
		c.logf("transaction %s: the client is closing before it has ended the sessions of that transaction's calls", gtrid)
	}
}

// closeHeldJoins waits for the outcomes, and then for the release of the remaining sessions.
func (c *Client) closeHeldJoins() {
	c.heldJoins.Drain(callbackWaitMax)
	c.stopHolding()
	for _, gtrid := range c.heldJoins.Drain(c.config.Timeouts.Rollback) {
		c.logf("transaction %s: the client is closing before a join has finished its branches; agents finish them", gtrid)
	}
}

// admit must be followed by leave if it succeeds. A running body may make calls while the client drains.
func (c *Client) admit(ctx context.Context) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if outer := FromContext(ctx); c.closed && (outer == nil || outer.client != c || outer.calls.Sealed()) {
		return values.Invalid("the client is closed")
	}
	c.active.Add(1)
	return nil
}

// leave takes the lock so that Close can't stop waiting for a body between admit's check and its count.
func (c *Client) leave() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.active.Done()
}

func (c *Client) logf(format string, arguments ...any) {
	c.config.Logger.Printf("assent: "+format, arguments...)
}

func randomID() uint64 {
	var id uint64
	if err := binary.Read(rand.Reader, binary.LittleEndian, &id); err != nil {
		panic("assent: no random numbers: " + err.Error())
	}
	return id>>1 + 1
}

// cleanupContext is for statements that must run although the caller's context may have ended.
func cleanupContext(ctx context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	return context.WithTimeout(context.WithoutCancel(ctx), timeout)
}
