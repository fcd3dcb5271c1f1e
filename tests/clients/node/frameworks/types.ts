// Compiled as CommonJS and as an ES module, never run: the integrations keep the frameworks' types.
import {AtomicityViolatedError, Client, currentTransaction, outside, type NamedLock} from 'assent';
import {drizzle} from 'drizzle-orm/node-postgres';
import express from 'express';
import knex, {type Knex} from 'knex';
import {PostgresDialect} from 'kysely';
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
  const lock: NamedLock = await client.lock('a');
  const token: bigint | undefined = await currentTransaction()?.lock('a');
  // @ts-expect-error: the option is called key.
  await client.join('', () => 7, {clientKey: 'k'});
  return [dialect, joined, lock, token, AtomicityViolatedError];
}
