// client.scope and the option localFirst on pools of pg and mysql2.
import assert from 'node:assert/strict';
import {once} from 'node:events';
import mysql from 'mysql2/promise';
import pg from 'pg';
import {coordinator} from '../servers.mjs';
import {ABORTED, assertKept, client, Client, fail, gate, ignore, insert, MARIADB_URL, observe, OPTIONS, POSTGRESQL_URL,
  RESOURCES, rowsOf, test, waitUntil} from '../system/fixture.mjs';
import {relayTo} from '../system/relay.mjs';
import {contract} from './contract.mjs';
import {assertBoth, otherThan, withoutServers} from './fixture.mjs';
import {open, withCallbackPool, withPool} from './models.mjs';

const openPools = async (t) =>
  Object.fromEntries(await Promise.all(RESOURCES.map(async (one) => [one, (await open(t, withPool, one)).source])));
const inBoth = (id) => async ({bank_pg, bank_my}) => {
  await bank_pg.query(insert(id));
  await bank_my.query(insert(id));
};

contract(withCallbackPool, 'bank_my');

for (const first of RESOURCES) {
  const second = otherThan(first);
  contract(withPool, first);

  test(`scope, ${first}: a promotion inside a savepoint that is rolled back`, async (t) => {
    await client.scope(await openPools(t), async (all) => {
      for (const sql of [insert(1), 'SAVEPOINT s', insert(2)]) await all[first].query(sql);
      await all[second].query(insert(1));
      await all[first].query('ROLLBACK TO SAVEPOINT s');
    });
    await assertBoth([1]);
  });

  test(`scope, ${first}: agents, locks, keys and read-only members`, async (t) => {
    const pools = await openPools(t);
    await client.scope({[first]: pools[first]}, async (all, tx) => {
      await all[first].query(insert(1));
      assert.throws(() => tx.headers, /await tx.promote\(\)/);
      await tx.execute(second, insert(1));
      await tx.lock('scope');
      assert.match(tx.context, /remaining-ms=\d+/);
    });
    const clientKey = `scope ${first} ${process.pid}`;
    for (const id of [2, 9]) await client.scope(pools, inBoth(id), {clientKey});
    const transactionOptions = {[first]: {readOnly: true}};
    await assert.rejects(client.scope(pools, (all) => all[first].query(insert(8)), {transactionOptions}), /read.only/i);
    for (const [id, order] of [[3, [first, second]], [4, [second, first]]]) {
      await client.scope(pools, async (all) => {
        for (const one of order) await all[one].query(one === first ? 'SELECT id FROM items' : insert(id));
      }, {transactionOptions});
    }
    await assertKept(first, [1, 2]);
    await assertKept(second, [1, 2, 3, 4]);
  });

  test(`scope, ${first}: work that ends or outlasts the transaction keeps nothing`, async (t) => {
    const pools = await openPools(t);
    const alone = await withoutServers(t);
    const mistakes = [
      (db) => db.query('COMMIT').catch(ignore), (db) => db.query('ROLLBACK'), (_, tx) => tx.commit().catch(fail),
      (db) => { db.query(insert(2)).then(() => db.query(insert(3))).then(() => db.query(insert(4))).catch(ignore); },
    ];
    for (const mistake of mistakes) {
      await assert.rejects(alone.scope(pools, (all, tx) => all[first].query(insert(1))
        .then(() => mistake(all[first], tx))), /refused|rolled back|still running|mine/);
    }
    await assert.rejects(alone.scope(pools, (all, tx) => all[first].query(insert(1))
      .then(() => waitUntil(() => tx.remainingMs === 0)), {timeoutMs: 50}), /longer than timeoutMs/);
    await assertKept(first, []);
  });

  test(`scope, ${first}: a conflict is retried`, async (t) => {
    const pools = await openPools(t);
    await observe(first, insert(1));
    const read = [gate(), gate()];
    await Promise.all(read.map((mine) => client.scope(pools, async (all) => {
      const [{n}] = rowsOf(await all[first].query('SELECT n FROM items'));
      mine.open();
      await Promise.all(read);
      await all[first].query(`UPDATE items SET n = ${n + 1}`).catch(ignore);
    }, {attempts: 20, transactionOptions: {[first]: {isolation: 'SERIALIZABLE'}}})));
    assert.deepEqual(await observe(first, 'SELECT n FROM items'), [{n: 2}]);
  });

  test(`scope, ${first}: a lost reply to COMMIT is not an abort, and is not retried`, async (t) => {
    const relay = await relayTo(t, first === 'bank_pg' ? POSTGRESQL_URL : MARIADB_URL);
    const {source} = await open(t, withPool, first, relay.url);
    const work = t.mock.fn(async (all) => {
      await all[first].query(insert(1));
      relay.at(first === 'bank_pg' ? 'other' : 'local COMMIT', ({loseReply}) => loseReply());
    });
    await assert.rejects(client.scope({[first]: source}, work, {attempts: 3}), /Connection (terminated|lost)/);
    assert.equal(work.mock.callCount(), 1);
    await assertKept(first, [1]);
  });

  test(`localFirst, ${first}: attached pools and the option connections`, async (t) => {
    const [alone, local] = [await withoutServers(t, {localFirst: true}), new Client({...OPTIONS, localFirst: true})];
    t.after(() => local.close());
    const [pools, connections] = [await openPools(t), await openPools(t)];
    for (const one of RESOURCES) for (const by of [alone, local]) by.attach(one, pools[one]);
    const both = (id, dbs) => dbs[first].query(insert(id)).then(() => dbs[second].query(insert(id)));
    await alone.transaction(() => pools[first].query(insert(1)));
    await alone.transaction({connections}, (tx) => tx.connections[second].query(insert(1)));
    await assert.rejects(alone.transaction(() => both(7, pools)), {...ABORTED, retryable: true});
    await assert.rejects(local.transaction(() => both(8, pools).then(fail)), /mine/);
    await local.transaction(() => both(2, pools));
    await local.transaction({connections}, (tx) => both(3, tx.connections));
    await local.transaction(() => Promise.all([first, second].map((one) => pools[one].query(insert(4)))));
    await assertBoth([1, 2, 3, 4]);
  });
}

test('localFirst: a COMMIT that MariaDB refuses is an abort, not an unknown outcome', async (t) => {
  if (process.env.ASSENT_TEST_MYSQL) return t.skip('MySQL has no compound statements');
  const relay = await relayTo(t, MARIADB_URL);
  const {source, add} = await open(t, withPool, 'bank_my', relay.url);
  await assert.rejects(client.transaction({localFirst: true, connections: {bank_my: source}}, async (tx) => {
    await add(1, tx.connections.bank_my);
    relay.at('local COMMIT', ({sendEdited}) => sendEdited('XA END', 'XA BAD'));
  }), ABORTED);
  await assertKept('bank_my', []);
});

const UNKNOWN = {name: 'UnknownOutcomeError'};

test('localFirst: a lost reply to a COMMIT that took effect on MariaDB is an unknown outcome', async (t) => {
  const relay = await relayTo(t, MARIADB_URL);
  const {source, add} = await open(t, withPool, 'bank_my', relay.url);
  const options = {localFirst: true, attempts: 3, connections: {bank_my: source}};
  await assert.rejects(client.transaction(options, async (tx) => {
    await add(1, tx.connections.bank_my);
    relay.at('local COMMIT', ({loseReply}) => loseReply());
  }), UNKNOWN);
  await assertKept('bank_my', [1]);
});

// The session survives these errors, so the client's XA ROLLBACK reaches the database.
for (const [message, fields] of Object.entries({
  'Query inactivity timeout': {code: 'PROTOCOL_SEQUENCE_TIMEOUT'},
  'Query execution was interrupted': {errno: 1317, sqlState: '70100'},
  'Deadlock found when trying to get lock': {errno: 1213, sqlState: '40001'},
})) {
  test(`localFirst: "${message}" after a COMMIT that took effect on MariaDB is an unknown outcome`, async (t) => {
    const {source, add} = await open(t, withPool, 'bank_my');
    const sent = [];
    source.on('connection', (connection) => {
      const query = connection.query.bind(connection);
      connection.query = (options, ...rest) => {
        sent.push(options.sql);
        if (!/ONE PHASE/.test(options.sql)) return query(options, ...rest);
        return query(options, (error) => rest[0](error ?? Object.assign(new Error(message), fields)));
      };
    });
    await assert.rejects(client.transaction({localFirst: true, attempts: 3, connections: {bank_my: source}},
      (tx) => add(1, tx.connections.bank_my)), UNKNOWN);
    assert.match(sent.at(-1), /^XA ROLLBACK/);
    await assertKept('bank_my', [1]);
  });
}

test('scope: serializable across databases', async (t) => {
  await client.scope(await openPools(t), async (all) => {
    await assert.rejects(all.bank_pg.query(`${insert(1)} ON CONFLICT DO NOTHING`), /not serializable/);
  }, {isolation: 'serializable'}).then(fail, (error) => assert.equal(error.name, 'AbortedError'));
  await client.scope(await openPools(t), inBoth(1), {isolation: 'serializable'});
  await assertBoth([1]);
});

test('scope: a read takes no transaction id, and NOTIFY and temporary tables work', async (t) => {
  const pools = await openPools(t);
  const listener = new pg.Client(POSTGRESQL_URL);
  await listener.connect();
  t.after(() => listener.end());
  await listener.query('LISTEN jobs');
  const notified = once(listener, 'notification');
  await client.scope(pools, inBoth(1));  // The history of a connection makes no difference.
  await client.scope(pools, async ({bank_pg}) => {
    await bank_pg.query('SELECT * FROM items');
    assert.deepEqual((await bank_pg.query('SELECT txid_current_if_assigned() AS id')).rows, [{id: null}]);
    await bank_pg.query("CREATE TEMPORARY TABLE scratch (n INT) ON COMMIT DROP; NOTIFY jobs, 'one'");
  });
  assert.equal((await notified)[0].payload, 'one');
  const scratch = client.scope(pools, ({bank_my}) => bank_my.query('CREATE TEMPORARY TABLE scratch (n INT)'));
  // With xa_detach_on_prepare, MySQL refuses them in every XA transaction.
  await (process.env.ASSENT_TEST_MYSQL ? assert.rejects(scratch, /temporary tables/i) : scratch);
});

test('scope: during an outage, only one promotion waits', async (t) => {
  const alone = await withoutServers(t, {promoteForMs: 100});
  const promote = () => alone.scope({}, (_, tx) => tx.promote()).catch(({message}) => /last attempt/.test(message));
  assert.equal(await promote(), false);
  assert.deepEqual(await Promise.all([promote(), promote(), promote()]), [false, true, true]);
});

test('scope: a promotion that the servers or the grants do not allow keeps nothing', async (t) => {
  const older = await coordinator();
  const outdated = new Client({...OPTIONS, coordinators: older.endpoint});
  t.after(() => outdated.close().then(older.close));
  const pools = await openPools(t);
  await assert.rejects(outdated.scope(pools, inBoth(1)), {...ABORTED, message: /too old to promote/});
  assert(older.names().includes('Rollback'));

  await observe('bank_my', "CREATE USER narrow@'127.0.0.1'");
  t.after(() => observe('bank_my', "DROP USER narrow@'127.0.0.1'"));
  const url = MARIADB_URL.replace('root@', 'narrow@').replace(/bank$/, '');
  const {source: bank_my} = await open(t, withPool, 'bank_my', url);
  await assert.rejects(client.scope({bank_my}, (all, tx) => all.bank_my.query('SELECT 1').then(() => tx.promote())),
    {...ABORTED, message: /user INSERT on it/});
  await assertBoth([]);
});

test('scope: mistakes are refused with their remedy', async (t) => {
  const pools = await openPools(t);
  const single = await mysql.createConnection(MARIADB_URL);
  t.after(() => single.end());
  await assert.rejects(client.scope({"a'b": pools.bank_my}, fail), /not a resource name/);
  await assert.rejects(client.scope({bank_my: {}}, fail), /not supported/);
  await assert.rejects(client.scope({bank_my: single}, fail), /only in the test mode/);
  await assert.rejects(client.scope(pools, fail, {transactionOptions: {typo: {}}}), /not a source/);
  await assert.rejects(client.scope(pools, fail, {context: 'g;remaining-ms=1', clientKey: 'k'}), /do not apply/);
  await assert.rejects(client.scope(pools, (all) => all.bank_pg.query('SET transaction_read_only = off'),
    {transactionOptions: {bank_pg: {readOnly: true}}}), /begun as read-only/);
  await assert.rejects(client.transaction(() => client.scope(pools, fail)), /would commit independently/);
});

test('the test mode needs no servers, warns that it is not atomic, and nests in a test transaction', async (t) => {
  const warnings = t.mock.method(process, 'emitWarning', ignore).mock;
  const testing = await withoutServers(t, {testMode: true});
  assert.match(warnings.calls[0].arguments[0], /not atomic/);
  const pools = await openPools(t);
  const hook = t.mock.fn();
  await testing.scope(pools, async (all, tx) => {
    tx.afterCommit(hook);
    await tx.promote();
    await testing.scope(pools, inBoth(1), {context: tx.context});
    await inBoth(2)(all);
  });
  assert.equal(hook.mock.callCount(), 1);
  await assert.rejects(testing.scope(pools, (all) => inBoth(7)(all).then(fail)), /mine/);
  await assert.rejects(testing.scope(pools, (all, tx) => inBoth(8)(all).then(() => tx.rollbackOnly('no'))), ABORTED);
  await testing.transaction({connections: pools}, (tx) => inBoth(3)(tx.connections));
  await assert.rejects(testing.transaction((tx) => tx.execute('bank_pg', insert(9))), /needs a cluster/);
  await assert.rejects(testing.lock('a'), {code: 'UNSUPPORTED'});

  const singles = {bank_pg: await pools.bank_pg.connect(), bank_my: await pools.bank_my.getConnection()};
  for (const one of Object.values(singles)) await one.query('BEGIN');
  await testing.scope(singles, inBoth(4));
  await assert.rejects(testing.scope(singles, (all) => inBoth(5)(all).then(fail)), /mine/);
  for (const one of Object.values(singles)) {
    assert.deepEqual(rowsOf(await one.query('SELECT id FROM items WHERE id > 3')), [{id: 4}]);
    await one.query('ROLLBACK').finally(() => one.release());
  }
  await assertBoth([1, 2, 3]);
});
