// Functions that run after the global commit.
import type {Fate} from '../branch/fate.js';
import type {Links} from '../branch/links.js';
import {Get, type GetReply} from '../generated/messages.js';
import {heuristicOutcome} from '../values/errors.js';
import {ignore} from '../values/patch.js';
import {outside} from '../values/scope.js';
import {Deadline, rethrowInterrupted} from '../values/time.js';
import {warn} from '../values/warnings.js';
import {verdictIn, verdictRequest} from './verdict.js';

export class CommitHooks {
  readonly #hooks: (() => unknown)[] = [];
  #otherwise = ignore;

  constructor(readonly fate: Fate, readonly links: Links) {}

  add(hook: () => unknown): void { this.#hooks.push(hook); }

  /** `otherwise` is called if polling does not find a commit. */
  addFirst(hook: () => unknown, otherwise: () => void): void {
    this.#hooks.unshift(hook);
    this.#otherwise = otherwise;
  }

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
    this.links.activity.poll(this.#poll()).catch((error: unknown) => {
      warn(`transaction ${this.fate.gtrid} is not known to have committed: its after-commit hooks did not run`, error);
    }).finally(this.#otherwise);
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
    if (known?.outcome === 'COMMITTED') await links.activity.run(links.commitForMs, () => this.run());
  }
}
