// Keeps statements in the queue of a client of pg until its branch has begun. The application may have bound `query`
// before that was intercepted, but every call still passes through the queue.
import {can, patch} from '../values/patch.js';
import type {Gate} from './driver.js';

type Callback = (error: Error | null, result: unknown) => void;

interface Queued { handleError(error: unknown, connection: unknown): void }

interface Internals {
  readonly constructor: {readonly Query: new (sql: string, callback: Callback) => Queued};
  readonly connection: unknown;
  readonly connectionParameters?: {readonly query_timeout?: number};
  readonly _queryQueue?: Queued[];
  /** Its name in older versions. */
  readonly queryQueue: Queued[];
  readonly _queryable?: boolean;
  readonly _ending?: boolean;
  _pulseQueryQueue(): void;
}

export class PgGate implements Gate {
  readonly #client: Internals;
  readonly #own = new WeakSet<Queued>();
  readonly #announced = new WeakSet<Queued>();
  #begin: (() => Promise<void>) | undefined;

  constructor(client: object) {
    this.#client = client as Internals;
    patch(client, '_pulseQueryQueue', (pulse) => this.closed ? this.#pulseOwn(pulse) : pulse());
  }

  /** False if this version of pg has other internals, or if it refuses statements before they reach the queue. */
  get works(): boolean {
    const client = this.#client;
    return client._queryable === true && !client._ending && can(client, '_pulseQueryQueue') &&
      can(client.constructor, 'Query') && Array.isArray(this.#queue);
  }

  get closed(): boolean { return this.#begin !== undefined; }

  close(begin: () => Promise<void>): void { this.#begin = begin; }

  open(): void {
    if (!this.closed) return;
    this.#begin = undefined;
    if (this.#queue.length > 0) this.#client._pulseQueryQueue();
  }

  refuseWaiting(error: () => unknown): void {
    if (this.closed) for (const query of [...this.#queue]) this.#refuse(query, error());
  }

  /** Runs a statement ahead of those that wait. It avoids `query`, whose wrappers may be waiting for them. */
  pass(sql: string): Promise<unknown> {
    const client = this.#client;
    return new Promise((resolve, reject) => {
      const timeoutMs = client.connectionParameters?.query_timeout;
      const timer = timeoutMs ? setTimeout(() => { reject(new Error('Query read timeout')); }, timeoutMs) : undefined;
      const query = new client.constructor.Query(sql, (error, result) => {
        clearTimeout(timer);
        if (error) reject(error);
        else resolve(result);
      });
      if (!this.works) {
        query.handleError(new Error('Connection terminated'), client.connection);
        return;
      }
      this.#own.add(query);
      this.#queue.push(query);
      client._pulseQueryQueue();
    });
  }

  /** The others return to the queue, where pg fails them after a timeout or the loss of the connection. */
  #pulseOwn(pulse: () => unknown): unknown {
    const waiting: Queued[] = [];
    for (const query of this.#queue.splice(0)) (this.#own.has(query) ? this.#queue : waiting).push(query);
    try {
      return pulse();
    } finally {
      this.#queue.unshift(...waiting);
      for (const query of waiting) this.#announce(query);
    }
  }

  #announce(query: Queued): void {
    if (this.#announced.has(query)) return;
    this.#announced.add(query);
    this.#begin?.().catch((error: unknown) => { if (this.closed) this.#refuse(query, error); })
      .finally(() => this.#announced.delete(query));
  }

  #refuse(query: Queued, error: unknown): void {
    const index = this.#queue.indexOf(query);
    if (index < 0) return;
    this.#queue.splice(index, 1);
    process.nextTick(() => { query.handleError(error, this.#client.connection); });
  }

  get #queue(): Queued[] { return this.#client._queryQueue ?? this.#client.queryQueue; }
}
