// One-phase commit and its faults, for any source on PostgreSQL.
import assert from 'node:assert/strict';
import {deploy} from './deployment.mjs';
import {ABORTED, assertKept, fail, gate, HANG_TIMEOUT_MS, observe, POSTGRESQL_URL, test, waitUntil}
  from './fixture.mjs';
import {relayTo} from './relay.mjs';

const ENDINGS = ['PREPARE', 'COMMIT PREPARED', 'COMMIT'];

/** `write` inserts row 1 in a transaction. `ended` returns the PREPAREs and COMMITs that were sent. */
const SCENARIOS = {
  'commits without PREPARE, and the outcome can be queried': async ({client, write, ended}) => {
    const gtrid = await write((tx) => tx.gtrid);
    assert.deepEqual(ended(), ['COMMIT']);
    assert.equal((await client.outcomeOf(gtrid, {waitMs: HANG_TIMEOUT_MS})).outcome, 'COMMITTED');
    await assertKept('bank_pg', [1]);
  },
  'an error of the function rolls back': async ({write, ended}) => {
    await assert.rejects(write(fail), /mine/);
    assert.deepEqual(ended(), []);
    await assertKept('bank_pg', []);
  },
  'a deferred constraint aborts': async ({client, add, write, ended}, t) => {
    await observe('bank_pg', 'ALTER TABLE items ADD CONSTRAINT once UNIQUE (n) DEFERRABLE INITIALLY DEFERRED');
    t.after(() => observe('bank_pg', 'ALTER TABLE items DROP CONSTRAINT once'));
    const {name, sqlState, retryable, gtrid} = await write(() => add(2)).then(fail, (error) => error);
    assert.deepEqual([name, sqlState, retryable, ended()], ['AbortedError', '23505', false, ['COMMIT']]);
    assert.equal((await client.outcomeOf(gtrid)).outcome, 'ABORTED');
    await assertKept('bank_pg', []);
  },
  'a lost reply to COMMIT is resolved, and the function runs once': async ({relay, write, ended}) => {
    relay.at('COMMIT', ({loseReply}) => loseReply());
    await write(undefined, {attempts: 3});
    assert.deepEqual(ended(), ['COMMIT']);
    await assertKept('bank_pg', [1]);
  },
  'a lost COMMIT aborts': async ({relay, write}) => {
    relay.at('COMMIT', ({loseRequest}) => loseRequest());
    await assert.rejects(write(), {...ABORTED, retryable: true});
    await assertKept('bank_pg', []);
  },
  'a signal does not stop a COMMIT that was sent': async ({client, relay, write}) => {
    const [cancel, held] = [new AbortController(), gate()];
    relay.at('COMMIT', (trip) => held.open(trip) ?? cancel.abort());
    const {name, gtrid} = await write(undefined, {signal: cancel.signal}).then(fail, (error) => error);
    (await held).send();
    assert.equal(name, 'UnknownOutcomeError');
    assert.equal((await client.outcomeOf(gtrid, {waitMs: HANG_TIMEOUT_MS})).outcome, 'COMMITTED');
    await assertKept('bank_pg', [1]);
  },
  'a leader that is killed before the grant aborts': async ({restartLeader, write, ended}) => {
    await assert.rejects(write(restartLeader), {...ABORTED, retryable: true});
    assert(!ended().includes('COMMIT'));
    await assertKept('bank_pg', []);
  },
  'the next leader resolves a lost reply': async ({relay, restartLeader, write}) => {
    relay.at('COMMIT', ({loseReply}) => restartLeader().then(loseReply));
    await write();
    await assertKept('bank_pg', [1]);
  },
  'without an agent it takes two phases': async ({startAgent, stopAgent, write, ended}) => {
    await write(stopAgent).finally(startAgent);
    assert.deepEqual(ended(), ['PREPARE', 'COMMIT PREPARED']);
    await assertKept('bank_pg', [1]);
  },
};

/** `create` makes a source for a URL, with `add(id)` and `close()`.
 * @type {(name: string, create: (url: string) => any) => void} */
export function testOnePhase(name, create) {
  test(`one phase, ${name}`, async (t) => {
    const deployment = await deploy(t);
    const {client} = deployment;
    for (const [title, scenario] of Object.entries(SCENARIOS)) {
      await t.test(title, async (inner) => {
        const relay = await relayTo(inner, POSTGRESQL_URL);
        const {source, add, close} = await create(relay.url);
        inner.after(close);
        client.attach('bank_pg', source);
        const write = (then, options = {}) => client.transaction(options, (tx) => add(1).then(() => then?.(tx)));
        const ended = () => relay.take().filter((trip) => ENDINGS.includes(trip));
        const clear = () => observe('bank_pg', 'DELETE FROM items');
        // The first transactions of a connection and of a leader take two phases.
        await waitUntil(() =>
          clear().then(() => write(undefined, {attempts: 5})).then(() => ended().includes('COMMIT')));
        await clear();
        await scenario({...deployment, relay, add, write, ended}, inner);
      });
    }
  });
}
