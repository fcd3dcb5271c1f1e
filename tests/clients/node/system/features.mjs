// Batches, expect, ask, named locks and after-commit hooks, on real servers.
import assert from 'node:assert/strict';
import {once} from 'node:events';
import {assertKept, client, fail, HANG_TIMEOUT_MS, insert, observe, RESOURCES, test} from './fixture.mjs';

for (const resource of RESOURCES) {
  test(`${resource}: a batch returns each result, and checks expect`, async () => {
    await client.transaction(async (tx) => {
      const results = await tx.executeBatch(resource,
        [{sql: insert(1), expect: 1}, {sql: insert(2)}, {sql: 'SELECT id FROM items ORDER BY id', expect: 2}]);
      assert.deepEqual(results[2].rows, [{id: 1}, {id: 2}]);
      await tx.execute(resource, insert(3), [], {expect: 1});
    });
    await assert.rejects(client.transaction((tx) =>
      tx.execute(resource, 'DELETE FROM items', [], {expect: 1, last: true})), /3 rows, expected 1/);
    await assertKept(resource, [1, 2, 3]);
  });
}

test('ask combines all databases, and never returns a part', async () => {
  for (const resource of RESOURCES) await observe(resource, insert(21));
  const {rows} = await client.ask('SELECT id FROM items', {reduce: 'sum', limitMs: HANG_TIMEOUT_MS});
  assert.deepEqual(rows.map(({id}) => Number(id)), [42]);
  await assert.rejects(client.ask('SELECT pg_backend_pid()'), {code: 'INCOMPLETE', message: /bank_my/});
});

test('named locks of clients and transactions exclude each other, with rising tokens', async () => {
  const first = await client.lock('report', {label: 'first'});
  await assert.rejects(client.lock('report'), {code: 'LOCK_HELD', message: /first/});
  const second = client.transaction(async (tx) => {
    const token = await tx.lock('report', {waitMs: HANG_TIMEOUT_MS});
    await assert.rejects(client.lock('report', {shared: true}), {code: 'LOCK_HELD'});
    return token;
  });
  await first.release();
  assert(!first.held && await second > first.token);
  const shared = await Promise.all([1, 2].map(() => client.lock('report', {shared: true, waitMs: HANG_TIMEOUT_MS})));
  for (const lock of shared) await lock.release();
});

test('a failing after-commit hook does not replace the outcome', async () => {
  const warning = once(process, 'warning');
  assert.equal(await client.transaction((tx) => tx.afterCommit(fail) ?? 7), 7);
  assert.match((await warning)[0].message, /was committed, but an after-commit hook failed/);
});
