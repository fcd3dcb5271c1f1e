// The option safeguards with pools, Knex, Kysely, Drizzle, TypeORM and Sequelize.
import assert from 'node:assert/strict';
import {drizzle} from 'drizzle-orm/node-postgres';
import {withDrizzle, withKnex, withKysely, withSequelize, withTypeorm} from '../frameworks/models.mjs';
import {ABORTED, assertKept, fail, gate, ignore, insert, RESOURCES, test, waitUntil} from '../system/fixture.mjs';
import {guarded, withoutServers} from './fixture.mjs';
import {open, withCallbackPool, withPool} from './models.mjs';
import {BYPASSED, ENCLOSED, safeguards} from './safeguard-contract.mjs';

/** For each model: a function that returns a manual transaction's object, its rollback, and any further step to
 * begin it. */
const MANUAL = new Map([
  [withPool, async (pool) => {
    const local = await (pool.connect?.() ?? pool.getConnection());
    return [local, () => local.query('ROLLBACK').finally(() => local.release()), () => local.query('BEGIN')];
  }],
  [withKnex, (db) => db.transaction().then((trx) => [trx, () => trx.rollback()])],
  [withSequelize, (db) => db.transaction().then((local) => [local, () => local.rollback()])],
  [withTypeorm, (db) => {
    const runner = db.createQueryRunner();
    return [runner.manager, () => runner.rollbackTransaction().finally(() => runner.release()),
      () => runner.startTransaction()];
  }],
]);

for (const resource of RESOURCES) {
  safeguards(withPool, resource, false);
  for (const create of [withDrizzle, withKnex, withKysely, withSequelize, withTypeorm]) safeguards(create, resource);

  for (const [create, prepare] of MANUAL) {
    test(`safeguards, ${resource} ${create.name}: a manual transaction and a scope do not nest`, async (t) => {
      const {source, add} = await open(t, create, resource);
      const scope = (work) => guarded.scope({[resource]: source}, (all) => work(all[resource]));
      const manually = async (work) => {
        const [local, rollBack, begin = ignore] = await prepare(source);
        await begin();
        await work(local).finally(rollBack);
      };
      await manually(() => assert.rejects(scope(fail), /client\.manage/));
      guarded.manage(source);
      await manually(() => assert.rejects(scope(fail), ENCLOSED));
      await assert.rejects(scope(() => manually((local) => add(7, local))), BYPASSED);
      await scope((mine) => add(1, mine));
      await assertKept(resource, [1]);
    });
  }
}

for (const [create, resource, method] of
  [[withPool, 'bank_pg', 'connect'], [withCallbackPool, 'bank_my', 'getConnection']]) {
  test(`safeguards, ${resource}: they follow the driver's callbacks`, async (t) => {
    const source = guarded.manage((await open(t, create, resource)).source);
    const scope = (work) => guarded.scope({[resource]: source}, work);
    await assert.rejects(scope(() => new Promise((resolve) => {
      source.query('SELECT 1', () => source.query(insert(7), resolve));
    })), BYPASSED);
    await assert.rejects(new Promise((resolve) => {
      source[method]((_, local) => local.query('BEGIN', () => local.query(insert(8), () => {
        resolve(scope(fail).finally(() => { local.query('ROLLBACK', () => local.release()); }));
      })));
    }), ENCLOSED);
    await assertKept(resource, []);
  });
}

test("safeguards: another task's plain transaction does not prevent a scope", async (t) => {
  for (const [id, create] of [withPool, withKnex, withTypeorm].entries()) {
    const {source, add, transaction} = await open(t, create, 'bank_pg');
    const [begun, done] = [gate(), gate()];
    guarded.manage(source);
    await Promise.all([transaction(() => Promise.resolve(begun.open()).then(() => done)),
      begun.then(() => guarded.scope({bank_pg: source}, (all) => add(id, all.bank_pg))).finally(done.open)]);
  }
  await assertKept('bank_pg', [0, 1, 2]);
});

test('safeguards: frameworks on one pool share a session, and a second pool only reads', async (t) => {
  const [{source, add}, second] = [await open(t, withPool, 'bank_pg'), await open(t, withPool, 'bank_pg')];
  const db = guarded.manage(drizzle(source));
  guarded.manage(second.source);
  await assert.rejects(guarded.scope({bank_pg: source}, async ({bank_pg}) => {
    await add(7, bank_pg);
    assert.equal((await db.transaction((tx) => tx.execute('DELETE FROM items'))).rowCount, 1);
    await second.query("WITH a AS (SELECT lower('A'), now()) SELECT count(*) FROM a");
    await second.add(8);
  }), BYPASSED);
  for (const sql of ["SELECT nextval('s')", 'SELECT 1 FROM items FOR UPDATE', `SELECT 1; ${insert(7)}`,
    `WITH a AS (${insert(7)} RETURNING id) SELECT * FROM a`]) {
    await assert.rejects(guarded.scope({bank_pg: source}, () => source.query(sql)), BYPASSED);
  }
  await assertKept('bank_pg', []);
});

test("safeguards: the hooks of a framework's own transaction wait for the scope", async (t) => {
  const {source, add, transaction} = await open(t, withSequelize, 'bank_pg');
  const seen = [];
  const put = (id, end) => guarded.scope({bank_pg: source}, async () => {
    await transaction((local) => local.afterCommit(() => add(10 + id).then(() => seen.push(id))));
    assert.deepEqual(seen, []);
    end();
  });
  await assert.rejects(put(7, fail), /mine/);
  await put(1, ignore);
  await waitUntil(() => seen.length > 0);
  await assertKept('bank_pg', [11]);
});

test("safeguards: concurrent transactions of a framework do not lose each other's updates", async (t) => {
  const {source, add, get, set} = await open(t, withTypeorm, 'bank_pg');
  await add(1);
  // The adapter of nestjs-cls passes an undefined isolation level.
  const increment = () => source.transaction(undefined, async (local) => set(await get(local) + 1, local));
  await guarded.scope({bank_pg: source}, () => Promise.all([increment(), increment()]));
  assert.equal(await get(), 2);
});

test("safeguards: a framework's own transaction that cannot be a savepoint keeps nothing", async (t) => {
  const {source, add, transaction} = await open(t, withKnex, 'bank_pg');
  const scope = (work) => guarded.scope({bank_pg: source}, (all, tx) => add(7, all.bank_pg).then(() => work(tx)));
  for (const work of [(tx) => tx.execute('bank_my', insert(7)), (tx) => tx.promote().then(() => tx.headers)]) {
    await assert.rejects(scope((tx) => transaction(() => work(tx).then(fail)).catch(ignore)),
      {...ABORTED, message: /cannot be rolled back alone/});
  }
  await assert.rejects(scope(() => transaction(fail, 'serializable')), /cannot change the isolation/);
  await assert.rejects(scope(() => transaction(ignore)), /must return a promise/);
  await assertKept('bank_pg', []);
});

test('without safeguards, each kind of hazard commits independently and warns once', async (t) => {
  const warnings = t.mock.method(process, 'emitWarning', ignore).mock;
  const by = await withoutServers(t);
  const {source, add, transaction} = await open(t, withKnex, 'bank_pg');
  const scope = (work) => by.scope({bank_pg: source}, (all) => work(all.bank_pg));
  await assert.rejects(scope(() => add(1).then(() => transaction((local) => add(2, local))).then(fail)), /mine/);
  for (const id of [3, 4]) await assert.rejects(transaction(() => scope((mine) => add(id, mine)).then(fail)), /mine/);
  await assertKept('bank_pg', [1, 2, 3, 4]);
  const hazardIn = ({arguments: [text]}) => /(bypassed|begun inside).*ASSENT_SAFEGUARDS/.exec(text)[1];
  assert.deepEqual(warnings.calls.map(hazardIn), ['bypassed', 'begun inside']);
});
