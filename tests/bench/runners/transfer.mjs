// The transfers of tests/bench in Node.js, with the work and the HTTP protocol of TransferRunner.java.
// Run install-node first.
//
//   node transfer.mjs PORT xa|bare|own|execute|batch COORDINATOR,...
//        RESOURCE=AGENT=postgresql://USER@HOST:PORT/DATABASE ... RESOURCE=AGENT=mariadb://USER@HOST:PORT/DATABASE
import {randomUUID} from 'node:crypto';
import {createServer} from 'node:http';
import Module, {createRequire} from 'node:module';
import {delimiter} from 'node:path';
import {fileURLToPath} from 'node:url';

// The package has no node_modules of its own in the checkout.
const modules = fileURLToPath(new URL('../../../build/clients/node-runtime/node_modules', import.meta.url));
process.env.NODE_PATH = [modules, process.env.NODE_PATH].filter(Boolean).join(delimiter);
Module._initPaths();
const require = createRequire(import.meta.url);
const fromPackage = (name) => require(`../../../clients/node/dist/${name}.js`);
const mysql = require('mysql2/promise');
const pg = require('pg');
const {Client} = fromPackage('index');
const {Coordinators} = fromPackage('transport/coordinators');
const {Deadline} = fromPackage('values/time');
const {Begin, ReportFinished, Rollback} = fromPackage('generated/messages');

/**
 * @typedef {{resource: string, agent: string, url: string, postgres: boolean}} Ledger
 * @typedef {Ledger & {connection: any}} Session
 * @typedef {{resource: string, sql: string, parameters: number[]}} Statement
 * @typedef {(id: number, account: number) => Promise<unknown>} Transfer
 */

const IDS_PER_WORKER = 2 ** 32;  // As kIdsPerWorker in tests/bench/crew.h.
const CALL_TIMEOUT_MS = 20_000;
const POSTGRES_SQL = ['UPDATE accounts SET balance = balance + $1::bigint WHERE id = $2',
  'INSERT INTO transfers(id, account, amount) VALUES ($1, $2, $3)'];
const MARIADB_SQL = ['UPDATE accounts SET balance = balance + ? WHERE id = ?',
  'INSERT INTO transfers(id, account, amount) VALUES (?, ?, ?)'];

const [port, mode, coordinators, ...databases] = process.argv.slice(2);
/** @type {Ledger[]} */
const ledgers = databases.map((text) => {
  const [, resource, agent, url] = /^([^=]+)=([^=]+)=(.+)$/.exec(text);
  return {resource, agent, url, postgres: url.startsWith('postgresql:')};
});
const client = new Client(
  {coordinators, agents: Object.fromEntries(ledgers.map(({resource, agent}) => [resource, agent]))});
const transport = new Coordinators(coordinators.split(','), undefined, CALL_TIMEOUT_MS);

/** @type {(id: number) => number} */
const amountOf = (id) => id % 2 === 0 ? 1 : -1;

/** @type {(ledger: Ledger, id: number, account: number) => Statement[]} */
function statementsOf({resource, postgres}, id, account) {
  const change = postgres ? -amountOf(id) : amountOf(id) * (ledgers.length - 1);
  const [update, insert] = postgres ? POSTGRES_SQL : MARIADB_SQL;
  return [{resource, sql: update, parameters: [change, account]},
    {resource, sql: insert, parameters: [id, account, change]}];
}

/** @type {(ledger: Ledger) => Promise<Session>} */
async function connect(ledger) {
  const connection = ledger.postgres ? new pg.Client(ledger.url) : await mysql.createConnection(ledger.url);
  if (ledger.postgres) await connection.connect();
  return {...ledger, connection};
}

/** Uses prepared statements. @type {(session: Session, id: number, account: number) => Promise<void>} */
async function workOn(session, id, account) {
  const {connection, postgres} = session;
  for (const [index, {sql, parameters}] of statementsOf(session, id, account).entries()) {
    await (postgres ? connection.query({name: `transfer${index}`, text: sql, values: parameters}) :
      connection.execute(sql, parameters));
  }
}

/** @type {(method: object, request: object) => Promise<any>} */
async function callCoordinator(method, request) {
  const {reply, failure} = await transport.call(method, request, {giveUp: new Deadline(CALL_TIMEOUT_MS)});
  if (failure) throw new Error(failure.message);
  return reply;
}

/** Marks the session, and returns the round trips of each step of the short path as functions of a gtrid.
 * @type {(session: Session) => Promise<Record<string, (gtrid: string) => Promise<void>>>} */
async function shortPathOf({resource, connection, postgres}) {
  const connectionId = String(postgres ? connection.processID : connection.threadId);
  const {gtrid, token, branches: [{gid, statements: sql}]} = await callCoordinator(Begin,
    {branches: [{resource, appHeld: {connectionId, finisher: 'APP', mark: randomUUID(), tells: true}}]});
  await callCoordinator(Rollback, {gtrid, token});
  await connection.query(sql.mark);
  const literal = (text) => postgres ? text : Buffer.from(text).toString('hex');
  const step = (...texts) => {
    const templates = texts.map((text) => text.split(literal(gtrid)));
    return async (other) => { for (const parts of templates) await connection.query(parts.join(literal(other))); };
  };
  return {
    begin: step(postgres ? `${sql.begin[0]}; SET assent.committed = '${gid}'` : sql.begin[0]),
    prepare: step(sql.prepare.join('; ')),
    commit: postgres ? step(sql.commit) : step(`BEGIN NOT ATOMIC ${sql.checkPrimary}; ${sql.commit}; END`),
  };
}

/** @type {Record<string, (sessions: Session[]) => Transfer | Promise<Transfer>>} */
const ON_OWN_CONNECTIONS = {
  xa: (sessions) => async (id, account) => {
    const each = async (inPostgres, inMariadb) => {
      for (const {connection, postgres, resource} of sessions) {
        for (const sql of (postgres ? inPostgres : inMariadb)(`'xa-${id}-${resource}'`)) await connection.query(sql);
      }
    };
    await each(() => ['BEGIN'], (xid) => [`XA START ${xid}`]);
    for (const session of sessions) await workOn(session, id, account);
    await each((xid) => [`PREPARE TRANSACTION ${xid}`], (xid) => [`XA END ${xid}`, `XA PREPARE ${xid}`]);
    await each((xid) => [`COMMIT PREPARED ${xid}`], (xid) => [`XA COMMIT ${xid}`]);
  },
  bare: async (sessions) => {
    const paths = await Promise.all(sessions.map(shortPathOf));
    return async (id, account) => {
      // Of another cluster, so that the agents leave its branches alone.
      const gtrid = `raw.${String(id).padStart(13, '0')}.0000.00000000.00000000`;
      for (const [index, session] of sessions.entries()) {
        await paths[index].begin(gtrid);
        await workOn(session, id, account);
      }
      await Promise.all(paths.map(({prepare}) => prepare(gtrid)));
      await callCoordinator(ReportFinished, {});
      await Promise.all(paths.map(({commit}) => commit(gtrid)));
    };
  },
  own: (sessions) => {
    const connections = Object.fromEntries(sessions.map(({resource, connection}) => [resource, connection]));
    return (id, account) => client.run({connections}, async () => {
      for (const session of sessions) await workOn(session, id, account);
    });
  },
};

/** @type {Record<string, Transfer>} */
const THROUGH_AGENTS = {
  execute: (id, account) => client.run(async (tx) => {
    for (const {resource, sql, parameters} of ledgers.flatMap((ledger) => statementsOf(ledger, id, account))) {
      await tx.execute(resource, sql, parameters);
    }
  }),
  batch: (id, account) => client.batch(ledgers.flatMap((ledger) => statementsOf(ledger, id, account))),
};

/** @type {() => Promise<{sessions: Session[], transfer: Transfer}>} */
async function makeWorker() {
  if (mode in THROUGH_AGENTS) return {sessions: [], transfer: THROUGH_AGENTS[mode]};
  const sessions = await Promise.all(ledgers.map(connect));
  return {sessions, transfer: await ON_OWN_CONNECTIONS[mode](sessions)};
}

/** @type {(transfer: Transfer, account: number, measureFrom: number, end: number) => Promise<string>} */
async function transferUntil(transfer, account, measureFrom, end) {
  const micros = [];
  for (let committed = 0, toMariadb = 0; ; ++committed) {
    const begun = performance.now();
    if (begun >= end) return `${[committed, toMariadb, ...micros].join(' ')}\n`;
    const id = account * IDS_PER_WORKER + committed;
    await transfer(id, account);
    const now = performance.now();
    toMariadb += amountOf(id);
    if (now >= measureFrom && now < end) micros.push(Math.round(1000 * (now - begun)));
  }
}

const workers = [];

/** @type {(url: URL) => Promise<string>} */
async function answer({pathname, searchParams}) {
  const number = (name) => Number(searchParams.get(name));
  if (pathname === '/open') while (workers.length < number('workers')) workers.push(await makeWorker());
  if (pathname !== '/work') return '';
  const measureFrom = performance.now() + number('warmup_ms');
  try {
    const lines = workers.map(({transfer}, account) =>
      transferUntil(transfer, account, measureFrom, measureFrom + number('length_ms')));
    await Promise.allSettled(lines);
    return (await Promise.all(lines)).join('');
  } finally {
    await Promise.all(workers.splice(0).flatMap(({sessions}) => sessions.map(({connection}) => connection.end())));
  }
}

if (!(mode in ON_OWN_CONNECTIONS || mode in THROUGH_AGENTS)) {
  throw new Error(`the mode is ${mode}: pass xa, bare, own, execute or batch`);
}
createServer((request, response) => {
  answer(new URL(request.url, 'http://localhost'))
    .then((text) => response.end(text), (error) => response.writeHead(500).end(String(error.stack)));
}).listen(Number(port), '127.0.0.1');
