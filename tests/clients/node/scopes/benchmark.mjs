// Prints the rate of one-database scopes relative to each framework's own transactions. Use an idle machine:
// node system/with-cluster.mjs PROGRAMS node scopes/benchmark.mjs, with the newest modules.
import {withDrizzle, withKnex, withKysely, withSequelize, withTypeorm} from '../frameworks/models.mjs';
import {client, RESOURCES, test} from '../system/fixture.mjs';
import {open, withPool} from './models.mjs';
import {withPrisma} from './prisma.mjs';

const ROUNDS = 10;
const TRANSACTIONS = Number(process.env.TRANSACTIONS ?? 300);

async function elapsedMs(transaction) {
  const start = performance.now();
  for (let n = 0; n < TRANSACTIONS; ++n) await transaction(n);
  return performance.now() - start;
}

for (const resource of RESOURCES) {
  for (const create of [withPool, withPrisma, withDrizzle, withKnex, withKysely, withSequelize, withTypeorm]) {
    test(`${resource} ${create.name}`, async (t) => {
      const plain = await create(resource === 'bank_pg');
      t.after(plain.close);
      const {source, add, get, set} = await open(t, create, resource);
      await add(1);
      for (const [name, work] of Object.entries({read: (_, local) => get(local), write: set})) {
        const ratios = [];
        // The two alternate, so that a change of the machine's speed affects both.
        for (let round = 0; round < ROUNDS; ++round) {
          ratios.push(await elapsedMs((n) => plain.transaction((local) => work(n, local))) /
            await elapsedMs((n) => client.scope({[resource]: source}, (all) => work(n, all[resource]))));
        }
        t.diagnostic(`${name}: ${ratios.sort((a, b) => a - b)[ROUNDS / 2].toFixed(2)} of the plain rate (median)`);
      }
    });
  }
}
