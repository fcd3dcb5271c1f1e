// Statements of this client that are sent with its next ones on the same connection, to save round trips.
import {ignore} from '../values/patch.js';

type OnRows = (rows: unknown) => void;

export class Postponed {
  #statements: string[] = [];
  #onRows: OnRows = ignore;

  get waiting(): boolean { return this.#statements.length > 0; }

  /** Each text must be one statement. */
  add(...statements: string[]): void { this.#statements.push(...statements); }

  /** `flush` passes the rows of the first statement to `onRows`. */
  addFirst(sql: string, onRows: OnRows = ignore): void {
    this.#statements.unshift(sql);
    this.#onRows = onRows;
  }

  takeAll(): string[] {
    this.#onRows = ignore;
    return this.#statements.splice(0);
  }

  /** Sends them in texts of at most `perText` statements, and stops at the first error. */
  async flush(perText: number, send: (statements: string[]) => Promise<unknown>): Promise<void> {
    while (this.waiting) {
      const onRows = this.#onRows;
      this.#onRows = ignore;
      onRows(await send(this.#statements.splice(0, perText)));
    }
  }
}
