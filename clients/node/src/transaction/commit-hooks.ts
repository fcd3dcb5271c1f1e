// Functions that run after the global commit.
import type {Fate} from '../branch/fate.js';
import type {Links} from '../branch/links.js';
import {Get, type GetReply} from '../generated/messages.js';
import {heuristicOutcome} from '../values/errors.js';
import {deferred, ignore} from '../values/patch.js';
import {outside, type OutcomeSource} from '../values/scope.js';
import {Deadline, finishesWithin, rethrowInterrupted} from '../values/time.js';
import {warn} from '../values/warnings.js';
import {verdictIn, verdictRequest} from './verdict.js';

// A transaction that is still open after this time may be waiting for a framework's hook.
const HOOK_WAIT_MS = 5000;

export class CommitHooks implements OutcomeSource {
  readonly #hooks: (() => unknown)[] = [];
  #otherwise = ignore;
  #outcome: ReturnType<typeof deferred<boolean>> | undefined;
  #polling = false;

  constructor(readonly fate: Fate, readonly links: Links) {}

  add(hook: () => unknown): void { this.#hooks.push(hook); }

  /** `otherwise` is called if polling does not find a commit. */
  addFirst(hook: () => unknown, otherwise: () => void): void {
    this.#hooks.unshift(hook);
    this.#otherwise = otherwise;
  }

  #committed(): Promise<boolean> {
    if (!this.#outcome) {
      const {resolve} = this.#outcome = deferred<boolean>();
      this.add(() => { resolve(true); });
    }
    return this.#outcome.promise;
  }

  /** Undefined: the hook that waits for the outcome must run now, because the transaction may be waiting for it. */
  async outcomeUnlessAwaited(awaited: Promise<undefined>): Promise<boolean | undefined> {
    const {fate} = this;
    const committed = this.#committed();
    const waitMs = Math.min(HOOK_WAIT_MS, fate.deadline.left / 2);
    const isAwaited = await finishesWithin(Promise.race([awaited, committed]), waitMs);
    if (fate.ended) return committed;
    if (isAwaited) return undefined;
    if (fate.doomed) return false;
    warn(`a callback of Knex's executionPromise runs before the outcome of transaction ${fate.gtrid}, which may be ` +
      'waiting for it: use tx.afterCommit for a commit hook, and await for anything else');
    return undefined;
  }

  /** Called after an attempt to end the transaction. Without polling, the hooks that have not run never will. */
  close(): void { if (this.fate.ended && !this.#polling) this.#outcome?.resolve(false); }

  async run(): Promise<void> {
    for (const hook of this.#hooks.splice(0)) {
      await outside(hook).catch((error: unknown) => {
        warn(`transaction ${this.fate.gtrid} was committed, but an after-commit hook failed`, error);
      });
    }
  }

  /** Polls for the outcome in the background, for a process that has not received it. */
  runWhenCommitted(): void {
    if (this.#hooks.length === 0) return;
    this.#polling = true;
    this.links.activity.poll(this.#poll()).catch((error: unknown) => {
      warn(`transaction ${this.fate.gtrid} is not known to have committed: its after-commit hooks did not run`, error);
    }).finally(() => {
      this.#otherwise();
      this.#outcome?.resolve(false);
    });
  }

  async #poll(): Promise<void> {
    const {fate: {gtrid, deadline}, links} = this;
    const signal = links.activity.closed;
    const giveUp = new Deadline(deadline.left + links.commitForMs);
    // Hooks may read what was written, so they wait until the databases have applied the commit.
    const settled = (reply: GetReply): boolean => {
      const known = verdictIn(reply, this.fate);
      return known !== undefined && (known.heuristic || known.pending.length === 0 || giveUp.left === 0);
    };
    const {reply, failure} = await links.coordinators.call(Get, verdictRequest(this.fate), {giveUp, settled, signal})
      .catch(rethrowInterrupted);
    if (failure) throw new Error(failure.message);
    const known = verdictIn(reply, this.fate);
    if (known?.heuristic) throw heuristicOutcome(gtrid);
    if (known?.abort?.reason === 'PRESUMED') {
      warn(`transaction ${gtrid} is not on record, as after a commit without writes: ` +
        'its after-commit hooks did not run');
    }
    if (known?.outcome === 'COMMITTED') await links.activity.run(links.commitForMs, () => this.run());
  }
}
