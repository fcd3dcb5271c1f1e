// Recognizes pools and framework instances by their methods, so that this package imports none of them.
import {invalid} from '../../values/errors.js';
import {takesCallbacks} from '../../values/library-internals.js';
import {can, patch} from '../../values/patch.js';
import {inLocalCall} from '../../values/scope.js';
import {warn} from '../../values/warnings.js';
import {routeReplica, shareMysqlPool, sharePgPool} from './driver-pools.js';
import {shareKnex} from './knex.js';
import {shareSequelize} from './sequelize.js';
import {SharedPool} from './shared-pool.js';
import {shareTypeorm} from './typeorm.js';

const pools = new WeakMap<object, SharedPool | undefined>();

/** The namespace behind a result of `of()` in mysql2/promise. Older releases wrap it in the class of a cluster. */
function namespaceOf(source: unknown): object | undefined {
  const {poolNamespace, poolCluster} = source as Record<string, object | undefined>;
  return poolNamespace ?? (can(poolCluster, 'of') ? undefined : poolCluster);
}

export const isPoolCluster = (source: unknown): boolean => can(source, 'getConnection', 'of') && !namespaceOf(source);

function shareDrizzle(db: {$client: object; $primary?: object; $replicas?: {$client?: object}[]}):
  SharedPool | undefined {
  patch(db, 'transaction', (original, args) => inLocalCall(() => original(...args)));
  const shared = poolOf(db.$client);
  if (!shared || !db.$primary) return shared;
  const routed = db.$replicas?.map(({$client = {}}) => $client === db.$client || routeReplica($client, shared));
  if (!routed?.every(Boolean)) {
    warn('reads on the replicas of withReplicas run outside the transaction: read through db.$primary, or use a ' +
      'version of Drizzle that has db.$replicas, with a pool for each replica');
  }
  return shared;
}

function share(source: object): SharedPool | undefined {
  const {client, driver, pool, $client, transacting} = source as Record<string, object | undefined>;
  if (can(client, 'queryCompiler')) return poolOf(client);
  if (can(source, 'queryCompiler', 'queryBuilder')) {
    if (transacting) throw invalid('this Knex object is already in a transaction: pass the Knex instance');
    return shareKnex(source as never);
  }
  if (can(source, 'getQueryInterface')) return shareSequelize(source as never);
  if (driver && can(source, 'createQueryRunner')) return shareTypeorm(source as never);
  if (can(source, 'selectFrom')) throw invalid('Kysely does not expose its pool: pass the pool that its dialect uses');
  if ($client) return shareDrizzle(source as never);
  if (can(pool, 'getConnection', 'promise')) return poolOf(pool);  // mysql2/promise.
  const namespace = namespaceOf(source);
  if (namespace) return poolOf(namespace);
  if (can(source, 'getConnection', 'activeConnections')) {
    throw invalid('query() on a pool of the package mariadb cannot be guarded: pass a pool of mysql2');
  }
  if (can(source, 'getConnection')) return shareMysqlPool(source as never, takesCallbacks(source));
  return 'totalCount' in source && can(source, 'connect') ? sharePgPool(source as never) : undefined;
}

const mariadbPools = new WeakSet();

/** Lets the members of scopes check out from the source's pool. False if it has none. */
export function manage(source: object): boolean {
  if (!can(source, 'getConnection', 'activeConnections')) return poolOf(source) !== undefined;
  // A pool of the package mariadb, which Prisma uses. Members need only its getConnection.
  if (!mariadbPools.has(source)) shareMysqlPool(source as never, false);
  mariadbPools.add(source);
  return true;
}

/** Undefined if `source` is neither a pool nor a framework instance. */
export function poolOf(source: unknown): SharedPool | undefined {
  if ((typeof source !== 'object' && typeof source !== 'function') || source === null) return undefined;
  if (source instanceof SharedPool) return source;
  if (!pools.has(source)) pools.set(source, share(source));
  return pools.get(source);
}
