// MikroORM as a model of frameworks/models.mjs.
import {randomUUID} from 'node:crypto';
import {EntitySchema} from '@mikro-orm/core';
import {MikroORM as MysqlOrm} from '@mikro-orm/mysql';
import {MikroORM as PostgresOrm} from '@mikro-orm/postgresql';
import {MysqlDialect, PostgresDialect} from 'kysely';
import mysql from 'mysql2';
import pg from 'pg';
import {urlOf} from './models.mjs';

export async function withMikroOrm(postgres, url = urlOf(postgres)) {
  const Item = new EntitySchema(
    {name: 'Items', properties: {id: {type: 'integer', primary: true, autoincrement: false}, n: {type: 'integer'}}});
  const pool = postgres ? new pg.Pool({connectionString: url, max: 2}) :
    mysql.createPool({uri: url, connectionLimit: 2});
  const orm = await (postgres ? PostgresOrm : MysqlOrm).init({
    entities: [Item], clientUrl: url, contextName: randomUUID(), ensureDatabase: false,
    driverOptions: new (postgres ? PostgresDialect : MysqlDialect)({pool}),
  });
  return {
    source: pool, db: orm.em, Item, close: () => orm.close(),
    add: (id, local = orm.em.fork()) => local.insert(Item, {id, n: 0}),
    get: async (local = orm.em.fork()) => (await local.findOne(Item, 1, {refresh: true})).n,
    set: (n, local = orm.em.fork()) => local.nativeUpdate(Item, 1, {n}),
    transaction: (work) => orm.em.transactional(work),
    onCommit: (hook, local) => local.getEventManager().registerSubscriber({afterTransactionCommit: hook}),
  };
}
