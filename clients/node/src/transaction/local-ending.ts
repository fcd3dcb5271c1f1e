// Ends a transaction that was not promoted, with its database's own COMMIT or ROLLBACK.
import type {OwnBranches} from '../branch/own-branches.js';
import {UNKNOWN, unknownBecause, type Outcome} from '../values/outcome.js';
import type {State} from './state.js';

export class LocalEnding {
  #outcome: Promise<Outcome> | undefined;

  constructor(readonly state: State, readonly own: OwnBranches) {}

  /** Commits unless the transaction has failed. Every call gets the first one's outcome. */
  end(): Promise<Outcome> { return this.#outcome ??= this.#end(); }

  async #end(): Promise<Outcome> {
    const {state, own} = this;
    state.ended = true;
    if (state.signal.aborted) state.doom('CLIENT_ROLLBACK', state.signal.reason);
    if (own.firstFailure) state.doom('BRANCH_VOTED_NO', own.firstFailure.error);
    const outcome = state.mayCommit() ? await this.#commit() : 'ABORTED';
    if (outcome !== 'COMMITTED') await own.abandon();
    return outcome === 'UNKNOWN' ? unknownBecause(own.firstFailure?.error.message ?? '') :
      {...UNKNOWN, outcome, applied: outcome === 'COMMITTED'};
  }

  /** Only in the test mode is there more than one. */
  async #commit(): Promise<'COMMITTED' | 'ABORTED' | 'UNKNOWN'> {
    const {state, own} = this;
    state.commitSent = true;
    let kept: string | undefined;
    for (const branch of own.local) {
      const outcome = await branch.commitLocally();
      if (outcome === 'COMMITTED') {
        kept = branch.resource;
        continue;
      }
      state.doom('BRANCH_VOTED_NO', branch.failure?.error);
      state.escapedIn ??= kept;
      state.commitSent = outcome === 'UNKNOWN';
      return outcome;
    }
    return 'COMMITTED';
  }
}
