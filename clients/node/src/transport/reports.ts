// Reports the branches that this process has committed. A report is sent with the next call to the coordinators, or
// separately if none follows.
import {ReportFinished} from '../generated/messages.js';
import {ignore} from '../values/patch.js';
import {Deadline} from '../values/time.js';
import {clearTimeout, performance, setTimeout} from '../values/timers.js';
import {groupOf, type Coordinators} from './coordinators.js';
import {mayAskAgain} from './failure.js';

export const REPORT_FOR_MS = 1000;
const ALONE_AFTER_MS = 250;  // Well before finish_grace (2 s) has passed.
// Outlasts an election: a new leader learns the outcome of a one-phase commit only from a report.
const RETRIED_FOR_MS = 30_000;
const PER_CALL_MAX = 256;
const WAITING_MAX = 16_384;  // Beyond it new ones are dropped.

export class Reports {
  #waiting: string[] = [];
  #timer: NodeJS.Timeout | undefined;
  /** The flushes that the timer has started. */
  #flushing: Promise<void> | undefined;
  #closed = false;
  /** By gid, oldest first. */
  readonly #firstFailure = new Map<string, number>();

  /** With `unused` it reports the gtrids of unused transactions instead. */
  constructor(readonly coordinators: Coordinators, readonly field: 'gids' | 'unused' = 'gids') {}

  add(gids: readonly string[]): void {
    this.#waiting.push(...gids.slice(0, WAITING_MAX - this.#waiting.length));
    if (this.#waiting.length === 0 || this.#timer) return;
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      this.#flushing = Promise.allSettled([this.#flushing, this.flush()]).then(ignore);
    }, ALONE_AFTER_MS);
    // The timer must not keep the process alive.
    this.#timer.unref();
  }

  /** Takes the oldest reports of one group for a request that is about to be sent. If it fails, `add` them again: a
   * duplicate report is harmless. */
  take(group = groupOf(this.#waiting[0] ?? '')): string[] {
    const taken: string[] = [];
    const rest: string[] = [];
    for (const gid of this.#waiting) (groupOf(gid) === group && taken.length < PER_CALL_MAX ? taken : rest).push(gid);
    this.#waiting = rest;
    return taken;
  }

  /** Sends the queued reports. */
  async flush(): Promise<void> {
    const calls = [];
    for (let some = this.take(); some.length > 0; some = this.take()) calls.push(this.#send(some));
    await Promise.all(calls);
  }

  async #send(ids: string[]): Promise<void> {
    const {failure} = await this.coordinators.call(ReportFinished, {[this.field]: ids},
      {giveUp: new Deadline(REPORT_FOR_MS), group: groupOf(ids[0] ?? '')});
    if (failure && mayAskAgain(failure) && this.field === 'gids' && !this.#closed) this.#retryLater(ids);
  }

  #retryLater(gids: readonly string[]): void {
    const now = performance.now();
    for (const gid of gids) if (!this.#firstFailure.has(gid)) this.#firstFailure.set(gid, now);
    this.add(gids.filter((gid) => now - (this.#firstFailure.get(gid) ?? now) < RETRIED_FOR_MS));
    for (const [gid, at] of this.#firstFailure) {
      if (now - at < 2 * RETRIED_FOR_MS) break;
      this.#firstFailure.delete(gid);
    }
  }

  async close(): Promise<void> {
    clearTimeout(this.#timer);
    this.#closed = true;
    await Promise.all([this.#flushing, this.flush()]);
  }
}
