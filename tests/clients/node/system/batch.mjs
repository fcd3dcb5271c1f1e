// client.batch on real servers.
import assert from 'node:assert/strict';
import {randomUUID} from 'node:crypto';
import {deploy} from './deployment.mjs';
import {assertKept, client, decimal, fail, insert, observe, RESOURCES, test} from './fixture.mjs';

const inBoth = (id) => RESOURCES.map((resource) => ({resource, sql: insert(id), expect: 1}));
const assertBoth = (ids) => Promise.all(RESOURCES.map((resource) => assertKept(resource, ids)));

test('client.batch commits, with the parameters and results of tx.execute', async () => {
  const reads = [
    {resource: 'bank_pg', sql: 'SELECT $1::int8 AS a, $2::numeric AS b, $3::timestamptz AS c, $4::int[] AS d',
      parameters: [2n ** 60n, decimal('1.50'), new Date(1e12), [1, null]]},
    {resource: 'bank_my', sql: 'SELECT id, ? AS text FROM items', parameters: ['ä']},
  ];
  const [first, second, ...results] = await client.batch([...inBoth(1), ...reads]);
  assert.deepEqual([first.rowsAffected, second.rowsAffected], [1, 1]);
  assert.deepEqual(results, await client.transaction((tx) =>
    Promise.all(reads.map(({resource, sql, parameters}) => tx.execute(resource, sql, parameters)))));
  await assertBoth([1]);
});

for (const resource of RESOURCES) {
  test(`${resource}: client.batch names the statement that failed or missed its expect`, async () => {
    for (const [statement, code, sqlState] of [[{sql: insert(2), expect: 0}, 'UNEXPECTED_ROW_COUNT'],
      [{sql: insert(1)}, 'STATEMENT_FAILED', resource === 'bank_pg' ? '23505' : '23000']]) {
      const error = await client.batch([...inBoth(1), {resource, ...statement}]).then(fail, (thrown) => thrown);
      assert.deepEqual([error.name, error.failedStatement, error.resource, error.cause?.code, error.sqlState],
        ['AbortedError', 2, resource, code, sqlState]);
    }
    await assertBoth([]);
  });
}

test('client.batch runs once for a key, and refuses an unknown resource', async () => {
  const options = {clientKey: randomUUID()};
  const results = await Promise.all([1, 2, 3].map(() => client.batch(inBoth(1), options)));
  assert.equal(results.filter(Boolean).length, 1);
  await assert.rejects(client.batch([...inBoth(2), {resource: 'other', sql: 'SELECT 1'}]), {code: 'UNKNOWN_RESOURCE'});
  await assertBoth([1]);
});

test('client.batch retries a serialization failure', async (t) => {
  await observe('bank_pg', 'CREATE SEQUENCE attempts');
  t.after(() => observe('bank_pg', 'DROP SEQUENCE attempts'));
  const sql = "DO $$ BEGIN IF nextval('attempts') < 3 THEN RAISE serialization_failure; END IF; END $$";
  const statements = [...inBoth(1), {resource: 'bank_pg', sql}];
  await assert.rejects(client.batch(statements, {retryForMs: 0}), {branchCause: 'SERIALIZATION', retryable: true});
  await client.batch(statements);
  await assertBoth([1]);
});

test('client.batch keeps nothing while the agent is down, and outlasts its restart', async (t) => {
  const {client: other, startAgent, stopAgent} = await deploy(t, {beginForMs: 0});
  await stopAgent();
  await assert.rejects(other.batch(inBoth(1), {retryForMs: 0}), {retryable: true});
  await Promise.all([other.batch(inBoth(2)), startAgent()]);
  await assertBoth([2]);
});
