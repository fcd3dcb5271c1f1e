// Parallel commit on real servers.
import assert from 'node:assert/strict';
import pg from 'pg';
import {deploy} from './deployment.mjs';
import {assertKept, client, fail, insert, POSTGRESQL_URL, RESOURCES, test} from './fixture.mjs';

const protocol = 'parallel';
const write = (tx, id) => Promise.all(RESOURCES.map((resource) => tx.execute(resource, insert(id))));

test('parallel commit refuses a MariaDB writer without a witness, and does not retry', async (t) => {
  const refusal = {message: /witness = true .* bank_my/, retryable: false};
  const work = t.mock.fn((tx) => write(tx, 1));
  await assert.rejects(client.run({protocol}, work), refusal);
  assert.equal(work.mock.callCount(), 1);
  await assert.rejects(client.batch(RESOURCES.map((resource) => ({resource, sql: insert(1)})), {protocol}), refusal);
  for (const resource of RESOURCES) await assertKept(resource, []);
});

test('parallel commit of transactions and batches', async (t) => {
  const {client} = await deploy(t, {}, {}, {witness: true});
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
