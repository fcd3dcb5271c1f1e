// Transactions that are begun and wait for a user (docs/internals/protocols.md 11, rules 4 to 6).
import type {BeginReply} from '../generated/messages.js';
import {ignore} from '../values/patch.js';
import {unscoped} from '../values/scope.js';
import {clearTimeout, performance, setTimeout} from '../values/timers.js';

const KEPT_MS = 250;
const KINDS_MAX = 1024;

export interface Begun {
  readonly reply: BeginReply;
  /** When it was requested. */
  readonly since: number;
  /** `Coordinators.disruptions` when it was received. */
  readonly disruptions: number;
  /** How many transactions in a row were begun by a Commit, including this one. 0: it is from Begin. */
  readonly chain: number;
}

interface Kind {
  /** When the latest Commit was sent. */
  committed: number;
  waiting: Begun[];
}

export class BegunAhead {
  readonly #kinds = new Map<string, Kind>();
  #timer: NodeJS.Timeout | undefined;
  #discarding: Promise<void> | undefined;

  constructor(readonly coordinators: {readonly disruptions: number},
    readonly discard: (unused: readonly Begun[]) => Promise<unknown>) {}

  /** `again`: the latest Commit has begun this transaction in time, or could have. */
  take(name: string): {begun: Begun | undefined; again: boolean} {
    const kind = this.#kind(name);
    const now = performance.now();
    const again = now - kind.committed < KEPT_MS;
    const last = kind.waiting.at(-1);
    return {begun: last && this.#usable(last, now) ? kind.waiting.pop() : undefined, again};
  }

  noteCommit(name: string, sent: number): void { this.#kind(name).committed = sent; }

  keep(name: string, begun: Begun): void {
    this.#kind(name).waiting.push(begun);
    this.#sweepLater();
  }

  /** Also waits for the discards that the timer has started. */
  async discardAll(): Promise<void> { await this.#sweep(Infinity); }

  #usable({since, disruptions}: Begun, now: number): boolean {
    return now - since < KEPT_MS && disruptions === this.coordinators.disruptions;
  }

  #kind(name: string): Kind {
    let kind = this.#kinds.get(name);
    if (kind) return kind;
    if (this.#kinds.size >= KINDS_MAX) {
      for (const [idle, {waiting}] of this.#kinds) if (waiting.length === 0) this.#kinds.delete(idle);
    }
    this.#kinds.set(name, kind = {committed: -Infinity, waiting: []});
    return kind;
  }

  #sweepLater(): void {
    this.#timer ??= unscoped(() => setTimeout(() => void this.#sweep(performance.now()), KEPT_MS).unref());
  }

  async #sweep(now: number): Promise<void> {
    clearTimeout(this.#timer);
    this.#timer = undefined;
    const unused: Begun[] = [];
    for (const kind of this.#kinds.values()) {
      for (const begun of kind.waiting.splice(0)) (this.#usable(begun, now) ? kind.waiting : unused).push(begun);
      if (kind.waiting.length > 0) this.#sweepLater();
    }
    // If this fails, they end at their deadlines.
    this.#discarding = Promise.allSettled([this.#discarding, this.discard(unused)]).then(ignore);
    await this.#discarding;
  }
}
