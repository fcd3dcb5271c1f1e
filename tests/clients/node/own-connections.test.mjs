// Transactions on the application's connections: the statements that run on them, and when they are released.
import assert from 'node:assert/strict';
import {EventEmitter, once} from 'node:events';
import {after, test} from 'node:test';
import {AbortedError, Client, UnknownOutcomeError} from '../../../clients/node/dist/index.mjs';
import {agent, coordinator, refusal} from './servers.mjs';
import {HANG_TIMEOUT_MS} from './timeouts.mjs';

const opened = [];
after(async () => { for (const one of opened) await one.close(); });

const STATEMENTS = {
  pg: {
    begin: ['BEGIN'], prepare: ['PREPARE'], abandon: ['ROLLBACK'],
    commit: 'COMMIT PREPARED', rollback: 'ROLLBACK PREPARED',
  },
  my: {
    begin: ['START'], prepare: ['END', 'PREPARE'], abandon: ['END', 'ROLLBACK'], commit: 'COMMIT', rollback: 'ROLLBACK',
  },
};
const KINDS = {pg: 'postgresql', my: 'mariadb'};
const registered = (resource) =>
  ({gid: `g1-${resource}`, resource, kind: KINDS[resource], statements: STATEMENTS[resource]});

async function house(handlers = {}) {
  const leader = await coordinator({
    Begin: ({branches}) =>
      ({gtrid: 'g1', remainingMs: 60_000, branches: branches.map(({resource}) => registered(resource))}),
    ...handlers,
  });
  const worker = await agent({Enlist: ({resource}) => registered(resource)});
  const client = new Client({coordinators: leader.endpoint, agents: worker.endpoint, commitForMs: 300});
  opened.push(client, worker, leader);
  return {client, leader, worker};
}

/** A connection that records its statements, and fails those in `fails`. */
function connection(...fails) {
  const ran = [];
  return {
    connectionId: 4711, ran,
    run: async (sql) => { ran.push(sql); if (fails.includes(sql)) throw new Error(`${sql} failed`); },
    close: () => { ran.push('closed'); },
  };
}

test('commits on the connections themselves, and reports it with the next call', async () => {
  const {client, leader} = await house();
  const connections = {pg: connection(), my: connection()};
  await client.transaction({connections}, async (tx) => {
    await tx.connections.pg.run('work');
  });
  assert.deepEqual(connections.pg.ran, ['BEGIN', 'work', 'PREPARE', 'COMMIT PREPARED']);
  assert.deepEqual(connections.my.ran, ['START', 'END', 'PREPARE', 'COMMIT']);
  const [[, begin]] = leader.calls;
  assert.deepEqual(begin.branches.map(({resource, appHeld}) => [resource, appHeld.connectionId, appHeld.finisher]),
    [['my', '4711', 'FINISHER_APP'], ['pg', '4711', 'FINISHER_APP']]);
  await client.transaction(() => 0);
  assert.deepEqual([...leader.calls[2][1].finished].sort(), ['g1-my', 'g1-pg']);
  await assert.rejects(client.transaction({connections}, (tx) => tx.execute('pg', 'SELECT 1').catch(() => 0)),
    {name: 'AbortedError', message: /an enlisted connection: use tx.connections.pg/});
});

test('a report is retried after a long outage of the leader', {timeout: HANG_TIMEOUT_MS}, async () => {
  const events = new EventEmitter();
  let outageEnds;
  const {client} = await house({ReportFinished: ({gids}) => {
    outageEnds ??= performance.now() + 1500;  // Longer than one call retries.
    if (performance.now() < outageEnds) throw refusal('UNAVAILABLE', 'no leader');
    events.emit('reported', gids);
    return {};
  }});
  const reported = once(events, 'reported');
  await client.transaction({connections: {pg: connection()}}, (tx) => tx.connections.pg.run('work'));
  assert.deepEqual(await reported, [['g1-pg']]);
});

test('the deprecated protocol parallel is requested as two-phase commit', async () => {
  const {client, leader} = await house();
  const connections = {pg: connection()};
  await client.transaction({protocol: 'parallel', connections}, (tx) => tx.connections.pg.run('work'));
  assert.deepEqual(connections.pg.ran, ['BEGIN', 'work', 'PREPARE', 'COMMIT PREPARED']);
  assert.equal(leader.calls[0][1].protocol ?? 'PROTOCOL_UNSPECIFIED', 'PROTOCOL_UNSPECIFIED');
});

test('rolls the branches back when the function throws', async () => {
  const {client, leader} = await house();
  const connections = {pg: connection(), my: connection()};
  await assert.rejects(client.transaction({connections}, () => { throw new Error('mine'); }), /mine/);
  assert.deepEqual(connections.pg.ran, ['BEGIN', 'ROLLBACK']);
  assert.deepEqual(connections.my.ran, ['START', 'END', 'ROLLBACK']);
  assert.deepEqual(leader.names(), ['Begin', 'Rollback']);
});

test('a failed PREPARE is never committed, and prepared branches wait for the outcome', async () => {
  const {client, leader} = await house();
  const connections = {pg: connection('PREPARE'), my: connection()};
  await assert.rejects(client.transaction({connections}, () => 0), (error) => {
    assert(error instanceof AbortedError);
    assert.deepEqual([error.reason, error.resource], ['BRANCH_VOTED_NO', 'pg']);
    assert.match(error.message, /PREPARE failed/);
    return true;
  });
  assert.deepEqual(leader.names(), ['Begin', 'Rollback']);
  assert.deepEqual(connections.pg.ran, ['BEGIN', 'PREPARE', 'ROLLBACK', 'ROLLBACK PREPARED']);
  assert.deepEqual(connections.my.ran, ['START', 'END', 'PREPARE', 'ROLLBACK']);
});

test('an unknown outcome ends nothing: a connection to which the branch is tied is closed', async () => {
  const {client} = await house({Commit: () => { throw refusal('UNAVAILABLE', 'connection lost'); }});
  const connections = {pg: connection(), my: connection()};
  await assert.rejects(client.transaction({connections}, () => 0), UnknownOutcomeError);
  assert.deepEqual(connections.pg.ran, ['BEGIN', 'PREPARE']);
  assert.deepEqual(connections.my.ran, ['START', 'END', 'PREPARE', 'closed']);
});

test('a manual commit can be retried, and then finishes the branches', async () => {
  let known = false;
  const {client} = await house({Commit: () => {
    if (!known) throw refusal('UNAVAILABLE', 'connection lost');
    return {outcome: 'OUTCOME_COMMITTED', applied: true};
  }});
  const my = connection();
  const tx = await client.begin({connections: {my}});
  await assert.rejects(tx.commit(), UnknownOutcomeError);
  known = true;
  assert.equal((await tx.commit()).outcome, 'COMMITTED');
  await tx.close();
  assert.deepEqual(my.ran, ['START', 'END', 'PREPARE', 'COMMIT']);
});

test('with an older leader, a join prepares and leaves the end to the agent', async () => {
  const {client, leader, worker} = await house();
  const connections = {pg: connection(), my: connection()};
  await client.join(`g1;remaining-ms=${HANG_TIMEOUT_MS}`, () => 0, {connections});
  assert.deepEqual(connections.pg.ran, ['BEGIN', 'PREPARE']);
  assert.deepEqual(connections.my.ran, ['START', 'END', 'PREPARE', 'closed']);
  assert.deepEqual(worker.calls.map(([name, {appHeld}]) => [name, appHeld.finisher]),
    [['Enlist', 'FINISHER_AGENT'], ['Enlist', 'FINISHER_AGENT']]);
  assert.deepEqual(leader.names(), ['StartJoin', 'AddBranch', 'FinishJoin']);
});

// Fakes with the interfaces of the pools of mysql2 and pg.
function pools(log) {
  const lent = (name, query) => Object.assign(new EventEmitter(), {
    query, release: (broken) => { log.push(`${name} ${broken ? 'dropped' : 'released'}`); },
  });
  const my = Object.assign(lent('my', async (sql) => [[{id: sql.length}]]), {
    threadId: 1, destroy: () => { log.push('my destroyed'); }});
  const pg = lent('pg', async () => ({rows: [{id: 7}]}));
  return {pg: {totalCount: 0, connect: async () => pg}, my: {getConnection: async () => my}};
}

test('connections return to their pools, unless they may still hold a branch', async () => {
  const {client} = await house();
  const log = [];
  await client.transaction({connections: pools(log)}, (tx) => {
    // The loss of an idle connection must not end the process.
    tx.connections.pg.emit('error', new Error('gone'));
  });
  assert.deepEqual(log.sort(), ['my released', 'pg released']);
  const unclear = await house({Commit: () => { throw refusal('UNAVAILABLE', 'connection lost'); }});
  log.length = 0;
  await assert.rejects(unclear.client.transaction({connections: pools(log)}, () => 0), UnknownOutcomeError);
  assert.deepEqual(log.sort(), ['my destroyed', 'my released', 'pg released']);
});

test('an invalid connection is refused before Begin', async () => {
  const {client, leader} = await house();
  const refused = (options, message) => assert.rejects(client.transaction(options, () => 0), message);
  await refused({connections: {pg: 'postgresql://x'}}, /not from pg or mysql2/);
  await refused({protocol: '3pc', connections: {pg: connection()}}, /use tx.execute, or '2pc'/);
  assert.deepEqual(leader.calls, []);
});

test('attempts: retries after a deadlock that the driver reports, but never after Commit', async () => {
  const {client, leader} = await house();
  const deadlock = Object.assign(new Error('Deadlock found'), {errno: 1213, sqlState: '40001'});
  let runs = 0;
  const my = connection();
  await client.transaction({connections: {my}, attempts: 2}, () => { if (++runs === 1) throw deadlock; });
  assert.deepEqual(leader.names(), ['Begin', 'Rollback', 'Begin', 'Commit']);
  runs = 0;
  await assert.rejects(client.transaction({connections: {my}, attempts: 2}, async (tx) => {
    ++runs;
    await tx.commit();
    throw deadlock;
  }), (error) => error === deadlock);
  assert.equal(runs, 1);
});

test('attempts: retries a pool that could not connect', async () => {
  const {client} = await house();
  const log = [];
  const {my} = pools(log);
  const refused = Object.assign(new Error('connect ECONNREFUSED'), {code: 'ECONNREFUSED'});
  const broken = new Error('Connection terminated unexpectedly');
  const lends = [() => { throw refused; }, () => { throw broken; }, my.getConnection];
  const pool = {getConnection: async () => lends.shift()()};
  assert.equal(await client.transaction({connections: {my: pool}, attempts: 3}, () => 7), 7);
  assert.deepEqual(log, ['my released']);
});
