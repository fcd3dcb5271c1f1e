#!/usr/bin/env node
// Transfers money from PostgreSQL to MariaDB or MySQL in one transaction, with plain gRPC, pg and
// mysql2. It calls the agents only with --protocol 3pc, which requires agent-held sessions. Both
// databases have accounts(id BIGINT PRIMARY KEY, balance BIGINT).
//
//   (cd examples/node && npm ci)
//   examples/node/transfer.js 127.0.0.1:7400 postgresql://postgres@127.0.0.1/bank \
//       mysql://root@127.0.0.1:3306/bank 1 2 50
//   ... --protocol 3pc --postgres-agent 127.0.0.1:7410 --mariadb-agent 127.0.0.1:7420
//
// Exit codes: 0 committed, 1 aborted, 2 usage error, 3 outcome unknown.
'use strict';

const path = require('node:path');
const {setTimeout: sleep} = require('node:timers/promises');
const {parseArgs, promisify} = require('node:util');
const grpc = require('@grpc/grpc-js');
const protoLoader = require('@grpc/proto-loader');
const mysql = require('mysql2/promise');
const pg = require('pg');

const TRY_TIMEOUT_MS = 20000;  // Commit may take prepare_timeout and apply_wait: 10 s and 5 s.
const PERMANENT_ERRORS = new Set([
  grpc.status.INVALID_ARGUMENT, grpc.status.FAILED_PRECONDITION, grpc.status.UNAUTHENTICATED,
  grpc.status.PERMISSION_DENIED, grpc.status.UNIMPLEMENTED]);

const definition = protoLoader.loadSync(
    ['assent/v1/transaction_service.proto', 'assent/v1/branch_service.proto'],
    {includeDirs: [path.join(__dirname, '../../proto')],
     keepCase: true, enums: String, longs: String, defaults: true});
const services = grpc.loadPackageDefinition(definition).assent.v1;

// A promise-based stub for a coordinator (TransactionService) or an agent (BranchService).
function connect(service, endpoint) {
  const stub = new services[service](endpoint, grpc.credentials.createInsecure());
  return (method, request, timeoutMs = TRY_TIMEOUT_MS) =>
      promisify(stub[method].bind(stub))(request, {deadline: Date.now() + timeoutMs});
}

// Retries Commit or Rollback with the same gtrid until the outcome is known. Returns undefined if
// it stays unknown, which is neither success nor failure.
async function ask(call, method, request, retryForMs = 30000) {
  const giveUp = performance.now() + retryForMs;
  for (let delay = 10;; delay = Math.min(2 * delay, 500)) {
    try {
      const reply = await call(method, request);
      if (['OUTCOME_COMMITTED', 'OUTCOME_ABORTED'].includes(reply.outcome)) return reply;
    } catch (error) {
      // A retry would not help, but an earlier attempt may have taken effect.
      if (PERMANENT_ERRORS.has(error.code)) return console.error(error.message), undefined;
    }
    if (performance.now() > giveUp) return undefined;
    await sleep(delay * (0.5 + Math.random() / 2));
  }
}

// Waits for all promises, even after a failure, so that steps never overlap.
async function all(promises) {
  const ends = await Promise.allSettled(promises);
  for (const end of ends) if (end.status === 'rejected') throw end.reason;
}

// An app-held branch. `run` sends one statement and returns the number of rows changed. Without
// parameters it must not use a prepared statement.
class Session {
  constructor(resource, connection, connectionId, run) {
    Object.assign(this, {resource, connection, connectionId, run, prepared: false});
    this.sql = {begin: [], prepare: [], abandon: []};  // None yet.
  }

  planned() {
    return {resource: this.resource,
            app_held: {connection_id: String(this.connectionId), finisher: 'FINISHER_APP'}};
  }

  async begin(branch) {
    this.gid = branch.gid;
    this.sql = branch.statements;
    for (const statement of [...this.sql.begin, ...this.sql.tag]) await this.run(statement);
  }

  async prepare() {
    // Once the last statement is sent, the branch may be prepared even if that call fails. Only the
    // transaction's outcome may end it then.
    for (const statement of this.sql.prepare.slice(0, -1)) await this.run(statement);
    this.prepared = true;
    await this.run(this.sql.prepare.at(-1));
  }

  // Rolls the branch back, unless it may be prepared.
  async abandon() {
    if (!this.prepared) await this.runIgnoringErrors(this.sql.abandon);
  }

  async runIgnoringErrors(statements) {
    // After an error, the agent finishes the branch.
    for (const statement of statements) await this.run(statement).catch(() => {});
  }

  // Applies the outcome to a prepared branch. Returns whether this connection committed it.
  async finish(outcome) {
    if (outcome === 'OUTCOME_COMMITTED') {
      return this.run(this.sql.commit).then(() => true, () => false);
    }
    if (this.prepared) await this.runIgnoringErrors([this.sql.rollback]);
    return false;
  }

  close() { return this.connection.end(); }
}

// An agent-held branch: the agent runs, prepares and finishes it.
class AgentBranch {
  constructor(resource, option, address) {
    const call = connect('BranchService', address);
    Object.assign(this, {resource, calls: 0});
    // A failed call may have taken effect. An identical retry is safe; this example rolls back.
    this.ask = (method, request) => call(method, request).catch(({code, details}) => {
      const unreachable = code === grpc.status.UNAVAILABLE;
      const advice = unreachable ? `; is the agent for ${resource} running there?` : '';
      throw new Error(`${option} ${address}: ${details}${advice}`);
    });
  }

  planned() {
    return {resource: this.resource};
  }

  async begin({gid, agent_incarnation}, remaining_ms) {
    this.gid = gid;
    await this.ask('Open', {gid, agent_incarnation, remaining_ms});
  }

  async run(sql, numbers) {
    // BigInt rejects a fraction, which gRPC would truncate.
    const parameters = numbers.map((number) => ({integer: String(BigInt(number))}));
    const {results: [result]} = await this.ask(
        'Execute', {gid: this.gid, seq: ++this.calls, statements: [{sql, parameters}]});
    if (result.error) throw new Error(`${this.resource}: ${result.error.message}`);
    return Number(result.rows_affected);
  }

  async prepare() {}  // Done by the agent at Commit.
  async abandon() {}  // Done by the agent at Rollback.
  async finish() { return false; }  // Done by the agent.
  close() {}
}

// Applies the outcome, and reports the branches that this process committed.
async function finish(call, branches, outcome) {
  const ends = await Promise.all(branches.map((branch) => branch.finish(outcome)));
  const gids = branches.filter((_, i) => ends[i]).map(({gid}) => gid);
  // A busy service sends this in `finished` of its next Begin instead. If the report is lost, the
  // agent checks the database after finish_grace_ms (2 s).
  if (gids.length > 0) await call('ReportFinished', {gids}, 1000).catch(() => {});
}

async function work(orders, stock, {from, to, amount}) {
  const taken = await orders.run(
      'UPDATE accounts SET balance = balance - $1 WHERE id = $2 AND balance >= $1',
      [amount, from]);
  const given = await stock.run('UPDATE accounts SET balance = balance + ? WHERE id = ?',
                                [amount, to]);
  // An UPDATE that matches no row is not a database error, so check the row counts.
  return taken === 1 && given === 1;
}

async function ownSessions({postgresqlUrl, mysqlUrl}) {
  const postgres = new pg.Client(postgresqlUrl);
  await postgres.connect();
  const mariadb = await mysql.createConnection(mysqlUrl);
  // Ignore errors on idle connections: the next statement reports them.
  for (const connection of [postgres, mariadb]) connection.on('error', () => {});
  const id = await postgres.query('SELECT pg_backend_pid() AS pid');
  return [
    new Session('bank_pg', postgres, id.rows[0].pid,
                async (sql, values) => (await postgres.query(sql, values)).rowCount),
    new Session('bank_my', mariadb, mariadb.threadId,
                async (sql, values) => (await mariadb.query(sql, values))[0].affectedRows)];
}

function agentsBranches(options) {
  return [new AgentBranch('bank_pg', '--postgres-agent', options['postgres-agent']),
          new AgentBranch('bank_my', '--mariadb-agent', options['mariadb-agent'])];
}

async function transfer({coordinator, holdMs, ...order}, options) {
  const threePhase = options.protocol === '3pc';
  const branches = threePhase ? agentsBranches(options) : await ownSessions(order);
  const call = connect('TransactionService', coordinator);

  // Begin changes no data, so it is safe to retry. Each retry starts a new transaction.
  const begun = await call('Begin', {
    label: 'transfer.js', branches: branches.map((branch) => branch.planned()),
    protocol: threePhase ? 'PROTOCOL_THREE_PHASE' : 'PROTOCOL_UNSPECIFIED'});
  if (threePhase && begun.protocol !== 'PROTOCOL_THREE_PHASE') {
    throw new Error('--protocol is 3pc, but the coordinator is too old for it: upgrade it');
  }
  let done;
  try {
    await all(branches.map((branch, i) => branch.begin(begun.branches[i], begun.remaining_ms)));
    done = await work(...branches, order);
    if (!done) console.error('no such account, or not enough money');
    if (done) await all(branches.map((branch) => branch.prepare()));
  } catch (error) {
    // MariaDB and MySQL can prepare a branch after a failed statement, so roll back explicitly.
    done = false;
    console.error(error.message);
  }
  if (done && holdMs > 0) {
    console.log(threePhase ? 'executed' : 'prepared', begun.gtrid);
    await sleep(holdMs);
  }
  if (!done) await Promise.all(branches.map((branch) => branch.abandon()));
  const reply = await ask(call, done ? 'Commit' : 'Rollback', {gtrid: begun.gtrid});
  if (reply) await finish(call, branches, reply.outcome);
  await Promise.allSettled(branches.map((branch) => branch.close()));
  if (!reply) return console.log(`UNKNOWN: check later with assentctl show ${begun.gtrid}`), 3;
  console.log(reply.outcome, reply.abort ? reply.abort.message : '');
  return reply.outcome === 'OUTCOME_COMMITTED' ? 0 : 1;
}

const USAGE = `usage: transfer.js COORDINATOR POSTGRESQL_URL MYSQL_URL FROM TO AMOUNT [HOLD_MS]
    HOLD_MS               pause before Commit, to leave time to kill a process
    --protocol 2pc|3pc    3pc: three-phase commit, on agent-held sessions; the
                          database URLs are then ignored (default: 2pc)
    --postgres-agent HOST:PORT, --mariadb-agent HOST:PORT    required with 3pc`;

function readArguments() {
  // A leading space keeps parseArgs from reading a negative number as an option; Number ignores it.
  const args = process.argv.slice(2).map((word) => /^-\d/.test(word) ? ` ${word}` : word);
  const {values, positionals} = parseArgs({args, allowPositionals: true, options: {
    'protocol': {type: 'string', default: '2pc'},
    'postgres-agent': {type: 'string'}, 'mariadb-agent': {type: 'string'}}});
  if (positionals.length < 6 || positionals.length > 7) throw new Error('pass 6 or 7 arguments');
  if (!['2pc', '3pc'].includes(values.protocol)) {
    throw new Error(`--protocol is ${values.protocol}: use 2pc or 3pc`);
  }
  for (const agent of values.protocol === '3pc' ? ['postgres-agent', 'mariadb-agent'] : []) {
    const address = values[agent] || 'missing';
    if (!/^[^\s/]+:\d+$/.test(address)) {
      throw new Error(`--${agent} is ${address}: with --protocol 3pc, pass the HOST:PORT on ` +
                      'which that agent listens');
    }
  }
  const [coordinator, postgresqlUrl, mysqlUrl, from, to, amount, hold = '0'] = positionals;
  return [{coordinator, postgresqlUrl, mysqlUrl, from: Number(from), to: Number(to),
           amount: Number(amount), holdMs: Number(hold)}, values];
}

let parsed;
try {
  parsed = readArguments();
} catch (error) {
  console.error(`${error.message}\n${USAGE}`);
  process.exit(2);
}
transfer(...parsed).then((code) => process.exit(code), (error) => {
  console.error(error);
  process.exit(1);
});
