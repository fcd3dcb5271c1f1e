// How a transaction begins, and the connections of one's own with it.
import {checkConnections, Held} from '../branch/connections.js';
import {Fate} from '../branch/fate.js';
import type {Links} from '../branch/links.js';
import {OwnBranch} from '../branch/own-branch.js';
import {OwnBranches} from '../branch/own-branches.js';
import {invalid} from '../values/errors.js';
import type {OptionTypes} from '../values/options.js';
import {isProtocol, toProtocol} from '../values/protocols.js';
import {findScope, nestedTransaction} from '../values/scope.js';
import {Deadline, Interrupted} from '../values/time.js';
import {obtain, type Obtained} from './begin-calls.js';
import {BeginPlan} from './begin-plan.js';
import {Transaction, type Connections} from './transaction.js';

export interface BeginOptions<Own extends Connections = Connections> {
  /** Shown by assentctl; at most 128 bytes. */
  label?: string;
  /** An idempotency key, such as `transfer-4711`; at most 128 bytes. For an hour after the commit, a transaction with
   * the same key does nothing and is `alreadyCommitted`. */
  clientKey?: string;
  /** The transaction is rolled back unless commit is called within this time. Default: 60 s; at most 1 h. */
  timeoutMs?: number;
  /** Cancels the work and rolls back. After Commit was sent it only cancels the wait, with UnknownOutcomeError; the
   * commit continues in the background. */
  signal?: AbortSignal;
  /** `3pc`: a majority of the agents decides, even without coordinators. `parallel`: the log is written while the
   * branches prepare. Both exclude `connections`. Default: 2pc. */
  protocol?: '2pc' | '3pc' | 'parallel';
  /** Connections or pools to enlist, by resource; see `tx.connections`. */
  connections?: Own;
  /** The W3C Trace Context header of the parent span. */
  traceparent?: string;
  /** Commits without PREPARE if one connection of pg does all the work. Some crashes then leave the outcome unknown
   * permanently. Default: the Client's option; without that, true only for attached sources and framework instances. */
  onePhase?: boolean;
  /** Committed transactions of this level are equivalent to a serial order over all databases. It applies to every
   * branch and join. A conflict aborts the transaction, so use `client.run`. */
  isolation?: 'serializable' | 'SERIALIZABLE';
}

/** @internal */
export const BEGIN_OPTIONS: OptionTypes<BeginOptions> = {
  label: 'string', clientKey: 'string', timeoutMs: 'any', signal: 'object', protocol: 'string', connections: 'object',
  traceparent: 'any', onePhase: 'boolean', isolation: 'string',
};

export const NO_ISOLATION = 'the coordinator is too old for isolation across databases: upgrade it';

const NAME_BYTES_MAX = 128;
const TIMEOUT_MAX_MS = 3_600_000;

export function checkBeginValues(options: Omit<BeginOptions, 'isolation'>): void {
  const {label, clientKey, timeoutMs = 0, protocol = '2pc', connections = {}} = options;
  checkConnections(connections);
  for (const [name, text = ''] of Object.entries({label, clientKey})) {
    const bytes = Buffer.byteLength(text);
    if (bytes > NAME_BYTES_MAX) throw invalid(`${name} has ${bytes} bytes: at most ${NAME_BYTES_MAX} are allowed`);
  }
  if (!(timeoutMs >= 0 && timeoutMs <= TIMEOUT_MAX_MS)) {
    throw invalid(`timeoutMs is ${timeoutMs}: pass milliseconds, at most 3600000 (1 h), or omit it for 60 s`);
  }
  if (!isProtocol(protocol)) {
    throw invalid(`protocol is ${JSON.stringify(protocol)}: pass '2pc', '3pc' or 'parallel'`);
  }
  if (protocol !== '2pc' && Object.keys(connections).length > 0) {
    throw invalid(`protocol '${protocol}' does not support the option connections: use tx.execute, or '2pc'`);
  }
}

export function checkBegin(options: Omit<BeginOptions, 'isolation'>): void {
  checkBeginValues(options);
  const request = findScope(({fate, servesRequest}) => servesRequest && !fate.ended);
  if (request) throw nestedTransaction(request);
}

async function takeAll(connections: Connections, signal: AbortSignal | undefined): Promise<Map<string, Held>> {
  const taken = new Map<string, Held>();
  try {
    // One after the other and in a fixed order: transactions that hold one connection and wait for the other
    // would otherwise wait for each other.
    for (const resource of Object.keys(connections).sort()) {
      taken.set(resource, await Held.take(resource, connections[resource] as object, Infinity, signal));
    }
    return taken;
  } catch (error) {
    for (const held of taken.values()) held.release();
    throw error;
  }
}

export async function begin<Own extends Connections>(links: Links, options: BeginOptions<Own>):
  Promise<Transaction<Own>> {
  checkBegin(options);
  const {connections = {}, signal, protocol = '2pc', isolation} = options;
  if (!['serializable', 'SERIALIZABLE'].includes(isolation ?? 'serializable')) {
    throw invalid(`isolation is ${JSON.stringify(isolation)}: pass 'serializable', or omit it. tx.open sets the ` +
      'level of one branch, and client.snapshot reads consistently');
  }
  signal?.throwIfAborted();
  const held = await takeAll(connections, signal);
  let obtained: Obtained;
  try {
    obtained = await obtain(new BeginPlan(links, {...options}, held), links.beginForMs, signal);
  } catch (error) {
    for (const one of held.values()) one.release();
    throw error instanceof Interrupted ? error.reason : error;
  }
  const {reply} = obtained.begun;
  const committed = reply.outcome === 'COMMITTED';
  const fate = new Fate(reply.gtrid, reply.token, new Deadline(obtained.remainingMs),
    committed ? 'committed-before' : 'begun', signal);
  fate.adopt(obtained);
  const own = new OwnBranches();
  const transaction = new Transaction<Own>(fate, links, own);
  const registered = [...held].map(([resource, one], index) =>
    new OwnBranch(fate, resource, reply.branches[index] ?? {gid: '', kind: ''}, one, 'APP',
      one.pool?.attachments.get(links)?.options));
  if (committed) {
    for (const one of held.values()) one.release();
    return transaction;
  }
  for (const branch of registered) own.add(branch);
  const problem = registered.some(({branch}) => !branch.statements) ?
    'the coordinator has not registered the connections with Begin: it is older than this client; use tx.enlist' :
    protocol !== '2pc' && reply.protocol !== toProtocol(protocol) ?
      `protocol is '${protocol}', but the coordinator is too old for it: upgrade the coordinator, or use '2pc'` :
      reply.isolation !== obtained.plan.isolation ? NO_ISOLATION : undefined;
  const failure = problem ? {error: invalid(problem)} : await own.open();
  for (const branch of registered) transaction.enlistments.add(branch);
  if (!failure) return transaction;
  const error = await transaction.giveUp(failure.error);
  await transaction.close();
  throw error;
}
