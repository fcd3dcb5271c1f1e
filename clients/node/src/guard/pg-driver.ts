// Intercepts a client of pg: promises, callbacks, named statements, and submittables such as cursors and streams.
import {AsyncResource} from 'node:async_hooks';
import {connect} from 'node:net';
import {codeOf} from '../driver-errors.js';
import {callAs, recipientFor, type Operation, type Recipient} from './borrower.js';
import type {Driver} from './driver.js';
import {can, deferred, ignore, patch, type Callback, type Method} from './patch.js';

export interface PgClient {
  query(sql: string): Promise<{rows?: {busy?: unknown}[]}>;
  end?(): unknown;
  getTransactionStatus?(): string | null;
  readonly readyForQuery?: boolean;
  readonly connection?: {
    readonly parsedStatements?: Record<string, string>;
    readonly stream?: {remoteAddress?: string};
  };
  readonly host: string;
  readonly port: number;
  readonly processID?: unknown;
  readonly secretKey?: unknown;
}

interface Query {
  readonly text?: unknown;
  readonly name?: string;
  readonly cursor?: Query;
  callback?: Callback | undefined;
  handleError(error: unknown, connection: unknown): void;
  handleReadyForQuery(connection: unknown): void;
}

const CANCEL_REQUEST = 80877102;
const CANCEL_TIMEOUT_MS = 5000;

function submittable(client: PgClient, query: Query, sql: string, send: Method): Operation {
  const context = new AsyncResource('assent.query');
  let finished: (error?: unknown) => void = ignore;
  for (const name of ['handleError', 'handleReadyForQuery', 'handleDataRow', 'handlePortalSuspended',
    'handleCommandComplete']) {
    patch(query, name, (original, args) => {
      if (name === 'handleError') finished(args[0]);
      if (name === 'handleReadyForQuery') finished();
      return context.runInAsyncScope(original, undefined, ...args);
    });
  }
  return {
    sql, streams: true,
    start: (done) => {
      finished = done;
      send(query);
    },
    succeed: () => { query.handleReadyForQuery(client.connection); },
    fail: (error) => { query.handleError(error, client.connection); },
  };
}

function submit(client: PgClient, recipient: Recipient, send: Method, [config, ...rest]: unknown[]): unknown {
  const query = (typeof config === 'string' ? {text: config} : config ?? {}) as Query;
  const text = query.text ?? query.cursor?.text ?? client.connection?.parsedStatements?.[query.name ?? ''];
  const sql = typeof text === 'string' ? text : '';
  const callback = rest.find((argument) => typeof argument === 'function') as Callback | undefined ?? query.callback;
  if (can(query, 'submit')) {
    query.callback ??= callback;
    recipient.submit(submittable(client, query, sql, send));
    return query;
  }
  const {promise, resolve, reject} = deferred();
  let reply: Callback = callback ? AsyncResource.bind(callback) :
    (error, result) => { if (error) reject(error); else resolve(result); };
  const replyOnce: Callback = (error, result) => {
    const first = reply;
    reply = ignore;
    first(error, result);
  };
  recipient.submit({
    sql,
    start: (done) => {
      const own = query.callback;
      send(config, typeof rest[0] === 'function' ? undefined : rest[0], (error: unknown, result: unknown) => {
        done(error);
        replyOnce(error, result);
      });
      // pg may store the callback in the application's object, which can be used again.
      if (query.callback !== own) query.callback = own;
    },
    succeed: () => { replyOnce(null, {command: /\w+/.exec(sql)?.[0].toUpperCase(), rowCount: null, rows: []}); },
    fail: replyOnce,
  });
  return callback ? undefined : promise.catch((error: unknown) => {
    // As pg does: the stack should lead to the application, not to the socket.
    if (error instanceof Error) Error.captureStackTrace(error);
    throw error;
  });
}

// A backend that waits for a lock does not notice that its socket was closed, and would keep its other locks.
function cancel({host, port, processID, secretKey, connection}: PgClient): void {
  if (typeof processID !== 'number' || typeof secretKey !== 'number') return;
  const request = Buffer.alloc(16);
  [request.length, CANCEL_REQUEST, processID, secretKey].forEach((value, i) => request.writeInt32BE(value, 4 * i));
  const socket = host.startsWith('/') ? connect(`${host}/.s.PGSQL.${port}`) :
    connect(port, connection?.stream?.remoteAddress ?? host);
  socket.on('error', ignore).setTimeout(CANCEL_TIMEOUT_MS, () => socket.destroy()).resume().write(request);
}

export function pgDriver(client: PgClient): Driver {
  patch(client, 'query', (original, args) => {
    const recipient = recipientFor(client);
    return callAs(undefined, () => recipient ? submit(client, recipient, original, args) : original(...args));
  });
  const run = async (sql: string): Promise<{busy?: unknown}[] | undefined> =>
    (await callAs('unguarded', () => client.query(sql))).rows;
  return {
    connection: client, family: 'pg', run,
    close: () => client.end?.(),
    cancel: () => { cancel(client); },
    inTransaction: async () => {
      const status = client.readyForQuery && client.getTransactionStatus?.();
      if (status) return status !== 'I';
      try {
        return Boolean((await run('SELECT 1 AS busy WHERE now() <> statement_timestamp()'))?.[0]?.busy);
      } catch (error) {
        if (codeOf(error) === '25P02') return true;
        throw error;
      }
    },
  };
}
