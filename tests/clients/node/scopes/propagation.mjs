// The option propagateTo, with fetch, axios and node:http.
import assert from 'node:assert/strict';
import {AsyncLocalStorage} from 'node:async_hooks';
import {once} from 'node:events';
import {mkdtemp, rm} from 'node:fs/promises';
import http, {get} from 'node:http';
import http2 from 'node:http2';
import https from 'node:https';
import {tmpdir} from 'node:os';
import {Readable} from 'node:stream';
import {pipeline} from 'node:stream/promises';
import axios from 'axios';
import express from 'express';
import {withDrizzle, withKnex, withSequelize, withTypeorm} from '../frameworks/models.mjs';
import {ABORTED, acknowledge, assertKept, currentTransaction, fail, gate, ignore, insert, outside, test, waitUntil}
  from '../system/fixture.mjs';
import {assertBoth, withoutServers} from './fixture.mjs';
import {open, withPool} from './models.mjs';
import {callerOf, HEADER, LIBRARIES, listen, recorder} from './services.mjs';

const unwrapped = {fetch, request: http.request};
const post = LIBRARIES.fetch;
const UNDONE = /a call to another service/;

/** An Express service that inserts the id in its path, and then calls `next`. */
async function service(t, resource, next) {
  const {add, source} = await open(t, withPool, resource);
  const own = callerOf(t, next ? [next] : []);
  return listen(t, express().use(own.middleware()).post('/:id', ({params: {id}}, response, failed) => {
    own.scope({[resource]: source}, (all) => add(id, all[resource]))
      .then(() => next && LIBRARIES.axios(`${next.url}/${id}`)).then(() => response.end(), failed);
  }));
}

test('a client without a list wraps nothing', async (t) => {
  const stock = await recorder(t);
  await callerOf(t, []).scope({}, () => post(stock.url));
  assert.deepEqual({fetch, request: http.request}, unwrapped);
  assert.deepEqual(stock.gtrids(), [undefined]);
});

test('a caller without a database commits with a service, and with the service that that one calls', async (t) => {
  const stock = await service(t, 'bank_my', await service(t, 'bank_pg'));
  const caller = callerOf(t, [stock]);
  await assert.rejects(caller.scope({}, () => post(`${stock.url}/7`).then(fail)), /mine/);
  await caller.scope({}, () => post(`${stock.url}/1`));
  await caller.transaction(() => post(`${stock.url}/2`));
  await assertBoth([1, 2]);
});

for (const [library, call] of Object.entries(LIBRARIES)) {
  test(`${library}: concurrent calls promote a scope, and commit with it`, async (t) => {
    const stock = await service(t, 'bank_my');
    const {add, source} = await open(t, withPool, 'bank_pg');
    const caller = callerOf(t, [stock]);
    const order = (ids, end) => caller.scope({bank_pg: source}, ({bank_pg}) =>
      Promise.all(ids.flatMap((id) => [add(id, bank_pg), call(`${stock.url}/${id}`)])).then(end));
    await assert.rejects(order([7, 8], fail), /mine/);
    await order([1, 2], ignore);
    await assertBoth([1, 2]);
  });

  test(`${library}: a redirect carries the header only to a listed host and port`, async (t) => {
    const [stock, billing, other] = [await recorder(t), await recorder(t), await recorder(t)];
    const caller = callerOf(t, [stock, billing]);
    for (const [status, method, body] of [[302, 'GET', ''], [307, 'POST', 'body']]) {
      const gtrid = await caller.scope({}, async (_, tx) => {
        await call(stock.via(status, billing.url), {authorization: 'secret'});
        await call(stock.via(status, other.via(status, billing.url)));
        await call(stock.via(status, other.via(status, other.url)), tx.headers);
        return tx.gtrid;
      });
      const arrivals = ({seen}) => seen.splice(0).map((one) => [one.gtrid, one.method, one.body]);
      assert.equal(billing.seen[0].headers.authorization, undefined);
      assert.deepEqual(arrivals(stock), Array(3).fill([gtrid, 'POST', 'body']));
      assert.deepEqual(arrivals(billing), Array(2).fill([gtrid, method, body]));
      assert.deepEqual(other.seen.filter(({headers}) => headers['assent-call']), []);
      assert.deepEqual(arrivals(other), Array(3).fill([undefined, method, body]));
    }
  });
}

for (const library of ['fetch', 'axios']) {
  const call = LIBRARIES[library];

  test(`${library}: other calls are unchanged, and need no coordinator`, async (t) => {
    const [stock, other] = [await recorder(t), await recorder(t)];
    const caller = await withoutServers(t, {propagateTo: stock.host});
    const {add, source} = await open(t, withSequelize, 'bank_pg');
    await call(stock.url);
    await caller.scope({bank_pg: source}, async ({bank_pg}, tx) => {
      await add(1, bank_pg);
      await call(other.url, {[HEADER]: 'by-hand'});
      await outside(() => call(stock.url));
      tx.afterCommit(() => call(stock.url));
      bank_pg.afterCommit(() => call(stock.url));
    });
    assert.deepEqual(stock.gtrids(), Array(4).fill(undefined));
    assert.deepEqual(other.gtrids(), ['by-hand']);
  });

  test(`${library}: a call that cannot carry the header is not sent`, async (t) => {
    const stock = await recorder(t);
    const alone = await withoutServers(t, {propagateTo: [stock.host]});
    await assert.rejects(alone.scope({}, () => assert.rejects(call(stock.url), /could not become global/)), ABORTED);
    const caller = callerOf(t, [stock]);
    await assert.rejects(caller.scope({}, () => call(stock.url, {[HEADER]: 'g1;remaining-ms=1'}).catch(ignore)),
      /another transaction/);
    const ended = gate();
    const {source} = await open(t, withPool, 'bank_pg');
    const [late] = await caller.scope({bank_pg: source}, () => [ended.then(() => call(stock.url))]);
    ended.open();
    await assert.rejects(late, /accepts no more work/);
    assert.deepEqual(stock.seen, []);
  });

  test(`${library}: a call in flight prevents the commit and a nested rollback; a handled one does not`, async (t) => {
    const stock = await recorder(t, gate);
    const broken = await listen(t, ({socket}) => socket.destroy());
    const caller = callerOf(t, [stock, broken]);
    const start = () => {
      const before = stock.seen.length;
      call(stock.url).catch(ignore);
      return waitUntil(() => stock.seen.length > before);
    };
    await assert.rejects(caller.scope({}, start), /a call to .* was still running at commit/);
    await assert.rejects(caller.scope({}, () => start().then(() => caller.scope({}, fail)).catch(ignore)), UNDONE);
    await caller.scope({}, () => call(broken.url).then(fail, acknowledge));
  });
}

test('calls that share a socket, headers and options keep their own transactions', async (t) => {
  const stock = await recorder(t);
  const caller = callerOf(t, [stock]);
  const httpAgent = new http.Agent({keepAlive: true, maxSockets: 1});
  const shared = axios.create({httpAgent, proxy: false});
  const headers = new globalThis.Headers();
  // Node.js does not export its copy of undici's Agent.
  const {constructor: Agent} = globalThis[Symbol.for('undici.globalDispatcher.2')];
  const dispatcher = new Agent({connections: 2});  // With one, it has no pool and no queue.
  const burst = () => Promise.all(Array.from({length: 8}, () => fetch(stock.url, {dispatcher})));
  await caller.scope({}, () => burst().then(() => outside(burst)));
  const calls = async (id) => {
    const url = stock.via(307, `/${id}`);
    const {config} = await shared.get(url);
    await fetch(url, {headers, dispatcher});
    await outside(() => shared({...config, url: '/again', baseURL: stock.url}));
    return currentTransaction()?.gtrid;
  };
  const gtrids = await Promise.all([0, 1, 2, 3, 4].map((id) => id % 2 ? calls(id) : caller.scope({}, () => calls(id))));
  const at = (path) => stock.seen.filter(({url}) => url === path).map(({gtrid}) => gtrid);
  for (const [id, gtrid] of gtrids.entries()) assert.deepEqual(at(`/${id}`), [gtrid, gtrid]);
  assert.deepEqual(at('/again'), Array(5).fill(undefined));
  assert.equal(new Set(gtrids).size, 4);
});

test('fetch keeps its rules for redirects and signals', async (t) => {
  let stop;
  const stock = await recorder(t, (path) => path === '/hang' && (stop.abort(), gate()));
  const looping = await listen(t, (_, response) => response.writeHead(302, {location: '/'}).end());
  const caller = callerOf(t, [stock, looping]);
  const describe = ({status, redirected, url}) => ({status, redirected, url, last: stock.seen.at(-1).method});
  const results = async () => {
    const all = [];
    stop = new AbortController();
    for (const [url, init] of [
      [stock.via(303, '/a'), {method: 'PUT', body: 'body'}],
      [stock.via(301, '/b'), new globalThis.Request(stock.url, {method: 'DELETE'})],
      [stock.via(302, '/c'), {redirect: 'manual'}],
      [stock.via(302, '/d'), {redirect: 'error'}],
      [stock.via(302, 'data:,text')],
      [stock.via(307, '/e'), {method: 'POST', body: Readable.from([Buffer.from('body')]), duplex: 'half'}],
      [looping.url],
      [new globalThis.Request(stock.via(302, '/hang'), {signal: stop.signal})],
    ]) all.push(await fetch(url, init).then(describe, (error) => acknowledge(error) ?? error.name));
    return all;
  };
  assert.deepEqual(await caller.scope({}, results), await results());
});

test('node:http: streams, get, a forward proxy and headers that cannot be changed', async (t) => {
  const [stock, proxy] = [await recorder(t), await recorder(t)];
  const caller = callerOf(t, [stock]);
  const answer = async (request) => (await once(request, 'response'))[0].resume();
  const viaProxy = (url) => axios.get(url, {proxy: {host: '127.0.0.1', port: new URL(proxy.url).port}});
  const gtrid = await caller.scope({}, async (_, tx) => {
    const request = http.request(stock.url, {method: 'POST', headers: {host: 'virtual'}});
    await Promise.all([answer(request), pipeline(Readable.from(['a', 'b', 'c']), request)]);
    await answer(get(new URL(stock.url)));
    await viaProxy(stock.url).then(() => viaProxy(proxy.url));
    const secure = https.get(stock.url.replace('http', 'https'));
    assert.equal(secure.getHeader(HEADER).split(';')[0], tx.gtrid);
    await once(secure.destroy(), 'error');
    return tx.gtrid;
  });
  await assert.rejects(caller.scope({}, () =>
    answer(http.request(stock.url, {headers: {expect: '100-continue'}}).end()).catch(ignore)), /cannot be changed/);
  assert.deepEqual(stock.seen.map((one) => [one.gtrid, one.body]), [[gtrid, 'abc'], [gtrid, '']]);
  assert.deepEqual(proxy.gtrids(), [gtrid, undefined]);
});

test('a Unix socket is not a listed host', async (t) => {
  const directory = await mkdtemp(`${tmpdir()}/assent-`);
  const socketPath = `${directory}/http`;
  const seen = [];
  const server = http.createServer(({headers}, response) => response.end(String(seen.push(headers[HEADER]))));
  await once(server.listen(socketPath), 'listening');
  t.after(async () => {
    server.close();
    server.closeAllConnections();
    await rm(directory, {recursive: true});
  });
  await callerOf(t, [{host: 'localhost'}]).scope({}, async () => {
    await axios.get('http://localhost/', {socketPath, proxy: false});
    for (const request of [http.request, unwrapped.request]) {
      for (const options of [{socketPath}, {agent: new http.Agent({socketPath})}]) {
        (await once(request(options).end(), 'response'))[0].resume();
      }
    }
  });
  assert.deepEqual(seen, Array(5).fill(undefined));
});

for (const hasList of [true, false]) {
  test(`a handler that copies its request's headers reaches ${hasList ? 'listed' : 'all'} hosts`, async (t) => {
    const [billing, other] = [await recorder(t), await recorder(t)];
    const own = callerOf(t, hasList ? [billing] : []);
    const forward = async ({headers, headersDistinct, rawHeaders}) => {
      for (const {url} of [billing, other]) {
        await fetch(url, {headers});
        await axios.get(url, {headers, proxy: false});
        await fetch(url, {headers: {...headersDistinct}});
      }
      (await once(http.request(other.url, {headers: rawHeaders}).end(), 'response'))[0].resume();
    };
    const gateway = await listen(t, express().use(own.middleware())
      .use((request, response, failed) => forward(request).then(() => response.end(), failed)));
    const gtrid = await callerOf(t, [gateway]).scope({}, (_, tx) =>
      fetch(gateway.url, {headers: {tenant: 'a'}}).then(() => tx.gtrid));
    assert.deepEqual(billing.gtrids(), Array(3).fill(gtrid));
    assert.deepEqual(other.gtrids(), Array(4).fill(hasList ? undefined : gtrid));
    assert.deepEqual(other.seen.filter(({headers}) => headers['assent-call']), []);
    assert.deepEqual(other.seen.map(({headers}) => headers.tenant), Array(4).fill('a'));
  });
}

test('a handler that reads the header by name still joins with it', async (t) => {
  const {add, source} = await open(t, withPool, 'bank_my');
  const own = callerOf(t, [await recorder(t)]);
  const stock = await listen(t, express().use(own.middleware()).post('/:id', (request, response, failed) => {
    const work = ({bank_my}) => add(Number(request.params.id), bank_my);
    outside(() => own.scope({bank_my: source}, work, {context: request.get(HEADER)}))
      .then(() => response.end(), failed);
  }));
  const caller = callerOf(t, [stock]);
  await assert.rejects(caller.scope({}, () => post(`${stock.url}/7`).then(fail)), /mine/);
  await caller.scope({}, () => post(`${stock.url}/1`));
  await assertKept('bank_my', [1]);
});

test('a call that bypasses the interceptors aborts, unless it has the header', async (t) => {
  const [stock, other] = [await recorder(t), await recorder(t)];
  const server = http2.createServer((_, response) => response.end()).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const host = `127.0.0.1:${server.address().port}`;
  const session = http2.connect(`http://${host}`);
  t.after(() => session.close(() => server.close()));
  const caller = callerOf(t, [stock, {host}]);
  const overHttp2 = (headers) => once(session.request({...headers}).resume(), 'end');
  for (const call of [
    (headers) => unwrapped.fetch(stock.url, {headers}),
    (headers) => fetch(other.via(307, stock.url), {headers}),
    async (headers) => (await once(unwrapped.request(stock.url, {headers}).end(), 'response'))[0].resume(),
    overHttp2,
  ]) {
    await assert.rejects(caller.scope({}, () => call()), /was sent without the header/);
    await caller.scope({}, () => outside(call));
    await caller.transaction(({headers}) => call(headers));
  }
});

test("the client's own servers may be on a listed host", async (t) => {
  await callerOf(t, [{host: '127.0.0.1'}]).scope({}, (_, tx) => tx.execute('bank_pg', insert(1)));
  await assertKept('bank_pg', [1]);
});

/** `run(work)` is a transaction, and `work` receives a function that runs its argument in a failing savepoint. */
async function assertSavepoints(stock, run) {
  const call = () => post(stock.url);
  await run(async (undone) => {
    await undone(ignore);
    await call();
    await undone(ignore);
    await call();
  });
  await assert.rejects(run((undone) => undone(call)), UNDONE);
  await assert.rejects(run((undone) => call().then(() => undone(call))), UNDONE);
  assert.equal(stock.gtrids().filter(Boolean).length, 5);
  stock.seen.length = 0;
}

const failing = (transact) => (work) => transact(async () => { await work(); fail(); }).catch(ignore);
const inSql = (query, rollback = 'ROLLBACK TO SAVEPOINT A') => async (work) => {
  await query('SAVEPOINT a');
  await work();
  for (const sql of ['SAVEPOINT a', 'RELEASE SAVEPOINT a', rollback]) await query(sql).catch(ignore);
};

for (const options of [{}, {safeguards: false}, {testMode: true}, {testMode: true, safeguards: false}]) {
  test(`a rollback to a savepoint aborts only across a call: ${JSON.stringify(options)}`, async (t) => {
    t.mock.method(process, 'emitWarning', ignore);
    const stock = await recorder(t);
    const caller = callerOf(t, [stock], options);
    const {source} = await open(t, withKnex, 'bank_pg');
    const savepoints = [
      () => failing((work) => caller.scope({bank_pg: source}, work)),
      (trx) => failing((work) => trx.transaction(work)),
      (trx) => inSql((sql) => trx.raw(sql)),
    ];
    // Without safeguards, the test mode does not observe sources.
    for (const savepoint of savepoints.slice(0, options.testMode && options.safeguards === false ? 1 : 3)) {
      await assertSavepoints(stock, (work) => caller.scope({bank_pg: source}, ({bank_pg}) => work(savepoint(bank_pg))));
    }
  });
}

test('so does a local transaction of an attached source, and a savepoint through an agent', async (t) => {
  const stock = await recorder(t);
  const caller = callerOf(t, [stock], {safeguards: false});
  const {source} = await open(t, withKnex, 'bank_my');
  caller.attach('bank_my', source);
  await assertSavepoints(stock, (work) => caller.transaction(() => work(failing((one) => source.transaction(one)))));
  const viaAgent = (tx, rollback) => inSql((sql) => tx.execute('bank_pg', sql), rollback);
  await assertSavepoints(stock, (work) => caller.transaction((tx) => work(viaAgent(tx))));
  await assert.rejects(caller.transaction((tx) => viaAgent(tx, '/* why */ ROLLBACK TO a')(() => post(stock.url))),
    UNDONE);
});

test("a called service's hooks have the request's context, and their calls are separate", async (t) => {
  const mail = await recorder(t);
  const own = callerOf(t, [mail]);
  const {add, source} = await open(t, withSequelize, 'bank_my');
  const tenants = new AsyncLocalStorage();
  const notify = () => post(`${mail.url}/${tenants.getStore()}`);
  const stock = await listen(t, express().use(own.middleware())
    .use(({url}, _, next) => tenants.run(url.slice(1), next))
    .post('/:id', ({params: {id}}, response, failed) => {
      currentTransaction().afterCommit(notify);
      own.scope({bank_my: source}, ({bank_my}, tx) => {
        tenants.run('inside', () => tx.afterCommit(notify));
        bank_my.afterCommit(notify);
        return add(Number(id), bank_my);
      }).then(() => response.end(), failed);
    }));
  await callerOf(t, [stock]).scope({}, () => Promise.all([1, 2].map((id) => post(`${stock.url}/${id}`))));
  await waitUntil(() => mail.seen.length === 6);
  assert.deepEqual(mail.seen.map(({url}) => url).sort(), ['/1', '/1', '/1', '/2', '/2', '/2']);
  assert.deepEqual(mail.gtrids(), Array(6).fill(undefined));
});

for (const create of [withDrizzle, withKnex, withSequelize, withTypeorm]) {
  test(`a called service's hooks have the request's context, with ${create.name} attached`, async (t) => {
    const own = callerOf(t, [], {safeguards: false});
    const {add, onCommit, source, transaction} = await open(t, create, 'bank_pg');
    own.attach('bank_pg', source);
    const [tenants, seen] = [new AsyncLocalStorage(), []];
    const note = () => seen.push(tenants.getStore());
    const handle = async () => {
      await transaction((local) => tenants.run('inside', () => {
        onCommit?.(note, local);
        currentTransaction().afterCommit(note);
        return add(1, local);
      }));
      currentTransaction().afterCommit(note);
    };
    const stock = await listen(t, express().use(own.middleware())
      .use((_, response, failed) => tenants.run('acme', handle).then(() => response.end(), failed)));
    await callerOf(t, [stock]).scope({}, () => post(stock.url));
    await waitUntil(() => seen.length === (onCommit ? 3 : 2));
    assert.deepEqual(new Set(seen), new Set(['acme']));
  });
}
