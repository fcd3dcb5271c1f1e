// The guarantees of client.scope for every kind of source.
import assert from 'node:assert/strict';
import {AsyncResource} from 'node:async_hooks';
import {ABORTED, assertKept, client, Client, fail, gate, HANG_TIMEOUT_MS, ignore, MARIADB_URL, observe, OPTIONS,
  outside, POSTGRESQL_URL, test, waitUntil} from '../system/fixture.mjs';
import {PG_STATUS_QUERY, relayTo} from '../system/relay.mjs';
import {assertBoth, otherThan, withoutServers} from './fixture.mjs';
import {open, withPool} from './models.mjs';

/** @type {(create: Function, resource: string) => void} */
export function contract(create, resource) {
  const other = otherThan(resource);
  const postgres = resource === 'bank_pg';
  /** `scope` passes the transaction objects of the model and of a plain pool in the other database. */
  const scenario = (name, body) => test(`scope, ${resource} ${create.name}: ${name}`, async (t) => {
    const [model, second] = [await open(t, create, resource), await open(t, withPool, other)];
    const scope = (work, options, by = client) => by.scope({[resource]: model.source, [other]: second.source},
      (all, tx) => work(all[resource], all[other], tx), options);
    await body({...model, second, scope}, t);
  });

  scenario('without Assent, one database works and two keep nothing', async ({add, get, second, scope}, t) => {
    const alone = await withoutServers(t);
    assert.equal(await scope((mine) => add(1, mine).then(() => get(mine)), {}, alone), 0);
    await assert.rejects(scope((mine) => add(2, mine).then(fail), {}, alone), /mine/);
    // More often than the pools have connections.
    for (const id of [3, 4, 5]) {
      await assert.rejects(scope((mine, theirs) => add(id, mine).then(() => second.add(id, theirs)).catch(ignore),
        {}, alone), {...ABORTED, retryable: true, message: /could not become global/});
    }
    await scope((mine) => add(6, mine), {}, alone);
    await assertKept(resource, [1, 6]);
    await assertKept(other, []);
  });

  scenario('a second database promotes it, in any order', async ({add, second, scope}) => {
    const orders = [
      (id) => (mine, theirs) => add(id, mine).then(() => second.add(id, theirs)),
      (id) => (mine, theirs) => second.add(id, theirs).then(() => add(id, mine)),
      (id) => (mine, theirs) => Promise.all([add(id, mine), second.add(id, theirs)]),
    ];
    for (const [id, work] of orders.entries()) {
      await assert.rejects(scope((mine, theirs) => work(10 + id)(mine, theirs).then(fail)), /mine/);
      await scope(work(id));
    }
    await assertBoth([0, 1, 2]);
  });

  scenario('it calls a service, and is called', async ({add, second, scope}) => {
    const service = new AsyncResource('service');  // It has none of the caller's contexts.
    const call = async (tx, work) => {
      await tx.promote();
      return service.runInAsyncScope(() => scope(work, {context: tx.headers['assent-transaction']}));
    };
    for (const [id, end] of [[1, ignore], [2, fail], [3, ignore]]) {
      await scope((mine, _, tx) => add(id, mine).then(() => call(tx, (_, theirs) => second.add(id, theirs))).then(end))
        .catch((error) => assert.match(error.message, /mine/));
      await client.scope({}, (_, tx) => call(tx, (mine, theirs) =>
        add(10 + id, mine).then(() => second.add(10 + id, theirs))).then(end))
        .catch((error) => assert.match(error.message, /mine/));
    }
    await assertBoth([1, 3, 11, 13]);
  });

  test(`scope, ${resource} ${create.name}: a join keeps its connection, unless a request needs it`, async (t) => {
    const relay = await relayTo(t, postgres ? POSTGRESQL_URL : MARIADB_URL);
    const {source, add} = await open(t, create, resource, relay.url);
    const service = new Client({...OPTIONS, holdForMs: 3 * HANG_TIMEOUT_MS});
    t.after(() => service.close());
    const order = (...ids) => client.transaction(async ({context}) => {
      for (const id of ids) {
        await outside(() => service.scope({[resource]: source}, (all) => add(id, all[resource]), {context}));
      }
    });
    for (const id of [1, 2, 3, 4, 5]) await order(id);
    assert(relay.connections() <= 2, 'the pool has two connections');
    assert.equal(relay.take().filter((trip) => trip === 'COMMIT PREPARED').length, 5);
    await order(6, 7, 8);
    await assertKept(resource, [1, 2, 3, 4, 5, 6, 7, 8]);
  });

  scenario("errors have the framework's type and the database's effect", async ({add, scope}) => {
    await add(1);
    const plain = await add(1).catch((error) => error);
    await assert.rejects(scope((mine) => add(1, mine)), plain.constructor);
    const caught = scope((mine) => add(2, mine).then(() => add(1, mine)).catch(ignore));
    await (postgres ? assert.rejects(caught) : caught);
    await assertKept(resource, postgres ? [1] : [1, 2]);
  });

  scenario('the transaction object decides, not the calling context', async ({add, scope}) => {
    const [lent, done] = [gate(), gate()];
    const first = assert.rejects(scope((mine) => {
      lent.open([mine]);
      return done.then(fail);
    }), /mine/);
    const late = await scope(async (mine) => {
      await add(1, (await lent)[0]);
      await add(2, mine);
      return [mine];
    });
    done.open();
    await first;
    await assert.rejects(async () => add(3, late[0]));
    await assertKept(resource, [2]);
  });

  scenario('a task that is not awaited commits nothing after the end', async ({add, scope}) => {
    const resume = gate();
    let task;
    for (const [id, end] of [[1, ignore], [2, fail]]) {
      await scope(async (mine) => {
        await add(id, mine);
        task = Promise.all([task, assert.rejects(resume.then(() => add(10 + id, mine)))]);
        end();
      }).catch((error) => assert.match(error.message, /mine/));
    }
    resume.open();
    await task;
    await assertKept(resource, [1]);
  });

  scenario('a task whose statements keep running prevents the commit', async ({add, scope}) => {
    let task;
    const endless = async (mine) => { for (let id = 2; ; ++id) await add(id, mine); };
    await assert.rejects(scope(async (mine) => {
      await add(1, mine);
      task = assert.rejects(endless(mine));
    }));
    await task;
    await assertKept(resource, []);
  });

  scenario('a nested scope is a savepoint, also in a database that it names first', async (model) => {
    const {add, second, scope, source} = model;
    const both = (id, end = ignore) =>
      scope((mine, theirs) => add(id, mine).then(() => second.add(id, theirs)).then(end));
    const work = async () => {
      await assert.rejects(both(7, fail), /mine/);
      await both(1, () => assert.rejects(both(8, fail), /mine/));
      await assert.rejects(both(9, () => both(10).then(fail)), /mine/);
      await assert.rejects(both(1));  // A duplicate key.
      await Promise.all([both(2), both(3)]);
    };
    await assert.rejects(client.scope({}, () => both(6).then(fail)), /mine/);
    await client.scope({[resource]: source}, ({[resource]: mine}) => add(4, mine).then(work).then(() => add(5, mine)));
    await assertKept(resource, [1, 2, 3, 4, 5]);
    await assertKept(other, [1, 2, 3]);
  });

  // The pool of the package mariadb keeps trying to connect. newest-orms.mjs tests a checkout that is still waiting.
  const keepsTrying = create.name === 'withPrisma' && !postgres;
  if (!keepsTrying) test(`scope, ${resource} ${create.name}: a source that is down fails only its users`, async (t) => {
    const relay = await relayTo(t, postgres ? POSTGRESQL_URL : MARIADB_URL);
    const {source, add} = await open(t, create, resource, relay.url);
    const second = await open(t, withPool, other);
    t.mock.method(console, 'log', ignore);  // Knex prints every failed checkout.
    relay.refuse();
    await assert.rejects(async () => add(7));  // Removes an idle connection from the pool.
    const scope = (id, more) => client.scope({[resource]: source, [other]: second.source},
      (all) => second.add(id, all[other]).then(() => more(all[resource])));
    await scope(1, ignore);
    await assert.rejects(scope(2, (mine) => (async () => add(2, mine))().catch(ignore)));
    await assertKept(other, [1]);
    await assertKept(resource, []);
  });

  if (!postgres) {
    // A count of all round trips would include the pings and new connections of some pools.
    test(`scope, ${create.name}: MariaDB gets XA END with the commit, and one query for its version`, async (t) => {
      if (process.env.ASSENT_TEST_MYSQL) return t.skip('MySQL has no compound statements');
      const relay = await relayTo(t, MARIADB_URL);
      const {source, add} = await open(t, create, resource, relay.url);
      for (const id of [1, 2, 3, 4]) await client.scope({bank_my: source}, (all) => add(id, all.bank_my));
      const trips = relay.take();
      const count = (name) => trips.filter((one) => one === name).length;
      assert.deepEqual(['BEGIN', 'local XA END', 'local COMMIT'].map(count), [4, 0, 4]);
      assert(count('version') <= 2, 'the pool has two connections');
    });
    return;
  }

  test(`scope, ${create.name}: PostgreSQL gets no extra round trip`, async (t) => {
    const relay = await relayTo(t, POSTGRESQL_URL);
    const {source, add, get, transaction} = await open(t, create, resource, relay.url);
    const alone = await withoutServers(t);
    const trips = async (run, id) => {
      await run((local) => add(id, local).then(() => get(local)));
      return relay.take().length;
    };
    await trips(transaction, 1);  // Connects.
    const plain = await trips(transaction, 2);
    const scope = (work) => alone.scope({bank_pg: source}, (all) => work(all.bank_pg));
    // The client omits the status query if it has already seen a reply on the connection.
    assert([plain, plain + PG_STATUS_QUERY.length].includes(await trips(scope, 3)));
    assert.equal(await trips(scope, 4), plain);
  });

  scenario("a constraint that fails at commit has the framework's type", async (model, t) => {
    const {add, second, scope, transaction} = model;
    await observe(resource, 'ALTER TABLE items ADD CONSTRAINT one_n UNIQUE (n) DEFERRABLE INITIALLY DEFERRED');
    t.after(() => observe(resource, 'ALTER TABLE items DROP CONSTRAINT one_n'));
    t.mock.method(console, 'warn', ignore);  // Sequelize prints every failed commit.
    const violate = (local) => add(1, local).then(() => add(2, local));
    const plain = await transaction(violate).catch((error) => error);
    const expected = (error) => error.constructor === plain.constructor && error.code === plain.code;
    await assert.rejects(scope(violate), expected);
    await assert.rejects(scope((mine, theirs) => violate(mine).then(() => second.add(1, theirs))), expected);
    await assertBoth([]);
  });
}

/** For a model with `onCommit`. @type {(create: Function, resource: string) => void} */
export function hooks(create, resource) {
  test(`scope, ${resource} ${create.name}: commit hooks run only after the global commit`, async (t) => {
    const {source, add, onCommit} = await open(t, create, resource);
    const second = await open(t, withPool, otherThan(resource));
    t.mock.method(console, 'warn', ignore);
    const seen = [];
    const count = async () => { seen.push((await observe(resource, 'SELECT id FROM items')).length); };
    const scope = (id, more, options) =>
      client.scope({[resource]: source, [otherThan(resource)]: second.source}, async (all, tx) => {
        onCommit(count, all[resource]);
        await add(id, all[resource]);
        await more(all[otherThan(resource)], tx);
      }, options);
    const joined = (id, end) => client.scope({}, async (_, tx) => {
      await tx.promote();
      await outside(() => scope(id, ignore, {context: tx.context})).then(end);
    });
    await assert.rejects(scope(7, (theirs, tx) => second.add(7, theirs).then(() => tx.rollbackOnly('no'))), ABORTED);
    await assert.rejects(joined(8, fail), /mine/);
    await scope(1, ignore);
    await waitUntil(() => seen.length > 0);
    await scope(2, (theirs) => second.add(2, theirs));
    await waitUntil(() => seen.length > 1);
    await joined(3, ignore);
    await waitUntil(() => seen.length > 2);
    assert.deepEqual(seen, [1, 2, 3]);

    const outer = (work) => client.scope({}, work);
    await assert.rejects(outer(() => scope(9, ignore).then(fail)), /mine/);
    await outer(() => assert.rejects(outer(() => scope(10, ignore).then(fail)), /mine/));
    await outer(() => scope(4, ignore));
    await waitUntil(() => seen.length > 3);
    assert.deepEqual(seen, [1, 2, 3, 4]);
  });
}

/** @type {(t: any, create: Function) => Promise<void>} */
export async function nestsInTestMode(t, create) {
  t.mock.method(process, 'emitWarning', ignore);
  const testing = await withoutServers(t, {testMode: true});
  const {source, add} = await open(t, create, 'bank_pg');
  const scope = (id, end = ignore) => testing.scope({bank_pg: source}, (all) => add(id, all.bank_pg).then(end));
  const empty = (work) => testing.scope({}, work);
  await scope(1, () => assert.rejects(scope(7, fail), /mine/).then(() => scope(2)));
  await empty(async () => {
    await assert.rejects(empty(() => scope(8).then(fail)), /mine/);
    await empty(() => scope(3));
  });
  await assert.rejects(empty(() => scope(9).then(fail)), /mine/);
  await assertKept('bank_pg', [1, 2, 3]);
}
