// The connections and pools of one transaction. They are remembered after its end, so that late work is refused.
import type {Registered} from '../branch/branch-sql.js';
import type {Branch} from '../branch/branch.js';
import {Held, isFramework, needsScope, type Connectable} from '../branch/connections.js';
import {Guard, type MakeGuard} from '../branch/guards/guard.js';
import type {Modes} from '../branch/guards/sql.js';
import type {Links} from '../branch/links.js';
import {checkResourceName} from '../branch/local-sql.js';
import {OwnBranch, type Register} from '../branch/own-branch.js';
import type {OwnBranches} from '../branch/own-branches.js';
import {UNSCOPED} from '../branch/parked/call-session.js';
import type {EnlistOptions, Pool} from '../branch/pool.js';
import {Savepoints} from '../branch/savepoints.js';
import {refusing, type Recipient} from '../drivers/borrower.js';
import {causesOf, driverFailure, isTransientConnectError} from '../drivers/driver-errors.js';
import {driverOf} from '../drivers/drivers.js';
import {invalid} from '../values/errors.js';
import {checkIsolation, checkOptions, type OptionTypes} from '../values/options.js';
import {findScope, nestedTransaction} from '../values/scope.js';
import {Interrupted} from '../values/time.js';
import {warn} from '../values/warnings.js';
import {DEFAULT_TIMEOUT_MS} from './begin-options.js';
import type {Operations} from './operations.js';
import type {ParkedCall} from './parking/parked-call.js';
import type {Promotion} from './promotion.js';
import type {Registration} from './registration.js';
import type {State} from './state.js';

const OPTIONS: OptionTypes<EnlistOptions> = {role: 'string', isolation: 'string', readOnly: 'boolean'};

export function checkEnlistOptions(call: string, options: EnlistOptions): void {
  checkOptions(call, options, OPTIONS);
  checkIsolation(options.isolation);
}

const secondBranch = (resource: string): Error => invalid(`${resource} already has a branch: two branches in one ` +
  "database don't see each other's changes, and may wait for each other; use one pool, one connection or tx.execute " +
  'for all its statements');

const guardMember: MakeGuard = (resource, state, session) => new Guard(resource, state, session);

const warned = new WeakSet<Links>();

export class Enlistments {
  readonly guards: Guard[] = [];
  /** By connection: receives the calls that the transaction's function makes directly on it. */
  readonly recipients = new Map<object, Recipient>();
  readonly pools = new Map<Pool, Promise<Branch>>();
  /** By resource: the connections of scopes, including those that a nested scope is checking out. */
  readonly members = new Map<string, Savepoints | Promise<Savepoints>>();
  /** By resource: the other connections. */
  readonly branches = new Map<string, Branch>();
  /** The application has entered the transaction's scope, or has asked for its connections. */
  reached = false;
  /** The middleware has joined it, so the handler may not know that it runs in a transaction. */
  servesRequest = false;
  /** The transaction's function has called commit itself and is still running: its connections work as usual. */
  suspended = false;
  /** It is that of `client.scope`. */
  hasMembers = false;
  /** In the test mode: the resources that scopes and messages have named. */
  readonly named = new Set<string>();
  readonly #lent = new Map<string, object>();
  readonly #resources = new Set<string>();

  constructor(readonly state: State, readonly links: Links, readonly own: OwnBranches, readonly operations: Operations,
    readonly usesAgent: (resource: string) => boolean, readonly registration: Registration,
    readonly promotion?: Promotion, readonly call?: ParkedCall) {}

  has(resource: string): boolean { return this.#resources.has(resource); }

  /** The value of `tx.connections`. */
  get connections(): Record<string, object> {
    this.reached = true;
    const connections = Object.fromEntries(this.#lent);
    for (const [resource, lent] of this.#lent) {
      if (!isFramework(lent, this.links.poolOf(lent)) || findScope((one) => one === this)) continue;
      Object.defineProperty(connections, resource, {get: () => { throw needsScope(resource); }});
    }
    return connections;
  }

  /** For `client.begin`. A statement that bypassed the transaction looks like one of another request, so it cannot be
   * refused. */
  warnIfUnreached(): void {
    const {state, links} = this;
    if (this.reached || state.origin !== 'begun' || warned.has(links)) return;
    if (this.pools.size === 0 && [...links.attached].every(this.usesAgent)) return;
    warned.add(links);
    warn(`transaction ${state.gtrid} used neither tx.run(work) nor tx.connections: any statement on a pool or a ` +
      'framework has committed independently of it');
  }

  /** Offers a branch to the application. */
  add(branch: Branch, source = branch.held.source): void {
    const {held, guard, resource} = branch;
    this.#resources.add(resource);
    this.branches.set(resource, branch);
    this.#lent.set(resource, held.lend(guard, source));
    this.guards.push(guard);
    this.recipients.set(held.driver.connection, guard.main);
    if (held.pool && !this.pools.has(held.pool)) this.pools.set(held.pool, Promise.resolve(branch));
  }

  /** Makes a branch for a scope's member, which `addMember` then adds. */
  newMember(resource: string, held: Held): OwnBranch {
    const branch = new OwnBranch(this.state, resource, this.#registerLate, held, guardMember);
    branch.native = true;
    this.own.add(branch);
    branch.admit();
    return branch;
  }

  /** Adds the connection of a scope's member. Only its handle leads to it, never the asynchronous context. */
  addMember(branch: Branch, modes: Modes): Savepoints {
    const {resource} = branch;
    branch.setModes(modes);
    if (this.has(resource) || this.usesAgent(resource)) this.state.doom('CLIENT_ROLLBACK', secondBranch(resource));
    this.#resources.add(resource);
    this.guards.push(branch.guard);
    const savepoints = new Savepoints(branch);
    this.members.set(resource, savepoints);
    return savepoints;
  }

  /** Whether the resource has a branch that no scope can share. */
  refusesMember(resource: string): boolean {
    return !this.members.has(resource) && (this.has(resource) || this.usesAgent(resource));
  }

  /** For a nested scope: the connection that an earlier scope has added, or else a new one from `pool`. */
  async shareMember(resource: string, pool: Pool): Promise<Savepoints> {
    const known = this.members.get(resource);
    // Without the header, each scope or query of a handler would have its own checkout.
    if (known && this.servesRequest) this.call?.checkTenant(resource, pool);
    if (known) return known;
    const added = this.call?.session(resource, pool).then((session) => this.addMember(session, UNSCOPED)) ??
      this.#checkOutMember(resource, pool);
    this.members.set(resource, added);
    added.catch(() => this.members.delete(resource));
    return added;
  }

  async #checkOutMember(resource: string, pool: Pool): Promise<Savepoints> {
    const held = await Held.take(resource, pool, pool, this.#waitMs, this.state.signal, 'later');
    if (!this.state.ended) return this.addMember(this.newMember(resource, held), {});
    held.release();
    throw invalid(`transaction ${this.state.gtrid} has ended: await every nested scope`);
  }

  /** Without a limit, two transactions could wait for each other's pools forever. */
  get #waitMs(): number {
    const {left} = this.state.deadline;
    return left === Infinity ? DEFAULT_TIMEOUT_MS : left;
  }

  /** For the option `connections` of a local transaction. The branch begins with its first statement, if it can. */
  async offer(resource: string, source: Connectable): Promise<void> {
    const pool = this.links.poolOf(source);
    const held = await this.#take(resource, source, pool);
    const branch = new OwnBranch(this.state, resource, this.#registerLate, held, this.links.makeGuard,
      pool?.attachments.get(this.links)?.options);
    this.own.add(branch);
    await branch.open();
    this.add(branch);
    if (branch.failure) throw branch.failure.error;
  }

  /** Enlists an attached pool at its first use. */
  branchOf(pool: Pool): Promise<Branch> {
    const enlisted = this.pools.get(pool);
    if (enlisted) return enlisted;
    const {state} = this;
    const attached = pool.attachments.get(this.links);
    const outer = state.origin === 'begun' &&
      findScope<Enlistments>((one) => one.state.gtrid !== state.gtrid && !one.state.ended);
    if (attached && !outer) return this.#start(attached.resource, pool, pool, attached.options);
    return this.operations.run('a checkout', () => Promise.reject(outer ?
      nestedTransaction(outer.enlistments.state.gtrid) :
      invalid('this pool is attached to another Client: share one Client, or wrap the call in outside()')));
  }

  enlist(resource: string, source: Connectable, options: EnlistOptions): Promise<Branch> {
    const pool = this.links.poolOf(source);
    const connection = pool ? undefined : driverOf(Object(source) as object)?.connection;
    // If enlisting fails, the function's statements must not be auto-committed.
    if (connection && !this.recipients.has(connection)) this.recipients.set(connection, this.#notEnlisted(resource));
    checkEnlistOptions('enlist', options);
    return this.#start(resource, source, pool, {...pool?.attachments.get(this.links)?.options, ...options});
  }

  #notEnlisted(resource: string): Recipient {
    return refusing(() => {
      const error = invalid(`the connection for ${resource} is not enlisted: await tx.enlist, and propagate its error`);
      if (!this.state.ended) this.state.doom('CLIENT_ROLLBACK', error);
      return error;
    });
  }

  #start(resource: string, source: Connectable, pool: Pool | undefined, options: EnlistOptions):
    Promise<Branch> {
    const branch = this.operations.run<Branch>(`enlisting ${resource}`, () => this.call ?
      this.#resume(this.call, resource, source, pool, options) : this.#enlist(resource, source, pool, options));
    if (pool && !this.pools.has(pool)) this.pools.set(pool, branch);
    return branch;
  }

  async #take(resource: string, source: Connectable, pool: Pool | undefined): Promise<Held> {
    const {state, promotion} = this;
    state.checkTakesWork();
    if (promotion) checkResourceName(resource);
    if (this.has(resource) || this.usesAgent(resource)) throw secondBranch(resource);
    this.#resources.add(resource);
    const identifies = promotion && 'later';
    return Held.take(resource, source, pool, this.#waitMs, state.signal, identifies).catch((error: unknown) => {
      const lost = causesOf(error).find(isTransientConnectError);
      const place = {gtrid: state.gtrid, resource};
      if (lost) state.doom('BRANCH_VOTED_NO', driverFailure('connecting', lost, place, 'CONNECT'));
      throw error;
    });
  }

  readonly #registerLate: Register = (branch) =>
    this.promotion?.keepsLocal(branch) ? undefined : this.#registerGlobally(branch);

  async #registerGlobally(branch: OwnBranch): Promise<Registered | undefined> {
    const {state, promotion} = this;
    const {resource, held, modes} = branch;
    const {role} = modes as EnlistOptions;
    try {
      if (promotion && modes.readOnly && held.driver.family !== 'custom') {
        await promotion.run();
        return undefined;
      }
      await held.identify(state.deadline.left, state.signal);
      if (role) await promotion?.run();
      const registered = await promotion?.runWith(branch) ?? await this.registration.register(resource, held, role);
      state.checkTakesWork();
      return registered;
    } catch (error) {
      throw error instanceof Interrupted ? error.reason : error;
    }
  }

  /** Enlists a pool in a call to a parking. */
  async #resume(call: ParkedCall, resource: string, source: Connectable, pool: Pool | undefined,
    options: EnlistOptions): Promise<Branch> {
    if (!pool) {
      throw invalid(`a single connection for ${resource} cannot be kept for the transaction's next call: pass a pool`);
    }
    if (this.has(resource) || this.usesAgent(resource)) throw secondBranch(resource);
    this.#resources.add(resource);
    const session = await call.session(resource, pool, this.links.makeGuard);
    session.setModes({isolation: options.isolation, readOnly: options.readOnly || undefined});
    await session.begin().finally(() => { this.add(session, source); });
    return session;
  }

  async #enlist(resource: string, source: Connectable, pool: Pool | undefined, options: EnlistOptions):
    Promise<OwnBranch> {
    const {state} = this;
    const held = await this.#take(resource, source, pool);
    let branch: OwnBranch;
    try {
      const registered = this.promotion ? this.#registerLate :
        await this.registration.register(resource, held, options.role);
      state.checkTakesWork();
      branch = new OwnBranch(state, resource, registered, held, this.links.makeGuard, options);
    } catch (error) {
      held.release();
      throw error instanceof Interrupted ? error.reason : error;
    }
    this.own.add(branch);
    await branch.begin().finally(() => { this.add(branch); });
    return branch;
  }
}
