// When client.batch retries its call, and the errors that it reports.
import assert from 'node:assert/strict';
import {test} from 'node:test';
import {Client} from '../../../clients/node/dist/index.mjs';
import {coordinator, refusal} from './servers.mjs';
import './timeouts.mjs';

const STATEMENTS = [{resource: 'pg', sql: 'DELETE', expect: 0}, {resource: 'my', sql: 'DELETE'}];
const KEY = {clientKey: 'key'};
const DONE = {gtrid: 'g1', outcome: 'OUTCOME_COMMITTED', results: [{}, {rowsAffected: 2}]};
const LOST = refusal('UNAVAILABLE', 'connection lost');
const UNKNOWN = {name: 'UnknownOutcomeError', gtrid: ''};
const aborted = (cause) => ({gtrid: 'g1', outcome: 'OUTCOME_ABORTED', abort: {cause: `ABORT_CAUSE_${cause}`}});

async function house(t, Batch) {
  const leader = await coordinator({Batch});
  const client = new Client({coordinators: leader.endpoint});
  t.after(() => client.close().then(leader.close));
  return {client, leader};
}

for (const [name, options, answers, error] of [
  ['a refusal is retried', {}, [refusal('UNAVAILABLE', 'starting', {reason: 'REASON_NOT_LEADER'}), DONE]],
  ['a transient abort is retried', {}, [aborted('DEADLOCK'), DONE]],
  ['another abort is not', {}, [{...aborted('CLIENT_ROLLBACK'), failedStatement: 0}], {failedStatement: 0}],
  ['a lost reply is not retried without a key', {}, [LOST], UNKNOWN],
  ['a lost reply is retried with a key', KEY,
    [LOST, refusal('ALREADY_EXISTS', 'live', {reason: 'REASON_KEY_IN_USE', gtrid: 'g0'}), DONE]],
  ['a refusal after a lost reply proves nothing', KEY, [LOST, refusal('PERMISSION_DENIED', 'no')], UNKNOWN],
  ['an abort after a lost reply proves nothing', KEY, [LOST, aborted('CLIENT_ROLLBACK')], UNKNOWN],
  ['a lost reply is remembered across attempts', KEY,
    [LOST, aborted('DEADLOCK'), refusal('PERMISSION_DENIED', 'no')], UNKNOWN],
  ['a transient abort after a lost reply is retried', KEY, [LOST, aborted('DEADLOCK'), DONE]],
  ['after a leader change, Commit has the outcome', {}, [{...DONE, outcome: 'OUTCOME_UNKNOWN'}]],
  ['an older coordinator', {}, [refusal('UNIMPLEMENTED', '')], {code: 'UNSUPPORTED', message: /too old/}],
]) {
  test(`batch: ${name}`, async (t) => {
    let calls = 0;
    const {client, leader} = await house(t, () => {
      const answer = answers[calls++];
      if (answer instanceof Error) throw answer;
      return answer;
    });
    const results = client.batch(STATEMENTS, options);
    if (error) await assert.rejects(results, error);
    else assert.deepEqual((await results).map(({rowsAffected}) => rowsAffected), [0, 2]);
    assert.equal(calls, answers.length);
    assert.deepEqual(leader.asked('Batch')[0].statements.map(({expect}) => expect), ['0', undefined]);
  });
}

test('batch: a signal leaves the outcome unknown only once the call was sent', async (t) => {
  const cancel = new AbortController();
  const {client} = await house(t, () => cancel.abort() ?? DONE);
  await assert.rejects(client.batch(STATEMENTS, {signal: cancel.signal}), UNKNOWN);
  await assert.rejects(client.batch(STATEMENTS, {signal: cancel.signal}), {name: 'AbortError'});
});

test('batch: invalid arguments are refused before any call', async (t) => {
  const {client, leader} = await house(t);
  const changed = [{resource: undefined}, {expect: -1}, {expect: null}, {parameters: 7}, {parameters: [undefined]},
    {params: []}].map((fields) => [[{...STATEMENTS[0], ...fields}]]);
  for (const args of [[[]], ['DELETE'], [STATEMENTS, {key: 'a'}], [STATEMENTS, {}, KEY], ...changed]) {
    await assert.rejects(client.batch(...args), {code: 'INVALID_ARGUMENT'});
  }
  assert.deepEqual(leader.calls, []);
});
