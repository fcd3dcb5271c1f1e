// The parts of the Node.js applications that do not depend on a framework. See ../../README.md.
'use strict';
const cluster = require('node:cluster');
const {appendFileSync} = require('node:fs');
const {acknowledge, Client, currentTransaction, UnknownOutcomeError} = require('../../../../clients/node');

const TIMEOUT_MS = 60000;
const {env} = process;
const settings = {
  port: Number(env.CONVERSATION_PORT), url: env.CONVERSATION_DATABASE, resource: env.CONVERSATION_RESOURCE,
  postgres: env.CONVERSATION_DATABASE.startsWith('postgresql:'), pool: Number(env.CONVERSATION_POOL),
  timeoutMs: TIMEOUT_MS,
};

/**
 * @typedef {object} Store The table, in the framework's current transaction.
 * @property {(id: string, balance: number) => Promise<unknown>} insert
 * @property {(id: string) => Promise<{balance: number} | null | undefined>} find
 * @property {(id: string, balance: number) => Promise<unknown>} update
 * @property {(id: string) => Promise<unknown>} remove
 * @property {(hook: () => void) => void} [afterCommit] The framework's own method, if it has one.
 * @typedef {(call: object) => Promise<{status: number, body: string, original: unknown}>} Send
 * @typedef {<T>(work: (store: Store) => Promise<T>) => Promise<T>} Transact
 */

/** Express, Fastify and NestJS all respond with the status of an error that has the fields of the package http-errors.
 * @type {(statusCode: number) => Error} */
const failure = (statusCode) =>
  Object.assign(new Error(`status ${statusCode}`), {statusCode, status: statusCode, expose: true});

/** @type {(error: any) => boolean} */
const isDuplicate = (error) => ['23505', 'ER_DUP_ENTRY'].includes((error.original ?? error).code);

/** @type {(store: Store, request: object) => Promise<number>} */
async function apply(store, {op, id, amount}) {
  if (op === 'create') {
    await store.insert(id, amount).catch((error) => { throw isDuplicate(error) ? failure(409) : error; });
    return amount;
  }
  const item = await store.find(id);
  if (!item) throw failure(404);
  if (op === 'delete') await store.remove(id);
  if (op !== 'update') return item.balance;
  const balance = item.balance + amount;
  if (balance < 0) throw failure(402);
  await store.update(id, balance);
  return balance;
}

class Handlers {
  /** @param {Transact} transact Runs a transaction, or a savepoint inside one.
   * @param {Send} send */
  constructor(transact, send) {
    this.transact = transact;
    this.send = send;
  }

  /** @type {(request: object) => Promise<object>} */
  serve(request) {
    return this.transact(async (store) => {
      const balance = await apply(store, request);
      const hook = () => appendFileSync(env.CONVERSATION_HOOKS, `${request.hook}\n`);
      if (request.hook) (store.afterCommit ? store : currentTransaction()).afterCommit(hook);
      const inner = request.call && await this.call(request.call);
      if (request.fail) throw request.fail === 500 ? new Error('the handler has a bug') : failure(request.fail);
      return {balance, inner};
    });
  }

  /** @type {(call: object) => Promise<{status: number, body: string}>} */
  async call({url, body, key, ignore}) {
    const {original, ...reply} = await this.send({url, body, headers: key ? {'idempotency-key': key} : {}})
      .catch((error) => ({status: 0, body: error.message, original: error}));
    if (!ignore && (reply.status === 0 || reply.status >= 400)) acknowledge(original);
    return reply;
  }

  /** @type {(conversation: object) => Promise<object>} */
  async converse({id, steps, end}) {
    const replies = [];
    const rollback = new Error('the application rolls back');
    const play = async (all) => {
      for (const step of all) {
        if (!step.savepoint) replies.push(await this.call(step));
        else await this.transact(() => play(step.savepoint).then(() => { throw rollback; })).catch(expectRollback);
      }
    };
    const expectRollback = (error) => { if (error !== rollback) throw error; };
    try {
      await this.transact(async (store) => {
        await store.insert(id, 0);
        await play(steps);
        if (end === 'rollback') throw rollback;
      });
      return {replies, outcome: 'committed'};
    } catch (error) {
      if (error === rollback) return {replies, outcome: 'rolled back'};
      return {replies, outcome: error instanceof UnknownOutcomeError ? 'unknown' : 'aborted', error: error.message};
    }
  }
}

/** @type {(request: (config: object) => Promise<any>) => Send} */
const withAxios = (request) => async ({url, body, headers}) => {
  const original = await request({url, method: body ? 'POST' : 'GET', data: body, headers, proxy: false,
    responseType: 'text', timeout: TIMEOUT_MS}).catch((error) => error.response ? error : Promise.reject(error));
  const {status, data} = original.response ?? original;
  return {status, body: data, original};
};

/** Calls `start` in each worker. @type {(start: (client: Client) => Promise<unknown>) => void} */
function runWorkers(start) {
  if (cluster.isPrimary) {
    for (let count = Number(env.CONVERSATION_WORKERS); count > 0; --count) cluster.fork();
    cluster.on('exit', () => process.exit(1));
  } else {
    start(new Client({beginForMs: TIMEOUT_MS, promoteForMs: TIMEOUT_MS, executeForMs: TIMEOUT_MS,
      commitForMs: TIMEOUT_MS}));
  }
}

/** An explicit timeout, with which no transaction is begun ahead. The longest conversation has 1,000 calls. */
const SCOPE_OPTIONS = {timeoutMs: 10 * TIMEOUT_MS};

module.exports = {Handlers, runWorkers, SCOPE_OPTIONS, settings, withAxios};
