// Write skew across the databases. Each of two transactions reads one database, and claims the other if it saw no
// claim. Neither database sees a cycle, yet only one claim may commit.
import {assertKept, gate, insert, observe, RESOURCES, rowsOf} from './fixture.mjs';

export const SERIALIZABLE = {isolation: 'serializable'};
export const READ = 'SELECT n FROM items';

/** @type {(query: (resource: string, sql: string) => Promise<any>) => object} */
export const bySql = (query) => ({
  get: async (resource) => rowsOf(await query(resource, READ))[0].n,
  set: (resource) => query(resource, 'UPDATE items SET n = 1'),
});

/** `run` calls its argument with {get, set} in a transaction with retries.
 * @type {(run: (claim: Function) => Promise<unknown>) => Promise<number>} */
export async function countClaims(run) {
  for (const resource of RESOURCES) for (const sql of ['DELETE FROM items', insert(1)]) await observe(resource, sql);
  const hasRead = [gate(), gate()];
  await Promise.all(hasRead.map((mine, index) => run(async ({get, set}) => {
    const seen = await get(RESOURCES[index]);
    mine.open();
    await Promise.all(hasRead);
    if (!seen) await set(RESOURCES[1 - index]);
  }).finally(mine.open)));
  let claims = 0;
  for (const resource of RESOURCES) {
    await assertKept(resource, [1]);
    claims += (await observe(resource, READ))[0].n;
  }
  return claims;
}
