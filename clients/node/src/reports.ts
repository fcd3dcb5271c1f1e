// The news that this process has committed branches on its own connections: it rides in the next call
// that goes to the coordinators anyway, or goes out alone when none comes. A lost report costs no more
// than the coordinator's finish_grace: the agent then looks, and finds the branch committed.
import {groupOf} from './coordinators.js';

const ALONE_AFTER_MS = 250;  // Well before finish_grace (2 s) has passed.
const PER_CALL_MAX = 256;
const WAITING_MAX = 16_384;  // Beyond it new ones are dropped.

export class Reports {
  #waiting: string[] = [];
  #timer: NodeJS.Timeout | undefined;

  constructor(readonly send: (gids: string[]) => Promise<void>) {}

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

  async flush(): Promise<void> {
    for (let some = this.take(); some.length > 0; some = this.take()) await this.send(some);
  }

  close(): Promise<void> {
    clearTimeout(this.#timer);
    return this.flush();
  }
}
