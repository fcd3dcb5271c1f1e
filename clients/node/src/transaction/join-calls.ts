// The calls of a join. The coordinator commits a transaction only if all its started joins have finished.
import {randomUUID} from 'node:crypto';
import {status} from '@grpc/grpc-js';
import type {SharedState} from '../branch/shared-state.js';
import type {Links} from '../branch/links.js';
import {isRetryable} from '../generated/database-errors.js';
import {AwaitJoin, FinishJoin, Get, StartJoin, type AwaitJoinReply, type FinishJoinReply, type FinishJoinRequest,
  type StartJoinReply, type StartJoinRequest} from '../generated/messages.js';
import type {Answer} from '../transport/coordinators.js';
import {mayAskAgain, toError, type Failure} from '../transport/failure.js';
import {AssentError, messageOf} from '../values/errors.js';
import {isSettled, readTransaction} from '../values/outcome.js';
import {ignore} from '../values/patch.js';
import type {Signal} from '../values/signal.js';
import {Backoff, Deadline, sleep} from '../values/time.js';
import {warn} from '../values/warnings.js';
import type {Draft, Method} from '../wire/codec.js';

export type JoinResult = Draft<Pick<FinishJoinRequest, 'result' | 'resultDropped'>>;

const AWAIT_MS = 10_000;
const RELEASE_FOR_MS = 5000;

const warned = new WeakSet<Links>();

const mayRepeat = (failure: Failure): boolean =>
  mayAskAgain(failure) && failure.code !== status.ALREADY_EXISTS && failure.code !== status.NOT_FOUND;

export class JoinCalls {
  readonly joinId = randomUUID();
  readonly #id: {readonly gtrid: string; readonly joinId: string; readonly token: string};

  constructor(readonly state: SharedState, readonly links: Links) {
    this.#id = {gtrid: state.gtrid, joinId: this.joinId, token: state.token};
  }

  /** Undefined: the leader is too old to track joins. */
  async start(request: Draft<StartJoinRequest>): Promise<StartJoinReply | undefined> {
    const {state, links} = this;
    const keyWait = new Deadline(links.agents.retryForMs);
    for (const backoff = new Backoff(); ;) {
      const {reply, failure} = await this.#call(StartJoin, {...request, ...this.#id}, links.beginForMs, state.signal);
      if (reply) return reply;
      if (failure.code === status.UNIMPLEMENTED && !request.key) {
        if (!warned.has(links)) warn('the coordinator does not track joins, so a partial join can commit: upgrade it');
        warned.add(links);
        return undefined;
      }
      if (failure.reason !== 'KEY_IN_USE' || keyWait.left === 0) throw await this.#startError(failure);
      await sleep(Math.min(backoff.next(failure.retryDelayMs), keyWait.left), state.signal);
    }
  }

  finish(request: Draft<FinishJoinRequest>): Promise<Answer<FinishJoinReply>> {
    return this.#call(FinishJoin, {...request, ...this.#id}, this.links.commitForMs);
  }

  /** Aborts the transaction. */
  fail(error: unknown, forMs: number): Promise<Answer<FinishJoinReply>> {
    const known = error instanceof AssentError ? error : undefined;
    return this.#call(FinishJoin, {...this.#id, failure: {
      message: messageOf(error).slice(0, 1024), resource: known?.resource,
      branchCause: known?.branchCause && isRetryable(known.branchCause) ? known.branchCause :
        known?.retryable ? 'UNAVAILABLE' : undefined,
      databaseCode: [known?.errno, known?.sqlState].filter(Boolean).join('/'),
    }}, forMs);
  }

  /** Undefined: the leader has not reported an outcome. Never rejects. */
  async awaitOutcome(signal: Signal): Promise<AwaitJoinReply | undefined> {
    const {state: {gtrid, token, deadline}, links: {commitForMs, newer}} = this;
    const answer = await newer.call(AwaitJoin, {gtrid, token, waitMs: AWAIT_MS},
      {giveUp: new Deadline(deadline.left + commitForMs), waitMs: AWAIT_MS, settled: isSettled, mayRepeat, signal})
      .catch(ignore);
    return answer?.reply;
  }

  /** Leaves these branches to the agents. If the call fails, they wait for the grace period. Never rejects. */
  async release(released: readonly string[]): Promise<void> {
    const {gtrid, token} = this.state;
    await this.#call(AwaitJoin, {gtrid, token, released}, RELEASE_FOR_MS).catch(ignore);
  }

  #call<Request, Reply>(method: Method<Request, Reply>, request: Draft<Request> & {gtrid: string}, forMs: number,
    signal?: Signal): Promise<Answer<Reply>> {
    return this.links.newer.call(method, request, {giveUp: new Deadline(forMs), mayRepeat, signal});
  }

  async #startError(failure: Failure): Promise<AssentError> {
    const {code, reason, message} = failure;
    const {gtrid} = this.state;
    if (code === status.UNIMPLEMENTED) {
      return new AssentError('UNSUPPORTED', 'the coordinator is too old for a join with a key: upgrade it', {gtrid});
    }
    if (reason === 'KEY_IN_USE') return new AssentError('KEY_IN_USE', message, {gtrid, retryable: true});
    if (code === status.INVALID_ARGUMENT && /fingerprint|(another|different) request/.test(message)) {
      return new AssentError('KEY_MISMATCH', message, {gtrid});
    }
    if (reason !== 'NOT_ACTIVE') return toError(failure, gtrid);
    const {reply} = await this.links.coordinators.call(Get, {gtrid}, {giveUp: new Deadline(this.links.beginForMs)});
    const abort = reply?.transaction && readTransaction(reply.transaction).abort;
    return abort ? this.state.abortedError(abort) : toError(failure, gtrid);
  }
}
