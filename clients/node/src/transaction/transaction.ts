// A global transaction, from Begin to its outcome.
import {AsyncResource} from 'node:async_hooks';
import {randomUUID} from 'node:crypto';
import {AgentBranch, type BranchOptions} from '../branch/agent-branch.js';
import type {Connectable, Connections, Lent} from '../branch/connections.js';
import {currentLevel, type Level} from '../branch/level.js';
import type {Links} from '../branch/links.js';
import type {OwnBranches} from '../branch/own-branches.js';
import type {EnlistOptions} from '../branch/pool.js';
import {publishStatement} from '../branch/publish-sql.js';
import {clientClosed} from '../values/activity.js';
import {TEST_GTRID, TRANSACTION_HEADER, writeContext} from '../values/context.js';
import {AssentError, invalid, UnknownOutcomeError} from '../values/errors.js';
import type {PublishOptions} from '../values/message.js';
import {checkNoMore, checkOptions, isArray, type OptionTypes} from '../values/options.js';
import type {Outcome} from '../values/outcome.js';
import type {Parameter} from '../values/parameters.js';
import {readMoreResults, readResult, rowReader, type AnyRow, type Result, type RowStream} from '../values/rows.js';
import {currentScope, inContext, inScope, unscoped, type Task} from '../values/scope.js';
import {Deadline} from '../values/time.js';
import {nextTick, setImmediate} from '../values/timers.js';
import {DEFAULT_TIMEOUT_MS} from './begin-options.js';
import {CommitHooks} from './commit-hooks.js';
import {checkAcknowledge, Ending, type CommitOptions} from './ending.js';
import {Enlistments} from './enlistments.js';
import type {JoinCalls, JoinResult} from './join-calls.js';
import {acquire, type LockOptions} from './locks.js';
import {ServiceCall} from './manual-call.js';
import {Operations} from './operations.js';
import {OutgoingCall} from './outgoing-call.js';
import {CallEnding} from './parking/call-ending.js';
import type {ParkedCall} from './parking/parked-call.js';
import type {Promotion} from './promotion.js';
import {Publisher} from './publisher.js';
import {Registration} from './registration.js';
import type {State} from './state.js';
import {withTestCaller} from './test-callers.js';

export interface ExecuteOptions {
  /** A failure undoes only this statement. Use it for expected errors, such as a duplicate key. */
  keepOnError?: boolean;
  /** Prepares the branch after this statement, which saves a round trip at commit. */
  last?: boolean;
  /** The number of rows that the statement must change or return. Any other number prevents the commit. */
  expect?: number;
}

export interface BatchStatement extends Pick<ExecuteOptions, 'expect'> {
  sql: string;
  parameters?: readonly Parameter[];
}

const EXECUTE_OPTIONS: OptionTypes<ExecuteOptions> = {keepOnError: 'boolean', last: 'boolean', expect: 'number'};
const STATEMENT_FIELDS: OptionTypes<BatchStatement> = {sql: 'string', parameters: 'any', expect: 'number'};

/** A transaction across several databases. */
export class Transaction<Own extends Connections = Connections> {
  readonly #branches = new Map<string, AgentBranch>();
  #openId: string | undefined;
  #opens = 0;
  readonly #ending: Ending;

  readonly #state: State;
  readonly #links: Links;
  readonly #operations: Operations;
  readonly #promotion: Promotion | undefined;
  readonly #call: ParkedCall | undefined;
  /** @internal */
  readonly hooks: CommitHooks;
  /** @internal `checkWork` has run, and the application has not been called since. */
  workChecked = false;
  #runningFunctions = 0;
  /** @internal */
  readonly enlistments: Enlistments;

  /** @internal */
  constructor(state: State, links: Links, own: OwnBranches, join?: JoinCalls, promotion?: Promotion,
    call?: ParkedCall) {
    this.#state = state;
    this.#links = links;
    this.#operations = new Operations(state);
    this.hooks = new CommitHooks(state, links);
    this.#ending = call && join ? new CallEnding(call, links, join, this.hooks) : new Ending(state, links, own, join);
    this.#promotion = promotion;
    this.#call = call;
    this.enlistments = new Enlistments(state, links, own, this.#operations, (resource) => this.#branches.has(resource),
      new Registration(state, links, join?.joinId), promotion, call);
  }

  /** The global transaction ID. Store it before the commit if another process may have to query the outcome. */
  get gtrid(): string {
    if (this.#promotion?.done === false) {
      throw invalid('this transaction is still local, and has no gtrid or context: await tx.promote() first');
    }
    this.#state.pinned = true;
    return this.#links.testMode ? TEST_GTRID : this.#state.gtrid;
  }

  /** Makes a local transaction global, so that `gtrid`, `context` and `headers` can be read. A second database does
   * so by itself. If it fails, the transaction can only roll back. */
  promote(): Promise<void> {
    return this.#operations.run('tx.promote', async () => {
      if (this.#links.testMode) this.#promotion?.pretend();
      else await this.#promotion?.run();
    });
  }

  /** The W3C Trace Context header for child spans. Empty if the transaction began without one. */
  get traceparent(): string {
    const traceparent = this.#state.obtained?.traceparent ?? '';
    if (traceparent) this.#state.pinned = true;
    return traceparent;
  }

  /** A transaction with this `clientKey` has already committed: there is nothing to do. */
  get alreadyCommitted(): boolean { return this.#state.origin === 'committed-before'; }

  /** The time left until the transaction times out and is rolled back. Infinity while it has no timeout. */
  get remainingMs(): number { return this.#state.deadline.left; }

  /** The value of the header `assent-transaction`, which a called service passes to `client.join`. With an access
   * policy it contains a secret: don't log it. */
  get context(): string {
    this.#state.noteOtherWork();
    this.#state.contextWasRead = true;
    this.#state.calls.noteUnseen();
    currentLevel(this.#state)?.noteIrreversible('a call to another service');
    return this.contextForOneCall;
  }
  get headers(): {readonly [TRANSACTION_HEADER]: string} { return {[TRANSACTION_HEADER]: this.context}; }

  /** @internal For an `OutgoingCall`, which records when the context is in use. */
  get contextForOneCall(): string {
    const remainingMs = this.remainingMs === Infinity ? DEFAULT_TIMEOUT_MS : this.remainingMs;
    const context = writeContext({gtrid: this.gtrid, remainingMs, token: this.#state.token});
    const {testMode, safeguards} = this.#links;
    return testMode ? withTestCaller(context, this.#state, safeguards.on) : context;
  }

  /** Starts a call to another service with a library that the client does not intercept. `name` identifies that
   * service in errors. */
  async startCall(name = 'another service'): Promise<ServiceCall> {
    const call = new OutgoingCall(this, name, 'POST');
    await call.promoting;
    return new ServiceCall(call);
  }

  /** The enlisted connections by resource, including those checked out from pools. */
  get connections(): {readonly [Resource in keyof Own]: Lent<Own[Resource]>} {
    return this.enlistments.connections as never;
  }

  /** Runs one statement, with the database's placeholders: $1, $2 on PostgreSQL, ? on MariaDB and MySQL. If it fails,
   * the transaction can only roll back. */
  execute<Row = AnyRow>(resource: string, sql: string, parameters: readonly Parameter[] = [],
    options: ExecuteOptions = {}, ...extra: never[]): Promise<Result<Row>> {
    return this.#operations.run(`a statement on ${resource}`, async () => {
      checkNoMore('tx.execute(resource, sql, [parameters], options)', extra);
      checkOptions('execute', options, EXECUTE_OPTIONS);
      const [result] = await this.#execute<Row>(resource, [{sql, parameters, expect: options.expect}], options);
      return result as Result<Row>;
    });
  }

  /** Runs several statements in one round trip, in order, and stops at the first that fails. */
  executeBatch<Row = AnyRow>(resource: string, statements: readonly BatchStatement[],
    options: Pick<ExecuteOptions, 'last'> = {}): Promise<Result<Row>[]> {
    return this.#operations.run(`a batch on ${resource}`, async () => {
      checkOptions('executeBatch', options, {last: 'boolean'});
      if (!isArray(statements)) throw invalid('executeBatch: pass an array of {sql, parameters, expect}');
      for (const statement of statements) checkOptions('a statement of executeBatch', statement, STATEMENT_FIELDS);
      return statements.length === 0 ? [] : this.#execute<Row>(resource, statements, options);
    });
  }

  /** As execute, for a result of any size: `for await (const row of tx.stream(...))`. */
  stream<Row = AnyRow>(resource: string, sql: string, parameters: readonly Parameter[] = [], ...extra: never[]):
    RowStream<Row> {
    const stream: RowStream<Row> = this.#operations.stream(`a stream on ${resource}`,
      this.#rows<Row>(resource, sql, parameters, extra, (more) => Object.assign(stream, more)));
    return stream;
  }

  /** Adds a message to a database's outbox, and returns its UUID. An agent delivers it after the commit. Bytes are
   * sent unchanged, a string as UTF-8, and any other value as JSON. */
  publish(destination: string, payload: unknown, options: PublishOptions = {}, ...extra: never[]): Promise<string> {
    return new Publisher(this.enlistments, this.hooks, {
      resources: () => this.#branches.keys(),
      publish: (resource, message) => this.#operations.run(`publishing on ${resource}`, async () => {
        if (this.#promotion ?? this.#call) await this.#reachAgents();
        return this.#branch(resource).run([(postgres) => publishStatement(message, postgres)], false);
      }),
    }).publish(destination, payload, options, extra);
  }

  /** Opens a branch with options. Call it before the first statement on the resource. */
  open(resource: string, options: BranchOptions): Promise<void> {
    return this.#operations.run(`opening ${resource}`, async () => {
      if (this.#promotion ?? this.#call) await this.#reachAgents();
      if (this.#branches.has(resource)) {
        throw invalid(`${resource} is already open in this transaction: call open before the first statement`);
      }
      await this.#branch(resource, options).open();
    });
  }

  /** Enlists a connection, or checks one out from a pool, and returns it. */
  enlist<Source extends Connectable>(resource: string, source: Source, options: EnlistOptions = {}):
    Promise<Lent<Source>> {
    return this.#operations.run(`enlisting ${resource}`, async () => {
      await this.enlistments.enlist(resource, source, options);
      return this.enlistments.connections[resource] as Lent<Source>;
    });
  }

  /** Takes a named lock until the transaction has ended in every database, and returns its fencing token. */
  lock(name: string, options: LockOptions = {}): Promise<bigint> {
    return this.#operations.run('a request for a named lock', async () => {
      this.#state.checkTakesWork();
      if (this.#promotion) await this.#promotion.run();
      this.#state.noteOtherWork();
      if (this.#call) this.#call.locks = true;
      // The previous transaction holds its locks until its branches are reported.
      await this.#links.reports.flush();
      return acquire(this.#links, name, {gtrid: this.gtrid}, options, this.#state.signal, this.#state.token);
    });
  }

  /** Runs `hook` after the global commit, outside the transaction. An error of the hook becomes a process warning.
   * It does not run if the nested scope that has added it fails. */
  afterCommit(hook: () => unknown): void {
    if (typeof hook !== 'function') throw invalid(`afterCommit: the hook is of type ${typeof hook}; pass a function`);
    this.#state.checkTakesWork();
    const level = currentLevel(this.#state);
    const context = this.#requestContext(level);
    this.hooks.add(() => level?.failure ?? (context ? inContext(context, hook) : hook()), () => !level?.failure);
  }

  /** A hook runs in the context in which the transaction began. The middleware begins it before the later ones have
   * stored the request's user or tenant. */
  #requestContext(level: Level | undefined): AsyncResource | undefined {
    const {servesRequest, guards} = this.enlistments;
    if (!servesRequest) return undefined;
    // The context may lead a framework to its finished transaction, even if it is captured after the local COMMIT.
    if (guards.some((guard) => guard.hadManualTransaction && !guard.session.native)) {
      this.#links.safeguards.warnOnce('a commit hook follows a local transaction of an attached source, and will not ' +
        'see the AsyncLocalStorage values that were set after client.middleware(): use client.scope');
      return undefined;
    }
    return currentScope()?.localCalls[0]?.context ?? level?.context ?? new AsyncResource('assent.hook');
  }

  /** For `client.begin`: pools and frameworks that `work` uses take part in this transaction. If `work` throws, the
   * transaction can only roll back. */
  run<T>(work: (tx: this) => T | PromiseLike<T>): Promise<T> {
    return this.#operations.run('tx.run',
      () => this.#links.activity.run(this.remainingMs, () => this.runFunction(work)));
  }

  /** @internal */
  async runFunction<T>(work: (tx: this) => T | PromiseLike<T>): Promise<T> {
    this.enlistments.reached = true;
    ++this.#runningFunctions;
    try {
      // A query builder runs when it is awaited, which must happen inside the scope.
      return await inScope(this, this.enlistments, async () => await work(this));
    } finally {
      --this.#runningFunctions;
      this.enlistments.suspended = false;
    }
  }

  /** Prevents the commit, regardless of later calls. */
  async rollbackOnly(why: string): Promise<void> {
    this.#state.doom('CLIENT_ROLLBACK', new AssentError('ABORTED', why, {gtrid: this.#state.gtrid}));
    // The transaction's owner might not otherwise learn of the failure.
    if (this.#state.origin === 'joined') await this.#ending.rollback();
  }

  /** Commits in all databases or in none, retrying after lost replies, restarts and leader changes. Throws
   * AbortedError, or UnknownOutcomeError: in that case call it again, or call `client.outcomeOf`. */
  async commit(options: CommitOptions = {}): Promise<Outcome> {
    checkOptions('commit', options, {acknowledge: 'string'});
    checkAcknowledge(options);
    this.#refuseInScope('commit');
    return this.#links.activity.run(this.remainingMs + this.#links.commitForMs, () => this.#commit(options));
  }

  /** @internal As `commit`, for the task that has run the transaction's function. */
  commitIn(task: Task, options: CommitOptions): Promise<Outcome> {
    task.deadline = new Deadline(Math.min(this.remainingMs, DEFAULT_TIMEOUT_MS) + this.#links.commitForMs);
    return this.#commit(options);
  }

  async #commit(options: CommitOptions): Promise<Outcome> {
    if (this.#state.origin !== 'joined') await this.#endWork();
    const outcome = await this.#ending.commit(options).catch((error: unknown) => {
      if (error instanceof UnknownOutcomeError && !this.#state.local) void this.hooks.runWhenCommitted();
      this.hooks.close();
      throw error;
    });
    this.enlistments.suspended = this.#runningFunctions > 0;
    await this.hooks.run();
    return outcome;
  }

  /** Cancels running calls and rolls back. */
  async rollback(): Promise<void> {
    this.#refuseInScope('rollback');
    this.enlistments.warnIfUnreached();
    await this.#ending.rollbackByCaller();
    this.hooks.close();
  }

  /** Rolls back unless commit or rollback was called, and releases the connections. A connection that may still hold a
   * branch is closed. Never rejects. */
  async close(): Promise<void> {
    await this.#ending.close();
    this.hooks.close();
  }

  /** @internal Commit was sent, regardless of its result. */
  get commitSent(): boolean { return this.#state.commitSent; }

  /** @internal Rolls back after the transaction's function has thrown, and returns the error to throw. */
  giveUp(error: unknown): Promise<unknown> { return this.#ending.giveUp(error); }

  /** @internal */
  causedByTransient(error: unknown): boolean {
    // Prisma replaces the driver's error with one of its own.
    return this.#ending.causedByTransient(error, this.enlistments.hasMembers);
  }

  /** @internal For nested scopes, and for the test mode, in which frameworks commit by themselves. */
  checkMayCommit(): void {
    if (this.#state.signal.aborted) throw this.#state.signal.reason;
    if (this.remainingMs === 0) this.#state.expire();
    this.#state.checkTakesWork();
  }

  #refuseInScope(method: string): void {
    if (!this.enlistments.hasMembers || this.#runningFunctions === 0) return;
    throw invalid(`tx.${method} is refused inside client.scope: return from the function to commit, or throw`);
  }

  /** @internal The last step of a joined transaction. */
  async leave(result: JoinResult): Promise<void> {
    await this.#endWork();
    await this.#ending.leave(result).catch((error: unknown) => {
      this.#followJoin(error instanceof UnknownOutcomeError);
      throw error;
    });
    this.#followJoin(true);
  }

  #followJoin(mayCommit: boolean): void {
    if (this.#call) return;  // The parking waits for the decision instead.
    const decision = unscoped(() => this.#ending.held?.follow(mayCommit && this.hooks.waiting));
    if (mayCommit) void this.hooks.runWhenCommitted(decision);
  }

  /** @internal Prevents the commit if any work has failed or is unfinished. */
  async checkWork(): Promise<void> {
    const {guards} = this.enlistments;
    await this.#operations.drain();
    for (const guard of guards) if (guard.streams) await guard.drainStream();
    // A framework call that was not awaited reaches its connection only after some microtasks or ticks. The first
    // check precedes any I/O, so that a running statement cannot finish unnoticed.
    for (const schedule of [nextTick, setImmediate]) {
      await new Promise<void>((resolve) => { schedule(resolve); });
      this.#checkComplete();
    }
  }

  #checkComplete(): void {
    if (this.#state.signal.aborted) this.#state.doom('CLIENT_ROLLBACK', this.#state.signal.reason);
    for (const guard of this.enlistments.guards) guard.checkComplete();
    this.#operations.checkComplete();
    this.#state.checkAccount();
  }

  /** Stops accepting work. */
  async #endWork(): Promise<void> {
    if (this.#state.ended) return;
    this.enlistments.warnIfUnreached();
    if (this.workChecked) this.#checkComplete();
    else await this.checkWork();
    if (this.#state.enforcesDeadline && this.remainingMs === 0) this.#state.expire();
    // A branch that is prepared now would keep its locks until the deadline.
    if (this.#links.activity.closed.aborted) this.#state.doom('CLIENT_ROLLBACK', clientClosed());
    this.#state.ended = true;
  }

  async #execute<Row>(resource: string, statements: readonly BatchStatement[],
    {keepOnError, last = false}: ExecuteOptions): Promise<Result<Row>[]> {
    if (this.#promotion ?? this.#call) await this.#reachAgents();
    for (const {sql} of statements) this.#state.rollbacks.noteStatement(resource, sql, true);
    const results = await this.#branch(resource).run(
      statements.map(({sql, parameters = []}) => ({sql, parameters, keepOnError})), last && !this.#call);
    return results.map((result, index) => {
      const count = result.columns.length > 0 ? result.rows.length : Number(result.rowsAffected);
      const expected = statements[index]?.expect ?? count;
      if (count === expected) return readResult(result, this.#links.dates);
      throw new AssentError('UNEXPECTED_ROW_COUNT', `${resource}: statement ${index + 1} changed or returned ` +
        `${count} rows, expected ${expected}`, {gtrid: this.gtrid, resource});
    });
  }

  async* #rows<Row>(resource: string, sql: string, parameters: readonly Parameter[], extra: readonly unknown[],
    onMore: (more: Pick<Result, 'moreResults'>) => void): AsyncGenerator<Row, void, void> {
    checkNoMore('tx.stream(resource, sql, [parameters])', extra);
    if (this.#promotion ?? this.#call) await this.#reachAgents();
    let columns, read;
    for await (const part of this.#branch(resource).stream({sql, parameters})) {
      if (part.columns !== columns || !read) read = rowReader(columns = part.columns, this.#links.dates);
      onMore(readMoreResults(part.moreResults, this.#links.dates));
      for (const row of part.rows) yield read(row) as Row;
    }
  }

  #reachAgents(): Promise<void> | undefined { return this.#promotion?.run() ?? this.#call?.takeTurn(); }

  #nextOpenId(): string { return `${this.#openId ??= randomUUID()}.${++this.#opens}`; }

  #branch(resource: string, options?: BranchOptions): AgentBranch {
    currentLevel(this.#state)?.noteIrreversible(`a statement through the agent of ${resource}`);
    if (this.#call) this.#state.checkTakesWork();  // The branch outlives this call.
    let branch = this.#branches.get(resource);
    if (!branch) {
      if (this.enlistments.has(resource)) {
        throw invalid(`${resource} uses an enlisted connection: use tx.connections.${resource}`);
      }
      this.#state.noteOtherWork();
      branch = this.#call?.atAgent(resource, options) ??
        new AgentBranch(resource, options ?? {}, this.#state, this.#links, () => this.#nextOpenId());
      this.#branches.set(resource, branch);
    }
    return branch;
  }
}

/** The transaction or join whose function is running, if any. */
export const currentTransaction = (): Transaction | undefined => currentScope()?.tx as Transaction | undefined;
