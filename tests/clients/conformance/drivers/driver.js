// The conformance driver of the Node.js client, with pg and mysql2. With the argument "scope" it uses
// client.scope on their pools. See ../README.md.
'use strict';
const {AsyncResource} = require('node:async_hooks');
const {readFileSync, writeFileSync} = require('node:fs');
const {createInterface} = require('node:readline');
const {setTimeout: sleep} = require('node:timers/promises');
const mysql = require('mysql2/promise');
const pg = require('pg');
const {Client, currentTransaction, decimal, outside} = require('../../../../clients/node');

const SCOPES = process.argv[2] === 'scope';
const PATIENCE_MS = 60000;
const KINDS = {ABORTED: 'aborted', UNKNOWN_OUTCOME: 'unknown', ATOMICITY_VIOLATED: 'violated', KEY_IN_USE: 'key_in_use'};

const lines = createInterface({input: process.stdin})[Symbol.asyncIterator]();
const outsideBodies = AsyncResource.bind((work) => work());
let client, connections, cancellation, lastError, lock, newPool, pooled, task, view;
let scope;  // The arguments of the innermost scope's function.
let late = new Set();  // The resources that their first query enlists.

const send = (reply) => console.log(JSON.stringify(reply, (_, value) => typeof value === 'bigint' ? Number(value) : value));
const pick = (own) => Object.fromEntries(own.map((resource) => [resource, connections[resource]]));

async function receive() {
  const {done, value} = await lines.next();
  return done ? process.exit(0) : JSON.parse(value);
}

async function body({gtrid = '', context = ''}) {
  send({gtrid, context});
  for (;;) {
    const command = await receive();
    if (command.op === 'return') return command.value;
    if (command.op === 'throw') throw new Error('the body failed');
    if (command.op === 'rethrow') throw lastError;
    await serve(command);
  }
}

async function query({resource, sql, parameters}) {
  const tx = currentTransaction();
  if (tx && late.delete(resource)) await tx.enlist(resource, connections[resource]);
  // pg's pool.query() discards its connection after any error.
  return firstField(tx && tx.connections[resource] || connections[resource], {resource, sql, parameters});
}

async function firstField(connection, {resource, sql, parameters}) {
  const result = await connection.query(sql, parameters);
  const rows = resource === 'bank_pg' ? result.rows : result[0];
  return rows && rows[0] ? String(Object.values(rows[0])[0]) : null;
}

async function disconnect() {
  if (!client) return;
  const {bank_pg: postgresql, bank_my: mariadb} = connections;
  await Promise.all([client.close(), postgresql.end(), mariadb.pool ? mariadb.end() : mariadb.destroy()]);
  client = undefined;
}

const commands = {
  async connect({coordinators, agents, postgresql, mariadb, work_ms: executeForMs, promote_ms: promoteForMs, tls, pool,
    lend, safeguards = SCOPES}) {
    await disconnect();
    client = new Client({
      ...coordinators.length > 0 && {coordinators, agents}, executeForMs, promoteForMs, safeguards,
      beginForMs: PATIENCE_MS, commitForMs: PATIENCE_MS,
      ...lend && {heldSessionsMax: lend.held_max, holdForMs: lend.hold_ms},
      ...tls && {tls: {ca: readFileSync(tls.ca_file), cert: readFileSync(tls.cert_file), key: readFileSync(tls.key_file)}},
    });
    pooled = pool || lend || SCOPES;
    const size = lend ? lend.size : pool ? 1 : 4;
    newPool = (resource) => resource === 'bank_pg' ? new pg.Pool({connectionString: postgresql, max: size}) :
      mysql.createPool({...mariadb, connectionLimit: size});
    connections = pooled ? {bank_pg: newPool('bank_pg'), bank_my: newPool('bank_my')} :
      {bank_pg: new pg.Client(postgresql), bank_my: await mysql.createConnection(mariadb)};
    for (const connection of Object.values(connections)) connection.on('error', () => {});  // The next query reports it.
    if (SCOPES) for (const source of Object.values(connections)) client.manage(source);
    if (!pooled) await connections.bank_pg.connect();
  },
  async transaction({own, key, retry, serializable, one_phase: onePhase, local_first: localFirst, timeout_ms: timeoutMs,
    protocol, traceparent}) {
    cancellation = new AbortController();
    const enlistsLate = localFirst && !key && !serializable && !pooled;
    await client.transaction({
      connections: pick(enlistsLate ? [] : own), clientKey: key, attempts: retry ? 100 : 1, signal: cancellation.signal,
      onePhase, protocol, localFirst, timeoutMs, traceparent, isolation: serializable ? 'serializable' : undefined,
    }, (tx) => {
      late = new Set(enlistsLate ? own : []);
      return body(onePhase || localFirst ? {} : tx).finally(() => late.clear());
    });
  },
  async context() {
    await currentTransaction().promote();
    return currentTransaction().context;
  },
  snapshot: ({resources}) => client.snapshot(resources, (opened) => body(view = opened)),
  async run_batch({statements, key, traceparent}) {
    return (await client.batch(statements, {clientKey: key, traceparent}) || []).map((result) => result.rowsAffected);
  },
  on_commit: ({path}) => currentTransaction().afterCommit(() => writeFileSync(path, '')),
  close({wait_ms: waitMs, inside}) {
    const closing = inside ? client.close() : outsideBodies(() => client.close());
    return Promise.race([closing.then(() => true), sleep(waitMs, false)]);
  },
  join: ({context, own, ...options}) => client.join(context, body, {connections: pick(own), ...options}),
  async execute({resource, sql, expect, decimal: digits}) {
    const parameters = digits ? [decimal(digits)] : [];
    return (await (currentTransaction() || view).execute(resource, sql, parameters, {expect})).rowsAffected;
  },
  async batch({resource, statements}) {
    return (await currentTransaction().executeBatch(resource, statements)).map((result) => result.rowsAffected);
  },
  async result_sets({resource, sql, way}) {
    const tx = currentTransaction();
    const [result] = way === 'batch' ? await tx.executeBatch(resource, [{sql, parameters: [5]}]) : [await tx[way](resource, sql, [5])];
    const rows = [];
    for await (const row of result.rows || result) rows.push(row);
    return [{rows}, ...result.moreResults || []].map((set) => set.rows.map((row) => Object.values(row)[0]));
  },
  bad_parameter: ({resource}) => currentTransaction().execute(resource, 'SELECT $1::text', [undefined]),
  start(command) { commands.execute(command).catch(() => {}); },
  query,
  async end_locally({resource, commit}) { await connections[resource][commit ? 'commit' : 'rollback'](); },
  async nested({resource, sql, commit}) {
    const run = (text) => this.query({resource, sql: text});
    await run('BEGIN');
    await run(sql).catch(async (error) => {
      await run('ROLLBACK');
      throw error;
    });
    await run(commit ? 'COMMIT' : 'ROLLBACK');
  },
  spawn({resource}) { task = AsyncResource.bind((sql) => query({resource, sql})); },
  in_task: ({sql}) => task(sql),
  async lock({name, wait_ms: waitMs, shared}) {
    if (currentTransaction()) return currentTransaction().lock(name, {waitMs, shared});
    lock = await client.lock(name, {waitMs, shared});
    return lock.token;
  },
  held: () => lock.held,
  unlock: () => lock.release(),
  async ask({sql, ...options}) {
    const {rows} = await client.ask(sql, {limitMs: PATIENCE_MS, ...options});
    return rows.map((row) => String(Object.values(row).pop()));
  },
  outcome: async ({gtrid}) => (await client.outcomeOf(gtrid, {waitMs: PATIENCE_MS})).outcome,
};

async function scopeBody(handles, tx, named) {
  const outer = scope;
  scope = {handles, tx};
  try {
    if (named) await tx.promote();
    return await body(named ? tx : {});
  } finally {
    scope = outer;
  }
}

/** Outside a scope, it borrows a connection, because pg's pool.query() discards its connection after any error. */
async function borrow(resource, work) {
  const pool = connections[resource];
  const connection = await (resource === 'bank_pg' ? pool.connect() : pool.getConnection());
  try {
    return await work(connection);
  } finally {
    connection.release();
  }
}

const scopeCommands = {
  async transaction({own, key, retry, serializable, local_first: localFirst, timeout_ms: timeoutMs}) {
    cancellation = new AbortController();
    await client.scope(pick(own), (handles, tx) => scopeBody(handles, tx, !localFirst), {
      clientKey: key, attempts: retry ? 100 : 1, signal: cancellation.signal, timeoutMs,
      isolation: serializable ? 'serializable' : undefined,
    });
  },
  join: ({own, ...options}) => client.scope(pick(own), (handles, tx) => scopeBody(handles, tx, true), options),
  local: ({resource}) => borrow(resource, async (connection) => {
    await connection.query('BEGIN');
    await body({}).finally(() => connection.query('ROLLBACK'));
  }),
  query(command) { return scope ? firstField(scope.handles[command.resource], command) : this.bypass(command); },
  bypass: (command) => borrow(command.resource, (connection) => firstField(connection, command)),
  outside(command) { return outside(() => this.bypass(command)); },
  second_pool(command) {
    const pool = newPool(command.resource);
    return client.scope({[command.resource]: pool}, (handles) => firstField(handles[command.resource], command))
      .finally(() => pool.end());
  },
  async end_locally({resource, commit}) { await scope.handles[resource][commit ? 'commit' : 'rollback'](); },
  spawn({resource}) {
    const handle = scope.handles[resource];
    task = AsyncResource.bind((sql) => firstField(handle, {resource, sql}));
  },
};
if (SCOPES) Object.assign(commands, scopeCommands);

async function serve({op, ...command}) {
  const run = commands[op].bind(commands);
  try {
    const value = await run(command);
    send({value: value === undefined ? null : value});
  } catch (error) {
    lastError = error;
    send({error: KINDS[error.code] || 'other', message: String(error), cause: error.reason, retryable: error.retryable});
  }
}

process.on('SIGINT', () => {
  send({value: 'cancelled'});
  cancellation.abort();
});
(async () => { for (;;) await serve(await receive()); })();
