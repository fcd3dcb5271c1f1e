// A scope inside a scope or behind the middleware. contract.mjs has the cases for each framework.
import assert from 'node:assert/strict';
import {once} from 'node:events';
import {createServer} from 'node:http';
import {withKnex, withTypeorm} from '../frameworks/models.mjs';
import {ABORTED, assertKept, client, fail, gate, ignore, insert, outside, RESOURCES, test, waitUntil}
  from '../system/fixture.mjs';
import {assertBoth, otherThan, withoutServers} from './fixture.mjs';
import {open, withPool} from './models.mjs';

/** `scope` passes the connection of `resource`, and `put` is a scope that inserts a row and then calls `end`. */
async function onPool(t, resource, by = client) {
  const {source, add} = await open(t, withPool, resource);
  const scope = (work, options) => by.scope({[resource]: source}, (all, tx) => work(all[resource], tx), options);
  const put = (id, end = ignore, options) => scope((db, tx) => add(id, db).then(() => end(db, tx)), options);
  return {source, add, scope, put};
}

for (const resource of RESOURCES) {
  test(`nested, ${resource}: it covers the outer scope's objects, and needs no servers`, async (t) => {
    const {add, put} = await onPool(t, resource, await withoutServers(t));
    await put(1, async (db) => {
      await assert.rejects(put(7, () => add(8, db).then(fail)), /mine/);
      await put(2);
    });
    const shared = await onPool(t, resource);
    await shared.scope((db) => assert.rejects(client.scope({}, () => add(9, db).then(fail)), /mine/));
    await assertKept(resource, [1, 2]);
  });

  test(`nested, ${resource}: a rollback does not undo a concurrent task`, async (t) => {
    const {add, put, scope} = await onPool(t, resource);
    const beside = (task, end) => scope(async (db) => {
      const [written, done] = [gate(), gate()];
      const inner = put(1, () => Promise.resolve(written.open()).then(() => done).then(end)).catch(ignore);
      await written.then(() => task(db)).finally(done.open);
      await inner;
    });
    for (const task of [(db) => add(7, db), () => put(8)]) {
      await assert.rejects(beside(task, fail), {...ABORTED, message: /concurrent task/});
    }
    await beside((db) => db.query('SELECT id FROM items'), fail);
    await assert.rejects(scope(async (db) => {
      const saved = gate();
      const inner = scope((mine) => saved.then(() => add(9, mine)));
      await db.query('SAVEPOINT s').then(saved.open).then(() => inner);
      await db.query('ROLLBACK TO SAVEPOINT s');
    }), {...ABORTED, message: /concurrent nested scope/});
    await assertKept(resource, []);
    await beside(() => assert.rejects(put(10, fail), /mine/).then(() => put(2)), ignore);
    await assertKept(resource, [1, 2]);
  });

  test(`nested, ${resource}: it runs between the savepoints of a framework`, async (t) => {
    const {source, add} = await open(t, withTypeorm, resource);
    const scope = (work) => client.scope({[resource]: source}, (all) => work(all[resource]));
    const saved = (manager, id, end) => manager.transaction((inner) => add(id, inner).then(end));
    await scope(async (manager) => {
      await assert.rejects(saved(manager, 7, () => scope((inner) => saved(inner, 8, ignore)).then(fail)), /mine/);
      await saved(manager, 1, () => scope((inner) => assert.rejects(saved(inner, 9, fail), /mine/)));
    });
    await assertKept(resource, [1]);
  });
}

test('nested: a failure that the function has caught, or a manual rollback, undoes only that scope', async (t) => {
  const {add, put} = await onPool(t, 'bank_pg');
  await put(1, async () => {
    await assert.rejects(put(7, (db) => add(1, db).catch(ignore)), /duplicate key/);
    await assert.rejects(put(8, (db) => db.query('ROLLBACK')), /rolled back/);
    await put(2);
  });
  await assertKept('bank_pg', [1, 2]);
});

test('nested: late work is never committed', async (t) => {
  const {add, put, scope} = await onPool(t, 'bank_pg');
  const never = gate();
  let task;
  await assert.rejects(put(7, () => { task = put(8, () => never).catch(ignore); }), /still running/);
  never.open();
  await task;
  await assert.rejects(scope(async () => add(10, await put(9, (db) => db)).catch(ignore)), /after the end/);
  await put(1, async (outer) => {
    const resume = gate();
    await assert.rejects(put(11, (inner) => {
      task = Promise.all([inner, outer].map((db) => assert.rejects(resume.then(() => add(12, db)))));
      fail();
    }), /mine/);
    resume.open();
    await task;
  });
  await assertKept('bank_pg', [1]);
});

test('nested: work that no savepoint covers aborts the transaction with the scope', async (t) => {
  const {put} = await onPool(t, 'bank_pg');
  const attached = client.attach('bank_my', (await open(t, withPool, 'bank_my')).source);
  for (const work of [(tx) => tx.execute('bank_my', insert(7)), (tx) => tx.promote().then(() => tx.headers),
    () => attached.query(insert(7))]) {
    await assert.rejects(put(7, () => put(8, (_, tx) => work(tx).then(fail)).catch(ignore)),
      {...ABORTED, message: /cannot be rolled back alone/});
  }
  await assert.rejects(put(7, async (_, tx) => {
    await tx.promote();
    assert.ok(tx.headers);
    await put(8, fail).catch(ignore);
  }), {...ABORTED, message: /headers read earlier/});
  await put(1, () => put(2, (_, tx) => tx.execute('bank_my', insert(1))));
  await assertKept('bank_pg', [1, 2]);
  await assertKept('bank_my', [1]);
});

test('nested: hooks wait for the outermost commit, and those of a failed scope never run', async () => {
  const seen = [];
  const scope = (name, end = ignore) => client.scope({}, (_, tx) => end(tx.afterCommit(() => seen.push(name))));
  await scope('outer', async () => {
    await assert.rejects(scope('failed', () => scope('inside it').then(fail)), /mine/);
    await scope('inner');
    assert.deepEqual(seen, []);
  });
  assert.deepEqual(seen, ['outer', 'inner']);
});

for (const testMode of [false, true]) {
  test(`nested${testMode ? ', test mode' : ''}: unsupported options are refused before it writes`, async (t) => {
    t.mock.method(process, 'emitWarning', ignore);
    const by = testMode ? await withoutServers(t, {testMode}) : client;
    const [{put}, another] = [await onPool(t, 'bank_pg', by), await onPool(t, 'bank_pg', by)];
    const modes = (bank_pg) => ({transactionOptions: {bank_pg}});
    await put(1, async () => {
      for (const [options, message] of [
        [{clientKey: 'k'}, /cannot have a key/], [{key: 'k'}, /cannot have a key/],
        [{isolation: 'serializable'}, /cannot change/], [modes({isolation: 'SERIALIZABLE'}), /cannot change/],
        [modes({readOnly: true}), /cannot change/], [{signal: AbortSignal.abort()}, /aborted/],
      ]) {
        await assert.rejects(put(7, fail, options), message);
      }
      await assert.rejects(another.put(8, fail), /another pool|enclosing scope's source/);
      await put(2, ignore, {...modes({isolation: 'REPEATABLE_READ'}), attempts: 3, label: 'inner'});
    }, modes({isolation: 'REPEATABLE_READ'}));
    await put(3, () => put(4, ignore, {isolation: 'serializable'}), {isolation: 'serializable'});
    await assertKept('bank_pg', [1, 2, 3, 4]);
  });
}

test("nested: behind the middleware, scopes commit with the caller's transaction", async (t) => {
  const [orders, stock] = await Promise.all(RESOURCES.map((resource) => open(t, withKnex, resource)));
  const seen = [];
  const put = (id, end) => client.scope({bank_pg: orders.source, bank_my: stock.source}, async (all, tx) => {
    tx.afterCommit(() => seen.push(id));
    await Promise.all([orders.add(id, all.bank_pg), stock.add(id, all.bank_my)]).then(end);
  });
  const middleware = client.middleware();
  const server = createServer((request, response) => middleware(request, response, async () => {
    const id = Number(request.url.slice(1));
    await put(10 + id, fail).catch(ignore);
    await put(id, ignore).catch(() => response.writeHead(500));
    response.end();
  })).listen(0, '127.0.0.1');
  t.after(() => {
    server.close();
    server.closeAllConnections?.();
  });
  await once(server, 'listening');
  const call = async (id, headers) =>
    assert.equal((await fetch(`http://127.0.0.1:${server.address().port}/${id}`, {headers})).status, 200);
  await call(1);
  await assert.rejects(client.transaction((tx) => call(7, tx.headers).then(fail)), /mine/);
  await client.transaction((tx) => call(2, tx.headers));
  await assertBoth([1, 2]);
  await waitUntil(() => seen.length > 1);
  assert.deepEqual(seen, [1, 2]);
});

test('scope: a context may be absent, or a list with one header', async (t) => {
  const [resource] = RESOURCES;
  const {put} = await onPool(t, resource);
  await put(1, ignore, {context: null, key: null});
  await put(2, ignore, {context: [], key: []});
  await client.transaction(async ({context}) => {
    for (const id of [3, 7]) await outside(() => put(id, ignore, {context: [context], key: ['k']}));
    await assert.rejects(put(8, ignore, {context: [context, context]}), /not a valid transaction context/);
  });
  await assertKept(resource, [1, 2, 3]);
  await assertKept(otherThan(resource), []);
});
