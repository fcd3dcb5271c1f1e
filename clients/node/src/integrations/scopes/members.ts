// The frameworks' transactions in one attempt of `client.scope`. They are nested, so that each framework's own context
// applies to the body. All of them flush and reach COMMIT before the scope ends, and return from it afterwards.
import type {Level} from '../../branch/level.js';
import {isInterruption} from '../../branch/local-sql.js';
import type {Pool} from '../../branch/pool.js';
import {driverFailure} from '../../drivers/driver-errors.js';
import {Member} from '../../transaction/member.js';
import {NestedMember} from '../../transaction/nested-member.js';
import type {Transaction} from '../../transaction/transaction.js';
import {AbortedError, AssentError, invalid, messageOf, UnknownOutcomeError} from '../../values/errors.js';
import {ignore} from '../../values/patch.js';
import {currentScope, within} from '../../values/scope.js';
import {warn} from '../../values/warnings.js';
import type {Body, Framework, Participant} from './frameworks.js';
import {runPlainly} from './test-mode.js';

interface Opened {
  readonly member: Member;
  readonly framework: Framework;
  /** The framework's call, including its hooks. It resolves with the error, if there is one. */
  readonly finished: Promise<{error: unknown} | undefined>;
}

const notManaged = (resource: string): Error => invalid(`scope: the source for ${resource} did not begin a ` +
  'transaction on a pool that Assent knows. For Prisma, Kysely and MikroORM, create the pool yourself and pass it to ' +
  'client.manage(pool). An object that is already in a transaction works only in the test mode. Each instance of ' +
  'MikroORM needs its own contextName');

/** Takes the place of a transaction object, and throws the result of `use` when it is used. */
function unusable(use: () => unknown): object {
  const refuse = (): never => { throw use(); };
  return new Proxy(refuse, {get: (_, name) => typeof name === 'symbol' || name === 'then' ? undefined : refuse()});
}

export class Members<T> {
  readonly #opened: Opened[] = [];
  readonly #transactions: Record<string, object> = {};
  /** The members whose COMMIT waits for an outcome that another process decides. */
  #waiting: Opened[] = [];
  #committed = false;
  #result: T | undefined;
  #tx: Transaction | undefined;

  /** `level` is set for a nested scope. */
  constructor(readonly participants: readonly Participant[], readonly body: Body<T>, readonly level?: Level) {}

  /** Returns when every framework is waiting in COMMIT. In the test mode they have committed. */
  async work(tx: Transaction): Promise<T> {
    this.#tx = tx;
    tx.enlistments.hasMembers = true;
    await this.#run(tx, () => {
      tx.enlistments.state.checkAccount();
      tx.checkMayCommit();
    });
    if (this.#waiting.length > 0) {
      tx.hooks.addFirst(() => this.#commit(), () => { this.#abortWaiting(); }, this.#hooksMatter);
    }
    return this.#result as T;
  }

  /** Runs a nested scope to its end. Frameworks with hooks keep waiting in COMMIT for the outcome of `tx`. */
  async workNested(tx: Transaction, level: Level, checkLimits: () => void): Promise<T> {
    const check = (): void => {
      if (level.failure) throw level.failure.error;
      tx.checkMayCommit();
      checkLimits();
    };
    try {
      check();
      await this.#run(tx, check);
      for (const member of tx.enlistments.members.values()) {
        const failure = member instanceof Promise ? undefined : member.failureIn(level);
        if (failure) throw failure;
      }
      if (!tx.enlistments.links.testMode) check();
      await level.end();
      tx.enlistments.state.checkTakesWork();
    } catch (error) {
      level.fail(error);
      await Promise.all([level.end(), this.#settle(this.#opened, () => new AssentError('ABORTED', messageOf(error)))]);
      throw error;
    }
    if (this.#waiting.length > 0) {
      for (const one of this.#waiting) void one.finished.then(this.#warnOfHook);
      void tx.hooks.committed(this.#hooksMatter)
        .then((committed) => { if (!committed || level.failure) this.#abortWaiting(); });
      tx.hooks.add(() => level.failure ?? this.#commit(), this.#hooksMatter);
    }
    await this.#settle(this.#except(this.#waiting), ignore);
    return this.#result as T;
  }

  async #run(tx: Transaction, check: () => void): Promise<void> {
    if (tx.enlistments.links.testMode) {
      this.#result = await runPlainly(tx, this.level, this.participants, this.#callBody, check);
    } else {
      await this.#nest(tx, 0);
      this.#waiting = this.#opened.filter(({framework}) => framework.hasHooks?.());
    }
  }

  readonly #hooksMatter = (): boolean =>
    !this.level?.failure && this.#waiting.some(({framework}) => framework.hasListeners?.() ?? true);

  readonly #callBody: Body<T> = (transactions, tx) => {
    const scope = currentScope();
    const named = this.participants.map(({resource}) => resource);
    const resources = named.length > 0 ? named : scope?.resources ?? [];
    const objects = new Map(scope?.objects);
    for (const {resource, source} of this.participants) {
      objects.set(source, {resource, transaction: transactions[resource] as object});
    }
    // A query builder runs when it is awaited, which must happen in this context.
    return within({objects, resources, entered: scope?.opening}, async () => await this.body(transactions, tx));
  };

  /** The scope, or the join, has succeeded. Rejects with the error of a framework's hook. */
  async succeed(): Promise<void> {
    const joined = this.#tx?.enlistments.state.origin === 'joined';
    if (joined) for (const one of this.#waiting) void one.finished.then(this.#warnOfHook);
    this.#committed ||= !joined;
    const [failed] = (await this.#settle(this.#except(joined ? this.#waiting : []), ignore)).filter(Boolean);
    if (failed) throw failed.error;
  }

  /** Returns the error that the scope throws: the framework's own error if its database has refused to commit. */
  async fail(error: unknown): Promise<unknown> {
    const state = this.#tx?.enlistments.state;
    const undecided = error instanceof UnknownOutcomeError && !state?.local;
    const fromDatabase = error instanceof AbortedError || (error instanceof UnknownOutcomeError && !undecided);
    const culprit = this.#opened.find(({member: {branch}}) =>
      fromDatabase && branch?.commitError !== undefined && branch.failure?.error === state?.doomed?.error);
    // Frameworks change the errors that they receive, so each gets its own.
    await this.#settle(this.#except(undecided ? this.#waiting : []), (one) => one === culprit ?
      one.member.branch?.commitError : new AssentError(undecided ? 'UNKNOWN_OUTCOME' : 'ABORTED', messageOf(error)));
    if (error instanceof UnknownOutcomeError && isInterruption(culprit?.member.branch?.commitError)) return error;
    return (await culprit?.finished)?.error ?? error;
  }

  async #nest(tx: Transaction, index: number): Promise<void> {
    const participant = this.participants[index];
    if (!participant) {
      this.#result = await this.#callBody(this.#transactions, tx);
      if (this.level) return;
      // A framework that has begun to commit hides an unfinished task: it waits for one statement and refuses the next.
      await tx.checkWork();
      tx.workChecked = !this.participants.some(({framework}) => framework.flushes);
      return;
    }
    const {resource, framework, options} = participant;
    const {enlistments} = tx;
    const member = this.level ? new NestedMember(resource, enlistments, this.level, options !== undefined) :
      new Member(resource, enlistments, framework.hooksUseConnection === true && enlistments.state.origin !== 'joined');
    let inner: Promise<void> | undefined;
    const callback = async (transaction: object): Promise<void> => {
      this.#transactions[resource] = transaction;
      try {
        member.start();
        if (!member.branch) throw notManaged(resource);
        participant.onOpen?.(transaction);
        await this.#nest(tx, index + 1);
        member.stage = 'returned';
      } catch (error) {
        member.stage = 'threw';
        throw error;
      }
    };
    const finished = within({opening: member}, async () => {
      try {
        await framework.run((transaction) => inner = callback(transaction), options, () => this.#committed);
        return undefined;
      } catch (error) {
        return {error};
      } finally {
        member.finish();
      }
    });
    this.#opened.push({member, framework, finished});
    if (await member.committing) return;
    // Knex returns from a manual rollback while its callback is still running.
    const failed = await finished;
    await (failed ? inner?.catch(ignore) : inner);
    if (failed && member.waitsFor && !enlistments.state.signal.aborted) {
      member.stage = 'dropped';
      this.#opened.pop();
      return this.#nestWithout(tx, index, member.waitsFor, failed.error);
    }
    if (failed) throw failed.error;
    enlistments.state.checkTakesWork();
    throw invalid(`scope: the framework of ${resource} has ended its transaction without COMMIT`);
  }

  /** Continues without a source that has no connection. Its `error` counts only if the source is used. */
  async #nestWithout(tx: Transaction, index: number, pool: Pool, error: unknown): Promise<void> {
    const {resource, framework} = this.participants[index] as Participant;
    const {state} = tx.enlistments;
    const use = (): unknown => {
      if (this.level && !this.level.ended) {
        this.level.fail(error);
      } else if (!state.ended) {
        state.doom('BRANCH_VOTED_NO', driverFailure('connecting', error, {gtrid: state.gtrid, resource}, 'CONNECT'));
      }
      return error;
    };
    const work = (transaction: object): Promise<void> => {
      this.#transactions[resource] = transaction;
      return this.#nest(tx, index + 1);
    };
    const unavailable = new Map(currentScope()?.unavailable).set(pool, use).set(resource, use);
    await within({unavailable}, () => framework.runUnconnected?.(work) ?? work(unusable(use)));
  }

  async #commit(): Promise<void> {
    this.#committed = true;
    await this.#settle(this.#waiting, ignore);
  }

  #abortWaiting(): void {
    for (const {member} of this.#waiting) {
      member.settle(new AssentError('NOT_ACTIVE', 'the transaction has aborted, or is not known to have committed'));
    }
  }

  #except(others: readonly Opened[]): Opened[] { return this.#opened.filter((one) => !others.includes(one)); }

  #settle(opened: readonly Opened[], errorOf: (one: Opened) => unknown): Promise<Awaited<Opened['finished']>[]> {
    for (const one of opened) one.member.settle(errorOf(one));
    return Promise.all(opened.map(({finished}) => finished));
  }

  /** After a join or a nested scope, no caller waits for the hooks. */
  readonly #warnOfHook = (failed: {error: unknown} | undefined): void => {
    if (!failed || !this.#committed) return;
    warn(`a ${this.level ? 'nested scope' : 'joined transaction'} was committed, but a hook failed`, failed.error);
  };
}
