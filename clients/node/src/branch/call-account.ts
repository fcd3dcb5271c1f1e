// A caller's record of its collected calls (docs/internals/resumed-joins.md, Receipts).
import {randomUUID} from 'node:crypto';
import type {CallAccount as Account} from '../generated/messages.js';
import type {Receipt} from '../values/receipts.js';
import {tick} from '../values/time.js';

/** The coordinator's limit for each list of an account. */
export const CALLS_MAX = 10_000;

export class CollectedCall {
  readonly id = randomUUID();
  readonly began = tick();
  /** Unset: the application has no reply with a receipt. */
  receipt: Receipt | undefined;
  /** Set if a reply has arrived. */
  status: number | undefined;
  acknowledged = false;
  /** A digest of the idempotency key, the method, the URL and the body, if all are known. */
  request: string | undefined;

  /** `levels`: the nested scopes that enclose it. */
  constructor(readonly host: string, readonly levels: readonly object[]) {}

  get succeeded(): boolean { return this.receipt?.undone === false; }
}

export class CallAccount {
  /** Oldest first. */
  readonly #calls: CollectedCall[] = [];

  get size(): number { return this.#calls.length; }

  add(call: CollectedCall): void { this.#calls.push(call); }

  /** The rollback of a nested scope, which began at that time, acknowledges its own calls. */
  acknowledgeSince(time: number, level: object): void {
    for (let index = this.#calls.length - 1; index >= 0; --index) {
      const call = this.#calls[index] as CollectedCall;
      if (call.began < time) return;
      call.acknowledged ||= call.levels.includes(level);
    }
  }

  /** The first failed call that nothing has acknowledged. */
  get ignored(): CollectedCall | undefined {
    if (this.#calls.length === 0) return undefined;
    const retried = new Set(this.#calls.filter(({succeeded}) => succeeded).map(({request}) => request));
    return this.#calls.find(({succeeded, acknowledged, request}) =>
      !succeeded && !acknowledged && !(request && retried.has(request)));
  }

  /** For Commit and FinishJoin, which are sent only if no failure is `ignored`. `undone`: the caller is a join whose
   * own work was rolled back. */
  toMessage(undone = false): Account | undefined {
    if (this.#calls.length === 0) return undefined;
    const failed = this.#calls.filter(({succeeded}) => !succeeded);
    const kept = this.#calls.flatMap(({succeeded, receipt}) => succeeded && receipt && !undone ? receipt.join : []);
    return {
      receipts: [...new Set(kept)], acknowledged: failed.map(({id}) => id),
      unanswered: failed.some(({receipt}) => !receipt),
    };
  }
}
