// Named locks, owned by a transaction or by this process.
import {randomInt} from 'node:crypto';
import type {Links} from '../branch/links.js';
import {AcquireLock, ReleaseLock, RenewLease, type LockOwner} from '../generated/messages.js';
import {deniedWork, isDenied, toError, type Failure} from '../transport/failure.js';
import {AssentError, invalid} from '../values/errors.js';
import {checkMs, checkOptions, type OptionTypes} from '../values/options.js';
import {ignore} from '../values/patch.js';
import type {Signal} from '../values/signal.js';
import {Deadline, rethrowInterrupted} from '../values/time.js';
import {performance, setTimeout} from '../values/timers.js';
import type {Draft} from '../wire/codec.js';

export interface LockOptions {
  /** How long to wait for the lock; at most an hour. Default: 0. */
  waitMs?: number;
  /** Shares the lock with other shared holders. Default: exclusive. */
  shared?: boolean;
  /** Names the holder in assentctl and in errors; at most 128 bytes. */
  label?: string;
}

const OPTIONS: OptionTypes<LockOptions> = {waitMs: 'number', shared: 'boolean', label: 'string'};

/** Returns the fencing token. */
export async function acquire(links: Links, name: string, owner: Draft<LockOwner>, options: LockOptions,
  signal?: Signal, transactionToken?: string): Promise<bigint> {
  checkOptions('lock', options, OPTIONS);
  if (typeof name !== 'string') throw invalid(`the lock's name is of type ${typeof name}: pass a string`);
  const {waitMs = 0, shared, label} = options;
  checkMs('waitMs', waitMs, 3_600_000);
  const {reply, failure} = await links.coordinators.call(AcquireLock,
    {name, owner, shared, waitMs, label, transactionToken, confirmsGrant: !owner.gtrid},
    {giveUp: new Deadline(waitMs + links.beginForMs), waitMs, signal}).catch(rethrowInterrupted);
  if (failure && isDenied(failure) && owner.gtrid) throw deniedWork(failure, {gtrid: owner.gtrid});
  if (!reply) throw toError(failure, owner.gtrid);
  if (reply.token) return BigInt(reply.token);
  const holders = reply.holders.map((one) => JSON.stringify(one.label || one.owner?.gtrid || 'another client'));
  throw new AssentError('LOCK_HELD', `lock ${JSON.stringify(name)} is held by ${holders.join(', ') || 'others'}` +
    ` after ${waitMs} ms: retry later, or raise waitMs`, {gtrid: owner.gtrid, retryable: true});
}

/** A lock of this process. Its lease is renewed in the background until `release`. */
export class NamedLock {
  readonly #links: Links;
  readonly #owner: {readonly client: number};
  readonly #ended = new AbortController();
  #lease: Deadline | undefined;
  #timers: NodeJS.Timeout[] = [];

  private constructor(links: Links, owner: {client: number}, readonly name: string,
    /** The fencing token: higher than that of every earlier grant. */
    readonly token: bigint) {
    this.#links = links;
    this.#owner = owner;
  }

  /** @internal */
  static async acquire(links: Links, name: string, options: LockOptions): Promise<NamedLock> {
    checkOptions('lock', options, OPTIONS);
    const wait = new Deadline(options.waitMs ?? 0);
    for (let request = options; ; request = {...options, waitMs: wait.left}) {
      const lock = await NamedLock.#request(links, name, request);
      // The lease counts from the sending of a call, and AcquireLock may have waited for longer than it lasts.
      const failure = await lock.#renew();
      if (lock.held) return lock;
      if (failure?.reason !== 'LOCK_LOST') throw lock.signal.reason;
      links.locks.delete(lock);
      if (!request.waitMs) throw lock.signal.reason;
    }
  }

  static async #request(links: Links, name: string, options: LockOptions): Promise<NamedLock> {
    // Each lock has a lease of its own. A renewal therefore confirms this grant, and a lock whose grant or release was
    // lost expires despite other locks.
    const owner = {client: randomInt(1, 2 ** 48 - 1), number: 1};
    // Closing a gRPC channel does not cancel its calls, so `client.close` must take the waiter out of the queue.
    const cancel = new AbortController();
    const waiter = {
      release: (): Promise<void> => {
        cancel.abort(new AssentError('UNAVAILABLE',
          `the client was closed while waiting for lock ${JSON.stringify(name)}`));
        return Promise.resolve();
      },
    };
    links.locks.add(waiter);
    const token = await acquire(links, name, owner, options, cancel.signal).finally(() => links.locks.delete(waiter));
    const lock = new NamedLock(links, owner, name, token);
    links.locks.add(lock);
    return lock;
  }

  /** False once the lock is released or its lease may have expired. It never becomes true again. */
  get held(): boolean {
    if (this.#lease?.left === 0) this.#end('its lease has expired');
    return !this.signal.aborted;
  }

  /** Aborted when the lock is lost or released. */
  get signal(): AbortSignal { return this.#ended.signal; }

  /** If this rejects, the lock becomes free when its lease expires. */
  async release(): Promise<void> {
    this.#end('it was released');
    const {coordinators, beginForMs, locks} = this.#links;
    if (!locks.delete(this)) return;
    const {failure} = await coordinators.call(
      ReleaseLock, {name: this.name, owner: this.#owner}, {giveUp: new Deadline(beginForMs)});
    if (failure && failure.reason !== 'LOCK_LOST') throw toError(failure);
  }

  async #renew(): Promise<Failure | undefined> {
    const {coordinators, beginForMs} = this.#links;
    const sent = performance.now();
    const {reply, failure} = await coordinators.call(RenewLease, {client: this.#owner.client},
      {giveUp: this.#lease ?? new Deadline(beginForMs), signal: this.signal});
    if (failure) this.#end(failure.message);
    if (!reply || !this.held) return failure;
    const {left} = this.#lease = new Deadline(reply.leaseMs - (performance.now() - sent));
    this.#timers.forEach(clearTimeout);
    this.#timers = [
      setTimeout(() => { this.#renew().catch(ignore); }, left / 4).unref(),
      setTimeout(() => { this.#end('its lease has expired'); }, left).unref(),
    ];
    return undefined;
  }

  #end(why: string): void {
    this.#timers.forEach(clearTimeout);
    this.#ended.abort(new AssentError('LOCK_LOST', `lock ${JSON.stringify(this.name)} is no longer held: ${why}`));
  }
}
