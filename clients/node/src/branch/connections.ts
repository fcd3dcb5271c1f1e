// The application's connections: those of pg, mysql2, or any driver that can run SQL text. A connection from a pool
// stays checked out for the duration of the transaction.
import type {EventEmitter} from 'node:events';
import {types} from 'node:util';
import {enlisted, refusing} from '../drivers/borrower.js';
import type {Driver} from '../drivers/driver.js';
import {driverOf, unwrap} from '../drivers/drivers.js';
import {borrowerOf, makeHandle} from '../drivers/handle.js';
import {Session} from '../drivers/session.js';
import {DEADLINE_SLACK_MS} from '../transport/agents.js';
import {AssentError, invalid} from '../values/errors.js';
import {takesCallbacks} from '../values/library-internals.js';
import {can, ignore, isPlain} from '../values/patch.js';
import {outside, unscoped} from '../values/scope.js';
import type {Signal} from '../values/signal.js';
import {finishesWithin} from '../values/time.js';
import {clearTimeout, setTimeout} from '../values/timers.js';
import {warn} from '../values/warnings.js';
import type {Guard} from './guards/guard.js';
import type {Lease, Pool} from './pool.js';

/** A connection of a driver other than pg and mysql2. */
export interface OwnConnection {
  /** The result of `SELECT pg_backend_pid()` or `SELECT CONNECTION_ID() + 0` on this connection. */
  readonly connectionId: string | number | bigint;
  /** Runs one plain (not prepared) statement, and rejects if and only if it failed. */
  run(sql: string): Promise<unknown>;
  /** Closes the connection immediately. */
  close(): unknown;
}

/** A connection or a pool of pg or mysql2, an instance of Knex, Drizzle, TypeORM or Sequelize, or an
 * OwnConnection. */
export type Connectable = object;
export type Connections = Readonly<Record<string, Connectable>>;
export type NoConnections = Readonly<Record<string, never>>;

/** A pool's connection type. Connections and framework instances keep their own type. */
export type Lent<Source> =
  Source extends {
    totalCount: number;
    connect(callback: (error: unknown, client: infer Client, done: unknown) => void): void;
  } ? NonNullable<Client> :
  Source extends {getConnection(): Promise<infer Connection>} ? Connection :
  Source extends {getConnection(callback: (error: unknown, connection: infer Connection) => void): void} ? Connection :
  Source;

/** The connections that this client has closed and that no pool replaces. */
export const closedConnections = new WeakSet();

export const alreadyInTransaction = (resource: string): AssentError =>
  invalid(`the connection for ${resource} is already in a transaction: end that one first, or pass a pool`);

async function leaseFrom(pool: Pool, resource: string, waitMs: number, signal?: Signal): Promise<Lease> {
  const lease = unscoped(pool.lease);
  if (await finishesWithin(lease, waitMs, signal)) return await lease;
  outside(async () => (await lease).release(false)).catch(ignore);
  if (signal?.aborted) throw signal.reason;
  throw new AssentError('LIMIT', `the pool for ${resource} had no free connection within ${waitMs} ms: enlarge it, ` +
    'or list the pools in the option connections, which checks out in a fixed order', {resource, retryable: true});
}

/** A framework instance finds its transaction only through the scope of a function. */
export const isFramework = (source: Connectable, pool: Pool | undefined): boolean =>
  pool !== undefined && !('totalCount' in source) && !can(source, 'getConnection');

export const needsScope = (resource: string): AssentError => invalid(`the framework instance for ${resource} would ` +
  'commit independently here: use client.transaction, or client.attach and tx.run(work)');

export function checkConnections(connections: object | undefined): void {
  if (isPlain(connections)) return;
  if (types.isMap(connections) || types.isPromise(connections) || types.isSet(connections)) {
    throw invalid(`connections is a ${connections.constructor.name}: pass a plain object, such as {orders: pool}`);
  }
}

// How long a statement may still take after its time limit or the caller's signal.
const GRACE_MS = 1000;

const unresponsive = (signal?: Signal): Error => signal?.aborted ? signal.reason as Error :
  Object.assign(new Error('the database did not respond, and the connection was closed'), {code: 'ETIMEDOUT'});

/** A connection that is held for the duration of one transaction. */
export class Held {
  /** Set by `identify`. */
  session!: Session;
  #guard: Guard | undefined;
  #closed = false;
  #restoreRelease = ignore;
  #hasNewUser = (): boolean => false;
  // Without a listener, a connection that is lost while it is idle would end the process.
  readonly #onError = (error: unknown): void => { this.#guard?.connectionLost(error); };
  #usedEarly: AssentError | undefined;
  readonly #refuseEarly = refusing(() =>
    this.#usedEarly = invalid('a statement arrived while its connection was being enlisted: await the enlisting call'));

  private constructor(readonly source: Connectable, readonly driver: Driver, readonly pool: Pool | undefined,
    private lease: Lease | undefined) {
    enlisted.set(driver.connection, this.#refuseEarly);
    this.#emitter?.on('error', this.#onError);
    // Each concurrent borrower may add a listener.
    if (pool && can(driver.connection, 'setMaxListeners')) this.#emitter?.setMaxListeners(0);
    if (!pool) this.#deferRelease();
  }

  /** Whether the branch can begin at its first statement. A single connection that may be in a transaction is refused
   * at once. */
  get canBeginLater(): boolean {
    const {driver, pool} = this;
    if (driver.family === 'pg' && !driver.isIdle?.()) return false;
    return (pool !== undefined || (driver.family === 'mysql' && driver.isIdle?.() === true)) &&
      driver.interceptsAll?.() === true;
  }

  static async take(resource: string, source: Connectable, pool: Pool | undefined, waitMs: number,
    signal?: Signal, identifies: 'now' | 'later' = 'now'): Promise<Held> {
    const lease = pool && await leaseFrom(pool, resource, waitMs, signal);
    const connection = Object(lease?.connection ?? source) as object;
    if (borrowerOf(unwrap(connection)) || enlisted.has(unwrap(connection))) throw alreadyInTransaction(resource);
    let driver: Driver | undefined;
    try {
      driver = driverOf(connection);
    } finally {
      if (!driver) await lease?.release(false);
    }
    if (!driver) {
      throw invalid(`the connection for ${resource} is not from pg or mysql2: ` +
        'pass one of their connections or pools, a framework instance that uses them, or {connectionId, run, close}');
    }
    const held = new Held(source, driver, pool, lease);
    try {
      const busy = driver.inTransaction && !driver.isIdle?.() &&
        await held.within(async () => driver.inTransaction?.(), waitMs + DEADLINE_SLACK_MS, signal);
      if (busy) throw alreadyInTransaction(resource);
      if (identifies === 'now') await held.identify(waitMs, signal);
    } catch (error) {
      if (pool) held.close();
      held.release();
      throw error;
    }
    return held;
  }

  get closed(): boolean { return this.#closed; }

  /** Costs one query for each connection, so local transactions skip it. */
  async identify(waitMs: number, signal?: Signal): Promise<void> {
    this.session = Session.known(this.driver) ??
      await this.within(() => Session.identify(this.driver), waitMs + DEADLINE_SLACK_MS, signal);
  }

  /** Returns the connection object that the application uses. */
  lend(guard: Guard, source: Connectable): object {
    const {connection} = this.driver;
    this.#guard ??= guard;
    if (!('totalCount' in source) && !can(source, 'getConnection')) return source;
    const handle = makeHandle(connection, guard.main) as {promise?(): object};
    return takesCallbacks(source) ? handle : handle.promise?.() ?? handle;
  }

  /** From now on, calls that are made directly on the connection go to its guard. */
  admit(guard: Guard): void {
    this.#guard = guard;
    if (this.#usedEarly) guard.state.doom('CLIENT_ROLLBACK', this.#usedEarly);
    const newUser = refusing(() => invalid('this connection was returned to its pool during transaction ' +
      `${guard.state.gtrid}: call done() after that transaction`));
    enlisted.set(this.driver.connection,
      {submit: (operation) => { (this.#hasNewUser() ? newUser : guard.main).submit(operation); }});
  }

  /** Runs statements of this client. If the database does not respond in time, it closes the connection and throws. */
  within<T>(send: () => Promise<T>, ms: number, signal?: Signal): Promise<T> {
    if (ms === Infinity && !signal && !this.#closed) return send();
    // One promise, because AsyncLocalStorage makes each of them expensive.
    return new Promise((resolve, reject) => {
      if (this.#closed) throw unresponsive(signal);
      const result = send();
      const giveUp = (): void => {
        stopWatching();
        this.interrupt();
        reject(unresponsive(signal));
      };
      let timer = ms === Infinity ? undefined : setTimeout(giveUp, ms + GRACE_MS);
      const stopWatching = (): void => {
        clearTimeout(timer);
        signal?.removeEventListener('abort', hurry);
      };
      const hurry = (): void => {
        clearTimeout(timer);
        timer = setTimeout(giveUp, GRACE_MS);
      };
      if (signal?.aborted) hurry();
      else signal?.addEventListener('abort', hurry);
      result.then((value) => {
        stopWatching();
        resolve(value);
      }, () => {
        stopWatching();
        resolve(result);
      });
    });
  }

  /** Closes the connection while a statement is running. */
  interrupt(): void {
    if (!this.#closed) this.driver.cancel?.();
    this.close();
  }

  /** Closes a connection that may still be in the transaction, so that it is not reused. */
  close(): void {
    if (!this.#closed) outside(() => this.driver.close()).catch(ignore);
    this.#closed = true;
    if (!this.pool) closedConnections.add(this.source);
  }

  /** Returns the connection to its pool or its owner. Never throws. */
  release(): void {
    enlisted.delete(this.driver.connection);
    this.#restoreRelease();
    // The end of a closed connection may still be reported as an error.
    if (!this.#closed) this.#emitter?.off('error', this.#onError);
    if (!this.lease) return;
    unscoped(async () => await this.lease?.release(this.#closed)).catch((error: unknown) => {
      warn('a connection could not be returned to its pool', error);
    });
  }

  /** The application has checked the connection out itself: its release() takes effect after the transaction. */
  #deferRelease(): void {
    const connection = this.driver.connection as {release?: (destroy: unknown) => unknown};
    const {release} = connection;
    if (!release || this.driver.family === 'custom') return;
    const deferred = connection.release = (destroy) => {
      this.lease = {connection, release: (closed) => release.call(connection, closed || destroy)};
    };
    // pg's pool also hands out a `done` callback, which cannot be deferred. It sets a new method for the next user.
    this.#hasNewUser = () => connection.release !== deferred;
    this.#restoreRelease = () => { if (!this.#hasNewUser()) connection.release = release; };
  }

  get #emitter(): EventEmitter | undefined {
    return can(this.driver.connection, 'on', 'off') ? this.driver.connection as EventEmitter : undefined;
  }
}
