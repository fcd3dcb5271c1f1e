// Usage patterns of applications with an ORM: timeouts, nested savepoints, streams, manual commits and lost
// connections.
import assert from 'node:assert/strict';
import {ABORTED, assertKept, client, fail, gate, ignore, observe, RESOURCES, test} from '../system/fixture.mjs';
import * as models from './models.mjs';
import {scenarios} from './scenarios.mjs';

function killSession(tx, resource) {
  const {id} = tx.enlistments.guards[0].session.held.session;
  return observe(resource, resource === 'bank_pg' ? `SELECT pg_terminate_backend(${id}, 60000)` : `KILL ${id}`);
}

for (const resource of RESOURCES) {
  scenarios(resource, models.withKnex)('a statement that has timed out is never committed', async (model) => {
    const {add, get, source: db, transaction} = model;
    for (const cancel of [false, true]) {
      await assert.rejects(client.transaction(async () => {
        const [started, resume] = [gate(), gate()];
        const local = transaction((trx) => add(1, trx).then(started.open).then(() => resume)).catch(ignore);
        await started;
        await assert.rejects(db('items').insert({id: 2}).timeout(20, {cancel}), {name: 'KnexTimeoutError'});
        resume.open();
        await local.then(() => get()).catch(ignore);
      }), /timed out/);
    }
    await assertKept(resource, []);
  });

  for (const create of [models.withKnex, models.withDrizzle, models.withTypeorm, models.withSequelize]) {
    scenarios(resource, create)('a nested rollback undoes only its own work', async ({add, source, transaction}) => {
      const failNested = (outer, work) => (outer.transaction ? outer.transaction((inner) => work(inner).then(fail)) :
        source.transaction({transaction: outer}, (inner) => work(inner).then(fail))).catch(ignore);
      await client.transaction(() => transaction(async (outer) => {
        await add(1);
        await failNested(outer, (inner) => add(8, inner));
        await failNested(outer, (inner) => add(1, inner));
        await add(2, outer);
      }));
      await assert.rejects(client.transaction(() =>
        transaction((outer) => failNested(outer, () => add(3))).catch(ignore)), /also undo/);
      await assertKept(resource, [1, 2]);
    });
  }

  for (const create of Object.values(models)) {
    if (create === models.withSequelizeMariadb && resource === 'bank_pg') continue;
    const scenario = scenarios(resource, create);

    scenario('a connection that is lost in a local transaction is retried', async ({add, transaction}) => {
      let attempt = 0;
      await client.transaction({attempts: 3}, async (tx) => {
        await transaction(async (local) => {
          await add(++attempt, local);
          if (attempt === 1) await killSession(tx, resource);
          await add(10 + attempt, local);
        });
      });
      await assertKept(resource, [2, 12]);
    });

    scenario('a connection that is lost after its last statement is not pooled', async ({add}) => {
      // After a commit, the session may vote itself.
      for (const [id, end] of [ignore, ignore, fail].entries()) {
        await assert.rejects(client.transaction(async (tx) => {
          await add(9);
          await killSession(tx, resource);
          end();
        }), end === fail ? /mine/ : {...ABORTED, retryable: true});
        await Promise.all([add(10 + id), add(20 + id)]);
        await client.transaction(() => add(1 + id));
      }
      await assertKept(resource, [1, 2, 3, 10, 11, 12, 20, 21, 22]);
    });

    scenario('a failed Promise.all and an async forEach keep nothing', async ({add, transaction}) => {
      const tasks = [];
      const start = (id) => transaction((local) => add(id, local)).then(() => add(id + 10));
      await assert.rejects(client.transaction(() => {
        tasks.push(...[1, 1, 2, 3].map(start));
        return Promise.all(tasks);
      }));
      await assert.rejects(client.transaction(async () => {
        await add(4);
        [5, 6].forEach((id) => tasks.push(start(id).catch(ignore)));
      }), ABORTED);
      await Promise.allSettled(tasks);
      await Promise.all([7, 8].map(start));
      await assertKept(resource, [7, 8, 17, 18]);
    });

    scenario("a join that waits for its caller's row is told why", async ({add}) => {
      await assert.rejects(client.transaction({attempts: 2},
        (tx) => add(1).then(() => client.join(tx.context, () => add(1)))), {reason: 'SELF_DEADLOCK'});
      await assertKept(resource, []);
    });
  }
}

test('a framework instance is not handed out where its statements would commit independently', async (t) => {
  const {add, close, source} = models.withKnex(true);
  t.after(close);
  await assert.rejects(client.begin({connections: {bank_pg: source}}).then((tx) => tx.close()), /tx\.run/);
  const [refused, tx] = [await client.begin(), await client.begin()];
  await assert.rejects(refused.enlist('bank_pg', source).finally(() => refused.close()), /tx\.run/);
  await tx.run(() => tx.enlist('bank_pg', source).then(() => add(1, tx.connections.bank_pg)));
  assert.throws(() => tx.connections.bank_pg, /tx\.run/);
  await tx.commit();
  await assertKept('bank_pg', [1]);
});

scenarios('bank_pg', models.withKnex)('a statement that waits for its own stream is told why', async (model) => {
  await assert.rejects(client.transaction({timeoutMs: 3000}, async () => {
    for await (const {id} of model.source.raw('SELECT generate_series(1, 1000) AS id').stream()) await model.add(id);
  }), /waited for a stream/);
  await assertKept('bank_pg', []);
});
