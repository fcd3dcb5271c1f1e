// Functions that run after the global commit.
import type {SharedState} from '../branch/shared-state.js';
import type {Links} from '../branch/links.js';
import {Get, type AwaitJoinReply, type GetReply} from '../generated/messages.js';
import {heuristicOutcome} from '../values/errors.js';
import {readReply, type Outcome} from '../values/outcome.js';
import {ignore} from '../values/patch.js';
import {outside} from '../values/scope.js';
import {Deadline, rethrowInterrupted} from '../values/time.js';
import {warn} from '../values/warnings.js';
import {verdictIn, verdictRequest} from './verdict.js';

/** False: the hook only lets a framework's transaction end, and will call no code of the application. */
type Matters = () => boolean;

const always = (): boolean => true;

export class CommitHooks {
  readonly #hooks: (() => unknown)[] = [];
  readonly #matters: Matters[] = [];
  #otherwise = ignore;
  #outcome: PromiseWithResolvers<boolean> | undefined;
  #polling = false;

  constructor(readonly state: SharedState, readonly links: Links) {}

  get waiting(): boolean { return this.#hooks.length > 0; }

  /** The application would notice a commit. */
  get haveEffects(): boolean { return this.#matters.some((matters) => matters()); }

  add(hook: () => unknown, matters: Matters = always): void {
    this.#hooks.push(hook);
    this.#matters.push(matters);
  }

  /** `otherwise` is called if polling does not find a commit. */
  addFirst(hook: () => unknown, otherwise: () => void, matters: Matters): void {
    this.#hooks.unshift(hook);
    this.#matters.push(matters);
    this.#otherwise = otherwise;
  }

  /** Whether the transaction is known to have committed. */
  committed(matters: Matters = always): Promise<boolean> {
    this.#matters.push(matters);
    if (!this.#outcome) {
      const {resolve} = this.#outcome = Promise.withResolvers<boolean>();
      this.#hooks.push(() => { resolve(true); });
    }
    return this.#outcome.promise;
  }

  /** Called after an attempt to end the transaction. Without polling, the hooks that have not run never will. */
  close(): void { if (this.state.ended && !this.#polling) this.#outcome?.resolve(false); }

  async run(): Promise<void> {
    for (const hook of this.#hooks.splice(0)) {
      await outside(hook).catch((error: unknown) => {
        warn(`transaction ${this.state.gtrid} was committed, but an after-commit hook failed`, error);
      });
    }
  }

  /** Waits for the outcome in the background, for a process that has not received it. Without `decision` it polls. */
  async runWhenCommitted(decision?: Promise<AwaitJoinReply | undefined>): Promise<void> {
    if (!this.waiting) return;
    const settle = this.defer();
    await this.links.activity.poll(this.#poll(decision)).catch((error: unknown) => {
      warn(`transaction ${this.state.gtrid} is not known to have committed: its after-commit hooks did not run`, error);
    });
    await settle(false);
  }

  /** Keeps the hooks after `close`. Returns the function that runs them, or discards those that have not run. */
  defer(): (committed: boolean) => Promise<void> {
    this.#polling = true;
    return async (committed) => {
      if (committed) await this.run();
      this.#otherwise();
      this.#outcome?.resolve(false);
    };
  }

  async #poll(decision: Promise<AwaitJoinReply | undefined> | undefined): Promise<void> {
    const {state: {gtrid, deadline}, links} = this;
    const giveUp = new Deadline(deadline.left + links.commitForMs);
    const told = await decision;
    const known = told?.outcome === 'ABORTED' ? readReply(told) : await this.#awaitApplied(giveUp);
    if (told?.heuristic || known?.heuristic) throw heuristicOutcome(gtrid);
    // Get presumes an abort for a commit without writes.
    if (told?.outcome === 'COMMITTED' || known?.outcome === 'COMMITTED') {
      await links.activity.run(links.commitForMs, () => this.run());
    } else if (known?.abort?.reason === 'PRESUMED') {
      warn(`transaction ${gtrid} is not on record, as after a commit without writes: ` +
        'its after-commit hooks did not run');
    }
  }

  /** Hooks may read the writes of any service, so they wait until all databases have applied the commit. */
  async #awaitApplied(giveUp: Deadline): Promise<Outcome | undefined> {
    const {state, links: {activity: {closed: signal}, coordinators}} = this;
    const settled = (reply: GetReply): boolean => {
      const known = verdictIn(reply, state);
      return known !== undefined && (known.heuristic || known.pending.length === 0 || giveUp.left === 0);
    };
    const {reply, failure} = await coordinators.call(Get, verdictRequest(state), {giveUp, settled, signal})
      .catch(rethrowInterrupted);
    if (failure) throw new Error(failure.message);
    return verdictIn(reply, state);
  }
}
