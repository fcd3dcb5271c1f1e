// Transfers money from PostgreSQL to MariaDB or MySQL with the package assent. An ORM works in the same way: see
// docs/guides/node.md. Both databases have accounts(id BIGINT PRIMARY KEY, balance BIGINT).
//
//   (cd examples/node && npm ci && npm install --no-save --install-links ../../clients/node)
//   export ASSENT_COORDINATORS=127.0.0.1:7400
//   export POSTGRESQL_URL=postgresql://postgres@127.0.0.1/bank MARIADB_URL=mysql://root@127.0.0.1/bank
//   node examples/node/scope.mjs --from 1 --to 2 --amount 50
//
// Exit codes: 0 committed, 1 failed, 3 outcome unknown.
import {parseArgs} from 'node:util';
import {Client, UnknownOutcomeError} from 'assent';
import mysql from 'mysql2/promise';
import pg from 'pg';

const {from = '1', to = '2', amount = '50'} =
  parseArgs({options: {from: {type: 'string'}, to: {type: 'string'}, amount: {type: 'string'}}}).values;
if (!/^[1-9]\d*$/.test(amount)) throw new Error(`the amount is ${amount}: pass a positive integer`);

const client = new Client({safeguards: true});
const pools = {
  bank_pg: client.manage(new pg.Pool({connectionString: process.env.POSTGRESQL_URL})),
  bank_my: client.manage(mysql.createPool(process.env.MARIADB_URL)),
};

try {
  await client.scope(pools, async ({bank_pg, bank_my}) => {
    // So far this is an ordinary PostgreSQL transaction, which needs no coordinator.
    const debit = await bank_pg.query(
      'UPDATE accounts SET balance = balance - $1 WHERE id = $2 AND balance >= $1', [amount, from]);
    if (debit.rowCount !== 1) throw new Error(`account ${from} does not exist, or has less than ${amount}`);
    // The second database promotes it to a global one.
    const [credit] = await bank_my.query(
      'UPDATE accounts SET balance = balance + ? WHERE id = ?', [BigInt(amount), to]);
    if (credit.affectedRows !== 1) throw new Error(`account ${to} does not exist`);
  }, {label: 'transfer', attempts: 3});
  console.log('COMMITTED');
} catch (error) {
  console.error(error.message);
  process.exitCode = error instanceof UnknownOutcomeError ? 3 : 1;
} finally {
  await Promise.all([client.close(), pools.bank_pg.end(), pools.bank_my.end()]);
}
