// The client: one for each process, shared by all transactions.
import {closedConnections, isFramework, needsScope, type Connections, type NoConnections}
  from '../branch/connections.js';
import type {Links} from '../branch/links.js';
import {causesOf, isTransientConnectError, isTransientError} from '../drivers/driver-errors.js';
import {Get} from '../generated/messages.js';
import {BEGIN_OPTIONS, DEFAULT_TIMEOUT_MS, type BeginOptions} from '../transaction/begin-options.js';
import {begin} from '../transaction/begin.js';
import {checkAcknowledge, type CommitOptions} from '../transaction/ending.js';
import {NamedLock, type LockOptions} from '../transaction/locks.js';
import {repeat, retryDeadline, type FailedRun, type Run} from '../transaction/retries.js';
import {currentTransaction, type Transaction} from '../transaction/transaction.js';
import {DEADLINE_SLACK_MS} from '../transport/agents.js';
import {clientClosed, type Activity} from '../values/activity.js';
import {AbortedError, AssentError, AtomicityViolatedError, invalid} from '../values/errors.js';
import type {PublishedMessage, PublishOptions} from '../values/message.js';
import {checkNoMore, checkOptions, type OptionTypes} from '../values/options.js';
import {readTransaction, UNKNOWN, unknownBecause, wordOf, type Outcome} from '../values/outcome.js';
import type {AnyRow, Result} from '../values/rows.js';
import type {Task} from '../values/scope.js';
import {Deadline, finishesWithin, Interrupted} from '../values/time.js';
import {ask, type AskOptions, type AskResult} from './ask.js';
import {BatchCall, type BatchOptions, type ResourceStatement} from './batch.js';
import {join, type JoinOptions} from './join.js';
import {snapshot, type Snapshot, type SnapshotOptions} from './snapshot.js';

export interface TransactionOptions<Own extends Connections = Connections> extends BeginOptions<Own>, CommitOptions {
  /** The maximum number of attempts. A transient error, such as a deadlock, starts a new transaction. Default: 1. */
  attempts?: number;
}

export interface RunOptions<Own extends Connections = Connections> extends BeginOptions<Own>, CommitOptions {
  /** No new attempt starts after this time. Default: 30 s. */
  retryForMs?: number;
}

export interface OutcomeOptions {
  /** How long to wait for an outcome that is not known yet. Default: 0. */
  waitMs?: number;
  signal?: AbortSignal;
}

const CLOSE_WAIT_MS = 2000;

/** @internal */
export const TRANSACTION_OPTIONS: OptionTypes<TransactionOptions> =
  {...BEGIN_OPTIONS, attempts: 'any', acknowledge: 'string'};
const RUN_OPTIONS: OptionTypes<RunOptions> = {...BEGIN_OPTIONS, retryForMs: 'any', acknowledge: 'string'};

const isRetryableAbort = (error: unknown): boolean => error instanceof AbortedError && error.retryable;

type Work<Own extends Connections, T> = (tx: Transaction<Own>) => T | PromiseLike<T>;

/** @internal The application's part of one attempt. */
export interface Attempt<Own extends Connections, T> {
  readonly work: Work<Own, T>;
  /** Called after the transaction has ended. */
  readonly finish?: (run: Run<T>) => Promise<Run<T>>;
}

function splitArguments<Options extends BeginOptions<Own>, Own extends Connections, T>(method: string,
  first: Options | Work<Own, T>, second: Work<Own, T> | undefined, extra: unknown[]):
  [Options | undefined, Work<Own, T>] {
  checkNoMore(`client.${method}(options, work)`, typeof first === 'function' ? [second, ...extra] : extra);
  if (typeof first === 'function') return [undefined, first];
  if (typeof second === 'function') return [first, second];
  throw invalid(`${method}: pass a function that does the work: async (tx) => { ... }`);
}

export abstract class CoreClient {
  readonly #links: Links;

  /** @internal */
  protected constructor(links: Links) { this.#links = links; }

  /** Runs `work` in a transaction, commits, and returns its result. If `work` throws, the transaction is rolled back
   * and the error is rethrown. Throws AbortedError after an abort, and UnknownOutcomeError if no outcome arrived.
   *
   * If `clientKey` has already been committed, `work` is skipped and the result is undefined. */
  transaction<T>(work: Work<NoConnections, T>): Promise<T>;
  transaction<T, Own extends Connections = NoConnections>(
    options: TransactionOptions<Own> & {clientKey: string}, work: Work<Own, T>): Promise<T | undefined>;
  transaction<T, Own extends Connections = NoConnections>(
    options: TransactionOptions<Own>, work: Work<Own, T>): Promise<T>;
  async transaction<T, Own extends Connections>(first: TransactionOptions<Own> | Work<Own, T>, second?: Work<Own, T>,
    ...extra: unknown[]): Promise<T | undefined> {
    const [options = {}, work] = splitArguments('transaction', first, second, extra);
    checkOptions('transaction', options, TRANSACTION_OPTIONS);
    return this.attempt(options, () => ({work}));
  }

  /** @internal Makes at most `attempts` attempts. */
  protected attempt<T, Own extends Connections>(options: TransactionOptions<Own>, next: () => Attempt<Own, T>):
    Promise<T | undefined> {
    checkAcknowledge(options);
    if (!((options.attempts ?? 1) >= 0)) {
      throw invalid(`attempts is ${String(options.attempts)}: pass a count, such as 3`);
    }
    let left = options.attempts ?? 1;
    return this.#repeat(options, next, ({transient}) => left-- > 1 && transient);
  }

  /** As `transaction`, but retries after transient errors for `retryForMs`, which outlasts a database switchover. */
  run<T>(work: Work<NoConnections, T>): Promise<T>;
  run<T, Own extends Connections = NoConnections>(
    options: RunOptions<Own> & {clientKey: string}, work: Work<Own, T>): Promise<T | undefined>;
  run<T, Own extends Connections = NoConnections>(options: RunOptions<Own>, work: Work<Own, T>): Promise<T>;
  async run<T, Own extends Connections>(first: RunOptions<Own> | Work<Own, T>, second?: Work<Own, T>,
    ...extra: unknown[]): Promise<T | undefined> {
    const [options = {}, work] = splitArguments('run', first, second, extra);
    checkOptions('run', options, RUN_OPTIONS);
    checkAcknowledge(options);
    const {connections = {}} = options;
    const giveUp = retryDeadline(options);
    return this.#repeat(options, () => ({work}), ({error, transient, notBegun}) =>
      (transient || (notBegun === true && error instanceof AssentError && error.retryable)) && giveUp.left > 0 &&
      !Object.values<object>(connections).some((source) => closedConnections.has(source)));
  }

  /** Runs the statements as one transaction, in one call to the coordinator, and returns their results. Retries as
   * `run` does, but after a lost reply only with `clientKey`. The result is undefined if that key was committed. */
  batch<Row = AnyRow>(statements: readonly ResourceStatement[], options?: BatchOptions & {clientKey?: undefined}):
    Promise<Result<Row>[]>;
  batch<Row = AnyRow>(statements: readonly ResourceStatement[], options: BatchOptions):
    Promise<Result<Row>[] | undefined>;
  async batch<Row>(statements: readonly ResourceStatement[], options: BatchOptions = {}, ...extra: unknown[]):
    Promise<Result<Row>[] | undefined> {
    checkNoMore('client.batch([statements], options)', extra);
    this.#links.needsCluster('client.batch');
    return this.#admitted.track(() => this.#batch<Row>(statements, options));
  }

  async #batch<Row>(statements: readonly ResourceStatement[], options: BatchOptions):
    Promise<Result<Row>[] | undefined> {
    const call = await BatchCall.create(this.#links, statements, options);
    const giveUp = retryDeadline(options);
    const attempt = (): Promise<Run<Result<Row>[]>> => call.run<Row>().then((result) => ({result}),
      (error: unknown) => ({error, transient: error instanceof AssentError && error.retryable}));
    return repeat(attempt, options.signal, ({transient}) => transient && giveUp.left > 0)
      .catch((error: unknown) => { throw call.finalError(error); });
  }

  get #admitted(): Activity {
    this.#links.activity.admit();
    return this.#links.activity;
  }

  #repeat<T, Own extends Connections>(options: TransactionOptions<Own>, next: () => Attempt<Own, T>,
    mayRetry: (failed: FailedRun) => boolean): Promise<T | undefined> {
    const activity = this.#admitted;
    const once = (task: Task): Promise<Run<T>> => {
      const {work, finish} = next();
      const run = this.#run(task, options, work);
      return finish ? run.then(finish) : run;
    };
    return activity.run(DEFAULT_TIMEOUT_MS, (task) => repeat(() => once(task), options.signal,
      (failed) => !activity.closed.aborted && mayRetry(failed)));
  }

  async #run<T, Own extends Connections>(task: Task, options: TransactionOptions<Own>, work: Work<Own, T>):
    Promise<Run<T>> {
    let tx: Transaction<Own> | undefined;
    try {
      tx = await begin(this.#links, options);
      if (tx.alreadyCommitted) return {result: undefined};
      if (tx.remainingMs < Infinity) task.deadline = new Deadline(tx.remainingMs + DEADLINE_SLACK_MS);
      let result: T;
      try {
        result = await tx.runFunction(work);
      } catch (thrown) {
        const error = await tx.giveUp(thrown);
        // A function that has committed manually must not run again.
        if (tx.commitSent || error instanceof AtomicityViolatedError) return {error, transient: false};
        const transient = isRetryableAbort(error) || isTransientError('STATEMENT', error) ||
          tx.causedByTransient(error);
        return {error, transient};
      }
      await tx.commitIn(task, options);
      return {result};
    } catch (error) {
      // Without a transaction, the error comes from a pool that could not provide a connection.
      const transient = isRetryableAbort(error) || (!tx && causesOf(error).some(isTransientConnectError));
      return {error, transient, notBegun: !tx};
    } finally {
      await tx?.close();
    }
  }

  /** Begins a transaction for manual control: call `commit` or `rollback`, and finally `close`. */
  async begin<Own extends Connections = NoConnections>(options: BeginOptions<Own> = {}, ...extra: never[]):
    Promise<Transaction<Own>> {
    checkNoMore('client.begin(options), or client.transaction(options, work)', extra);
    checkOptions('begin', options, BEGIN_OPTIONS);
    for (const [resource, source] of Object.entries<object>(options.connections ?? {})) {
      if (isFramework(source, this.#links.poolOf(source))) throw needsScope(resource);
    }
    return this.#admitted.track(() => begin(this.#links, options), DEFAULT_TIMEOUT_MS);
  }

  /** Runs `work` on a read-only view of these resources, and returns its result. The view sees each transaction in all
   * of them or in none, and every one that was acknowledged before. It takes no row locks. */
  async snapshot<T>(resources: readonly string[], work: (view: Snapshot) => T | PromiseLike<T>,
    options: SnapshotOptions = {}, ...extra: never[]): Promise<T> {
    checkNoMore('client.snapshot([resources], work, options)', extra);
    this.#links.needsCluster('client.snapshot');
    return this.#admitted.run(Infinity, (task) => snapshot(this.#links, task, resources, work, options));
  }

  /** Runs `work` in a caller's transaction; `context` is the request's `assent-transaction` header. Respond only after
   * this has resolved, so that the caller can commit. If `work` throws, the whole transaction is rolled back. */
  async join<T, Own extends Connections = NoConnections>(context: string | undefined, work: Work<Own, T>,
    options: JoinOptions<Own> = {}, ...extra: never[]): Promise<T> {
    checkNoMore('client.join(context, work, options)', extra);
    return join(this.#links, context, work, options);
  }

  /** As `tx.publish`, in the scope, transaction or join whose function is running. Rejects if there is none. */
  async publish(destination: string, payload: unknown, options: PublishOptions = {}, ...extra: never[]):
    Promise<string> {
    const tx = currentTransaction();
    if (tx?.enlistments.links === this.#links) return tx.publish(destination, payload, options, ...extra);
    throw invalid('publish needs a transaction of this client: call it inside client.scope or client.transaction');
  }

  /** In the test mode: the messages of the committed transactions, oldest first. */
  publishedMessages(): PublishedMessage[] { return [...this.#published]; }

  /** In the test mode: forgets those messages. */
  clearPublishedMessages(): void { this.#published.length = 0; }

  get #published(): PublishedMessage[] {
    if (this.#links.testMode) return this.#links.published;
    throw invalid('only the test mode records messages: create the client with {testMode: true}');
  }

  /** Takes a named lock for this process. Inside a transaction, use `tx.lock`. */
  async lock(name: string, options: LockOptions = {}, ...extra: never[]): Promise<NamedLock> {
    checkNoMore('const lock = await client.lock(name, options)', extra);
    this.#links.needsCluster('client.lock');
    this.#links.activity.admit();
    return NamedLock.acquire(this.#links, name, options);
  }

  /** Runs a read-only query on several databases, as `assentctl ask` does. Rejects unless all of them answer. */
  async ask<Row = AnyRow>(sql: string, options: AskOptions = {}): Promise<AskResult<Row>> {
    this.#links.needsCluster('client.ask');
    return this.#admitted.track(() => ask<Row>(this.#links, sql, options));
  }

  /** Returns the outcome of any process's transaction, without changing it. A transaction whose Commit never reached
   * the coordinator is ABORTED at its deadline. */
  async outcomeOf(gtrid: string, options: OutcomeOptions = {}): Promise<Outcome> {
    checkOptions('outcomeOf', options, {waitMs: 'any', signal: 'object'});
    this.#links.needsCluster('client.outcomeOf');
    if (this.#links.activity.closed.aborted) throw clientClosed();
    const {waitMs = 0, signal} = options;
    const {coordinators, beginForMs, reports} = this.#links;
    try {
      await reports.flush();  // The leader learns of a one-phase commit from its report.
      const {reply, failure} = await coordinators.call(Get, {gtrid}, {
        // During a leader election, no node can report the outcome.
        giveUp: new Deadline(Math.max(waitMs, beginForMs)),
        settled: ({transaction}) => waitMs === 0 || wordOf(transaction?.outcome ?? 'UNKNOWN') !== 'UNKNOWN',
        signal,
      });
      if (!reply) return unknownBecause(failure.message);
      return reply.transaction ? readTransaction(reply.transaction) : UNKNOWN;
    } catch (error) {
      throw error instanceof Interrupted ? error.reason : error;
    }
  }

  /** Refuses new work, waits for running transactions, joins, held sessions and hooks, releases the named locks, and
   * disconnects. Called from a transaction's function, it disconnects after that transaction has ended. */
  close(): Promise<void> { return this.#links.activity.close(() => this.#disconnect()); }

  async #disconnect(): Promise<void> {
    const {agents, attendance, coordinators, holding, locks, reports} = this.#links;
    const releasing = [...holding.running, ...[...locks].map((lock) => lock.release())];
    await finishesWithin(Promise.allSettled(releasing), CLOSE_WAIT_MS);
    await reports.close();
    await attendance.leave();
    agents.close();
    coordinators.close();
  }
}
