// TypeORM's driver creates its pools itself, and lends from them through two methods.
import {checkSupported} from '../../values/library-internals.js';
import {patch} from '../../values/patch.js';
import {inLocalCall} from '../../values/scope.js';
import {hookOfDriverPool, isReplaced} from './checkout-hooks.js';
import {SharedPool} from './shared-pool.js';

interface Pooled { release: (closed?: boolean) => void }
/** On PostgreSQL it is a pair with the release function. */
type Obtained = Pooled | [Pooled, Pooled['release']];

export interface DataSource {
  readonly options: {readonly type: string; readonly isolationLevel?: string};
  readonly driver: {obtainMasterConnection(): Promise<Obtained>};
  readonly manager: object;
}

const connectionIn = (obtained: Obtained): Pooled => Array.isArray(obtained) ? obtained[0] : obtained;

export function shareTypeorm(source: DataSource): SharedPool {
  checkSupported('TypeORM', source);
  const {driver, options} = source;
  const wrapped = isReplaced(driver, 'obtainMasterConnection');
  const hook = (): string | undefined => {
    if (wrapped) return 'a wrapper of obtainMasterConnection()';
    const {master, pool} = driver as {master?: object; pool?: object};
    return master ? hookOfDriverPool(master, 'connect') : pool && hookOfDriverPool(pool, 'getConnection');
  };
  const shared = new SharedPool(async () => {
    const connection = connectionIn(await driver.obtainMasterConnection());
    return {connection, release: (closed) => { connection.release(closed); }};
  }, hook, options.isolationLevel);
  for (const method of ['obtainMasterConnection', 'obtainSlaveConnection']) {
    patch(driver, method, async (original) => {
      const handle = await shared.borrow() as Pooled | undefined;
      if (handle) return options.type === 'postgres' ? [handle, handle.release] : handle;
      const obtained = await shared.waitFor(original) as Obtained;
      shared.watch(connectionIn(obtained));
      return obtained;
    });
  }
  // Entity listeners and subscribers run inside the local transaction of these methods.
  for (const method of ['transaction', 'save', 'remove', 'softRemove', 'recover']) {
    patch(source.manager, method, (original, args) => inLocalCall(() => original(...args)));
  }
  return shared;
}
