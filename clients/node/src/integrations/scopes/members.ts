// The frameworks' transactions in one attempt of `client.scope`. They are nested, so that each framework's own context
// applies to the body. All of them flush and reach COMMIT before the scope ends, and return from it afterwards.
import {isInterruption} from '../../branch/local-sql.js';
import {Member} from '../../transaction/member.js';
import type {Transaction} from '../../transaction/transaction.js';
import {AbortedError, AssentError, invalid, messageOf, UnknownOutcomeError} from '../../values/errors.js';
import {ignore} from '../../values/patch.js';
import {opening} from '../../values/scope.js';
import {warn} from '../../values/warnings.js';
import type {Framework} from './frameworks.js';

export interface Participant {
  readonly resource: string;
  readonly framework: Framework;
  readonly options: object | undefined;
}

interface Opened {
  readonly member: Member;
  readonly framework: Framework;
  /** The framework's call, including its hooks. It resolves with the error, if there is one. */
  readonly finished: Promise<{error: unknown} | undefined>;
}

type Body<T> = (transactions: Record<string, object>, tx: Transaction) => T | PromiseLike<T>;

const notManaged = (resource: string): Error => invalid(`scope: the source for ${resource} did not begin a ` +
  'transaction on a pool that Assent knows. For Prisma, Kysely and MikroORM, create the pool yourself and pass it to ' +
  'client.manage(pool). An object that is already in a transaction works only in the test mode. Each instance of ' +
  'MikroORM needs its own contextName');

export class Members<T> {
  readonly #opened: Opened[] = [];
  readonly #transactions: Record<string, object> = {};
  /** The members whose COMMIT waits for an outcome that another process decides. */
  #waiting: Opened[] = [];
  #committed = false;
  #result: T | undefined;
  #tx: Transaction | undefined;

  constructor(readonly participants: readonly Participant[], readonly body: Body<T>) {}

  /** Returns when every framework is waiting in COMMIT. In the test mode they have committed. */
  async work(tx: Transaction): Promise<T> {
    this.#tx = tx;
    tx.enlistments.hasMembers = true;
    if (tx.enlistments.links.testMode) {
      await this.#nestPlainly(tx, 0);
      return this.#result as T;
    }
    await this.#nest(tx, 0);
    this.#waiting = this.#opened.filter(({framework}) => framework.hasHooks?.());
    if (this.#waiting.length > 0) tx.hooks.addFirst(() => this.#commit(), () => { this.#abortWaiting(); });
    return this.#result as T;
  }

  /** The scope, or the join, has succeeded. Rejects with the error of a framework's hook. */
  async succeed(): Promise<void> {
    const joined = this.#tx?.enlistments.state.origin === 'joined';
    if (joined) for (const one of this.#waiting) void one.finished.then(this.#warnOfHook);
    this.#committed ||= !joined;
    const [failed] = (await this.#settle(this.#except(joined ? this.#waiting : []), ignore)).filter(Boolean);
    if (failed) throw failed.error;
  }

  /** Returns what the scope throws: the framework's own error if its database has refused to commit. */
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
      this.#result = await this.body(this.#transactions, tx);
      // A framework that has begun to commit hides an unfinished task: it waits for one statement and refuses the next.
      await tx.checkWork();
      tx.workChecked = !this.participants.some(({framework}) => framework.flushes);
      return;
    }
    const {resource, framework, options} = participant;
    const {enlistments} = tx;
    const member = new Member(resource, enlistments,
      framework.hooksUseConnection === true && enlistments.state.origin !== 'joined');
    let inner: Promise<void> | undefined;
    const callback = async (transaction: object): Promise<void> => {
      member.stage = 'running';
      this.#transactions[resource] = transaction;
      try {
        if (!member.branch) throw notManaged(resource);
        await this.#nest(tx, index + 1);
        member.stage = 'returned';
      } catch (error) {
        member.stage = 'threw';
        throw error;
      }
    };
    const finished = opening(member, async () =>
      await framework.run((transaction) => inner = callback(transaction), options, () => this.#committed))
      .then(() => undefined, (error: unknown) => ({error}));
    this.#opened.push({member, framework, finished});
    if (await Promise.race([member.committing.then(() => true), finished.then(() => false)])) return;
    // Knex returns from a manual rollback while its callback is still running.
    const failed = await finished;
    await (failed ? inner?.catch(ignore) : inner);
    if (failed) throw failed.error;
    enlistments.state.checkTakesWork();
    throw invalid(`scope: the framework of ${resource} has ended its transaction without COMMIT`);
  }

  async #nestPlainly(tx: Transaction, index: number): Promise<void> {
    const participant = this.participants[index];
    if (!participant) {
      this.#result = await this.body(this.#transactions, tx);
      tx.checkMayCommit();
      this.#committed = true;
      return;
    }
    const callback = {returned: false};
    await participant.framework.run(async (transaction) => {
      this.#transactions[participant.resource] = transaction;
      await this.#nestPlainly(tx, index + 1);
      callback.returned = true;
    }, participant.options, () => this.#committed);
    if (!callback.returned) throw invalid(`scope: the transaction on ${participant.resource} has ended early`);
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

  /** After a join, nobody waits for the hooks. */
  readonly #warnOfHook = (failed: {error: unknown} | undefined): void => {
    if (failed && this.#committed) warn('a joined transaction was committed, but a hook failed', failed.error);
  };
}
