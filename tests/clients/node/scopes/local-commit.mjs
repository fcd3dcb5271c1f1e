// Local commits on the MariaDB of with-cluster --unserved-mariadb.
import assert from 'node:assert/strict';
import mysql from 'mysql2/promise';
import {withDrizzle, withKnex, withKysely, withSequelize, withTypeorm} from '../frameworks/models.mjs';
import {ABORTED, assertKept, client, insert, MARIADB_URL, observe, test, waitUntil} from '../system/fixture.mjs';
import {relayTo} from '../system/relay.mjs';
import {withMikroOrm} from './mikro-orm.mjs';
import {open, withCallbackPool, withPool} from './models.mjs';
import {withPrisma} from './prisma.mjs';

const UNKNOWN = {name: 'UnknownOutcomeError'};
const query = (sql) => observe('bank_my', sql);
const failAfterPrepare = (relay) =>
  relay.at('local COMMIT', ({sendEdited}) => sendEdited('BEGIN XA COMMIT', 'BEGIN XA END   '));
const failRollback = (relay) => relay.at('ROLLBACK', ({sendEdited}) => sendEdited('XA ROLLBACK', 'XA END     '));

/** Waits until the session of the prepared transaction has closed. */
async function commitAsAgent() {
  const [{data: xid}] = await query("XA RECOVER FORMAT='SQL'");
  const reader = await mysql.createConnection(MARIADB_URL);
  await reader.query('SET TRANSACTION ISOLATION LEVEL READ UNCOMMITTED');
  const [[{gid}]] = await reader.query('SELECT gid FROM assent_names').finally(() => reader.end());
  const session = `SELECT 1 FROM information_schema.processlist WHERE id = ${String(gid).split(' ')[2]}`;
  await waitUntil(async () => (await query(session)).length === 0);
  await query(`XA COMMIT ${xid}`);
}

const scenario = (name, body) => test(`local commit, ${name}`, async (t) => {
  await query('DELETE FROM assent_names');
  await body(t, await relayTo(t, MARIADB_URL));
});

for (const create of [withPool, withCallbackPool, withDrizzle, withKnex, withKysely, withSequelize, withTypeorm,
  withPrisma, withMikroOrm]) {
  const withModel = (name, body) => scenario(`${create.name}: ${name}`, async (t, relay) => {
    const {source, add} = await open(t, create, 'bank_my', relay.url);
    await body((id, options) => client.scope({bank_my: source}, (all) => add(id, all.bank_my), options), relay);
  });

  withModel('a failure after XA PREPARE is unknown, and a commit leaves a marker', async (write, relay) => {
    failAfterPrepare(relay);
    await assert.rejects(write(1), UNKNOWN);
    await write(2);
    await assertKept('bank_my', [2]);
    assert.equal((await query('SELECT 1 FROM assent_names')).length, 1);
  });

  withModel('a prepared session is closed without a retry', async (write, relay) => {
    failAfterPrepare(relay);
    failRollback(relay);
    await assert.rejects(write(1, {attempts: 3}), UNKNOWN);
    await commitAsAgent();
    await write(2);
    await assertKept('bank_my', [1, 2]);
  });
}

scenario('one connection: only a failure before XA PREPARE is an abort', async (t, relay) => {
  const bank_my = await mysql.createConnection({uri: relay.url, namedPlaceholders: true});
  t.after(() => bank_my.destroy());
  const run = (sql, attempts = 1) =>
    client.transaction({localFirst: true, attempts, connections: {bank_my}}, () => bank_my.query(sql));
  await run('SELECT * FROM items');
  assert.deepEqual((await bank_my.query('SHOW WARNINGS'))[0], []);
  relay.at('local COMMIT', ({sendEdited}) => sendEdited('XA PREPARE', 'XA END    '));
  await assert.rejects(run(insert(1)), ABORTED);
  failAfterPrepare(relay);
  failRollback(relay);
  await assert.rejects(run(insert(2), 3), UNKNOWN);
  await commitAsAgent();
  await assertKept('bank_my', [2]);
});
