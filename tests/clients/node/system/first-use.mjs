// No statement runs outside a branch that begins at its first use.
import assert from 'node:assert/strict';
import {randomUUID} from 'node:crypto';
import {once} from 'node:events';
import mysql from 'mysql2/promise';
import pg from 'pg';
import {ABORTED, assertKept, client, fail, ignore, insert, MARIADB_URL, observe, POSTGRESQL_URL, RESOURCES, test}
  from './fixture.mjs';
import {relayTo} from './relay.mjs';

function poolOf(t, resource, url = resource === 'bank_pg' ? POSTGRESQL_URL : MARIADB_URL) {
  const pool = resource === 'bank_pg' ? new pg.Pool({connectionString: url}) : mysql.createPool(url);
  t.after(() => pool.end());
  return pool;
}

test('pg: a query method that was bound before the first transaction stays in the branch', async (t) => {
  const pool = poolOf(t, 'bank_pg').on('connect', (one) => { one.bound = one.query.bind(one); });
  const single = new pg.Client(POSTGRESQL_URL);
  const bound = single.query.bind(single);
  await single.connect();
  t.after(() => single.end());
  for (const bank_pg of [pool, pool, single, single]) {
    await assert.rejects(client.transaction({connections: {bank_pg}},
      (tx) => (tx.connections.bank_pg.bound ?? bound)(insert(1)).then(fail)), /mine/);
  }
  await assertKept('bank_pg', []);
});

for (const event of ['connect', 'acquire']) {
  test(`pg: a query method that a listener for ${event} has bound stays in the branch`, async (t) => {
    let bound;
    const bank_pg = poolOf(t, 'bank_pg').on(event, (one) => { bound = one.query.bind(one); });
    await assert.rejects(client.transaction({connections: {bank_pg}}, () => bound(insert(1)).then(fail)), /mine/);
    await assertKept('bank_pg', []);
  });
}

for (const [name, work] of Object.entries({
  'a rollback': (bypass) => bypass().then(fail),
  'a commit': (bypass) => bypass(),
  'a guarded statement': (bypass, pool) => bypass().then(() => pool.query(insert(2))),
  'a concurrent statement': (bypass, pool) => Promise.all([pool.query(insert(2)), bypass()]),
})) {
  test(`pg: a statement that runs before BEGIN is reported after ${name}`, async (t) => {
    const bank_pg = poolOf(t, 'bank_pg');
    const one = await bank_pg.connect();
    const bypass = one.query.bind(one, insert(1));
    one.release();
    await assert.rejects(client.transaction({connections: {bank_pg}}, () => work(bypass, bank_pg)),
      {name: 'AtomicityViolatedError', resource: 'bank_pg'});
    await assertKept('bank_pg', [1]);
  });
}

for (const resource of RESOURCES) {
  test(`${resource}: a key is recorded even if no connection is used`, async (t) => {
    const connections = {[resource]: poolOf(t, resource)};
    for (const clientKey of [randomUUID(), randomUUID()]) {  // The second time, the session votes for itself.
      assert.equal(await client.transaction({connections, clientKey}, () => 'ran'), 'ran');
      assert.equal(await client.transaction({connections, clientKey}, () => 'ran'), undefined);
    }
  });

  test(`${resource}: a failed begin prevents the commit, even if its error is caught`, async (t) => {
    const relay = await relayTo(t, resource === 'bank_pg' ? POSTGRESQL_URL : MARIADB_URL);
    const pool = poolOf(t, resource, relay.url);
    relay.at('BEGIN', ({loseRequest}) => loseRequest());
    await assert.rejects(client.transaction({connections: {[resource]: pool}},
      () => Promise.allSettled([1, 2].map((id) => pool.query(insert(id))))), {...ABORTED, retryable: true});
    assert(!relay.take().includes('work'));
  });
}

test('mysql2: a statement on a connection that was lost before its first use prevents the commit', async (t) => {
  await assert.rejects(client.transaction({connections: {bank_my: poolOf(t, 'bank_my')}}, async (tx) => {
    const {bank_my} = tx.connections;
    await Promise.all([once(bank_my.connection, 'error'), observe('bank_my', `KILL ${bank_my.threadId}`)]);
    await bank_my.query(insert(1)).catch(ignore);
  }), {...ABORTED, retryable: true});
});

test('concurrent first uses belong to one transaction', async (t) => {
  const [orders, stock] = RESOURCES.map((resource) => client.attach(resource, poolOf(t, resource)));
  const ways = [(id) => stock.query(insert(id)), (id, tx) => tx.execute('bank_my', insert(id)),
    (id, tx) => new Promise(setImmediate).then(() => tx.execute('bank_my', insert(id)))];
  for (const [id, other] of ways.entries()) {
    const work = (tx) => Promise.all([orders.query(insert(id)), other(id, tx)]);
    await assert.rejects(client.transaction((tx) => work(tx).then(fail)), /mine/);
    await client.transaction(work);
  }
  for (const resource of RESOURCES) await assertKept(resource, [0, 1, 2]);
});
