// publish with the oldest modules, which include neither Prisma, MikroORM nor NestJS.
import assert from 'node:assert/strict';
import express from 'express';
import mysql from 'mysql2/promise';
import pg from 'pg';
import * as models from '../frameworks/models.mjs';
import {guarded, otherThan, withoutServers} from '../scopes/fixture.mjs';
import {open, urlOf, withCallbackPool, withPool} from '../scopes/models.mjs';
import {callerOf, listen} from '../scopes/services.mjs';
import {acknowledge, client, fail, ignore, insert, MARIADB_URL, observe, RESOURCES, rowsOf, test as plainTest}
  from '../system/fixture.mjs';
import {publishes} from './contract.mjs';
import {assertExact, assertStored, stored, test} from './fixture.mjs';

const {withDrizzle, withKnex, withKysely, withSequelize, withTypeorm} = models;
const REMEDY = {name: 'StatementError', message: /resource init bank_.. --outbox`, with --upgrade .* grant EXECUTE/};

/** A single connection, whose settings would alter text in SQL. */
async function connect(t, resource) {
  const postgres = resource === 'bank_pg';
  const connection = postgres ? new pg.Client(urlOf(true)) :
    await mysql.createConnection({uri: MARIADB_URL, charset: 'latin1_swedish_ci'});
  t.after(() => connection.end());
  if (postgres) await connection.connect();
  await connection.query(postgres ? "SET standard_conforming_strings = off; SET search_path = ''" :
    "SET sql_mode = 'NO_BACKSLASH_ESCAPES,ANSI_QUOTES'");
  return connection;
}

async function openBoth(t) {
  const [orders, stock] = await Promise.all(RESOURCES.map((resource) => open(t, withPool, resource)));
  return {bank_pg: orders.source, bank_my: stock.source};
}

// These precede the installation of the outbox.
for (const resource of RESOURCES) {
  plainTest(`publish: the error of ${resource} without an outbox names the remedy`, async (t) => {
    const {source} = await open(t, withKnex, resource);
    await assert.rejects(guarded.scope({[resource]: source}, () => guarded.publish('events', '')), REMEDY);
    await assert.rejects(client.transaction((tx) => tx.publish('events', '', {resource})), REMEDY);
  });
}

publishes(withCallbackPool, 'bank_my');

for (const resource of RESOURCES) {
  const postgres = resource === 'bank_pg';
  for (const create of [withPool, withDrizzle, withKnex, withKysely, withSequelize, withTypeorm]) {
    publishes(create, resource);
  }

  test(`publish: messages are stored exactly through the agent of ${resource}`,
    () => assertExact(resource, (work) => client.transaction(work)));

  test(`publish: messages are stored exactly on a connection to ${resource} with unusual settings`, async (t) => {
    const connections = {[resource]: await connect(t, resource)};
    await assertExact(resource, (work) => client.transaction({connections}, work));
  });

  test(`publish: messages are stored exactly through another driver for ${resource}`, async (t) => {
    const inner = await connect(t, resource);
    const [{id}] = rowsOf(await inner.query(`SELECT ${postgres ? 'pg_backend_pid' : 'CONNECTION_ID'}() AS id`));
    const own = {connectionId: id, run: (sql) => inner.query(sql).then(rowsOf), close: ignore};
    await assertExact(resource, (work) => client.transaction({connections: {[resource]: own}}, work));
  });

  test(`publish: a user of ${resource} without the grant gets the remedy`, async (t) => {
    const user = postgres ? 'clerk' : "clerk@'127.0.0.1'";
    await observe(resource, `CREATE USER ${user}`);
    if (!postgres) await observe(resource, `GRANT SELECT ON bank.* TO ${user}`);
    const {source} = await open(t, withPool, resource, urlOf(postgres).replace(/\w+@/, 'clerk@'));
    await assert.rejects(guarded.scope({[resource]: source}, () => guarded.publish('events', '')), REMEDY);
  });

  test(`publish: other errors of ${resource} are those of a statement`, async (t) => {
    const sources = {[resource]: (await open(t, withPool, resource)).source};
    const publish = (destination) => guarded.publish(destination, 'text', {resource});
    const UNKNOWN = {message: /unknown destination "other"/, [postgres ? 'code' : 'sqlState']: '42704'};
    await guarded.scope(sources, async () => {
      await assert.rejects(guarded.scope(sources, () => publish('other')), UNKNOWN);
      await publish('events');
    });
    await assert.rejects(guarded.transaction(() => publish('other').catch(ignore)), {sqlState: '42704'});
    await assert.rejects(guarded.scope(sources, () => void publish('events').catch(ignore)), /still running/);
    t.mock.method(process, 'emitWarning', ignore);
    for (const by of [guarded, await withoutServers(t, {testMode: true})]) {
      await assert.rejects(by.scope(sources, (_, tx) => tx.publish('events', ''),
        {transactionOptions: {[resource]: {readOnly: true}}}), /read.only/i);
    }
    await assertStored(resource, ['text']);
  });

  test(`publish: a scope with two databases uses the outbox of ${resource}`, async (t) => {
    const [sources, other] = [await openBoth(t), otherThan(resource)];
    const scope = (id, end) => guarded.scope(sources, async (all, tx) => {
      await all[other].query(insert(id));
      await tx.publish('events', id, {resource});
      await end();
    });
    await scope(1, ignore);
    await assert.rejects(scope(2, fail), /mine/);
    await assert.rejects(scope(3, () => guarded.publish('events', '')), /each of bank_my, bank_pg/);
    await assertStored(resource, ['1']);
    await assertStored(other, [], [1]);
  });

  test(`publish: a savepoint in ${resource} undoes only its own messages, also in the test mode`, async (t) => {
    t.mock.method(process, 'emitWarning', ignore);
    const [sources, other] = [await openBoth(t), otherThan(resource)];
    const testing = await withoutServers(t, {testMode: true, safeguards: true});
    const work = async (connections, tx, [begin, rollback]) => {
      await tx.publish('events', 'before', {resource});
      await connections[resource].query(begin);
      await tx.publish('events', 'undone', {resource});
      await tx.publish('events', 'other', {resource: other});
      await connections[resource].query(rollback);
    };
    for (const by of [guarded, testing]) {
      await by.scope(sources, (all, tx) => work(all, tx, ['SAVEPOINT a', 'ROLLBACK TO SAVEPOINT a']));
      await by.transaction({connections: sources}, (tx) => work(tx.connections, tx, ['BEGIN', 'ROLLBACK']));
    }
    await assertStored(resource, ['before', 'before']);
    await assertStored(other, ['other', 'other']);
    assert.deepEqual(testing.publishedMessages().map(({payload}) => payload), ['before', 'other', 'before', 'other']);
  });

  for (const safeguards of [true, false]) {
    test(`publish: a service on ${resource} publishes with its caller; safeguards: ${safeguards}`, async (t) => {
      t.mock.method(process, 'emitWarning', ignore);
      const service = callerOf(t, [], {safeguards});
      const {source} = await open(t, withKnex, resource);
      const stock = await listen(t, express().use(service.middleware(), ({path}, response, next) => {
        service.scope({[resource]: source}, () => service.publish('events', path))
          .then(() => response.sendStatus(path === '/refused' ? 409 : 200), next);
      }));
      const caller = callerOf(t, [stock], {safeguards});
      const call = (path) => fetch(stock.url + path, {method: 'POST'}).then(acknowledge);
      await assert.rejects(caller.scope({}, () => call('/aborted').then(fail)), /mine/);
      await caller.scope({}, async () => {
        await call('/first');
        if (safeguards) await call('/refused');
        await call('/second');
      });
      await assertStored(resource, ['/first', '/second']);
    });
  }

  test(`publish: a resumed join publishes through the agent of ${resource}`, async (t) => {
    const service = callerOf(t, []);
    const stock = await listen(t, express().use(service.middleware(), ({path}, response, next) => {
      service.publish('events', path, {resource}).then(() => response.sendStatus(path === '/b' ? 409 : 200), next);
    }));
    await callerOf(t, [stock]).scope({}, async () => {
      for (const path of ['/a', '/b', '/c']) acknowledge(await fetch(stock.url + path, {method: 'POST'}));
    });
    await assertStored(resource, ['/a', '/c']);
  });
}

test('publish: a retry stores its message once, with the trace context', async (t) => {
  const {source} = await open(t, withPool, 'bank_pg');
  const traceparent = `00-${'a'.repeat(32)}-${'b'.repeat(16)}-01`;
  let attempts = 0;
  await guarded.scope({bank_pg: source}, async ({bank_pg}, tx) => {
    await tx.publish('events', ++attempts);
    if (attempts === 1) await bank_pg.query("DO $$ BEGIN RAISE SQLSTATE '40001'; END $$");
  }, {attempts: 2, traceparent});
  await client.transaction({traceparent}, (tx) => tx.publish('events', 3, {resource: 'bank_pg'}));
  await assertStored('bank_pg', ['2', '3']);
  for (const {lines} of await stored('bank_pg')) assert.match(lines[1], /^traceparent:00-a{32}-/);
});

test('publish: a source without a connection fails the scope, and an attached one is refused', async (t) => {
  const {source} = await open(t, withPool, 'bank_pg', urlOf(true).replace(/\w+$/, 'missing'));
  await assert.rejects(guarded.scope({bank_pg: source}, () => guarded.publish('events', '').catch(ignore)),
    /"missing" does not exist/);
  const own = callerOf(t, []);
  own.attach('bank_my', (await open(t, withPool, 'bank_my')).source);
  await assert.rejects(own.transaction((tx) => tx.publish('events', '', {resource: 'bank_my'})), /use client\.scope/);
});
