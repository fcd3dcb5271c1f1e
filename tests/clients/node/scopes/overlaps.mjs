// The steps that a called service and its caller postpone or overlap: savepoints, FinishJoin, and the seal.
import assert from 'node:assert/strict';
import {Channel} from '../../../../clients/node/dist/transport/channel.js';
import {refusal} from '../servers.mjs';
import {ABORTED, assertKept, fail, gate, ignore, insert, MARIADB_URL, observe, outside, POSTGRESQL_URL, RESOURCES,
  rowsOf, test, waitUntil} from '../system/fixture.mjs';
import {relayTo} from '../system/relay.mjs';
import {assertBoth} from './fixture.mjs';
import {open, withPool} from './models.mjs';
import {overHttp, stockOf} from './parking-contract.mjs';

const URLS = {bank_pg: POSTGRESQL_URL, bank_my: MARIADB_URL};

async function relayedStock(t, resource) {
  const relay = await relayTo(t, URLS[resource]);
  const stock = await stockOf(t, withPool, resource, {}, relay.url);
  return {...stock, ...await overHttp(t, stock, resource), relay};
}

/** Passes each call of that method to `handle`, with a function that sends it. */
function intercept(t, name, handle) {
  const {call} = Channel.prototype;
  t.mock.method(Channel.prototype, 'call', function (method, bytes, options) {
    const send = () => call.call(this, method, bytes, options);
    return method.name === name ? handle(method.request.decode(bytes), send) : send();
  });
}

for (const resource of RESOURCES) {
  const postgres = resource === 'bank_pg';

  test(`overlaps: each call in ${resource} adds one round trip to its statements`, async (t) => {
    const {add, call, caller, relay} = await relayedStock(t, resource);
    await caller.scope({}, async () => {
      await call((local) => add(1, local));
      assert.deepEqual(relay.take().slice(-2), ['BEGIN', 'work']);
      await call((local) => add(2, local));
      assert.equal(relay.take().length, 2);
    });
    assert.deepEqual(relay.take(), ['PREPARE', 'COMMIT PREPARED']);
    await assertKept(resource, [1, 2]);
  });

  test(`overlaps: an error amid the postponed statements in ${resource} aborts, and leaves no setting`, async (t) => {
    const {add, call, caller, relay, source} = await relayedStock(t, resource);
    const lockWait = async () =>
      rowsOf(await source.query(postgres ? 'SHOW lock_timeout' : 'SELECT @@innodb_lock_wait_timeout'));
    const before = await lockWait();
    // Each replacement has the length of the text that it replaces.
    const spoil = (trip, from, to) => relay.at(trip, ({sendEdited}) => sendEdited(from, to));
    const write = (id) => call((local) => add(id, local));
    const breakSavepoint = (trip, to) =>
      spoil(trip, /SAVEPOINT assent_call_\d+(?=; SAVEPOINT assent_scope)/, ({length}) => to.padEnd(length));
    for (const statement of postgres ? ['SELECT 1 / 0'] : ["SIGNAL SQLSTATE'45000'", 'KILL QUERY @own_id']) {
      for (const later of [false, true]) {
        if (!postgres) await source.query('SET @own_id = CONNECTION_ID()');
        await assert.rejects(caller.scope({}, async () => {
          if (later) await write(7);
          breakSavepoint(later && postgres ? 'id' : 'BEGIN', statement);
          await assert.rejects(write(8));
        }), ABORTED);
      }
    }
    await assert.rejects(caller.scope({}, () => write(7).then(() => spoil('PREPARE', 'assent_call_', 'assent_none_'))),
      ABORTED);
    await caller.scope({}, () => write(1));
    await assertKept(resource, [1]);
    assert.deepEqual(await lockWait(), before);
  });

  test(`overlaps: a join in ${resource} without a call id notices a lost connection at its end`, async (t) => {
    const {add, caller, relay, service, source} = await relayedStock(t, resource);
    await assert.rejects(caller.scope({}, async (_, tx) => {
      await tx.promote();
      const {context} = tx;
      const write = async (all) => {
        await add(7, all[resource]);
        relay.at(postgres ? 'id' : 'other', ({loseRequest}) => loseRequest());
      };
      await assert.rejects(outside(() => service.scope({[resource]: source}, write, {context})));
    }), ABORTED);
    await assertKept(resource, []);
  });

  test(`overlaps: a nested scope in ${resource} sets its savepoint after that of an earlier BEGIN`, async (t) => {
    const {add, call, caller, service, source} = await stockOf(t, withPool, resource);
    const inLocal = (id, end) => call(async (local) => {
      await local.query('BEGIN');
      await service.scope({[resource]: source}, (all) => add(id, all[resource]));
      await local.query(end);
    });
    await caller.scope({}, () => inLocal(1, 'COMMIT').then(() => inLocal(7, 'ROLLBACK')));
    await assertKept(resource, [1]);
  });

  test(`overlaps: a call in ${resource} cannot roll back to a savepoint of an earlier one`, async (t) => {
    const {add, call, caller} = await stockOf(t, withPool, resource);
    await caller.scope({}, async () => {
      await call((local) => local.query('SAVEPOINT a').then(() => add(1, local)));
      await assert.rejects(call((local) => local.query('ROLLBACK TO SAVEPOINT a')), /does not exist/);
    });
    await assertKept(resource, [1]);
  });
}

test("overlaps: the isolation level cannot be raised after a nested scope's savepoint", async (t) => {
  const {call, caller, service, source} = await stockOf(t, withPool, 'bank_pg');
  const raise = ({bank_pg}) => bank_pg.query('BEGIN ISOLATION LEVEL SERIALIZABLE').then(() => bank_pg.query('COMMIT'));
  await assert.rejects(caller.scope({}, () => call(() => service.scope({bank_pg: source}, raise))),
    /statements have already run/);
});

test('overlaps: a write that changes nothing does not hide that of a later query', async (t) => {
  const {call, caller} = await stockOf(t, withPool, 'bank_pg');
  await observe('bank_pg', `CREATE OR REPLACE FUNCTION adds() RETURNS int LANGUAGE sql AS '${insert(7)}; SELECT 1'`);
  await observe('bank_pg', 'CREATE OR REPLACE VIEW adding AS SELECT adds()');
  t.after(() => observe('bank_pg', 'DROP FUNCTION adds CASCADE'));
  await assert.rejects(caller.scope({}, async () => {
    await call((local) => local.query('DELETE FROM items'));
    await caller.scope({}, () => call((local) => local.query('SELECT * FROM adding')).then(fail)).catch(ignore);
  }), /a call to another service/);
  await assertKept('bank_pg', []);
});

test('overlaps: the reply, the next call and a retry overtake FinishJoin, and close waits for it', async (t) => {
  const {add, call, caller, service} = await stockOf(t, withPool, 'bank_pg');
  let resume = gate();
  intercept(t, 'FinishJoin', (_, send) => resume.then(send));
  const keyed = t.mock.fn((local) => add(1, local).then(() => 'first'));
  await caller.scope({}, async () => {
    await call(keyed, {key: 'k'});
    await call((local) => add(2, local));
    const retry = call(keyed, {key: 'k'});
    resume.open();
    assert.deepEqual([await retry, keyed.mock.callCount()], ['first', 1]);
    resume = gate();
    await call((local) => add(3, local));
    const closing = outside(() => service.close());
    resume.open();
    await closing;
  });
  await assertKept('bank_pg', [1, 2, 3]);
});

test('overlaps: a FinishJoin that fails after the reply aborts, and frees the connection', async (t) => {
  const {add, call, caller, source} = await stockOf(t, withPool, 'bank_pg');
  const replied = gate();
  intercept(t, 'FinishJoin', ({failure}, send) =>
    failure ? send() : replied.then(() => { throw refusal('INVALID_ARGUMENT', 'refused'); }));
  await assert.rejects(caller.scope({}, async () => {
    await call((local) => add(7, local));
    replied.open();
    await waitUntil(() => source.idleCount === source.totalCount);
  }), ABORTED);
  await assertKept('bank_pg', []);
});

test('overlaps: a FinishJoin whose reply is lost after the order to prepare does not abort', async (t) => {
  const {add, call, caller, service} = await stockOf(t, withPool, 'bank_pg');
  const prepared = gate();
  const failures = [];
  intercept(t, 'FinishJoin', async ({failure}, send) => {
    if (failures.push(failure) > 1) return prepared.open() ?? send();
    await send().then(() => prepared);
    throw refusal('INVALID_ARGUMENT', 'lost');
  });
  await caller.scope({}, () => call((local) => add(1, local)));
  await service.close();
  assert.deepEqual(failures, [undefined, undefined]);
  await assertKept('bank_pg', [1]);
});

test("overlaps: the reply waits for a FinishJoin that names an agent's branch", async (t) => {
  const {add, call, caller} = await stockOf(t, withPool, 'bank_pg');
  let finished = false;
  intercept(t, 'FinishJoin', (_, send) => send().finally(() => { finished = true; }));
  await caller.scope({}, async () => {
    await call((local, tx) => add(1, local).then(() => tx.execute('bank_my', insert(1))));
    assert(finished);
  });
  await assertBoth([1]);
});

test('overlaps: a service prepares beside its caller, whose failure then aborts both', async (t) => {
  const {add, call, caller} = await stockOf(t, withPool, 'bank_my');
  const relay = await relayTo(t, POSTGRESQL_URL);
  const {source} = await open(t, withPool, 'bank_pg', relay.url);
  const order = (id) => caller.scope({bank_pg: source},
    ({bank_pg}) => bank_pg.query(insert(id)).then(() => call((local) => add(id, local))));
  const afterService = (action) => relay.at('PREPARE', (trip) =>
    waitUntil(async () => (await observe('bank_my', 'XA RECOVER')).length > 0).then(trip[action]));
  afterService('send');
  await order(1);
  await assertBoth([1]);
  afterService('loseRequest');
  await assert.rejects(order(7));

  const seals = [];
  intercept(t, 'Commit', (request, send) =>
    request.sealOnly && seals.push(request) ? Promise.reject(refusal('UNAVAILABLE', 'lost')) : send());
  await order(2);
  await caller.scope({}, () => call((local) => add(3, local)));  // It has nothing to prepare.
  assert.deepEqual(seals.map(({tickets, finished, next}) => [tickets, finished, next]), [[[], [], undefined]]);
  await assertKept('bank_pg', [1, 2]);
  await assertKept('bank_my', [1, 2, 3]);
});
