// The calls that a transaction sends, retries and never sends, and the results that its caller receives.
import assert from 'node:assert/strict';
import {after, test} from 'node:test';
import {AbortedError, AssentError, Client, StatementError, UnknownOutcomeError}
  from '../../../clients/node/dist/index.mjs';
import {agent, bareRefusal, coordinator, grpc, refusal, unreachable} from './servers.mjs';
import {HANG_TIMEOUT_MS} from './timeouts.mjs';

const opened = [];
after(async () => { for (const one of opened) await one.close(); });

async function house({nodes = [{}], agents = {}, ...options} = {}) {
  const leaders = await Promise.all(nodes.map((handlers) => coordinator(handlers)));
  const worker = await agent(agents);
  const client = new Client({coordinators: leaders.map(({endpoint}) => endpoint), agents: worker.endpoint,
    beginForMs: HANG_TIMEOUT_MS, commitForMs: HANG_TIMEOUT_MS, executeForMs: HANG_TIMEOUT_MS, ...options});
  opened.push(client, worker, ...leaders);
  return {client, worker, leader: leaders[0], leaders};
}

test('commits the work of the function, and returns its result', async () => {
  const {client, leader, worker} = await house();
  const answer = await client.transaction({label: 'order'}, async (tx) => {
    const {rowsAffected} = await tx.execute('pg', 'UPDATE a SET b = $1', [7]);
    await tx.execute('pg', 'UPDATE a SET c = 1');
    return rowsAffected;
  });
  assert.equal(answer, 1);
  assert.deepEqual(leader.names(), ['Begin', 'Commit']);
  assert.equal(leader.calls[0][1].label, 'order');
  // The first statement is sent with Open, which counts as the first call.
  assert.deepEqual(worker.names(), ['Open', 'Execute']);
  assert.equal(worker.calls[0][1].statements[0].parameters[0].integer, '7');
  assert.equal(worker.calls[1][1].seq, '2');
});

test('a coordinator that ignores the protocol 3pc is too old', async () => {
  const {client, leader} = await house();
  await assert.rejects(client.begin({protocol: '3pc', connections: {pg: {}}}), /'3pc' does not support/);
  await assert.rejects(client.begin({protocol: '3pc'}), /'3pc', but the coordinator is too old/);
  assert.deepEqual(leader.names(), ['Begin', 'Rollback']);
});

test('a coordinator that ignores the isolation is too old', async () => {
  const {client, leader} = await house();
  await assert.rejects(client.run({isolation: 'serializable'}, assert.fail), /too old for isolation/);
  await assert.rejects(client.snapshot(['pg'], assert.fail), /too old for isolation/);
  assert.deepEqual(leader.names(), ['Begin', 'Rollback', 'Begin', 'Rollback']);
});

test('a resource without the feature is not retried', async () => {
  const {client, worker} = await house({agents: {Open: () => { throw refusal('FAILED_PRECONDITION', 'too old'); }}});
  await assert.rejects(client.run((tx) => tx.execute('pg', 'SELECT 1')), {message: /too old/, retryable: false});
  assert.deepEqual(worker.names(), ['Open']);
});

test('refuses wrong isolation arguments', async () => {
  const {client, leader} = await house();
  const invalid = {code: 'INVALID_ARGUMENT'};
  for (const isolation of ['snapshot', 'REPEATABLE_READ', '']) await assert.rejects(client.begin({isolation}), invalid);
  for (const call of [[[], assert.fail], ['pg', assert.fail], [['pg']], [['pg'], assert.fail, {clientKey: 'k'}]]) {
    await assert.rejects(client.snapshot(...call), invalid);
  }
  assert.deepEqual(leader.names(), []);
});

test('a snapshot ignores its outcome, and is not begun ahead', async () => {
  const {client, leader, worker} = await house({nodes: [{
    Begin: ({isolation}) => ({gtrid: 'g1', remainingMs: HANG_TIMEOUT_MS, isolation}),
    Commit: () => ({outcome: 'OUTCOME_ABORTED'}),
  }]});
  for (const id of [1, 2, 3]) {
    assert.equal(await client.snapshot(['pg'], (view) => view.execute('pg', 'SELECT 1').then(() => id)), id);
    assert(worker.calls.at(-1)[1].readOnly);
    assert(!leader.calls.at(-1)[1].next);
  }
});

test('takes the trace context of its caller, and propagates its own', async () => {
  const [caller, ours] = [1, 2].map((span) => `00-4bf92f3577b34da6a3ce929d0e0e4736-000000000000000${span}-01`);
  const came = [];
  const {client} = await house({nodes: [{Begin: (request, call) => {
    came.push(...call.metadata.get('traceparent'));
    const headers = new grpc.Metadata();
    if (came.length > 0) headers.set('traceparent', ours);
    call.sendMetadata(headers);
    return {gtrid: 'g1', remainingMs: 60_000};
  }}]});
  const handedOn = (options) => client.transaction(options, (tx) => tx.traceparent);
  assert.equal(await handedOn({}), '');
  assert.equal(await handedOn({traceparent: 'no header\n'}), '', 'ignored, as the specification wants');
  assert.equal(await handedOn({traceparent: caller}), ours);
  assert.deepEqual(came, [caller]);
});

test('rolls back when the function throws, and throws the same error', async () => {
  const {client, leader} = await house();
  const own = new Error('out of stock');
  await assert.rejects(client.transaction(async (tx) => {
    await tx.execute('pg', 'UPDATE a SET b = 1');
    throw own;
  }), (error) => error === own);
  assert.deepEqual(leader.names(), ['Begin', 'Rollback']);
});

test('abandons a hung agent soon after the deadline', {timeout: HANG_TIMEOUT_MS}, async () => {
  let callTimeoutMs = 0;  // As the agent receives it; a delay can only reduce it.
  const Open = (request, call) => {
    callTimeoutMs = call.getDeadline() - Date.now();
    return new Promise(() => {});
  };
  const {client, leader} = await house({nodes: [{Begin: () => ({gtrid: 'g1', remainingMs: 200})}], agents: {Open}});
  await assert.rejects(client.transaction((tx) => tx.execute('pg', 'UPDATE a SET b = 1')), AbortedError);
  assert(callTimeoutMs < 3000, `Open had a timeout of ${callTimeoutMs} ms`);
  assert.deepEqual(leader.names(), ['Begin', 'Rollback']);
});

const failed = {results: [{error: {
  cause: 'BRANCH_CAUSE_DEADLOCK', databaseCode: '1213/40001', message: 'Deadlock found', branchDoomed: true}}]};

test('a failed statement aborts, and reports the cause', async () => {
  const {client, leader} = await house({agents: {Open: () => ({gid: 'x', ...failed})}});
  await assert.rejects(client.transaction((tx) => tx.execute('my', 'UPDATE a SET b = 1')), (error) => {
    assert(error instanceof AbortedError && error.cause instanceof StatementError);
    assert.deepEqual(
      [error.reason, error.resource, error.branchCause, error.sqlState, error.errno, error.retryable, error.gtrid],
      ['BRANCH_VOTED_NO', 'my', 'DEADLOCK', '40001', 1213, true, 'g1']);
    assert.match(error.message, /g1 was rolled back: my: DEADLOCK 1213\/40001: Deadlock found/);
    return true;
  });
  assert.deepEqual(leader.names(), ['Begin', 'Rollback']);
});

test('a swallowed failure is not committed either', async () => {
  const {client, leader} = await house({agents: {Open: () => ({gid: 'x', ...failed})}});
  await assert.rejects(client.transaction(async (tx) => {
    await tx.execute('my', 'UPDATE a SET b = 1').catch(() => 0);
    await assert.rejects(tx.execute('my', 'UPDATE a SET b = 2'), {code: 'NOT_ACTIVE'});
  }), AbortedError);
  assert.deepEqual(leader.names(), ['Begin', 'Rollback']);
});

test('keepOnError: the statement alone is undone', async () => {
  const error = {cause: 'BRANCH_CAUSE_STATEMENT_FAILED', databaseCode: '23505', message: 'duplicate key'};
  const {client, leader, worker} = await house({agents: {Open: () => ({gid: 'x', results: [{error}]})}});
  await client.transaction(async (tx) => {
    await assert.rejects(tx.execute('pg', 'INSERT INTO a VALUES (1)', [], {keepOnError: true}),
      {name: 'StatementError', sqlState: '23505', retryable: false});
    await tx.execute('pg', 'UPDATE a SET b = 1');
  });
  assert.equal(worker.calls[0][1].statements[0].keepOnError, true);
  assert.deepEqual(leader.names(), ['Begin', 'Commit']);
});

test('attempts: retries after a deadlock, but not after a permanent error', async () => {
  const answers = [failed, failed, {results: [{}]}];
  const {client, leader} = await house({agents: {Open: () => ({gid: 'x', ...answers.shift()})}});
  let runs = 0;
  await client.transaction({attempts: 3}, async (tx) => { ++runs; await tx.execute('my', 'UPDATE a SET b = 1'); });
  assert.equal(runs, 3);
  assert.deepEqual(leader.names(), ['Begin', 'Rollback', 'Begin', 'Rollback', 'Begin', 'Commit']);
  runs = 0;
  await assert.rejects(client.transaction({attempts: 3}, () => { ++runs; throw new Error('mine'); }), /mine/);
  assert.equal(runs, 1);
});

test('run retries transient errors until retryForMs has passed', async () => {
  const answers = [failed, failed, {results: [{}]}, failed];
  const {client} = await house({agents: {Open: () => ({gid: 'x', ...answers.shift()})}});
  const work = (tx) => tx.execute('my', 'UPDATE a SET b = 1');
  assert.deepEqual(await client.run(work), {rows: [], rowsAffected: 0, columns: []});
  await assert.rejects(client.run({retryForMs: 0}, work), {name: 'AbortedError', retryable: true});
  await assert.rejects(client.run({retryForMs: '5s'}, work), /retryForMs is 5s/);
  let runs = 0;
  await assert.rejects(client.run(() => { throw new Error(`run ${++runs}`); }), /run 1$/);
});

test('a statement whose reply is lost is retried with the same request', async () => {
  let lost = 2;
  const {client, worker} = await house({agents: {Execute: () => {
    if (lost-- > 0) throw refusal('UNAVAILABLE', 'connection lost');
    return {results: [{rowsAffected: 1}]};
  }}});
  await client.transaction(async (tx) => {
    await tx.execute('pg', 'UPDATE a SET b = 1');
    await tx.execute('pg', 'UPDATE a SET b = 2');
  });
  const executes = worker.calls.filter(([name]) => name === 'Execute').map(([, request]) => request);
  assert.equal(executes.length, 3);
  assert.deepEqual(executes[0], executes[2]);
});

test('a statement whose result stays unknown is never committed', async () => {
  const {client, leader} = await house({
    executeForMs: 50, agents: {Execute: () => { throw refusal('UNAVAILABLE', 'connection lost'); }}});
  await assert.rejects(client.transaction(async (tx) => {
    await tx.execute('pg', 'UPDATE a SET b = 1');
    await tx.execute('pg', 'UPDATE a SET b = 2').catch(() => 0);
  }), {name: 'AbortedError', reason: 'AGENT_UNREACHABLE', retryable: true});
  assert.deepEqual(leader.names(), ['Begin', 'Rollback']);
});

test('follows a leader hint, and retries Commit until the outcome is known', async () => {
  const answers = [() => { throw refusal('UNAVAILABLE', 'connection lost'); }, () => ({outcome: 'OUTCOME_UNKNOWN'}),
    () => ({outcome: 'OUTCOME_COMMITTED', applied: true})];
  const {leader} = await house({nodes: [{Commit: () => answers.shift()()}]});
  const notLeader = () => {
    throw refusal('UNAVAILABLE', 'not the leader', {reason: 'REASON_NOT_LEADER', leader: leader.endpoint});
  };
  const {client, leader: follower} = await house({nodes: [{Begin: notLeader, Commit: notLeader}]});
  assert.equal(await client.transaction(() => 7), 7);
  assert.deepEqual(leader.names().filter((name) => name === 'Commit').length, 3);
  assert.equal(follower.names()[0], 'Begin');
});

test('the bare details of older servers name the leader, too', async () => {
  const {leader} = await house({nodes: [{}]});
  const notLeader = () => {
    throw bareRefusal('UNAVAILABLE', 'not the leader',
      {reason: 'REASON_NOT_LEADER', retryDelayMs: 1, leader: leader.endpoint});
  };
  const {client} = await house({nodes: [{Begin: notLeader}]});
  assert.equal(await client.transaction(() => 7), 7);
  assert.ok(leader.names().includes('Commit'));
});

test('an unknown outcome is reported as unknown, and can be queried', async () => {
  let outcome = 'OUTCOME_UNKNOWN';
  const {client} = await house({commitForMs: 60, nodes: [{
    Commit: () => { throw refusal('DEADLINE_EXCEEDED', 'too late'); },
    Get: ({gtrid}) => ({transaction: {gtrid, outcome, state: 'STATE_ENDED'}})}]});
  const error = await client.transaction(() => 1).catch((thrown) => thrown);
  assert(error instanceof UnknownOutcomeError && !(error instanceof AbortedError));
  assert.match(error.message, /not known.*too late.*outcomeOf/);
  assert.equal((await client.outcomeOf(error.gtrid)).outcome, 'UNKNOWN');
  const later = client.outcomeOf(error.gtrid, {waitMs: HANG_TIMEOUT_MS});
  outcome = 'OUTCOME_COMMITTED';
  assert.deepEqual(await later,
    {outcome: 'COMMITTED', applied: true, pending: [], heuristic: false, abort: undefined, why: undefined});
});

test('a failed statement remains the cause, regardless of the cause at the coordinator', async () => {
  const error = {cause: 'BRANCH_CAUSE_STATEMENT_FAILED', databaseCode: '23505', branchDoomed: true,
    message: 'statement of assent:g1:A.pg.000.0001 on pg: ERROR:  duplicate key (23505)'};
  const abort = {cause: 'ABORT_CAUSE_BRANCH_LOST', resource: 'pg', branchCause: error.cause};
  const {client} = await house({
    agents: {Open: () => ({gid: 'x', results: [{error}]})},
    nodes: [{Rollback: () => ({outcome: 'OUTCOME_ABORTED', abort})}]});
  await assert.rejects(client.transaction({attempts: 2}, (tx) => tx.execute('pg', 'INSERT INTO a VALUES (1)')), {
    reason: 'BRANCH_VOTED_NO', sqlState: '23505', retryable: false,
    message: 'transaction g1 was rolled back: pg: STATEMENT_FAILED 23505: duplicate key'});
});

test('a statement whose agent was never reached prevents the commit', async () => {
  const {leader, worker} = await house();
  const gone = await unreachable();
  opened.push(gone);
  const agents = {pg: worker.endpoint, my: gone.endpoint};
  const other = new Client({coordinators: leader.endpoint, agents, executeForMs: 50});
  opened.push(other);
  await assert.rejects(other.transaction(async (tx) => {
    await assert.rejects(tx.execute('my', 'UPDATE a SET b = 1'), {code: 'UNAVAILABLE', message: /ECONNREFUSED/});
  }), {name: 'AbortedError', retryable: true});
  assert.deepEqual(leader.names(), ['Begin', 'Rollback']);
});

test('a rollback that reaches no coordinator still keeps nothing, because Commit was never sent', async () => {
  const {client, leader} = await house({
    agents: {Open: () => ({gid: 'x', ...failed})},
    nodes: [{Rollback: () => { throw refusal('UNIMPLEMENTED', 'gone'); }}]});
  await assert.rejects(client.transaction((tx) => tx.execute('my', 'UPDATE a SET b = 1')),
    {name: 'AbortedError', message: /g1 will be rolled back: my: DEADLOCK/});
  assert(!leader.names().includes('Commit'));
});

test('an abort that the coordinator reports includes its reason', async () => {
  const abort = {
    cause: 'ABORT_CAUSE_BRANCH_VOTED_NO', resource: 'pg', branchCause: 'BRANCH_CAUSE_SERIALIZATION',
    databaseCode: '40001', message: 'could not serialize access'};
  const {client} = await house({nodes: [{Commit: () => ({outcome: 'OUTCOME_ABORTED', abort})}]});
  await assert.rejects(client.transaction(() => 0), {
    name: 'AbortedError', reason: 'BRANCH_VOTED_NO', resource: 'pg', sqlState: '40001', retryable: true,
    message: 'transaction g1 was aborted by pg: BRANCH_VOTED_NO SERIALIZATION: 40001: could not serialize access'});
});

test('a deadlock victim gets the cause, and may retry', async () => {
  const abort = {cause: 'ABORT_CAUSE_DEADLOCK', resource: 'pg', branchCause: 'BRANCH_CAUSE_DEADLOCK'};
  const {client, leader} = await house({nodes: [{Commit: () => ({outcome: 'OUTCOME_ABORTED', abort})}]});
  await assert.rejects(client.transaction(() => 0), {name: 'AbortedError', reason: 'DEADLOCK', retryable: true});
  const [, begin] = leader.calls.find(([name]) => name === 'Begin');
  assert.notEqual(String(begin.client), '0', 'only who names itself hears of it');
});

test('a client key: committed work is not repeated, and an active transaction is awaited', async () => {
  let begins = 0;
  const {client, leader} = await house({nodes: [{
    Begin: () => {
      if (++begins === 1) throw refusal('ALREADY_EXISTS', 'in use', {reason: 'REASON_KEY_IN_USE', gtrid: 'g0'});
      return {gtrid: 'g0', outcome: 'OUTCOME_COMMITTED'};
    },
    Get: ({gtrid}) => ({transaction: {gtrid, outcome: 'OUTCOME_COMMITTED'}})}]});
  const answer = await client.transaction({clientKey: 'order-1'}, () => assert.fail('must not run'));
  assert.equal(answer, undefined);
  assert.deepEqual(leader.names(), ['Begin', 'Get', 'Begin']);
});

test('a signal cancels the work and rolls back; after Commit, the outcome is unknown', async () => {
  // The timeout fires when the call arrives, regardless of its latency.
  let answer;
  const hangs = (controller) => () => {
    controller.abort(Object.assign(new Error('the time is up'), {name: 'TimeoutError'}));
    return new Promise((resolve) => { answer = resolve; });
  };
  const [working, committing] = [new AbortController(), new AbortController()];
  const {client, leader} = await house({agents: {Execute: hangs(working)}});
  await assert.rejects(client.transaction({signal: working.signal}, async (tx) => {
    await tx.execute('pg', 'SELECT 1');
    await tx.execute('pg', 'SELECT pg_sleep(100)');
  }), {name: 'TimeoutError'});
  assert.deepEqual(leader.names(), ['Begin', 'Rollback']);

  const slow = await house({nodes: [{Commit: hangs(committing)}]});
  await assert.rejects(slow.client.transaction({signal: committing.signal}, () => 0),
    (error) => error instanceof UnknownOutcomeError && error.cause.name === 'TimeoutError');
  assert.deepEqual(slow.leader.names(), ['Begin', 'Commit']);
  answer({outcome: 'OUTCOME_COMMITTED'});  // Closing the client waits for this commit.
});

test('work that was not awaited is committed too', async () => {
  const {client, leader, worker} = await house();
  await client.transaction((tx) => { for (let i = 0; i < 3; ++i) void tx.execute('pg', 'UPDATE a SET b = $1', [i]); });
  assert.deepEqual(worker.calls.map(([, {statements}]) => statements[0].parameters[0].integer), ['0', '1', '2']);
  assert.deepEqual(leader.names(), ['Begin', 'Commit']);
});

test('a vote that came with the last statement is passed to Commit', async () => {
  const ticket = {gid: 'x', agentIncarnation: '18446744073709551615', evidence: 'xid 7', position: '0/1',
    readOnly: false};
  const {client, leader, worker} = await house({agents: {Open: () => ({gid: 'x', results: [{}], verdict: {ticket}})}});
  await client.transaction((tx) => tx.execute('pg', 'UPDATE a SET b = 1', [], {last: true}));
  assert.equal(worker.calls[0][1].prepare, true);
  assert.deepEqual(leader.calls[1][1].tickets, [ticket]);
});

test('a stream yields rows as they arrive; the remaining rows are read and discarded', async () => {
  const row = (integer) => ({values: [{integer}]});
  const {client, leader, worker} = await house({agents: {ExecuteStream: () => [
    {columns: [{name: 'id', type: 'int4'}], rows: [row(1), row(2)]}, {rows: [row(3)]}, {end: true}]}});
  await client.transaction(async (tx) => {
    const ids = [];
    for await (const {id} of tx.stream('pg', 'SELECT id FROM a')) ids.push(id);
    assert.deepEqual(ids, [1, 2, 3]);
    for await (const {id} of tx.stream('pg', 'SELECT id FROM a')) { assert.equal(id, 1); break; }
    await tx.execute('pg', 'UPDATE a SET b = 1');
  });
  assert.deepEqual(worker.calls.map(([name, {seq}]) => [name, seq]),
    [['Open', undefined], ['ExecuteStream', '1'], ['ExecuteStream', '2'], ['Execute', '3']]);
  assert.deepEqual(leader.names(), ['Begin', 'Commit']);
});

test('a joined transaction is left to its owner, or rolled back at once', async () => {
  const {client, leader, worker} = await house();
  let context;
  await client.transaction(async (tx) => {
    context = tx.headers['assent-transaction'];
    const left = await client.join(context, async (joined) => {
      await assert.rejects(joined.commit(), /only the client that began it can end it/);
      return (await joined.execute('my', 'UPDATE a SET b = 1')).rowsAffected;
    });
    assert.equal(left, 1);
  });
  assert.match(context, /^g1;remaining-ms=\d+$/);
  assert.equal(worker.calls[0][1].gtrid, 'g1');
  assert.deepEqual(leader.names(), ['Begin', 'StartJoin', 'FinishJoin', 'Commit']);
  await assert.rejects(client.join(context, () => { throw new Error('no stock'); }), /no stock/);
  assert.equal(leader.asked('FinishJoin').at(-1).failure.message, 'no stock');
});

test('errors name the value and the remedy', async () => {
  const {client, leader} = await house();
  const refused = (message, work) => assert.rejects(client.transaction(work), (error) => {
    assert(error instanceof AssentError && !(error instanceof AbortedError));
    assert.match(error.message, message);
    return true;
  });
  await refused(/parameter 2 is undefined: pass null/, (tx) => tx.execute('pg', 'SELECT $1, $2', [1, undefined]));
  await refused(/write \[7\], not 7/, (tx) => tx.execute('pg', 'SELECT $1', 7));
  assert(!leader.names().includes('Commit'));
  assert.throws(() => new Client({coordinators: 'localhost'}), /coordinators is "localhost": use host:port/);
  assert.throws(() => new Client({agents: {pg: ''}}), /agents.pg is "": use host:port/);
  assert.throws(() => new Client({tls: {ca: 'ca.pem'}}), /tls.ca is not PEM text.*readFileSync/);
  assert.throws(() => new Client({commitForMs: NaN}), /commitForMs is NaN/);
  await refused(/isolation is "serializable": pass one of READ_COMMITTED/,
    (tx) => tx.open('pg', {isolation: 'serializable'}));
  await assert.rejects(client.transaction({timeoutMs: 4e6}, () => 0), /timeoutMs is 4000000.*1 h/);
  await assert.rejects(client.join(undefined, () => 0), /not a valid transaction context.*assent-transaction/);
  const other = new Client({coordinators: leader.endpoint, agents: {orders: leader.endpoint}});
  opened.push(other);
  await assert.rejects(other.transaction((tx) => tx.execute('gp', 'SELECT 1')), /gp has no agent.*pg, my.*agents/);
});
