// Deadlines and delays. They use the monotonic clock, never the wall clock.
import {ignore} from './patch.js';
import type {Signal} from './signal.js';
import {clearTimeout, performance, setTimeout} from './timers.js';

export class Deadline {
  readonly #at: number;
  constructor(ms: number) { this.#at = ms === Infinity ? ms : performance.now() + ms; }
  /** Whole milliseconds, never negative. */
  get left(): number {
    return this.#at === Infinity ? Infinity : Math.max(0, Math.ceil(this.#at - performance.now()));
  }
}

/** The caller's signal interrupted a call or a sleep; `reason` is the signal's. The request may have taken effect. */
export class Interrupted extends Error {
  constructor(readonly reason: unknown) { super('interrupted'); }
}

/** Rejects only with Interrupted. */
export async function sleep(ms: number, signal?: Signal): Promise<void> {
  await finishesWithin(new Promise(ignore), ms, signal);
  if (signal?.aborted) throw new Interrupted(signal.reason);
}

/** Delays between retries. They double from 10 ms, have jitter so that clients do not retry simultaneously, and are
 * never shorter than the server requested. */
export class Backoff {
  #next = 10;
  constructor(readonly most = 500) {}
  next(atLeast = 0): number {
    const delay = this.#next * (0.5 + Math.random() / 2);
    this.#next = Math.min(2 * this.#next, this.most);
    return Math.max(delay, atLeast);
  }
}

export function rethrowInterrupted(error: unknown): never { throw error instanceof Interrupted ? error.reason : error; }

/** Whether `work` settles before the timeout expires or the signal is aborted. Never rejects. */
export function finishesWithin(work: Promise<unknown>, ms: number, signal?: Signal): Promise<boolean> {
  return new Promise((resolve) => {
    const end = (finished: boolean): void => {
      clearTimeout(timer);
      signal?.removeEventListener('abort', giveUp);
      resolve(finished);
    };
    const giveUp = (): void => { end(false); };
    const timer = ms === Infinity ? undefined : setTimeout(giveUp, ms);
    work.then(() => { end(true); }, () => { end(true); });
    if (signal?.aborted) giveUp();
    else signal?.addEventListener('abort', giveUp);
  });
}

let clock = 0;

/** Orders levels, savepoints, statements and calls. */
export const tick = (): number => ++clock;
