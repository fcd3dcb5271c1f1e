// client.scope with Prisma and MikroORM, which only the newest modules include.
import assert from 'node:assert/strict';
import {RequestContext} from '@mikro-orm/core';
import express from 'express';
import {withTypeorm} from '../frameworks/models.mjs';
import {assertKept, client, currentTransaction, fail, gate, ignore, observe, outside, RESOURCES, test, waitUntil}
  from '../system/fixture.mjs';
import {contract, hooks, nestsInTestMode} from './contract.mjs';
import {assertBoth, guarded, withoutServers} from './fixture.mjs';
import {withMikroOrm} from './mikro-orm.mjs';
import {open} from './models.mjs';
import {countsHooks, resumes, servesWithoutScope} from './parking-contract.mjs';
import {withPrisma} from './prisma.mjs';
import {BYPASSED, ENCLOSED, safeguards} from './safeguard-contract.mjs';
import {callerOf, listen} from './services.mjs';

servesWithoutScope(withMikroOrm, 'bank_pg');  // Before the first use of Prisma.

for (const resource of RESOURCES) {
  for (const create of [withPrisma, withMikroOrm]) contract(create, resource);
  hooks(withMikroOrm, resource);
  for (const create of [withPrisma, withMikroOrm]) resumes(create, resource);
  servesWithoutScope(withPrisma, resource, false);
  for (const create of [withPrisma, withMikroOrm]) safeguards(create, resource);
}

countsHooks(withMikroOrm, 'bank_my');

for (const create of [withPrisma, withMikroOrm]) {
  test(`the test mode nests scopes of ${create.name}`, (t) => nestsInTestMode(t, create));
}

test('scope: every instance of MikroORM flushes before any database prepares', async (t) => {
  const [orders, stock] = await Promise.all(RESOURCES.map((resource) => open(t, withMikroOrm, resource)));
  await orders.add(7);
  const persist = (id) => client.scope({bank_pg: orders.source, bank_my: stock.source}, () => {
    // The global entity managers follow MikroORM's own context.
    for (const {source, Item} of [orders, stock]) source.create(Item, {id, n: 0});
  });
  await persist(1);
  await assert.rejects(persist(7), {name: 'UniqueConstraintViolationException'});
  await assertKept('bank_pg', [1, 7]);
  await assertKept('bank_my', [1]);
});

test("scope: a nested scope shares MikroORM's entities, and does not undo those of the outer one", async (t) => {
  const {source, Item} = await open(t, withMikroOrm, 'bank_pg');
  const create = (id, end) => client.scope({bank_pg: source}, async () => {
    const item = source.create(Item, {id, n: 0});
    await end();
    return item;
  });
  await create(1, async () => {
    await assert.rejects(create(7, () => source.flush().then(fail)), /mine/);
    (await create(2, ignore)).n = 5;
  });
  assert.deepEqual(await observe('bank_pg', 'SELECT * FROM items ORDER BY id'), [{id: 1, n: 0}, {id: 2, n: 5}]);
});

test("scope: a repeated join returns Prisma's Decimal as text", async (t) => {
  const {source} = await open(t, withPrisma, 'bank_pg');
  await client.transaction(async ({context}) => {
    const call = () => client.scope({bank_pg: source},
      ({bank_pg}) => bank_pg.$queryRaw`SELECT 12.5 AS price, 1::bigint AS id`, {context, key: 'k'});
    assert.equal((await call())[0].price.toFixed(2), '12.50');
    assert.deepEqual(await call(), [{price: '12.5', id: 1n}]);
  });
});

test("scope: a connection that arrives after Prisma's maxWait does not affect the other source", async (t) => {
  const [orders, stock] = [await open(t, withPrisma, 'bank_pg'), withPrisma(false, undefined, 1)];
  t.after(stock.close);
  const busy = await client.manage(stock.source).getConnection();
  await client.scope({bank_pg: orders.source, bank_my: stock.db}, async ({bank_pg}) => {
    await busy.release();
    await outside(() => stock.add(2));
    await orders.add(1, bank_pg);
  }, {transactionOptions: {bank_my: {maxWait: 20}}});
  await assertKept('bank_pg', [1]);
  await assertKept('bank_my', [2]);
});

test("scope: Prisma's timeout rolls back every database", async (t) => {
  const [orders, stock] = await Promise.all(RESOURCES.map((resource) => open(t, withPrisma, resource)));
  await assert.rejects(client.scope({bank_pg: orders.source, bank_my: stock.source}, async (all) => {
    await stock.add(1, all.bank_my);
    await waitUntil(() => all.bank_pg.items.count().then(ignore, () => true));
  }, {transactionOptions: {bank_pg: {timeout: 50}}}));
  await assertBoth([]);
});

test("scope: the array form of Prisma's $transaction is refused, also in a nested transaction", async (t) => {
  const {source} = await open(t, withPrisma, 'bank_pg');
  const array = (tx) => tx.$transaction([1, 2].map((id) => tx.items.create({data: {id, n: 0}})));
  for (const work of [array, (tx) => tx.$transaction(array)]) {
    await assert.rejects(client.scope({bank_pg: source}, (all) => work(all.bank_pg)), /would commit independently/);
  }
  await client.scope({bank_pg: source}, ({bank_pg}) => bank_pg.$executeRaw`INSERT INTO items VALUES (${3}, 0)`);
  await assertKept('bank_pg', [3]);
});

test("safeguards: Prisma's arrays belong to their own request, and an extended client nests", async (t) => {
  const {source, add} = await open(t, withPrisma, 'bank_pg');
  const scope = (work) => guarded.scope({bank_pg: source}, (all) => work(all.bank_pg));
  const array = (id) => source.$transaction([id, id + 1].map((one) => source.items.create({data: {id: one, n: 0}})));
  const [first, second] = [gate(), gate()];
  guarded.manage(source);
  await Promise.all([first.then(() => array(1)), scope((mine) => mine.items.count().then(ignore, first.open()))]);
  await Promise.all([second.then(() => source.items.findUnique({where: {id: 1}})),
    assert.rejects(scope(() => Promise.resolve(second.open()).then(() => array(7))), BYPASSED)]);
  assert.deepEqual(await scope(() => source.$transaction([source.items.count(), source.items.count()])), [2, 2]);
  const extended = source.$extends({model: {items: {nextId: () => 9}}});
  await assert.rejects(scope(() => extended.$transaction((tx) => add(tx.items.nextId(), tx)).then(fail)), /mine/);
  await assertKept('bank_pg', [1, 2]);
});

test('safeguards: the test mode follows the transactions of TypeORM on SQLite', async (t) => {
  t.mock.method(process, 'emitWarning', ignore);
  const testing = await withoutServers(t, {testMode: true, safeguards: true});
  const {source, add, transaction, close} = await withTypeorm(false, '', {type: 'sqljs', synchronize: true});
  t.after(close);
  const scope = (work) => testing.scope({stock: source}, (all) => work(all.stock));
  await scope((mine) => add(1, mine).then(() => transaction((local) => add(7, local).then(fail))).catch(ignore));
  await assert.rejects(transaction(() => scope(fail)), ENCLOSED);
  assert.equal(await source.manager.count('items'), 1);
});

test('scope: Prisma on a pool that the client does not know is refused', async (t) => {
  const {db, close} = withPrisma(true);
  t.after(close);
  await assert.rejects(client.scope({bank_pg: db}, fail), /client\.manage\(pool\)/);
});

test('the test mode works on SQLite, and nests in a transaction of Prisma', async (t) => {
  t.mock.method(process, 'emitWarning', ignore);
  const testing = await withoutServers(t, {testMode: true});
  const sqlite = await withTypeorm(false, '', {type: 'sqljs', synchronize: true});
  const prisma = withPrisma(true);
  t.after(() => Promise.all([sqlite.close(), prisma.close()]));
  await assert.rejects(prisma.transaction(async (orders) => {
    const add = (id, end) => testing.scope({orders, stock: sqlite.source},
      (all) => prisma.add(id, all.orders).then(() => sqlite.add(id, all.stock)).then(end));
    await add(1, ignore);
    await assert.rejects(add(2, fail), /mine/);
    assert.deepEqual([await orders.items.count(), await sqlite.source.manager.count('items')], [1, 1]);
    throw new Error('end of the test');
  }), /end of the test/);
  await assertKept('bank_pg', []);
});

for (const on of [false, true]) {
  test(`a joined request's hooks do not use a finished transaction of MikroORM; safeguards: ${on}`, async (t) => {
    const warnings = t.mock.method(process, 'emitWarning', ignore).mock;
    const own = callerOf(t, [], {safeguards: on});
    const {add, close, db, onCommit, source} = await withMikroOrm(true);
    t.after(close);
    own.attach('bank_pg', source);
    const ran = gate();
    const addLater = (id) => currentTransaction().afterCommit(() => add(id, db));
    const handle = async () => {
      await db.transactional(async (local) => {
        await add(1, local);
        addLater(2);
        await own.scope({}, () => addLater(3));
        onCommit(() => addLater(4), local);
      });
      currentTransaction().afterCommit(ran.open);
    };
    const stock = await listen(t, express().use((_, __, next) => RequestContext.create(db, next), own.middleware())
      .use((_, response, failed) => handle().then(() => response.end(), failed)));
    await client.transaction(({headers}) => fetch(stock.url, {headers}));
    await ran;
    await assertKept('bank_pg', [1, 2, 3, 4]);
    assert.equal(warnings.callCount(), 1);
    assert.match(warnings.calls[0].arguments[0], /will not see the AsyncLocalStorage values/);
  });
}

function attachPrisma(t) {
  const model = withPrisma(true);
  t.after(model.close);
  client.attach('bank_pg', model.source);
  return model;
}

// This fails if a new Prisma changes the form of its queries or the timing of its transactions.
test('Prisma on an attached pool: calls outside an interactive transaction are refused', async (t) => {
  const {db, add} = attachPrisma(t);
  const create = (id) => db.items.create({data: {id, n: 0}});
  for (const call of [
    () => db.items.findUnique({where: {id: 1}}), () => db.$transaction([create(2)]),
    () => db.$transaction([create(2), create(3)], {isolationLevel: 'ReadCommitted'}),
    () => db.$transaction([db.$executeRaw`DELETE FROM items`, create(2)]),
  ]) {
    const first = () => db.$transaction((tx) => add(1, tx));
    await assert.rejects(client.transaction(() => first().then(call).catch(ignore)), /client\.scope/);
    await assert.rejects(client.transaction(() => call().catch(ignore)), /client\.scope/);
  }
  await db.$transaction([create(4)]);
  await assertKept('bank_pg', [4]);
});

test('Prisma on an attached pool: interactive transactions follow their request', async (t) => {
  const {db, add} = attachPrisma(t);
  const ids = [0, 10, 20, 30, 40, 50];
  const results = await Promise.allSettled(ids.map((id) => client.transaction(async () => {
    await db.$transaction((tx) => add(id, tx));
    await db.$transaction((tx) => Promise.all([add(id + 1, tx), tx.items.findUniqueOrThrow({where: {id}})]),
      id > 20 ? {isolationLevel: 'ReadCommitted'} : {});
    await db.$transaction((tx) => tx.$executeRaw`INSERT INTO items VALUES (${id + 2}, 0)`.then(fail)).catch(ignore);
    await db.$transaction(async () => undefined);
    if (id % 20) fail();
  })));
  assert.deepEqual(results.map(({reason}) => reason?.message), ids.map((id) => id % 20 ? 'mine' : undefined));
  await assertKept('bank_pg', [0, 1, 20, 21, 40, 41]);
});

test("Prisma on an attached pool: another request's batch does not run in an interactive transaction", async (t) => {
  const {db, add} = attachPrisma(t);
  const sameTick = gate();
  const other = sameTick.then(ignore).then(ignore).then(() => db.items.findUnique({where: {id: 1}}));
  const refused = assert.rejects(other);
  await assert.rejects(client.transaction(() => db.$transaction(async (tx) => {
    await add(1, tx);
    const mine = tx.items.count().then(ignore);
    sameTick.open();
    await Promise.all([mine, refused]);
  })), /client\.scope/);
  await refused;
  await assertKept('bank_pg', []);
});
