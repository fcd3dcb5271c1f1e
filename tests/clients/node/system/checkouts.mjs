// Concurrent checkouts of an attached pool, which share one session inside a transaction.
import assert from 'node:assert/strict';
import mysql from 'mysql2/promise';
import pg from 'pg';
import {ABORTED, assertKept, client, insert, MARIADB_URL, POSTGRESQL_URL, test} from './fixture.mjs';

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
