// Own votes on a private PostgreSQL server whose commits wait for pg_receivewal.
import assert from 'node:assert/strict';
import {execFileSync, spawn} from 'node:child_process';
import {once} from 'node:events';
import {chmodSync, mkdtempSync, rmSync} from 'node:fs';
import {tmpdir} from 'node:os';
import mysql from 'mysql2/promise';
import pg from 'pg';
import {unreachable} from '../servers.mjs';
import {deploy} from './deployment.mjs';
import {ignore, insert, MARIADB_URL, outside, test, waitUntil} from './fixture.mjs';
import {AGENT_VOTES, meter} from './meter.mjs';
import {relayTo} from './relay.mjs';

const PROGRAMS = execFileSync('pg_config', ['--bindir'], {encoding: 'utf8'}).trim();
const SETPRIV = [...process.getuid() === 0 ? ['--reuid=nobody', '--regid=nogroup', '--clear-groups'] : [],
  '--pdeathsig', 'QUIT'];
const TWO_PHASES = ['BEGIN', 'work', 'PREPARE', 'COMMIT PREPARED'];

/** @typedef {{url: string, rows: (sql: string) => Promise<any[]>, standby: any}} Postgres */

/** @type {(t: any) => Promise<Postgres>} */
async function startPostgres(t) {
  const cwd = mkdtempSync(`${tmpdir()}/assent-node-`);
  chmodSync(cwd, 0o777);
  const {endpoint, close} = await unreachable();  // A server can still bind it.
  const url = `postgresql://postgres@${endpoint}/postgres`;
  const pool = new pg.Pool({connectionString: url}).on('error', ignore);
  const rows = async (sql) => (await pool.query(sql)).rows;
  const stops = [];
  const start = (signal, program, ...args) => {
    const child = spawn('setpriv', [...SETPRIV, `${PROGRAMS}/${program}`, ...args], {cwd, stdio: 'ignore'});
    const exited = once(child, 'exit');
    stops.unshift(() => { child.kill(signal); return exited; });
    return child;
  };
  t.after(async () => {
    await pool.end();
    for (const one of stops) await one();
    close();
    rmSync(cwd, {recursive: true});
  });
  execFileSync('setpriv', [...SETPRIV, `${PROGRAMS}/initdb`, '-D', 'data', '-U', 'postgres', '-A', 'trust', '-E',
    'UTF8', '--no-locale', '--no-sync'], {cwd});
  start('SIGQUIT', 'postgres', '-D', 'data', '-k', '', '-h', '127.0.0.1', '-p', new URL(url).port,
    '-c', 'max_prepared_transactions=10', '-c', 'synchronous_standby_names=pg_receivewal');
  await waitUntil(() => rows('SELECT 1').catch(ignore));
  const standby = start('SIGKILL', 'pg_receivewal', '--synchronous', '-D', '.', '-d', url);
  await rows('CREATE TABLE items (id INT PRIMARY KEY, n INT)');
  return {url, rows, standby};
}

/** @type {(t: any, server: Postgres) => Promise<void>} */
async function testOwnVotes(t, {url, rows, standby}) {
  const deployment = await deploy(t, {}, {resend_interval_ms: 30_000}, url);
  const {client, metric} = deployment;
  const relays = [await relayTo(t, url), await relayTo(t, MARIADB_URL)];
  const pools = {
    bank_pg: new pg.Pool({connectionString: relays[0].url, idleTimeoutMillis: 0}),
    bank_my: mysql.createPool(relays[1].url),
  };
  t.after(() => Promise.all(Object.values(pools).map((pool) => pool.end())));
  const costs = meter(t, deployment, relays);
  let id = 0;
  const write = (...resources) => async () => { for (const one of resources) await pools[one].query(insert(++id)); };
  const both = {pg: TWO_PHASES, my: TWO_PHASES, decisions: 1};
  const transfer = () => client.transaction({connections: pools}, write('bank_pg', 'bank_my'));
  const steady = (name, transaction, expected) => t.test(name, async () => {
    await waitUntil(async () => {
      const before = await metric(AGENT_VOTES);
      await transaction();
      return await metric(AGENT_VOTES) === before;
    });
    for (let warmUp = 0; warmUp < 2; ++warmUp) await transaction();  // The next one is then begun ahead.
    await costs(transaction, {...both, ...expected});
  });

  await steady('costs no round trip', transfer, {calls: ['Commit']});
  await steady('in a join', () => client.transaction({connections: {bank_my: pools.bank_my}}, async (tx) => {
    await write('bank_my')();
    await outside(() => client.join(tx.context, write('bank_pg'), {connections: {bank_pg: pools.bank_pg}}));
  }), {calls: ['StartJoin', 'AddBranch', 'FinishJoin', 'AwaitJoin', 'Commit', 'Commit']});
  await steady('in a promoted scope', () => client.scope(pools, async ({bank_pg, bank_my}) => {
    for (const db of [bank_pg, bank_my]) await db.query(insert(++id));
  }), {calls: ['Begin', 'AddBranch', 'Commit'], pg: ['BEGIN', 'work', 'promote', 'promote', ...TWO_PHASES.slice(2)]});

  await t.test('a cancelled wait gives no own vote', async () => {
    const [{pid}] = (await pools.bank_pg.query('SELECT pg_backend_pid() AS pid')).rows;
    const before = await metric(AGENT_VOTES);
    relays[0].at('PREPARE', ({send}) => standby.kill('SIGSTOP') && send());
    const committing = transfer();
    await waitUntil(async () => (await rows(
      `SELECT pg_cancel_backend(pid) FROM pg_stat_activity WHERE pid = ${pid} AND wait_event = 'SyncRep'`)).length);
    await waitUntil(async () => await metric(AGENT_VOTES) > before);
    standby.kill('SIGCONT');
    await committing;
    assert.deepEqual(await rows(`SELECT id FROM items WHERE id = ${id - 1}`), [{id: id - 1}]);
    await costs(transfer, {...both, calls: ['Commit']});
  });
}

test('a synchronous standby', async (t) => {
  const server = await startPostgres(t);
  await t.test('own votes', (inner) => testOwnVotes(inner, server));  // Its connections close before the server stops.
});
