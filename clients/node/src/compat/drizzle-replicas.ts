// Sends the reads of an attached result of Drizzle's withReplicas to the primary.
import {routeRelease, type Pooled} from '../integrations/pools/driver-pools.js';
import type {SharedPool} from '../integrations/pools/shared-pool.js';
import {callBack, can, ignore, patch, type Callback} from '../values/patch.js';
import {warn} from '../values/warnings.js';

interface Drizzle {
  readonly $client: object;
  readonly $primary?: object;
  readonly $replicas?: readonly {readonly $client?: object}[];
}

/** Inside a transaction, a replica's pool lends the primary's connection, so that reads see and lock its data.
 * False: `replica` is not a pool. */
function routeReplica(replica: object, primary: SharedPool): boolean {
  const {pool = replica} = replica as {pool?: object};  // mysql2/promise wraps the pool of the callback API.
  const method = 'totalCount' in pool ? 'connect' : 'getConnection';
  if (!can(pool, method)) return false;
  if (method === 'getConnection') routeRelease(pool, 'releaseConnection');
  patch(pool, method, (original, args) => {
    const borrowed = primary.borrow();
    if (!borrowed) return original(...args);
    if (!args[0]) return borrowed;
    callBack(borrowed.then((handle) => [handle, (handle as Pooled).release]), args[0] as Callback, undefined, ignore);
    return undefined;
  });
  return true;
}

export function patchDrizzle(db: Drizzle, shared: SharedPool): void {
  if (!db.$primary) return;
  const routed = db.$replicas?.map(({$client = {}}) => $client === db.$client || routeReplica($client, shared));
  if (!routed?.every(Boolean)) {
    warn('reads on the replicas of withReplicas run outside the transaction: read through db.$primary, or use a ' +
      'version of Drizzle that has db.$replicas, with a pool for each replica');
  }
}
