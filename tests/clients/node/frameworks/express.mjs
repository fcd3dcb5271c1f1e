// The middleware on Express 4 and 5, in front of Sequelize on MariaDB.
import assert from 'node:assert/strict';
import {once} from 'node:events';
import {Readable} from 'node:stream';
import express5 from 'express';
import express4 from 'express4';
import {unreachable} from '../servers.mjs';
import {ABORTED, assertKept, client, Client, fail, gate, HANG_TIMEOUT_MS, MARIADB_URL, OPTIONS, outside,
  POSTGRESQL_URL, RESOURCES, test} from '../system/fixture.mjs';
import {relayTo} from '../system/relay.mjs';
import {withSequelize} from './models.mjs';

for (const resource of RESOURCES) {
  test(`the middleware serves all joins with one connection to ${resource}`, async (t) => {
    const relay = await relayTo(t, resource === 'bank_pg' ? POSTGRESQL_URL : MARIADB_URL);
    const {add, close, source} = withSequelize(resource === 'bank_pg', relay.url);
    const service = new Client({...OPTIONS, holdForMs: HANG_TIMEOUT_MS});
    service.attach(resource, source);
    const server = express5().use(service.middleware())
      .post('/:id', ({params}, response) => add(Number(params.id)).then(() => response.end())).listen(0, '127.0.0.1');
    await once(server, 'listening');
    t.after(() => service.close().then(close).then(() => server.close()).then(() => server.closeAllConnections()));
    const order = (id) => client.transaction(({headers}) =>
      fetch(`http://127.0.0.1:${server.address().port}/${id}`, {method: 'POST', headers}));
    await order(1);
    const opened = relay.connections();
    for (const id of [2, 3, 4]) await order(id);
    assert.equal(relay.connections(), opened);
    await assertKept(resource, [1, 2, 3, 4]);
  });
}

for (const [version, express] of Object.entries({express4, express5})) {
  const scenario = (name, body) => test(`${version}: ${name}`, async (t) => {
    const {add, close, source} = withSequelize(false);
    client.attach('bank_my', source);
    const app = express().set('env', 'test');
    const server = app.listen(0, '127.0.0.1');
    await once(server, 'listening');
    t.after(() => close().then(() => server.close()).then(() => server.closeAllConnections()));
    const post = (path, tx, {key, body = {}, signal} = {}) =>
      fetch(`http://127.0.0.1:${server.address().port}${path}`, {method: 'POST', body: JSON.stringify(body), signal,
        headers: {...tx?.headers, ...key && {'idempotency-key': key}, 'content-type': 'application/json'}});
    await body({add, app, post}, t);
  });

  scenario('a retry gets the stored response, wherever the body parser is', async ({add, app, post}) => {
    const handler = ({body: {id}}, response, next) =>
      add(id).then(() => response.status(201).set('x-id', id).json({id})).then(() => next(), next);
    app.post('/1', express.json(), client.middleware(), handler);
    app.post('/2', client.middleware(), client.middleware(), express.json(), handler);
    await client.transaction(async (tx) => {
      for (const id of [1, 1, 2, 2]) {
        const reply = await post(`/${id}`, tx, {key: `k${id}`, body: {id, padding: 'x'.repeat(90_000)}});
        assert.deepEqual([reply.status, reply.headers.get('x-id'), await reply.json()], [201, `${id}`, {id}]);
        assert.equal((await post(`/${id}`, tx, {key: `k${id}`, body: {id: 9}})).status, 422);
      }
    });
    await assert.rejects(client.transaction((tx) => post('/2', tx, {body: {id: 8}}).then(fail)), /mine/);
    await post('/1', undefined, {body: {id: 3}});
    await assertKept('bank_my', [1, 2, 3]);
  });

  scenario('a failed handler aborts the transaction, and never responds with success', async ({add, app, post}) => {
    const handlers = [
      [500, fail], [404, (response) => response.sendStatus(404)],
      ['reset', (response) => fail(response.write('half'))], ['reset', (response) => fail(response.json({}))],
      [409, (response) => add(1).catch(() => response.json({}))],
    ];
    app.use(client.middleware());
    for (const [index, [status, handler]] of handlers.entries()) {
      app.post(`/${index}`, (request, response, next) => add(1).then(() => handler(response)).catch(next));
      await assert.rejects(client.transaction(async (tx) => {
        assert.equal(await post(`/${index}`, tx, {key: 'k'}).then((reply) => reply.status, () => 'reset'), status);
      }), ABORTED, String(handler));
    }
    await assertKept('bank_my', []);
  });

  scenario('after a missing return, the first response stands', async ({add, app, post}) => {
    app.post('/:status', client.middleware(), (request, response, next) => add(1).then(() => {
      response.status(Number(request.params.status)).send('first');
      response.status(201).send('the second');
    }).catch(next));
    const replies = [];
    const call = (path) => client.transaction(async (tx) => {
      const reply = await post(path, tx);
      replies.push([reply.status, await reply.text()]);
    });
    await assert.rejects(call('/400'), ABORTED);
    await call('/201');
    assert.deepEqual(replies, [[400, 'first'], [201, 'first']]);
    await assertKept('bank_my', [1]);
  });

  scenario('a joined handler begins a transaction of its own only in outside()', async ({app, post}) => {
    const service = (id) => client.transaction((tx) => tx.execute('bank_my', `INSERT INTO items VALUES (${id}, 0)`));
    app.post('/', client.middleware(), (request, response, next) =>
      outside(() => service(1)).then(() => service(2)).then(() => response.end(), next));
    await assert.rejects(client.transaction((tx) => post('/', tx)), ABORTED);
    await assertKept('bank_my', [1]);
  });

  scenario('failsOn, request events and piped responses', async ({add, app, post}) => {
    app.post('/', client.middleware({failsOn: (status) => status !== 404}), (request, response) => {
      request.resume().on('end', () => add(1).then(() => Readable.from(['a', 'b']).pipe(response.writeHead(404))));
    });
    await assert.rejects(client.transaction((tx) => post('/', tx).then(fail)), /mine/);
    await assertKept('bank_my', []);
    assert.equal(await client.transaction(async (tx) => (await post('/', tx)).text()), 'ab');
    await assertKept('bank_my', [1]);
  });

  scenario('the handler does not run if the request cannot join', async ({app, post}, t) => {
    const down = await unreachable();
    const isolated = new Client({...OPTIONS, coordinators: down.endpoint, beginForMs: 0});
    t.after(() => isolated.close().then(down.close));
    const handler = t.mock.fn(fail);
    app.post('/', client.middleware(), handler).post('/down', isolated.middleware(), handler);
    const ended = await client.transaction((tx) => tx);
    assert.equal((await post('/', {headers: {'assent-transaction': ''}})).status, 400);
    assert.equal((await post('/', ended)).status, 409);
    assert.equal((await post('/down', ended)).status, 503);
    assert.equal(handler.mock.callCount(), 0);
  });

  scenario('after a disconnect, all work of the handler is kept with a key, and none without', async (service) => {
    const {add, app, post} = service;
    let started;
    app.post('/', client.middleware(), (request, response, next) => add(1).then(async () => {
      started.open();
      await once(response, 'close');
      await add(2);
      response.send('done');
    }).catch(next));
    const disconnect = async (tx, key) => {
      const cancel = new AbortController();
      (started = gate()).then(() => cancel.abort());
      await assert.rejects(post('/', tx, {key, signal: cancel.signal}), {name: 'AbortError'});
    };
    await assert.rejects(client.transaction((tx) => disconnect(tx)), ABORTED);
    await assertKept('bank_my', []);
    await client.transaction(async (tx) => {
      await disconnect(tx, 'k');
      assert.equal(await (await post('/', tx, {key: 'k'})).text(), 'done');
    });
    await assertKept('bank_my', [1, 2]);
  });
}
