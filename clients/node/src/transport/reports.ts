// The news that this process has committed branches on its own connections: it rides in the next call
// that goes to the coordinators anyway, or goes out alone when none comes. A lost report costs no more
// than the coordinator's finish_grace: the agent then looks, and finds the branch committed.
import {ReportFinished} from '../generated/messages.js';
import {Deadline} from '../values/time.js';
import {clearTimeout, setTimeout} from '../values/timers.js';
import {groupOf, type Coordinators} from './coordinators.js';

export const REPORT_FOR_MS = 1000;
const ALONE_AFTER_MS = 250;  // Well before finish_grace (2 s) has passed.
const PER_CALL_MAX = 256;
const WAITING_MAX = 16_384;  // Beyond it new ones are dropped.

export class Reports {
  #waiting: string[] = [];
  #timer: NodeJS.Timeout | undefined;

  /** With `unused` it reports the gtrids of unused transactions instead. */
  constructor(readonly coordinators: Coordinators, readonly field: 'gids' | 'unused' = 'gids') {}

  add(gids: readonly string[]): void {
    this.#waiting.push(...gids.slice(0, WAITING_MAX - this.#waiting.length));
    if (this.#waiting.length === 0 || this.#timer) return;
    this.#timer = setTimeout(() => {
      this.#timer = undefined;
      this.flush().catch(() => undefined);  // The client was closed.
    }, ALONE_AFTER_MS);
    // A process that has nothing else to do may end.
    this.#timer.unref();
  }

  /** Takes the oldest of one group for a request that is about to go out. If it fails, `add` them again: reporting
   * twice is harmless. */
  take(group = groupOf(this.#waiting[0] ?? '')): string[] {
    const taken: string[] = [];
    const rest: string[] = [];
    for (const gid of this.#waiting) (groupOf(gid) === group && taken.length < PER_CALL_MAX ? taken : rest).push(gid);
    this.#waiting = rest;
    return taken;
  }

  /** Sends those that are waiting now. */
  async flush(): Promise<void> {
    const calls = [];
    for (let some = this.take(); some.length > 0; some = this.take()) {
      calls.push(this.coordinators.call(ReportFinished, {[this.field]: some},
        {giveUp: new Deadline(REPORT_FOR_MS), group: groupOf(some[0] ?? '')}));
    }
    await Promise.all(calls);
  }

  close(): Promise<void> {
    clearTimeout(this.#timer);
    return this.flush();
  }
}
