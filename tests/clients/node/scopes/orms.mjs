// client.scope with Knex, Kysely, Drizzle, TypeORM and Sequelize.
import assert from 'node:assert/strict';
import {promisify} from 'node:util';
import Cursor from 'pg-cursor';
import * as models from '../frameworks/models.mjs';
import {ABORTED, assertKept, client, fail, ignore, RESOURCES, test} from '../system/fixture.mjs';
import {contract, hooks, nestsInTestMode} from './contract.mjs';
import {withoutServers} from './fixture.mjs';
import {open, withPool} from './models.mjs';

const {withDrizzle, withKnex, withKysely, withSequelize, withTypeorm} = models;

const withKnexHooks = (postgres) =>
  ({...withKnex(postgres), onCommit: (hook, trx) => trx.executionPromise.then(hook, ignore)});

for (const resource of RESOURCES) {
  for (const create of [withDrizzle, withKnex, withKysely, withSequelize, withTypeorm]) contract(create, resource);
  for (const create of [withKnexHooks, withSequelize, withTypeorm]) hooks(create, resource);

  test(`scope: Sequelize's findOrCreate may be the last statement in ${resource}`, async (t) => {
    const {source, Item} = await open(t, withSequelize, resource);
    await client.scope({[resource]: source}, (all) => Item.findOrCreate({where: {id: 1}, transaction: all[resource]}));
    await assertKept(resource, [1]);
  });
}

test("scope: TypeORM's subscribers write before the commit, and use the connection after it", async (t) => {
  const {source, add} = await open(t, withTypeorm, 'bank_pg');
  source.subscribers.push({
    beforeTransactionCommit: ({manager}) => add(2, manager),
    afterTransactionCommit: ({manager}) => add(3, manager),
  });
  await client.scope({bank_pg: source}, ({bank_pg}, tx) => add(1, bank_pg).then(() => tx.promote()));
  await assertKept('bank_pg', [1, 2, 3]);
});

test("scope: a repeated join returns the attributes of Sequelize's models", async (t) => {
  const {source, add} = await open(t, withSequelize, 'bank_pg');
  await client.transaction(async ({context}) => {
    const call = () => client.scope({bank_pg: source},
      async ({bank_pg}) => ({items: [await add(1, bank_pg)], at: new Date(0)}), {context, key: 'k'});
    await call();
    assert.deepEqual(await call(), {items: [{id: 1, n: 0}], at: new Date(0)});
  });
});

test('scope: the test mode refuses postgres.js, as production does', async (t) => {
  t.mock.method(process, 'emitWarning', ignore);
  const $client = Object.assign(() => undefined, {begin: fail, unsafe: fail});
  for (const by of [client, await withoutServers(t, {testMode: true})]) {
    await assert.rejects(by.scope({bank_pg: {$client, transaction: (work) => work({})}}, ignore), /postgres\.js/);
    assert.throws(() => by.manage($client), /postgres\.js/);
  }
});

test("scope: Knex's manual commit and rollback abort it", async (t) => {
  const {source, add} = await open(t, withKnex, 'bank_pg');
  for (const method of ['commit', 'rollback']) {
    const work = ({bank_pg: trx}) => add(1, trx).then(() => trx[method]());
    await assert.rejects(client.scope({bank_pg: source}, work), ABORTED);
  }
  await assertKept('bank_pg', []);
});

test('scope: an open cursor prevents the promotion, unless that came first', async (t) => {
  const [orders, stock] = await Promise.all(RESOURCES.map((resource) => open(t, withPool, resource)));
  const copy = (before) => client.scope({bank_pg: orders.source, bank_my: stock.source}, async (all, tx) => {
    await before(tx);
    const cursor = all.bank_pg.query(new Cursor('SELECT generate_series(1, 9) AS id'));
    const [{id}] = await promisify(cursor.read).call(cursor, 1);
    await stock.add(id, all.bank_my).finally(() => promisify(cursor.close).call(cursor));
  });
  await assert.rejects(copy(ignore), /await tx.promote\(\) first/);
  await copy((tx) => tx.promote());
  await assertKept('bank_my', [1]);
});

for (const create of [withDrizzle, withKnex, withKysely, withSequelize, withTypeorm]) {
  test(`the test mode nests in a transaction of ${create.name}`, async (t) => {
    t.mock.method(process, 'emitWarning', ignore);
    const testing = await withoutServers(t, {testMode: true});
    const {add, get, set, transaction} = await open(t, create, 'bank_pg');
    await assert.rejects(transaction(async (bank_pg) => {
      await testing.scope({bank_pg}, (all) => add(1, all.bank_pg));
      await assert.rejects(testing.scope({bank_pg}, async (all) => fail(await set(5, all.bank_pg))), /mine/);
      assert.equal(await get(bank_pg), 0);
      throw new Error('end of the test');
    }), /end of the test/);
    await assertKept('bank_pg', []);
  });

  test(`the test mode nests scopes of ${create.name}`, (t) => nestsInTestMode(t, create));
}
