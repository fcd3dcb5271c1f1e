// Recognizes pools and framework instances by their methods, so that this package imports none of them.
import {invalid} from '../../values/errors.js';
import {mysql2Checkouts, takesCallbacks} from '../../values/library-internals.js';
import {can, patch} from '../../values/patch.js';
import {inLocalCall} from '../../values/scope.js';
import {isMariadbPool, shareMariadbPool, shareMysqlPool, sharePgPool} from './driver-pools.js';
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

export const isKnexClient = (source: unknown): boolean => can(source, 'queryCompiler', 'queryBuilder');
export const isSequelize = (source: object): boolean => can(source, 'getQueryInterface');
export const isTypeorm = (source: {driver?: object}): boolean =>
  Boolean(source.driver) && can(source, 'createQueryRunner');

function shareDrizzle(db: {$client: object}): SharedPool | undefined {
  patch(db, 'transaction', (original, args) => inLocalCall(() => original(...args)));
  return poolOf(db.$client);
}

function share(source: object): SharedPool | undefined {
  const {client, pool, $client, transacting} = source as Record<string, object | undefined>;
  if (can(client, 'queryCompiler')) return poolOf(client);
  if (isKnexClient(source)) {
    if (transacting) throw invalid('this Knex object is already in a transaction: pass the Knex instance');
    return shareKnex(source as never);
  }
  if (isSequelize(source)) return shareSequelize(source as never);
  if (isTypeorm(source)) return shareTypeorm(source as never);
  if (can(source, 'selectFrom')) throw invalid('Kysely does not expose its pool: pass the pool that its dialect uses');
  if ($client) return shareDrizzle(source as never);
  if (can(pool, 'getConnection', 'promise')) return poolOf(pool);  // mysql2/promise.
  const namespace = namespaceOf(source);
  if (namespace) return poolOf(namespace);
  if (isMariadbPool(source)) {
    throw invalid('query() on a pool of the package mariadb cannot be guarded: pass a pool of mysql2');
  }
  if (can(source, 'getConnection')) return shareMysqlPool(source as never, takesCallbacks(source));
  return 'totalCount' in source && can(source, 'connect') ? sharePgPool(source as never) : undefined;
}

const mariadbPools = new WeakMap<object, SharedPool>();

/** Lets the members of scopes check out from the source's pool. Undefined if it has none. */
export function manage(source: object): SharedPool | undefined {
  if (isMariadbPool(source) && !mariadbPools.has(source)) mariadbPools.set(source, shareMariadbPool(source as never));
  const pool = sharedPoolOf(source);
  if (pool) pool.managed = true;
  return pool;
}

export const sharedPoolOf = (source: object): SharedPool | undefined => mariadbPools.get(source) ?? poolOf(source);

interface Lender {
  readonly totalCount?: number;
  readonly idleCount: number;
  readonly using?: number;
  numUsed?(): number;
}

/** Whether a pool, or the pool of a framework instance, has lent a connection. */
export function hasCheckouts(source: object | undefined): boolean {
  if (!source) return false;
  const lender = source as Lender & Record<string, object | undefined>;
  if (lender.totalCount !== undefined) return lender.totalCount > lender.idleCount;
  if ((lender.numUsed?.() ?? lender.using ?? mysql2Checkouts(source)) > 0) return true;
  // The steps from Knex, Sequelize, TypeORM and mysql2/promise to their pools.
  return hasCheckouts(lender.pool ?? lender.master ?? lender.write ??
    lender.connectionManager ?? lender.driver ?? lender.client);
}

/** Undefined if `source` is neither a pool nor a framework instance. */
export function poolOf(source: unknown): SharedPool | undefined {
  if ((typeof source !== 'object' && typeof source !== 'function') || source === null) return undefined;
  if (source instanceof SharedPool) return source;
  if (!pools.has(source)) pools.set(source, share(source));
  return pools.get(source);
}
