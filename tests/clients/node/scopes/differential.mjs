// Generated Prisma applications behave alike with and without Assent. ASSENT_DIFFERENTIAL_SEED is the first seed, and
// ASSENT_DIFFERENTIAL_PROGRAMS their number. RELEASED_CLIENT is the directory of release b9a1a7c.
import assert from 'node:assert/strict';
import {AsyncResource} from 'node:async_hooks';
import {pathToFileURL} from 'node:url';
import {isDeepStrictEqual} from 'node:util';
import {client, ignore, observe, OPTIONS, RESOURCES, test, waitUntil} from '../system/fixture.mjs';
import {guarded, withoutServers} from './fixture.mjs';
import {withPrisma} from './prisma.mjs';
import {ALL_STEPS, FENCES, generate, inSavepoints, interpret, TABLES} from './programs.mjs';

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
async function play(program, resources, transaction, nest) {
  const each = (sql) =>
    Promise.all(TABLES.map((table, index) => observe(resources.at(index % resources.length), sql(table))));
  await each((table) => `DELETE FROM ${table}`);
  await each((table) => `INSERT INTO ${table} VALUES ${FENCES.map((id) => `(${id}, 0)`).join()}`);
  const requests = await interpret(program, transaction, nest);
  await waitUntil(async () => (await observe('bank_my', 'XA RECOVER')).length === 0);
  return {requests, rows: await each((table) => `SELECT id, n FROM ${table} ORDER BY id`)};
}

const playPlainly = (program, resource, db, nest) => play(program, [resource],
  (work) => db.$transaction((tx) => work(both(tx)), {isolationLevel: 'ReadCommitted'}), nest);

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

const NESTING_STEPS = ['create', 'find', 'update', 'list', 'meet', 'nested', 'nested', 'nested'];

/** Runs a program in scopes. Its blocks take turns among `ways`: `own` is a transaction of the root client. */
function playNested(by, program, resource, db, ways) {
  const transactionOptions = {[resource]: {isolationLevel: 'ReadCommitted'}};
  const scope = (work) => by.scope({[resource]: db}, (all) => work(both(all[resource])), {transactionOptions});
  const blocks = {
    own: (_, work) => db.$transaction((tx) => work(both(tx))), scope: (_, work) => scope(work), savepoint: inSavepoints,
  };
  return play(program, [resource], scope, (dbs, work, number) => blocks[ways[number % ways.length]](dbs, work));
}

for (const resource of RESOURCES) {
  test(`differential, ${resource}: with safeguards, scopes and Prisma's transactions nest in any order`, async (t) => {
    const [plain, db] = [await open(t, resource, ignore), guarded.manage(await open(t, resource))];
    for (const seed of SEEDS.filter((one) => one % 2 === RESOURCES.indexOf(resource))) {
      const program = generate(seed, NESTING_STEPS);
      const actual = await playNested(guarded, program, resource, db, ['own', 'scope', 'own', 'savepoint']);
      assert.deepEqual({seed, ...actual}, {seed, ...await playPlainly(program, resource, plain)});
    }
  });
}

test("differential: with safeguards, a scope in Prisma's plain transaction fails before it writes", async (t) => {
  const db = guarded.manage(await open(t, 'bank_pg'));
  const refusal = Object.assign(new Error(), {name: 'AssentError', code: 'INVALID_ARGUMENT'});
  for (const seed of SEEDS.slice(0, 3)) {
    const program = generate(seed, NESTING_STEPS);
    const playWith = (block) => playPlainly(program, 'bank_pg', db,
      (dbs, work, number) => number % 2 ? block(work) : inSavepoints(dbs, work));
    const actual = await playWith((work) => guarded.scope({bank_pg: db}, (all) => work(both(all.bank_pg))));
    assert.deepEqual({seed, ...actual}, {seed, ...await playWith(() => Promise.reject(refusal))});
  }
});

test("differential: it finds that without safeguards Prisma's own transaction leaves the scope", async (t) => {
  t.mock.method(process, 'emitWarning', ignore);
  const db = await open(t, 'bank_pg');
  const program = generate(1, ['create', 'nested']);
  assert.notDeepEqual((await playNested(client, program, 'bank_pg', db, ['own', 'savepoint'])).rows,
    (await playPlainly(program, 'bank_pg', db)).rows);
});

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
      for (const request of program) {  // Each request is correct when it runs alone.
        assert.deepEqual(await play([request], ['bank_pg'], attached), await playPlainly([request], 'bank_pg', plain));
      }
      return t.diagnostic(`seed ${seed}: the same responses, but other rows`);
    }
  }
  assert.fail('no program was torn');
});
