// Branches that live on connections of the application's own. The rules that bind an application
// (docs/internals/protocols.md, section 5) are kept here: a branch that may be prepared is never ended before the
// outcome is known.
import {DEADLINE_SLACK_MS} from './agents.js';
import {alreadyInTransaction, type Held} from './connections.js';
import {causesOf, codeOf, driverFailure, isDriverTimeout, isNotPrimary} from './driver-errors.js';
import {AssentError} from './errors.js';
import type {Fate} from './fate.js';
import {Guard} from './guard/guard.js';
import {isInTransaction, isMarkFailure, PostgresMarks} from './guard/postgres-marks.js';
import {isolationIn, type Modes} from './guard/sql.js';
import type {OutcomeWord} from './outcome.js';
import type {AppHeld, BranchStatements, Finisher} from './wire/messages.js';
import type {WorkFailure} from './work-failure.js';

type State =
  | 'working'  // PREPARE was not sent: the work may be given up at will.
  | 'prepared'  // As far as the connection can tell.
  | 'unclear'  // PREPARE was sent and failed: it may have had its effect.
  | 'over';  // The connection is free of it, as far as we could see to it.

export interface Registered {
  readonly gid: string;
  readonly kind: string;
  readonly statements?: BranchStatements | undefined;
}

export const describe = (held: Held, finisher: Finisher): AppHeld =>
  ({connectionId: held.id, finisher, ageMs: held.ageMs, mark: '', tells: false});

// A connection that has passed checkPrimary begins branches without it for this long.
const CHECK_INTERVAL_MS = 1000;
let nextCheck = new WeakMap<object, number>();

export class OwnBranch {
  state: State = 'working';
  failure: WorkFailure | undefined;
  isolation: string | undefined;
  readonly postgres: boolean;
  readonly guard: Guard;
  readonly #sql: BranchStatements;
  readonly #marks: PostgresMarks | undefined;
  #spoiled = false;
  #deadlineTimer: NodeJS.Timeout | undefined;
  #stopping: Promise<boolean> | undefined;
  /** The steps that begin, prepare and abandon the branch never overlap. */
  #lastStep = Promise.resolve();
  readonly #onSignal = (): void => { if (!this.fate.ended) void this.#stopWork(); };

  constructor(readonly fate: Fate, readonly resource: string, readonly branch: Registered, readonly held: Held,
    readonly finisher: Finisher, readonly modes: Modes = {}) {
    this.#sql = branch.statements ?? {begin: [], prepare: [], abandon: [], commit: '', rollback: '', mark: '',
      prepareTells: false, checkPrimary: '', checkWritable: '', onePhaseCheck: '', onePhaseCommit: ''};
    this.postgres = branch.kind === 'postgresql';
    // Unlike XA PREPARE, this statement does not check which transaction it prepares.
    if (this.#sql.prepare.at(-1)?.startsWith('PREPARE TRANSACTION')) this.#marks = new PostgresMarks();
    this.isolation = isolationIn(modes.isolation ?? held.pool?.isolation ?? '');
    this.guard = new Guard(resource, fate, this);
    fate.signal.addEventListener('abort', this.#onSignal);
  }

  run(sql: string, signal?: AbortSignal): Promise<unknown> {
    return this.held.within(() => this.held.driver.run(sql), this.fate.deadline.left + DEADLINE_SLACK_MS, signal);
  }

  async setIsolation(level: string): Promise<void> {
    this.isolation = level;
    // An XA transaction cannot change its level. This one is empty, so it is started again.
    await this.#runAll(this.postgres ? [`SET TRANSACTION ISOLATION LEVEL ${level}`] :
      [...this.#sql.abandon, ...this.#beginStatements()]);
  }

  begin(): Promise<void> { return this.#step(() => this.#begin()); }
  prepare(): Promise<void> { return this.#step(() => this.#prepare()); }
  abandon(): Promise<void> { return this.#step(() => this.#abandon()); }

  #step(step: () => Promise<void>): Promise<void> {
    return this.#lastStep = this.#lastStep.then(() => this.state === 'working' ? step() : undefined);
  }

  #beginStatements(): string[] {
    const modes = [this.isolation && `ISOLATION LEVEL ${this.isolation}`, this.modes.readOnly && 'READ ONLY']
      .filter(Boolean).join(', ');
    const set = modes ? [`SET TRANSACTION ${modes}`] : [];
    return this.postgres ? [...this.#sql.begin, ...set, ...this.#marks?.set ?? []] : [...set, ...this.#sql.begin];
  }

  async #begin(): Promise<void> {
    let busy = false;
    try {
      if (this.#marks && this.held.driver.family === 'custom') busy = await isInTransaction((sql) => this.run(sql));
      if (busy) throw alreadyInTransaction(this.resource);
      await this.#checkPrimary();
      await this.#runAll(this.#beginStatements());
      this.held.admit(this.guard);
      this.#deadlineTimer = setTimeout(() => { this.#expire(); }, this.fate.deadline.left + DEADLINE_SLACK_MS).unref();
    } catch (error) {
      this.state = 'over';
      this.#stuck = this.held.pool !== undefined;
      if (busy || /^(1399|1400|1568)\/|^25P02/.test(codeOf(error))) {
        this.failure = {error: alreadyInTransaction(this.resource)};
        return;
      }
      this.#fail('begin', error);
      await this.#runRegardless(this.#sql.abandon);
    }
  }

  async #checkPrimary(): Promise<void> {
    const {connection} = this.held.driver;
    const now = performance.now();
    if (!this.#sql.checkPrimary || now < (nextCheck.get(connection) ?? now)) return;
    await this.run(this.#sql.checkPrimary);
    nextCheck.set(connection, now + CHECK_INTERVAL_MS);
  }

  /** A demoted MySQL or MariaDB still executes XA statements, which the new primary never sees. */
  #onlyOnPrimary(statements: readonly string[]): readonly string[] {
    const {checkPrimary} = this.#sql;
    if (this.postgres || !checkPrimary) return statements;
    return [...statements.slice(0, -1), checkPrimary, ...statements.slice(-1)];
  }

  /** PostgreSQL has one error for a read-only server and a read-only transaction. Only the former is transient. */
  async #explainReadOnly(): Promise<void> {
    const failure = this.guard.lastFailure;
    if (failure?.sqlState !== '25006' || !this.#sql.checkWritable) return;
    const demoted = await this.run(this.#sql.checkWritable).then(() => false, isNotPrimary);
    if (demoted) Object.assign(failure, {branchCause: 'NOT_PRIMARY', retryable: true});
  }

  async #prepare(): Promise<void> {
    const {abandon, rollback} = this.#sql;
    const prepare = this.#combine(
      [...this.#marks ? [this.#marks.checkSame] : [], ...this.#onlyOnPrimary(this.#sql.prepare)]);
    let sent = false;
    try {
      for (const [index, sql] of prepare.entries()) {
        // The last statement is the one that prepares. Once it was sent, the agent may see the branch
        // prepared and vote yes: then only the outcome may end it.
        sent = index === prepare.length - 1;
        await this.run(sql, this.fate.signal);
      }
      this.state = 'prepared';
    } catch (error) {
      this.#fail('PREPARE', error);
      this.#noteEscape(error);
      this.state = sent ? 'unclear' : 'over';
      // PostgreSQL's ROLLBACK leaves alone what is prepared, and frees the connection from what is not.
      if (!sent || !abandon.includes(rollback)) await this.#giveUp();
      if (!sent || codeOf(error) === '25P02') await this.#check(this.#marks?.checkUndone);
    }
  }

  async #abandon(): Promise<void> {
    this.state = 'over';
    if (!await this.#stopWork()) return;
    if (!this.guard.failure) await this.#check(this.#marks?.checkSame);
    await this.#giveUp();
    await this.#check(this.#marks?.checkUndone);
    await this.#explainReadOnly();
  }

  /** No agent ends a statement on this connection, so one that is blocked would outlast the transaction. */
  #expire(): void {
    const {ended, gtrid} = this.fate;
    if (ended) return;
    const hint = this.guard.waitsForStream ?
      `: a statement on ${this.resource} waited for a stream on the same connection; read the stream first` : '';
    this.fate.doom('DEADLINE_PASSED',
      new AssentError('NOT_ACTIVE', `the work took longer than timeoutMs${hint}`, {gtrid, retryable: true}));
    void this.#stopWork();
  }

  /** False: the connection had to be closed, because a statement kept running. */
  #stopWork(): Promise<boolean> {
    return this.#stopping ??= this.guard.stop().then((idle) => {
      if (idle && !(this.held.pool && isDriverTimeout(this.guard.failure?.cause))) return true;
      this.held.interrupt();
      return false;
    });
  }

  async #check(sql: string | undefined): Promise<void> {
    if (sql) await this.run(sql).catch((error: unknown) => { this.#noteEscape(error); });
  }

  #noteEscape(error: unknown): void {
    // A live session that has lost its XA transaction was reset or has reconnected, and has auto-committed since.
    const xaLost = this.held.driver.family === 'custom' && /XAER_RMFAIL.*NON-EXISTING/.test(String(error));
    if (xaLost || isMarkFailure(error)) this.fate.escapedIn ??= this.resource;
  }

  /** pg sends several statements in one round trip. */
  #combine(statements: readonly string[]): readonly string[] {
    return this.held.driver.family === 'pg' ? [statements.join('; ')] : statements;
  }

  async #runAll(statements: readonly string[]): Promise<void> {
    try {
      for (const sql of this.#combine(statements)) await this.run(sql);
    } catch (error) {
      // The branch may keep its locks on the demoted server, where other connections would wait for them.
      if (isNotPrimary(error)) nextCheck = new WeakMap();
      throw error;
    }
  }

  /** Ends it as the outcome says. True: it was committed here. */
  async finish(outcome: OutcomeWord): Promise<boolean> {
    if (outcome !== 'COMMITTED' && outcome !== 'ABORTED') return false;
    const {state} = this;
    if (state !== 'prepared' && state !== 'unclear') return false;
    this.state = 'over';
    if (this.finisher !== 'APP' && state === 'prepared') {
      this.#spoiled = true;  // Where the branch is tied to its connection, the agent ends that.
      return false;
    }
    const sql = outcome === 'COMMITTED' ? this.#sql.commit : this.#sql.rollback;
    const done = await this.#runAll(this.#onlyOnPrimary([sql])).then(() => true, () => false);
    this.#spoiled ||= !done;
    return done && outcome === 'COMMITTED';
  }

  /** Gives the connection back; or closes it, where the branch may still live on it. */
  leave(): void {
    clearTimeout(this.#deadlineTimer);
    // A prepared branch of PostgreSQL is tied to no connection.
    const tied = this.branch.kind !== 'postgresql' && (this.#spoiled || this.state !== 'over');
    const demoted = [this.failure?.error, this.guard.lastFailure].some((error) => error?.branchCause === 'NOT_PRIMARY');
    if (tied || demoted || this.#stuck) this.held.close();
    this.held.release();
  }

  // Its work could not be given up.
  #stuck = false;

  async #giveUp(): Promise<void> {
    const {abandon} = this.#sql;
    for (const sql of abandon.slice(0, -1)) await this.#check(sql);
    this.#stuck = !await this.#runRegardless(abandon.slice(-1));
  }

  /** Whether the last of them succeeded. The agent ends what we could not. */
  async #runRegardless(statements: readonly string[]): Promise<boolean> {
    let done = true;
    for (const sql of statements) done = await this.run(sql).then(() => true, () => false);
    return done;
  }

  #fail(verb: string, cause: unknown): void {
    const place = {gtrid: this.fate.gtrid, resource: this.resource};
    this.failure = {dooms: 'BRANCH_VOTED_NO', error: driverFailure(verb, cause, place)};
  }
}

/** All of a transaction. */
export class OwnBranches {
  #all: OwnBranch[] = [];

  add(branch: OwnBranch): void { this.#all.push(branch); }

  /** The failed statement that explains why the function threw. */
  failureBehind(thrown: unknown, joined: boolean): AssentError | undefined {
    const guards = this.#all.map(({guard}) => guard);
    // In a join, the web framework may have replaced the error with a response.
    return guards.find(({failure}) => failure)?.failure ?? guards.map((guard) => guard.lastFailure)
      .find((failure) => failure && (causesOf(thrown).includes(failure.cause) || (joined && failure.retryable))) ??
      guards.find(({lost}) => lost)?.lost;
  }

  begin(): Promise<WorkFailure | undefined> { return this.#each((branch) => branch.begin()); }
  async prepare(): Promise<WorkFailure | undefined> {
    return this.#firstFailure() ?? await this.#each((branch) => branch.prepare());
  }
  async abandon(): Promise<void> { await this.#each((branch) => branch.abandon()); }

  /** The gids that were committed here, to be reported; and whether others are left to their agents. */
  async finish(outcome: OutcomeWord): Promise<{committed: string[]; failed: boolean}> {
    const mine = this.#all.filter(({state, finisher}) => finisher === 'APP' && state !== 'over');
    const committed = (await Promise.all(this.#all.map(
      async (branch) => await branch.finish(outcome) ? [branch.branch.gid] : []))).flat();
    return {committed, failed: committed.length < mine.length};
  }

  leave(): void { for (const branch of this.#all.splice(0)) branch.leave(); }

  async #each(step: (branch: OwnBranch) => Promise<void>): Promise<WorkFailure | undefined> {
    await Promise.all(this.#all.map(step));
    return this.#firstFailure();
  }

  #firstFailure(): WorkFailure | undefined { return this.#all.find(({failure}) => failure)?.failure; }
}
