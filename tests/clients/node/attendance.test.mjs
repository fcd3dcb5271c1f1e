// A coordinator detects whether the client process is alive.
import assert from 'node:assert/strict';
import {execFile} from 'node:child_process';
import {once} from 'node:events';
import {after, test} from 'node:test';
import {setTimeout as pause} from 'node:timers/promises';
import {Client} from '../../../clients/node/dist/index.mjs';
import {coordinator, refusal} from './servers.mjs';
import {HANG_TIMEOUT_MS as timeout} from './timeouts.mjs';

// A ping that is answered late makes the client reconnect, which would change the number of Attend calls.
const {setInterval} = globalThis;
globalThis.setInterval = (callback) => setInterval(callback, 3_600_000);

const opened = [];
after(async () => { for (const one of opened) await one.close(); });

async function house(Attend = () => undefined) {
  const leader = await coordinator({Attend});
  const client = new Client({coordinators: leader.endpoint});
  opened.push(client, leader);
  return {client, leader};
}

/** Waits for `count` Attend calls, and returns their client ids. */
async function came(leader, count) {
  for (;;) {
    const numbers = leader.asked('Attend').map(({client}) => client);
    if (numbers.length >= count) return numbers;
    await pause(10);
  }
}

test('a client that begins a transaction keeps Attend open until it closes', {timeout}, async () => {
  const {client, leader} = await house();
  for (let times = 0; times < 2; ++times) await client.transaction(() => {});
  const [number] = await came(leader, 1);
  assert.notEqual(number, '0');
  assert.deepEqual(leader.asked('Begin').map((begin) => begin.client), [number, number]);
  assert.deepEqual(leader.asked('ReportFinished'), []);
  await client.close();
  assert.deepEqual(leader.asked('ReportFinished').map(({leaving}) => leaving), [number]);
  assert.equal(leader.asked('Attend').length, 1);
});

test('Attend is retried when its connection breaks', {timeout}, async () => {
  const {client, leader} = await house();
  await client.transaction(() => {});
  const [number] = await came(leader, 1);
  leader.cut();
  assert.deepEqual(await came(leader, 2), [number, number]);
});

test('after a loss of leadership, the next transaction calls Attend again', {timeout}, async () => {
  const {client, leader} = await house(() => { throw refusal('UNAVAILABLE', 'it leads no more'); });
  await client.transaction(() => {});
  await came(leader, 1);
  while (leader.asked('Attend').length === 1) {
    await client.transaction(() => {});
    await pause(10);
  }
});

test('Attend stays open at one leader while transactions begin at another', {timeout}, async () => {
  const leaders = [];
  // The first Begin is answered by one, the second by the other, the third by the first again.
  let turn = 0;
  const begin = (at) => () => {
    if (turn % 2 !== at) {
      const leader = leaders[1 - at].endpoint;
      throw refusal('UNAVAILABLE', 'of another group', {reason: 'REASON_NOT_LEADER', leader});
    }
    ++turn;
    return {gtrid: `g${turn}`, remainingMs: 60_000};
  };
  for (const at of [0, 1]) leaders.push(await coordinator({Attend: () => undefined, Begin: begin(at)}));
  const client = new Client({coordinators: leaders[0].endpoint});
  opened.push(client, ...leaders);
  for (let times = 0; times < 3; ++times) await client.transaction(() => {});
  const [number] = await came(leaders[0], 1);
  assert.deepEqual(await came(leaders[1], 1), [number]);
  await pause(100);
  assert.deepEqual(leaders.map((leader) => leader.asked('Attend').length), [1, 1]);
});

test('an old coordinator is asked once', {timeout}, async () => {
  const {client, leader} = await house(() => { throw refusal('UNIMPLEMENTED', 'no such call'); });
  await client.transaction(() => {});
  await came(leader, 1);
  await pause(1500);  // Long enough for a retry.
  await client.transaction(() => {});
  await client.close();
  assert.equal(leader.asked('Attend').length, 1);
  assert.deepEqual(leader.asked('ReportFinished'), []);
});

test('an idle process exits, and leaves its transaction to others', {timeout}, async () => {
  // The reply to ReportFinished keeps the process alive until its Attend call has arrived.
  const leader = await coordinator({Attend: () => undefined, ReportFinished: () => came(leader, 1).then(() => ({}))});
  opened.push(leader);
  const program = `import {Client} from '${new URL('../../../clients/node/dist/index.mjs', import.meta.url)}';
    import '${new URL('timeouts.mjs', import.meta.url)}';
    await new Client({coordinators: '${leader.endpoint}'}).begin();`;
  const child = execFile(process.execPath, ['--input-type=module', '-e', program]);
  assert.deepEqual(await once(child, 'exit'), [0, null]);
  assert.deepEqual(leader.asked('ReportFinished').map(({leaving}) => leaving), await came(leader, 1));
});
