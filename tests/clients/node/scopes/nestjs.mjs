// nestAdapter in an application of NestJS, with TypeORM on both databases.
import 'reflect-metadata';
import assert from 'node:assert/strict';
import {ClsPluginTransactional, Propagation, Transactional, TransactionHost} from '@nestjs-cls/transactional';
import {Module} from '@nestjs/common';
import {NestFactory} from '@nestjs/core';
import {ClsModule} from 'nestjs-cls';
import {withTypeorm} from '../frameworks/models.mjs';
import {assertKept, client, fail, ignore, insert, nestAdapter, RESOURCES, test} from '../system/fixture.mjs';
import {assertBoth} from './fixture.mjs';
import {open} from './models.mjs';

const write = (resource, id) => TransactionHost.getInstance(resource).tx.query(insert(id));

/** A decorated method that inserts a row, and then calls `end`. */
function service(resource, propagation = Propagation.Required) {
  const method = {value: (id, end = ignore) => write(resource, id).then(() => end())};
  Transactional(resource, propagation)({}, 'method', method);
  return method.value;
}

async function start(t) {
  const sources = {};
  for (const resource of RESOURCES) sources[resource] = (await open(t, withTypeorm, resource)).source;
  class Databases {}
  class Application {}
  Module({providers: RESOURCES.map((one) => ({provide: one, useValue: sources[one]})), exports: RESOURCES})(Databases);
  const plugins = RESOURCES.map((resource) => new ClsPluginTransactional(
    {connectionName: resource, imports: [Databases], adapter: nestAdapter({client, resource, sourceToken: resource})}));
  Module({imports: [ClsModule.forRoot({plugins})]})(Application);
  const application = await NestFactory.createApplicationContext(Application, {logger: false, abortOnError: false});
  t.after(() => application.close());
  return sources;
}

const [order, reserve] = RESOURCES.map((resource) => service(resource));

test('NestJS: services and scopes commit together, however they nest', async (t) => {
  const sources = await start(t);
  const scope = (work) => client.scope(sources, work);
  const nestings = [
    (id, end) => order(id, () => reserve(id).then(end)),
    (id, end) => scope(({bank_my}) => order(id).then(() => bank_my.query(insert(id))).then(end)),
    (id, end) => order(id, () => scope(({bank_my}) => bank_my.query(insert(id))).then(end)),
    (id, end) => scope(() => Promise.all(RESOURCES.map((resource) => write(resource, id))).then(end)),
  ];
  for (const [id, nesting] of nestings.entries()) {
    await assert.rejects(nesting(10 + id, fail), /mine/);
    await nesting(id, ignore);
  }
  await assertBoth([0, 1, 2, 3]);
});

test('NestJS: the propagations keep their meaning', async (t) => {
  await start(t);
  const [nested, independent, without] =
    [Propagation.Nested, Propagation.RequiresNew, Propagation.NotSupported].map((one) => service('bank_pg', one));
  await order(1, () => assert.rejects(nested(7, fail), /mine/).then(() => nested(2)));
  await assert.rejects(order(8, () => order(9).then(() => independent(3)).then(() => without(4)).then(fail)), /mine/);
  await write('bank_pg', 5);
  await assertKept('bank_pg', [1, 2, 3, 4, 5]);
});
