// The client's requests for own votes, Begin ahead and one-phase commit, for each reply of coordinator and database.
import assert from 'node:assert/strict';
import {test} from 'node:test';
import {setTimeout as sleep} from 'node:timers/promises';
import {Client} from '../../../clients/node/dist/index.mjs';
import {coordinator, refusal} from './servers.mjs';
import './timeouts.mjs';

const STATEMENTS = {
  begin: ['BEGIN'], prepare: ['TELL', 'PREPARE'], prepareTells: true, abandon: ['ROLLBACK'], commit: 'COMMIT PREPARED',
  rollback: 'ROLLBACK PREPARED', onePhaseCheck: 'CHECK', onePhaseCommit: 'COMMIT',
};
const COMMITTED = {outcome: 'OUTCOME_COMMITTED'};
const ABORTED = {outcome: 'OUTCOME_ABORTED', abort: {cause: 'ABORT_CAUSE_PRESUMED'}};
const onePhase = (word) => () => ({outcome: 'OUTCOME_UNKNOWN', onePhase: `ONE_PHASE_${word}`});
const down = () => { throw refusal('UNAVAILABLE', 'connection lost'); };
const failsWith = (code) => () => { throw Object.assign(new Error('failed'), {code}); };
const wordOf = ({localCommit}) => localCommit.replace('LOCAL_COMMIT_', '');

/** A client whose connection an agent has verified. `script` overrides answers, by SQL text or by `local_commit`;
 * `script.report` runs before the reply to ReportFinished. */
async function house(t) {
  const [script, log] = [{}, []];
  let count = 0;
  let mark;
  const begin = (request) => ({
    gtrid: `c.i.0000.${++count}`, remainingMs: 60_000, token: 'secret', onePhase: request.onePhase,
    branches: request.branches.map(({appHeld}) =>
      ({gid: `c.i.0000.${count}:pg`, kind: 'postgresql', statements: {...STATEMENTS, mark: `MARK ${appHeld.mark}`}})),
  });
  const leader = await coordinator({
    Begin: begin,
    Commit: async (request) => {
      const word = wordOf(request);
      log.push(`Commit ${word}`);
      return await script[word]?.() ?? {
        ...word === 'WANTED' ? onePhase('GRANTED')() : COMMITTED, next: request.next && begin(request.next),
        pending: [{gid: `${request.gtrid}:pg`, laterEvidence: request.tickets.length ? '' : 'xid={} db=1'}],
      };
    },
    Rollback: (request) => log.push(`Rollback ${wordOf(request)}`) &&
      {...ABORTED, abort: {cause: 'ABORT_CAUSE_CLIENT_ROLLBACK'}},
    ReportFinished: async (request) => {
      await script.report?.(request);
      return {};
    },
  });
  const pg = {
    readyForQuery: true, getTransactionStatus: () => 'I', end: () => log.push('closed'),
    query: async (sql) => {
      log.push(sql);
      if (sql.startsWith('MARK ')) mark = sql.slice(5);
      return {rows: await script[sql]?.() ?? [{value: `${mark} 7`}]};
    },
  };
  const client = new Client({coordinators: leader.endpoint, commitForMs: 0, onePhase: true});
  t.after(() => client.close().then(leader.close));
  const run = (options, work = () => 0) => client.transaction({connections: {pg}, ...options}, work);
  await run();
  assert.deepEqual(log.splice(0).slice(-4), ['BEGIN', 'TELL; PREPARE', 'Commit NEVER', 'COMMIT PREPARED']);
  return {client, leader, log, pg, run, script};
}

const GRANTED = ['Commit WANTED', 'COMMIT'];
const ASKED = [...GRANTED, 'ROLLBACK', 'Commit SENT'];
const TWO_PHASES = ['TELL; PREPARE', 'Commit NEVER', 'COMMIT PREPARED'];
const GIVEN_UP = ['ROLLBACK', 'Rollback NEVER'];
const [RETRY, FINAL] = [true, false].map((retryable) => ({name: 'AbortedError', retryable}));
const UNKNOWN = {name: 'UnknownOutcomeError'};

for (const [name, answers, steps, error] of [
  ['granted', {}, GRANTED],
  ['declined', {WANTED: onePhase('DECLINED')}, ['Commit WANTED', ...TWO_PHASES]],
  ['the check returns NULL', {CHECK: () => [{value: null}]}, TWO_PHASES],
  ['the check returns another mark', {CHECK: () => [{value: 'other 7'}]}, TWO_PHASES],
  ['the check fails', {CHECK: failsWith('25P02')}, GIVEN_UP, FINAL],
  ['aborted before the grant', {WANTED: () => ABORTED}, ['Commit WANTED', 'ROLLBACK'], RETRY],
  ['WANTED gets no answer', {WANTED: down}, ['Commit WANTED', ...GIVEN_UP], RETRY],
  ['WANTED is denied', {WANTED: () => { throw refusal('PERMISSION_DENIED', 'no'); }}, ['Commit WANTED', ...GIVEN_UP],
    FINAL],
  ['a trigger rejects COMMIT', {COMMIT: failsWith('P0001')}, [...GRANTED, ...GIVEN_UP], FINAL],
  ['COMMIT fails to serialize', {COMMIT: failsWith('40001')}, [...GRANTED, ...GIVEN_UP], RETRY],
  ['a failed COMMIT has taken effect', {COMMIT: failsWith('40003')}, ASKED],
  ['a failed COMMIT has had no effect', {COMMIT: failsWith('57P01'), SENT: () => ABORTED}, ASKED, RETRY],
  ['unprovable', {COMMIT: failsWith('EPIPE'), SENT: onePhase('UNPROVABLE')}, ASKED, /cannot prove.*check the data/],
  ['SENT gets no answer', {COMMIT: failsWith('EPIPE'), SENT: down}, ASKED, UNKNOWN],
]) {
  test(`one phase: ${name}`, async (t) => {
    const {leader, log, run, script} = await house(t);
    Object.assign(script, answers);
    const result = run({attempts: error === RETRY ? 1 : 3});
    await (error ? assert.rejects(result, error) : result);
    assert.deepEqual(log, ['BEGIN', 'CHECK', ...steps]);
    for (const {token, tickets = []} of [...leader.asked('Commit'), ...leader.asked('Rollback')]) {
      assert.equal(token, 'secret');
      for (const {evidence} of tickets) assert.equal(evidence, 'xid=7 db=1');
    }
  });
}

test('one phase: a signal before the grant prevents the COMMIT', async (t) => {
  const {log, run, script} = await house(t);
  const cancel = new AbortController();
  script.WANTED = () => cancel.abort();
  await assert.rejects(run({signal: cancel.signal}), {name: 'AbortError'});
  assert.deepEqual(log, ['BEGIN', 'CHECK', 'Commit WANTED', ...GIVEN_UP]);
});

test('one phase: a rollback during the COMMIT waits for its result', async (t) => {
  const {client, log, pg, script} = await house(t);
  const tx = await client.begin({connections: {pg}});
  let rollback;
  script.COMMIT = () => { rollback = assert.rejects(tx.rollback(), /has already committed/); };
  await Promise.allSettled([tx.commit()]);
  await rollback;
  assert.deepEqual(log, ['BEGIN', 'CHECK', ...GRANTED]);
});

test('one phase: after an unknown outcome, rollback and commit only ask again', async (t) => {
  const {client, log, pg, script} = await house(t);
  Object.assign(script, {COMMIT: failsWith('EPIPE'), SENT: onePhase('UNPROVABLE')});
  const tx = await client.begin({connections: {pg}});
  for (const end of ['commit', 'rollback', 'commit']) await assert.rejects(tx[end](), UNKNOWN);
  await tx.close();
  assert.deepEqual(log, ['BEGIN', 'CHECK', ...ASKED, 'Commit SENT', 'Commit SENT']);
});

test('a transaction that was begun ahead serves the same options, for 250 ms and with its timeout', async (t) => {
  let now = Math.ceil(performance.now());
  t.mock.method(performance, 'now', () => now);
  const {client, leader, run} = await house(t);
  const begins = (options) => {
    leader.calls.length = 0;
    return run(options).then(() => leader.asked('Begin').length);
  };
  assert.deepEqual([await begins(), await begins()], [1, 0]);
  for (const options of [{label: 'a'}, {timeoutMs: 9}, {onePhase: false}, {clientKey: 'a'}, {traceparent: 'a'}]) {
    assert.equal(await begins(options), 1);
  }
  await assert.rejects(run({}, () => { now += 60_000; }), {reason: 'DEADLINE_PASSED'});
  assert.deepEqual([await begins(), await begins()], [1, 1]);
  now += 250;
  assert.equal(await begins(), 1);
  await client.close();
  assert(leader.asked('ReportFinished').some(({unused}) => unused.length > 0));
});

for (const field of ['gids', 'unused']) {
  test(`close waits for a report of ${field} that a timer has sent`, async (t) => {
    let now = Math.ceil(performance.now());
    t.mock.method(performance, 'now', () => now);
    const {client, run, script} = await house(t);
    const [arrived, reply] = [Promise.withResolvers(), Promise.withResolvers()];
    script.report = (request) => {
      if (request[field].length === 0) return undefined;
      arrived.resolve();
      return reply.promise;
    };
    await run();
    now += 250;
    await arrived.promise;
    const closed = client.close().then(() => 'closed');
    const first = await Promise.race([closed, sleep(200, 'waiting')]);
    reply.resolve();
    await closed;
    assert.equal(first, 'waiting');
  });
}
