// Runs a function as a join: work in a caller's transaction that counts whole or not at all.
import {basename} from 'node:path';
import {deserialize} from 'node:v8';
import {checkConnections, type Connections} from '../branch/connections.js';
import type {Links} from '../branch/links.js';
import {OwnBranches} from '../branch/own-branches.js';
import type {StartJoinReply} from '../generated/messages.js';
import type {BeginOptions} from '../transaction/begin-options.js';
import {begin} from '../transaction/begin.js';
import {JoinCalls, type JoinResult} from '../transaction/join-calls.js';
import {State} from '../transaction/state.js';
import {Transaction} from '../transaction/transaction.js';
import {DEADLINE_SLACK_MS} from '../transport/agents.js';
import {readContext} from '../values/context.js';
import {AssentError, invalid} from '../values/errors.js';
import {checkOptions, type OptionTypes} from '../values/options.js';
import {outside, type Task} from '../values/scope.js';
import {serializeResult} from '../values/stored-result.js';
import {Deadline, rethrowInterrupted} from '../values/time.js';

export interface JoinOptions<Own extends Connections = Connections> {
  connections?: Own;
  signal?: AbortSignal;
  /** Idempotency key, at most 256 bytes. If a join of this transaction has finished with the same key, the function
   * is skipped and a structured clone of the first result is returned. */
  key?: string;
  /** A digest of the request, at most 128 bytes. The same key with another fingerprint is refused. */
  fingerprint?: string;
  /** Names the join in the cause of an abort; at most 128 bytes. Default: the program's name. */
  label?: string;
}

const OPTIONS: OptionTypes<JoinOptions> =
  {connections: 'object', signal: 'object', key: 'string', fingerprint: 'string', label: 'string'};
const RESULT_BYTES_MAX = 1 << 20;

function store(value: unknown): JoinResult {
  try {
    const result = serializeResult(value);
    return result.length <= RESULT_BYTES_MAX ? {result} : {resultDropped: true};
  } catch {
    return {resultDropped: true};
  }
}

function restore({result}: StartJoinReply, gtrid: string, key = ''): unknown {
  try {
    return deserialize(result);  // A dropped result is empty, which fails here.
  } catch {
    throw new AssentError('ALREADY_JOINED', `the join with key ${JSON.stringify(key)} has already finished ` +
      'successfully, but its result was not stored: return plain data, at most 1 MiB per transaction', {gtrid});
  }
}

/** In the test mode, a join commits by itself. */
async function runAlone<T, Own extends Connections>(links: Links, work: (tx: Transaction<Own>) => T | PromiseLike<T>,
  options: BeginOptions<Own>): Promise<T> {
  const tx = await begin(links, options);
  try {
    await tx.promote();
    const result = await tx.runFunction(work);
    await tx.commit();
    return result;
  } catch (error) {
    throw await tx.giveUp(error);
  } finally {
    await tx.close();
  }
}

async function runJoin<T, Own extends Connections>(links: Links, task: Task, context: unknown,
  work: (tx: Transaction<Own>) => T | PromiseLike<T>, options: JoinOptions<Own>): Promise<T> {
  if (typeof work !== 'function') throw invalid('misplaced argument: write client.join(context, work, options)');
  checkOptions('join', options, OPTIONS);
  const {connections, signal, key, fingerprint, label = basename(process.argv[1] ?? 'node').slice(0, 40)} = options;
  checkConnections(connections);
  if (key === '') throw invalid('the idempotency key is empty: pass a key that identifies the request, or none');
  const {gtrid, remainingMs, token} = readContext(context);
  if (links.testMode) return outside(() => runAlone(links, work, {connections, signal}));
  const state = new State(gtrid, token, new Deadline(remainingMs), 'joined', signal);
  const calls = new JoinCalls(state, links);
  const started = await calls.start({key: key ?? '', fingerprint, label}).catch((error: unknown) => {
    state.forgetSignal();
    return rethrowInterrupted(error);
  });
  if (started?.alreadyFinished) {
    state.forgetSignal();
    return restore(started, gtrid, key) as T;
  }
  // The header may be old by the time a retry arrives.
  if (started?.remainingMs) state.deadline = new Deadline(Math.min(started.remainingMs, state.deadline.left));
  task.deadline = new Deadline(state.deadline.left + DEADLINE_SLACK_MS);
  const tx = new Transaction<Own>(state, links, new OwnBranches(), started && calls);
  try {
    for (const [resource, source] of Object.entries(connections ?? {})) await tx.enlist(resource, source);
    const result = await tx.runFunction(work);
    await tx.leave(key ? store(result) : {});
    return result;
  } catch (error) {
    throw await tx.giveUp(error);
  } finally {
    await tx.close();
  }
}

export async function join<T, Own extends Connections>(links: Links, context: unknown,
  work: (tx: Transaction<Own>) => T | PromiseLike<T>, options: JoinOptions<Own>): Promise<T> {
  links.activity.admit();
  return links.activity.run(Infinity, (task) => runJoin(links, task, context, work, options));
}
