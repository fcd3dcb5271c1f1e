// Makes a local transaction global, when it needs a second database or its gtrid (docs/internals/promotion.md).
import type {Registered} from '../branch/branch-sql.js';
import type {Links} from '../branch/links.js';
import type {OwnBranch} from '../branch/own-branch.js';
import type {Driver} from '../drivers/driver.js';
import {Rollback, type BeginRequest} from '../generated/messages.js';
import {REPORT_FOR_MS} from '../transport/reports.js';
import {AssentError, invalid} from '../values/errors.js';
import {ignore} from '../values/patch.js';
import {Deadline, Interrupted} from '../values/time.js';
import type {Draft} from '../wire/codec.js';
import {obtain, type Obtained} from './begin-calls.js';
import type {BeginOptions} from './begin-options.js';
import {BeginPlan} from './begin-plan.js';
import type {State} from './state.js';

/** The clients in which a promotion is waiting for a leader that an earlier one did not find. */
const probing = new WeakSet<Links>();

const undeclared = (): AssentError => invalid('this transaction has begun on MariaDB or MySQL as an ordinary one, ' +
  'so it cannot use a second database, call a service or take a named lock: declare the outermost one as ' +
  'distributed, with @Transactional({distributed: true})');

class PromotionPlan extends BeginPlan {
  constructor(links: Links, options: BeginOptions, readonly first: OwnBranch | undefined) {
    super(links, options, new Map());
  }

  override get kind(): undefined { return undefined; }

  override request(): Draft<BeginRequest> {
    const {first} = this;
    const branches = first && [{resource: first.resource,
      appHeld: {...this.describe(first.resource, first.held), promoted: true, localName: first.branch.localName}}];
    return {...super.request(), branches};
  }
}

export class Promotion {
  /** The gtrid may be revealed. */
  done = false;
  #ordinary = false;
  #first: OwnBranch | undefined;
  #firstInTest: {readonly driver: Driver; readonly plain: boolean} | undefined;
  #running: Promise<void> | undefined;

  constructor(readonly state: State, readonly links: Links, readonly options: BeginOptions) {}

  /** It is a framework's ordinary transaction, which does not use XA while it is local. */
  get ordinary(): boolean { return this.#ordinary; }
  markOrdinary(): void { this.#ordinary = true; }

  /** For the test mode: returns the error that this statement of a scope would get in production. */
  noteTestStatement(driver: Driver, ofOutermostScope: boolean): Error | undefined {
    const first = this.#firstInTest ??=
      {driver, plain: this.#ordinary && !this.done && ofOutermostScope && driver.family === 'mysql'};
    return first.plain && first.driver !== driver ? undeclared() : undefined;
  }

  /** The test mode has no global transactions. */
  pretend(): void {
    if (this.#firstInTest?.plain) throw undeclared();
    this.done = true;
  }

  /** Called before the first statement on a connection. False: that statement needs the promotion. */
  keepsLocal(branch: OwnBranch): boolean {
    // The SQL dialect of an OwnConnection is known only to the servers.
    if (branch.held.driver.family === 'custom') return false;
    return this.links.testMode || (!this.#running && (this.#first ??= branch) === branch);
  }

  /** Promotes the transaction once. A failure prevents the commit. */
  run(): Promise<void> {
    return this.#running ??= this.#promote().catch((thrown: unknown) => {
      const error = thrown instanceof Interrupted ? thrown.reason : thrown;
      this.state.doom('CLIENT_ROLLBACK', error);
      throw error;
    });
  }

  async #promote(): Promise<void> {
    const {state} = this;
    const first = this.#first;
    this.links.needsCluster('a global transaction');
    state.checkTakesWork();
    if (first?.branch.plain && !first.modes.readOnly) throw undeclared();
    if (first && !first.modes.readOnly) await first.promote(() => this.#begin(first));
    else await this.#begin(undefined);
    first?.watchDeadline();
    this.done = true;
  }

  async #begin(first: OwnBranch | undefined): Promise<Registered | undefined> {
    const {state, links, options} = this;
    const {left} = state.deadline;
    if (left === 0) state.expire();
    state.checkTakesWork();
    const timeoutMs = left === Infinity ? undefined : left;
    const obtained = await this.#obtain(new PromotionPlan(links, {...options, timeoutMs}, first));
    const {gtrid, token, branches} = obtained.begun.reply;
    if (state.ended) {  // It was rolled back meanwhile, as a local transaction.
      links.coordinators.call(Rollback, {gtrid, token}, {giveUp: new Deadline(REPORT_FOR_MS)}).catch(ignore);
    } else {
      state.adopt(obtained);
      state.pinned = state.enforcesDeadline = true;
      state.deadline = new Deadline(Math.min(state.deadline.left, obtained.remainingMs));
    }
    state.checkTakesWork();
    return branches[0];
  }

  /** A waiting promotion holds a connection and locks, so only one waits during an outage. */
  async #obtain(plan: BeginPlan): Promise<Obtained> {
    const {state: {gtrid, signal}, links} = this;
    const probes = links.coordinators.leaderless;
    const unavailable = (why: string): AssentError => new AssentError('UNAVAILABLE',
      `the transaction could not become global: ${why}`, {gtrid, retryable: true});
    if (probes && probing.has(links)) throw unavailable('no coordinator has responded since the last attempt');
    if (probes) probing.add(links);
    try {
      return await obtain(plan, links.promoteForMs, signal);
    } catch (error) {
      if (!(error instanceof AssentError && error.code === 'UNAVAILABLE')) throw error;
      links.coordinators.leaderless = true;
      throw unavailable(error.message);
    } finally {
      if (probes) probing.delete(links);
    }
  }
}
