// The work that client.close waits for or refuses.
import assert from 'node:assert/strict';
import {test} from 'node:test';
import {Client, outside} from '../../../clients/node/dist/index.mjs';
import {agent, coordinator} from './servers.mjs';
import {HANG_TIMEOUT_MS} from './timeouts.mjs';

const CONTEXT = `g1;remaining-ms=${HANG_TIMEOUT_MS}`;
const CLOSED = {code: 'UNAVAILABLE', message: /closed/};
const work = (tx) => tx.execute('pg', 'work');

/** @type {(name: string, body: (client: Client, leader: any, t: any) => Promise<void>) => void} */
function scenario(name, body) {
  test(name, {timeout: HANG_TIMEOUT_MS}, async (t) => {
    const worker = await agent();
    const leader = await coordinator({
      Begin: ({timeoutMs, isolation, branches}) => ({gtrid: 'g1', remainingMs: timeoutMs || 3_600_000, isolation,
        branches: branches.map(() => ({statements: {begin: ['begin'], prepare: ['prepare'], abandon: ['abandon']}}))}),
      Get: () => ({transaction: {outcome: 'OUTCOME_COMMITTED', state: 'STATE_ENDED'}}),
      Batch: () => ({outcome: 'OUTCOME_COMMITTED'}),
    });
    const client = new Client({coordinators: leader.endpoint, agents: worker.endpoint});
    t.after(() => { for (const server of [leader, worker]) server.close(); });
    await body(client, leader, t);
  });
}

for (const [name, start] of Object.entries({
  'a transaction that begins another': (client) => client.run(() => outside(() => client.transaction(work))),
  'a snapshot': (client) => client.snapshot(['pg'], work),
  'a batch': (client) => client.batch([{resource: 'pg', sql: 'work'}]),
  'the hook of a join': (client) => new Promise((resolve, reject) => {
    client.join(CONTEXT, (tx) => tx.afterCommit(() => client.transaction(work).then(resolve, reject))).catch(reject);
  }),
})) {
  scenario(`close waits for ${name}, and refuses a new one`, async (client) => {
    const running = start(client).then(() => 'finished');
    const closing = client.close();
    await assert.rejects(start(client), CLOSED);
    assert.equal(await Promise.race([running, closing]), 'finished');
    await client.close();
    await assert.rejects(start(client), CLOSED);
  });
}

scenario('functions and hooks that call close do not wait for each other', async (client, leader) => {
  await Promise.all([
    client.transaction((tx) => client.close().then(() => work(tx))),
    client.transaction((tx) => tx.afterCommit(() => client.close())),
  ]);
  assert.equal(leader.asked('Commit').length, 2);
  await client.close();
});

scenario('close skips overdue and idle transactions, which then prepare nothing', async (client, leader, t) => {
  const run = t.mock.fn(async () => undefined);
  const idle = await client.begin({connections: {db: {connectionId: 1, run, close: assert.fail}}});
  void client.transaction({timeoutMs: 1}, () => new Promise(() => undefined));
  await client.close();
  await assert.rejects(idle.commit(), {name: 'AbortedError', message: /closed/});
  assert.deepEqual(run.mock.calls.map((call) => call.arguments[0]), ['begin', 'abandon']);
});
