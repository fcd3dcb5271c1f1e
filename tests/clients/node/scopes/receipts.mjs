// How a caller with safeguards handles each kind of reply.
import assert from 'node:assert/strict';
import {once} from 'node:events';
import http from 'node:http';
import {text} from 'node:stream/consumers';
import axios from 'axios';
import express from 'express';
import {ABORTED, acknowledge, assertKept, fail, gate, ignore, test} from '../system/fixture.mjs';
import {open, withPool} from './models.mjs';
import {callerOf, HEADER, listen, recorder} from './services.mjs';

const RECEIPT = 'assent-receipt';

const withAxios = (adapter) => (url, {method = 'POST', body = 'body', ...options} = {}) =>
  axios({url, method, data: method === 'POST' ? body : undefined, adapter, proxy: false, ...options});

/** Each returns the library's reply, or throws its error. */
const LIBRARIES = {
  'fetch': (url, {method = 'POST', body = 'body', headers, signal} = {}) =>
    fetch(url, {method, headers, signal, body: method === 'POST' ? body : undefined}),
  'axios': withAxios('http'),
  "axios's fetch adapter": withAxios('fetch'),
  'node:http': async (url, {method = 'POST', body = 'body', headers, signal} = {}) => {
    const request = http.request(url, {method, headers, signal}).on('error', ignore);
    const [response] = await once(request.end(method === 'POST' ? body : undefined), 'response');
    await text(response);
    return response;
  },
};

/** It inserts the id in its path. `faults` has a function for each of the next requests, which returns a status. */
async function stockOf(t, options) {
  const service = callerOf(t, [], options);
  const {add, source} = await open(t, withPool, 'bank_pg');
  const faults = [];
  const stock = await listen(t, express().use((_, response, next) => {
    response.locals.fault = faults.shift() ?? {};
    if (!response.locals.fault.before?.(response)) next();
  }, service.middleware()).all('/:id', ({params: {id}}, response, failed) => {
    service.scope({bank_pg: source}, ({bank_pg}) => add(Number(id), bank_pg))
      .then(() => response.set(RECEIPT, 'forged').status(response.locals.fault.status ?? 200).send('done'), failed);
  }));
  return {...stock, faults, caller: callerOf(t, [stock])};
}

const NOT_FOUND = {status: 404};
const BAD_GATEWAY = {before: (response) => response.sendStatus(502)};
const DROPPED = {before: ({socket}) => socket.destroy()};
const losing = (send) => ({before: (response) => { response.end = () => send(response); }});
const LOST = losing(({socket}) => socket.destroy());
const TRUNCATED = losing((response) => response.socket.end(
  `HTTP/1.1 200 OK\r\n${RECEIPT}: ${response.getHeader(RECEIPT)}\r\ncontent-length: 9\r\n\r\nhalf`));

for (const [library, send] of Object.entries(LIBRARIES)) {
  const attempt = (...args) => send(...args).catch((error) => error);

  test(`${library}: a failed call aborts unless it is acknowledged`, async (t) => {
    const {caller, faults, url} = await stockOf(t);
    for (const [id, fault] of [NOT_FOUND, BAD_GATEWAY, DROPPED].entries()) {
      faults.push(fault, fault, fault, fault, fault);
      await assert.rejects(caller.scope({}, () => attempt(`${url}/7`)), /pass its response or error to acknowledge/);
      await assert.rejects(caller.scope({}, () => attempt(`${url}/7`).then(() => attempt(`${url}/7`))
        .then(acknowledge)), ABORTED);
      await caller.scope({}, async () => {
        acknowledge(await attempt(`${url}/7`));
        await attempt(`${url}/7`, {method: 'GET'});
        acknowledge(await send(`${url}/${id}`));
      });
    }
    await assertKept('bank_pg', [0, 1, 2]);
  });

  test(`${library}: a write whose reply is lost aborts, unless a keyed retry gets it`, async (t) => {
    const {caller, faults, url} = await stockOf(t);
    const keyed = {headers: {'idempotency-key': 'k'}};
    for (const [id, fault] of [LOST, TRUNCATED].entries()) {
      faults.push(fault, fault);
      await assert.rejects(caller.scope({}, () => attempt(`${url}/7`).then(acknowledge)), /not kept its receipt/);
      await caller.scope({}, () => attempt(`${url}/${id}`, keyed).then(() => send(`${url}/${id}`, keyed)));
    }
    for (const [path, other] of [[8, {}], [7, {body: 'else'}], [7, {headers: {'idempotency-key': 'l'}}]]) {
      faults.push(NOT_FOUND);
      await assert.rejects(caller.scope({}, () => attempt(`${url}/7`, keyed)
        .then(() => send(`${url}/${path}`, {...keyed, ...other}))), /status 404/);
    }
    await assertKept('bank_pg', [0, 1]);
  });

  test(`${library}: a cancelled call can be acknowledged`, async (t) => {
    const {caller, faults, url} = await stockOf(t);
    const stop = new AbortController();
    faults.push({before: () => stop.abort() ?? true});
    await caller.scope({}, async () => acknowledge(await attempt(`${url}/7`, {signal: stop.signal})));
  });

  test(`${library}: a success without its own receipt fails, and aborts`, async (t) => {
    const cached = await listen(t, (_, response) => response.setHeader(RECEIPT, 'other;join=j').end());
    await assert.rejects(callerOf(t, [cached]).scope({}, async () => {
      await assert.rejects(send(cached.url), new RegExp(`${cached.host} has answered with status 200.*upgrade`));
    }), /can only roll back|was rolled back/);
  });
}

test("axios's timeout can be acknowledged", async (t) => {
  const stock = await recorder(t, gate);
  for (const adapter of ['http', 'fetch']) {
    await callerOf(t, [stock]).scope({}, (_, tx) => tx.promote()
      .then(() => withAxios(adapter)(stock.url, {timeout: 20})).then(fail, acknowledge));
  }
});

test("a failed nested scope acknowledges its own calls, and not another task's", async (t) => {
  const {caller, faults, url} = await stockOf(t);
  faults.push(NOT_FOUND, NOT_FOUND);
  const post = () => LIBRARIES.fetch(`${url}/7`);
  await caller.scope({}, () => caller.scope({}, () => post().then(fail)).catch(ignore));
  await assert.rejects(caller.scope({}, () => {
    const began = gate();
    const other = began.then(post);
    return caller.scope({}, () => began.open() ?? other.then(fail)).catch(ignore);
  }), /status 404/);
});

test('a manual call is collected once, also through an intercepted library', async (t) => {
  const {caller, faults, url} = await stockOf(t);
  const post = async (tx, id) => {
    const call = await tx.startCall('stock');
    const {status, headers} = await LIBRARIES.fetch(`${url}/${id}`, {headers: call.headers});
    call.finish(status, headers.get(RECEIPT));
    return call;
  };
  faults.push(NOT_FOUND, NOT_FOUND);
  await assert.rejects(caller.scope({}, (_, tx) => post(tx, 7)), /a call to stock has failed with status 404/);
  await caller.scope({}, (_, tx) => post(tx, 7).then(acknowledge).then(() => post(tx, 1)));
  await assert.rejects(caller.scope({}, (_, tx) => tx.startCall().then(ignore)), /still running/);
  await caller.scope({}, (_, tx) => tx.startCall().then(acknowledge));
  await callerOf(t, [], {safeguards: false}).scope({}, (_, tx) => post(tx, 2).then(acknowledge));
  await assertKept('bank_pg', [1, 2]);
});

test('a service without safeguards sends receipts, and any failure there aborts', async (t) => {
  const {caller, faults, url} = await stockOf(t, {safeguards: false});
  await caller.scope({}, () => LIBRARIES.fetch(`${url}/1`));
  faults.push(NOT_FOUND);
  await assert.rejects(caller.scope({}, () => LIBRARIES.fetch(`${url}/7`).then(acknowledge)), /status 404/);
  await assertKept('bank_pg', [1]);
});

test("the middleware refuses an invalid call id, and never sends the handler's receipt", async (t) => {
  const {url} = await stockOf(t);
  await callerOf(t, []).transaction(async ({context}) => {
    const post = (headers) => LIBRARIES.fetch(`${url}/1`, {headers: {[HEADER]: context, ...headers}});
    assert.equal((await post({'assent-call': 'a b'})).status, 400);
    assert.equal((await post()).headers.get(RECEIPT), null);
  });
  await assertKept('bank_pg', [1]);
});

test('a server error does not keep the receipt of a successful join', async (t) => {
  const {caller, faults, url} = await stockOf(t);
  faults.push({before: (response) => {
    const end = response.end.bind(response);
    response.end = (body) => response.status(500) && end(body);
  }});
  await assert.rejects(caller.scope({}, () => LIBRARIES.fetch(`${url}/7`).then(acknowledge)), /not kept its receipt/);
  await assertKept('bank_pg', []);
});

test('a service without a name does not replay the response of another with the same route', async (t) => {
  const services = [await stockOf(t), await stockOf(t)];
  await assert.rejects(callerOf(t, services).scope({}, async () => {
    for (const {url} of services) await LIBRARIES.fetch(`${url}/7`, {headers: {'idempotency-key': 'order-7'}});
  }), /status 422/);
  await assertKept('bank_pg', []);
});
