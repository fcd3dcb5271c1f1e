// Values written through the package read the same through pg and mysql2, and vice versa.
import assert from 'node:assert/strict';
import mysql from 'mysql2/promise';
import pg from 'pg';
import {decimal} from 'assent';
import {client} from './client.mjs';

const date = new Date('2024-02-29T22:30:15.123Z');
const bytes = Buffer.from([0, 39, 92, 255]);
const text = "it's 5 €; \\ $1 ? -- 💶";

const postgresql = new pg.Client({connectionString: process.env.POSTGRESQL_URL});
await postgresql.connect();
await postgresql.query(`CREATE TABLE kinds(id int PRIMARY KEY, large bigint, exact numeric, real float8, flag boolean,
  words text, zoned timestamptz, plain timestamp, day date, raw bytea, tree jsonb, list text[], numbers bigint[])`);
const mariadb = await mysql.createConnection(
  {uri: process.env.MARIADB_URL, supportBigNumbers: true, bigNumberStrings: true});
await mariadb.query(`CREATE TABLE kinds(id int PRIMARY KEY, large bigint unsigned, exact decimal(30,20), real_ double,
  flag boolean, words text, plain datetime(3), day date, raw blob, tree json)`);

const exact = '12345678901234567890.12345678901234567890';
const PARAMETERS = {
  bank_pg: [1, 2n ** 62n, decimal(exact), 0.1, true, text, date, date, date, bytes, {a: [1, text]},
    ['a,"b"', null, text], [1n, 2n ** 62n]],
  bank_my: [1, 2n ** 64n - 1n, decimal('0.12345678901234567890'), 0.1, true, text, date, date, bytes, {a: [1, text]}],
};
const placeholders = {bank_pg: (_, index) => `$${index + 1}`, bank_my: () => '?'};

const rows = {};
await client.transaction(async (tx) => {
  for (const [resource, parameters] of Object.entries(PARAMETERS)) {
    const values = parameters.map(placeholders[resource]).join();
    await tx.execute(resource, `INSERT INTO kinds VALUES (${values})`, parameters);
    ({rows: [rows[resource]]} = await tx.execute(resource, 'SELECT * FROM kinds'));
    // Adding 0.01 ten times gives exactly 0.10 in each database.
    const place = placeholders[resource](0, 0);
    for (let i = 0; i < 10; ++i) await tx.execute(resource, `UPDATE kinds SET exact = exact + ${place}`, [0.01]);
    const found = await tx.execute(resource, `SELECT id FROM kinds WHERE large = ${place}`, [parameters[1]]);
    assert.deepEqual(found.rows, [{id: 1}]);
  }
  const {rows: some} = await tx.execute('bank_pg', 'SELECT id FROM kinds WHERE words = ANY($1)', [['x', text]]);
  assert.deepEqual(some, [{id: 1}]);
});

const {rows: [theirs]} = await postgresql.query('SELECT * FROM kinds');
assert.deepEqual(rows.bank_pg, {...theirs, large: 2n ** 62n, exact, numbers: [1n, 2n ** 62n]});
assert.equal(theirs.exact, '12345678901234567890.22345678901234567890');
assert.deepEqual([theirs.zoned, theirs.plain, theirs.raw, theirs.words], [date, date, bytes, text]);

const [[others]] = await mariadb.query('SELECT * FROM kinds');
// MariaDB stores JSON as text; only mysql2 parses it.
assert.deepEqual(rows.bank_my,
  {...others, large: 2n ** 64n - 1n, exact: '0.12345678901234567890', tree: JSON.stringify(others.tree)});
assert.equal(others.exact, '0.22345678901234567890');
assert.deepEqual([others.plain, others.raw, others.words, others.tree], [date, bytes, text, {a: [1, text]}]);
console.log('the same');
process.exit();
