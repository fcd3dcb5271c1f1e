// A join's handling of a pooled session, for each reply of the coordinator and the database.
import assert from 'node:assert/strict';
import {EventEmitter} from 'node:events';
import {test} from 'node:test';
import {Client} from '../../../clients/node/dist/index.mjs';
import {agent, coordinator, refusal} from './servers.mjs';
import {HANG_TIMEOUT_MS} from './timeouts.mjs';

const CONTEXT = 'g1;remaining-ms=600000';
const COMMITTED = {outcome: 'OUTCOME_COMMITTED'};
const ABORTED = {outcome: 'OUTCOME_ABORTED', abort: {cause: 'ABORT_CAUSE_CLIENT_ROLLBACK'}};
const never = () => new Promise(() => undefined);
const refuses = (code, detail) => () => { throw refusal(code, 'refused', detail); };
const registered = (gid) => ({gid, kind: 'mariadb', statements: {
  begin: ['START'], prepare: ['PREPARE'], abandon: ['ABANDON'],
  steps: {tiedToSession: true, commit: ['COMMIT'], rollback: ['ROLLBACK']},
}});

/** A pool of one connection, which logs its statements and fails those in `errors`. */
function newPool(errors = {}) {
  const log = [];
  const connection = Object.assign(new EventEmitter(), {
    connectionId: 1, close: () => log.push('closed'), release: () => log.push('returned'),
    run: async (sql) => {
      log.push(sql);
      if (errors[sql]) throw Object.assign(new Error(`${sql} failed`), errors[sql]);
    },
  });
  return {log, connection, getConnection: async () => connection};
}

/** `join` returns when the client has closed, and so has finished its background work. */
async function service(t, handlers = {}, options = {}) {
  const leader = await coordinator({
    AddBranch: ({branch}) => ({branch: registered(branch.resource)}), AwaitJoin: () => COMMITTED, ...handlers});
  const worker = await agent({Enlist: ({resource}) => registered(resource)});
  const client =
    new Client({coordinators: leader.endpoint, agents: worker.endpoint, holdForMs: HANG_TIMEOUT_MS, ...options});
  t.after(() => client.close().then(leader.close).then(worker.close));
  const {mock} = t.mock.method(process, 'emitWarning', () => undefined);
  return {
    client, leader, worker,
    join: (connections, work = () => 0) => client.join(CONTEXT, work, {connections}).finally(() => client.close()),
    warnings: () => mock.calls.map((call) => call.arguments[0]).join(),
    reported: () => leader.asked('ReportFinished').flatMap(({gids}) => gids),
    released: () => leader.calls.flatMap(([, request]) => request.released ?? []),
  };
}

const PREPARED = ['START', 'PREPARE'];
const RELEASED = {steps: ['closed', 'returned'], released: ['a']};
const unlessReleased = (handler) => (request) => request.released.length > 0 ? {} : handler();
const endedAs = (state) => () =>
  ({transaction: {...COMMITTED, state: 'STATE_COMMITTING', branches: [{gid: 'a', state: `BRANCH_STATE_${state}`}]}});
const MISSING = {COMMIT: {errno: 1397, sqlState: 'XAE04'}};

for (const [name, {handlers, options, errors, steps, reported = [], released = [], warning = /^$/}] of Object.entries({
  'a commit': {steps: ['COMMIT', 'returned'], reported: ['a']},
  'an abort': {handlers: {AwaitJoin: () => ABORTED}, steps: ['ROLLBACK', 'returned']},
  'a late decision': {handlers: {AwaitJoin: unlessReleased(never)}, options: {holdForMs: 0}, ...RELEASED},
  'a client that closes first': {handlers: {AwaitJoin: unlessReleased(never)}, ...RELEASED},
  'a denied AwaitJoin': {handlers: {AwaitJoin: unlessReleased(refuses('PERMISSION_DENIED'))}, ...RELEASED},
  'an expired outcome': {handlers: {AwaitJoin: () => ({outcome: 'OUTCOME_EXPIRED'})}, ...RELEASED},
  'holding turned off': {options: {heldSessionsMax: 0}, steps: ['closed', 'returned']},
  'a COMMIT that may have taken effect': {errors: {COMMIT: {code: 'ECONNRESET'}},
    steps: ['COMMIT', 'closed', 'returned'], warning: /could not finish its branch in a/},
  'a branch that its agent has committed': {errors: MISSING, handlers: {Get: endedAs('COMMITTED')},
    steps: ['COMMIT', 'closed', 'returned']},
  'a branch that was rolled back manually': {errors: MISSING, handlers: {Get: endedAs('HAZARD')},
    steps: ['COMMIT', 'closed', 'returned'], warning: /heuristic|outside Assent/},
})) {
  test(`a held join: ${name}`, async (t) => {
    const called = await service(t, handlers, options);
    const a = newPool(errors);
    await called.join({a});
    assert.deepEqual([a.log, called.reported(), called.released()], [[...PREPARED, ...steps], reported, released]);
    assert.deepEqual(called.leader.asked('Get').flatMap(({missing}) => missing), errors === MISSING ? ['a'] : []);
    assert.match(called.warnings(), warning);
  });
}

test('sessions above the limit, and those of the application, are left to the agent', async (t) => {
  const {join, leader, reported} = await service(t, {}, {heldSessionsMax: 1});
  const [a, b, c] = [newPool(), newPool(), newPool()];
  await join({a, b, c: c.connection});
  assert.deepEqual(leader.asked('AddBranch').map(({branch}) => branch.appHeld.finisher),
    ['FINISHER_APP', 'FINISHER_APP', 'FINISHER_AGENT']);
  assert.deepEqual([leader.asked('FinishJoin')[0].released, reported()], [['b'], ['a']]);
  assert.deepEqual([b.log, c.log], [[...PREPARED, 'closed', 'returned'], [...PREPARED, 'closed']]);
});

test('a join that cannot prepare rolls back its other branches on their sessions', async (t) => {
  const {join} = await service(t);
  const [a, b] = [newPool(), newPool({PREPARE: {}})];
  await assert.rejects(join({a, b}), {name: 'AbortedError'});
  assert.deepEqual(a.log, [...PREPARED, 'ROLLBACK', 'returned']);
});

test('after an unanswered FinishJoin, only the outcome ends the branch', async (t) => {
  const down = refuses('UNAVAILABLE');
  for (const [Rollback, name, step] of [[() => ABORTED, 'AbortedError', 'ROLLBACK'],
    [refuses('PERMISSION_DENIED'), 'UnknownOutcomeError', 'COMMIT']]) {
    const {join} = await service(t, {FinishJoin: down, Rollback}, {commitForMs: 0});
    const a = newPool();
    await assert.rejects(join({a}), {name});
    assert.deepEqual(a.log, [...PREPARED, step, 'returned']);
  }
});

test('a held session takes no statements, and is released when it is lost', async (t) => {
  const {client, released} = await service(t, {AwaitJoin: unlessReleased(never)});
  const a = newPool();
  await client.join(CONTEXT, () => 0, {connections: {a}});
  await assert.rejects(a.connection.run('late'), {code: 'NOT_ACTIVE'});
  a.connection.emit('error', new Error('lost'));
  await client.close();
  assert.deepEqual([a.log, released()], [[...PREPARED, 'closed', 'returned'], ['a']]);
});

test('hooks run after the commit of the held branch, also if Get presumes an abort', async (t) => {
  const Get = () => ({transaction: {outcome: 'OUTCOME_ABORTED', abort: {cause: 'ABORT_CAUSE_PRESUMED'}}});
  const {join, leader} = await service(t, {Get});
  const a = newPool();
  await join({a}, (tx) => tx.afterCommit(() => a.log.push('hook')));
  assert.deepEqual(a.log, [...PREPARED, 'COMMIT', 'returned', 'hook']);
  assert.deepEqual(leader.names(), ['StartJoin', 'AddBranch', 'FinishJoin', 'AwaitJoin', 'ReportFinished', 'Get']);
});

test('an older leader costs one failed call, and its upgrade is noticed', async (t) => {
  let now = Math.ceil(performance.now());
  t.mock.method(performance, 'now', () => now);
  let AddBranch = refuses('UNIMPLEMENTED');
  const {client, leader, worker} = await service(t, {AddBranch: () => AddBranch()});
  const pools = [newPool(), newPool(), newPool()];
  for (const a of pools.slice(0, 2)) await client.join(CONTEXT, () => 0, {connections: {a}});
  assert.deepEqual(leader.names(), ['StartJoin', 'AddBranch', 'FinishJoin', 'StartJoin', 'FinishJoin']);
  assert.deepEqual(worker.asked('Enlist').map(({appHeld}) => appHeld.finisher), ['FINISHER_AGENT', 'FINISHER_AGENT']);
  AddBranch = () => ({branch: registered('a')});
  now += 10_000;
  await client.join(CONTEXT, () => 0, {connections: {a: pools[2]}});
  await client.close();
  assert.deepEqual(pools.map(({log}) => log[2]), ['closed', 'closed', 'COMMIT']);
});

test('the agent is asked for a resource that the leader does not know, but not after another refusal', async (t) => {
  const unknown = await service(t, {AddBranch: refuses('NOT_FOUND', {reason: 'REASON_UNKNOWN_RESOURCE'})});
  await unknown.join({a: newPool()});
  const ended = await service(t, {AddBranch: refuses('FAILED_PRECONDITION', {reason: 'REASON_NOT_ACTIVE'})});
  await assert.rejects(ended.join({a: newPool()}), {name: 'AbortedError', reason: 'BRANCH_LOST'});
  assert.deepEqual([unknown.worker.names(), ended.worker.names()], [['Enlist'], []]);
});

test('the limits of held sessions are checked', () => {
  for (const options of [{heldSessionsMax: -1}, {heldSessionsMax: 0.5}, {holdForMs: -1}, {holdForMs: Infinity}]) {
    assert.throws(() => new Client(options), {code: 'INVALID_ARGUMENT'});
  }
});
