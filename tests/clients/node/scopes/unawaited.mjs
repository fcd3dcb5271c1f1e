// Tasks that the application does not await, at each entry point. contract.mjs covers the frameworks in a scope.
import assert from 'node:assert/strict';
import {once} from 'node:events';
import {createServer} from 'node:http';
import {assertKept, client, gate, ignore, insert, outside, RESOURCES, test} from '../system/fixture.mjs';
import {open, withPool} from './models.mjs';

const called = (service) => client.transaction((tx) => outside(() => service(tx)));

async function request(tx, handle) {
  const join = client.middleware();
  const server = createServer((incoming, response) => join(incoming, response, () =>
    handle().then(() => response.end()))).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const answer = await fetch(`http://127.0.0.1:${server.address().port}`, {headers: tx.headers})
    .finally(() => server.close());
  if (!answer.ok) throw new Error(await answer.text());
}

/** Each passes `work` the object that runs statements. */
const ENTRY_POINTS = {
  'transaction': ({pool, work}) => client.transaction(() => work(pool)),
  'run with localFirst': ({pool, work}) => client.run({localFirst: true}, () => work(pool)),
  'connections': ({resource, pool, work}) =>
    client.transaction({connections: {[resource]: pool}}, (tx) => work(tx.connections[resource])),
  'agents': ({resource, work}) => client.transaction((tx) => work({query: async (sql) => tx.execute(resource, sql)})),
  'begin': async ({pool, work}) => {
    const tx = await client.begin();
    await tx.run(() => work(pool)).then(() => tx.commit()).finally(() => tx.close());
  },
  'join': ({pool, work}) => called(({context}) => client.join(context, () => work(pool))),
  'middleware': ({pool, work}) => called((tx) => request(tx, () => work(pool))),
  'scope': ({resource, pool, work}) => client.scope({[resource]: pool}, (all) => work(all[resource])),
  'joined scope': ({resource, pool, work}) =>
    called(({context}) => client.scope({[resource]: pool}, (all) => work(all[resource]), {context})),
};

for (const resource of RESOURCES) for (const [name, enter] of Object.entries(ENTRY_POINTS)) {
  test(`${resource}, ${name}: a running task prevents the commit, and a late one fails`, async (t) => {
    const pool = client.attach(resource, (await open(t, withPool, resource)).source);
    const resume = gate();
    const tasks = [];
    const leaving = (id, task) => enter({resource, pool, work: async (db) => {
      await db.query(insert(id));
      tasks.push(task(db).then(() => 'finished', ignore));
    }});
    const endless = async (db) => { for (let id = 10; ; ++id) await db.query(insert(id)); };
    await assert.rejects(leaving(1, endless), /still running/);
    await leaving(2, (db) => resume.then(() => db.query(insert(3))));
    resume.open();
    assert.deepEqual(await Promise.all(tasks), [undefined, undefined]);
    await assertKept(resource, [2]);
  });
}
