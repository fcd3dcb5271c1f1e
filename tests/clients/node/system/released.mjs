// A released client with the current servers and the current client. RELEASED_CLIENT is its directory, which is named
// after its commit.
import assert from 'node:assert/strict';
import {existsSync} from 'node:fs';
import {after} from 'node:test';
import {pathToFileURL} from 'node:url';
import {ABORTED, assertKept, client, fail, gate, ignore, insert, OPTIONS, test} from './fixture.mjs';

// A package's index may export the implementation of the copy that was loaded first, which is the current one.
const entry = ['integrations/client.js', 'index.mjs'].map((name) => `${process.env.RELEASED_CLIENT}/dist/${name}`)
  .find(existsSync);
const {Client} = await import(pathToFileURL(entry));
assert.notEqual(Client, client.constructor);
const released = new Client(Object.fromEntries(Object.entries(OPTIONS).filter(([name]) => name !== 'promoteForMs')));
after(() => released.close());

// f5977cc predates tracked joins and their abort reasons.
const knowsReasons = !process.env.RELEASED_CLIENT.endsWith('f5977cc');
const abortedBy = (reason, caller) =>
  caller === client || knowsReasons ? {...ABORTED, reason} : {...ABORTED, reason: 'UNSPECIFIED', retryable: false};

for (const [role, caller, service] of [['caller', released, client], ['service', client, released]]) {
  const call = (resource, end) => caller.transaction(async (tx) => {
    await tx.execute('bank_pg', insert(1));
    await service.join(tx.context, (joined) => joined.execute(resource, insert(1)).then(end)).catch(ignore);
  });

  test(`released ${role}: a join commits unless it fails`, async () => {
    await assert.rejects(call('bank_my', fail), ABORTED);
    await call('bank_my', ignore);
    await assertKept('bank_pg', [1]);
    await assertKept('bank_my', [1]);
  });

  test(`released ${role}: SELF_DEADLOCK aborts`, async () => {
    await assert.rejects(call('bank_pg', ignore), abortedBy('SELF_DEADLOCK', caller));
    await assertKept('bank_pg', []);
  });
}

// f5977cc has no keys.
if (knowsReasons) {
  test('a retry gets the stored result from a replica of the other release', async () => {
    for (const [first, second] of [[released, client], [client, released]]) {
      await client.transaction(async ({context}) => {
        await first.join(context, () => ({id: 7n}), {key: 'order-7'});
        assert.deepEqual(await second.join(context, fail, {key: 'order-7'}), {id: 7n});
      });
    }
  });
}

test('released caller: JOIN_UNFINISHED aborts, and names the service', async () => {
  const [written, resume] = [gate(), gate()];
  let service;
  await assert.rejects(released.transaction(async (tx) => {
    service = client.join(tx.context,
      (joined) => joined.execute('bank_my', insert(1)).then(written.open).then(() => resume), {label: 'billing'});
    await written;
  }), {...abortedBy('JOIN_UNFINISHED', released), message: /billing/});
  resume.open();
  await assert.rejects(service, {reason: 'JOIN_UNFINISHED'});
  await assertKept('bank_my', []);
});
