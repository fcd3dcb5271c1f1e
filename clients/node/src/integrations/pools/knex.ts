// Knex keeps a pool of its own, behind its client's acquireConnection and releaseConnection.
import {KNEX_TIMEOUT} from '../../drivers/borrower.js';
import {borrowerOf} from '../../drivers/handle.js';
import {checkSupported, KNEX_DISPOSED} from '../../values/library-internals.js';
import {patch} from '../../values/patch.js';
import {inLocalCall, unscoped} from '../../values/scope.js';
import {isReplaced, mayUseConnection} from './checkout-hooks.js';
import {routeRelease} from './driver-pools.js';
import {SharedPool} from './shared-pool.js';

export interface KnexClient {
  readonly pool?: object;
  acquireConnection(): Promise<{[KNEX_DISPOSED]?: unknown}>;
  releaseConnection(connection: object): unknown;
}

export function shareKnex(client: KnexClient): SharedPool {
  checkSupported('Knex', client);
  let hook = isReplaced(client, 'acquireConnection') ? 'a wrapper of acquireConnection()' : undefined;
  // This pool does not list its listeners.
  patch(client.pool ?? {}, 'on', (original, args) => {
    if (args[0] === 'acquireSuccess' && mayUseConnection(args[1])) hook ??= 'a listener of acquireSuccess';
    return original(...args);
  });
  const shared = new SharedPool(async () => {
    const connection = await client.acquireConnection();
    return {connection, release: (closed) => {
      // Knex logs this mark as a warning. It recognizes a closed connection of mysql2 without it.
      if (closed && !('threadId' in connection)) connection[KNEX_DISPOSED] = 'closed by Assent';
      return client.releaseConnection(connection);
    }};
  }, () => hook);
  patch(client, 'acquireConnection', (original) => shared.checkOut(original));
  routeRelease(client, 'releaseConnection');
  // The cancellation misses a statement that is still waiting for its turn on the shared connection.
  patch(client, 'cancelQuery', (original, args) => {
    borrowerOf(args[0])?.abort(KNEX_TIMEOUT);
    return unscoped(() => original(...args));
  });
  patch(client, 'transaction', (original, args) => inLocalCall(() => original(...args)));
  return shared;
}
