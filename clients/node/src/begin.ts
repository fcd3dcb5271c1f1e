// How a transaction begins, and the connections of one's own with it.
import {status} from '@grpc/grpc-js';
import {checkConnections, Held} from './connections.js';
import {ANY_GROUP} from './coordinators.js';
import {AssentError, invalid, type ErrorCode} from './errors.js';
import {isDenied, mayBeginAgain, type Failure} from './failure.js';
import {Fate} from './fate.js';
import type {Links} from './links.js';
import type {OptionTypes} from './options.js';
import {wordOf} from './outcome.js';
import {describe, OwnBranch, OwnBranches} from './own-branch.js';
import {findScope, nestedTransaction} from './scope.js';
import {Deadline, Interrupted} from './time.js';
import {Transaction, type Connections} from './transaction.js';
import {Begin, Get, type BeginReply} from './wire/messages.js';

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
  /** `3pc`: a majority of the agents decides, even without coordinators. Excludes `connections`. Default: 2pc. */
  protocol?: '2pc' | '3pc';
  /** Connections or pools to enlist, by resource; see `tx.connections`. */
  connections?: Own;
  /** The W3C Trace Context header of the parent span. */
  traceparent?: string;
}

/** @internal */
export const BEGIN_OPTIONS: OptionTypes<BeginOptions> = {
  label: 'string', clientKey: 'string', timeoutMs: 'any', signal: 'object', protocol: 'string', connections: 'object',
  traceparent: 'any',
};

const NAME_BYTES_MAX = 128;
const TIMEOUT_MAX_MS = 3_600_000;
const TRACEPARENT = 'traceparent';

function check({label, clientKey, timeoutMs = 0, protocol = '2pc', connections = {}}: BeginOptions): void {
  checkConnections(connections);
  for (const [name, text = ''] of Object.entries({label, clientKey})) {
    const bytes = Buffer.byteLength(text);
    if (bytes > NAME_BYTES_MAX) throw invalid(`${name} has ${bytes} bytes: at most ${NAME_BYTES_MAX} are allowed`);
  }
  if (!(timeoutMs >= 0 && timeoutMs <= TIMEOUT_MAX_MS)) {
    throw invalid(`timeoutMs is ${timeoutMs}: pass milliseconds, at most 3600000 (1 h), or omit it for 60 s`);
  }
  if (!['2pc', '3pc'].includes(protocol)) {
    throw invalid(`protocol is ${JSON.stringify(protocol)}: pass '2pc' or '3pc'`);
  }
  if (protocol === '3pc' && Object.keys(connections).length > 0) {
    throw invalid("protocol '3pc' does not support the option connections: use tx.execute, or '2pc'");
  }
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

// gRPC refuses to send what can't be one; the coordinator ignores what is none.
const traceOf = ({traceparent = ''}: BeginOptions): Map<string, string> | undefined =>
  /^[!-~]{1,256}$/.test(traceparent) ? new Map([[TRACEPARENT, traceparent]]) : undefined;

/** Begins it; a key whose transaction is alive is waited for. */
async function call(links: Links, options: BeginOptions, held: ReadonlyMap<string, Held>,
  headers: Map<string, string> | undefined): Promise<BeginReply> {
  const {label, clientKey, timeoutMs, signal, protocol} = options;
  const {coordinators, reports, attendance} = links;
  const giveUp = new Deadline(links.beginForMs);
  for (;;) {
    // With several groups it is not known which of them receives the call.
    const finished = coordinators.severalGroups ? [] : reports.take();
    const {reply, endpoint, failure} = await coordinators.call(Begin, {
      client: attendance.client, label, clientKey, timeoutMs: timeoutMs && Math.ceil(timeoutMs), finished,
      protocol: protocol === '3pc' ? 'THREE_PHASE' : 'UNSPECIFIED',
      branches: [...held].map(([resource, one]) => ({resource, appHeld: describe(one, 'APP')})),
    }, {giveUp, mayRepeat: mayBeginAgain, signal, headers, group: ANY_GROUP});
    if (reply) {
      coordinators.noteBegun(reply, endpoint);
      attendance.attend(endpoint);
      return reply;
    }
    reports.add(finished);
    const {gtrid, reason} = failure;
    if (reason !== 'KEY_IN_USE' || !gtrid || giveUp.left === 0) throw beginError(failure, clientKey);
    const waited = await coordinators.call(Get, {gtrid}, {
      giveUp, signal, settled: ({transaction}) => wordOf(transaction?.outcome ?? 'UNKNOWN') !== 'UNKNOWN'});
    // Get is denied at once if the transaction belongs to another service.
    if (waited.failure || giveUp.left === 0) throw beginError(failure, clientKey);
  }
}

function beginError(failure: Failure, clientKey = ''): AssentError {
  const {message, gtrid, reason} = failure;
  if (reason === 'KEY_IN_USE') {
    return new AssentError('KEY_IN_USE', `client key ${JSON.stringify(clientKey)} belongs to transaction ${gtrid}, ` +
      'which is still active: retry once client.outcomeOf(error.gtrid) reports its outcome',
    {gtrid, retryable: true});
  }
  const code: ErrorCode = isDenied(failure) ? 'ACCESS_DENIED' : reason === 'UNKNOWN_RESOURCE' ? 'UNKNOWN_RESOURCE' :
    failure.code === status.RESOURCE_EXHAUSTED ? 'LIMIT' : mayBeginAgain(failure) ? 'UNAVAILABLE' : 'INVALID_ARGUMENT';
  return new AssentError(code, `${message}. No transaction was begun`, {retryable: mayBeginAgain(failure)});
}

export async function begin<Own extends Connections>(links: Links, options: BeginOptions<Own>):
  Promise<Transaction<Own>> {
  check(options);
  const request = findScope(({fate, servesRequest}) => servesRequest && !fate.ended);
  if (request) throw nestedTransaction(request);
  const {connections = {}, signal, protocol} = options;
  signal?.throwIfAborted();
  const held = await takeAll(connections, signal);
  const trace = traceOf(options);
  let reply: BeginReply;
  try {
    reply = await call(links, options, held, trace);
  } catch (error) {
    for (const one of held.values()) one.release();
    throw error instanceof Interrupted ? error.reason : error;
  }
  const committed = reply.outcome === 'COMMITTED';
  const fate = new Fate(reply.gtrid, reply.token, new Deadline(reply.remainingMs),
    committed ? 'committed-before' : 'begun', signal);
  fate.traceparent = trace?.get(TRACEPARENT) ?? '';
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
    protocol === '3pc' && reply.protocol !== 'THREE_PHASE' ?
      "protocol is '3pc', but the coordinator is too old for it: upgrade the coordinator, or use '2pc'" : undefined;
  const failure = problem ? {error: invalid(problem)} : await own.begin();
  for (const branch of registered) transaction.enlistments.add(branch);
  if (!failure) return transaction;
  const error = await transaction.giveUp(failure.error);
  await transaction.close();
  throw error;
}
