// The checkouts that wait for a connection of one pool. Few pools show them, so they are counted here.
import {performance} from '../../values/timers.js';

// A shorter wait may be for a new connection. Releasing a held session then would close yet another one.
const EXHAUSTED_AFTER_MS = 40;

export class Waiters {
  /** Oldest first. */
  readonly #waiting = new Set<{readonly since: number}>();

  get exhausted(): boolean {
    const [oldest] = this.#waiting;
    return oldest !== undefined && performance.now() - oldest.since >= EXHAUSTED_AFTER_MS;
  }

  /** Returns the function that ends the wait. */
  add(): () => void {
    const waiter = {since: performance.now()};
    this.#waiting.add(waiter);
    return () => { this.#waiting.delete(waiter); };
  }
}
