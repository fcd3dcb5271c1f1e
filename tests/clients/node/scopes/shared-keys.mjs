// One idempotency key at two services that have neither names nor safeguards, and at replicas of such a service.
import assert from 'node:assert/strict';
import {execFile} from 'node:child_process';
import {cpSync, mkdtempSync, rmSync, writeFileSync} from 'node:fs';
import {tmpdir} from 'node:os';
import {promisify} from 'node:util';
import express from 'express';
import {assertKept, client, ignore, insert, OPTIONS, outside, test} from '../system/fixture.mjs';
import {open, withPool} from './models.mjs';
import {callerOf, listen} from './services.mjs';

const unnamed = (t) => callerOf(t, [], {safeguards: false});
const retryWarnings = ({calls}) => calls.filter(({arguments: [text]}) => /taken for a retry/.test(text)).length;

test('shared key: another program is refused, and a replica in another directory gets the result', async (t) => {
  const root = mkdtempSync(`${tmpdir()}/assent-programs-`);
  t.after(() => rmSync(root, {recursive: true}));
  const run = async (context, directory, name, script) => {
    cpSync(new URL('keyed-program.mjs', import.meta.url), `${root}/${directory}/${script}`);
    writeFileSync(`${root}/${directory}/package.json`, JSON.stringify({name, version: directory}));
    const env = {CONTEXT: context, REPLY: directory, OPTIONS: JSON.stringify(OPTIONS),
      ASSENT: new URL('../../../../clients/node/dist/index.mjs', import.meta.url).href};
    const ran = await promisify(execFile)(process.execPath, [`${root}/${directory}/${script}`],
      {env: {...process.env, ...env}});
    return ran.stdout.trim();
  };
  await client.transaction({timeoutMs: 180_000}, async ({context}) => {
    assert.equal(await run(context, 'first', 'billing', 'dist/main.mjs'), 'first');
    assert.equal(await run(context, 'replica', 'billing', 'dist/main.mjs'), 'first');
    assert.equal(await run(context, 'package', 'stock', 'dist/main.mjs'), 'KEY_MISMATCH');
    assert.equal(await run(context, 'script', 'billing', 'stock/main.mjs'), 'KEY_MISMATCH');
  });
});

test('shared key: a second client with another function is refused, and one with the same warns', async (t) => {
  const {mock} = t.mock.method(process, 'emitWarning', ignore);
  const {source} = await open(t, withPool, 'bank_pg');
  const [billing, replica, stock] = [unnamed(t), unnamed(t), unnamed(t)];
  const bill = ({bank_pg}) => bank_pg.query(insert(1)).then(() => 'billed');
  await client.transaction(async ({context}) => {
    const call = (service, work) => outside(() => service.scope({bank_pg: source}, work, {context, key: 'order-7'}));
    await call(billing, bill);
    assert.equal(await call(billing, assert.fail), 'billed');
    await assert.rejects(call(stock, ({bank_pg}) => bank_pg.query(insert(2))), {code: 'KEY_MISMATCH'});
    assert.equal(retryWarnings(mock), 0);
    assert.equal(await call(replica, bill), 'billed');
    assert.equal(retryWarnings(mock), 1);
  });
  await assertKept('bank_pg', [1]);
});

test('shared key: the middleware compares hosts after a scope, which a handler of 0.4.0 could not use', async (t) => {
  t.mock.method(process, 'emitWarning', ignore);
  const {source} = await open(t, withPool, 'bank_pg');
  const replies = async (work) => {
    const servers = await Promise.all(['first', 'second'].map((name) => {
      const service = unnamed(t);
      return listen(t, express().use(service.middleware()).use((_, response, failed) => {
        work(service).then(() => response.end(name), failed);
      }));
    }));
    return client.transaction(async (tx) => {
      const post = ({url}) => fetch(url, {method: 'POST', headers: {...tx.headers, 'idempotency-key': 'order-7'}})
        .then((response) => response.ok ? response.text() : response.status);
      return [await post(servers[0]), await post(servers[0]), await post(servers[1])];
    });
  };
  const inScope = (service) => service.scope({bank_pg: source}, ({bank_pg}) => bank_pg.query(insert(1)));
  assert.deepEqual(await replies(inScope), ['first', 'first', 422]);
  assert.deepEqual(await replies(() => Promise.resolve()), ['first', 'first', 'first']);
  await assertKept('bank_pg', [1]);
});
