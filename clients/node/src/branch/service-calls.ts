// Records when a transaction's intercepted calls to other services ran, because no savepoint can undo them.
import {tick} from '../values/time.js';
import {CallAccount} from './call-account.js';
import type {Rollbacks} from './rollbacks.js';

export class ServiceCalls {
  readonly account = new CallAccount();
  #running = 0;
  #lastEnd = 0;

  /** `abort` is called when a rollback leaves a call in effect. */
  constructor(readonly rollbacks: Rollbacks, readonly abort: () => void) {}

  begin(): void {
    ++this.#running;
    this.rollbacks.watch(this.#onRollback);
  }

  /** `effects` is false if a receipt shows none, or if the coordinator will check for them. */
  end(effects: boolean): void {
    --this.#running;
    if (effects) this.#lastEnd = tick();
  }

  /** The application may be making a call that no interceptor sees. */
  noteUnseen(): void {
    this.begin();
    this.end(true);
  }

  /** Whether a call is running, or one that may have effects has ended after that time. */
  ranSince(time: number): boolean { return this.#running > 0 || this.#lastEnd > time; }

  readonly #onRollback = (time: number): void => { if (this.ranSince(time)) this.abort(); };
}
