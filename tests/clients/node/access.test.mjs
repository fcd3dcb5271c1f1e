// The transaction token, and calls that the access policy denies.
import assert from 'node:assert/strict';
import {once} from 'node:events';
import {createServer} from 'node:http';
import {after, test} from 'node:test';
import {inspect} from 'node:util';
import {Client, currentTransaction} from '../../../clients/node/dist/index.mjs';
import {agent, coordinator, refusal} from './servers.mjs';
import {HANG_TIMEOUT_MS as timeout} from './timeouts.mjs';

const TOKEN = 's3cret_-T';
const CONTEXT = `g1;remaining-ms=${timeout};token=${TOKEN}`;
const message = /access denied: shop may not call this: missing a grant/;
const denied = () => { throw refusal('PERMISSION_DENIED', message.source); };
const never = () => assert.fail('the function must not run');

const opened = [];
after(async () => { for (const one of opened) await one.close(); });

async function cluster(handlers = {}) {
  const leader = await coordinator({
    Begin: () => ({gtrid: 'g1', remainingMs: timeout, token: TOKEN}), AcquireLock: () => ({token: 1}),
    ReleaseLock: () => ({}), ...handlers});
  const statements = {begin: ['START'], prepare: ['PREPARE'], abandon: ['ABANDON'], rollback: 'ROLLBACK'};
  const worker = await agent({
    Enlist: () => ({gid: 'g1-my', kind: 'mariadb', statements}), ExecuteStream: () => [{end: true}], ...handlers});
  const client = new Client({
    coordinators: leader.endpoint, agents: worker.endpoint, beginForMs: timeout, executeForMs: timeout});
  opened.push(client, worker, leader);
  return {client, leader, asked: (name) => [...leader.asked(name), ...worker.asked(name)]};
}

async function work(tx, ran = []) {
  await tx.execute('pg', 'SELECT $1', [new Date()]);
  await tx.stream('pg', 'SELECT 1').next();
  await tx.enlist('my', {connectionId: 1, run: async (sql) => { ran.push(sql); }, close: () => ran.push('closed')});
  await tx.lock('a');
}

test('the owner and a join send the token, and do not print it', async () => {
  const {client, asked} = await cluster();
  const failing = async (tx) => {
    await work(tx);
    assert.match(tx.headers['assent-transaction'], new RegExp(`^g1;remaining-ms=\\d+;token=${TOKEN}$`));
    assert.ok(!inspect(tx, {depth: 8}).includes(TOKEN));
    throw new RangeError();
  };
  await assert.rejects(client.transaction(failing), RangeError);
  await assert.rejects(client.join(CONTEXT, failing), RangeError);
  await client.join(`g1;token=${TOKEN};x;remaining-ms=${timeout}`, work);
  for (const name of ['Open', 'Enlist', 'AcquireLock', 'Rollback', 'StartJoin', 'FinishJoin']) {
    assert.deepEqual(new Set(asked(name).map((one) => one.token ?? one.transactionToken)), new Set([TOKEN]), name);
  }
});

test('the error for a malformed context hides the token', async () => {
  const {client} = await cluster();
  for (const context of [
    'g;remaining-ms=1;token=', `g;remaining-ms=1;token=${TOKEN.padEnd(65, 'a')}`, `${CONTEXT}\n`, `${CONTEXT}é`,
    CONTEXT.padEnd(257, ';'), `${CONTEXT}, ${CONTEXT}`, `g;token=${TOKEN}`, `g;remaining-ms=1,token=${TOKEN}`,
    `g%3BToken%3D${TOKEN}`, {'assent-transaction': CONTEXT},
  ]) {
    await assert.rejects(client.join(context, never),
      (error) => error.code === 'INVALID_ARGUMENT' && !inspect(error).includes(TOKEN));
  }
});

test('a denied call outside a transaction is sent once', async () => {
  const handlers = {Begin: denied, StartJoin: denied, AcquireLock: denied, Ask: denied, Get: denied};
  const {client, leader} = await cluster(handlers);
  for (const call of [
    () => client.run(never), () => client.join(CONTEXT, never), () => client.lock('a'), () => client.ask('SELECT 1'),
  ]) await assert.rejects(call, {code: 'ACCESS_DENIED', retryable: false, message});
  const {outcome, why} = await client.outcomeOf('g1', {waitMs: timeout});
  assert.equal(outcome, 'UNKNOWN');
  assert.match(why, message);
  assert.deepEqual(leader.names(), Object.keys(handlers));
});

for (const name of ['Open', 'GetStatus', 'Execute', 'ExecuteStream', 'Enlist', 'AcquireLock']) {
  test(`a denied ${name} dooms the transaction, and is not retried`, async () => {
    const transient = () => ({outcome: 'OUTCOME_ABORTED', abort: {cause: 'ABORT_CAUSE_CLIENT_GONE'}});
    for (const [Rollback, body] of [[transient, work], [denied, (tx) => work(tx).catch(() => 0)]]) {
      const {client, asked} = await cluster({[name]: denied, Rollback});
      await assert.rejects(client.run(body),
        {name: 'AbortedError', reason: 'BRANCH_VOTED_NO', branchCause: 'PERMISSION', retryable: false, message});
      assert.deepEqual(['Begin', name, 'Rollback', 'Commit'].map((one) => asked(one).length), [1, 1, 1, 0]);
    }
  });
}

test('a denied Commit is unknown, and leaves prepared branches', async () => {
  const {client, asked} = await cluster({Commit: denied});
  const ran = [];
  await assert.rejects(client.run((tx) => work(tx, ran)), {name: 'UnknownOutcomeError', message});
  assert.deepEqual([asked('Commit').length, asked('Rollback'), ran], [1, [], ['START', 'PREPARE', 'closed']]);
});

test('after a denied FinishJoin, only a confirmed rollback is an abort', async () => {
  const confirmed = await cluster({FinishJoin: denied});
  await assert.rejects(confirmed.client.join(CONTEXT, work), {name: 'AbortedError', retryable: false, message});
  assert.equal(confirmed.asked('Rollback')[0].token, TOKEN);
  const {client} = await cluster({FinishJoin: denied, Rollback: denied});
  await assert.rejects(client.join(CONTEXT, work), {name: 'UnknownOutcomeError', message});
});

test('Begin does not spin on a key whose transaction it may not read', async () => {
  const Begin = () => { throw refusal('ALREADY_EXISTS', 'in use', {reason: 'REASON_KEY_IN_USE', gtrid: 'g0'}); };
  const {client, leader} = await cluster({Begin, Get: denied});
  await assert.rejects(client.transaction({clientKey: 'k'}, never), {code: 'KEY_IN_USE'});
  assert.deepEqual(leader.names(), ['Begin', 'Get']);
});

test('the middleware passes the token on, and responds to a denial with 403', async () => {
  const {client} = await cluster({StartJoin: ({token}) => token === TOKEN ? {remainingMs: timeout} : denied()});
  const middleware = client.middleware();
  const server = createServer((request, response) => {
    middleware(request, response, () => response.end(currentTransaction().context));
  }).listen(0, '127.0.0.1');
  opened.push(server);
  await once(server, 'listening');
  for (const [context, status, body] of [[CONTEXT, 200, new RegExp(TOKEN)], [`${CONTEXT}x`, 403, message]]) {
    const response = await fetch(`http://127.0.0.1:${server.address().port}`,
      {headers: {'assent-transaction': context}});
    assert.equal(response.status, status);
    assert.match(await response.text(), body);
  }
});

test('a denied Attend becomes a warning', {timeout}, async () => {
  const {client} = await cluster({Attend: denied});
  const [[warning]] = await Promise.all([once(process, 'warning'), client.transaction(() => 0)]);
  assert.match(warning.message, message);
});

test('a denied renewal loses the lock', async () => {
  const {client, asked} = await cluster({RenewLease: denied});
  await assert.rejects(client.lock('a'), {code: 'LOCK_LOST', message});
  assert.equal(asked('RenewLease').length, 1);
});
