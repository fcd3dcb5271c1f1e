// Pools that select a tenant, in a transaction whose calls have several. A tenant is a value of a session variable.
import assert from 'node:assert/strict';
import {AsyncLocalStorage} from 'node:async_hooks';
import {CompiledQuery, Kysely, PostgresDialect} from 'kysely';
import pg from 'pg';
import {withDrizzle, withKnex, withSequelize, withTypeorm} from '../frameworks/models.mjs';
import {ABORTED, assertKept, client, gate, ignore, insert, POSTGRESQL_URL, test} from '../system/fixture.mjs';
import {withCallbackPool, withPool} from './models.mjs';
import {overHttp, stockOf} from './parking-contract.mjs';

const tenants = new AsyncLocalStorage();
const tenant = () => tenants.getStore();
const selection = () => `SET app.tenant = '${tenant() ?? 0}'`;
const select = (connection) => connection.query(selection());
const selectInMariadb = (connection) => connection.query(`SET @tenant = ${tenant() ?? 0}`);
const TENANT = {bank_pg: "current_setting('app.tenant')::int", bank_my: '@tenant'};

function wrap(owner, method) {
  const original = owner[method].bind(owner);
  owner[method] = async (...args) => {
    const obtained = await original(...args);
    await select(Array.isArray(obtained) ? obtained[0] : obtained);
    return obtained;
  };
}

/** `change` sets the source up before the client manages it. */
const changed = (create, change) => async (postgres) => {
  const model = await create(postgres);
  change(model.source);
  return model;
};

class TenantPool extends pg.Pool {
  async connect() {
    const connection = await super.connect();
    await select(connection);
    return connection;
  }
}

function withSubclass() {
  const source = new TenantPool({connectionString: POSTGRESQL_URL});
  return {source, close: () => source.end()};
}

function withReservingKysely(follow) {
  const source = new pg.Pool({connectionString: POSTGRESQL_URL});
  const onReserveConnection = (connection) => follow(connection.executeQuery(CompiledQuery.raw(selection())));
  const db = new Kysely({dialect: new PostgresDialect({pool: source, onReserveConnection})});
  return {source, db, close: () => db.destroy()};
}

/** Inserts a row whose id is ten times the session's tenant, plus `n`. */
function write(local, n, resource = 'bank_pg') {
  const sql = insert(`10 * ${TENANT[resource]} + ${n}`);
  if (local.executeQuery) return local.executeQuery(CompiledQuery.raw(sql));
  if (local.sequelize) return local.sequelize.query(sql, {transaction: local});
  if (local.select && local.execute) return local.execute(sql);
  return local.isTransaction ? local.raw(sql) : (local.promise?.() ?? local).query(sql);
}

/** One transaction with a call for each tenant. It ignores their failures. */
const order = ({call, caller}, ids, resource) => caller.scope({}, async () => {
  for (const [n, id] of ids.entries()) {
    await tenants.run(id, () => call(async (local) => { await write(local, n, resource); })).catch(ignore);
  }
});

const AT_CHECKOUT = {
  'a listener of pg': [changed(withPool, (pool) => pool.on('acquire', select))],
  'a wrapper of pg': [changed(withPool, (pool) => wrap(pool, 'connect'))],
  'a subclass of pg': [withSubclass],
  "a listener of Drizzle's pool": [changed(withDrizzle, (db) => db.$client.on('acquire', select))],
  'a listener of mysql2': [changed(withCallbackPool, (pool) => pool.on('acquire', selectInMariadb)), 'bank_my'],
  'a listener of mysql2/promise': [changed(withPool, (pool) => pool.on('acquire', selectInMariadb)), 'bank_my'],
  'a wrapper of Knex': [changed(withKnex, (db) => wrap(db.client, 'acquireConnection'))],
  'a listener of Knex': [changed(withKnex, (db) =>
    client.manage(db).client.pool.on('acquireSuccess', (_, connection) => select(connection)))],
  'a wrapper of Sequelize': [changed(withSequelize, (db) => wrap(db.connectionManager, 'getConnection'))],
  'a wrapper of TypeORM': [changed(withTypeorm, (db) => wrap(db.driver, 'obtainMasterConnection'))],
  "a listener of TypeORM's pool": [changed(withTypeorm, (db) => db.driver.master.on('acquire', select))],
};

/** The cases of libraries whose oldest supported version lacks the hook. @type {() => void} */
export function testNewestHooks() {
  refuses('a hook of Sequelize', changed(withSequelize, (db) => db.addHook('afterPoolAcquire', select)));

  test("tenants: Kysely's onReserveConnection selects each call's own, also in concurrent calls", async (t) => {
    // The first call pauses between its selection and its first statement, until the second has sent its own.
    const [selected, sent] = [gate(), gate()];
    const stock = await stockOf(t, () => withReservingKysely(async (selecting) => {
      if (tenant() === 2) setImmediate(sent.open);
      await selecting;
      selected.open();
      await sent;
    }), 'bank_pg');
    const call = (id) => tenants.run(id, () => stock.call(async (local) => { await write(local, 0); }));
    await stock.caller.scope({}, () => Promise.all([call(1), selected.then(() => call(2))]));
    await assertKept('bank_pg', [10, 20]);
  });
}

function refuses(name, create, resource = 'bank_pg') {
  test(`tenants: ${name} serves one call, or the calls of one declared tenant`, async (t) => {
    const undeclared = await stockOf(t, create, resource);
    await assert.rejects(order(undeclared, [1, 2], resource), {...ABORTED, message: /may select a tenant/});
    await order(undeclared, [3], resource);
    const declared = await stockOf(t, create, resource, {tenant});
    await assert.rejects(order(declared, [1, 2], resource), {...ABORTED, message: /for another tenant/});
    await assert.rejects(order(declared, [1, undefined], resource), {...ABORTED, message: /for another tenant/});
    await order(declared, [4, 4], resource);
    await assertKept(resource, [30, 40, 41]);
  });
}

for (const [name, setUp] of Object.entries(AT_CHECKOUT)) refuses(name, ...setUp);

for (const [create, change] of [
  [withPool, (pool) => wrap(pool.on('acquire', () => undefined), 'connect')],  // That listener is one for metrics.
  [withKnex, (db) => wrap(db.client, 'acquireConnection')],
  [withSequelize, (db) => wrap(db.connectionManager, 'getConnection')],
  [withTypeorm, (db) => wrap(db.driver, 'obtainMasterConnection')],
]) {
  test(`tenants: a wrapper that follows client.manage selects each call's own in ${create.name}`, async (t) => {
    const stock = await stockOf(t, create, 'bank_pg');
    change(stock.source);
    await order(stock, [1, 2, 1]);
    await assertKept('bank_pg', [10, 12, 21]);
  });
}

test('tenants: the scopes and reads of one request are checked too, even if it catches the error', async (t) => {
  const stock = await stockOf(t, ...AT_CHECKOUT['a listener of pg'], 'bank_pg', {tenant});
  const {caller, request, scope} = await overHttp(t, stock, 'bank_pg');
  const add = (n) => scope((local) => write(local, n));
  const handle = (id, second) => caller.scope({}, () => request(async () => {
    await tenants.run(1, add, 0);
    await tenants.run(id, second).catch(ignore);
  }).catch(ignore));
  await assert.rejects(handle(2, () => add(1)), /for another tenant/);
  await assert.rejects(handle(2, () => stock.get()), /for another tenant/);
  await assert.rejects(handle({}, () => add(1)), /has returned an object/);
  await handle(1, () => add(1));
  await assertKept('bank_pg', [10, 11]);
});
