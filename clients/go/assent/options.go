package assent

import (
	"context"
	"time"

	pb "assent.example/assent.git/clients/go/assentv1"
	"assent.example/assent.git/clients/go/internal/branch/own"
	"assent.example/assent.git/clients/go/internal/branch/receipts"
	"assent.example/assent.git/clients/go/internal/values"
	"google.golang.org/grpc/metadata"
)

const (
	defaultTimeout  = time.Minute // The coordinator's, unless it is configured otherwise.
	defaultRetryFor = 30 * time.Second
	branchesMax     = 64
)

// Option configures Scope, Run, Join, Batch or Snapshot. A call refuses an option that does not apply to it.
type Option struct {
	name  string
	calls callKind
	apply func(*options) error
}

type callKind uint

const (
	forRun callKind = 1 << iota
	forJoin
	forBatch
	forSnapshot
	forScope // Scope also takes the options of Run.
)

type options struct {
	label, key, fingerprint, traceParent              string
	timeout, retryFor                                 time.Duration
	protocol                                          pb.Protocol
	isolation                                         pb.TransactionIsolation
	acknowledgement                                   pb.Acknowledgement
	onePhase, independent, localFirst, decideAtCommit bool
	resources                                         []string
	sources                                           []own.Source

	joins   bool // Set for a join, also in the test mode.
	callID  string
	receipt *string
}

func (c *Client) collect(ctx context.Context, call string, kind callKind, given []Option) (*options, error) {
	o, err := c.parse(call, kind, defaultRetryFor, given)
	if err != nil {
		return nil, err
	}
	if outer := running(ctx); outer != nil && kind&(forRun|forBatch) != 0 && !o.independent {
		return nil, values.Invalid("%s would commit independently of %v, which its context carries: work in "+
			"FromContext(ctx), or pass the option Independent", call, outer)
	}
	return o, nil
}

func (c *Client) parse(call string, kind callKind, retryFor time.Duration, given []Option) (*options, error) {
	o := &options{retryFor: retryFor, onePhase: c.config.OnePhase, localFirst: c.config.LocalFirst && kind == forRun,
		acknowledgement: pb.Acknowledgement_ACKNOWLEDGEMENT_APPLIED, joins: kind == forJoin}
	for _, option := range given {
		if option.calls&kind == 0 {
			return nil, values.Invalid("the option %q does not apply to %s", option.name, call)
		}
		if err := option.apply(o); err != nil {
			return nil, err
		}
	}
	if o.protocol != pb.Protocol_PROTOCOL_UNSPECIFIED && len(o.sources) > 0 {
		return nil, values.Invalid("ThreePhase does not support Using: run the statements with Tx.Exec")
	}
	if count := len(o.resources) + len(o.sources); count > branchesMax {
		return nil, values.Invalid("Resources and Using name %d branches: at most %d are allowed", count, branchesMax)
	}
	return o, nil
}

// Database is a pool or connection of the application for one resource. The packages assentsql, assentpgx
// and assentpgx4 implement it.
type Database interface {
	// Source is internal to this module.
	Source() own.Source
}

// Using takes a connection from each database at the start, in this order, and registers it with Begin.
// Any other connection costs a call to the coordinator at its first statement, and so does every connection
// of a join. It applies to Run and Join.
func Using(databases ...Database) Option {
	return Option{"Using", forRun | forJoin, func(o *options) error {
		for _, database := range databases {
			if database == nil {
				return values.Invalid("a database of Using is nil")
			}
			o.sources = append(o.sources, database.Source())
		}
		return nil
	}}
}

// Label names the transaction or join for operators, in at most 128 bytes.
func Label(label string) Option {
	return Option{"Label", forRun | forJoin | forBatch | forSnapshot, func(o *options) error {
		o.label = label
		return checkText("the label", label, 128)
	}}
}

// IdempotencyKey makes the work commit at most once. For Run and Batch it has at most 128 bytes, and is retained for an
// hour after the commit. For a join it has at most 256 bytes, and lasts for the transaction.
func IdempotencyKey(key string) Option {
	return Option{"IdempotencyKey", forRun | forJoin | forBatch, func(o *options) error {
		if o.key = key; key == "" {
			return values.Invalid("the idempotency key is empty: pass one, or omit the option")
		}
		return checkText("the idempotency key", key, 256) // The coordinator checks the lower limit.
	}}
}

// Fingerprint is a digest of a join's request, in at most 128 bytes. It detects the reuse of an idempotency
// key for another request.
func Fingerprint(fingerprint string) Option {
	return Option{"Fingerprint", forJoin, func(o *options) error {
		o.fingerprint = fingerprint
		return checkText("the fingerprint", fingerprint, 128)
	}}
}

// ReceiptFor takes the header CallHeaderName of a join's request, which is empty if the caller has not sent it. When
// Join returns, receipt has the header ReceiptHeaderName for the reply, or is empty. Send it with a failure too.
func ReceiptFor(call string, receipt *string) Option {
	return Option{"ReceiptFor", forJoin, func(o *options) error {
		if receipt == nil {
			return values.Invalid("the receipt of ReceiptFor is nil: pass the address of a string")
		}
		if o.callID, o.receipt, *receipt = call, receipt, ""; call != "" && !receipts.IsID(call) {
			return values.Invalid("the header %s is %s: it must be 1 to 64 letters, digits, '_' or '-'", CallHeaderName, quote(call))
		}
		return nil
	}}
}

func (o *options) issue(receipt receipts.Receipt) {
	if o.callID != "" {
		*o.receipt = receipt.Format(o.callID)
	}
}

// Timeout rolls the transaction back unless its commit starts in time. The default is 60 s.
func Timeout(timeout time.Duration) Option {
	return Option{"Timeout", forRun | forBatch | forSnapshot, func(o *options) error {
		o.timeout = timeout
		return checkDuration("Timeout", timeout, time.Hour)
	}}
}

// RetryFor sets how long Run and Batch retry after transient errors. The default is 30 s; 0 makes one attempt.
func RetryFor(period time.Duration) Option {
	return Option{"RetryFor", forRun | forBatch, func(o *options) error {
		o.retryFor = period
		return checkDuration("RetryFor", period, 24*time.Hour)
	}}
}

// Serializable isolates the transaction across all its databases and joins (docs/guides/isolation.md).
func Serializable() Option {
	return set("Serializable", forRun|forBatch, func(o *options) {
		o.isolation = pb.TransactionIsolation_TRANSACTION_ISOLATION_SERIALIZABLE
	})
}

// Independent allows Run or Batch with a context that carries another transaction, such as that of a joined
// request. The two commit separately.
func Independent() Option {
	return set("Independent", forRun|forBatch, func(o *options) { o.independent = true })
}

// OnePhase lets a transaction that has used only one PostgreSQL connection commit without PREPARE. As with
// a local transaction, some crashes then leave the outcome unknown permanently.
func OnePhase(allowed bool) Option {
	return set("OnePhase", forRun, func(o *options) { o.onePhase = allowed })
}

// LocalFirst begins the transaction as a local transaction of its database, without a coordinator or an agent. A second
// database, a statement through an agent, a named lock, Tx.Header or Tx.GTRID promotes it to a global transaction.
// Until then only an explicit Timeout limits it. IdempotencyKey, Serializable, ThreePhase and Resources override this
// option.
func LocalFirst(enabled bool) Option {
	return set("LocalFirst", forRun, func(o *options) { o.localFirst = enabled })
}

// DecideAtCommit ends a Scope at the Commit of its outermost sql.Tx, which then returns the outcome of the whole
// transaction. Use it if code relies on that result, as the commit hooks of ent do. Later work fails with ErrTxDone.
func DecideAtCommit() Option {
	return set("DecideAtCommit", forScope, func(o *options) { o.decideAtCommit = true })
}

// ThreePhase lets a majority of the agents decide, even without coordinators.
func ThreePhase() Option {
	return set("ThreePhase", forRun|forBatch, func(o *options) { o.protocol = pb.Protocol_PROTOCOL_THREE_PHASE })
}

// ParallelCommit selects two-phase commit, which is the default.
//
// Deprecated: Omit the option.
func ParallelCommit() Option {
	return set("ParallelCommit", forRun|forBatch, func(o *options) { o.protocol = pb.Protocol_PROTOCOL_UNSPECIFIED })
}

// ReturnWhenDecided makes Run return once the decision is durable, before the agents have applied it.
func ReturnWhenDecided() Option {
	return set("ReturnWhenDecided", forRun, func(o *options) {
		o.acknowledgement = pb.Acknowledgement_ACKNOWLEDGEMENT_DECIDED
	})
}

// Resources registers agent-held branches with Begin, which saves a round trip for each. The transaction
// must use all of them.
func Resources(names ...string) Option {
	return Option{"Resources", forRun, func(o *options) error {
		o.resources = append(o.resources, names...)
		return checkResources(names...)
	}}
}

// TraceParent is the W3C Trace Context of the caller's span.
func TraceParent(header string) Option {
	return set("TraceParent", forRun|forBatch|forSnapshot, func(o *options) {
		for _, c := range header {
			if c < ' ' || c > '~' {
				return // Trace Context ignores a malformed header, but gRPC would fail the call.
			}
		}
		o.traceParent = header
	})
}

func set(name string, calls callKind, apply func(*options)) Option {
	return Option{name, calls, func(o *options) error {
		apply(o)
		return nil
	}}
}

func checkResources(names ...string) error {
	for _, name := range names {
		if name == "" {
			return values.Invalid("a resource name is empty: pass the database's name in its agent's configuration")
		}
		if err := checkText("the resource name", name, 256); err != nil {
			return err
		}
	}
	return nil
}

func (o *options) beginsLocally() bool {
	return o.localFirst && o.key == "" && len(o.resources) == 0 && o.protocol == pb.Protocol_PROTOCOL_UNSPECIFIED &&
		o.isolation == pb.TransactionIsolation_TRANSACTION_ISOLATION_UNSPECIFIED
}

func (o *options) timeoutOrDefault() time.Duration {
	if o.timeout == 0 {
		return defaultTimeout
	}
	return o.timeout
}

// traced returns the context for the call that begins the transaction.
func (o *options) traced(ctx context.Context) context.Context {
	if o.traceParent == "" {
		return ctx
	}
	return metadata.NewOutgoingContext(ctx, metadata.Pairs(traceParentKey, o.traceParent))
}
