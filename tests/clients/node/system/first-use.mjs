// No statement runs outside a branch that begins at its first use.
import assert from 'node:assert/strict';
import {randomUUID} from 'node:crypto';
import {once} from 'node:events';
import mysql from 'mysql2/promise';
import pg from 'pg';
import {ABORTED, assertKept, client, fail, ignore, insert, MARIADB_URL, observe, POSTGRESQL_URL, RESOURCES, test}
  from './fixture.mjs';
import {PG_STATUS_QUERY, relayTo} from './relay.mjs';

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

/** A pool of one connection, whose `query` was bound before the client saw it. */
async function withBound(t, options) {
  const pool = new pg.Pool({connectionString: POSTGRESQL_URL, max: 1, idleTimeoutMillis: 0, ...options});
  t.after(() => pool.end());
  const one = await pool.connect();
  one.release();
  const run = (work, more) => client.transaction({connections: {bank_pg: pool}, ...more}, work);
  return {pool, one, run, bound: one.query.bind(one)};
}

for (const [name, work] of Object.entries({
  'alone': ({bound}) => bound(insert(1)).then(() => bound(insert(2))),
  'twice at once': ({bound}) =>
    Promise.all([bound(insert(1)), bound('INSERT INTO items SELECT id + $1, n FROM items', [1])]),
  'before a guarded statement': ({bound, pool}) => bound(insert(1)).then(() => pool.query(insert(2))),
  'while the branch begins': ({bound, pool}) =>
    Promise.all([pool.query(insert(2)), new Promise(setImmediate).then(() => bound(insert(1)))]),
  'with a submittable': ({bound}) => once(bound(new pg.Query(`${insert(1)}; ${insert(2)}`)), 'end'),
  'without being awaited': async ({bound}) => { bound(`${insert(1)}; ${insert(2)}`).catch(ignore); },
})) {
  test(`pg: a bound query method begins the branch ${name}`, async (t) => {
    for (const pipeline of [false, true]) {
      await observe('bank_pg', 'DELETE FROM items');
      const db = await withBound(t, {pipeline});
      await assert.rejects(db.run(() => work(db).then(fail)), /mine/);
      await assertKept('bank_pg', []);
      await db.run(() => work(db));
      await assertKept('bank_pg', [1, 2]);
    }
  });
}

test('pg: a query wrapper that takes turns and adds statements stays in the branch', async (t) => {
  const {pool, one, run, bound} = await withBound(t);
  let last = Promise.resolve();
  const wrapper = one.query = (...args) => last = last.then(() => bound('SELECT 1')).then(() => bound(...args));
  for (const [id, query] of [(sql) => pool.query(sql), wrapper].entries()) {
    await assert.rejects(run(() => query(insert(id)).then(fail)), /mine/);
    await run(() => query(insert(id)));
  }
  await assertKept('bank_pg', [0, 1]);
});

test('pg: an unused connection of a pool with listeners gets no SQL, and works afterwards', async (t) => {
  const relay = await relayTo(t, POSTGRESQL_URL);
  const {pool, run, bound} = await withBound(t, {connectionString: relay.url});
  pool.on('connect', ignore);
  relay.take();
  await run(ignore);
  await bound(insert(1));
  assert.deepEqual(relay.take(), [...PG_STATUS_QUERY, 'id', 'work']);
});

for (const [name, fault, options] of [['is lost', ({loseRequest}) => loseRequest()],
  ['exceeds query_timeout', ignore, {query_timeout: 2000}]]) {
  test(`pg: a bound query method sends nothing if BEGIN ${name}`, async (t) => {
    const relay = await relayTo(t, POSTGRESQL_URL);
    const {run, bound} = await withBound(t, {connectionString: relay.url, ...options});
    relay.at('BEGIN', fault);
    await assert.rejects(run(async () => {
      for (const id of [1, 2]) await assert.rejects(bound(insert(id)));
    }, {timeoutMs: 3_600_000}), ABORTED);
    assert(!relay.take().includes('work'));
  });
}

test('pg: a bound query method is refused once the transaction cannot commit', async (t) => {
  const {run, bound} = await withBound(t);
  let refusal;
  await assert.rejects(run(async (tx) => {
    await tx.execute('bank_my', 'nonsense').catch(ignore);
    refusal = await bound(insert(1)).catch(({code}) => code);
  }), ABORTED);
  assert.equal(refusal, 'NOT_ACTIVE');
  await assertKept('bank_pg', []);
});

test('pg: a bound query method on a connection that was lost before its first use prevents the commit', async (t) => {
  const {one, run, bound} = await withBound(t);
  await assert.rejects(run(async () => {
    await Promise.all([once(one, 'error'), observe('bank_pg', `SELECT pg_terminate_backend(${one.processID})`)]);
    await bound(insert(1)).catch(ignore);
  }), {...ABORTED, retryable: true});
});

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
