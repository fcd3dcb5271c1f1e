package assent

import (
	"context"
	"crypto/tls"
	"log"
	"regexp"
	"strings"
	"time"

	"assent.example/assent.git/clients/go/internal/transport"
	"assent.example/assent.git/clients/go/internal/values"
	"google.golang.org/grpc"
)

const (
	serviceBytesMax = 128
	lockTimeoutMax  = 24 * time.Hour
)

// Config configures a Client. The zero value reads the addresses from the environment.
type Config struct {
	// Coordinators are nodes of one cluster, as HOST:PORT or unix:PATH. The default is the comma-separated
	// variable ASSENT_COORDINATORS, or 127.0.0.1:7400.
	Coordinators []string
	// Agents are searched for each resource that has no agents of its own below. If no agent is given,
	// the default is the variable ASSENT_AGENTS. For a resource without any, the client asks the coordinators.
	Agents []string
	// ResourceAgents maps resources to the addresses of their agents.
	ResourceAgents map[string]string
	// ResourceAgentLists gives a resource several agents, in addition to any in ResourceAgents. The client
	// uses whichever can serve it.
	ResourceAgentLists map[string][]string
	// TLS is for coordinators, and AgentTLS for agents. Nil means plain text, as on all Unix sockets. If TLS
	// is nil and the coordinators come from ASSENT_COORDINATORS, the variables ASSENT_TLS_* are the default of both.
	TLS, AgentTLS *tls.Config
	// OnePhase is the default of the option OnePhase.
	OnePhase bool
	// LocalFirst is the default of the option LocalFirst.
	LocalFirst bool
	// Safeguards turns on the rules of scopes that could change a program written for 0.4.0. A nested Scope and a
	// sql.Tx are then savepoints, and a second pool for one resource is refused. While the client is open, all pools of
	// OpenDB and OpenPool in the process refuse a write whose context is neither a transaction's nor that of
	// WithoutTransaction. A transaction's calls to one service share its sessions, and a caller accounts for each call
	// to a listed host. The variable ASSENT_SAFEGUARDS=1 also sets it.
	Safeguards bool
	// PropagateTo lists the services to which assenthttp and assentgrpc send a transaction, as HOST, HOST:PORT or
	// *.DOMAIN. If it is nil, the default is the comma-separated variable ASSENT_PROPAGATE_TO.
	PropagateTo []string
	// Service names this service, in at most 128 bytes. It must be equal in all replicas. Services need different names
	// to share a resource or an idempotency key in one transaction. The default is the variable ASSENT_SERVICE.
	Service string
	// JoinLockTimeout applies with Safeguards. It limits a called service's waits for a lock in its databases, and for
	// another call of the same transaction. The default is the variable ASSENT_JOIN_LOCK_TIMEOUT_MS, or 5 s. A negative
	// value, or 0 in the variable, sets no limit.
	JoinLockTimeout time.Duration
	// TenantSettings names PostgreSQL settings, such as "app.tenant", that a called service with Safeguards restores
	// after each call. It always restores the role, search_path and lock_timeout.
	TenantSettings []string
	// Tenant applies with Safeguards. It returns the tenant that the resource's pool would select in a checkout with
	// this context. A transaction's calls share one checkout, so it aborts if they have different tenants. If Tenant
	// is nil, it aborts if any context value differs that the pool has read during the checkout.
	Tenant func(ctx context.Context, resource string) string
	// TestMode is for an application's unit tests. The client then uses no servers, and commits the databases of a
	// transaction one after another, which is not atomic.
	TestMode bool
	// HeldSessionsMax limits the pooled connections that finished joins keep until their callers have decided.
	// Agents finish the branches above the limit. The default is 64, and a negative number turns holding off.
	HeldSessionsMax int
	Timeouts        Timeouts
	// Logger receives problems that no call can return. The default is log.Default().
	Logger interface{ Printf(string, ...any) }
	// DialOptions are added to all gRPC connections, for example for metrics. They must not retry calls.
	DialOptions []grpc.DialOption
}

// Timeouts limit the calls to servers. A zero field selects its default.
type Timeouts struct {
	// Attempt limits one attempt at a coordinator (20 s). Commit may take 10 s to prepare and 5 s to apply.
	Attempt time.Duration
	// These limit how long each kind of call is retried while its server is unreachable or at a limit (10 s, 5 s, 30 s
	// and 5 s).
	Begin, Work, Commit, Rollback time.Duration
	// Promote replaces Begin in a promotion (2 s). It is short, because the transaction holds a connection and locks.
	Promote time.Duration
	// Hold is how long a finished join keeps its connections while the outcome is unknown (2 s).
	Hold time.Duration
	// Pool is how long a join with Safeguards waits for a connection (5 s). It then aborts with a transient cause.
	Pool time.Duration
}

// LoadTLS reads PEM files, such as those of `assentctl certs`. certFile and keyFile may both be empty.
// A client with the result, or with a clone of it, reads the files again whenever it opens a connection.
func LoadTLS(caFile, certFile, keyFile string) (*tls.Config, error) {
	return transport.LoadTLS(caFile, certFile, keyFile)
}

// complete fills in the defaults, copies the values that the caller could change, and validates the result.
func (c *Config) complete() error {
	if err := c.readEnvironment(); err != nil {
		return err
	}
	if c.Coordinators, c.Agents = trimmed(c.Coordinators), trimmed(c.Agents); len(c.Coordinators) == 0 {
		c.Coordinators = []string{"127.0.0.1:7400"}
	}
	if len(c.Coordinators) > transport.NodesMax {
		return values.Invalid("there are %d coordinators: list at most %d", len(c.Coordinators), transport.NodesMax)
	}
	agents, lists := append([]string{}, c.Agents...), map[string][]string{}
	for resource, address := range c.ResourceAgents {
		agents, lists[resource] = append(agents, address), []string{address}
	}
	for resource, addresses := range c.ResourceAgentLists {
		if len(addresses) == 0 {
			return values.Invalid("ResourceAgentLists has no address for resource %q", resource)
		}
		agents, lists[resource] = append(agents, addresses...), append(lists[resource], addresses...)
	}
	c.ResourceAgents, c.ResourceAgentLists = nil, lists
	for role, addresses := range map[string][]string{"coordinator": c.Coordinators, "agent": agents} {
		for _, address := range addresses {
			if err := transport.CheckAddress(address); err != nil {
				return values.Invalid("%s %v", role, err)
			}
		}
	}
	if err := c.completeService(); err != nil {
		return err
	}
	if c.Logger == nil {
		c.Logger = log.Default()
	}
	if c.HeldSessionsMax == 0 {
		c.HeldSessionsMax = 64
	}
	t := &c.Timeouts
	for field, seconds := range map[*time.Duration]time.Duration{
		&t.Attempt: 20, &t.Begin: 10, &t.Work: 5, &t.Commit: 30, &t.Rollback: 5, &t.Promote: 2, &t.Hold: 2, &t.Pool: 5} {
		if err := checkDuration("a field of Timeouts", *field, 24*time.Hour); err != nil {
			return err
		}
		if *field == 0 {
			*field = seconds * time.Second
		}
	}
	return nil
}

var settingPattern = regexp.MustCompile(`^[A-Za-z_][A-Za-z0-9_.]*$`)

func (c *Config) completeService() error {
	if c.JoinLockTimeout == 0 {
		c.JoinLockTimeout = 5 * time.Second
	}
	c.TenantSettings = trimmed(c.TenantSettings)
	for _, name := range c.TenantSettings {
		if !settingPattern.MatchString(name) {
			return values.Invalid("TenantSettings has %s: pass the name of a setting, such as app.tenant", quote(name))
		}
	}
	return firstError(checkText("Service", c.Service, serviceBytesMax),
		checkDuration("JoinLockTimeout", max(c.JoinLockTimeout, 0), lockTimeoutMax))
}

// fallbackAgents returns the default agent if the completed configuration has no agents.
func (c *Config) fallbackAgents() []string {
	if len(c.Agents)+len(c.ResourceAgentLists) > 0 {
		return nil
	}
	return []string{"127.0.0.1:7410"}
}

func trimmed(given []string) (addresses []string) {
	for _, address := range given {
		addresses = append(addresses, strings.TrimSpace(address))
	}
	return addresses
}
