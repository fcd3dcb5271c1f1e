// Maps the local transactions of frameworks (BEGIN ... COMMIT) to savepoints in the branch.
import {inspect} from 'node:util';
import {invalid} from '../errors.js';
import type {Borrower} from './borrower.js';
import {ISOLATION_LEVELS, isolationIn, type Modes} from './sql.js';

export interface BranchSession {
  readonly postgres: boolean;
  /** The isolation level that this client has set, if any. */
  readonly isolation: string | undefined;
  run(sql: string): Promise<unknown>;
  /** Only before the first statement. */
  setIsolation(level: string): Promise<void>;
}

interface Local {
  readonly borrower: Borrower;
  /** Set at the first statement, because PostgreSQL cannot change the isolation level after a savepoint. */
  savepoint?: string;
  /** Work that is not its own has run since it began, which a rollback would undo too. */
  interleaved: boolean;
}

export class LocalTransactions {
  readonly #stack: Local[] = [];
  #savepoints = 0;
  #used = false;

  constructor(readonly session: BranchSession) {}

  get open(): boolean { return this.#stack.length > 0; }
  has(borrower: Borrower): boolean { return this.#stack.some((local) => local.borrower === borrower); }

  /** Row locks do not separate local transactions on one connection, so they run one at a time. Code that a local
   * transaction itself calls cannot wait for its end. */
  admits(borrower: Borrower): boolean {
    const holder = this.#stack.at(-1)?.borrower;
    return !holder || holder === borrower || borrower.localCalls.some(({owner}) => owner === holder);
  }

  begin(borrower: Borrower): void {
    // After two BEGINs of one borrower, it is not known which of them a ROLLBACK belongs to.
    const interleaved = this.has(borrower);
    if (interleaved) for (const local of this.#stack) local.interleaved = true;
    this.#stack.push({borrower, interleaved});
  }

  noteWork(borrower: Borrower): void {
    for (const local of this.#stack) local.interleaved ||= local.borrower !== borrower;
  }

  /** `readsData`: the statement fixes the isolation level. */
  async beforeStatement(readsData: boolean): Promise<void> {
    this.#used ||= readsData || this.open;
    for (const local of this.#stack.filter(({savepoint}) => !savepoint)) {
      local.savepoint = `assent_${++this.#savepoints}`;
      await this.session.run(`SAVEPOINT ${local.savepoint}`);
      if (local.borrower.readOnly && this.session.postgres) await this.session.run('SET TRANSACTION READ ONLY');
    }
  }

  /** Returns whether it rolled back to a savepoint. */
  async end(borrower: Borrower, how: 'commit' | 'rollback'): Promise<boolean> {
    const local = this.#stack.at(-1);
    if (local?.borrower !== borrower) {
      throw invalid(`${how.toUpperCase()} without a matching BEGIN is refused on an enlisted connection: return ` +
        "from the transaction's function to commit, or throw to roll back");
    }
    if (how === 'rollback' && local.interleaved) {
      throw invalid('the ROLLBACK of a local transaction would also undo statements that ran outside it: ' +
        "run them through the local transaction's object, or after it");
    }
    if (local.savepoint) {
      if (how === 'rollback') await this.session.run(`ROLLBACK TO SAVEPOINT ${local.savepoint}`);
      await this.session.run(`RELEASE SAVEPOINT ${local.savepoint}`);
    }
    this.#stack.pop();
    borrower.readOnly = false;
    return how === 'rollback' && local.savepoint !== undefined;
  }

  /** Provides at least these modes, or throws. */
  async require(borrower: Borrower, {isolation, readOnly = false}: Modes): Promise<void> {
    borrower.readOnly ||= readOnly;
    if (!isolation) return;
    const current = await this.#isolation();
    if (ISOLATION_LEVELS.indexOf(current ?? '') >= ISOLATION_LEVELS.indexOf(isolation)) return;
    if (this.#used) {
      throw invalid(`a local transaction needs ${isolation}, but statements have already run at ` +
        `${current ?? 'an unknown level'}: pass {isolation: '${isolation.replace(' ', '_')}'} to client.attach or ` +
        'tx.enlist');
    }
    await this.session.setIsolation(isolation);
  }

  async #isolation(): Promise<string | undefined> {
    const {session} = this;
    if (!session.postgres && session.isolation) return session.isolation;
    return isolationIn(inspect(await session.run(session.postgres ? 'SHOW transaction_isolation' :
      "SHOW SESSION VARIABLES WHERE Variable_name IN ('tx_isolation', 'transaction_isolation')")));
  }
}
