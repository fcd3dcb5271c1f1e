// Concurrent checkouts of an attached pool, which share one session inside a transaction.
import assert from 'node:assert/strict';
import mysql from 'mysql2/promise';
import pg from 'pg';
import {ABORTED, assertKept, client, insert, MARIADB_URL, observe, POSTGRESQL_URL, test} from './fixture.mjs';

/** Returns a function that runs statements, or awaits other steps, on one checkout. */
function tasksOn(t, resource) {
  const pool = resource === 'bank_pg' ? new pg.Pool({connectionString: POSTGRESQL_URL}) : mysql.createPool(MARIADB_URL);
  client.attach(resource, pool);
  t.after(() => pool.end());
  return async (...steps) => {
    const connection = await (pool.connect?.() ?? pool.getConnection());
    try {
      for (const step of steps) await (typeof step === 'function' ? step() : connection.query(...[step].flat()));
    } finally {
      connection.release();
    }
  };
}

const CONFLICTS = [
  ['bank_pg', (id) => [`SET search_path = tenant${id}, public`, insert(id)]],
  ['bank_pg', (id) => [["SELECT set_config('app.tenant', $1, false)", [`${id}`]], insert(id)]],
  ['bank_pg', (id) => [['SELECT set_config($1, $2, false)', ['app.tenant', `a;${id}`]], insert(id)]],
  ['bank_my', (id) => [`USE ${id % 2 ? 'bank' : 'mysql'}`, `INSERT INTO bank.items VALUES (${id}, 0)`]],
  ['bank_my', (id) => [`SET @id = ${id}`, insert('@id')]],
  ['bank_my', (id) => [insert(id), 'UPDATE items SET n = LAST_INSERT_ID()']],
];

for (const [resource, steps] of CONFLICTS) {
  test(`checkouts that rely on their session work in turn, and are refused at once: ${steps(1)}`, async (t) => {
    const task = tasksOn(t, resource);
    await assert.rejects(client.transaction(() => Promise.all([3, 4].map((id) => task(...steps(id))))),
      {...ABORTED, message: /share one session/});
    await client.transaction(() => task(...steps(2)).then(() => task(...steps(1))));
    await assertKept(resource, [1, 2]);
  });
}

test("a checkout does not get another's search_path, but may set the same one", async (t) => {
  const task = tasksOn(t, 'bank_pg');
  const set = 'SET search_path = tenant, public';
  const beside = (...steps) => client.transaction(() => task(set, () => task(...steps), insert(1)));
  await assert.rejects(beside(insert(3)), /another checkout's value of search_path/);
  await beside(set, insert(2));
  await assertKept('bank_pg', [1, 2]);
});

const COMPATIBLE = [
  ['bank_pg', (id) => [["SELECT set_config('app.tenant', $1, false)", ['same']], insert(id)]],
  ['bank_pg', (id) => [`SET statement_timeout = '${id}h'`, insert(id)]],
  ['bank_my', (id) => [`SET innodb_lock_wait_timeout = ${id}00`, insert(id)]],
];

for (const [resource, steps] of COMPATIBLE) {
  test(`concurrent checkouts whose settings do not conflict commit: ${steps(1)}`, async (t) => {
    const task = tasksOn(t, resource);
    await client.transaction(() => Promise.all([1, 2].map((id) => task(...steps(id)))));
    await assertKept(resource, [1, 2]);
  });
}

test('SET LOCAL outside a local transaction applies to every checkout', async (t) => {
  const task = tasksOn(t, 'bank_pg');
  await client.transaction(() => task("SET LOCAL app.id = '1'", () => task(insert("current_setting('app.id')::int"))));
  await assertKept('bank_pg', [1]);
});

for (const [resource, lastId, harmless] of [
  ['bank_pg', "currval('numbered_id_seq')", insert(9)], ['bank_my', 'LAST_INSERT_ID()', 'UPDATE items SET n = 1'],
]) {
  test(`${lastId} is refused only after a statement that may have changed it`, async (t) => {
    await observe(resource, 'CREATE TABLE numbered (id SERIAL, n INT)');
    t.after(() => observe(resource, 'DROP TABLE numbered'));
    const task = tasksOn(t, resource);
    const add = 'INSERT INTO numbered (n) VALUES (0)';
    const around = (sql, ...more) => client.transaction(() => task(add, () => task(sql), ...more, insert(lastId)));
    await around(harmless);
    await assert.rejects(around(add), /result of another checkout/);
    await assert.rejects(around(add, 'UPDATE items SET n = 2'), /result of another checkout/);
    await assertKept(resource, resource === 'bank_pg' ? [1, 9] : [1]);
  });
}

test("an application's query with the options that Prisma uses is not refused", async (t) => {
  const query = {text: insert('$1'), values: [1], rowMode: 'array', types: {getTypeParser: () => String}};
  await client.transaction(() => tasksOn(t, 'bank_pg')(query));
  await assertKept('bank_pg', [1]);
});
