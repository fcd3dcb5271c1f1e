// The behavior of a parking with each framework.
import assert from 'node:assert/strict';
import express from 'express';
import {acknowledge, assertKept, currentTransaction, fail, ignore, observe, outside, test, waitUntil}
  from '../system/fixture.mjs';
import {open} from './models.mjs';
import {callerOf, HEADER, listen} from './services.mjs';

/** A model with a service and a caller. `call(work)` runs `work` in the service, as a collected call of the current
 * transaction, and acknowledges a failure.
 * @type {(t: any, create: Function, resource: string, options?: object, url?: string) => Promise<any>} */
export async function stockOf(t, create, resource, options = {}, url = undefined) {
  const service = callerOf(t, [], {service: 'stock', ...options});  // It closes before its pool.
  const model = await open(t, create, resource, url);
  service.manage(model.source);
  const call = async (work, more, source = model.source) => {
    const started = await currentTransaction().startCall();
    let receipt;
    const joining = {
      ...more, context: started.headers[HEADER], call: started.headers['assent-call'],
      onReceipt: (value) => { receipt = value; },
    };
    try {
      const result = await outside(() => service.scope({[resource]: source}, (all, tx) => work(all[resource], tx),
        joining));
      started.finish(200, receipt);
      return result;
    } catch (error) {
      started.finish(500, receipt);
      acknowledge(started);
      throw error;
    }
  };
  return {...model, service, call, caller: callerOf(t, [], {testMode: options.testMode})};
}

/** Behind the middleware. `request(work)` runs `work` as the handler, outside any scope.
 * @type {(t: any, stock: object, resource: string) => Promise<any>} */
export async function overHttp(t, {service, source}, resource) {
  let handler;
  const stock = await listen(t, express().use(service.middleware()).use((_, response) => {
    Promise.resolve().then(handler).then(() => response.end(), ({message}) => response.status(409).end(message));
  }));
  const request = async (work) => {
    handler = work;
    const response = await fetch(stock.url, {method: 'POST'});
    acknowledge(response);
    if (!response.ok) throw new Error(await response.text());
  };
  const scope = (work, options) =>
    service.scope({[resource]: source}, (all) => work(all[resource]), {transactionOptions: {[resource]: options}});
  return {caller: callerOf(t, [stock]), request, scope, call: (work) => request(() => scope(work))};
}

/** @type {(create: Function, resource: string) => void} */
export function resumes(create, resource) {
  test(`parking: ${create.name} on ${resource} sees earlier calls, and undoes a failed one alone`, async (t) => {
    const stock = await stockOf(t, create, resource);
    const {add, get, set} = stock;
    for (const {call, caller} of [stock, await overHttp(t, stock, resource)]) {
      const order = (end) => caller.scope({}, async () => {
        await assert.rejects(call((local) => add(8, local).then(fail)), /mine/);
        await call((local) => add(1, local));
        await caller.scope({}, () => call(get).then(fail)).catch(ignore);  // A read has no effects.
        await call(async (local) => set(await get(local) + 1, local));
        await assert.rejects(call(async (local) => fail(await set(100, local))), /mine/);
        await assert.rejects(call((local) => add(9, local).then(() => add(1, local))));
        await call(async (local) => set(await get(local) + 1, local));
        assert.deepEqual(await observe(resource, 'SELECT * FROM items'), []);
        end();
      });
      await assert.rejects(order(fail), /mine/);
      await order(ignore);
      await assertKept(resource, [1]);
      assert.equal(await get(), 2);
      await observe(resource, 'DELETE FROM items');
    }
  });
}

/** @type {(create: Function, resource: string) => void} */
export function countsHooks(create, resource) {
  test(`parking: a hook of ${create.name} on ${resource} is an effect, and waits for the caller`, async (t) => {
    const stock = await stockOf(t, create, resource);
    for (const {call, caller} of [stock, await overHttp(t, stock, resource)]) {
      let runs = 0;
      const register = () => call(async (local) => { stock.onCommit(() => ++runs, local); });
      await assert.rejects(caller.scope({}, () => caller.scope({}, () => register().then(fail)).catch(ignore)),
        /a call to another service/);
      await caller.scope({}, () => register().then(() => assert.equal(runs, 0)));
      await waitUntil(() => runs > 0);
    }
  });
}

/** `redirects` is false once the process has used Prisma.
 * @type {(create: Function, resource: string, redirects?: boolean) => void} */
export function servesWithoutScope(create, resource, redirects = true) {
  test(`parking: ${create.name} on ${resource} neither reads stale rows nor writes outside a scope`, async (t) => {
    const stock = await stockOf(t, create, resource);
    const {add, get, set, transaction} = stock;
    const {call, caller, request, scope} = await overHttp(t, stock, resource);
    const afterWrite = (work) =>
      caller.scope({}, () => call((local) => set(5, local)).then(() => request(work).catch(ignore)));
    const reads = (n) => async () => assert.equal(await get(), n);
    await add(1);
    await caller.scope({}, () => request(reads(0)));
    for (const work of [() => add(7), () => transaction((local) => add(7, local))]) {
      await assert.rejects(caller.scope({}, () => request(work).catch(ignore)), /run it in client\.scope/);
      await assert.rejects(afterWrite(work), /run it in client\.scope/);
    }
    await assert.rejects(afterWrite(() => scope(() => get())), /would not see/);
    if (redirects) {
      await afterWrite(() => reads(5)().then(() => scope((local) => set(6, local))).then(reads(6)));
      await waitUntil(async () => await get() === 6);
    } else {
      await assert.rejects(afterWrite(() => get()), /would not see/);
    }
    await caller.scope({}, () => request(() => outside(() => add(2))).then(fail)).catch(ignore);
    await assertKept(resource, [1, 2]);
  });
}
