// The client inside a test runner that fakes timers, or that runs the application in another realm, as Jest does.
import assert from 'node:assert/strict';
import {execFile} from 'node:child_process';
import {test} from 'node:test';
import {fileURLToPath} from 'node:url';
import {promisify} from 'node:util';
import {runInNewContext} from 'node:vm';
import {Client} from '../../../clients/node/dist/index.mjs';
import {toValues} from '../../../clients/node/dist/values/parameters.js';
import {agent, coordinator} from './servers.mjs';
import {HANG_TIMEOUT_MS} from './timeouts.mjs';

const DIST = fileURLToPath(new URL('../../../clients/node/dist', import.meta.url));

async function servers(t) {
  const [leader, worker] = [await coordinator(), await agent()];
  const options = {coordinators: leader.endpoint, agents: worker.endpoint, beginForMs: HANG_TIMEOUT_MS};
  const client = new Client(options);
  t.after(() => client.close().then(leader.close).then(worker.close));
  return {client, options, leader};
}

test('values and statement lists of another realm are accepted', async (t) => {
  const values = '[new Date(0), new Uint8Array([1]), {a: 1}, [new Date(0)]]';
  const form = {postgres: true, dates: 'utc'};
  assert.equal(JSON.stringify(toValues(runInNewContext(values), form)), JSON.stringify(toValues(eval(values), form)));
  const {client} = await servers(t);
  const results = await client.transaction((tx) => tx.executeBatch('pg', runInNewContext("[{sql: 'UPDATE a'}]")));
  assert.equal(results.length, 1);
  await assert.rejects(client.transaction({connections: runInNewContext('new Map()')}, () => 0), /is a Map/);
});

test('fake timers neither stall nor expire a transaction', async (t) => {
  const {options, leader} = await servers(t);
  const program = `
    const {Client} = require(${JSON.stringify(DIST)});
    const client = new Client(${JSON.stringify(options)});
    client.transaction(async (tx) => {
      const never = () => undefined;
      const {nextTick} = process;
      process.nextTick = require('node:timers/promises').setImmediate = never;
      Object.defineProperty(globalThis, 'performance', {value: {now: () => Infinity}});
      setImmediate(() => { process.nextTick = nextTick; });  // The sockets of Node.js need it.
      return tx.remainingMs > 0;
    }).then((result) => console.log(String(result))).finally(() => client.close());`;
  const {stdout} = await promisify(execFile)(process.execPath, ['-e', program], {timeout: HANG_TIMEOUT_MS});
  assert.equal(stdout, 'true\n');
  assert(leader.names().includes('Commit'));
});
