// Drizzle's withReplicas. A second pool on the same server stands for the replica: it does not see uncommitted rows.
import assert from 'node:assert/strict';
import {withReplicas as mysqlReplicas} from 'drizzle-orm/mysql-core';
import {withReplicas as postgresReplicas} from 'drizzle-orm/pg-core';
import {client, ignore, outside, RESOURCES, test} from '../system/fixture.mjs';
import {withDrizzle} from './models.mjs';

for (const resource of RESOURCES) {
  test(`${resource}: a transaction reads from Drizzle's primary, or attach warns`, async (t) => {
    const postgres = resource === 'bank_pg';
    const [{source, add, get, close}, replica] = [withDrizzle(postgres), withDrizzle(postgres)];
    t.after(() => Promise.all([close(), replica.close()]));
    const db = (postgres ? postgresReplicas : mysqlReplicas)(source, [replica.source]);
    await assert.rejects(client.scope({[resource]: db}, async (all) => {
      await add(1, all[resource]);
      throw new Error(`read ${await get(all[resource])}`);
    }), /read 0/);
    const warnings = t.mock.method(process, 'emitWarning', ignore).mock;
    client.attach(resource, db);
    assert.equal(warnings.calls.some((call) => /withReplicas/.test(call.arguments[0])), !db.$replicas);
    await client.transaction(async () => {
      await add(1, db);
      assert.equal(await get(db.$replicas ? db : db.$primary), 0);
      await assert.rejects(outside(() => get(db)), TypeError);  // The replica has no such row.
    });
  });
}
