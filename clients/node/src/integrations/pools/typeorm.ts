// TypeORM's driver creates its pools itself, and lends from them through two methods.
import {checkSupported} from '../../values/library-internals.js';
import {patch} from '../../values/patch.js';
import {inLocalCall} from '../../values/scope.js';
import {warn} from '../../values/warnings.js';
import {SharedPool, transactionOf} from './shared-pool.js';

interface Pooled { release: (closed?: boolean) => void }
/** On PostgreSQL it is a pair with the release function. */
type Obtained = Pooled | [Pooled, Pooled['release']];

interface QueryRunner {
  readonly databaseConnection?: object;
  readonly broadcaster: {broadcast(event: string): Promise<void>};
  data: unknown;
  release(): Promise<void>;
}

export interface DataSource {
  readonly options: {readonly type: string; readonly isolationLevel?: string};
  readonly driver: {obtainMasterConnection(): Promise<Obtained>};
  readonly manager: object;
  readonly subscribers: readonly {afterTransactionCommit?: unknown}[];
  createQueryRunner(): QueryRunner;
}

const AFTER_COMMIT = 'AfterTransactionCommit';

const connectionIn = (obtained: Obtained): Pooled => Array.isArray(obtained) ? obtained[0] : obtained;

function deferCommitEvent(source: DataSource, runner: QueryRunner): QueryRunner {
  patch(runner.broadcaster, 'broadcast', (original, args) => {
    const tx = args[0] === AFTER_COMMIT && transactionOf(runner.databaseConnection);
    if (!tx || !source.subscribers.some((one) => one.afterTransactionCommit)) return original(...args);
    const {data} = runner;
    tx.afterCommit(async () => {
      // The original runner has been released by then, and subscribers may run queries.
      const fresh = Object.assign(source.createQueryRunner(), {data});
      await fresh.broadcaster.broadcast(AFTER_COMMIT).finally(() => fresh.release());
    });
    return Promise.resolve();
  });
  return runner;
}

/**
 * typeorm-transactional exports neither its hooks nor the propagation of a call, and its REQUIRES_NEW is the same call
 * as its NESTED. Programs that use neither are correct, so this can only warn. The library replaces the property
 * `manager` with a getter.
 */
function warnOfTransactional(source: DataSource): () => void {
  let warned = false;
  return () => {
    if (warned || !Object.getOwnPropertyDescriptor(source, 'manager')?.get) return;
    warned = true;
    warn('on an attached DataSource, a transaction of typeorm-transactional is a savepoint: runOnTransactionCommit ' +
      'does not wait for the global commit, and REQUIRES_NEW is rolled back with it. Use ' +
      'currentTransaction().afterCommit(hook) and outside(work)');
  };
}

export function shareTypeorm(source: DataSource): SharedPool {
  checkSupported('TypeORM', source);
  const {driver, options} = source;
  const shared = new SharedPool(async () => {
    const connection = connectionIn(await driver.obtainMasterConnection());
    return {connection, release: (closed) => { connection.release(closed); }};
  }, options.isolationLevel);
  for (const method of ['obtainMasterConnection', 'obtainSlaveConnection']) {
    patch(driver, method, async (original) => {
      const handle = await shared.borrow() as Pooled | undefined;
      if (handle) return options.type === 'postgres' ? [handle, handle.release] : handle;
      const obtained = await shared.waitFor(original) as Obtained;
      shared.watch(connectionIn(obtained));
      return obtained;
    });
  }
  patch(driver, 'createQueryRunner', (original, args) => deferCommitEvent(source, original(...args) as QueryRunner));
  const warnOnce = warnOfTransactional(source);
  // Entity listeners and subscribers run inside the local transaction of these methods.
  for (const method of ['transaction', 'save', 'remove', 'softRemove', 'recover']) {
    patch(source.manager, method, (original, args) => inLocalCall(() => {
      if (method === 'transaction' && shared.isShared()) warnOnce();
      return original(...args);
    }));
  }
  return shared;
}
