// Creates a client's shared state from its options.
import {Kinds, type Enlisting, type Links} from '../branch/links.js';
import {Templates} from '../branch/templates.js';
import {ReportFinished} from '../generated/messages.js';
import {discard} from '../transaction/begin-calls.js';
import {coordinatorAddresses, defaultAgent, type AgentAddresses} from '../transport/addresses.js';
import {AgentDirectory} from '../transport/agent-directory.js';
import {Agents} from '../transport/agents.js';
import {Attendance} from '../transport/attendance.js';
import {BegunAhead} from '../transport/begun-ahead.js';
import {Coordinators} from '../transport/coordinators.js';
import {NewerCalls} from '../transport/newer-calls.js';
import {REPORT_FOR_MS, Reports} from '../transport/reports.js';
import {tlsFromEnvironment, tlsFromOption, type TlsFileOptions, type TlsOptions} from '../transport/tls.js';
import {Activity} from '../values/activity.js';
import type {DateForm} from '../values/dates.js';
import {AssentError, invalid} from '../values/errors.js';
import {HostList} from '../values/hosts.js';
import {checkOptions, type OptionTypes} from '../values/options.js';
import {Safeguards} from '../values/safeguards.js';
import {joinLockTimeoutMs, serviceName} from '../values/service-settings.js';
import {Deadline} from '../values/time.js';
import {warn} from '../values/warnings.js';
import {Worker} from '../values/worker.js';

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

// The timeout of one attempt. Commit may take prepare_timeout and apply_wait of the coordinator: 10 s and 5 s.
const TRY_TIMEOUT_MS = 20_000;

const CLIENT_OPTIONS: OptionTypes<ClientOptions> = {
  coordinators: 'any', agents: 'any', tls: 'any', dates: 'any', beginForMs: 'any', commitForMs: 'any',
  executeForMs: 'any', onePhase: 'boolean', localFirst: 'boolean', promoteForMs: 'any', testMode: 'boolean',
  heldSessionsMax: 'number', holdForMs: 'any', safeguards: 'boolean', propagateTo: 'any', service: 'string',
  joinLockTimeoutMs: 'number', tenant: 'function',
};

/** @internal */
export function connect(options: ClientOptions, enlisting: Enlisting): Links {
  checkOptions('Client', options, CLIENT_OPTIONS);
  const {coordinators: nodes, agents, dates = 'local', testMode = false} = options;
  if (!['local', 'utc', 'text'].includes(dates)) {
    throw invalid(`dates is ${JSON.stringify(dates)}: pass 'local', 'utc' or 'text'`);
  }
  const heldMax = options.heldSessionsMax ?? 64;
  if (!(Number.isInteger(heldMax) && heldMax >= 0)) {
    throw invalid(`heldSessionsMax is ${heldMax}: pass a count, such as 64`);
  }
  const ms = (name: Extract<keyof ClientOptions, `${string}ForMs`>, byDefault: number): number => {
    const value = options[name] ?? byDefault;
    if (value >= 0 && Number.isFinite(value)) return value;
    throw invalid(`${name} is ${value}: pass milliseconds, such as ${byDefault}`);
  };
  const safeguards = new Safeguards(options.safeguards ?? false);
  const propagateTo = new HostList(options.propagateTo);
  const settings =
    {service: serviceName(options.service), joinLockTimeoutMs: joinLockTimeoutMs(options.joinLockTimeoutMs)};
  const tls = tlsFromOption(options.tls);
  // With other coordinators, the variables may be those of assentctl for another cluster.
  const inherited = nodes || options.tls !== undefined ? undefined : tlsFromEnvironment();
  const agentTls = inherited ? {...inherited, servername: undefined} : tls;
  const coordinators = new Coordinators(coordinatorAddresses(nodes), inherited ?? tls, TRY_TIMEOUT_MS);
  const reports = new Reports(coordinators);
  const ahead = new BegunAhead(coordinators, (unused) => discard(coordinators, unused));
  if (testMode) warn('Assent is in test mode: transactions commit one database after another, and are not atomic');
  return {
    coordinators,
    newer: new NewerCalls(coordinators),
    agents: new Agents(agents, agentTls, ms('executeForMs', 5000),
      new AgentDirectory(coordinators, defaultAgent(agents))),
    kinds: new Kinds(coordinators),
    templates: new Templates(),
    reports,
    ahead,
    attendance: new Attendance(coordinators.tls, (leaving) => Promise.all(coordinators.groups.map((group) =>
      coordinators.call(ReportFinished, {leaving}, {giveUp: new Deadline(REPORT_FOR_MS), group}))),
    () => Promise.all([reports.flush(), ahead.discardAll()])),
    locks: new Set(),
    activity: new Activity(),
    holding: {max: heldMax, ms: ms('holdForMs', 2000), branches: new Set(), running: new Set()},
    attached: new Set(),
    ...enlisting,
    dates,
    onePhase: options.onePhase,
    localFirst: options.localFirst ?? false,
    safeguards,
    propagateTo,
    ...settings,
    tenant: options.tenant,
    worker: new Worker(),
    testMode,
    published: [],
    needsCluster: (what) => {
      if (!testMode) return;
      throw new AssentError('UNSUPPORTED', `${what} needs a cluster, and the client is in test mode: run this test ` +
        'against `assentctl dev`');
    },
    promoteForMs: ms('promoteForMs', 2000),
    beginForMs: ms('beginForMs', 10_000),
    commitForMs: ms('commitForMs', 30_000),
  };
}
