// Transfers money from PostgreSQL to MariaDB with concurrent workers, until SIGTERM. Half of them use agent-held
// branches, some with three-phase commit; the others use their own connections. Prints the reported outcome of each
// transfer: "ID GTRID COMMITTED|ABORTED|UNKNOWN".
import {setTimeout as sleep} from 'node:timers/promises';
import {AbortedError, UnknownOutcomeError} from 'assent';
import mysql from 'mysql2/promise';
import pg from 'pg';
import {client, HANG_TIMEOUT_MS} from './client.mjs';

const WORKERS = 8;
const connections = {
  bank_pg: new pg.Pool({connectionString: process.env.POSTGRESQL_URL}),
  bank_my: mysql.createPool(process.env.MARIADB_URL),
};
connections.bank_pg.on('error', () => {});  // Ignores the loss of idle connections.

let going = true;
process.on('SIGTERM', () => { going = false; });

const POSTGRESQL = ['INSERT INTO transfers VALUES ($1, $2, $3)',
  'UPDATE accounts SET balance = balance + $1 WHERE id = $2'];
const MARIADB = ['INSERT INTO transfers VALUES (?, ?, ?)', 'UPDATE accounts SET balance = balance + ? WHERE id = ?'];

async function move(tx, own, id, account, amount) {
  const run = {
    bank_pg: own ? (...work) => tx.connections.bank_pg.query(...work) : (...work) => tx.execute('bank_pg', ...work),
    bank_my: own ? (...work) => tx.connections.bank_my.execute(...work) : (...work) => tx.execute('bank_my', ...work),
  };
  for (const [resource, sql, change] of [['bank_pg', POSTGRESQL, -amount], ['bank_my', MARIADB, amount]]) {
    await run[resource](sql[0], [id, account, change]);
    await run[resource](sql[1], [change, account]);
  }
}

async function work(worker) {
  const own = worker % 2 === 1;
  for (let number = 0; going; ++number) {
    const id = `${worker}.${number}`;
    let gtrid = '-';
    const options = own ? {connections} : {protocol: worker % 4 === 2 ? '3pc' : '2pc'};
    const told = await client.transaction({label: id, ...options}, async (tx) => {
      gtrid = tx.gtrid;
      await move(tx, own, id, 1 + number % 4, 1 + number % 9);
    }).then(() => 'COMMITTED', async (error) => {
      if (error instanceof UnknownOutcomeError) {
        return (await client.outcomeOf(gtrid, {waitMs: HANG_TIMEOUT_MS})).outcome;
      }
      console.error(id, error.message);
      if (error instanceof AbortedError) return 'ABORTED';
      // An error of Begin or of a driver: the transfer was rolled back.
      await sleep(20);
      return 'ABORTED';
    });
    console.log(id, gtrid, told);
  }
}

await Promise.all(Array.from({length: WORKERS}, (_, worker) => work(worker)));
process.exit();
