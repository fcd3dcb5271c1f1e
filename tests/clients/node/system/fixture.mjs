// A client and a table `items` in both databases of tests/support/with-cluster.
import assert from 'node:assert/strict';
import {after, test as nodeTest} from 'node:test';
import {setTimeout as sleep} from 'node:timers/promises';
import mysql from 'mysql2/promise';
import pg from 'pg';
import {Client} from '../../../../clients/node/dist/index.mjs';

export * from '../../../../clients/node/dist/index.mjs';

/** Detects a hang; asserts no latency. */
export const HANG_TIMEOUT_MS = 60_000;
export const {POSTGRESQL_URL, MARIADB_URL} = process.env;
export const OPTIONS = {
  coordinators: process.env.COORDINATORS.split(','),
  agents: {bank_pg: process.env.POSTGRESQL_AGENT, bank_my: process.env.MARIADB_AGENT},
  beginForMs: HANG_TIMEOUT_MS, commitForMs: HANG_TIMEOUT_MS, executeForMs: HANG_TIMEOUT_MS,
  promoteForMs: HANG_TIMEOUT_MS,
};
export const RESOURCES = Object.keys(OPTIONS.agents);
export const client = new Client(OPTIONS);

const observers = {bank_pg: new pg.Pool({connectionString: POSTGRESQL_URL}), bank_my: mysql.createPool(MARIADB_URL)};
after(() => Promise.all([client.close(), observers.bank_pg.end(), observers.bank_my.end()]));

/** @type {(result: any) => any[]} */
export const rowsOf = (result) => result.rows ?? result[0];

/** Runs a statement outside any transaction. @type {(resource: string, sql: string) => Promise<any[]>} */
export const observe = async (resource, sql) => rowsOf(await observers[resource].query(sql));

/** @type {(condition: () => unknown) => Promise<void>} */
export async function waitUntil(condition) {
  for (const timeout = AbortSignal.timeout(HANG_TIMEOUT_MS); !await condition(); await sleep(10)) {
    assert(!timeout.aborted, `timed out waiting for ${condition}`);
  }
}

/** Asserts the ids in `items`, once nothing is prepared. @type {(resource: string, ids: number[]) => Promise<void>} */
export async function assertKept(resource, ids) {
  const prepared = resource === 'bank_pg' ? "SELECT 1 FROM pg_prepared_xacts WHERE gid NOT LIKE 'assent-guard:%'" :
    'XA RECOVER';
  await waitUntil(async () => (await observe(resource, prepared)).length === 0);
  assert.deepEqual((await observe(resource, 'SELECT id FROM items ORDER BY id')).map(({id}) => id), ids);
}

/** @type {(id: number | string) => string} */
export const insert = (id) => `INSERT INTO items (id, n) VALUES (${id}, 0)`;
export const ignore = () => undefined;
export const ABORTED = {name: 'AbortedError'};
export const fail = () => { throw new Error('mine'); };

/** An earlier test may have left a branch that prevents snapshots. @type {() => Promise<void>} */
export const awaitSnapshots = () => waitUntil(() => client.snapshot(RESOURCES, () => true).catch(ignore));

/** A promise that `open` resolves. @type {() => Promise<unknown> & {open: (value?: unknown) => void}} */
export function gate() {
  const {promise, resolve: open} = Promise.withResolvers();
  return Object.assign(promise, {open});
}

/** A test that starts with empty tables. @type {(name: string, body: (context: any) => Promise<void>) => void} */
export function test(name, body) {
  nodeTest(name, {timeout: 3 * HANG_TIMEOUT_MS}, async (context) => {
    for (const resource of RESOURCES) await observe(resource, 'DELETE FROM items');
    await body(context);
  });
}

for (const resource of RESOURCES) {
  await observe(resource, 'CREATE TABLE IF NOT EXISTS items (id INT PRIMARY KEY, n INT)');
}
