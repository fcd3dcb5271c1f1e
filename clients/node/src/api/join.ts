// Runs a function as a join: work in a caller's transaction that commits completely or not at all.
import {createHash} from 'node:crypto';
import {basename} from 'node:path';
import {checkConnections, type Connections} from '../branch/connections.js';
import type {Links} from '../branch/links.js';
import {isResourceName} from '../branch/local-sql.js';
import {OwnBranches} from '../branch/own-branches.js';
import type {StartJoinReply} from '../generated/messages.js';
import {JoinCalls, type JoinResult} from '../transaction/join-calls.js';
import {ParkedCall} from '../transaction/parking/parked-call.js';
import {Parkings} from '../transaction/parking/parkings.js';
import {State} from '../transaction/state.js';
import {Transaction} from '../transaction/transaction.js';
import {DEADLINE_SLACK_MS} from '../transport/agents.js';
import {readContext, type Context} from '../values/context.js';
import {AssentError, invalid, messageOf} from '../values/errors.js';
import {checkOptions, type OptionTypes} from '../values/options.js';
import {checkCallId, RECEIPT_HEADER, writeReceipt, type Receipt} from '../values/receipts.js';
import type {Task} from '../values/scope.js';
import {deserializeResult, serializeResult} from '../values/stored-result.js';
import {Deadline, rethrowInterrupted} from '../values/time.js';
import {warn} from '../values/warnings.js';
import {compareOrigins, originOf, type Origin} from './join-origin.js';
import {joinInTestMode} from './test-join.js';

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
  /** The request's header `assent-call`. It needs `onReceipt`. */
  call?: string | undefined;
  /** Receives the value of the response's header `assent-receipt`, before the join returns or throws. */
  onReceipt?: ((receipt: string) => unknown) | undefined;
}

/** The settings that a scope or the middleware adds to a join. */
export interface JoinStyle<T> {
  /** With safeguards, its sessions stay open for the transaction's next call. */
  readonly parks?: boolean;
  readonly resources?: readonly string[];
  /** The application's function, if `work` only wraps it. */
  readonly handler?: unknown;
  /** The header Host of the middleware's request. */
  readonly host?: string | undefined;
  /** Forwards the request to another worker of this server. */
  readonly passOn?: (holder: string, forMs: number) => Promise<T>;
}

type Work<T, Own extends Connections> = (tx: Transaction<Own>) => T | PromiseLike<T>;

const OPTIONS: OptionTypes<JoinOptions> = {
  connections: 'object', signal: 'object', key: 'string', fingerprint: 'string', label: 'string', call: 'any',
  onReceipt: 'function',
};
const RESOURCES_MAX = 64;
const RESULT_BYTES_MAX = 1 << 20;

function store(value: unknown, origin: Origin): JoinResult {
  try {
    const result = serializeResult(value, origin);
    return result.length <= RESULT_BYTES_MAX ? {result} : {resultDropped: true};
  } catch {
    return {resultDropped: true};
  }
}

function restore({result}: StartJoinReply, gtrid: string, key = ''): {value: unknown; note?: unknown} {
  try {
    return deserializeResult(result);  // A dropped result is empty, which fails here.
  } catch {
    throw new AssentError('ALREADY_JOINED', `the join with key ${JSON.stringify(key)} has already finished ` +
      'successfully, but its result was not stored: return plain data, at most 1 MiB per transaction', {gtrid});
  }
}

/** Without safeguards there is none, because it would differ from the empty fingerprint of a replica of 0.4.0. */
function defaultFingerprint({safeguards}: Links, label: string, handler: unknown): string | undefined {
  if (!safeguards.on) return undefined;
  return createHash('sha256').update(JSON.stringify([label, String(handler)])).digest('hex');
}

function resourcesOf({attached}: Links, {connections = {}}: JoinOptions, {resources = []}: JoinStyle<unknown>):
  string[] {
  const all = new Set([...attached, ...Object.keys(connections), ...resources]);
  return all.size > RESOURCES_MAX ? [] : [...all].filter(isResourceName).sort();
}

/** One request of a caller, from StartJoin to its receipt. */
class Join<T, Own extends Connections> {
  readonly #state: State;
  readonly #calls: JoinCalls;
  readonly #parked: ParkedCall | undefined;

  constructor(readonly links: Links, context: Context, readonly work: Work<T, Own>, readonly options: JoinOptions<Own>,
    readonly style: JoinStyle<T>) {
    const {gtrid, remainingMs, token} = context;
    this.#state = new State(gtrid, token, new Deadline(remainingMs), 'joined', options.signal);
    this.#calls = new JoinCalls(this.#state, links, options.call !== undefined);
    const parkings = style.parks && links.safeguards.on ? Parkings.of(links) : undefined;
    this.#parked = parkings && new ParkedCall(this.#state, parkings.find(context), parkings);
  }

  async run(task: Task): Promise<T> {
    const state = this.#state;
    let started;
    try {
      started = await this.#start();
      state.checksAccounts = started?.resumable === true;
      if (this.#parked && !started?.resumable) {
        throw await this.#abort(new AssentError('UNSUPPORTED', 'the coordinator is too old to let a service keep its ' +
          'sessions between calls: upgrade it, or turn the safeguards off', {gtrid: state.gtrid}));
      }
      if (started?.alreadyFinished) {
        const {value, note} = restore(started, state.gtrid, this.options.key);
        this.#checkIsRetry(note as Origin | undefined);
        this.#calls.receipt = {join: started.firstJoinId, undone: false, effects: started.effects};
        return value as T;
      }
      // The header may be old by the time a retry arrives.
      if (started?.remainingMs) state.deadline = new Deadline(Math.min(started.remainingMs, state.deadline.left));
      task.deadline = new Deadline(state.deadline.left + DEADLINE_SLACK_MS);
      if (!started?.holder) return await this.#work(started);
    } finally {
      state.forgetSignal();
      this.#parked?.close();
      if (state.checksAccounts) issueReceipt(this.options, this.#calls.receipt);
    }
    return this.#passOn(started.holder);
  }

  #start(): Promise<StartJoinReply | undefined> {
    const {links, options, style} = this;
    const {key = '', call, label = basename(process.argv[1] ?? 'node').slice(0, 40)} = options;
    const resources = resourcesOf(links, options, style);
    const fingerprint = options.fingerprint ?? (key && defaultFingerprint(links, label, style.handler ?? this.work));
    const {server, process: processId} = links.worker;
    const parking = this.#parked && {id: this.#parked.parking.id, server, process: processId};
    return this.#calls.start({key, fingerprint, label, service: links.service, resources, callId: call, parking})
      .catch(rethrowInterrupted);
  }

  #origin(host: string | undefined): Origin { return originOf(this.links, this.style.handler ?? this.work, host); }

  #checkIsRetry(first: Origin | undefined): void {
    const {links, options: {key}, style} = this;
    const origins = compareOrigins(first, this.#origin(style.host));
    if (origins === 'different') {
      throw new AssentError('KEY_MISMATCH', `key ${JSON.stringify(key)} was used in this transaction by another ` +
        'service: give each request its own, or give each service a name with ASSENT_SERVICE',
      {gtrid: this.#state.gtrid});
    }
    if (origins === 'same' || links.service) return;
    links.safeguards.warnOnce('a request was taken for a retry because of its idempotency key, which another service ' +
      'may have used: give this one a name, with the option service or ASSENT_SERVICE');
  }

  async #work(started: StartJoinReply | undefined): Promise<T> {
    const {links, options: {connections = {}, key}} = this;
    if (this.#parked && started?.remainingMs) this.#parked.parking.state.deadline = new Deadline(started.remainingMs);
    const own = new OwnBranches();
    const tx = new Transaction<Own>(this.#state, links, own, started && this.#calls, undefined, this.#parked);
    try {
      for (const [resource, source] of Object.entries<object>(connections)) await tx.enlist(resource, source);
      const result = await tx.runFunction(this.work);
      if (own.all.some(({readLocks}) => readLocks?.endEarly)) {
        links.safeguards.warnOfJoin('a join has locked rows on MariaDB or MySQL without changing them, and can lose ' +
          "those locks before its caller's commit");
      }
      // A retry of 0.4.0 may use the address of another replica, but its middleware allowed no scope.
      const host = tx.enlistments.members.size > 0 ? this.style.host : undefined;
      await tx.leave(key ? store(result, this.#origin(host)) : {});
      return result;
    } catch (error) {
      throw await tx.giveUp(error);
    } finally {
      await tx.close();
    }
  }

  async #passOn(holder: string): Promise<T> {
    const {gtrid, deadline} = this.#state;
    try {
      if (this.style.passOn) return await this.style.passOn(holder, deadline.left);
      throw invalid('only the middleware can pass a request on; use client.middleware()');
    } catch (error) {
      throw await this.#abort(new AssentError('ABORTED', 'another worker keeps the sessions of this transaction, and ' +
        `the request could not be passed on to it: ${messageOf(error)}`,
      {gtrid, retryable: !(error instanceof AssentError), cause: error}));
    }
  }

  async #abort(error: AssentError): Promise<AssentError> {
    await this.#calls.abort(error);
    return error;
  }
}

function issueReceipt({call, onReceipt}: JoinOptions, receipt: Receipt | undefined): void {
  try {
    if (call !== undefined && receipt) onReceipt?.(writeReceipt(call, receipt));
  } catch (error) {
    warn('onReceipt has failed, so the caller gets no receipt', error);
  }
}

function checkJoin(work: unknown, options: JoinOptions): void {
  if (typeof work !== 'function') throw invalid('misplaced argument: write client.join(context, work, options)');
  checkOptions('join', options, OPTIONS);
  const {connections, key, call, onReceipt} = options;
  checkConnections(connections);
  if (key === '') throw invalid('the idempotency key is empty: pass a key that identifies the request, or none');
  if (call === undefined) return;
  checkCallId(call);
  if (!onReceipt) throw invalid(`the option call needs onReceipt, which sets the response's header ${RECEIPT_HEADER}`);
}

export async function join<T, Own extends Connections>(links: Links, header: unknown, work: Work<T, Own>,
  options: JoinOptions<Own>, style: JoinStyle<T> = {}): Promise<T> {
  links.activity.admit();
  checkJoin(work, options);
  const context = readContext(header);
  const {connections, signal, call} = options;
  return links.activity.run(Infinity, (task) => {
    if (!links.testMode) return new Join(links, context, work, options, style).run(task);
    return joinInTestMode(links, String(header), work, {connections, signal}, {
      parks: style.parks === true, collected: call !== undefined,
      onReceipt: (receipt) => { issueReceipt(options, receipt); },
    });
  });
}
