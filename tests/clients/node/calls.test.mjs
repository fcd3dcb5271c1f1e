// Joins, routing, leases, options and unfinished work, against scripted servers.
import assert from 'node:assert/strict';
import {once} from 'node:events';
import {after, test} from 'node:test';
import {classify, defaultSyntax} from '../../../clients/node/dist/branch/guards/sql.js';
import {Client} from '../../../clients/node/dist/index.mjs';
import realTimers from '../../../clients/node/dist/values/timers.js';
import {agent, coordinator, refusal, unreachable} from './servers.mjs';
import {HANG_TIMEOUT_MS} from './timeouts.mjs';

const CONTEXT = `g1;remaining-ms=${HANG_TIMEOUT_MS}`;
const opened = [];
after(async () => { for (const one of opened) await one.close(); });

async function cluster(handlers = [{}], options = {}) {
  const nodes = await Promise.all(handlers.map((one) => coordinator(one)));
  const worker = await agent();
  const client = new Client({coordinators: nodes.map(({endpoint}) => endpoint), agents: {pg: worker.endpoint},
    beginForMs: HANG_TIMEOUT_MS, ...options});
  opened.push(client, worker, ...nodes);
  return {client, nodes, worker};
}

const refuses = (code, detail) => () => { throw refusal(code, 'refused by the test', detail); };
const never = () => assert.fail('the function must not run');

test('a swallowed client-side error or an unfinished task prevents the commit', async () => {
  const {client, nodes: [leader]} = await cluster();
  for (const call of [
    (tx) => tx.execute('pg', 'SELECT $1', [undefined], {keepOnError: true}),
    (tx) => tx.execute('unknown', 'SELECT 1'),
    (tx) => tx.execute('pg', 'SELECT 1', [], {expects: 1}),
    (tx) => tx.execute('pg', 'UPDATE a SET b = 1', [], {expect: 2}),
    (tx) => tx.executeBatch('pg', [{sql: 'SELECT $1', params: [1]}]),
    (tx) => tx.stream('pg', 'SELECT $1', [undefined]).next(),
    (tx) => tx.open('pg', {isolationLevel: 'SERIALIZABLE'}),
    (tx) => tx.enlist('pg', {}),
    (tx) => tx.lock('a', {wait: 1}),
    async (tx) => { void tx.execute('pg', 'SELECT $1', [undefined]); },
    async (tx) => { tx.execute('pg', 'debit').then(() => tx.execute('pg', 'credit')).catch(() => 0); },
  ]) {
    await assert.rejects(client.transaction((tx) => call(tx).catch(() => 0)), {name: 'AbortedError'}, String(call));
  }
  assert.deepEqual(leader.asked('Commit'), []);
});

test('unknown and misplaced options are refused before anything is sent', async () => {
  const {client, nodes: [leader]} = await cluster();
  for (const call of [
    () => client.transaction(never, {clientKey: 'k'}), () => client.transaction({client_key: 'k'}, never),
    () => client.transaction('k', never), () => client.transaction({clientKey: 7}, never),
    () => client.transaction({acknowledge: 'soon'}, never), () => client.begin({attempts: 2}),
    () => client.begin({}, never), () => client.join(CONTEXT, {key: 'k'}, never),
    () => client.join(CONTEXT, never, {clientKey: 'k'}), () => client.outcomeOf('g1', {wait: 1}),
    () => client.ask('SELECT 1', {resources: 'pg'}), async () => new Client({clientKey: 'k'}),
    async () => client.attach('pg', {}), async () => client.middleware({failOn: never}),
  ]) await assert.rejects(call, {code: 'INVALID_ARGUMENT'}, String(call));
  assert.deepEqual(leader.calls, []);
});

test('cancellation at Commit still finishes the branches', {timeout: HANG_TIMEOUT_MS}, async () => {
  const [caller, reply, finished] = [1, 2, 3].map(() => new AbortController());
  const statements = {begin: ['START'], prepare: ['PREPARE'], commit: 'FINISH'};
  const {client} = await cluster([{
    Begin: () => ({gtrid: 'g1', remainingMs: 60_000, branches: [{gid: 'x', kind: 'mariadb', statements}]}),
    Commit: async () => {
      caller.abort();
      await once(reply.signal, 'abort');
      return {outcome: 'OUTCOME_COMMITTED', applied: true};
    }}]);
  const my = {connectionId: 1, close: () => finished.abort('closed'),
    run: async (sql) => { if (sql === 'FINISH') finished.abort('committed'); }};
  await assert.rejects(client.transaction({connections: {my}, signal: caller.signal}, () => 0),
    {name: 'UnknownOutcomeError', gtrid: 'g1'});
  reply.abort();
  if (!finished.signal.aborted) await once(finished.signal, 'abort');
  assert.equal(finished.signal.reason, 'committed');
});

test('an unconfirmed FinishJoin is reported as aborted only after a confirmed rollback', async () => {
  const FinishJoin = refuses('UNAVAILABLE');
  const confirmed = await cluster([{FinishJoin}], {commitForMs: 0});
  await assert.rejects(confirmed.client.join(CONTEXT, () => 0), {name: 'AbortedError'});
  const unconfirmed = await cluster([{FinishJoin, Rollback: refuses('PERMISSION_DENIED')}], {commitForMs: 0});
  await assert.rejects(unconfirmed.client.join(CONTEXT, () => 0), {name: 'UnknownOutcomeError'});
});

test('a join passes an old follower; an old leader allows it only without a key', async () => {
  const Get = () => ({});
  const mixed = await cluster([{StartJoin: undefined, Get: refuses('UNAVAILABLE')}, {Get}]);
  assert.equal(await mixed.client.join(CONTEXT, () => 7, {key: 'k'}), 7);
  assert.deepEqual(mixed.nodes[1].names(), ['Get', 'StartJoin', 'FinishJoin']);
  const old = await cluster([{StartJoin: undefined, Get}]);
  const warning = once(process, 'warning');
  assert.equal(await old.client.join(CONTEXT, () => 7), 7);
  assert.match((await warning)[0].message, /does not track joins/);
  await assert.rejects(old.client.join(CONTEXT, never, {key: 'k'}), {code: 'UNSUPPORTED'});
  await assert.rejects(old.client.join(CONTEXT, () => { throw new Error('mine'); }), /mine/);
  assert.equal(old.nodes[0].names().at(-1), 'Rollback');
});

test('a join whose key stays in use fails without aborting the transaction', async () => {
  const {client, nodes: [leader]} = await cluster(
    [{StartJoin: refuses('ALREADY_EXISTS', {reason: 'REASON_KEY_IN_USE'})}], {executeForMs: 50});
  await assert.rejects(client.join(CONTEXT, never, {key: 'k'}), {code: 'KEY_IN_USE'});
  assert.deepEqual(new Set(leader.names()), new Set(['StartJoin']));
});

test('the leader is found at its configured address if its advertised one is unreachable', async () => {
  const advertised = await unreachable();
  opened.push(advertised);
  const follower = {Begin: refuses('UNAVAILABLE', {reason: 'REASON_NOT_LEADER', leader: advertised.endpoint})};
  const {client, nodes} = await cluster([follower, follower, {}]);
  await client.transaction(() => 0);
  assert.deepEqual(nodes[2].names(), ['Begin', 'Commit']);
});

test('transactions are spread over the groups, and each commits at its own leader', async () => {
  const gtrids = [0, 1, 2].map((group) => `c.i.000${group}.e.s`);
  const {client, nodes} = await cluster(gtrids.map((gtrid) => ({Begin: () => ({gtrid, groups: 3})})));
  await client.transaction(() => 0);
  await Promise.all(gtrids.map(() => client.transaction(() => 0)));
  assert.deepEqual(nodes.map((node) => [...new Set(node.asked('Commit').map(({gtrid}) => gtrid))].join()), gtrids);
});

test('a lock renews its lease, and reports its loss', {timeout: HANG_TIMEOUT_MS}, async (t) => {
  const replies = [() => ({leaseMs: 3_600_000}), refuses('FAILED_PRECONDITION', {reason: 'REASON_LOCK_LOST'})];
  const {client} = await cluster([{AcquireLock: () => ({token: 5}), RenewLease: () => replies.shift()()}]);
  const timers = t.mock.method(realTimers, 'setTimeout');
  const lock = await client.lock('a');
  assert.deepEqual([lock.token, lock.held], [5n, true]);
  const [renew] = timers.mock.calls.map((call) => call.arguments).find(([, ms]) => ms > 600_000 && ms < 1_800_000);
  renew();
  await once(lock.signal, 'abort');
  assert.deepEqual([lock.held, lock.signal.reason.code], [false, 'LOCK_LOST']);
});

test('a lock is returned only after its grant is confirmed, and an expired grant is requested again', async () => {
  const lost = refuses('FAILED_PRECONDITION', {reason: 'REASON_LOCK_LOST'});
  const replies = [lost, lost, () => ({leaseMs: 3_600_000})];
  let token = 0;
  const {client, nodes: [leader]} =
    await cluster([{AcquireLock: () => ({token: ++token}), RenewLease: () => replies.shift()()}]);
  await assert.rejects(client.lock('a'), {code: 'LOCK_LOST'});
  assert.equal((await client.lock('a', {waitMs: HANG_TIMEOUT_MS})).token, 3n);
  await client.transaction((tx) => tx.lock('b'));
  assert.deepEqual(leader.asked('AcquireLock').map(({confirmsGrant}) => confirmsGrant), [true, true, true, false]);
});

test('closing the client cancels a wait for a lock', {timeout: HANG_TIMEOUT_MS}, async () => {
  const asked = new AbortController();
  const {client} = await cluster([{AcquireLock: () => new Promise(() => { asked.abort(); })}]);
  const cancelled = assert.rejects(client.lock('a', {waitMs: 3_600_000}), {code: 'UNAVAILABLE', message: /closed/});
  await once(asked.signal, 'abort');
  await client.close();
  await cancelled;
});

test('transaction control is recognized in any spelling, and never inside quoted text', () => {
  const cases = [
    [true, '/* a /* b */ c */ -- d\n end work;', 'commit'], [true, 'abort', 'rollback'],
    [true, "SELECT '\\'; COMMIT", 'forbidden'], [true, "SELECT E'\\'; COMMIT'", 'read'],
    [true, 'SELECT 1 AS a$b$; COMMIT; SELECT 1 AS c$b$', 'forbidden'], [true, 'SELECT 1 # 2; END', 'forbidden'],
    [true, 'DO $x$ BEGIN NULL; END $x$', 'write'], [true, "PREPARE TRANSACTION'x'", 'forbidden'],
    [true, 'CREATE FUNCTION f() RETURNS int BEGIN ATOMIC SELECT 1; END', 'write'],
    [true, 'ROLLBACK TRANSACTION TO "a"', 'rollback-to'], [true, 'SELECT f(1)', 'select'],
    [true, 'SELECT "f"(1)', 'select'], [true, 'SELECT * FROM a FOR UPDATE', 'select'],
    [false, '/*!50000 COMMIT */', 'commit'], [false, '# a\nxa end 1', 'forbidden'],
    [false, "SELECT '\\'; COMMIT', `; COMMIT`", 'read'], [false, 'SELECT 1--1; COMMIT', 'forbidden'],
    [false, 'BEGIN NOT ATOMIC SELECT 1; END', 'write'], [false, 'START TRANSACTION READ ONLY', 'begin'],
  ];
  for (const [postgres, sql, kind] of cases) assert.equal(classify(sql, defaultSyntax(postgres)), kind, sql);
});
