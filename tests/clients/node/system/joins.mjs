// A join commits completely or not at all, on real servers.
import assert from 'node:assert/strict';
import {spawn} from 'node:child_process';
import {once} from 'node:events';
import mysql from 'mysql2/promise';
import pg from 'pg';
import {ABORTED, assertKept, client, fail, gate, ignore, insert, MARIADB_URL, OPTIONS, POSTGRESQL_URL, RESOURCES, test}
  from './fixture.mjs';

const DYING_SERVICE = `
  const [entry, options, context, sql] = process.argv.slice(1);
  const {Client} = await import(entry);
  await new Client(JSON.parse(options)).join(context, async (tx) => {
    await tx.execute('bank_my', sql);
    process.kill(process.pid, 'SIGKILL');
  }, {label: 'dying service'});`;

test('half a join is never committed, whether its service is slow, or dies and is called again', async () => {
  const [debited, resume] = [gate(), gate()];
  let service;
  const slow = client.transaction(async (tx) => {
    service = client.join(tx.context, async (joined) => {
      debited.open(await joined.execute('bank_my', insert(1)));
      await resume;
    });
    await debited;
  });
  const dead = client.transaction(async (tx) => {
    const entry = new URL('../../../../clients/node/dist/index.mjs', import.meta.url).href;
    await once(spawn(process.execPath,
      ['--input-type=module', '-e', DYING_SERVICE, entry, JSON.stringify(OPTIONS), tx.context, insert(2)]), 'exit');
    await client.join(tx.context, (joined) => joined.execute('bank_my', insert(3)));
  });
  await Promise.all([assert.rejects(slow, {reason: 'JOIN_UNFINISHED', retryable: true}),
    assert.rejects(dead, /JOIN_UNFINISHED.*dying service/)]);
  resume.open();
  await assert.rejects(service, ABORTED);
  await assertKept('bank_my', []);
});

test('joins with one key run once, and return the same result', async () => {
  let runs = 0;
  await client.transaction(async ({context}) => {
    const work = (tx) => tx.execute('bank_pg', insert(++runs)).then(() => ({id: 1n}));
    const results = await Promise.all([1, 2, 3].map(() => client.join(context, work, {key: 'a', fingerprint: 'x'})));
    assert.deepEqual(results, Array(3).fill({id: 1n}));
    await assert.rejects(client.join(context, fail, {key: 'a', fingerprint: 'y'}), {code: 'KEY_MISMATCH'});
    await client.join(context, () => fail, {key: 'function'});
    await assert.rejects(client.join(context, fail, {key: 'function'}), {code: 'ALREADY_JOINED'});
  });
  await assertKept('bank_pg', [1]);
});

function connectionsFor(t, resource) {
  const pool = resource === 'bank_pg' ? new pg.Pool({connectionString: POSTGRESQL_URL}) : mysql.createPool(MARIADB_URL);
  t.after(() => pool.end());
  return {[resource]: pool};
}

for (const resource of RESOURCES) {
  test(`${resource}: a join that waits for its caller's row is told why`, async (t) => {
    const connections = connectionsFor(t, resource);
    let error;
    await assert.rejects(client.transaction({connections}, async (tx) => {
      const work = () => connections[resource].query(insert(1));
      await work();
      error = await client.join(tx.context, work, {connections}).catch((thrown) => thrown);
      fail();
    }), {reason: 'SELF_DEADLOCK', retryable: false});
    assert.equal(error.reason, 'SELF_DEADLOCK');
  });
}

test('a transient error in a join makes the caller retry', async (t) => {
  const connections = connectionsFor(t, 'bank_pg');
  const statements = ['DO $$ BEGIN RAISE serialization_failure; END $$', insert(1)];
  await client.transaction({attempts: 2}, (tx) =>
    client.join(tx.context, () => connections.bank_pg.query(statements.shift()).catch(ignore), {connections})
      .catch(fail));
  await assertKept('bank_pg', [1]);
});
