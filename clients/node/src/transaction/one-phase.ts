// Commits a transaction with one writer in that writer's database (docs/internals/protocols.md 5.6).
import type {Links} from '../branch/links.js';
import type {OwnBranch} from '../branch/own-branch.js';
import type {OwnBranches} from '../branch/own-branches.js';
import {hasCondition} from '../drivers/driver-errors.js';
import type {Ticket} from '../generated/messages.js';
import {deniedWork, isDenied} from '../transport/failure.js';
import {AssentError} from '../values/errors.js';
import {UNKNOWN, unknownBecause, type Outcome} from '../values/outcome.js';
import {Deadline} from '../values/time.js';
import type {EndingCalls} from './ending-calls.js';
import type {State} from './state.js';

export class OnePhaseCommit {
  /** The database can no longer determine whether the local COMMIT took effect. */
  unprovable = false;
  #tickets: readonly Ticket[] = [];

  constructor(readonly state: State, readonly links: Links, readonly own: OwnBranches, readonly calls: EndingCalls) {}

  /** Undefined: nothing was committed. Continue with two phases, or roll back if the transaction is doomed. */
  async attempt(): Promise<Outcome | undefined> {
    const {state, links, own} = this;
    const writer = own.onlyUsed;
    if (!writer || state.hasOtherWork || !state.obtained?.plan.allowsOnePhase(writer.held)) return undefined;
    const ticket = state.mayCommit() ? await writer.checkAlone() : undefined;
    if (!ticket || !state.mayCommit()) return undefined;
    this.#tickets = [ticket, ...own.tickets];
    const {outcome, onePhase, failure} = await this.calls.commit(
      {localCommit: 'WANTED', tickets: this.#tickets, giveUp: new Deadline(links.commitForMs), signal: state.signal});
    if (outcome.outcome === 'ABORTED') {
      await own.abandon();
      return outcome;
    }
    // A rollback that has started meanwhile sends NEVER, so nothing may be awaited between here and the COMMIT.
    if (!state.mayCommit() || onePhase === 'DECLINED') return undefined;
    if (onePhase === 'GRANTED') return this.#commit(writer);
    if (failure && isDenied(failure)) state.doom('BRANCH_VOTED_NO', deniedWork(failure, {gtrid: state.gtrid}));
    state.doom('CLIENT_ROLLBACK', new AssentError('UNAVAILABLE',
      `the coordinator did not permit the commit: ${outcome.why ?? outcome.outcome}`,
      {gtrid: state.gtrid, retryable: true}));
    return undefined;
  }

  /** Asks for the result of a local COMMIT that may have been sent. */
  async resolve(forMs: number): Promise<Outcome> {
    const {outcome, onePhase} =
      await this.calls.commit({localCommit: 'SENT', tickets: this.#tickets, giveUp: new Deadline(forMs)});
    this.unprovable = outcome.outcome === 'UNKNOWN' && onePhase === 'UNPROVABLE';
    return this.unprovable ? unknownBecause('the database cannot prove whether its COMMIT took effect') : outcome;
  }

  async #commit(writer: OwnBranch): Promise<Outcome | undefined> {
    const {state, links} = this;
    state.commitSent = state.localCommitSent = true;
    const error = await writer.commitAlone();
    if (!error) {
      links.reports.add([writer.branch.gid]);
      return {...UNKNOWN, outcome: 'COMMITTED', applied: true};
    }
    state.doom('BRANCH_VOTED_NO', error);  // Explains an abort, if that is the outcome.
    if (!hasCondition('COMMIT_REJECTED', 'COMMIT', error.cause)) return this.resolve(links.commitForMs);
    state.commitSent = state.localCommitSent = false;
    return undefined;
  }
}
