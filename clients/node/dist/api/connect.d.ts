import { type Links } from '../branch/links.js';
import { type AgentAddresses } from '../transport/addresses.js';
import { type TlsFileOptions, type TlsOptions } from '../transport/tls.js';
import type { DateForm } from '../values/dates.js';
export interface ClientOptions {
    /** All nodes, `host:port`; the client finds the leader. Default: ASSENT_COORDINATORS, or 127.0.0.1:7400. */
    coordinators?: string | readonly string[];
    /** The agents, `host:port` or `unix:/path`: a list, or an address or array for each resource. The client uses
     * whichever can serve the resource. Default: ASSENT_AGENTS. For a resource without any, it asks the coordinators. */
    agents?: AgentAddresses;
    /** Default: the variables ASSENT_TLS_*, if the coordinators come from the environment; otherwise plaintext. */
    tls?: TlsOptions | TlsFileOptions;
    /** How dates and times are returned. Default: `local`, as Date objects. */
    dates?: DateForm;
    /** How long Begin is retried while no coordinator responds. Default: 10 s. */
    beginForMs?: number;
    /** How long Commit is retried until the outcome is known. Default: 30 s. */
    commitForMs?: number;
    /** How long a statement is retried after a lost reply; it never runs twice. Default: 5 s. */
    executeForMs?: number;
    /** The default of the transactions' option `onePhase`. */
    onePhase?: boolean;
    /** The default of the transactions' option `localFirst`. `client.scope` is always local first. */
    localFirst?: boolean;
    /** How long a promotion waits for a leader, while its transaction holds a connection and locks. Default: 2 s. */
    promoteForMs?: number;
    /** How many pooled connections joins may keep until the decision, to finish their own branches. 0: agents finish
     * all of them. Default: 64. */
    heldSessionsMax?: number;
    /** How long a join keeps such a connection before it leaves the branch to the agent. Default: 2 s. */
    holdForMs?: number;
    /** Refuses writes that would escape a scope, and makes a framework's own transaction inside a scope a savepoint.
     * A transaction's calls to this service share its sessions, and calls to other services need a receipt.
     * ASSENT_SAFEGUARDS=1 turns them on too. Without them, each kind of hazard causes one process warning. */
    safeguards?: boolean;
    /** The hosts whose calls carry the transaction, such as `stock`, `stock:8000` or `*.shop`. With a list, the client
     * wraps the global `fetch`, and `request` and `get` of node:http and node:https. Default: ASSENT_PROPAGATE_TO. */
    propagateTo?: string | readonly string[];
    /** The name of this service, equal in all its replicas. Services that share a resource or an idempotency key need
     * different names. Default: ASSENT_SERVICE. */
    service?: string;
    /** With safeguards: how long a call to this service waits for a lock, or in a queue that does not move. 0: the
     * database's limit. Default: ASSENT_JOIN_LOCK_TIMEOUT_MS, or 5 s. */
    joinLockTimeoutMs?: number;
    /** With safeguards: returns the tenant that a checkout from the resource's pool would select in the running code. A
     * transaction's calls share one checkout, so it aborts if they have different tenants. Without this option, a pool
     * with checkout hooks serves only one call of a transaction. */
    tenant?: Links['tenant'];
    /** For unit tests without a cluster: the databases commit one after another, which is not atomic. */
    testMode?: boolean;
}
