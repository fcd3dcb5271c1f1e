// client.scope with Prisma and MikroORM, whose releases need a current Node.js.
import assert from 'node:assert/strict';
import {withTypeorm} from '../frameworks/models.mjs';
import {assertKept, client, fail, ignore, RESOURCES, test, waitUntil} from '../system/fixture.mjs';
import {contract, hooks} from './contract.mjs';
import {assertBoth, withoutServers} from './fixture.mjs';
import {withMikroOrm} from './mikro-orm.mjs';
import {open} from './models.mjs';
import {withPrisma} from './prisma.mjs';

for (const resource of RESOURCES) {
  for (const create of [withPrisma, withMikroOrm]) contract(create, resource);
  hooks(withMikroOrm, resource);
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

test("scope: Prisma's timeout rolls back every database", async (t) => {
  const [orders, stock] = await Promise.all(RESOURCES.map((resource) => open(t, withPrisma, resource)));
  await assert.rejects(client.scope({bank_pg: orders.source, bank_my: stock.source}, async (all) => {
    await stock.add(1, all.bank_my);
    await waitUntil(() => all.bank_pg.items.count().then(ignore, () => true));
  }, {transactionOptions: {bank_pg: {timeout: 50}}}));
  await assertBoth([]);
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

test('Prisma on an attached pool is refused', async (t) => {
  const {source, add, close} = withPrisma(true);
  t.after(close);
  client.attach('bank_pg', source);
  await assert.rejects(client.transaction(() => add(1).catch(ignore)), /use client\.scope/);
  await add(2);
  await assertKept('bank_pg', [2]);
});
