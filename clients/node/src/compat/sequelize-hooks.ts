// Makes the afterCommit hooks of an attached Sequelize instance wait for the global commit.
import type {Sequelize} from '../integrations/pools/sequelize.js';
import {transactionOf} from '../integrations/pools/shared-pool.js';
import {commitHooksOf} from '../values/library-internals.js';
import {patch} from '../values/patch.js';

interface LocalTransaction {
  readonly connection?: object;
  readonly parent?: LocalTransaction;
}

export function patchSequelize(sequelize: Sequelize): void {
  patch(sequelize.getQueryInterface(), 'commitTransaction', async (original, args) => {
    const local = args[0] as LocalTransaction;
    const tx = transactionOf(local.connection);
    if (!tx) return original(...args);
    const hooks = commitHooksOf(local).splice(0).map((hook) => () => hook.call(local, local));
    const result = await original(...args);
    if (local.parent) commitHooksOf(local.parent).push(...hooks);
    else for (const hook of hooks) tx.afterCommit(hook);
    return result;
  });
}
