// pg-cursor ignores close() until it is submitted, which the guard delays. It would then occupy the connection forever.
import {wrapCursor, type PgQuery} from '../values/library-internals.js';
import {type Callback} from '../values/patch.js';

export class EarlyClose {
  #state: 'waiting' | 'dropped' | 'sent' | 'open' = 'waiting';
  #reading = false;
  readonly #postponed: (() => unknown)[] = [];

  /** `end` ends the cursor without rows. Other submittables are left unchanged. */
  constructor(query: PgQuery, end: () => void) {
    wrapCursor(query, {
      read: (original, args) => {
        this.#reading = true;
        return original(...args);
      },
      submit: (original, args) => {
        const result = original(...args);
        if (!this.#reading) this.resume();
        return result;
      },
      close: (original, args) => {
        // The server executes a cursor's statement only when it is read.
        if (this.#state === 'waiting' && !this.#reading) {
          this.#state = 'dropped';
          end();
        }
        if (this.#state === 'dropped' || this.#state === 'open') return original(...args);
        const {promise, resolve, reject} = Promise.withResolvers();
        const settle: Callback = (error) => { if (error) reject(error); else resolve(undefined); };
        this.#postponed.push(() => original(args[0] ?? settle));
        return args[0] ? undefined : promise;
      },
    });
  }

  /** False: the cursor was closed unread, and must not be sent. */
  start(): boolean {
    if (this.#state === 'dropped') return false;
    this.#state = 'sent';
    return true;
  }

  /** The cursor has answered its first read or has failed, and can be closed as usual. */
  resume(): void {
    if (this.#state !== 'dropped') this.#state = 'open';
    for (const close of this.#postponed.splice(0)) close();
  }
}
