// One database of the benchmark: its connections, and its part of a transfer.
const mysql = require('mysql2/promise');
const pg = require('pg');

const POSTGRES_SQL = ['UPDATE accounts SET balance = balance + $1::bigint WHERE id = $2',
  'INSERT INTO transfers(id, account, amount) VALUES ($1, $2, $3)'];
const MARIADB_SQL = ['UPDATE accounts SET balance = balance + ? WHERE id = ?',
  'INSERT INTO transfers(id, account, amount) VALUES (?, ?, ?)'];

/** @type {(id: number) => number} */
const amountOf = (id) => id % 2 === 0 ? 1 : -1;

class Ledger {
  /**
   * @param {string} argument RESOURCE=AGENT=URL
   * @param {number} payers The number of PostgreSQL databases, which all pay to the last database.
   */
  constructor(argument, payers) {
    [, this.resource, this.agent, this.url] = /^([^=]+)=([^=]+)=(.+)$/.exec(argument);
    this.postgres = this.url.startsWith('postgresql:');
    this.factor = this.postgres ? -1 : payers;
  }

  /** @type {(id: number, account: number) => {resource: string, sql: string, parameters: number[]}[]} */
  statements(id, account) {
    const {resource} = this;
    const change = amountOf(id) * this.factor;
    const [update, insert] = this.postgres ? POSTGRES_SQL : MARIADB_SQL;
    return [{resource, sql: update, parameters: [change, account]},
      {resource, sql: insert, parameters: [id, account, change]}];
  }

  /** Uses prepared statements. @type {(connection: any, id: number, account: number) => Promise<void>} */
  async write(connection, id, account) {
    for (const [index, {sql, parameters}] of this.statements(id, account).entries()) {
      await (this.postgres ? connection.query({name: `transfer${index}`, text: sql, values: parameters}) :
        connection.execute(sql, parameters));
    }
  }

  /** @type {() => Promise<any>} */
  async connect() {
    if (!this.postgres) return mysql.createConnection(this.url);
    const connection = new pg.Client(this.url);
    await connection.connect();
    return connection;
  }

  /** Opens all its connections. `close` first waits until all are back.
   * @type {(size: number) => Promise<{pool: any, close: () => Promise<void>}>} */
  async openPool(size) {
    const pool = this.postgres ? new pg.Pool({connectionString: this.url, max: size, idleTimeoutMillis: 0}) :
      mysql.createPool({uri: this.url, connectionLimit: size});
    const borrowAll = async () => {
      const all = Array.from({length: size}, () => this.postgres ? pool.connect() : pool.getConnection());
      for (const connection of await Promise.all(all)) connection.release();
    };
    await borrowAll();
    return {pool, close: () => borrowAll().then(() => pool.end())};
  }
}

module.exports = {amountOf, Ledger};
