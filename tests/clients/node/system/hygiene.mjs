// Session state: the state of connections that return to a pool, and settings that change the meaning of SQL text.
import assert from 'node:assert/strict';
import mysql from 'mysql2/promise';
import pg from 'pg';
import {ABORTED, assertKept, client, fail, gate, ignore, insert, MARIADB_URL, POSTGRESQL_URL, RESOURCES, rowsOf, test}
  from './fixture.mjs';

/** @type {(t: any, resource: string) => any} */
function attach(t, resource) {
  const pool = resource === 'bank_pg' ? new pg.Pool({connectionString: POSTGRESQL_URL, max: 1}) :
    mysql.createPool({uri: MARIADB_URL, connectionLimit: 1, multipleStatements: true});
  t.after(() => pool.end());
  return client.attach(resource, pool);
}

for (const resource of RESOURCES) {
  const postgres = resource === 'bank_pg';

  test(`${resource}: a pooled session is replaced only if its cleanup may be missing`, async (t) => {
    const pool = attach(t, resource);
    const session = async () =>
      rowsOf(await pool.query(`SELECT ${postgres ? 'pg_backend_pid' : 'CONNECTION_ID'}() AS id`))[0].id;
    const duplicate = (c) => c.query(insert(1));
    for (const [replaced, work] of [
      [false, (c) => c.release()],
      [false, (c) => duplicate(c).finally(() => c.release())],
      [false, (c) => c.query('BEGIN').then(() => duplicate(c)).catch(() => c.query('ROLLBACK'))
        .then(() => c.release())],
      [true, (c) => duplicate(c).finally(() => c.query("SELECT 'cleanup'")).finally(() => c.release())],
      [true, (c) => postgres ? c.release(true) : c.destroy()],
      [true, (c) => { gate().then(() => c.release()); }],
    ]) {
      const before = await session();
      await assert.rejects(client.transaction(async () => {
        const connection = await (postgres ? pool.connect() : pool.getConnection());
        await connection.query(insert(1));
        fail(await work(connection));
      }));
      assert.equal(await session() !== before, replaced, String(work));
    }
  });

  test(`${resource}: statements are screened in the string syntax of the session`, async (t) => {
    const pool = attach(t, resource);
    const texts = [String.raw`SELECT 'a\'; COMMIT -- '`, String.raw`SELECT 'a\', '; COMMIT -- '`];
    for (const escapes of [0, 1]) {
      const run = (id, sql) => client.transaction(async () => {
        await pool.query(postgres ? `SET standard_conforming_strings = ${1 - escapes}` :
          `SET sql_mode = '${escapes ? '' : 'NO_BACKSLASH_ESCAPES'}'`);
        await pool.query(`${insert(id)}; ${sql}`).catch(ignore);
      });
      await assert.rejects(run(9, texts[escapes]), {...ABORTED, message: /controls the transaction/});
      await run(escapes, texts[1 - escapes]);
    }
    await assertKept(resource, [0, 1]);
  });
}

test('mysql2 works with minified class names', async (t) => {
  const db = await mysql.createConnection(MARIADB_URL);
  t.after(() => db.end());
  const exercise = async () => {
    await db.ping();
    await db.execute('SELECT 1');
    db.unprepare('SELECT 1');
  };
  const {mock} = t.mock.method(db.connection, 'addCommand');
  await exercise();
  for (const {arguments: [command]} of mock.calls) Object.defineProperty(command.constructor, 'name', {value: 'a'});
  mock.restore();
  await client.transaction({connections: {bank_my: db}}, () => exercise().then(() => db.query(insert(1))));
  await assertKept('bank_my', [1]);
});

test('mysql2 may add methods to its commands', async (t) => {
  const [probe, db] = await Promise.all([1, 2].map(() => mysql.createConnection(MARIADB_URL)));
  t.after(() => db.destroy());
  const closeStatement = (connection) => connection.execute('SELECT 1').then(() => connection.unprepare('SELECT 1'));
  const {mock} = t.mock.method(probe.connection, 'addCommand');
  await closeStatement(probe);
  await probe.end();
  for (const {arguments: [{constructor: {prototype}}]} of mock.calls) {
    prototype.added = ignore;
    t.after(() => delete prototype.added);
  }
  await client.transaction({connections: {bank_my: db}}, () => closeStatement(db).then(() => db.query(insert(1))));
  await assertKept('bank_my', [1]);
  await assert.rejects(client.transaction({connections: {bank_my: db}}, () => db.query(insert(2)).then(() => db.end())),
    {name: 'AbortedError', branchCause: 'CONNECTION_LOST'});
});
