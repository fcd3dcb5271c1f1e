// Cursors, streams and request bodies that the application does not read.
import assert from 'node:assert/strict';
import {once} from 'node:events';
import {Agent, request} from 'node:http';
import {createRequire} from 'node:module';
import {resolve} from 'node:path';
import express from 'express';
import mysql from 'mysql2/promise';
import pg from 'pg';
import Cursor from 'pg-cursor';
import QueryStream from 'pg-query-stream';
import {assertKept, client, insert, MARIADB_URL, POSTGRESQL_URL, test} from '../system/fixture.mjs';

const require = createRequire(import.meta.url);
// In this version a destroyed stream pauses its connection forever, also outside a transaction.
const MYSQL2_RESUMES = require(resolve(require.resolve('mysql2'), '../package.json')).version !== '3.0.0';

test('a cursor or stream that is closed early frees the connection', async (t) => {
  const connections =
    {bank_pg: new pg.Pool({connectionString: POSTGRESQL_URL}), bank_my: mysql.createPool(MARIADB_URL)};
  t.after(() => Promise.all(Object.values(connections).map((pool) => pool.end())));
  const sql = 'SELECT generate_series(1, 1000) AS n';
  await client.transaction({connections}, async ({connections: {bank_pg: db, bank_my: my}}) => {
    await db.query(new Cursor(sql)).close();
    await once(db.query(new QueryStream(sql)).destroy(), 'close');
    const cursor = db.query(new Cursor(sql));
    assert.deepEqual(await Promise.all([cursor.read(1), cursor.close()]), [[{n: 1}], undefined]);
    await db.query(insert(1));
    if (MYSQL2_RESUMES) my.connection.query('SELECT 1').stream().destroy();
    await my.query(insert(1));
    for (const last of [new Cursor(sql), new Cursor(sql)]) await db.query(last).close();
  });
  for (const resource of Object.keys(connections)) await assertKept(resource, [1]);
});

test('a keyed request with a large unread body leaves its connection usable', async (t) => {
  const handler = t.mock.fn((_, response) => response.end());
  const server = express().post('/', client.middleware(), handler).listen(0, '127.0.0.1');
  const agent = new Agent({keepAlive: true, maxSockets: 1});
  t.after(() => {
    server.close();
    server.closeAllConnections();
  });
  await once(server, 'listening');
  await client.transaction(async (tx) => {
    for (const [fill, status] of [['a', 200], ['a', 200], ['b', 422], ['a', 200]]) {
      const call = request(`http://127.0.0.1:${server.address().port}`,
        {agent, method: 'POST', headers: {...tx.headers, 'idempotency-key': 'k'}});
      const [response] = await once(call.end(Buffer.alloc(2 << 20, fill)), 'response');
      assert.equal(response.resume().statusCode, status);
    }
  });
  assert.equal(handler.mock.callCount(), 1);
});
