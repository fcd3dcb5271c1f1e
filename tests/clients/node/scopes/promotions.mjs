// Promotions whose steps run beside the second member's BEGIN, or whose transaction was begun ahead.
import assert from 'node:assert/strict';
import {Rollback} from '../../../../clients/node/dist/generated/messages.js';
import {Channel} from '../../../../clients/node/dist/transport/channel.js';
import {ABORTED, Client, gate, HANG_TIMEOUT_MS, ignore, insert, MARIADB_URL, OPTIONS, POSTGRESQL_URL, RESOURCES, test}
  from '../system/fixture.mjs';
import {relayTo} from '../system/relay.mjs';
import {assertBoth, otherThan} from './fixture.mjs';
import {open, withPool} from './models.mjs';

/** `transfer` writes a row in `first` and then in the other database, and ignores errors of the second statement. */
async function transfers(t, first) {
  const relays = {bank_pg: await relayTo(t, POSTGRESQL_URL), bank_my: await relayTo(t, MARIADB_URL)};
  const client = new Client(OPTIONS);
  t.after(() => client.close());
  const pools = {};
  for (const one of RESOURCES) pools[one] = (await open(t, withPool, one, relays[one].url)).source;
  const transfer = (id, options) => client.scope(pools, async (all) => {
    await all[first].query(insert(id));
    await all[otherThan(first)].query(insert(id)).catch(ignore);
  }, options);
  return {client, pools, transfer, mine: relays[first], theirs: relays[otherThan(first)]};
}

/** The scope may end with the error of mysql2, whose oldest version does not mark it as fatal. */
const isLoss = (error) => error.retryable ?? error.fatal ?? /connection is in closed state/.test(error.message);

/** Resolves with both round trips once they are in flight. */
function holdBoth({mine, theirs}) {
  const trips = [gate(), gate()];
  mine.at('promote', trips[0].open);
  theirs.at('BEGIN', trips[1].open);
  return Promise.all(trips);
}

for (const first of RESOURCES) {
  test(`promotion of ${first}: the failure of either concurrent step keeps nothing`, async (t) => {
    const {transfer, ...relays} = await transfers(t, first);
    for (const lost of [0, 1]) {
      const failed = assert.rejects(transfer(7), isLoss);
      const trips = await holdBoth(relays);
      trips[1 - lost].send();
      trips[lost].loseRequest();
      await failed;
      assert(!relays.theirs.take().includes('work'));
    }
    await transfer(1);
    await assertBoth([1]);
  });

  test(`promotion of ${first}: a cancellation during the concurrent steps keeps nothing`, async (t) => {
    const {transfer, ...relays} = await transfers(t, first);
    const cancel = new AbortController();
    const failed = assert.rejects(transfer(7, {signal: cancel.signal}), {name: 'AbortError'});
    const trips = await holdBoth(relays);
    cancel.abort();
    for (const {send} of trips) send();
    await failed;
    await transfer(1);
    await assertBoth([1]);
  });
}

test('promotion: a refusal of the second resource names it, and keeps nothing', async (t) => {
  const {client, pools: {bank_pg, bank_my}} = await transfers(t, 'bank_pg');
  const impatient = new Client({...OPTIONS, executeForMs: 0});
  t.after(() => impatient.close());
  await assert.rejects(impatient.scope({bank_pg, typo: bank_my},
    (all) => all.bank_pg.query(insert(7)).then(() => all.typo.query(insert(7)))), {resource: 'typo'});
  await client.scope({bank_pg, bank_my}, (all) => Promise.all(RESOURCES.map((one) => all[one].query(insert(1)))));
  await assertBoth([1]);
});

test('promotion: a transaction is begun ahead only while that pays off, and a stale one keeps nothing', async (t) => {
  const {transfer} = await transfers(t, 'bank_pg');
  let now = performance.now();
  t.mock.method(performance, 'now', () => now);
  const {call} = Channel.prototype;
  let [begins, ahead] = [0, undefined];
  t.mock.method(Channel.prototype, 'call', async function (method, ...rest) {
    const reply = await call.call(this, method, ...rest);
    if (method.name === 'Begin') ++begins;
    if (reply.next) ahead = {channel: this, ...reply.next};
    return reply;
  });
  const ids = [];
  const costs = async (options) => {
    [begins, ahead] = [0, undefined];
    await transfer(ids.push(ids.length + 1), options);
    return [begins, ahead !== undefined];
  };
  assert.deepEqual([await costs(), await costs(), await costs()], [[1, false], [1, true], [0, true]]);
  const explicit = {timeoutMs: 60_000};
  assert.deepEqual([await costs(explicit), await costs(explicit)], [[1, false], [1, false]]);
  for (const _ of [1, 2]) {
    now += 250;
    assert.deepEqual(await costs(), [1, false]);
  }

  await costs();
  const {channel, gtrid, token} = ahead;
  await channel.call(Rollback, Rollback.request.encode({gtrid, token}), {timeoutMs: HANG_TIMEOUT_MS});
  await assert.rejects(transfer(100), ABORTED);
  await costs();
  await assertBoth(ids);
});
