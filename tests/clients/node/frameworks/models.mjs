// The same model code in each framework, with a pool of two connections. `local` is the framework's transaction object.
import {eq} from 'drizzle-orm';
import {int, mysqlTable} from 'drizzle-orm/mysql-core';
import {drizzle as drizzleMysql} from 'drizzle-orm/mysql2';
import {drizzle as drizzlePg} from 'drizzle-orm/node-postgres';
import {integer, pgTable} from 'drizzle-orm/pg-core';
import knex from 'knex';
import {Kysely, MysqlDialect, PostgresDialect} from 'kysely';
import mysql from 'mysql2';
import pg from 'pg';
import {DataTypes, Sequelize} from 'sequelize';
import {DataSource, EntitySchema} from 'typeorm';
import {HANG_TIMEOUT_MS, MARIADB_URL, POSTGRESQL_URL} from '../system/fixture.mjs';

const urlOf = (postgres) => postgres ? POSTGRESQL_URL : MARIADB_URL;
const poolOf = (postgres, url) => postgres ? new pg.Pool({connectionString: url, max: 2}) :
  mysql.createPool({uri: url, connectionLimit: 2});

export function withKnex(postgres, url = urlOf(postgres)) {
  const db = knex({client: postgres ? 'pg' : 'mysql2', connection: url, pool: {min: 0, max: 2}});
  return {
    source: db, close: () => db.destroy(),
    add: async (id, local = db) => local('items').insert({id, n: 0}),
    get: async (local = db) => (await local('items').first()).n,
    set: (n, local = db) => local('items').update({n}),
    transaction: (work, isolationLevel) => db.transaction(work, {isolationLevel}),
  };
}

export function withKysely(postgres, url = urlOf(postgres)) {
  const pool = poolOf(postgres, url);
  const db = new Kysely({dialect: new (postgres ? PostgresDialect : MysqlDialect)({pool})});
  return {
    source: pool, db, close: () => db.destroy(),
    add: (id, local = db) => local.insertInto('items').values({id, n: 0}).execute(),
    get: async (local = db) => (await local.selectFrom('items').select('n').executeTakeFirst()).n,
    set: (n, local = db) => local.updateTable('items').set({n}).execute(),
    transaction: (work, level) => (level ? db.transaction().setIsolationLevel(level) : db.transaction()).execute(work),
  };
}

export function withDrizzle(postgres, url = urlOf(postgres)) {
  const [drizzle, table, column] = postgres ? [drizzlePg, pgTable, integer] : [drizzleMysql, mysqlTable, int];
  const db = drizzle(poolOf(postgres, url));
  const items = table('items', {id: column('id'), n: column('n')});
  return {
    source: db, close: () => db.$client.end(),
    add: async (id, local = db) => local.insert(items).values({id, n: 0}),
    get: async (local = db) => (await local.select().from(items))[0].n,
    set: (n, local = db) => local.update(items).set({n}).where(eq(items.id, 1)),
    transaction: (work, isolationLevel) => db.transaction(work, isolationLevel && {isolationLevel}),
  };
}

export async function withTypeorm(postgres, url = urlOf(postgres), options = {}) {
  const Item = new EntitySchema({name: 'items', columns: {id: {type: 'int', primary: true}, n: {type: 'int'}}});
  const db = await new DataSource(
    {type: postgres ? 'postgres' : 'mariadb', url, entities: [Item], poolSize: 2, ...options}).initialize();
  return {
    source: db, close: () => db.destroy(),
    add: (id, local) => local ? local.insert(Item, {id, n: 0}) : db.getRepository(Item).save({id, n: 0}),
    get: async (local = db.manager) => (await local.findOneBy(Item, {id: 1})).n,
    set: (n, local = db.manager) => local.update(Item, 1, {n}),
    transaction: (work, level) => level ? db.transaction(level.toUpperCase(), work) : db.transaction(work),
    onCommit: (hook) => db.subscribers.splice(0, 1, {afterTransactionCommit: hook}),
  };
}

export function withSequelize(postgres, url = urlOf(postgres), options = {}) {
  const db = new Sequelize(url, {logging: false, pool: {max: 2}, ...options});
  const Item = db.define('item', {id: {type: DataTypes.INTEGER, primaryKey: true}, n: DataTypes.INTEGER},
    {timestamps: false});
  return {
    source: db, close: () => db.close(), Item,
    add: (id, transaction) => Item.create({id, n: 0}, {transaction}),
    get: async (transaction) => (await Item.findOne({transaction})).n,
    set: (n, transaction) => Item.update({n}, {where: {id: 1}, transaction}),
    transaction: (work, level) => db.transaction({isolationLevel: level?.toUpperCase()}, work),
    onCommit: (hook, transaction) => transaction.afterCommit(hook),
  };
}

// This driver's default connect timeout is one second, which a busy machine exceeds.
export const withSequelizeMariadb = () => withSequelize(false, MARIADB_URL.replace('mysql:', 'mariadb:'),
  {dialectOptions: {connectTimeout: HANG_TIMEOUT_MS}});
