// Sequelize 6 keeps a pool of its own in its connection manager.
import {borrowerOf, deriveHandle} from '../../drivers/handle.js';
import {checkSupported} from '../../values/library-internals.js';
import {patch} from '../../values/patch.js';
import {inLocalCall} from '../../values/scope.js';
import {isReplaced} from './checkout-hooks.js';
import {routeRelease} from './driver-pools.js';
import {SharedPool} from './shared-pool.js';

export interface Sequelize {
  readonly options: {readonly isolationLevel?: string};
  readonly connectionManager: {
    getConnection(options: object): Promise<object>;
    releaseConnection(connection: object): unknown;
    destroyConnection(connection: object): unknown;
  };
  getQueryInterface(): object;
  hasHook(name: string): boolean;
}

// findOrCreate survives a duplicate key through a temporary function on PostgreSQL, which cannot be prepared, and by
// catching the error on MariaDB, which would prevent the commit. A savepoint around the INSERT works on both.
function insertUnderSavepoint(sequelize: Sequelize): void {
  patch(sequelize.getQueryInterface(), 'insert', (original, args) => {
    const options = args[3] as {exception?: boolean; transaction?: {connection?: object}} | undefined;
    const handle = options?.transaction?.connection;
    const borrower = borrowerOf(handle);
    if (!options?.exception || !options.transaction || !handle || !borrower) return original(...args);
    const connection = deriveHandle(handle, (operation) => { borrower.submit({...operation, keepOnError: true}); });
    const transaction: unknown = Object.create(options.transaction, {connection: {value: connection}});
    // The driver replies before the savepoint is released. Until then, a commit would find the INSERT running.
    return Promise.resolve(original(...args.slice(0, 3), {...options, transaction, exception: false}))
      .finally(() => new Promise((resolve) => {
        const succeed = (): void => { resolve(undefined); };
        const start = (done: () => void): void => { done(); succeed(); };
        borrower.submit({sql: 'findOrCreate', kind: 'protocol', start, succeed, fail: succeed});
      }));
  });
}

export function shareSequelize(sequelize: Sequelize): SharedPool {
  checkSupported('Sequelize', sequelize);
  const manager = sequelize.connectionManager;
  const wrapper = isReplaced(manager, 'getConnection') ? 'a wrapper of getConnection()' : undefined;
  const hook = (): string | undefined => sequelize.hasHook('afterPoolAcquire') ? 'a hook afterPoolAcquire' : wrapper;
  const shared = new SharedPool(async () => {
    const connection = await manager.getConnection({type: 'write', useMaster: true});
    return {connection, release: (closed) => manager[closed ? 'destroyConnection' : 'releaseConnection'](connection)};
  }, hook, sequelize.options.isolationLevel);
  patch(manager, 'getConnection', (original, args) => shared.checkOut(() => original(...args)));
  routeRelease(manager, 'releaseConnection');
  routeRelease(manager, 'destroyConnection', 'destroy');
  patch(sequelize, 'transaction', (original, args) => {
    // With a parent it is a savepoint, and checks out no connection.
    const nested = (args[0] as {transaction?: unknown} | undefined)?.transaction;
    return nested ? original(...args) : inLocalCall(() => original(...args));
  });
  insertUnderSavepoint(sequelize);
  return shared;
}
