// Begins a transaction, and its branches on the application's connections.
import {Held, type Connections} from '../branch/connections.js';
import type {Links} from '../branch/links.js';
import {OwnBranch} from '../branch/own-branch.js';
import {OwnBranches} from '../branch/own-branches.js';
import {invalid} from '../values/errors.js';
import {toProtocol} from '../values/protocols.js';
import {findScope, nestedTransaction} from '../values/scope.js';
import {Deadline, Interrupted} from '../values/time.js';
import {obtain, type Obtained} from './begin-calls.js';
import {checkBeginValues, type BeginOptions} from './begin-options.js';
import {BeginPlan} from './begin-plan.js';
import type {Enlistments} from './enlistments.js';
import {Promotion} from './promotion.js';
import {State} from './state.js';
import {Transaction} from './transaction.js';

export const NO_ISOLATION = 'the coordinator is too old for isolation across databases: upgrade it';

export function checkBegin(options: Omit<BeginOptions, 'isolation'>): void {
  checkBeginValues(options);
  const request = findScope<Enlistments>(({state, servesRequest}) => servesRequest && !state.ended);
  if (request) throw nestedTransaction(request.enlistments.state.gtrid);
}

async function takeAll(links: Links, connections: Connections, signal: AbortSignal | undefined):
  Promise<Map<string, Held>> {
  const taken = new Map<string, Held>();
  try {
    // Connections are checked out one at a time in a fixed order, so that transactions cannot deadlock on the pools.
    for (const resource of Object.keys(connections).sort()) {
      const source = connections[resource] as object;
      taken.set(resource, await Held.take(resource, source, links.poolOf(source), Infinity, signal));
    }
    return taken;
  } catch (error) {
    for (const held of taken.values()) held.release();
    throw error;
  }
}

let localTransactions = 0;

async function beginLocally<Own extends Connections>(links: Links, options: BeginOptions<Own>):
  Promise<Transaction<Own>> {
  const {connections = {}, timeoutMs = 0, signal} = options;
  const state = new State(`local-${++localTransactions}`, '', new Deadline(timeoutMs || Infinity), 'begun', signal);
  state.local = state.enforcesDeadline = true;
  const promotion = new Promotion(state, links, {...options});
  const transaction = new Transaction<Own>(state, links, new OwnBranches(), undefined, promotion);
  try {
    for (const resource of Object.keys(connections).sort()) {
      await transaction.enlistments.offer(resource, (connections as Connections)[resource] as object);
    }
    return transaction;
  } catch (thrown) {
    const error = await transaction.giveUp(thrown);
    await transaction.close();
    throw error;
  }
}

export async function begin<Own extends Connections>(links: Links, options: BeginOptions<Own>):
  Promise<Transaction<Own>> {
  checkBegin(options);
  const {connections = {}, signal, protocol = '2pc', isolation} = options;
  if (!['serializable', 'SERIALIZABLE'].includes(isolation ?? 'serializable')) {
    throw invalid(`isolation is ${JSON.stringify(isolation)}: pass 'serializable', or omit it. tx.open sets the ` +
      'level of one branch, and client.snapshot reads consistently');
  }
  signal?.throwIfAborted();
  const global = Boolean(options.clientKey) || isolation !== undefined || protocol === '3pc';
  if (links.testMode || (!global && (options.localFirst ?? links.localFirst))) {
    return await beginLocally(links, options);
  }
  const held = await takeAll(links, connections, signal);
  let obtained: Obtained;
  try {
    obtained = await obtain(new BeginPlan(links, {...options}, held), links.beginForMs, signal);
  } catch (error) {
    for (const one of held.values()) one.release();
    throw error instanceof Interrupted ? error.reason : error;
  }
  const {reply} = obtained.begun;
  const committed = reply.outcome === 'COMMITTED';
  const state = new State(reply.gtrid, reply.token, new Deadline(obtained.remainingMs),
    committed ? 'committed-before' : 'begun', signal);
  state.adopt(obtained);
  const own = new OwnBranches();
  const transaction = new Transaction<Own>(state, links, own);
  const registered = [...held].map(([resource, one], index) =>
    new OwnBranch(state, resource, reply.branches[index] ?? {gid: '', kind: ''}, one, links.makeGuard,
      one.pool?.attachments.get(links)?.options));
  if (committed) {
    for (const one of held.values()) one.release();
    return transaction;
  }
  for (const branch of registered) own.add(branch);
  const problem = registered.some(({branch}) => !branch.statements) ?
    'the coordinator has not registered the connections with Begin: it is older than this client; use tx.enlist' :
    protocol === '3pc' && reply.protocol !== toProtocol(protocol) ?
      `protocol is '${protocol}', but the coordinator is too old for it: upgrade the coordinator, or use '2pc'` :
      reply.isolation !== obtained.plan.isolation ? NO_ISOLATION : undefined;
  const failure = problem ? {error: invalid(problem)} : await own.open();
  for (const branch of registered) transaction.enlistments.add(branch);
  if (!failure) return transaction;
  const error = await transaction.giveUp(failure.error);
  await transaction.close();
  throw error;
}
