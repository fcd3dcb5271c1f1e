// One variant of the benchmark: a framework's plain transaction, a scope, or the XA statements of a scope without
// Assent. It measures once for each message of its parent.
import {randomUUID} from 'node:crypto';
import {createRequire} from 'node:module';

const require = createRequire(import.meta.url);
const {framework, variant, postgres, url, prismaClient, workers} = JSON.parse(process.argv[2]);
const client = variant === 'scope' ? new (require('../../../../clients/node/dist/index.js').Client)() : undefined;

/** Replaces the BEGIN and COMMIT that a framework sends to MariaDB. */
function sendXa(connection) {
  const {query} = connection;
  let xid;
  const replace = (sql) => {
    if (/^begin$/i.test(sql)) return `XA START ${xid = `'${randomUUID().replaceAll('-', '')}','bank_my',1`}`;
    return /^commit$/i.test(sql) ? `BEGIN NOT ATOMIC XA END ${xid}; XA COMMIT ${xid} ONE PHASE; END` : sql;
  };
  connection.query = (first, ...rest) =>
    query.call(connection, first.sql ? {...first, sql: replace(first.sql)} : replace(first), ...rest);
  return connection;
}

function prepare(pool) {
  if (variant !== 'xa') return client?.manage(pool) ?? pool;
  const {getConnection} = pool;
  pool.getConnection = () => getConnection.call(pool).then(sendXa);
  return pool;
}

const pgPool = () => prepare(new (require('pg').Pool)({connectionString: url}));

function prisma() {
  const adapter = postgres ? new (require('@prisma/adapter-pg').PrismaPg)(pgPool()) :
    new (require('@prisma/adapter-mariadb').PrismaMariaDb)(
      prepare(require('mariadb').createPool(url.replace('mysql:', 'mariadb:'))));
  const db = new (require(prismaClient).PrismaClient)({adapter});
  return {
    db, transaction: (work) => db.$transaction(work),
    read: (tx, id) => tx.items.findUniqueOrThrow({where: {id}}),
    write: (tx, id) => tx.items.updateMany({where: {id}, data: {n: {increment: 1}}}),
  };
}

function drizzle() {
  const {eq, sql} = require('drizzle-orm');
  const {pgTable, integer, mysqlTable, int} = require(postgres ? 'drizzle-orm/pg-core' : 'drizzle-orm/mysql-core');
  const items = postgres ? pgTable('items', {id: integer(), n: integer()}) : mysqlTable('items', {id: int(), n: int()});
  const db = postgres ? require('drizzle-orm/node-postgres').drizzle(pgPool()) :
    require('drizzle-orm/mysql2').drizzle(prepare(require('mysql2/promise').createPool(url)));
  return {
    db, transaction: (work) => db.transaction(work),
    read: (tx, id) => tx.select().from(items).where(eq(items.id, id)),
    write: (tx, id) => tx.update(items).set({n: sql`${items.n} + 1`}).where(eq(items.id, id)),
  };
}

const model = framework === 'Prisma' ? prisma() : drizzle();
const resource = postgres ? 'bank_pg' : 'bank_my';
const transaction = client ? (work) => client.scope({[resource]: model.db}, (all) => work(all[resource])) :
  model.transaction;

/** Returns transactions per second, and this process's CPU microseconds for one. */
async function measure({workload, ms = Infinity, transactions = Infinity}) {
  const [start, cpuBefore] = [performance.now(), process.cpuUsage()];
  let count = 0;
  await Promise.all(Array.from({length: workers}, async (_, id) => {
    for (; count < transactions && performance.now() - start < ms; ++count) {
      await transaction(async (tx) => await model[workload](tx, id));
    }
  }));
  const {user, system} = process.cpuUsage(cpuBefore);
  return {rate: 1000 * count / (performance.now() - start), cpu: (user + system) / count};
}

process.on('message', async (request) => process.send(await measure(request)));
process.on('disconnect', () => process.exit());
