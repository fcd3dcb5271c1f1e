// A prepared branch that no longer exists may have been committed by its agent, or rolled back by another session. The
// agent determines which.
import type {SharedState} from '../branch/shared-state.js';
import type {Links} from '../branch/links.js';
import {Get, type BranchState, type GetReply, type GetRequest} from '../generated/messages.js';
import {isSettled, readTransaction, unknownBecause, type Outcome} from '../values/outcome.js';
import {ignore} from '../values/patch.js';
import {Deadline} from '../values/time.js';

const CONFIRMED: readonly BranchState[] = ['COMMITTED', 'READ_ONLY'];
const HEURISTIC: readonly BranchState[] = ['HEURISTIC_ROLLBACK', 'HEURISTIC_COMMIT', 'HAZARD'];

/** Undefined: the outcome, or the end of a vanished branch, is not known yet. */
export function verdictIn({transaction}: GetReply, {vanished}: SharedState): Outcome | undefined {
  if (!transaction || !isSettled(transaction)) return undefined;
  const known = readTransaction(transaction);
  const {branches} = transaction;
  if (known.heuristic || branches.some(({state}) => HEURISTIC.includes(state))) return {...known, heuristic: true};
  const confirmed = branches.filter(({state}) => CONFIRMED.includes(state)).map(({gid}) => gid);
  return known.applied || vanished.every(({gid}) => confirmed.includes(gid)) ? known : undefined;
}

/** The agent must not interpret the absence of a vanished branch as this client's commit. */
export const verdictRequest = ({gtrid, vanished}: SharedState): GetRequest =>
  ({gtrid, missing: vanished.map(({gid}) => gid)});

/** Never rejects. */
export async function awaitVerdict(state: SharedState, {coordinators, commitForMs}: Links): Promise<Outcome> {
  const answer = await coordinators.call(Get, verdictRequest(state),
    {giveUp: new Deadline(commitForMs), settled: (reply) => verdictIn(reply, state) !== undefined}).catch(ignore);
  const resources = state.vanished.map(({resource}) => resource).join(', ');
  return (answer?.reply && verdictIn(answer.reply, state)) ?? unknownBecause(
    `another session has ended its prepared branch in ${resources}, and the agent has not confirmed the commit`);
}
