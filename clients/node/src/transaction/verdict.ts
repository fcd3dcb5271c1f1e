// A prepared branch that is gone may have been committed by its agent, or rolled back by anyone. The agent finds out.
import type {Fate} from '../branch/shared-state.js';
import type {Links} from '../branch/links.js';
import {Get, type BranchState, type GetReply, type GetRequest} from '../generated/messages.js';
import {isSettled, readTransaction, unknownBecause, type Outcome} from '../values/outcome.js';
import {ignore} from '../values/patch.js';
import {Deadline} from '../values/time.js';

const CONFIRMED: readonly BranchState[] = ['COMMITTED', 'READ_ONLY'];
const HEURISTIC: readonly BranchState[] = ['HEURISTIC_ROLLBACK', 'HEURISTIC_COMMIT', 'HAZARD'];

/** Undefined: the outcome, or the end of a vanished branch, is not known yet. */
export function verdictIn({transaction}: GetReply, {vanished}: Fate): Outcome | undefined {
  if (!transaction || !isSettled(transaction)) return undefined;
  const known = readTransaction(transaction);
  const {branches} = transaction;
  if (known.heuristic || branches.some(({state}) => HEURISTIC.includes(state))) return {...known, heuristic: true};
  const confirmed = branches.filter(({state}) => CONFIRMED.includes(state)).map(({gid}) => gid);
  return known.applied || vanished.every(({gid}) => confirmed.includes(gid)) ? known : undefined;
}

/** The agent must not take the absence of a vanished branch for this client's commit. */
export const verdictRequest = ({gtrid, vanished}: Fate): GetRequest => ({gtrid, missing: vanished.map(({gid}) => gid)});

/** Never rejects. */
export async function awaitVerdict(fate: Fate, {coordinators, commitForMs}: Links): Promise<Outcome> {
  const answer = await coordinators.call(Get, verdictRequest(fate),
    {giveUp: new Deadline(commitForMs), settled: (reply) => verdictIn(reply, fate) !== undefined}).catch(ignore);
  const resources = fate.vanished.map(({resource}) => resource).join(', ');
  return (answer?.reply && verdictIn(answer.reply, fate)) ?? unknownBecause(
    `another session has ended its prepared branch in ${resources}, and the agent has not confirmed the commit`);
}
