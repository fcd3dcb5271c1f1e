// Pools of the drivers, which Kysely and Drizzle use too. Their query methods check out through the patched method.
import {AsyncResource} from 'node:async_hooks';
import {promisify} from 'node:util';
import {CLOSED} from '../../drivers/borrower.js';
import {unwrap} from '../../drivers/drivers.js';
import {borrowerOf} from '../../drivers/handle.js';
import {sqlIn} from '../../drivers/promise-driver.js';
import {hasLeftPool} from '../../values/library-internals.js';
import {callBack, can, ignore, patch, type Callback, type Method} from '../../values/patch.js';
import {unscoped} from '../../values/scope.js';
import {checkBypass} from './bypass.js';
import {hookOfDriverPool, noteUnpatched, onAcquire} from './checkout-hooks.js';
import {SharedPool} from './shared-pool.js';

export interface Pooled { release: (closed?: boolean) => unknown }

/** Its event `acquire` passes an internal object, and its query methods do not call getConnection. */
export const isMariadbPool = (pool: object): boolean => can(pool, 'getConnection', 'activeConnections');

function route(pool: object, method: string, shared: SharedPool): SharedPool {
  noteUnpatched(pool, method);
  // The application may have bound or promisified the method before it was patched.
  if (!isMariadbPool(pool)) onAcquire(pool, (connection) => shared.watch(connection));
  patch(pool, method, (original, args) => {
    if (args[0] && typeof args[0] !== 'function') return original(...args);  // Selects another pool of a cluster.
    const callback = args[0] as Callback | undefined;
    if (!callback) return shared.checkOut(original);
    const borrowed = shared.borrow();
    if (borrowed) {
      callBack(borrowed.then((handle) => [handle, (handle as Pooled).release]), callback, undefined, ignore);
      return undefined;
    }
    const endWait = shared.waiters.add();
    // Without the binding, a waiting checkout would run in the scope of the code that releases a connection.
    const served = AsyncResource.bind((error: unknown, connection?: object, ...rest: unknown[]) => {
      endWait();
      callback(error, connection && shared.watch(connection), ...rest);
    });
    try {
      return unscoped(() => original(served));
    } catch (error) {
      endWait();
      throw error;
    }
  });
  return shared;
}

/** Makes a pool's method that takes a connection back accept handles. */
export function routeRelease(pool: object, method: string, action: 'release' | 'destroy' = 'release'): void {
  patch(pool, method, (original, args) => {
    const borrower = borrowerOf(args[0]);
    if (!borrower) return unscoped(() => original(...args));
    if (action === 'release') borrower.release();
    else borrower.abort(CLOSED);
    return Promise.resolve();
  });
}

export function sharePgPool(pool: {connect(): Promise<Pooled>}): SharedPool {
  return route(pool, 'connect', new SharedPool(async () => {
    const connection = await pool.connect();
    return {connection, release: (closed) => connection.release(closed)};
  }, () => hookOfDriverPool(pool as object, 'connect')));
}

// In older releases of mysql2, destroy() of the promise API removes the connection from its pool before the handle
// intercepts the call. release() would then leave it open forever.
function releaseToMysqlPool(connection: Pooled): void {
  const core = unwrap(connection) as {destroy(): void};
  if (hasLeftPool(core)) core.destroy();
  else connection.release();
}

/** `callbacks`: getConnection takes a callback instead of returning a promise. */
export function shareMysqlPool(pool: {getConnection: Method}, callbacks: boolean): SharedPool {
  const bound = pool.getConnection.bind(pool);
  const get = callbacks ? promisify(bound) : bound;
  routeRelease(pool, 'releaseConnection');
  const shared: SharedPool = new SharedPool(async () => {
    const connection = await shared.waitFor(get) as Pooled;
    return {connection, release: () => { releaseToMysqlPool(connection); }};
  }, () => hookOfDriverPool(pool as object, 'getConnection'));
  return route(pool, 'getConnection', shared);
}

/** A pool of the package mariadb, which Prisma uses. Only scopes support it. */
export function shareMariadbPool(pool: {getConnection: Method}): SharedPool {
  const shared = shareMysqlPool(pool, false);
  for (const method of ['query', 'execute', 'batch', 'importFile']) {
    patch(pool, method, (original, args) => {
      const error = checkBypass(shared, sqlIn(args[0]) ?? method, false);
      return error ? Promise.reject(error) : original(...args);
    });
  }
  return shared;
}
