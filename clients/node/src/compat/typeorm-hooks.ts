// Makes the afterTransactionCommit subscribers of an attached DataSource wait for the global commit.
import {transactionOf, type SharedPool} from '../integrations/pools/shared-pool.js';
import {patch} from '../values/patch.js';
import {warn} from '../values/warnings.js';

interface QueryRunner {
  readonly databaseConnection?: object;
  readonly broadcaster: {broadcast(event: string): Promise<void>};
  data: unknown;
  release(): Promise<void>;
}

interface DataSource {
  readonly driver: object;
  readonly manager: object;
  readonly subscribers: readonly {afterTransactionCommit?: unknown}[];
  createQueryRunner(): QueryRunner;
}

const AFTER_COMMIT = 'AfterTransactionCommit';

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

export function patchTypeorm(source: DataSource, shared: SharedPool): void {
  const {driver, manager} = source;
  patch(driver, 'createQueryRunner', (original, args) => deferCommitEvent(source, original(...args) as QueryRunner));
  const warnOnce = warnOfTransactional(source);
  patch(manager, 'transaction', (original, args) => {
    if (shared.isShared()) warnOnce();
    return original(...args);
  });
}
