// The commit hooks of frameworks on attached sources.
import assert from 'node:assert/strict';
import {assertKept, client, fail, gate, ignore, RESOURCES, test, waitUntil} from '../system/fixture.mjs';
import {withKnex, withSequelize, withTypeorm} from './models.mjs';
import {scenarios} from './scenarios.mjs';

for (const resource of RESOURCES) {
  scenarios(resource, withKnex)('callbacks of executionPromise follow the global outcome', async ({add, source}) => {
    const seen = [];
    const work = async (id, trx) => {
      // A hook can use the instance, and a hook without an error handler causes no unhandled rejection.
      trx.executionPromise.then(() => add(10 + id)).finally(ignore).then(() => seen.push(id));
      trx.executionPromise.catch(() => seen.push(-id));
      await add(id, trx);
    };
    const withCallback = (id) => source.transaction((trx) => work(id, trx));
    const byHand = (id) => source.transaction().then((trx) => work(id, trx).then(() => trx.commit()));
    const joined = (id) => (tx) => client.join(tx.context, () => withCallback(id));
    const bodies = [(id) => () => withCallback(id), (id) => () => byHand(id), joined];
    for (const [index, body] of bodies.entries()) {
      await assert.rejects(client.transaction((tx) => body(7 + index)(tx).then(fail)), /mine/);
      await waitUntil(() => seen.length > 2 * index);
      await client.transaction(body(1 + index));
      await waitUntil(() => seen.length > 2 * index + 1);
    }
    assert.deepEqual(seen, [-7, 1, -8, 2, -9, 3]);
    await assertKept(resource, [1, 2, 3, 11, 12, 13]);
  });
}

const withKnexScenario = scenarios('bank_pg', withKnex);

withKnexScenario('the function can await executionPromise', async ({add, source}, t) => {
  const warnings = t.mock.method(process, 'emitWarning', ignore).mock;
  const waits = [
    (promise) => promise, async (promise) => promise, (promise) => Promise.all([promise]),
    (promise) => promise.then(ignore).catch(fail).finally(ignore), (promise) => promise.finally(ignore),
  ];
  await client.transaction(async () => {
    for (const [id, wait] of waits.entries()) {
      const trx = await source.transaction();
      const done = wait(trx.executionPromise);
      add(id, trx).then(trx.commit);
      await done;
    }
  });
  assert.equal(warnings.callCount(), 0);
  await assertKept('bank_pg', [0, 1, 2, 3, 4]);
});

withKnexScenario('a callback for which the function waits runs with a warning', async ({add, source}, t) => {
  const warnings = t.mock.method(process, 'emitWarning', ignore).mock;
  const called = gate();
  await client.transaction(() => source.transaction((trx) => {
    trx.executionPromise.then(() => called.open());
    return add(1, trx);
  }).then(() => called));
  assert.match(warnings.calls[0].arguments[0], /use tx\.afterCommit/);
  await assertKept('bank_pg', [1]);
});

scenarios('bank_pg', withTypeorm)('typeorm-transactional causes one warning', async ({add, source, transaction}, t) => {
  const warnings = t.mock.method(process, 'emitWarning', ignore).mock;
  const attached = (id) => client.transaction(() => transaction((local) => add(id, local)));
  await attached(1);
  const {manager} = source;
  Object.defineProperty(source, 'manager', {get: () => manager});  // As addTransactionalDataSource does.
  await transaction((local) => add(2, local));
  await client.scope({bank_pg: source}, ({bank_pg}) => add(3, bank_pg));
  assert.equal(warnings.callCount(), 0);
  for (const id of [4, 5]) await attached(id);
  assert.equal(warnings.callCount(), 1);
  assert.match(warnings.calls[0].arguments[0], /afterCommit\(hook\) and outside\(work\)/);
  await assertKept('bank_pg', [1, 2, 3, 4, 5]);
});

for (const create of [withKnex, withSequelize, withTypeorm]) {
  test(`${create.name}: hooks wait for the global commit if a scope has used the source before attach`, async (t) => {
    const {add, close, source, transaction, onCommit = (hook, trx) => { trx.executionPromise.then(hook, ignore); }} =
      await create(true);
    t.after(close);
    await client.scope({bank_pg: source}, ({bank_pg}) => add(1, bank_pg));
    client.attach('bank_pg', source);
    const seen = [];
    const addWithHook = (id) => transaction((local) => {
      onCommit(() => seen.push(id), local);
      return add(id, local);
    });
    await assert.rejects(client.transaction(() => addWithHook(2).then(fail)), /mine/);
    await client.transaction(() => addWithHook(3));
    await waitUntil(() => seen.includes(3));
    assert.deepEqual(seen, [3]);
    await assertKept('bank_pg', [1, 3]);
  });
}
