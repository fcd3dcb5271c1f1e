// All tests of publish. They install an outbox, so they have a cluster of their own.
import 'reflect-metadata';
import './oldest.mjs';
import assert from 'node:assert/strict';
import {ClsPluginTransactional, Transactional, TransactionHost} from '@nestjs-cls/transactional';
import {Module} from '@nestjs/common';
import {NestFactory} from '@nestjs/core';
import {ClsModule} from 'nestjs-cls';
import {withTypeorm} from '../frameworks/models.mjs';
import {withoutServers} from '../scopes/fixture.mjs';
import {withMikroOrm} from '../scopes/mikro-orm.mjs';
import {open} from '../scopes/models.mjs';
import {withPrisma} from '../scopes/prisma.mjs';
import {fail, ignore, insert, nestAdapter, RESOURCES} from '../system/fixture.mjs';
import {publishes} from './contract.mjs';
import {assertStored, test} from './fixture.mjs';

/** Returns a decorated method that inserts a row, publishes its id, and then calls `end`. */
async function startNest(t, client, resource, source) {
  class Database {}
  class Application {}
  Module({providers: [{provide: resource, useValue: source}], exports: [resource]})(Database);
  const adapter = nestAdapter({client, host: TransactionHost, resource, sourceToken: resource, closeClient: false});
  const plugins = [new ClsPluginTransactional({imports: [Database], adapter})];
  Module({imports: [ClsModule.forRoot({plugins})]})(Application);
  const application = await NestFactory.createApplicationContext(Application, {logger: false, abortOnError: false});
  t.after(() => application.close());
  const method = {value: async (id, end = ignore) => {
    await application.get(TransactionHost).tx.query(insert(id));
    await client.publish('events', {id});
    await end();
  }};
  Transactional()({}, 'method', method);
  return method.value;
}

for (const resource of RESOURCES) {
  for (const create of [withPrisma, withMikroOrm]) publishes(create, resource);

  test(`publish: a method of NestJS publishes on ${resource} while Assent is stopped`, async (t) => {
    const {source} = await open(t, withTypeorm, resource);
    const order = await startNest(t, await withoutServers(t, {safeguards: true}), resource, source);
    await assert.rejects(order(7, fail), /mine/);
    await order(1, () => order(2));
    await assertStored(resource, ['{"id":1}', '{"id":2}'], [1, 2]);
  });
}

test('publish: the test mode records the messages of NestJS on SQLite', async (t) => {
  t.mock.method(process, 'emitWarning', ignore);
  const testing = await withoutServers(t, {testMode: true, safeguards: true});
  const {source, transaction, close} = await withTypeorm(false, '', {type: 'sqljs', synchronize: true});
  t.after(close);
  const order = await startNest(t, testing, 'orders', source);
  await assert.rejects(order(7, fail), /mine/);
  await order(1, () => assert.rejects(transaction(() => order(8, fail)), /mine/));
  assert.deepEqual(testing.publishedMessages().map(({payload}) => payload), [{id: 1}]);
});
