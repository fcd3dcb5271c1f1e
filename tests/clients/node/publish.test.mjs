// The arguments of publish, and the test mode without a database.
import assert from 'node:assert/strict';
import {test} from 'node:test';
import {runInNewContext} from 'node:vm';
import {Client, decimal, outside} from '../../../clients/node/dist/index.mjs';

const TRACEPARENT = `00-${'a'.repeat(32)}-${'b'.repeat(16)}-01`;
const INVALID = {code: 'INVALID_ARGUMENT'};
const ignore = () => undefined;
const imitation = () => ({query: async () => []});

/** @type {(t: any, options?: object) => Client} */
function testing(t, options = {}) {
  t.mock.method(process, 'emitWarning', ignore);
  const client = new Client({testMode: true, safeguards: true, ...options});
  t.after(() => client.close());
  return client;
}

async function record(client, payload, options, scopeOptions) {
  client.clearPublishedMessages();
  const id = await client.scope({orders: imitation()}, () => client.publish('events', payload, options), scopeOptions);
  const [message, ...others] = client.publishedMessages();
  assert.deepEqual([message.id, others], [id, []]);
  return message;
}

test('publish records every field', async (t) => {
  const {id, ...fields} = await record(testing(t), {at: new Date(0), price: decimal('1.50'), note: undefined},
    {key: 7, route: 'orders.paid', headers: {__TypeId__: 'Order', absent: undefined}});
  assert.match(id, /^[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}$/);
  const payload = {at: '1970-01-01T00:00:00.000Z', price: '1.50'};
  assert.deepEqual(fields, {
    resource: 'orders', destination: 'events', key: '7', payload, bytes: Buffer.from(JSON.stringify(payload)),
    contentType: 'application/json', headers: {__TypeId__: 'Order'}, route: 'orders.paid', tombstone: false,
  });
});

test('the type of the payload selects its encoding and content type', async (t) => {
  const client = testing(t);
  const bytes = Uint8Array.from([0, 1, 2, 255]);
  class Order { id = 1; }
  for (const [payload, options, hex, contentType] of [
    [bytes.subarray(1, 3), {}, '0102', 'application/octet-stream'],
    [bytes.buffer, {}, '000102ff', 'application/octet-stream'],
    [runInNewContext('new Uint8Array([9])'), {}, '09', 'application/octet-stream'],
    ['é', {}, 'c3a9', 'text/plain; charset=utf-8'],
    ['', {contentType: 'a/b'}, '', 'a/b'],
    [0, {}, '30', 'application/json'],
    [runInNewContext('[{}]'), {}, '5b7b7d5d', 'application/json'],
    [new Order(), {headers: {'Content-Type': 'a/b'}}, '7b226964223a317d', 'a/b'],
    [null, {key: 'k', tombstone: true}, undefined, null],
  ]) {
    const message = await record(client, payload, options);
    assert.deepEqual([message.bytes?.toString('hex'), message.contentType, message.headers], [hex, contentType, {}]);
  }
});

test("the transaction's trace context is added, unless it is malformed or the headers have one", async (t) => {
  const client = testing(t);
  const headersOf = async (traceparent, headers) => (await record(client, '', {headers}, {traceparent})).headers;
  assert.deepEqual(await headersOf(TRACEPARENT), {traceparent: TRACEPARENT});
  assert.deepEqual(await headersOf(TRACEPARENT, {TraceParent: 'mine'}), {TraceParent: 'mine'});
  assert.deepEqual(await headersOf('malformed'), {});
});

test('publish refuses bad arguments by name, and the commit even if the error is caught', async (t) => {
  const client = testing(t);
  const cycle = {};
  cycle.self = cycle;
  const payloads = [
    [undefined, /payload is undefined/], [null, /payload is null/], [{price: NaN}, /NaN at 'price'/],
    [[Infinity], /Infinity/], [[undefined], /undefined at '0'/], [{id: 1n}, /1n at 'id'/], [new Map(), /Map/],
    [{a: new Set([1])}, /Set/], [{a: Buffer.alloc(1)}, /Buffer/], [{at: new Date(NaN)}, /Invalid Date/],
    [ignore, /Function/], [{order: Promise.resolve()}, /await it/], [cycle, /circular/], ['\ud83d', /lone surrogate/],
    [{toJSON: ignore}, /cannot represent/],
  ];
  const options = [
    [{topic: 'a'}, /unknown option "topic"/], ['key', /options are 'key'/], [{key: 'é'.repeat(128)}, /the key is 'é/],
    [{key: 'a\0'}, /without NUL/], [{key: 1.5}, /key is 1.5/], [{key: {}}, /key is {}/], [{key: '\udc00'}, /lone/],
    [{route: ''}, /route is ''/], [{route: 'a\n'}, /route is 'a\\n'/], [{contentType: 'é'}, /content type is 'é'/],
    [{contentType: ''}, /content type is ''/], [{contentType: 'a', headers: {'content-type': 'b'}}, /both 'a' and 'b'/],
    [{headers: new Map()}, /headers are Map/], [{headers: {'a b': ''}}, /header name 'a b'/],
    [{headers: {'Assent-Route': ''}}, /reserved/], [{headers: {Authorization: ''}}, /reserved/],
    [{headers: {a: 1}}, /header a is 1/], [{headers: {a: '\r\n'}}, /control characters/],
    [{headers: {a: 'x'.repeat(8192)}}, /8200 bytes/], [{key: 'k', tombstone: true}, /no payload/],
    [{resource: 'stock'}, /"stock" is not a source/],
  ];
  for (const [args, message] of [
    ...payloads.map(([payload, pattern]) => [['events', payload], pattern]),
    ...options.map(([given, pattern]) => [['events', '', given], pattern]),
    [['events', null, {tombstone: true}], /needs a key/], [[{destination: 'events'}], /destination is {/],
    [['events', '', {}, 'key'], /misplaced argument/],
  ]) {
    await assert.rejects(client.scope({orders: imitation()},
      (_, tx) => assert.rejects(tx.publish(...args), {...INVALID, message})), {name: 'AbortedError', message});
  }
  assert.deepEqual(client.publishedMessages(), []);
});

test('publish needs a running transaction of its client', async (t) => {
  const [client, other] = [testing(t), testing(t)];
  await assert.rejects(client.publish('events', ''), /needs a transaction/);
  const tx = await client.scope({orders: imitation()}, async (_, running) => {
    await assert.rejects(outside(() => client.publish('events', '')), /needs a transaction/);
    await assert.rejects(other.publish('events', ''), /needs a transaction of this client/);
    return running;
  });
  await assert.rejects(tx.publish('events', ''), {code: 'NOT_ACTIVE'});
  assert.throws(() => testing(t, {testMode: false}).publishedMessages(), /only the test mode/);
});

test('the default database is the only one of the innermost scope, or of the transaction', async (t) => {
  const client = testing(t);
  const [orders, stock] = [imitation(), imitation()];
  const publish = (resource) => client.publish('events', '', {resource});
  await assert.rejects(client.scope({orders, stock}, () => publish()), /each of orders, stock/);
  await assert.rejects(client.transaction(() => publish()), /no database yet/);
  await client.scope({orders, stock}, async () => {
    await publish('orders');
    await client.scope({stock}, () => client.scope({}, () => publish()));
  });
  await client.transaction(() => publish('billing').then(() => publish()));
  assert.deepEqual(client.publishedMessages().map(({resource}) => resource), ['orders', 'stock', 'billing', 'billing']);
});

test('without safeguards, the test mode warns that it sees only nested scopes', async (t) => {
  await record(testing(t, {safeguards: false}), '');
  assert.match(process.emitWarning.mock.calls.at(-1).arguments[0], /savepoint .* turn the safeguards on/);
});
