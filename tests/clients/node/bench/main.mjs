// Prints the rates of one-database transactions with and without a scope. The program `benchmark` starts the databases.
// Each variant has its own process, because AsyncLocalStorage and the client's wrappers would slow the plain one too.
import assert from 'node:assert/strict';
import {fork} from 'node:child_process';
import {once} from 'node:events';
import {parseArgs} from 'node:util';
import mysql from 'mysql2/promise';
import pg from 'pg';
import {MYSQL_CLIENT, POSTGRESQL_CLIENT} from '../scopes/prisma.mjs';

const TARGET = 0.8;
// V8 optimizes a function only after thousands of calls, and again after it has seen the other workload. A time limit
// would leave the slower variant less optimized.
const WARM_UP = [{workload: 'write', transactions: 300}, {workload: 'read', transactions: 10_000},
  {workload: 'write', transactions: 1000}];
const {values: options} = parseArgs({options: Object.fromEntries(
  Object.entries({workers: '1', rounds: '21', period: '50', only: ''})
    .map(([name, value]) => [name, {type: 'string', default: value}]))});
const [workers, rounds, periodMs] = [options.workers, options.rounds, options.period].map(Number);

const DATABASES = [{
  name: 'PostgreSQL', postgres: true, url: process.env.POSTGRESQL_URL, prismaClient: POSTGRESQL_CLIENT,
  durable: "current_setting('fsync') = 'on' AND current_setting('synchronous_commit') = 'on'",
}, {
  name: 'MariaDB', postgres: false, url: process.env.MARIADB_URL, prismaClient: MYSQL_CLIENT,
  durable: '@@innodb_flush_log_at_trx_commit = 1',
}];

async function setUp({name, postgres, url, durable}) {
  const pool = postgres ? new pg.Pool({connectionString: url}) : mysql.createPool(url);
  const result = await pool.query(`SELECT ${durable} AS durable`);
  assert((result.rows ?? result[0])[0].durable, `${name} does not sync its commits`);
  await pool.query('CREATE TABLE items (id INT PRIMARY KEY, n INT)');
  for (let id = 0; id < workers; ++id) await pool.query(`INSERT INTO items VALUES (${id}, 0)`);
  await pool.end();
}

/** Returns a function that measures the variant once. */
function start(settings, ended) {
  const child = fork(new URL('variant.mjs', import.meta.url), [JSON.stringify({...settings, workers})]);
  child.on('exit', (code) => assert.equal(code, 0, 'a variant has failed'));
  ended.addEventListener('abort', () => child.disconnect());
  return async (request) => {
    child.send(request);
    return (await once(child, 'message'))[0];
  };
}

const median = (values) => values.sort((a, b) => a - b)[values.length >> 1];

/** Interleaves the variants, so that a change of the machine's speed affects all. Returns the scope's ratio. */
async function compare(name, workload, variants) {
  const results = variants.map(() => []);
  for (let round = 0; round < rounds; ++round) {
    for (const offset of variants.keys()) {
      const index = (round + offset) % variants.length;
      results[index].push(await variants[index]({workload, ms: periodMs}));
    }
  }
  const [plain, scoped, bare] = results;
  const ratioOf = (all) => median(all.map(({rate}, round) => rate / plain[round].rate));
  const both = (field) => [plain, scoped].map((all) => median(all.map((one) => one[field])).toFixed(0)).join(' | ');
  console.log(`| ${name} | ${workload} | ${both('rate')} | ${ratioOf(scoped).toFixed(2)} | ` +
    `${bare ? ratioOf(bare).toFixed(2) : ''} | ${both('cpu')} |`);
  return ratioOf(scoped);
}

console.log('| Framework | Database | Work | Plain, per second | Assent, per second | Ratio | Bare XA, ratio | ' +
  'Plain, CPU µs | Assent, CPU µs |\n|---|---|---|--:|--:|--:|--:|--:|--:|');
const ratios = [];
for (const database of DATABASES) {
  await setUp(database);
  for (const framework of ['Prisma', 'Drizzle']) {
    const name = `${framework} | ${database.name}`;
    if (!new RegExp(options.only).test(name)) continue;
    const done = new AbortController();
    const variants = ['plain', 'scope', ...database.postgres ? [] : ['xa']]
      .map((variant) => start({...database, framework, variant}, done.signal));
    for (const step of WARM_UP) await Promise.all(variants.map((measure) => measure(step)));
    for (const workload of ['read', 'write']) ratios.push(await compare(name, workload, variants));
    done.abort();
  }
}
if (Math.min(...ratios) < TARGET) console.log(`A ratio is below the target of ${TARGET}.`);
