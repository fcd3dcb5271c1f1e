// Knex, Kysely, Drizzle, TypeORM and Sequelize, each on PostgreSQL and MariaDB.
import assert from 'node:assert/strict';
import {promisify} from 'node:util';
import Cursor from 'pg-cursor';
import {ABORTED, assertKept, client, Client, fail, gate, ignore, observe, OPTIONS, RESOURCES, waitUntil}
  from '../system/fixture.mjs';
import {unreachable} from '../servers.mjs';
import * as models from './models.mjs';
import {scenarios} from './scenarios.mjs';

/** Two transactions read the same value, then increment it. */
async function assertNoLostUpdate(resource, {add, get, set}, around) {
  await add(1);
  const read = [gate(), gate()];
  await Promise.all(read.map((mine) => client.transaction({attempts: 20}, () => around(async (local) => {
    const n = await get(local);
    mine.open();
    await Promise.all(read);
    await set(n + 1, local);
  }))));
  assert.deepEqual(await observe(resource, 'SELECT n FROM items'), [{n: 2}]);
}

for (const resource of RESOURCES) for (const create of Object.values(models)) {
  if (create === models.withSequelizeMariadb && resource === 'bank_pg') continue;
  const scenario = scenarios(resource, create);

  scenario('work follows the outcome of its own transaction', async ({add, transaction}) => {
    const work = (id) => add(id).then(() => transaction((local) => add(id + 1, local)));
    await Promise.all([client.transaction(() => work(1)), work(3), client.transaction(() => work(5)),
      ...[7, 9, 11].map((id) => assert.rejects(client.transaction(() => work(id).then(fail)), /mine/))]);
    await assertKept(resource, [1, 2, 3, 4, 5, 6]);
  });

  scenario('concurrent local transactions are isolated', async ({add, get, set, transaction}) => {
    await client.transaction(async () => {
      await add(1);
      await Promise.all([1, 2, 3].map(() => transaction(async (local) => set(await get(local) + 1, local))));
      assert.equal(await get(), 3);
      const results = await Promise.allSettled([
        transaction((local) => add(7, local).then(fail)), add(2), transaction((local) => add(3, local)),
        transaction((local) => add(8, local).then(() => add(1, local))), add(4)]);
      assert.deepEqual(results.map(({status}) => status === 'fulfilled'), [false, true, true, false, true]);
    });
    await assertKept(resource, [1, 2, 3, 4]);
  });

  scenario('a local transaction can call code that uses the pool', async ({add, get, transaction}) => {
    await client.transaction(() => transaction((local) => add(1, local).then(() => get())));
    if (create === models.withKysely) {
      await assert.rejects(client.transaction({timeoutMs: 1000}, () => transaction(() => add(2))), ABORTED);
      await assertKept(resource, [1]);
      return;
    }
    await client.transaction(() => transaction(() => Promise.all([add(2), add(3)])));
    await assert.rejects(client.transaction(() => transaction(() => add(4).then(fail)).catch(ignore)), /also undo/);
    await assertKept(resource, [1, 2, 3]);
  });

  scenario('SERIALIZABLE is honoured or refused, and wrapped conflicts are retried', async (model) => {
    await assertNoLostUpdate(resource, model, (work) => model.transaction(work, 'serializable'));
    await assert.rejects(client.transaction(async () => {
      await model.add(2);
      await model.transaction((local) => model.add(3, local), 'serializable').catch(ignore);
    }), /needs SERIALIZABLE/);
    await assertKept(resource, [1]);
  });

  scenario('work that is unfinished or late is never kept', async ({add}) => {
    const resume = gate();
    const tasks = [];
    for (const before of [ignore, () => add(1)]) {
      await assert.rejects(client.transaction(async () => {
        await before();
        tasks.push(add(2).then(() => add(3)).then(fail, ignore), resume.then(() => add(4)).then(fail, ignore));
      }), /still (running|open) at commit/);
    }
    resume.open();
    await Promise.all(tasks);
    await assertKept(resource, []);
  });

  scenario('nothing is written if Enlist finds the agent down', async ({add, source}, t) => {
    const down = await unreachable();
    const other = new Client({...OPTIONS, agents: down.endpoint, executeForMs: 0});
    t.after(() => other.close().then(down.close));
    other.attach(resource, source, {role: 'checked_by_the_agent'});
    for (const id of [1, 2, 3]) {
      await assert.rejects(other.transaction(() => add(id).catch(ignore)), {...ABORTED, retryable: true});
    }
    await add(4);
    await assertKept(resource, [4]);
  });

  scenario('one join after another', async ({add}) => {
    const call = (id) => (tx) => client.join(tx.context, () => add(id));
    await assert.rejects(client.transaction((tx) => call(9)(tx).then(fail)), /mine/);
    for (const id of [1, 2, 3, 4]) await client.transaction(call(id));
    await add(5);
    await assertKept(resource, [1, 2, 3, 4, 5]);
  });
}

for (const resource of RESOURCES) {
  for (const create of [models.withSequelize, models.withTypeorm]) {
    scenarios(resource, create)('commit hooks run after the global commit', async ({add, onCommit, transaction}) => {
      const seen = [];
      const work = (id) => transaction((local) => {
        onCommit(async () => seen.push((await observe(resource, 'SELECT id FROM items')).length), local);
        return add(id, local);
      });
      await assert.rejects(client.transaction(() => work(8).then(fail)), /mine/);
      await assert.rejects(client.transaction((tx) => client.join(tx.context, () => work(9)).then(fail)), /mine/);
      await client.transaction(() => work(1));
      assert.deepEqual(seen, [1]);
      await client.transaction((tx) => client.join(tx.context, () => work(2)));
      await waitUntil(() => seen.length > 1);
      assert.deepEqual(seen, [1, 2]);
    });
  }

  scenarios(resource, models.withSequelize)('findOrCreate survives a duplicate key', async ({Item, transaction}) => {
    const results = await client.transaction(() => transaction((local) =>
      Promise.all([1, 1, 2].map((id) => Item.findOrCreate({where: {id}, transaction: local})))));
    assert.deepEqual(results.map(([, created]) => created), [true, false, true]);
    await client.transaction(() => Item.findOrCreate({where: {id: 3}}));
    await assertKept(resource, [1, 2, 3]);
  });

  const configuredSequelize = (postgres) => models.withSequelize(postgres, undefined, {isolationLevel: 'SERIALIZABLE'});
  const configuredTypeorm = (postgres) => models.withTypeorm(postgres, undefined, {isolationLevel: 'SERIALIZABLE'});
  for (const create of [configuredSequelize, configuredTypeorm]) {
    scenarios(resource, create)('the default isolation level applies',
      (model) => assertNoLostUpdate(resource, model, (work) => work()));
  }

  scenarios(resource, models.withKnex)('the isolation level of attach applies', (model) => {
    client.attach(resource, model.source, {isolation: 'SERIALIZABLE'});
    return assertNoLostUpdate(resource, model, (work) => work());
  });

  scenarios(resource, models.withKnex)('streams are part of the transaction', async ({add, source: db}) => {
    const rows = await client.transaction(() => add(1).then(() => db('items').select('id').stream().toArray()));
    assert.deepEqual(rows, [{id: 1}]);
    await assert.rejects(client.transaction(() => add(2).then(() => db('missing').stream().toArray()).catch(ignore)),
      ABORTED);
    await assertKept(resource, [1]);
  });
}

scenarios('bank_pg', models.withKysely)('cursors of pg are guarded', async ({add, source: pool}) => {
  const readOne = (cursor) => promisify(cursor.read).call(cursor, 1);
  const connection = await client.transaction(async () => {
    await Promise.all([add(1), add(2)]);
    const borrowed = await pool.connect();
    const cursor = borrowed.query(new Cursor('SELECT id FROM items ORDER BY id'));
    assert.deepEqual(await readOne(cursor), [{id: 1}]);
    await promisify(cursor.close).call(cursor);
    return borrowed;
  });
  await assert.rejects(readOne(connection.query(new Cursor('DELETE FROM items'))), {code: 'NOT_ACTIVE'});
  await assertKept('bank_pg', [1, 2]);
});
