// An outbox in both databases, with a destination that no agent serves, so that its rows stay.
import assert from 'node:assert/strict';
import {execFileSync} from 'node:child_process';
import {assertKept, observe, RESOURCES, test as testWithItems} from '../system/fixture.mjs';

const table = (resource, name) => resource === 'bank_pg' ? `assent_messages.${name}` : `assent_${name}`;

async function install(resource) {
  const {statements} = JSON.parse(execFileSync(`${process.env.PROGRAMS}/assentctl`,
    ['outbox', 'schema', resource === 'bank_pg' ? 'postgresql' : 'mysql', '--outbox', '--json'], {stdio: 'pipe'}));
  // The pool lends its only idle connection each time, which keeps the script's variables.
  for (const sql of statements) await observe(resource, sql);
  await observe(resource, `INSERT INTO ${table(resource, 'destinations')}
    (name, message_bytes_max, service, kind, routes) VALUES ('events', 524288, false, 'kafka', '.')`);
}

let installed;

/** A test that starts with empty outboxes. @type {(name: string, body: (context: any) => Promise<void>) => void} */
export function test(name, body) {
  testWithItems(name, async (t) => {
    await (installed ??= Promise.all(RESOURCES.map(install)));
    for (const resource of RESOURCES) await observe(resource, `DELETE FROM ${table(resource, 'outbox')}`);
    await body(t);
  });
}

/** The rows of the outbox, once the table `items` has these ids and nothing is prepared.
 * @type {(resource: string, ids?: number[]) => Promise<any[]>} */
export async function stored(resource, ids = []) {
  await assertKept(resource, ids);
  const rows = await observe(resource, `SELECT * FROM ${table(resource, 'outbox')} ORDER BY seq`);
  return rows.map((row) => ({
    id: String(row.id), key: row.msg_key?.toString(), bytes: row.short_payload ?? row.payload,
    lines: String(row.headers).split('\n').filter(Boolean).sort(),
  }));
}

/** @type {(resource: string, texts: string[], ids?: number[]) => Promise<void>} */
export async function assertStored(resource, texts, ids) {
  assert.deepEqual((await stored(resource, ids)).map(({bytes}) => String(bytes)), texts);
}

const PIECES = ['\\', '\\x41', "'", '"', '%', '%s', '?', '$1', ':a', ' ', ';', '--', 'é', '\u2028', '😀', 'a'];

/** Arguments of publish, each with the row that it must produce. */
function samples(seed) {
  let state = seed;
  const below = (limit) => (state = state * 48271 % 0x7fffffff) % limit;
  const text = (max) => Array.from({length: 1 + below(max)}, () => PIECES[below(PIECES.length)]).join('');
  const random = (length) => Buffer.from(Array.from({length}, () => below(256)));
  const binary = [Buffer.alloc(0), Buffer.from(Array.from({length: 256}, (_, byte) => byte)), random(1 + below(99)),
    random(4097), random(500_000)];
  const json = {text: text(30), list: [1.5, null, '\0']};
  const payloads = [
    ...binary.map((bytes) => [bytes, bytes, 'content-type:application/octet-stream']),
    ...['', `\0${text(200)}`].map((one) => [one, Buffer.from(one), 'content-type:text/plain; charset=utf-8']),
    [json, Buffer.from(JSON.stringify(json)), 'content-type:application/json'],
    [null, Buffer.alloc(0), 'assent-tombstone:'],
  ];
  return payloads.map(([payload, bytes, line], index) => {
    const [key, route, value] = [index % 3 === 1 ? undefined : text(60), text(60), text(60)];
    return {
      payload, options: {key, route, headers: {'x.Y_1': value}, tombstone: payload === null},
      row: {key, bytes, lines: [line, `assent-route:${route}`, `x.Y_1:${value}`].sort()},
    };
  });
}

let seeds = 0;

/** `transact` runs a function with `tx`. The calls are concurrent, and must keep their order.
 * @type {(resource: string, transact: (work: (tx: any) => Promise<string[]>) => Promise<string[]>) => Promise<void>} */
export async function assertExact(resource, transact) {
  const seed = ++seeds;
  const all = samples(seed);
  const ids = await transact((tx) =>
    Promise.all(all.map(({payload, options}) => tx.publish('events', payload, {resource, ...options}))));
  const rows = await stored(resource);
  assert.deepEqual(rows.map(({id}) => id), ids);
  for (const [index, {row}] of all.entries()) {
    assert.deepEqual(rows[index], {id: ids[index], ...row}, `seed ${seed}, message ${index}`);
  }
}
