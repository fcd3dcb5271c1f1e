// Usage patterns of applications that use pg and mysql2 directly: wrappers, reused objects, timeouts and pool clusters.
import assert from 'node:assert/strict';
import {once} from 'node:events';
import {connect, createServer} from 'node:net';
import {promisify} from 'node:util';
import mysqlCallbacks from 'mysql2';
import mysql from 'mysql2/promise';
import pg from 'pg';
import {ABORTED, assertKept, client, Client, fail, ignore, insert, MARIADB_URL, observe, OPTIONS, outside,
  POSTGRESQL_URL, RESOURCES, test, waitUntil} from './fixture.mjs';

function pgPool(t, max = 1, options = {}) {
  const pool = new pg.Pool({connectionString: POSTGRESQL_URL, max, ...options});
  t.after(() => { pool.end(); });
  return pool;
}

function otherClient(t, options) {
  const other = new Client({...OPTIONS, ...options});
  t.after(() => other.close());
  return other;
}

test('agents are found in a list, for statements and for own connections', async (t) => {
  const addresses = Object.values(OPTIONS.agents);
  for (const [id, agents] of [addresses.join(), [...addresses].reverse()].entries()) {
    const other = otherClient(t, {agents});
    const pool = other.attach('bank_pg', pgPool(t));
    await other.transaction((tx) => Promise.all([pool.query(insert(id)), tx.execute('bank_my', insert(id))]));
  }
  for (const resource of RESOURCES) await assertKept(resource, [0, 1]);
});

test('pg: a query object that is reused runs with the values that it had at each call', async (t) => {
  const query = {text: `${insert('$1')} ON CONFLICT DO NOTHING`};
  await client.transaction({connections: {bank_pg: pgPool(t)}}, async ({connections: {bank_pg}}) => {
    await Promise.all([1, 2].map((id) => bank_pg.query(Object.assign(query, {values: [id]}))));
    const buffer = [3];
    const flushed = bank_pg.query(query.text, buffer);
    buffer[0] = 9;
    await flushed;
  });
  await assertKept('bank_pg', [1, 2, 3]);
});

test('pg: a wrapper of query() that supports only promises works', async (t) => {
  const commands = [];
  const pool = pgPool(t).on('connect', (connection) => {
    const query = connection.query.bind(connection);
    connection.query = async (text, values) => {
      const result = await query(text, values);
      commands.push(result.command);
      return result;
    };
  });
  await client.transaction({connections: {bank_pg: pool}}, (tx) => tx.connections.bank_pg.query(insert('$1'), [1]));
  assert(commands.includes('INSERT'));
  await assertKept('bank_pg', [1]);
});

/** Replaces two methods until the connection is released, as applications do to find leaked checkouts. */
async function tracedCheckOut(pool) {
  const connection = await pool.connect();
  const original = {query: connection.query, release: connection.release};
  return Object.assign(connection, {
    query: (...args) => original.query.apply(connection, args),
    release: () => Object.assign(connection, original).release(),
  });
}

test('pg: methods that a borrower replaces do not outlive its checkout', async (t) => {
  const pool = client.attach('bank_pg', pgPool(t));
  for (const id of [1, 2]) {
    await client.transaction(async () => {
      const connection = await tracedCheckOut(pool);
      await connection.query(insert(id)).finally(() => connection.release());
    });
    assert.equal(pool.idleCount, 1);
  }
  await assertKept('bank_pg', [1, 2]);
});

test('pg: restoring query() does not remove the guard', async (t) => {
  const pool = pgPool(t);
  for (const id of [1, 2]) {
    const connection = await tracedCheckOut(pool);
    await assert.rejects(client.transaction({connections: {bank_pg: connection}}, async () => {
      for (const sql of ['BEGIN', insert(id), 'COMMIT']) await connection.query(sql);
      fail();
    }).finally(() => connection.release()), {message: 'mine'});
  }
  await assertKept('bank_pg', []);
});

test("mysql2: a pool cluster's namespace takes part, and the cluster itself cannot be attached", async (t) => {
  for (const [id, driver] of [mysql, mysqlCallbacks].entries()) {
    const cluster = driver.createPoolCluster();
    cluster.add('primary', {uri: MARIADB_URL});
    t.after(() => cluster.end());
    const pool = client.attach('bank_my', cluster.of('primary'));
    const query = driver === mysql ? (sql) => pool.query(sql) : promisify(pool.query.bind(pool));
    await assert.rejects(client.transaction(() => query(insert(9)).then(fail)), /mine/);
    await client.transaction(() => query(insert(id)));
    await assertKept('bank_my', [0, 1].slice(0, id + 1));
    assert.throws(() => client.attach('bank_my', cluster), /cluster\.of/);
    if (driver !== mysql) continue;
    const unattached = cluster.of('prim*');
    await assert.rejects(client.transaction({connections: {bank_my: unattached}},
      () => unattached.query(insert(9)).then(fail)), /mine/);
    for (const bank_my of [cluster, pool]) {
      await assert.rejects(client.transaction({connections: {bank_my}},
        (tx) => tx.connections.bank_my.query(insert(9)).then(fail)), /mine/);
    }
    (await cluster.getConnection('primary')).release();
  }
});

test('a checkout through a method that was bound before attach is refused', async (t) => {
  const bank_my = mysqlCallbacks.createPool(MARIADB_URL);
  t.after(() => bank_my.end());
  for (const [resource, pool] of Object.entries({bank_my, bank_pg: pgPool(t)})) {
    const checkOut = promisify(pool.getConnection ?? pool.connect).bind(pool);
    client.attach(resource, pool);
    await assert.rejects(client.transaction(async () => {
      const connection = await checkOut();
      await promisify(connection.query).call(connection, insert(1)).finally(() => connection.release());
    }), /bound before attach/);
    await assertKept(resource, []);
  }
});

test('a pool that is attached to another client is refused', async (t) => {
  const pool = client.attach('bank_pg', pgPool(t));
  await assert.rejects(otherClient(t).transaction(() => pool.query(insert(1)).catch(ignore)), /another Client/);
  await assertKept('bank_pg', []);
});

test('a nested transaction uses an attached pool only in outside()', async (t) => {
  const pool = client.attach('bank_pg', pgPool(t));
  const service = (id) => client.transaction(() => pool.query(insert(id)));
  await assert.rejects(client.transaction(() => service(1)), /commit independently/);
  await assert.rejects(client.transaction(() => outside(() => service(2)).then(fail)), /mine/);
  await assertKept('bank_pg', [2]);
});

test('connections in a Map or a promise are refused', async (t) => {
  const bank_pg = pgPool(t);
  for (const connections of [new Map([['bank_pg', bank_pg]]), Promise.resolve({bank_pg})]) {
    await assert.rejects(client.transaction({connections}, fail), /plain object/);
  }
  await assert.rejects(client.transaction(Promise.resolve({clientKey: 'a'}), fail), /pass an object/);
});

test('client.begin warns once if a pool cannot have taken part', async (t) => {
  const warn = t.mock.method(process, 'emitWarning', ignore);
  const other = otherClient(t);
  const pool = other.attach('bank_pg', pgPool(t));
  const read = () => pool.query('SELECT 1');
  for (const [work, warnings] of [[(tx) => tx.run(read), 0], [(tx) => tx.execute('bank_pg', 'SELECT 1'), 0],
    [read, 1], [read, 1]]) {
    const tx = await other.begin();
    await work(tx);
    await tx.commit();
    assert.equal(warn.mock.callCount(), warnings);
  }
});

test("a driver's timeout ends the transaction while its statement is still blocked", async (t) => {
  const bank_my = mysql.createPool(MARIADB_URL);
  t.after(() => bank_my.end());
  const bank_pg = pgPool(t, 2, {query_timeout: 10_000});  // Older releases of pg ignore the timeout of a single query.
  for (const [resource, pool, query] of [['bank_pg', bank_pg, {text: insert(1), query_timeout: 50}],
    ['bank_my', bank_my, {sql: insert(1), timeout: 50}]]) {
    const blocker = await (pool.getConnection?.() ?? pool.connect());
    for (const sql of ['BEGIN', insert(1)]) await blocker.query(sql);
    await assert.rejects(client.transaction({connections: {[resource]: pool}, timeoutMs: 3_600_000},
      () => pool.query(query).catch(ignore)), ABORTED);
    await blocker.query('ROLLBACK').finally(() => blocker.release());
    await assertKept(resource, []);
  }
});

test('a signal ends a PREPARE that is blocked by a deferred constraint', async (t) => {
  const pool = pgPool(t, 2);
  await pool.query('CREATE TABLE IF NOT EXISTS seats (id INT UNIQUE DEFERRABLE INITIALLY DEFERRED)');
  const blocker = await pool.connect();
  await blocker.query('BEGIN; INSERT INTO seats VALUES (1)');
  const cancel = new AbortController();
  const result = client.transaction({connections: {bank_pg: pool}, signal: cancel.signal},
    () => pool.query(`${insert(1)}; INSERT INTO seats VALUES (1)`));
  await waitUntil(async () => (await observe('bank_pg', 'SELECT 1 FROM pg_locks WHERE NOT granted')).length);
  cancel.abort();
  await assert.rejects(result, {name: 'AbortError'});
  await pool.query(insert(1));  // Waits unless the cancelled transaction has released its locks.
  await blocker.query('ROLLBACK').finally(() => blocker.release());
  await assertKept('bank_pg', [1]);
});

/** A proxy to a database. After `freeze` it forwards nothing, not even the end of a connection. */
async function routeTo(t, database) {
  const url = new URL(database);
  const {hostname, port} = url;
  const sockets = [];
  const server = createServer((near) => {
    const far = connect(port, hostname);
    sockets.push(near.on('error', ignore), far.on('error', ignore));
    near.pipe(far).pipe(near);
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
  t.after(() => {
    server.close();
    for (const socket of sockets) socket.destroy();
  });
  url.port = server.address().port;
  return {url: url.href, freeze: () => { for (const socket of sockets) socket.unpipe(); }};
}

test('the deadline ends a commit or a rollback on a connection that has stopped responding', async (t) => {
  await Promise.all(RESOURCES.flatMap((resource) => [ignore, fail].map(async (end, id) => {
    const {url, freeze} = await routeTo(t, resource === 'bank_pg' ? POSTGRESQL_URL : MARIADB_URL);
    const pool = resource === 'bank_pg' ? new pg.Pool({connectionString: url}) : mysql.createPool(url);
    await assert.rejects(client.transaction({connections: {[resource]: pool}, timeoutMs: 2000},
      () => pool.query(insert(id)).then(freeze).finally(end)), end === fail ? /mine/ : ABORTED);
    await pool.end();
  })));
  for (const resource of RESOURCES) await assertKept(resource, []);
});
