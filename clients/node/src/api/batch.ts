// A whole transaction in one call to the coordinator.
import {status} from '@grpc/grpc-js';
import {toldAbort} from '../branch/shared-state.js';
import type {Links} from '../branch/links.js';
import {Batch, Commit, type BatchReply, type BatchRequest, type BatchStatement as StatementMessage}
  from '../generated/messages.js';
import {beginError} from '../transaction/begin-calls.js';
import {DEFAULT_TIMEOUT_MS, traceparentOf, type BeginOptions} from '../transaction/begin-options.js';
import {checkBegin} from '../transaction/begin.js';
import type {BatchStatement} from '../transaction/transaction.js';
import {ANY_GROUP} from '../transport/coordinators.js';
import {mayAskAgain, mayBeginAgain, type Failure} from '../transport/failure.js';
import {readRefusal} from '../transport/work-failure.js';
import {AbortedError, AssentError, AtomicityViolatedError, heuristicOutcome, invalid, messageOf, UnknownOutcomeError}
  from '../values/errors.js';
import {checkIsolation, checkOptions, isArray, type Isolation, type OptionTypes} from '../values/options.js';
import {isSettled, readReply, unknownBecause, type Abort, type Outcome} from '../values/outcome.js';
import {needKind, toValues} from '../values/parameters.js';
import {toProtocol} from '../values/protocols.js';
import {readResult, type Result} from '../values/rows.js';
import {Deadline} from '../values/time.js';
import type {Draft} from '../wire/codec.js';

export interface ResourceStatement extends BatchStatement {
  resource: string;
}

export interface BatchOptions
  extends Pick<BeginOptions, 'label' | 'clientKey' | 'timeoutMs' | 'protocol' | 'traceparent'> {
  /** The isolation level in every database. Default: each database's default. */
  isolation?: Isolation;
  /** No new attempt starts after this time. Default: 30 s. */
  retryForMs?: number;
  /** After the batch was sent, it cancels only the wait, with UnknownOutcomeError. */
  signal?: AbortSignal;
}

const OPTIONS: OptionTypes<BatchOptions> = {
  label: 'string', clientKey: 'string', timeoutMs: 'any', protocol: 'string', isolation: 'string', retryForMs: 'any',
  signal: 'object', traceparent: 'any',
};
const FIELDS: OptionTypes<ResourceStatement> = {resource: 'any', sql: 'any', parameters: 'any', expect: 'any'};

const isTooLarge = ({code, message}: Failure): boolean =>
  code === status.RESOURCE_EXHAUSTED && /larger than max/.test(message);
const hadNoEffect = (failure: Failure): boolean => failure.clear || !mayAskAgain(failure) || isTooLarge(failure);

async function toMessage({kinds, dates}: Links, statement: ResourceStatement): Promise<Draft<StatementMessage>> {
  checkOptions('a statement of batch', statement, FIELDS);
  const {resource, sql, parameters = [], expect} = statement;
  if (typeof resource !== 'string' || typeof sql !== 'string' || !Array.isArray(parameters)) {
    throw invalid('a statement of batch: pass resource and sql as strings, and parameters as an array');
  }
  if (expect !== undefined && !(Number.isSafeInteger(expect) && expect >= 0)) {
    throw invalid(`a statement of batch: expect is ${expect}; pass a number of rows`);
  }
  const postgres = needKind(parameters) && await kinds.isPostgres(resource, '');
  return {resource, sql, parameters: toValues(parameters, {postgres, dates}), expect};
}

/** Its cause is the error that `tx.execute` would throw. */
function abortOf({gtrid, failedStatement}: BatchReply, abort: Abort): AbortedError {
  if (failedStatement === undefined) return toldAbort(gtrid, abort);
  const place = {gtrid, resource: abort.resource};
  const cause = abort.reason === 'CLIENT_ROLLBACK' ? new AssentError('UNEXPECTED_ROW_COUNT', abort.message, place) :
    readRefusal({...abort, cause: abort.branchCause, branchDoomed: true}, place).error;
  return Object.assign(toldAbort(gtrid, abort, cause), {failedStatement});
}

export class BatchCall {
  /** An attempt got no reply, so it may have committed or may still do so. No later refusal or abort disproves that. */
  #lost = false;

  private constructor(readonly links: Links, readonly request: Draft<BatchRequest>, readonly signal?: AbortSignal,
    readonly traceparent?: string) {}

  static async create(links: Links, statements: readonly ResourceStatement[], options: BatchOptions):
    Promise<BatchCall> {
    checkOptions('batch', options, OPTIONS);
    checkBegin(options);
    const {clientKey, label, timeoutMs, protocol, isolation, signal} = options;
    checkIsolation(isolation);
    if (!isArray(statements) || statements.length === 0) {
      throw invalid('batch: pass an array of one or more {resource, sql, parameters, expect}');
    }
    return new BatchCall(links, {
      statements: await Promise.all(statements.map((statement) => toMessage(links, statement))),
      clientKey, label, isolation, timeoutMs: timeoutMs && Math.ceil(timeoutMs),
      protocol: toProtocol(protocol),
    }, signal, traceparentOf(options));
  }

  /** One attempt. Undefined: the key had already been committed. */
  async run<Row>(): Promise<Result<Row>[] | undefined> {
    this.signal?.throwIfAborted();
    const reply = await this.#send();
    if (reply.alreadyCommitted && !reply.heuristic) return undefined;
    const {outcome, abort, why, heuristic} = isSettled(reply) ? readReply(reply) : await this.#commit(reply.gtrid);
    if (heuristic) throw heuristicOutcome(reply.gtrid);
    if (outcome === 'COMMITTED') return reply.results.map((result) => readResult(result, this.links.dates));
    throw abort ? abortOf(reply, abort) : this.#unknown(why ?? outcome, reply.gtrid);
  }

  /** The error for the whole call, given that of its last attempt. */
  finalError(error: unknown): unknown {
    if (!this.#lost || error instanceof UnknownOutcomeError || error instanceof AtomicityViolatedError) return error;
    return this.#unknown(`an unanswered attempt may still commit, and its retry failed: ${messageOf(error)}`);
  }

  async #send(): Promise<BatchReply> {
    const {links: {coordinators, beginForMs, commitForMs}, request, signal, traceparent} = this;
    const headers = traceparent ? new Map([['traceparent', traceparent]]) : undefined;
    const waitMs = request.timeoutMs || DEFAULT_TIMEOUT_MS;
    const beginBy = new Deadline(beginForMs);
    let resolveBy: Deadline | undefined;
    const mayRepeat = (failure: Failure): boolean => {
      if (!hadNoEffect(failure)) {
        this.#lost = true;
        resolveBy ??= new Deadline(request.clientKey ? commitForMs : 0);
      }
      const transient = !hadNoEffect(failure) || failure.reason === 'KEY_IN_USE' || mayBeginAgain(failure);
      return transient && !isTooLarge(failure) && (resolveBy ?? beginBy).left > 0;
    };
    const {reply, endpoint, failure} = await coordinators.call(Batch, request,
      {giveUp: new Deadline(Infinity), waitMs, mayRepeat, signal, headers, group: ANY_GROUP})
      .catch((error: unknown) => { throw this.#unknown(messageOf(error)); });
    if (reply) {
      coordinators.noteBegun(reply, endpoint);
      return reply;
    }
    if (resolveBy) throw this.#unknown(failure.message, failure.gtrid);
    if (isTooLarge(failure)) throw new AssentError('LIMIT', `${failure.message}: use client.transaction`);
    if (failure.code !== status.UNIMPLEMENTED) throw beginError(failure, request.clientKey);
    throw new AssentError('UNSUPPORTED', 'the coordinator is too old for client.batch: upgrade it, or use ' +
      'client.run with tx.execute. No transaction was begun');
  }

  /** All statements have succeeded, and then the leader has changed. */
  #commit(gtrid: string): Promise<Outcome> {
    const {links: {coordinators, commitForMs}, signal} = this;
    return coordinators.call(Commit, {gtrid}, {giveUp: new Deadline(commitForMs), settled: isSettled, signal}).then(
      ({reply, failure}) => reply ? readReply(reply) : unknownBecause(failure.message),
      (error: unknown) => unknownBecause(messageOf(error)));
  }

  #unknown(why: string, gtrid = ''): UnknownOutcomeError {
    const advice = this.request.clientKey ? 'Repeat it with the same clientKey' :
      `Do not repeat it; ${gtrid ? 'call client.outcomeOf(error.gtrid, {waitMs: 60000})' : 'check the data'}`;
    return new UnknownOutcomeError(`the outcome of the batch is not known: ${why}. ${advice}`, gtrid,
      this.signal?.reason);
  }
}
