// Keeps statements in the queue of a client of pg until its branch has begun. The application may have bound `query`
// before that was intercepted, but every call still passes through the queue.
import type {PgInternals, PgQuery} from '../values/library-internals.js';
import {clearTimeout, nextTick, setTimeout} from '../values/timers.js';
import type {Gate} from './driver.js';

export class PgGate implements Gate {
  readonly #client: PgInternals;
  readonly #own = new WeakSet<PgQuery>();
  readonly #announced = new WeakSet<PgQuery>();
  #begin: (() => Promise<void>) | undefined;

  constructor(client: PgInternals) {
    this.#client = client;
    client.wrapPulse((pulse) => this.closed ? this.#pulseOwn(pulse) : pulse());
  }

  get closed(): boolean { return this.#begin !== undefined; }

  close(begin: () => Promise<void>): void { this.#begin = begin; }

  open(): void {
    if (!this.closed) return;
    this.#begin = undefined;
    if (this.#queue.length > 0) this.#client.pulse();
  }

  refuseWaiting(error: () => unknown): void {
    if (this.closed) for (const query of [...this.#queue]) this.#refuse(query, error());
  }

  /** Runs a statement ahead of those that wait. It avoids `query`, whose wrappers may be waiting for them. */
  pass(sql: string): Promise<unknown> {
    const client = this.#client;
    return new Promise((resolve, reject) => {
      const timeoutMs = client.queryTimeoutMs;
      const timer = timeoutMs ? setTimeout(() => { reject(new Error('Query read timeout')); }, timeoutMs) : undefined;
      const query = client.newQuery(sql, (error, result) => {
        clearTimeout(timer);
        if (error) reject(error);
        else resolve(result);
      });
      if (!client.queueWorks) {
        client.fail(query, new Error('Connection terminated'));
        return;
      }
      this.#own.add(query);
      this.#queue.push(query);
      client.pulse();
    });
  }

  /** The others return to the queue, where pg fails them after a timeout or the loss of the connection. */
  #pulseOwn(pulse: () => unknown): unknown {
    const waiting: PgQuery[] = [];
    for (const query of this.#queue.splice(0)) (this.#own.has(query) ? this.#queue : waiting).push(query);
    try {
      return pulse();
    } finally {
      this.#queue.unshift(...waiting);
      for (const query of waiting) this.#announce(query);
    }
  }

  #announce(query: PgQuery): void {
    if (this.#announced.has(query)) return;
    this.#announced.add(query);
    this.#begin?.().catch((error: unknown) => { if (this.closed) this.#refuse(query, error); })
      .finally(() => this.#announced.delete(query));
  }

  #refuse(query: PgQuery, error: unknown): void {
    const index = this.#queue.indexOf(query);
    if (index < 0) return;
    this.#queue.splice(index, 1);
    nextTick(() => { this.#client.fail(query, error); });
  }

  get #queue(): PgQuery[] { return this.#client.queue; }
}
