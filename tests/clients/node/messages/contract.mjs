// The guarantees of publish in the scopes of each framework.
import assert from 'node:assert/strict';
import {withoutServers} from '../scopes/fixture.mjs';
import {open} from '../scopes/models.mjs';
import {fail, ignore} from '../system/fixture.mjs';
import {assertExact, assertStored, stored, test} from './fixture.mjs';

/** Commits 'first' and 'kept', and undoes the other messages. */
async function publishWithRollbacks(client, resource, source, {add = ignore, transaction} = {}) {
  const scope = (work) => client.scope({[resource]: source}, (all) => work(all[resource]));
  const publish = (text) => client.publish('events', text);
  await assert.rejects(scope(() => publish('rolled back').then(fail)), /mine/);
  await scope(async (local) => {
    await publish('first');
    await add(1, local);
    await assert.rejects(scope(() => scope(() => publish('nested')).then(fail)), /mine/);
    await assert.rejects(scope(() => client.publish('events', NaN).catch(ignore)), /NaN/);
    if (transaction) await assert.rejects(transaction(() => publish('savepoint').then(fail)), /mine/);
    await scope(() => publish('kept'));
  });
}

/** @type {(create: Function, resource: string) => void} */
export function publishes(create, resource) {
  const name = `publish, ${create.name} on ${resource}`;
  // A pool has no transaction with a function.
  const modelOf = (model) => model.query ? {add: model.add} : model;

  test(`${name}: messages are stored exactly, while Assent is stopped`, async (t) => {
    const [alone, {source}] = [await withoutServers(t, {safeguards: true}), await open(t, create, resource)];
    await assertExact(resource, (work) => alone.scope({[resource]: source}, (_, tx) => work(tx)));
  });

  test(`${name}: rollbacks undo messages, also in the test mode`, async (t) => {
    t.mock.method(process, 'emitWarning', ignore);
    const model = await open(t, create, resource);
    const testing = await withoutServers(t, {safeguards: true, testMode: true});
    const recorded = () => testing.publishedMessages().map(({payload}) => payload);
    await assert.rejects(model.transaction(async (wrapping) => {
      await publishWithRollbacks(testing, resource, wrapping);
      throw new Error('end of the test');
    }), /end of the test/);
    assert.deepEqual(recorded(), ['first', 'kept']);
    testing.clearPublishedMessages();
    await publishWithRollbacks(testing, resource, model.source, {...modelOf(model), add: ignore});
    assert.deepEqual([recorded(), await stored(resource)], [['first', 'kept'], []]);
    await publishWithRollbacks(await withoutServers(t, {safeguards: true}), resource, model.source, modelOf(model));
    await assertStored(resource, ['first', 'kept'], [1]);
  });
}
