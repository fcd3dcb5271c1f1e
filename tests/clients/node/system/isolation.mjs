// Serializable transactions and snapshots on real servers.
import assert from 'node:assert/strict';
import mysql from 'mysql2/promise';
import pg from 'pg';
import {assertKept, awaitSnapshots, client, currentTransaction, ignore, insert, MARIADB_URL, observe, outside,
  POSTGRESQL_URL, RESOURCES, test} from './fixture.mjs';
import {bySql, countClaims, READ, SERIALIZABLE} from './skew.mjs';

function poolsFor(t, attachWith) {
  const pools = {bank_pg: new pg.Pool({connectionString: POSTGRESQL_URL}), bank_my: mysql.createPool(MARIADB_URL)};
  t.after(() => Promise.all(Object.values(pools).map((pool) => pool.end())));
  if (attachWith) for (const resource of RESOURCES) client.attach(resource, pools[resource], attachWith);
  return pools;
}

const on = (connections) => bySql((resource, sql) => connections[resource].query(sql));

test('serializable: no write skew through agents', async () => {
  const run = (options) => async (claim) => {
    for (let i = 0; i < 3; ++i) await client.run(ignore);  // These begin transactions ahead at another level.
    await client.run(options, (tx) => claim(bySql(tx.execute.bind(tx))));
  };
  assert.equal(await countClaims(run({})), 2);
  assert.equal(await countClaims(run(SERIALIZABLE)), 1);
});

test('serializable: no write skew on own connections', async (t) => {
  const options = {isolation: 'SERIALIZABLE', connections: poolsFor(t), onePhase: true};
  for (const voters of ['agents', 'sessions']) {
    assert.equal(await countClaims((claim) => client.run(options, (tx) => claim(on(tx.connections)))), 1, voters);
  }
});

test('serializable: a single connection survives a conflict at prepare', async (t) => {
  const pools = poolsFor(t);
  assert.equal(await countClaims(async (claim) => {
    const connections = {...pools, bank_my: await mysql.createConnection(MARIADB_URL)};
    t.after(() => connections.bank_my.end());
    await client.run({...SERIALIZABLE, connections}, (tx) => claim(on(tx.connections)));
  }), 1);
});

test('serializable: an attached pool does not lower the level, in a join either', async (t) => {
  const access = on(poolsFor(t, {isolation: 'READ_COMMITTED'}));
  assert.equal(await countClaims((claim) => client.run(SERIALIZABLE, () => claim(access))), 1);
  assert.equal(await countClaims((claim) => client.run(SERIALIZABLE,
    ({context}) => outside(() => client.join(context, () => claim(access))))), 1);
});

test('serializable: local transactions keep the level and the read locks', async (t) => {
  await observe('bank_my', insert(1));
  await client.transaction({...SERIALIZABLE, connections: poolsFor(t)}, async ({connections}) => {
    for (const sql of ['SET TRANSACTION ISOLATION LEVEL READ COMMITTED', 'BEGIN', READ, 'ROLLBACK']) {
      for (const resource of RESOURCES) await connections[resource].query(sql);
    }
    await assert.rejects(observe('bank_my', `${READ} FOR UPDATE NOWAIT`), /lock/i);
  });
});

test('serializable: untracked reads are refused, even if the error is caught', async (t) => {
  const pools = poolsFor(t, {});
  const ignoring = `${insert(1)} ON CONFLICT DO NOTHING`;
  const search = "SELECT 1 FROM texts WHERE MATCH (s) AGAINST ('a')";
  await observe('bank_my', 'CREATE TABLE IF NOT EXISTS texts (s TEXT, FULLTEXT (s))');
  for (const [read, message] of [
    [() => pools.bank_pg.query(ignoring), /DO UPDATE/],
    [() => pools.bank_pg.query({name: 'large', text: 'SELECT lo_get(1)'}), /bytea/],
    [() => pools.bank_my.query(search), /rows by key/],
    [() => pools.bank_my.execute(search), /rows by key/],
  ]) {
    const work = async () => {
      for (const resource of RESOURCES) await pools[resource].query(insert(2));
      await read().catch(ignore);
    };
    await assert.rejects(client.run(SERIALIZABLE, work), {message, retryable: false});
    await assert.rejects(client.run(SERIALIZABLE, ({context}) => outside(() => client.join(context, work))),
      {message, retryable: false});
  }
  await client.run(() => pools.bank_pg.query(ignoring));
  await assertKept('bank_pg', [1]);
  await assertKept('bank_my', []);
});

test('serializable: a read-only connection is refused', async (t) => {
  for (const pool of Object.values(poolsFor(t, {readOnly: true}))) {
    await assert.rejects(client.run(SERIALIZABLE, () => pool.query(READ)), {message: /readOnly/, retryable: false});
  }
});

test('serializable: a missing guard is retried on the same connection', async (t) => {
  const connection = await mysql.createConnection(MARIADB_URL);
  t.after(() => connection.end());
  const options = {...SERIALIZABLE, connections: {bank_my: connection}};
  await client.run(options, ignore);  // Creates the table.
  await observe('bank_my', 'CREATE DATABASE IF NOT EXISTS unguarded');
  await observe('bank_my', 'CREATE TABLE IF NOT EXISTS unguarded.assent_commit_order LIKE assent_commit_order');
  await connection.query('USE unguarded');
  const pool = mysql.createPool(MARIADB_URL.replace(/bank$/, 'unguarded'));
  t.after(() => pool.end());
  for (const source of [connection, pool]) {
    await assert.rejects(
      client.transaction({...SERIALIZABLE, connections: {bank_my: source}}, () => source.query('SELECT 1')),
      {name: 'AbortedError', message: /assent_guard_missing/, branchCause: 'SERIALIZATION', retryable: true});
  }
  const databases = ['bank', 'unguarded', 'bank', 'unguarded'];
  const enlist = (tx) => connection.query(`USE ${databases.pop()}`).then(() => tx.enlist('bank_my', connection));
  await client.run(SERIALIZABLE, enlist);
  await client.run(SERIALIZABLE, ({context}) => outside(() => client.join(context, enlist)));
  assert.deepEqual(databases, []);
});

test('snapshot: totals are exact beside transfers', async () => {
  await awaitSnapshots();
  const states = new Set();
  let running = true;
  const transfer = async (id) => {
    while (running) {
      await client.run({acknowledge: 'decided'}, (tx) => Promise.all([1, -1].map((amount, index) =>
        tx.execute(RESOURCES[index], `UPDATE items SET n = n + ${amount} WHERE id = ${id}`))));
    }
  };
  const read = async () => {
    while (running && states.size < 8) {
      const sums = await client.snapshot(RESOURCES, (view) => Promise.all(RESOURCES.map(async (resource) =>
        Number((await view.execute(resource, 'SELECT sum(n) AS n FROM items')).rows[0].n))));
      assert.equal(sums[0] + sums[1], 0);
      states.add(sums[0]);
    }
  };
  for (const resource of RESOURCES) for (const id of [1, 2]) await observe(resource, insert(id));
  await Promise.all([transfer(1), transfer(2), read()].map((task) => task.finally(() => { running = false; })));
});

test('snapshot: sees acknowledged commits, and nothing later', async () => {
  const add = (id) => client.run({acknowledge: 'decided'},
    (tx) => Promise.all(RESOURCES.map((resource) => tx.execute(resource, insert(id)))));
  await add(1);
  const ended = await client.snapshot(RESOURCES, async (view) => {
    assert.equal(currentTransaction(), undefined);
    await add(2);
    for (const resource of RESOURCES) {
      const ids = [];
      for await (const {id} of view.stream(resource, 'SELECT id FROM items')) ids.push(Number(id));
      assert.deepEqual(ids, [1]);
      await view.executeBatch(resource, [{sql: READ, expect: 1}, {sql: READ, expect: 1}]);
    }
    return view;
  });
  await assert.rejects(ended.execute('bank_pg', READ), {code: 'NOT_ACTIVE'});
});

test('snapshot: refuses writes and other resources', async () => {
  for (const [resource, other] of [RESOURCES, [...RESOURCES].reverse()]) {
    await assert.rejects(client.snapshot([resource], (view) => view.execute(resource, insert(1))), {retryable: false});
    await assert.rejects(client.snapshot([resource], (view) => view.execute(other, READ)), {code: 'INVALID_ARGUMENT'});
    await assertKept(resource, []);
  }
});
