// The guarantees of the option safeguards for every kind of source.
import assert from 'node:assert/strict';
import {assertKept, fail, ignore, outside, test} from '../system/fixture.mjs';
import {guarded, otherThan, withoutServers} from './fixture.mjs';
import {open, withPool} from './models.mjs';

export const BYPASSED = /has bypassed the enclosing client\.scope/;
export const ENCLOSED = /independently of the enclosing transaction/;

/** Sets the framework's own savepoint in a transaction object. Undefined for Kysely, which has no such function. */
function savepointIn(local) {
  if (local.sequelize) return (work) => local.sequelize.transaction({transaction: local}, work);
  return local.selectFrom ? undefined : (work) => (local.$transaction ?? local.transactional ?? local.transaction)
    .call(local, work);
}

/** `nests`: the framework's own transaction has a function. @type {(create: Function, resource: string) => void} */
export function safeguards(create, resource, nests = true) {
  const other = otherThan(resource);
  for (const testMode of [false, true]) {
    const title = `safeguards, ${resource} ${create.name}${testMode ? ', test mode' : ''}`;
    const scenario = (name, body) => test(`${title}: ${name}`, async (t) => {
      if (testMode) t.mock.method(process, 'emitWarning', ignore);
      const by = testMode ? await withoutServers(t, {testMode, safeguards: true}) : guarded;
      const [model, second] = [await open(t, create, resource), await open(t, withPool, other)];
      const scope = (work) =>
        by.scope({[resource]: model.source, [other]: second.source}, (all) => work(all[resource], all[other]));
      by.manage(model.source);
      await body({...model, second, scope});
    });

    scenario('a write that bypasses the scope is refused, and a read is not', async ({add, get, set, scope}) => {
      await scope(async () => {
        await outside(() => add(1));
        assert.equal(await get(), 0);
      });
      for (const write of [() => add(7), () => set(7)]) {
        await assert.rejects(scope((mine) => add(8, mine).then(write).catch(ignore)), BYPASSED);
      }
      assert.equal(await get(), 0);
      await assertKept(resource, [1]);
    });

    scenario('a scope inside a plain transaction is refused', async ({add, scope, source, transaction}) => {
      const put = (id) => scope((mine) => add(id, mine));
      await transaction(async (local) => {
        await assert.rejects(put(7), ENCLOSED);
        // MikroORM's own context extends into outside().
        await outside(() => source.fork ? add(1, source.fork()) : put(1));
        await add(2, local);
      });
      await put(3);
      await assertKept(resource, [1, 2, 3]);
    });

    if (!nests) continue;
    scenario("the framework's own transaction is a savepoint", async ({add, second, scope, transaction}) => {
      await assert.rejects(scope(() => transaction((local) => add(7, local)).then(fail)), /mine/);
      await scope(async (mine, theirs) => {
        const both = (id, end) => transaction((local) => add(id, local).then(() => second.add(id, theirs)).then(end));
        await assert.rejects(both(8, () => add(9, mine).then(fail)), /mine/);
        assert.equal(await both(1, () => scope((inner) => add(2, inner)).then(() => 'result')), 'result');
        const saved = savepointIn(mine) ?? transaction;
        const results = await Promise.allSettled([[10, fail], [3, ignore]].map(([id, end]) =>
          saved((local) => add(id, local).then(() => second.add(id, theirs)).then(end))));
        assert.deepEqual(results.map(({reason}) => reason?.message), ['mine', undefined]);
      });
      await assertKept(resource, [1, 2, 3]);
      await assertKept(other, [1, 3]);
    });
  }
}
