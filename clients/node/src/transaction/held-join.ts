// Keeps the sessions of a join's branches until the decision, and finishes them (docs/internals/held-joins.md).
import type {Links} from '../branch/links.js';
import type {OwnBranch} from '../branch/own-branch.js';
import type {OwnBranches} from '../branch/own-branches.js';
import type {AwaitJoinReply, FinishJoinRequest} from '../generated/messages.js';
import {heuristicOutcome} from '../values/errors.js';
import type {OutcomeWord} from '../values/outcome.js';
import {ignore} from '../values/patch.js';
import {Stop} from '../values/signal.js';
import {Deadline, finishesWithin} from '../values/time.js';
import {warn} from '../values/warnings.js';
import type {JoinCalls} from './join-calls.js';
import type {State} from './state.js';
import {awaitVerdict} from './verdict.js';

// A session is held for this long even if its pool is exhausted.
const HOLD_MIN_MS = 50;
const CHECK_INTERVAL_MS = 10;

const isDecided = (reply: AwaitJoinReply | undefined): reply is AwaitJoinReply & {outcome: OutcomeWord} =>
  reply?.outcome === 'COMMITTED' || reply?.outcome === 'ABORTED';

export class HeldJoin {
  /** `own`: the prepared branches that are left to this service. */
  constructor(readonly state: State, readonly links: Links, readonly calls: JoinCalls, readonly own: OwnBranches) {}

  /** Releases the sessions above the client's limit, and returns the fields of FinishJoin. */
  admit(): Pick<FinishJoinRequest, 'tickets' | 'released'> {
    const {branches, max} = this.links.holding;
    for (const branch of this.own.all) if (branches.size < max) branches.add(branch);
    const released = this.#leave((branch) => !branches.has(branch));
    return {released, tickets: this.own.tickets};
  }

  /** Finishes the branches according to the outcome, and releases their sessions. */
  async finish(outcome: OutcomeWord): Promise<void> {
    const {state, links: {reports}} = this;
    // After a COMMIT whose reply is lost, a release would make the agent treat the branch as lost.
    const releasing = this.#release(({guard}) => guard.lost !== undefined);
    const {committed} = await this.own.finish(outcome);
    for (const {resource, finishError} of this.own.all) {
      if (finishError === undefined) continue;
      warn(`transaction ${state.gtrid} is ${outcome}, but this service could not finish its branch in ${resource}, ` +
        'and leaves it to the agent', finishError);
    }
    this.#leave(() => true);
    reports.add(committed);
    await Promise.all([releasing, committed.length > 0 && reports.flush().catch(ignore)]);
  }

  /** Resolves when no session is held any more, and with `needsOutcome` when the wait for the decision has ended too.
   * Undefined: the outcome is not known. Never rejects. */
  async follow(needsOutcome: boolean): Promise<AwaitJoinReply | undefined> {
    const {state, links: {activity: {closed}, holding, newer}} = this;
    if (this.own.all.length === 0 && (!needsOutcome || newer.isOutdated(state.gtrid))) return undefined;
    const stop = new Stop();
    const decision = this.calls.awaitOutcome(needsOutcome ? closed : stop);
    const held = this.#hold(decision).catch((error: unknown) => {
      warn(`the held sessions of transaction ${state.gtrid} are left to the agents`, error);
      this.#leave(() => true);
    });
    holding.running.add(held);
    await this.links.activity.poll(held);
    holding.running.delete(held);
    stop.abort(null);
    return decision;
  }

  async #hold(decision: Promise<AwaitJoinReply | undefined>): Promise<void> {
    const {activity: {closed}, holding} = this.links;
    const until = new Deadline(holding.ms);
    const releasing = [];
    for (let waitMs = HOLD_MIN_MS; this.own.all.length > 0; waitMs = CHECK_INTERVAL_MS) {
      const answered = await finishesWithin(decision, Math.min(waitMs, until.left), closed);
      const reply = answered ? await decision : undefined;
      if (isDecided(reply)) {
        await this.#conclude(reply);
      } else {
        const over = answered || until.left === 0 || closed.aborted;
        releasing.push(this.#release(({guard, held}) => over || guard.lost !== undefined || held.pool?.isExhausted()));
      }
    }
    await Promise.all(releasing);
  }

  async #conclude({outcome, heuristic, pending}: AwaitJoinReply & {outcome: OutcomeWord}): Promise<void> {
    const {state, links} = this;
    this.own.verify(pending);
    await this.finish(outcome);
    const verdict = state.vanished.length > 0 && !heuristic ? await awaitVerdict(state, links) : undefined;
    if (heuristic || verdict?.heuristic) warn(heuristicOutcome(state.gtrid).message);
    else if (verdict?.why) warn(`transaction ${state.gtrid} is not known to have committed: ${verdict.why}`);
  }

  async #release(which: (branch: OwnBranch) => boolean | undefined): Promise<void> {
    const released = this.#leave(which);
    if (released.length > 0) await this.calls.release(released);
  }

  /** Closes a session that is still tied to its branch. Returns the gids. */
  #leave(which: (branch: OwnBranch) => boolean | undefined): string[] {
    return this.own.take(which).all.map((branch) => {
      this.links.holding.branches.delete(branch);
      branch.leave();
      return branch.branch.gid;
    });
  }
}
