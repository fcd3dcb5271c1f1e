// Branches on the application's connections. This module implements the rules for applications
// (docs/internals/protocols.md, section 5): a branch that may be prepared is never ended before the outcome is known.
import type {Operation, StatementKind} from '../drivers/borrower.js';
import {codeOf, driverFailure, hasCondition, hasTransientCause, isDriverTimeout, isNotPrimary, isSessionBusy}
  from '../drivers/driver-errors.js';
import {firstValue, idQuery, isInTransaction, leadsToMariadb, verifierOf} from '../drivers/session.js';
import type {Phase} from '../generated/database-errors.js';
import type {Finisher, Ticket} from '../generated/messages.js';
import {DEADLINE_SLACK_MS} from '../transport/agents.js';
import type {WorkFailure} from '../transport/work-failure.js';
import {AssentError, invalid} from '../values/errors.js';
import type {OutcomeWord} from '../values/outcome.js';
import type {Signal} from '../values/signal.js';
import {clearTimeout, performance, setTimeout} from '../values/timers.js';
import {warn} from '../values/warnings.js';
import {asCompound, BranchSql, type Registered} from './branch-sql.js';
import type {Branch} from './branch.js';
import {alreadyInTransaction, type Held} from './connections.js';
import type {Guard, MakeGuard} from './guards/guard.js';
import {isolationIn, type Modes} from './guards/sql.js';
import {fillIn, isInterruption, localTransaction, type FrameworkStatements} from './local-sql.js';
import {OwnVote} from './own-vote.js';
import type {Postponed} from './postponed.js';
import {ReadLocks} from './read-locks.js';
import type {SharedState} from './shared-state.js';

type Stage =
  | 'registered'  // Nothing was sent on the connection.
  | 'working'  // PREPARE was not sent: the work can be rolled back at any time.
  | 'prepared'  // PREPARE succeeded on the connection.
  | 'unclear'  // PREPARE was sent and failed: it may have taken effect.
  | 'over';  // The branch has ended on the connection, as far as this client could end it.

// A connection that has passed checkPrimary begins branches without it for this long.
const CHECK_INTERVAL_MS = 1000;
let nextCheck = new WeakMap<object, number>();

/** Called before the first statement. Undefined: the transaction on this connection stays local. */
export type Register = (branch: OwnBranch) => Promise<Registered | undefined> | undefined;

const NAMES_UNUSABLE = /^114[26]\//;

export class OwnBranch implements Branch {
  stage: Stage = 'registered';
  failure: WorkFailure | undefined;
  isolation: string | undefined;
  commitError: unknown;
  /** The driver's error for the statement that was to finish the prepared branch. */
  finishError: unknown;
  native = false;
  vote: OwnVote | undefined;
  branch!: Registered;
  readonly guard: Guard;
  /** Only in a join on MariaDB or MySQL. */
  readLocks: ReadLocks | undefined;
  /** Only in a parking. They follow BEGIN, or precede PREPARE, in the same round trip. */
  postponed: Postponed | undefined;
  readonly #register: Register | undefined;
  #sql!: BranchSql;
  #spoiled = false;
  /** The statement that has marked the session at the promotion. On PostgreSQL, a rollback would undo it. */
  #tentativeMark = '';
  #deadlineTimer: NodeJS.Timeout | undefined;
  #stopping: Promise<boolean> | undefined;
  /** The steps that begin, prepare and abandon the branch never overlap. */
  #lastStep = Promise.resolve();
  readonly #onSignal = (): void => { if (!this.state.ended) void this.#stopWork(); };

  constructor(readonly state: SharedState, readonly resource: string, branch: Registered | Register,
    readonly held: Held, makeGuard: MakeGuard, public modes: Modes = {}) {
    if (typeof branch === 'function') this.#register = branch;
    this.setModes(modes);
    this.#adopt(typeof branch === 'function' ? localTransaction(resource, held.driver.family) : branch);
    this.guard = makeGuard(resource, state, this);
    state.signal.addEventListener('abort', this.#onSignal);
  }

  get finisher(): Finisher { return this.branch.finisher ?? 'APP'; }

  get postgres(): boolean { return this.#sql.postgres; }

  /** The transaction is not registered with a coordinator. */
  get local(): boolean { return this.#register !== undefined && this.branch.gid === ''; }

  get staysReadOnly(): boolean { return this.local && this.modes.readOnly === true; }

  get plain(): boolean { return this.branch.plain === true; }
  get serializable(): boolean { return this.#sql.steps.serializable; }

  get begun(): boolean { return this.stage !== 'registered'; }

  /** The database may hold work of this branch. */
  get live(): boolean { return this.begun && this.stage !== 'over'; }

  /** A closed connection does not count: it may have refused a statement without the guard's knowledge. */
  get unused(): boolean { return !this.begun && this.held.driver.interceptsAll?.() === true; }

  get ticket(): Ticket | undefined {
    if (this.local) return undefined;
    if (!this.begun) return {gid: this.branch.gid, agentIncarnation: 0, evidence: '', readOnly: true, position: ''};
    return this.stage === 'prepared' ? this.vote?.ticket : undefined;
  }

  run(sql: string, signal?: Signal): Promise<unknown> {
    return this.#within(() => this.held.driver.run(sql), signal);
  }

  /** Sends the postponed statements. */
  async flush(): Promise<void> {
    await this.postponed?.flush(this.#sql.perText, (statements) => this.run(this.#sql.join(statements)));
  }

  beforeStatement({sql}: Operation, kind: StatementKind): undefined {
    if (this.state.origin === 'joined' && !this.postgres) (this.readLocks ??= new ReadLocks()).note(sql, kind);
  }

  #within<T>(send: () => Promise<T>, signal: Signal | undefined): Promise<T> {
    return this.held.within(send, this.state.deadline.left + DEADLINE_SLACK_MS, signal);
  }

  /** Only before the first statement. */
  setModes(modes: Modes): void {
    // The option `readOnly: false` keeps the mode of the session.
    this.modes = this.native || modes.readOnly ? modes : {...modes, readOnly: undefined};
    this.isolation = isolationIn(modes.isolation ?? this.held.pool?.isolation ?? '');
  }

  /** Only before the first statement, and only as long as the transaction is local. */
  useInsteadOfXa(statements: FrameworkStatements): void { this.#adopt(statements.registered); }

  #adopt(branch: Registered): void {
    this.branch = branch;
    this.#sql = new BranchSql(branch, this.held.driver.family);
    if (this.#sql.given.mark) {
      this.vote = new OwnVote(this.held.session, branch.gid, verifierOf(this.state.gtrid, this.resource), this.#sql);
    }
    if (this.serializable) this.isolation = 'SERIALIZABLE';
  }

  /** Makes the local transaction a branch. `register` may read the session's id. */
  promote(register: () => Promise<Registered | undefined>): Promise<void> {
    const failed = (error: unknown): never => {
      const remedy = NAMES_UNUSABLE.test(codeOf(error)) ? ", which needs the table assent_names (run `assentctl " +
        "doctor`, and grant the application's user INSERT on it)," : '';
      throw driverFailure(`the promotion${remedy}`, error, {gtrid: this.state.gtrid, resource: this.resource});
    };
    return this.guard.interpose(async () => {
      await this.#lastStep;  // Its BEGIN may still be in flight.
      const failure = this.failure?.error ?? this.guard.failure;
      if (failure) throw failure;
      await this.held.identify(this.state.deadline.left, this.state.signal).catch(failed);
      const registered = await register();
      const steps = registered?.statements?.steps?.promote ?? [];
      if (!registered || steps.length === 0) {
        throw new AssentError('UNSUPPORTED', 'the coordinator is too old to promote a local transaction: upgrade it',
          {gtrid: this.state.gtrid});
      }
      const {session} = this.held;
      const mark = registered.statements?.mark ?? '';
      if (mark && mark !== session.markedBy) {
        session.noteMarked('');
        this.#tentativeMark = mark;
      }
      const {state: {signal}, held: {driver: {runWatched}}} = this;
      const runForLastRows = (sql: string): Promise<unknown> =>
        runWatched ? this.#within(async () => (await runWatched(sql)).results.at(-1), signal) : this.run(sql, signal);
      const all = [this.#tentativeMark, ...steps];
      const texts = runWatched ? this.#sql.combine(all) : [...this.#sql.combine(all.slice(0, -1)), ...all.slice(-1)];
      let rows;
      for (const sql of texts.filter(Boolean)) {
        this.state.checkTakesWork();
        rows = await runForLastRows(sql).catch(failed);
      }
      this.#adopt(this.postgres ? fillIn(registered, firstValue(rows)) : registered);
    });
  }

  /** Sends the database's own COMMIT. The session then holds no transaction, or is closed. */
  async commitLocally(): Promise<'COMMITTED' | 'ABORTED' | 'UNKNOWN'> {
    const {driver} = this.held;
    const xa = !this.postgres && !this.branch.plain;
    let {commit} = this.#sql.steps;
    let sent = false;
    this.stage = 'over';
    try {
      if (driver.hasFailed?.() || (this.plain && await this.guard.hasGivenUp())) {
        throw new Error('an earlier statement has failed');
      }
      if (xa && await leadsToMariadb(driver, (sql) => this.run(sql))) commit = [asCompound(commit)];
      for (const sql of commit) {
        sent = sql === commit.at(-1);
        await this.run(sql);
      }
      return 'COMMITTED';
    } catch (error) {
      this.commitError = error;
      this.#fail('COMMIT', 'COMMIT', error);
      const rejected = hasCondition('COMMIT_REJECTED', 'COMMIT', error);
      if (!rejected) await this.#giveUp();
      // XA ROLLBACK succeeds only for a transaction that still exists, but a crash can undo it after XA PREPARE.
      return sent && !rejected && (!xa || this.#stuck || isInterruption(error)) ? 'UNKNOWN' : 'ABORTED';
    }
  }

  async setIsolation(level: string): Promise<void> {
    if (this.branch.plain) throw invalid(`${this.resource}: set the isolation level in the transaction's options`);
    this.isolation = level;
    // An XA transaction cannot change its level. This one is empty, so it is started again.
    await this.#runAll(this.postgres ? [`SET TRANSACTION ISOLATION LEVEL ${level}`] :
      [...this.#sql.given.abandon, ...this.#beginStatements()]);
  }

  /** For a branch that Begin has registered: begins it now, unless that can wait for its first statement. */
  async open(): Promise<void> {
    if (!this.held.canBeginLater) return this.#beginOnce();
    this.held.driver.gate?.close(() => this.guard.begin());
    this.admit();
  }

  /** A failure prevents the commit, and is thrown. */
  async begin(): Promise<void> {
    await this.#beginOnce();
    if (!this.failure) return;
    this.state.doom('BRANCH_VOTED_NO', this.failure.error);
    throw this.failure.error;
  }

  prepare(evenIfUnused: boolean): Promise<void> {
    if (this.local) return this.#lastStep;
    if (evenIfUnused || !this.unused) void this.#beginOnce();
    return this.#step(() => this.#prepareAfter(this.postponed?.takeAll() ?? []));
  }

  abandon(): Promise<void> {
    return this.#step(() => this.#abandon());
  }

  /** Returns the session's vote for a one-phase commit, if it can cast one. */
  async checkAlone(): Promise<Ticket | undefined> {
    const {vote} = this;
    const {onePhaseCheck, onePhaseCommit} = this.#sql.given;
    if (!onePhaseCheck || !onePhaseCommit || !vote?.needsOnlyCheck) return undefined;
    await this.#step(() => this.run(onePhaseCheck, this.state.signal).then(
      (rows) => { vote.readCheck(rows, 'COMMIT'); },
      (error: unknown) => this.#prepareFailed('the check before COMMIT', error, false)));
    return this.stage === 'working' ? vote.ticket : undefined;
  }

  /** Sends the local COMMIT, and returns its error. Either way the session leaves the transaction. */
  async commitAlone(): Promise<AssentError | undefined> {
    this.stage = 'over';
    try {
      await this.run(this.#sql.given.onePhaseCommit);
    } catch (error) {
      this.#fail('COMMIT', 'COMMIT', error);
      await this.#giveUp();
      // The database has no evidence while the transaction is in progress.
      if (this.#stuck) this.held.interrupt();
    }
    return this.failure?.error;
  }

  #beginOnce(): Promise<void> {
    if (this.begun) return this.#lastStep;
    this.stage = 'working';
    return this.#step(() => this.#begin());
  }

  #step(step: () => Promise<void>): Promise<void> {
    return this.#lastStep = this.#lastStep.then(() => this.stage === 'working' ? step() : undefined);
  }

  #beginStatements(): readonly string[] {
    return this.branch.plain ? this.#sql.given.begin : this.#sql.begin({...this.modes, isolation: this.isolation});
  }

  /** From now on, statements on the connection go to the guard. */
  admit(): void {
    this.held.admit(this.guard);
    this.watchDeadline();
  }

  /** A local transaction may have no deadline until it is promoted. */
  watchDeadline(): void {
    const {left} = this.state.deadline;
    if (left === Infinity) return;
    this.#deadlineTimer ??= setTimeout(() => { this.#expire(); }, left + DEADLINE_SLACK_MS).unref();
  }

  /** False: it has failed, and nothing was begun on the connection. */
  async #registerLate(registering: Promise<Registered | undefined>): Promise<boolean> {
    try {
      const registered = await registering;
      if (registered) this.#adopt(registered);
      return true;
    } catch (error) {
      this.stage = 'over';
      return this.#failEnlisting(error);
    }
  }

  #failEnlisting(error: unknown): false {
    const place = {gtrid: this.state.gtrid, resource: this.resource};
    this.failure = {error: error instanceof AssentError ? error : driverFailure('enlisting', error, place)};
    return false;
  }

  async #begin(): Promise<void> {
    const registering = this.#register?.(this);
    if (registering && !await this.#registerLate(registering)) return;
    const {driver, session} = this.held;
    if (this.serializable && this.modes.readOnly) {
      this.stage = 'over';
      this.failure = {error: invalid(`${this.resource}: a serializable branch writes a row, so it ` +
        'cannot be readOnly: omit that option, or use client.snapshot')};
      return;
    }
    let busy = false;
    try {
      if (this.#sql.steps.markerCheck && driver.family === 'custom') {
        busy = await isInTransaction((sql) => this.run(sql));
      }
      if (busy) throw alreadyInTransaction(this.resource);
      if (this.#sql.given.checkPrimary) await this.#checkPrimary();
      const {mark} = this.#sql.given;
      if (mark && mark !== session.markedBy) {
        await this.run(mark);
        session.noteMarked(mark);
      }
      await (this.postponed ? this.#beginAndFlush(this.postponed) : this.#runAll(this.#beginStatements()));
      const {usable} = this.branch;
      if (usable && !await usable.then(() => true, (error: unknown) => this.#failEnlisting(error))) return;
      this.admit();
      driver.gate?.open();
    } catch (error) {
      this.stage = 'over';
      this.#stuck = this.held.pool !== undefined;
      if (busy || isSessionBusy(error)) {
        this.failure = {error: alreadyInTransaction(this.resource)};
        return;
      }
      this.#fail('begin', 'STATEMENT', error);
      await this.#runRegardless(this.#sql.given.abandon);
    }
  }

  async #beginAndFlush(postponed: Postponed): Promise<void> {
    const statements = this.#beginStatements();
    await this.#runAll(statements.slice(0, -1));
    for (const sql of statements.slice(-1)) postponed.addFirst(sql);
    await this.flush();
  }

  async #checkPrimary(): Promise<void> {
    const {connection} = this.held.driver;
    const now = performance.now();
    if (now < (nextCheck.get(connection) ?? now)) return;
    await this.run(this.#sql.given.checkPrimary);
    nextCheck.set(connection, now + CHECK_INTERVAL_MS);
  }

  /** PostgreSQL has one error for a read-only server and a read-only transaction. Only the former is transient. */
  async #explainReadOnly(): Promise<void> {
    const failure = this.guard.lastFailure;
    if (failure?.branchCause !== 'READ_ONLY_VIOLATION' || !this.#sql.given.checkWritable) return;
    const demoted = await this.run(this.#sql.given.checkWritable).then(() => false, isNotPrimary);
    if (demoted) Object.assign(failure, {branchCause: 'NOT_PRIMARY', retryable: true});
  }

  /** `before`: statements that precede those of the server. */
  async #prepareAfter(before: readonly string[]): Promise<void> {
    const texts = this.#sql.prepare();
    // The result of the check is then not the first one, which is all that `run` returns.
    const joins = before.length > 0 && (this.postgres ? this.held.driver.runWatched : this.#sql.compound);
    await (joins ? this.#prepare([this.#sql.join([...before, ...texts])], this.vote, before.length) :
      this.#prepare([...before, ...texts], this.vote));
    this.#spoiled ||= before.length > 0 && this.stage !== 'prepared';
  }

  /** `check`: the position of the session's check in the last text. */
  async #prepare(texts: readonly string[], vote?: OwnVote, check = 0): Promise<void> {
    let sent = false;
    try {
      for (const [index, sql] of texts.entries()) {
        // The last statement prepares the branch. Once it is sent, the agent may find the branch prepared and vote yes,
        // so only the outcome may end it.
        sent = index === texts.length - 1;
        await (sent && vote ? this.#prepareAndVote(sql, vote, check) : this.run(sql, this.state.signal));
      }
      this.stage = 'prepared';
    } catch (error) {
      if (this.#sql.compound && this.#sql.isOtherSession(error)) await this.#prepareUnmarked(error);
      else await this.#prepareFailed('PREPARE', error, sent);
    }
  }

  async #prepareAndVote(sql: string, vote: OwnVote, check: number): Promise<void> {
    const {state: {signal}, held: {driver: {runWatched}, session}} = this;
    const {position} = this.#sql.steps;
    const watched = runWatched && await this.#within(() => runWatched(position ? `${sql}; ${position}` : sql), signal)
      .catch((error: unknown) => {
        if (position) vote.dropEvidence();  // If that statement has failed, it would abort every transaction.
        throw error;
      });
    const rows = watched ? watched.results[check] : await this.run(sql, signal);
    if (this.#tentativeMark) session.noteMarked(this.#tentativeMark);
    vote.warned = watched?.warned ?? false;
    vote.readCheck(rows, 'PREPARE');
    if (position && watched) {
      vote.readPosition(watched.results.at(-1));
    } else if (position) {
      await this.run(position, signal).then((found) => { vote.readPosition(found); }, (error: unknown) => {
        warn(`${this.resource}: the position of a prepared branch could not be read, so the agent will vote`, error);
      });
    }
    if (vote.ticket) session.noteOwnVote();
  }

  /** A reset between two transactions removes the mark, and must not abort the second one. The agent votes for it. */
  async #prepareUnmarked(mismatch: unknown): Promise<void> {
    const {driver, session} = this.held;
    session.loseMark();
    const id = await this.run(idQuery(driver)).then(firstValue, () => undefined);
    if (id === session.id) return this.#prepare(this.#sql.steps.prepareUnmarked);
    // The agent could not take over a branch that is tied to another session than the registered one.
    session.forget();
    await this.#prepareFailed('PREPARE', mismatch, false);
    Object.assign(this.failure?.error ?? {}, {branchCause: 'CONNECTION_LOST', retryable: true});
  }

  async #prepareFailed(verb: string, error: unknown, sent: boolean): Promise<void> {
    this.#fail(verb, 'PREPARE', error);
    if (sent) this.commitError = error;
    this.#noteEscape(error);
    this.stage = sent ? 'unclear' : 'over';
    // PostgreSQL's ROLLBACK ends an unprepared transaction, and does not affect a prepared one.
    if (!sent || !this.#sql.steps.tiedToSession) await this.#giveUp();
    // A postponed RELEASE fails before the check that would name a local COMMIT.
    if (!sent || isSessionBusy(error) || this.postponed) await this.#check(this.#sql.steps.traceCheck);
  }

  async #abandon(): Promise<void> {
    this.stage = 'over';
    if (!await this.#stopWork()) return;
    if (!this.guard.failure) await this.#check(this.#sql.steps.markerCheck);
    await this.#giveUp();
    await this.#check(this.#sql.steps.traceCheck);
    await this.#explainReadOnly();
  }

  /** No agent ends a statement on this connection, so one that is blocked would outlast the transaction. */
  #expire(): void {
    if (this.state.ended) return;
    this.state.expire(this.guard.waitsForStream ?
      `: a statement on ${this.resource} waited for a stream on the same connection; read the stream first` : '');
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

  async #check(sql: string): Promise<void> {
    if (sql) await this.run(sql).catch((error: unknown) => { this.#noteEscape(error); });
  }

  #noteEscape(error: unknown): void {
    // A live session that has lost its XA transaction was reset or has reconnected, and has auto-committed since.
    const xaLost = this.held.driver.family === 'custom' && hasCondition('BRANCH_LEFT', 'STATEMENT', error);
    if (xaLost || this.#sql.wasEnded(error)) this.state.escapedIn ??= this.resource;
  }

  async #runAll(statements: readonly string[]): Promise<void> {
    try {
      for (const sql of statements) await this.run(sql);
    } catch (error) {
      // The branch may keep its locks on the demoted server, where other connections would wait for them.
      if (isNotPrimary(error)) nextCheck = new WeakMap();
      throw error;
    }
  }

  /** Commits or rolls back the branch according to the outcome. True: this client committed it. */
  async finish(outcome: OutcomeWord): Promise<boolean> {
    if (this.local && this.stage === 'working') {  // It is read-only, and has kept its locks until now.
      await (outcome === 'COMMITTED' ? this.commitLocally() : this.abandon());
    }
    if (outcome !== 'COMMITTED' && outcome !== 'ABORTED') return false;
    const {stage} = this;
    if (stage !== 'prepared' && stage !== 'unclear') return false;
    this.stage = 'over';
    if (this.finisher !== 'APP' && stage === 'prepared') {
      this.#spoiled = true;  // If the branch is tied to its session, the connection is closed for the agent.
      return false;
    }
    // The compound statement may have failed before its XA END.
    if (stage === 'unclear' && this.#sql.compound) await this.#runRegardless(this.#sql.given.abandon.slice(0, -1));
    try {
      await this.#runAll(outcome === 'COMMITTED' ? this.#sql.steps.commit : this.#sql.steps.rollback);
      return outcome === 'COMMITTED';
    } catch (error) {
      const missing = hasCondition('BRANCH_MISSING', 'FINISH', error);
      // MySQL detaches a prepared branch, so the agent may roll it back first. The session is then clean.
      this.#spoiled ||= outcome === 'COMMITTED' || !missing;
      if (!missing) this.finishError = error;
      const rolledBack = hasCondition('PREPARED_ROLLED_BACK', 'FINISH', error);
      // An OwnConnection may replace the database's code and text.
      const unexplained = this.held.driver.family === 'custom' && !hasTransientCause('FINISH', error);
      if (outcome === 'COMMITTED' && (missing || rolledBack || unexplained)) {
        this.state.vanished.push({gid: this.branch.gid, resource: this.resource});
      }
      return false;
    }
  }

  /** Releases the connection, or closes it if it may still hold the branch. */
  leave(): void {
    clearTimeout(this.#deadlineTimer);
    const tied = this.#sql.steps.tiedToSession && (this.#spoiled || this.live || this.postponed?.waiting === true);
    const demoted = [this.failure?.error, this.guard.lastFailure].some((error) => error?.branchCause === 'NOT_PRIMARY');
    if (tied || demoted || this.#stuck || (this.held.pool && this.guard.dirty)) this.held.close();
    this.held.driver.gate?.refuseWaiting(() => this.guard.refusal());
    this.held.driver.gate?.open();
    this.held.release();
  }

  // The branch could not be rolled back.
  #stuck = false;

  async #giveUp(): Promise<void> {
    const {abandon} = this.#sql.given;
    for (const sql of abandon.slice(0, -1)) await this.#check(sql);
    this.#stuck = !await this.#runRegardless(abandon.slice(-1));
  }

  /** Runs all statements, and returns whether the last one succeeded. After a failure, the agent ends the branch. */
  async #runRegardless(statements: readonly string[]): Promise<boolean> {
    let done = true;
    for (const sql of statements) done = await this.run(sql).then(() => true, () => false);
    return done;
  }

  #fail(verb: string, phase: Phase, cause: unknown): void {
    const place = {gtrid: this.state.gtrid, resource: this.resource};
    this.failure = {dooms: 'BRANCH_VOTED_NO', error: driverFailure(verb, cause, place, phase)};
  }
}
