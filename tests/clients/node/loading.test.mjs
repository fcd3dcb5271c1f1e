// Several copies of the package, and unsupported versions of libraries.
import assert from 'node:assert/strict';
import {readdirSync, readFileSync} from 'node:fs';
import {createRequire} from 'node:module';
import {test} from 'node:test';
import * as first from '../../../clients/node/dist/index.mjs';
import {coordinator} from './servers.mjs';
import './timeouts.mjs';

/** @type {(t: any) => Promise<{client: first.Client, coordinators: string}>} */
async function connect(t) {
  const leader = await coordinator();
  const client = new first.Client({coordinators: leader.endpoint});
  t.after(() => client.close().then(leader.close));
  return {client, coordinators: leader.endpoint};
}

test("a second copy of the package sees the first one's transactions and errors", async (t) => {
  const require = createRequire(import.meta.url);
  for (const path of Object.keys(require.cache)) if (path.includes('clients/node/dist/')) delete require.cache[path];
  const second = require('../../../clients/node/dist/index.js');
  const {client, coordinators} = await connect(t);
  const other = new second.Client({coordinators});
  t.after(() => other.close());
  const pool = other.attach('pg', {totalCount: 0, connect: async () => ({})});
  await assert.rejects(client.transaction(async (tx) => {
    await assert.rejects(pool.connect(), /attached to another Client/);
    assert.equal(second.currentTransaction(), tx);
  }), second.AbortedError);
});

test('a library that lacks a method of the guards is refused by name', async (t) => {
  const {client} = await connect(t);
  const method = assert.fail;
  for (const [name, db] of Object.entries({
    Knex: {client: {queryCompiler: method, queryBuilder: method, acquireConnection: method}},
    Sequelize: {getQueryInterface: method, get connectionManager() { throw new Error('removed'); }},
    TypeORM: {createQueryRunner: method, driver: {}},
    mysql2: {unprepare: method, promise: method, query: method, destroy: method, threadId: 1},
  })) {
    await assert.rejects(client.transaction({connections: {db}}, assert.fail),
      {code: 'UNSUPPORTED', message: new RegExp(`this version of ${name} is not supported`)});
  }
});

test('one module names the private members of other libraries', () => {
  const sources = new URL('../../../clients/node/src/', import.meta.url);
  const privateName = /\._[a-z]|\b_\??promise|\bhandle(Error|ReadyForQuery)|query\.cursor|\['uuid'/;
  assert.deepEqual(readdirSync(sources, {recursive: true})
    .filter((path) => path.endsWith('.ts') && privateName.test(readFileSync(new URL(path, sources), 'utf8'))),
  ['values/library-internals.ts']);
});
