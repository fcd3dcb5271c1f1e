// Generated Prisma applications behave alike with and without Assent. ASSENT_DIFFERENTIAL_SEED is the first seed, and
// ASSENT_DIFFERENTIAL_PROGRAMS their number. RELEASED_CLIENT is the directory of release b9a1a7c.
import assert from 'node:assert/strict';
import {AsyncResource} from 'node:async_hooks';
import {pathToFileURL} from 'node:url';
import {isDeepStrictEqual} from 'node:util';
import {client, observe, OPTIONS, RESOURCES, test, waitUntil} from '../system/fixture.mjs';
import {withoutServers} from './fixture.mjs';
import {withPrisma} from './prisma.mjs';
import {ALL_STEPS, FENCES, generate, interpret, TABLES} from './programs.mjs';

const {ASSENT_DIFFERENTIAL_SEED = 1, ASSENT_DIFFERENTIAL_PROGRAMS = 10, RELEASED_CLIENT} = process.env;
const seedsFrom = (first, length) => Array.from({length}, (_, index) => first + index);
const SEEDS = seedsFrom(Number(ASSENT_DIFFERENTIAL_SEED), Number(ASSENT_DIFFERENTIAL_PROGRAMS));

const both = (db) => ({items: db, others: db});

async function open(t, resource, prepare = (pool) => client.manage(pool)) {
  await observe(resource, 'CREATE TABLE IF NOT EXISTS others (id INT PRIMARY KEY, n INT)');
  const {source, db, close} = withPrisma(resource === 'bank_pg', undefined, 8);
  t.after(close);
  prepare(source);
  return db;
}

/** `resources`: where each table is. */
async function play(program, resources, transaction) {
  const each = (sql) =>
    Promise.all(TABLES.map((table, index) => observe(resources.at(index % resources.length), sql(table))));
  await each((table) => `DELETE FROM ${table}`);
  await each((table) => `INSERT INTO ${table} VALUES ${FENCES.map((id) => `(${id}, 0)`).join()}`);
  const requests = await interpret(program, transaction);
  await waitUntil(async () => (await observe('bank_my', 'XA RECOVER')).length === 0);
  return {requests, rows: await each((table) => `SELECT id, n FROM ${table} ORDER BY id`)};
}

const playPlainly = (program, resource, db) =>
  play(program, [resource], (work) => db.$transaction((tx) => work(both(tx))));

/** The one difference: after a caught error PostgreSQL rolls back at COMMIT, which Prisma reports as a success. */
const withLoudRollbacks = ({requests, rows}) => ({rows, requests: requests.map((one) =>
  one.swallowed && one.end === 'committed' ? {...one, end: 'AbortedError ABORTED'} : one)});

for (const resource of RESOURCES) {
  test(`differential, ${resource}: a scope on one database is Prisma's transaction`, async (t) => {
    const [plain, db] = [await open(t, resource, () => undefined), await open(t, resource)];
    const alone = await withoutServers(t);
    const isolationLevel = 'ReadCommitted';
    for (const seed of SEEDS) {
      const program = generate(seed, ALL_STEPS);
      const expected =
        await play(program, [resource], (work) => plain.$transaction((tx) => work(both(tx)), {isolationLevel}));
      const actual = await play(program, [resource], (work) => alone.scope({[resource]: db},
        (all) => work(both(all[resource])), {transactionOptions: {[resource]: {isolationLevel}}}));
      assert.deepEqual({seed, ...actual}, {seed, ...resource === 'bank_pg' ? withLoudRollbacks(expected) : expected});
    }
  });
}

test('differential: tables in two databases and two services behave like tables in one', async (t) => {
  const [bank_pg, bank_my] = [await open(t, 'bank_pg'), await open(t, 'bank_my')];
  const service = new AsyncResource('service');
  const transactionOptions = {bank_my: {isolationLevel: 'ReadCommitted'}};
  const split = (work) => client.scope({bank_pg, bank_my}, (all, tx) =>
    work({items: all.bank_pg, others: all.bank_my}, (remote) => tx.promote().then(() => service.runInAsyncScope(() =>
      client.scope({bank_my}, (theirs) => remote(theirs.bank_my), {context: tx.context, transactionOptions})))),
  {transactionOptions});
  for (const seed of SEEDS) {
    // An error in one database does not fail later statements in the other, so only blocks catch errors.
    const program = generate(seed, ALL_STEPS.filter((kind) => kind !== 'swallow' && kind !== 'cleanup'));
    const expected = await playPlainly(program, 'bank_pg', bank_pg);
    assert.deepEqual({seed, ...await play(program, RESOURCES, split)}, {seed, ...expected});
  }
});

test('differential: interactive transactions behave alike on an attached pool', async (t) => {
  const [plain, db] = [await open(t, 'bank_pg'), await open(t, 'bank_pg', (pool) => client.attach('bank_pg', pool))];
  for (const seed of SEEDS) {
    const program = generate(seed, ALL_STEPS.filter((kind) => kind !== 'swallow' && kind !== 'cleanup'));
    const actual =
      await play(program, ['bank_pg'], (work) => client.transaction(() => db.$transaction((tx) => work(both(tx)))));
    assert.deepEqual({seed, ...actual}, {seed, ...await playPlainly(program, 'bank_pg', plain)});
  }
});

test("differential: it finds that an older release runs Prisma's calls in another request's transaction", async (t) => {
  if (!RELEASED_CLIENT) return t.skip('RELEASED_CLIENT is not set');
  const {Client} = await import(pathToFileURL(`${RELEASED_CLIENT}/dist/index.mjs`));
  const old = new Client({...OPTIONS, promoteForMs: undefined});
  t.after(() => old.close());
  const [plain, db] = [await open(t, 'bank_pg'), await open(t, 'bank_pg', (pool) => old.attach('bank_pg', pool))];
  for (const seed of seedsFrom(1, 50)) {
    const program = generate(seed, ['create', 'batch', 'find', 'peek', 'meet']);
    const expected = await playPlainly(program, 'bank_pg', plain);
    const attached = (work) => old.transaction(() => work(both(db)));
    const actual = await play(program, ['bank_pg'], attached);
    const ends = ({requests}) => requests.map(({end}) => end);
    if (isDeepStrictEqual(ends(actual), ends(expected)) && !isDeepStrictEqual(actual.rows, expected.rows)) {
      for (const request of program) {  // Each is right by itself.
        assert.deepEqual(await play([request], ['bank_pg'], attached), await playPlainly([request], 'bank_pg', plain));
      }
      return t.diagnostic(`seed ${seed}: the same responses, but other rows`);
    }
  }
  assert.fail('no program was torn');
});
