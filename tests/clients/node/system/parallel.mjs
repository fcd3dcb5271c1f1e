// Parallel commit on real servers.
import assert from 'node:assert/strict';
import pg from 'pg';
import {assertKept, client, fail, insert, POSTGRESQL_URL, RESOURCES, test} from './fixture.mjs';

const protocol = 'parallel';

test('parallel commit of transactions and batches', async () => {
  const write = (tx, id) => Promise.all(RESOURCES.map((resource) => tx.execute(resource, insert(id))));
  // The later ones are begun ahead.
  for (const id of [1, 2, 3]) await client.transaction({protocol, acknowledge: 'decided'}, (tx) => write(tx, id));
  await assert.rejects(client.transaction({protocol}, (tx) => write(tx, 4).then(fail)), /mine/);
  await client.batch(RESOURCES.map((resource) => ({resource, sql: insert(5)})), {protocol});
  for (const resource of RESOURCES) await assertKept(resource, [1, 2, 3, 5]);
});

test('parallel commit refuses an attached pool', async (t) => {
  const pool = client.attach('bank_pg', new pg.Pool({connectionString: POSTGRESQL_URL}));
  t.after(() => pool.end());
  const work = t.mock.fn(() => pool.query(insert(1)));
  await assert.rejects(client.transaction({protocol}, work));
  assert.equal(work.mock.callCount(), 1);
  await assertKept('bank_pg', []);
});
