// Runs the application's calls on one enlisted connection, one at a time, and records failures that prevent the commit.
import type {Borrower, Operation, StatementKind} from '../../drivers/borrower.js';
import {codeOf, driverFailure, isSessionBusy, mayEndTransaction} from '../../drivers/driver-errors.js';
import {AssentError, messageOf} from '../../values/errors.js';
import {ignore} from '../../values/patch.js';
import type {LocalCall} from '../../values/scope.js';
import {finishesWithin} from '../../values/time.js';
import {clearTimeout, nextTick, setTimeout} from '../../values/timers.js';
import {currentLevel} from '../level.js';
import type {SharedState} from '../shared-state.js';
import {LocalTransactions, type BranchSession} from './local-transactions.js';
import {excerpt, screen} from './screen.js';
import {classify, defaultSyntax, modesIn} from './sql.js';

// A local transaction that is idle may be waiting for the very statement that waits for it. After these times a
// plain read runs anyway, and any other statement fails.
const READ_WAIT_MS = 100;
const WRITE_WAIT_MS = 10_000;
const STREAM_DRAIN_MS = 5000;
const STOP_WAIT_MS = 1000;

const CONTROL = new Set<StatementKind>(['begin', 'commit', 'rollback', 'set-transaction', 'set-default']);

interface Call {
  readonly operation: Operation;
  readonly borrower: Borrower;
  readonly kind: StatementKind;
  /** The reason for which `CheckoutRules.submit` has refused it. */
  readonly refusal?: string;
  overdue?: boolean;
}

/** Additional rules for a session that several checkouts of a pool share. */
export interface CheckoutRules {
  /** Called when a statement is submitted. Returns the operation to queue, or the reason for refusing it. */
  submit(borrower: Borrower, operation: Operation, kind: StatementKind): Operation | string;
  /** Called before a statement runs. Returns the reason for refusing it, if any. */
  admit(borrower: Borrower, operation: Operation, kind: StatementKind, inLocal: boolean): string | undefined;
  /** Called when a checkout is released. */
  finish(borrower: Borrower): void;
}

export type MakeGuard = (resource: string, state: SharedState, session: BranchSession) => Guard;

export class Guard {
  /** For `tx.connections`, and for calls that are made directly on the connection. */
  readonly main = this.borrow([]);
  /** A failed statement that no rollback to a savepoint has undone. */
  failure: AssentError | undefined;
  /** The last failure, even if it was undone: the application may still throw it. */
  lastFailure: AssentError | undefined;
  /** The first failure that a new transaction might not have, even if it was undone. */
  transient: AssentError | undefined;
  /** The loss of the connection, which may happen between two statements. */
  lost: AssentError | undefined;
  /** The application has submitted a statement. */
  used = false;
  /** A local transaction has begun whose function, if it has one, this client does not see. */
  hadManualTransaction = false;
  readonly #locals: LocalTransactions;
  /** Unset in a scope, whose connections are not shared. */
  readonly #rules: CheckoutRules | undefined;
  #queue: Call[] = [];
  #running: {readonly call: Call; readonly finished: Promise<void>} | undefined;
  /** Fails the statement that the driver is running. */
  #interrupt: (error: unknown) => void = ignore;
  #timer: NodeJS.Timeout | undefined;
  #stopped = false;
  #beginning = false;
  #dirty = false;
  /** An error after which the server may have rolled back a plain transaction. */
  #doubt: AssentError | undefined;
  /** The unreleased borrowers that may have changed the session. */
  readonly #checkouts = new Set<Borrower>();

  constructor(readonly resource: string, readonly state: SharedState, readonly session: BranchSession,
    makeRules?: (main: Borrower) => CheckoutRules) {
    this.#locals = new LocalTransactions(session);
    this.#rules = makeRules?.(this.main);
  }

  borrow(localCalls: readonly LocalCall[]): Borrower {
    let released = false;
    const borrower: Borrower = {
      localCalls, readOnly: false,
      submit: (operation) => {
        const kind = operation.kind ?? classify(operation.sql, defaultSyntax(this.session.postgres));
        if (kind !== 'read' && !this.session.native) {
          currentLevel(this.state)?.noteIrreversible(`a statement on ${this.resource} that bypassed its sources`);
        }
        const {resource, state: {rollbacks}} = this;
        if (kind === 'begin' || kind === 'commit' || kind === 'rollback') rollbacks.noteLocal(resource, borrower, kind);
        else rollbacks.noteStatement(resource, operation.sql, this.session.postgres);
        const admitted = this.#rules?.submit(borrower, operation, kind) ?? operation;
        this.#queue.push(typeof admitted === 'string' ? {operation, borrower, kind, refusal: admitted} :
          {operation: admitted, borrower, kind});
        this.used = true;
        if (kind !== 'read' && !released && borrower !== this.main) this.#checkouts.add(borrower);
        this.#advance();
      },
      release: (discard) => {
        released = true;
        this.#checkouts.delete(borrower);
        if (discard) this.#dirty = true;
        this.#rules?.finish(borrower);
        if (!this.#locals.has(borrower)) return;
        const ending = [this.#running?.call, ...this.#queue].some((call) => call?.borrower === borrower);
        if (!ending) {
          this.#abort('a connection was released inside a local transaction: commit it or roll it back first');
        }
      },
      abort: (why) => {
        this.#dirty = true;
        this.#abort(why);
      },
    };
    const innermost = localCalls.at(-1);
    if (innermost) innermost.owner ??= borrower;
    return borrower;
  }

  /** The session may have settings or locks that the application meant to remove: it has discarded the connection, a
   * statement was refused, or the transaction failed before a borrower had finished. */
  get dirty(): boolean { return this.#dirty || (this.#checkouts.size > 0 && this.state.doomed !== undefined); }

  /** Begins the branch for its first statement, and throws if that may not run. */
  async begin(): Promise<void> {
    this.#beginning = true;
    try {
      if (this.#active) await this.session.begin();
    } finally {
      this.#beginning = false;
    }
    if (!this.#active) throw this.refusal();
  }

  get streams(): boolean { return this.#running?.call.operation.streams === true; }

  /** No statement is running or waiting. */
  get #idle(): boolean { return !this.#running && this.#queue.length === 0; }

  get inLocalTransaction(): boolean { return this.#locals.open; }

  /** Counts a savepoint command that does not pass the queue. False: it must be submitted, to keep its place after
   * queued statements and after the savepoint of a local transaction. */
  bypass(): boolean {
    if (!this.#idle || this.#locals.open) return false;
    this.#locals.noteStatement(true);
    return true;
  }

  /** Runs statements of this client between those of the application. */
  async interpose(work: () => Promise<void>): Promise<void> {
    await this.drainStream();
    if (this.streams) {
      throw this.#misuse(`${this.resource}: an open stream or cursor prevents the promotion: await tx.promote() first`);
    }
    return new Promise((resolve, reject) => {
      const operation: Operation = {
        sql: 'the promotion', succeed: resolve, fail: (error) => { reject(this.lost ?? error as Error); },
        start: (done) => { void work().then(resolve, reject).then(() => { done(); }); },
      };
      // The statement that has begun the transaction is running, or has run.
      this.#queue.unshift({operation, borrower: this.main, kind: 'protocol'});
      this.#advance();
    });
  }

  /** Waits for a stream that the application has read or closed, and that the driver has yet to finish. */
  async drainStream(): Promise<void> {
    while (this.#running?.call.operation.streams) {
      if (!await finishesWithin(this.#running.finished, STREAM_DRAIN_MS)) return;
    }
  }

  /** Called before the commit: prevents it unless all work has succeeded. */
  checkComplete(): void {
    const unfinished = this.#running?.call ?? this.#queue[0];
    if (this.failure) {
      this.state.doom('BRANCH_VOTED_NO', this.failure);
    } else if (unfinished) {
      this.#abort(`${excerpt(unfinished.operation.sql)} was still running at commit: await every statement`);
    } else if (this.#locals.open) {
      this.#abort('a local transaction was still open at commit: await its COMMIT or ROLLBACK');
    }
  }

  /** Refuses all further work. False: a statement is still running, and the connection must be closed. */
  async stop(): Promise<boolean> {
    this.#stopped = true;
    this.#advance();
    if (!this.#running || await finishesWithin(this.#running.finished, STOP_WAIT_MS)) return true;
    this.#interrupt(this.refusal());
    return false;
  }

  connectionLost(error: unknown): void {
    this.lost ??= driverFailure('the transaction', error, this.#place);
    this.#interrupt(error);
  }

  get waitsForStream(): boolean { return this.streams && this.#queue.length > 0; }

  #advance(): void {
    clearTimeout(this.#timer);
    if (this.#queue.length === 0) return;
    if (!this.#active) {
      for (const call of this.#queue.splice(0)) this.#reject(call, this.refusal());
      return;
    }
    if (this.#running) return;
    const call = this.#takeNext();
    if (!call) {
      this.#waitForLocal();
      return;
    }
    const proceed = (): void => {
      this.#running = undefined;
      this.#advance();
    };
    const finished = this.#run(call).then(proceed, (error: unknown) => {
      this.#abort(error);
      this.#reject(call, this.state.doomed?.error ?? error);
      proceed();
    });
    this.#running = {call, finished};
  }

  /** The first call that may run. Each borrower's calls stay in order. */
  #takeNext(): Call | undefined {
    if (!this.#locals.open) return this.#queue.shift();
    const waiting = new Set<Borrower>();
    const index = this.#queue.findIndex(({borrower, kind, overdue}) => {
      const passes = kind === 'protocol' || (overdue === true && !this.failure) || this.#locals.admits(borrower);
      if (!passes) waiting.add(borrower);
      return !waiting.has(borrower);
    });
    return index < 0 ? undefined : this.#queue.splice(index, 1)[0];
  }

  #waitForLocal(): void {
    const reads = this.#queue.filter(({kind, overdue}) => kind === 'read' && !overdue);
    this.#timer = setTimeout(() => {
      for (const read of reads) read.overdue = true;
      if (reads.length === 0) {
        this.#abort(`${excerpt(this.#queue[0]?.operation.sql ?? '')} timed out waiting for an idle local ` +
          "transaction on the same connection: run it through that transaction's object, or after it. If it " +
          'must commit independently, wrap it in outside()');
      }
      this.#advance();
    }, reads.length > 0 ? READ_WAIT_MS : Math.min(WRITE_WAIT_MS, this.state.deadline.left));
  }

  async #run(call: Call): Promise<void> {
    const {operation, borrower} = call;
    let {kind} = call;
    await Promise.resolve();  // #advance records the call as running first.
    // Only then is it known whether the transaction is serializable.
    if (this.session.native && !this.session.begun) await this.begin();
    if (call.refusal) throw this.#misuse(call.refusal);
    if (this.#doubt) await this.hasGivenUp();
    const screened = screen(operation.sql, kind, this.session);
    if (typeof screened === 'string') throw this.#misuse(screened);
    if (!this.session.begun || this.#beginning) await this.begin();
    const refused = (screened && await screened()) ??
      this.#rules?.admit(borrower, operation, kind, this.#locals.has(borrower));
    if (refused) throw this.#misuse(refused);
    if (screened && kind === 'forbidden') kind = 'write';
    if (kind === 'write' || kind === 'select' || kind === 'savepoint') this.#locals.noteWork(borrower);
    const databaseRefuses = this.session.native && this.session.postgres && codeOf(this.failure?.cause) !== '';
    if (this.failure && !databaseRefuses && kind !== 'rollback' && kind !== 'rollback-to' && kind !== 'protocol') {
      this.#locals.noteWork(borrower);
      this.#reject(call, new AssentError('NOT_ACTIVE', 'only a rollback to a savepoint can follow a failed ' +
        `statement: ${this.failure.message}`, {...this.#place, cause: this.failure}));
    } else if (CONTROL.has(kind) && await this.#emulate(call)) {
      nextTick(() => { operation.succeed(); });
    } else {
      if (kind === 'write' && borrower.readOnly) {
        throw this.#misuse(`${excerpt(operation.sql)} is refused in a read-only transaction`);
      }
      if (kind === 'savepoint' || kind === 'rollback-to') this.#locals.noteSavepoint(borrower, operation.sql);
      if (!this.failure) {
        const preparing = this.session.beforeStatement(operation, kind);
        if (preparing) await preparing;
        this.#locals.noteStatement(!this.session.postgres || !kind.startsWith('set'));
        if (this.#locals.open) await this.#locals.setSavepoints();
      }
      await (operation.keepOnError ? this.#sendUnderSavepoint(call) : this.#send(call));
    }
  }

  async #sendUnderSavepoint(call: Call): Promise<void> {
    await this.session.run('SAVEPOINT assent_statement');
    await this.#send(call);
    if (this.failure) await this.session.run('ROLLBACK TO SAVEPOINT assent_statement');
    await this.session.run('RELEASE SAVEPOINT assent_statement');
    this.failure = undefined;
  }

  /** Handles transaction control. False: the statement goes to the database. */
  async #emulate({operation: {sql}, borrower, kind}: Call): Promise<boolean> {
    const {postgres, serializable} = this.session;
    if (kind === 'commit' || kind === 'rollback') {
      if (await this.#locals.end(borrower, kind)) this.failure = undefined;
      return true;
    }
    const local = kind === 'begin' || (kind === 'set-transaction' && (!postgres || serializable || this.#locals.open));
    // A framework's connection set-up runs after the branch has begun, too late for a session default to apply.
    if (local || (kind === 'set-default' && borrower !== this.main)) {
      await this.#locals.require(borrower, modesIn(sql, postgres));
    }
    if (kind === 'begin') this.#locals.begin(borrower);
    this.hadManualTransaction ||= kind === 'begin' && borrower.localCalls[0]?.manual !== false;
    return local;
  }

  #send({operation, borrower, kind}: Call): Promise<void> {
    return new Promise((resolve) => {
      const done = (error?: unknown): void => {
        if (this.#interrupt !== interrupt) return;
        this.#interrupt = ignore;
        if (error) {
          const failure = this.failure ?? driverFailure('a statement', error, this.#place);
          if (!this.#survives(failure)) this.failure = failure;
          else if (this.session.plain && mayEndTransaction(error)) this.#doubt = failure;
          if (isSessionBusy(error)) this.#dirty = true;
          this.lastFailure = failure;
          if (failure.retryable) this.transient ??= failure;
          this.#locals.noteWork(borrower);
        } else if (kind === 'rollback-to') {
          this.failure = undefined;
        }
        resolve();
      };
      const interrupt = (error: unknown): void => {
        done(error);
        nextTick(() => { operation.fail(error); });
      };
      this.#interrupt = interrupt;
      try {
        operation.start(done);
      } catch (error) {
        interrupt(error);
      }
    });
  }

  /** Whether an error that the application has caught has ended the transaction. If so, it is recorded as the
   * failure. */
  async hasGivenUp(): Promise<boolean> {
    const doubt = this.#doubt;
    this.#doubt = undefined;
    // Only a transaction refuses this statement.
    if (!doubt || await this.session.run('SET TRANSACTION READ WRITE').then(() => false, isSessionBusy)) return false;
    this.failure ??= doubt;
    return true;
  }

  /** MariaDB and MySQL undo only the statement, unless the error has ended the transaction or the session. */
  #survives({cause, retryable, branchCause}: AssentError): boolean {
    const {native, postgres} = this.session;
    return native && !postgres && codeOf(cause) !== '' && (!retryable || branchCause === 'LOCK_TIMEOUT');
  }

  /** A framework's ROLLBACK succeeds, since everything is rolled back; an error would hide the one that caused it. */
  #reject({operation, borrower, kind}: Call, error: unknown): void {
    const cleanup = kind.startsWith('rollback') && (this.session.native || this.#locals.has(borrower));
    if (!cleanup) this.#dirty = true;
    nextTick(() => { if (cleanup) operation.succeed(); else operation.fail(error); });
  }

  get #active(): boolean { return !this.#stopped && !this.state.ended && !this.state.doomed; }

  /** The error for a statement that comes too late. */
  refusal(): unknown {
    const {doomed, ended, gtrid, signal} = this.state;
    if (signal.aborted && !ended) return signal.reason;
    return new AssentError('NOT_ACTIVE', doomed ?
      `transaction ${gtrid} accepts no more statements: ${messageOf(doomed.error)}` :
      `transaction ${gtrid} has ended, and this statement was not run: await it in the transaction's function, ` +
        'or use tx.afterCommit() or outside()', {...this.#place, cause: doomed?.error});
  }

  /** Prevents the commit. A string describes a mistake of the application. */
  #abort(why: unknown): void {
    if (!this.#active) return;
    const misuse = typeof why === 'string' || why instanceof AssentError;
    this.state.doom('BRANCH_VOTED_NO', this.failure ?? this.lost ??
      (misuse ? this.#misuse(`${this.resource}: ${messageOf(why)}`) : driverFailure('a savepoint', why, this.#place)));
    this.#advance();
  }

  #misuse(message: string): AssentError {
    return new AssentError('INVALID_ARGUMENT', message, {...this.#place, branchCause: 'MISUSE'});
  }

  get #place(): {gtrid: string; resource: string} { return {gtrid: this.state.gtrid, resource: this.resource}; }
}
