// The calls of a join. The coordinator commits a transaction only if all its started joins have finished.
import {randomUUID} from 'node:crypto';
import {status} from '@grpc/grpc-js';
import type {SharedState} from '../branch/shared-state.js';
import type {Links} from '../branch/links.js';
import {isRetryable} from '../generated/database-errors.js';
import {AwaitJoin, FinishJoin, Get, StartJoin, type AwaitJoinReply, type FinishJoinReply, type FinishJoinRequest,
  type StartJoinReply, type StartJoinRequest} from '../generated/messages.js';
import {DEADLINE_SLACK_MS} from '../transport/agents.js';
import type {Answer} from '../transport/coordinators.js';
import {mayAskAgain, toError, type Failure} from '../transport/failure.js';
import {AssentError, messageOf} from '../values/errors.js';
import {isSettled, readReply, readTransaction, unknownBecause, type Outcome} from '../values/outcome.js';
import {ignore} from '../values/patch.js';
import type {Receipt} from '../values/receipts.js';
import type {Signal} from '../values/signal.js';
import {Backoff, Deadline, sleep} from '../values/time.js';
import {warn} from '../values/warnings.js';
import type {Draft, Method} from '../wire/codec.js';

export type JoinResult = Draft<Pick<FinishJoinRequest, 'result' | 'resultDropped'>>;

const AWAIT_MS = 10_000;
const RELEASE_FOR_MS = 5000;
const ABORT_FOR_MS = 5000;

const warned = new WeakSet<Links>();

const mayRepeat = (failure: Failure): boolean =>
  mayAskAgain(failure) && failure.code !== status.ALREADY_EXISTS && failure.code !== status.NOT_FOUND;

export const continues = (reply: FinishJoinReply | undefined): reply is FinishJoinReply =>
  reply !== undefined && reply.outcome !== 'ABORTED' && reply.outcome !== 'EXPIRED';

export class JoinCalls {
  /** Set once the leader has confirmed that the join has succeeded or was undone, or by `presumeSuccess`. */
  receipt: Receipt | undefined;
  readonly joinId = randomUUID();
  readonly #id: {readonly gtrid: string; readonly joinId: string; readonly token: string};

  /** `collected`: the caller accounts for this join. */
  constructor(readonly state: SharedState, readonly links: Links, readonly collected = false) {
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

  async finish(request: Draft<FinishJoinRequest>): Promise<Answer<FinishJoinReply>> {
    const account = this.state.calls.account.toMessage();
    const answer = await this.#call(FinishJoin, {...request, ...this.#id, account}, this.links.commitForMs);
    if (continues(answer.reply)) {
      this.receipt = {join: this.joinId, undone: false, effects: answer.reply.effects || !request.noEffects};
    }
    return answer;
  }

  /** For a join with effects whose FinishJoin is in flight. */
  presumeSuccess(): void { this.receipt = {join: this.joinId, undone: false, effects: true}; }

  /** Reports that all work of the join was rolled back. `parked` is as in FinishJoin. Never rejects. */
  async undo(error: unknown, parked: readonly string[]): Promise<void> {
    const failure = {message: messageOf(error).slice(0, 1024), undone: true};
    const account = this.state.calls.account.toMessage(true);
    const answer = await this.#call(FinishJoin, {...this.#id, failure, parked, account}, this.links.commitForMs)
      .catch(ignore);
    if (continues(answer?.reply)) this.receipt = {join: this.joinId, undone: true, effects: false};
  }

  /** Aborts the transaction. Never rejects, not even if the client was closed. */
  async abort(error: unknown, forMs = ABORT_FOR_MS): Promise<Outcome> {
    const known = error instanceof AssentError ? error : undefined;
    try {
      const {reply, failure} = await this.#call(FinishJoin, {...this.#id, failure: {
        message: messageOf(error).slice(0, 1024), resource: known?.resource,
        branchCause: known?.branchCause && isRetryable(known.branchCause) ? known.branchCause :
          known?.retryable ? 'UNAVAILABLE' : undefined,
        databaseCode: [known?.errno, known?.sqlState].filter(Boolean).join('/'),
      }}, forMs);
      return reply ? readReply(reply) : unknownBecause(failure.message);
    } catch (thrown) {
      return unknownBecause(messageOf(thrown));
    }
  }

  /** Undefined: the leader has not reported an outcome. Never rejects. */
  async awaitOutcome(signal: Signal): Promise<AwaitJoinReply | undefined> {
    const {state: {gtrid, token, deadline}, links: {commitForMs, newer}} = this;
    const answer = await newer.call(AwaitJoin, {gtrid, token, waitMs: AWAIT_MS},
      {giveUp: new Deadline(deadline.left + commitForMs), waitMs: AWAIT_MS, settled: isSettled, mayRepeat, signal})
      .catch(ignore);
    return answer?.reply;
  }

  /** For a parking. Undefined: the leader has sent neither an order nor an outcome in time. Never rejects. */
  async awaitOrder(signal: Signal): Promise<AwaitJoinReply | undefined> {
    const {state: {gtrid, token, deadline}, links: {coordinators}, joinId: parkingId} = this;
    const answer = await coordinators.call(AwaitJoin, {gtrid, token, waitMs: AWAIT_MS, parkingId}, {
      giveUp: new Deadline(deadline.left + DEADLINE_SLACK_MS), waitMs: AWAIT_MS, mayRepeat, signal,
      settled: (reply) => isSettled(reply) || reply.order !== 'UNSPECIFIED',
    }).catch(ignore);
    return answer?.reply;
  }

  /** Leaves these branches to the agents. If the call fails, they wait for the grace period. Never rejects. */
  async release(released: readonly string[]): Promise<void> {
    await this.#call(AwaitJoin, {...this.#id, released}, RELEASE_FOR_MS).catch(ignore);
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
