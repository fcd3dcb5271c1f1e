// Compiled by the tests, never run: checks the package's types in a TypeScript program.
import mysqlCallbacks from 'mysql2';
import mysql from 'mysql2/promise';
import pg from 'pg';
import {AbortedError, Client, decimal, UnknownOutcomeError, type Outcome} from 'assent';

const client = new Client({coordinators: ['a:1', 'b:1'], agents: {orders: 'c:1'}, dates: 'utc'});

export async function main(): Promise<void> {
  const left: number = await client.transaction({label: 'order'}, async (tx) => {
    const {rows} = await tx.execute<{balance: bigint}>(
      'orders', 'SELECT ...', [1, 2n, 'x', null, new Date(), decimal(1)]);
    for await (const row of tx.stream<{id: number}>('orders', 'SELECT ...')) console.log(row.id);
    return Number(rows[0]?.balance ?? 0n);
  });
  // With a key it may have been committed before.
  const once: number | undefined = await client.transaction({clientKey: 'k'}, () => 7);
  // @ts-expect-error: undefined is not a valid parameter.
  await client.transaction((tx) => tx.execute('orders', 'SELECT ...', [undefined]));
  const statements = [{resource: 'orders', sql: 'SELECT ...', parameters: [1], expect: 1}];
  const [read] = await client.batch<{id: number}>(statements, {isolation: 'SERIALIZABLE'});
  // @ts-expect-error: with a key there may be no results.
  const [again] = await client.batch(statements, {clientKey: 'k'});
  console.log(left, once, read.rows[0].id, again);

  const id: string = await client.transaction((tx) => tx.publish('events', {id: 1}, {resource: 'orders', key: 1}));
  // @ts-expect-error: the value of a header is a string.
  await client.publish('events', id, {headers: {attempt: 1}});
  console.log(client.publishedMessages().map(({bytes, key}) => [bytes?.length, key]));

  const connections = {
    a: new pg.Pool(), b: mysql.createPool({}), c: mysqlCallbacks.createPool({}), d: new pg.Client(),
    e: {connectionId: 7, run: (sql: string) => Promise.resolve(sql), close: () => undefined},
  };
  await client.transaction({connections, onePhase: true}, async (tx) => {
    const {a, b, c, d} = tx.connections;
    const lent: [pg.PoolClient, mysql.PoolConnection, mysqlCallbacks.PoolConnection, pg.Client] = [a, b, c, d];
    await a.query('UPDATE ...', [1]);
    await b.execute('UPDATE ...', [1]);
    // @ts-expect-error: only the connections that were passed exist.
    console.log(lent, tx.connections.other);
  });

  const tx = await client.begin({timeoutMs: 1000, signal: AbortSignal.timeout(500)});
  try {
    const outcome: Outcome = await tx.commit({acknowledge: 'decided'});
    console.log(outcome.pending.map(({resource}) => resource));
  } catch (error) {
    if (error instanceof AbortedError) console.log(error.reason, error.branchCause, error.sqlState);
    if (error instanceof UnknownOutcomeError) console.log((await client.outcomeOf(error.gtrid)).outcome);
  } finally {
    await tx.close();
  }
}
