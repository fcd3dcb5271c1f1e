// Addresses from the environment, and the search for a resource's agent, against scripted servers.
import assert from 'node:assert/strict';
import {test} from 'node:test';
import {agentAddresses, defaultAgent} from '../../../clients/node/dist/transport/addresses.js';
import {AgentDirectory} from '../../../clients/node/dist/transport/agent-directory.js';
import {Client} from '../../../clients/node/dist/index.mjs';
import {agent, coordinator, refusal, unreachable} from './servers.mjs';
import './timeouts.mjs';

const stranger = () => agent({Open: () => { throw refusal('NOT_FOUND', 'no', {reason: 'REASON_UNKNOWN_RESOURCE'}); }});
const work = (tx) => tx.execute('pg', 'debit').then(() => tx.execute('pg', 'credit'));

async function fromEnvironment(t, agents, options) {
  const nodes = [await unreachable(), await coordinator()];
  process.env.ASSENT_COORDINATORS = nodes.map(({endpoint}) => endpoint).join(', ');
  process.env.ASSENT_AGENTS = agents.map(({endpoint}) => endpoint).join();
  const client = new Client({executeForMs: 0, ...options});
  t.after(async () => { for (const one of [client, ...nodes, ...agents]) await one.close(); });
  return client;
}

test("a resource's agent is found among those of the environment, and remembered", async (t) => {
  const [other, serving] = [await stranger(), await agent()];
  const client = await fromEnvironment(t, [await unreachable(), other, serving]);
  await client.transaction(work);
  await client.transaction(work);
  assert.deepEqual([other.names(), serving.names()], [['Open'], ['Open', 'Execute', 'Open', 'Execute']]);
});

test('an entry of the environment can name its resource', async (t) => {
  const [other, named] = [await agent(), await agent()];
  const client = await fromEnvironment(t, [other, {...named, endpoint: ` pg=${named.endpoint}`}]);
  await client.transaction((tx) => work(tx).then(() => tx.execute('my', 'work')));
  assert.deepEqual([other.names(), named.names()], [['Open'], ['Open', 'Execute']]);
});

test('a request that may have run is not sent to another agent', async (t) => {
  const second = await agent();
  const client = await fromEnvironment(t, [await agent({Open: () => { throw refusal('UNKNOWN', 'lost'); }}), second]);
  await assert.rejects(client.transaction(work), {reason: 'AGENT_UNREACHABLE'});
  assert.deepEqual(second.names(), []);
});

test('a resource is unknown only if every agent says so', async (t) => {
  for (const [first, retryable] of [[stranger, false], [unreachable, true]]) {
    const client = await fromEnvironment(t, [await first(), await stranger()]);
    await assert.rejects(client.transaction(work), {name: 'AbortedError', retryable});
  }
});

test('an option overrides the environment, and a bad variable is named', async (t) => {
  const given = await agent();
  t.after(given.close);
  await (await fromEnvironment(t, [], {agents: given.endpoint})).transaction(work);
  assert.deepEqual(given.names(), ['Open', 'Execute']);
  process.env.ASSENT_AGENTS = 'pg';
  assert.throws(() => new Client(), /ASSENT_AGENTS is "pg": use host:port/);
});

test('a blank ASSENT_AGENTS is unset, but a blank ASSENT_COORDINATORS is refused', () => {
  for (const blank of ['', ' \t']) {
    Object.assign(process.env, {ASSENT_AGENTS: blank, ASSENT_COORDINATORS: blank});
    assert.deepEqual([agentAddresses(), defaultAgent()], [[new Map(), []], '127.0.0.1:7410']);
    assert.throws(() => new Client(), /ASSENT_COORDINATORS is "": use host:port/);
  }
});

test('an agent that is lost inside a branch is avoided by the next transaction', async (t) => {
  const [first, second] = [await agent({Execute: () => { throw refusal('UNKNOWN', 'lost'); }}), await agent()];
  const client = await fromEnvironment(t, [first, second]);
  await assert.rejects(client.transaction(work), {reason: 'AGENT_UNREACHABLE'});
  await client.transaction(work);
  assert.deepEqual(second.names(), ['Open', 'Execute']);
});

test("each of a resource's addresses is checked", () => {
  for (const pg of [[], ['unused.invalid:1', 'nowhere']]) {
    assert.throws(() => new Client({coordinators: 'unused.invalid:1', agents: {pg}}), /agents.pg is .*use host:port/);
  }
});

test('only an unconfigured resource is looked up: once, and again after a refusal', async (t) => {
  const [first, second] = [await stranger(), await agent()];
  let named = first;
  const leader = await coordinator({GetStatus: () => ({resources: [{name: 'pg', agentAddresses: [named.endpoint]}]})});
  const client = new Client({coordinators: leader.endpoint, agents: {my: second.endpoint}});
  t.after(async () => { for (const one of [client, leader, first, second]) await one.close(); });
  await client.transaction((tx) => tx.execute('my', 'debit'));
  assert.equal(leader.asked('GetStatus').length, 0);
  await assert.rejects(client.transaction(work), {retryable: false});
  named = second;
  await Promise.all([1, 2, 3].map(() => client.transaction(work)));
  assert.equal(leader.asked('GetStatus').length, 2);
});

test('the default agent is a candidate only if it may be one of the connected agents', async () => {
  for (const [agents, agentAddresses, expected] of [
    [0, [], []], [1, [], ['local:1']], [1, ['db:2', 'unix:2'], ['db:2']], [1, ['db:1'], ['db:1', 'local:1']],
    [2, ['db:2'], ['db:2', 'local:1']],
  ]) {
    const reply = {resources: [{name: 'pg', agents, agentAddresses}]};
    const directory = new AgentDirectory({call: () => ({reply})}, 'local:1');
    await directory.update(0, {gtrid: '', deadline: {left: Infinity}, signal: new AbortController().signal});
    assert.deepEqual(directory.find('pg').addresses, expected);
  }
});
