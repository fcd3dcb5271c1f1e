// Compiled as CommonJS and as an ES module, never run: the integrations keep the frameworks' types.
import {AtomicityViolatedError, Client, currentTransaction, outside, type NamedLock} from 'assent';
import {drizzle} from 'drizzle-orm/node-postgres';
import express from 'express';
import knex, {type Knex} from 'knex';
import {Kysely, PostgresDialect} from 'kysely';
import pg from 'pg';
import {Sequelize} from 'sequelize';
import {DataSource} from 'typeorm';

export async function main(client: Client): Promise<unknown[]> {
  const orders: Knex = client.attach('a', knex({}), {isolation: 'SERIALIZABLE'});
  await client.attach('b', new Sequelize('')).authenticate();
  await client.attach('c', new DataSource({type: 'postgres'})).initialize();
  client.attach('d', drizzle('')).select();
  const dialect = new PostgresDialect({pool: client.attach('e', new pg.Pool())});
  express().use(client.middleware({failsOn: (status) => status !== 404}));
  await client.transaction({connections: {orders}}, (tx) => tx.connections.orders('items').select());
  const joined: number = await client.join('', () => outside(() => 7), {key: 'k'});
  const sources = {
    a: orders, b: new Sequelize(''), c: new DataSource({type: 'postgres'}), d: drizzle(''), e: new pg.Pool(),
    f: new Kysely<{items: {id: number}}>({dialect}),
  };
  const id: number = await client.scope(sources, async ({a, b, c, d, e, f}, tx) => {
    b.afterCommit(() => undefined);
    await Promise.all([a.executionPromise, c.save([]), e.query(''), tx.promote()]);
    if (f.isTransaction) d.rollback();
    return (await f.selectFrom('items').select('id').executeTakeFirstOrThrow()).id;
  }, {transactionOptions: {a: {readOnly: true}}, context: process.env.CONTEXT});
  express().use(({headers}) =>
    client.scope(sources, () => id, {context: headers['assent-transaction'], key: headers['idempotency-key']}));
  await client.scope(sources, () => id, {context: new Headers().get('assent-transaction'), key: null});
  // @ts-expect-error: a transaction of Sequelize has no such method.
  await client.scope(sources, ({b}) => b.authenticate());
  // @ts-expect-error: there is no such source.
  await client.scope(sources, () => id, {transactionOptions: {z: {}}});
  const lock: NamedLock = await client.lock('a');
  const token: bigint | undefined = await currentTransaction()?.lock('a');
  // @ts-expect-error: the option is called key.
  await client.join('', () => 7, {clientKey: 'k'});
  return [dialect, joined, lock, token, AtomicityViolatedError];
}
