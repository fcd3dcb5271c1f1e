// One database transaction of a scope. A framework runs it as usual, on a handle that is bound to one connection. Its
// BEGIN takes effect with the first statement, and its COMMIT returns when the outcome of the scope is known.
import type {Branch} from '../branch/branch.js';
import {Held} from '../branch/connections.js';
import {classifyUnshared, modesIn, type Modes} from '../branch/guards/sql.js';
import {FrameworkStatements} from '../branch/local-sql.js';
import {OwnBranch} from '../branch/own-branch.js';
import type {Lease, Pool} from '../branch/pool.js';
import type {Savepoints} from '../branch/savepoints.js';
import type {Borrower, Operation} from '../drivers/borrower.js';
import {makeHandle} from '../drivers/handle.js';
import {AssentError} from '../values/errors.js';
import {ignore} from '../values/patch.js';
import {nextTick} from '../values/timers.js';
import type {Enlistments} from './enlistments.js';

/** The stage of the callback that the framework calls inside its transaction. `dropped`: the framework got no
 * connection, and the scope runs without it. */
export type Stage = 'opening' | 'running' | 'returned' | 'threw' | 'dropped';

/** A member's state in the asynchronous context. In the test mode, the pool lends as usual. */
export interface Opening {
  readonly resource: string;
  readonly stage: Stage;
  lend?(pool: Pool): Promise<object> | undefined;
}

export class Member implements Opening {
  stage: Stage = 'opening';
  /** Set by the framework's BEGIN. */
  branch: Branch | undefined;
  /** The pool from which it has asked for a connection, as long as it has not received one. */
  waitsFor: Pool | undefined;
  protected modes: Modes = {};
  /** The framework's COMMIT or ROLLBACK has returned. */
  protected over = false;
  readonly #statements = new FrameworkStatements();
  #lending = false;
  #savepoints: Savepoints | undefined;
  /** In a call to a parking, which owns the connection. */
  #resumed: Branch | undefined;
  readonly #committing = Promise.withResolvers<boolean>();
  readonly #verdict = Promise.withResolvers<unknown>();

  /** `keepsConnection`: the framework's hooks may use the connection after the transaction, until they release it. */
  constructor(readonly resource: string, readonly enlistments: Enlistments, readonly keepsConnection: boolean) {}

  /** True when the framework has flushed its changes and has sent COMMIT. False if its call has ended before. */
  get committing(): Promise<boolean> { return this.#committing.promise; }

  /** The framework's call has ended. */
  finish(): void { this.#committing.resolve(false); }

  /** The framework has called its callback. */
  start(): void { this.stage = 'running'; }

  /** Lets that COMMIT succeed, or fail with `error`. Only the first call counts. */
  settle(error?: unknown): void { this.#verdict.resolve(error); }

  /** Serves the framework's checkout. Undefined: it is another checkout, such as one of a hook. */
  lend(pool: Pool): Promise<object> | undefined {
    if (this.#lending || this.stage !== 'opening') return undefined;
    this.#lending = true;
    return this.checkOut(pool).catch((error: unknown) => {
      this.#lending = false;
      throw error;
    });
  }

  protected async waitFor<T>(pool: Pool, connection: Promise<T>): Promise<T> {
    this.waitsFor = pool;
    const received = await connection;
    this.waitsFor = undefined;
    return received;
  }

  protected async checkOut(pool: Pool): Promise<object> {
    const released = this.keepsConnection ? Promise.withResolvers<undefined>() : undefined;
    let lent = true;
    const lease = async (): Promise<Lease> => {
      const real = await pool.lease();
      return {connection: real.connection, release: (closed) => closed || !this.branch ?
        real.release(closed) : released?.promise.then(() => real.release(false))};
    };
    const {signal} = this.enlistments.state;
    const lender = released ? {...pool, lease} : pool;
    const {call} = this.enlistments;
    const resumed = this.#resumed = call && await this.waitFor(pool, call.session(this.resource, pool));
    const held = resumed?.held ??
      await this.waitFor(pool, Held.take(this.resource, pool, lender, Infinity, signal, 'later'));
    const release = (discard?: boolean): void => {
      if (!lent) return;
      lent = false;
      released?.resolve(undefined);
      if (this.branch?.held === held) {
        this.branch.guard.main.release(discard);
        return;
      }
      this.#lending = false;
      if (resumed) {
        resumed.guard.main.release(discard);
        return;
      }
      if (discard) held.close();
      held.release();
    };
    const borrower: Borrower = {
      localCalls: [], readOnly: false, release,
      submit: (operation) => {
        if (this.#savepoints?.branch.held !== held) this.#beforeBegin(operation, held, lent ? release : undefined);
        else this.#inside(operation, this.#savepoints, lent && this.keepsConnection);
      },
      abort: (why) => {
        if (this.branch?.held === held) this.branch.guard.main.abort(why);
        release(true);
      },
    };
    return makeHandle(held.driver.connection, borrower);
  }

  /** `release` is unset once the connection is back in its pool. */
  #beforeBegin(operation: Operation, held: Held, release: (() => void) | undefined): void {
    const postgres = held.driver.family === 'pg';
    const kind = operation.kind ?? classifyUnshared(operation.sql, postgres);
    if (!release || this.enlistments.state.ended || this.stage === 'dropped') {
      release?.();  // Not every framework does so after a failed BEGIN.
      fail(operation, new AssentError('NOT_ACTIVE', `${this.resource}: the connection is no longer checked out`));
    } else if (kind === 'begin' || kind === 'set-transaction') {
      this.noteModes(operation.sql, postgres);
      this.#statements.note(kind, operation.sql);
      if (kind === 'begin') {
        const {enlistments} = this;
        const branch = this.branch = this.#resumed ?? enlistments.newMember(this.resource, held);
        this.#savepoints = enlistments.addMember(branch, this.modes);
        const ordinary = !postgres && enlistments.promotion?.ordinary;
        if (ordinary && branch instanceof OwnBranch) branch.useInsteadOfXa(this.#statements);
      }
      succeed(operation);
    } else if (this.#resumed) {
      const {guard} = this.#resumed;
      this.setUp(operation, this.#resumed, () => { guard.main.submit(operation); });
    } else {
      send(operation);
    }
  }

  /** Runs a statement with which the framework sets up its connection, or calls `inside` if that is in a transaction.
   * It may select a tenant, so a call to a parking first takes its turn. */
  protected setUp(operation: Operation, branch: Branch, inside: () => void): void {
    const {call} = this.enlistments;
    const run = (): void => {
      if (branch.parked) inside();
      else send(operation);
    };
    if (!call || branch.parked) {
      run();
      return;
    }
    call.takeTurn().then(run, (error: unknown) => {
      if (!call.state.ended) call.state.doom('BRANCH_VOTED_NO', error);
      fail(operation, error);
    });
  }

  #inside(operation: Operation, savepoints: Savepoints, keptForHooks: boolean): void {
    const {branch} = savepoints;
    const {guard, postgres} = branch;
    const kind = operation.kind ?? classifyUnshared(operation.sql, postgres);
    if (kind === 'commit' && this.stage === 'returned') {
      this.#statements.note(kind, operation.sql);
      this.commit(operation);
    } else if (kind === 'rollback' && !(this.stage === 'running' && guard.inLocalTransaction)) {
      this.#statements.note(kind, operation.sql);
      this.#rollBack(operation, branch);
    } else if (this.over && keptForHooks && !branch.held.closed) {
      send(operation);
    } else if (kind === 'set-transaction' && (!guard.used || (branch.parked && this.stage === 'opening'))) {
      this.#statements.note(kind, operation.sql);
      branch.setModes(this.noteModes(operation.sql, postgres));
      succeed(operation);
    } else {
      savepoints.submit({...operation, kind});
    }
  }

  protected noteModes(sql: string, postgres: boolean): Modes {
    return this.modes = {...this.modes, ...modesIn(sql, postgres)};
  }

  protected commit(operation: Operation): void {
    this.#committing.resolve(true);
    void this.#verdict.promise.then((error) => {
      this.over = true;
      if (error === undefined) succeed(operation);
      else fail(operation, error);
    });
  }

  /** Unless the commit has started, it succeeds, because an error would hide the one that has caused it. */
  #rollBack(operation: Operation, branch: Branch): void {
    const {state} = this.enlistments;
    if (state.ended && state.mayCommit() && !this.over) {
      fail(operation, branch.guard.refusal());
      return;
    }
    // An error of the callback will be the cause. Otherwise a flush has failed, or the framework has aborted. A call to
    // a parking fails with the error of its flush, so that it can be undone alone.
    if (this.stage !== 'threw' && !state.ended && !(this.#resumed && this.stage === 'returned')) {
      const {failure, lastFailure} = branch.guard;
      const cause = failure ?? (this.stage === 'returned' && lastFailure?.retryable ? lastFailure : undefined);
      state.doom(cause ? 'BRANCH_VOTED_NO' : 'CLIENT_ROLLBACK', cause ??
        new AssentError('NOT_ACTIVE', `the transaction on ${this.resource} was rolled back`, {gtrid: state.gtrid}));
    }
    void (state.ended ? Promise.resolve() : branch.abandon()).then(() => {
      this.over = true;
      succeed(operation);
    });
  }
}

// The driver's callbacks run outside promise chains, so that their exceptions are uncaught, as with the driver.
export const succeed = (operation: Operation): void => { nextTick(() => { operation.succeed(); }); };
export const fail = (operation: Operation, error: unknown): void => { nextTick(() => { operation.fail(error); }); };

export function send(operation: Operation): void {
  try {
    operation.start(ignore);
  } catch (error) {
    fail(operation, error);
  }
}
