// Only a transaction whose Begin names a connection can commit in one phase, but a pool's connection is not known
// before its first use. Begin cannot wait for that, because `tx.gtrid` is synchronous. So a transaction whose gtrid is
// still unused is exchanged for one that names the connection. Under load both are begun ahead, and this costs no call.
import type {Registered} from '../branch/branch-sql.js';
import type {Held} from '../branch/connections.js';
import {ignore} from '../values/patch.js';
import {obtain, type Obtained} from './begin-calls.js';
import {BeginPlan} from './begin-plan.js';
import type {State} from './state.js';

// The coordinator's deadline may be later than the client's by this much.
const LATE_MAX_MS = 1000;
// A transaction loses the time that it waits for its next user, which matters if its timeout is shorter than this.
const REUSE_MIN_MS = 10_000;

const isUntouched = (state: State): boolean =>
  !state.pinned && !state.ended && !state.doomed && state.deadline.left > 0;

function putBack({plan: {kind, links: {ahead}}, begun}: Obtained): void {
  if (kind !== undefined && (begun.chain > 0 || begun.reply.remainingMs >= REUSE_MIN_MS)) ahead.keep(kind, begun);
  else ahead.discard([begun]).catch(ignore);
}

/** Returns the connection's branch. Undefined: the transaction is unchanged, and the branch must be added to it. */
export async function beginAgain(state: State, resource: string, held: Held): Promise<Registered | undefined> {
  const {obtained: first, deadline: {left}} = state;
  if (!first || !isUntouched(state)) return undefined;
  const {links, options} = first.plan;
  if (options.clientKey || (options.protocol ?? '2pc') !== '2pc') return undefined;
  if (!first.plan.isIntegrated(held) && !first.plan.allowsOnePhase(held)) return undefined;
  const timeoutMs = first.remainingMs - left > LATE_MAX_MS ? left : options.timeoutMs;
  const plan = new BeginPlan(links, {...options, timeoutMs}, new Map([[resource, held]]));
  // AddBranch meets the same problem, and reports it as a failure of this transaction.
  const second = await obtain(plan, Math.min(links.beginForMs, left), state.signal).catch(ignore);
  if (!second) return undefined;
  const [branch] = second.begun.reply.branches;
  if (!branch?.statements || second.begun.reply.isolation !== plan.isolation || !isUntouched(state)) {
    putBack(second);
    return undefined;
  }
  state.adopt(second);
  putBack(first);
  return branch;
}
