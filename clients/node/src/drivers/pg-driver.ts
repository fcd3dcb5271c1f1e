// Intercepts a client of pg: promises, callbacks, named statements, and submittables such as cursors and streams.
import {AsyncResource} from 'node:async_hooks';
import type {EventEmitter} from 'node:events';
import {connect} from 'node:net';
import {cursorTextOf, isPrismaQuery, PgInternals, wrapReplies, type PgQuery} from '../values/library-internals.js';
import {can, ignore, isPlain, patch, type Callback, type Method} from '../values/patch.js';
import {callAs, recipientFor, type Operation, type Recipient} from './borrower.js';
import {isSessionBusy} from './driver-errors.js';
import type {Driver, Watched} from './driver.js';
import {EarlyClose} from './pg-cursor.js';
import {PgGate} from './pg-gate.js';

interface PgResult { readonly rows?: {busy?: unknown}[] }

export interface PgClient extends Pick<EventEmitter, 'prependListener' | 'off'> {
  readonly connection?: object;
  query: (sql: string, values?: unknown[]) => Promise<PgResult | PgResult[]>;
  end?(): unknown;
  getTransactionStatus?(): string | null;
  readonly host: string;
  readonly port: number;
}

interface Query extends PgQuery {
  readonly text?: unknown;
  readonly name?: string;
  readonly values?: unknown;
  callback?: Callback | undefined;
}

const CANCEL_REQUEST = 80877102;
const CANCEL_TIMEOUT_MS = 5000;

function submittable(client: PgInternals, query: Query, sql: string, send: Method): Operation {
  const context = new AsyncResource('assent.query');
  const succeed = (): void => { client.succeed(query); };
  const early = new EarlyClose(query, succeed);
  let finished: (error?: unknown) => void = ignore;
  wrapReplies(query, (reply, original, args) => {
    if (reply === 'error') finished(args[0]);
    if (reply === 'ready') finished();
    context.runInAsyncScope(original, undefined, ...args);
    if (reply !== 'data') early.resume();
  });
  return {
    sql, streams: true,
    start: (done) => {
      finished = done;
      if (early.start()) send(query);
      else done();
    },
    succeed,
    fail: (error) => { client.fail(query, error); },
  };
}

const copyValues = (values: unknown): unknown => Array.isArray(values) ? values.slice() : values;

/** The statement is sent later, by when the application may have changed its object. */
function snapshot(config: unknown): unknown {
  if (typeof config !== 'object' || config === null) return config;
  const {text, name, values} = config as Query;  // Template libraries define these as getters.
  const copy = {text, name, ...config, values: copyValues(values), callback: undefined};
  // Making an object a prototype is slow, and a plain object has no other members to inherit.
  return isPlain(config) ? copy : Object.setPrototypeOf(copy, config);
}

const toQuery = (config: unknown): Query => (typeof config === 'string' ? {text: config} : config ?? {}) as Query;

function sqlOf(client: PgInternals, query: Query): string {
  const text = query.text ?? cursorTextOf(query) ?? client.textOf(query.name ?? '');
  return typeof text === 'string' ? text : '';
}

function submit(client: PgInternals, recipient: Recipient, send: Method, [config, ...rest]: unknown[]): unknown {
  const query = toQuery(config);
  const sql = sqlOf(client, query);
  const callback = rest.find((argument) => typeof argument === 'function') as Callback | undefined ?? query.callback;
  if (can(query, 'submit')) {
    query.callback ??= callback;
    recipient.submit(submittable(client, query, sql, send));
    return query;
  }
  const {promise, resolve, reject} = Promise.withResolvers();
  let reply: Callback = callback ? AsyncResource.bind(callback) :
    (error, result) => { if (error) reject(error); else resolve(result); };
  const replyOnce: Callback = (error, result) => {
    const first = reply;
    reply = ignore;
    first(error, result);
  };
  const args = [snapshot(config), ...rest.filter((argument) => typeof argument !== 'function').map(copyValues)];
  recipient.submit({
    sql, values: args[1] ?? (args[0] as Query | undefined)?.values, fromPrisma: isPrismaQuery(config, rest[0]),
    start: (done) => {
      const finish: Callback = (error, result) => {
        done(error);
        replyOnce(error, result);
      };
      // `send` may be a wrapper of the application, which supports only the form that the application uses.
      if (callback) send(...args, finish);
      else (send(...args) as Promise<unknown>).then((result) => { finish(null, result); }, finish);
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
function cancel({host, port}: PgClient, {cancelKey: {processID, secretKey, address}}: PgInternals): void {
  if (typeof processID !== 'number' || typeof secretKey !== 'number') return;
  const request = Buffer.alloc(16);
  [request.length, CANCEL_REQUEST, processID, secretKey].forEach((value, i) => request.writeInt32BE(value, 4 * i));
  const socket = host.startsWith('/') ? connect(`${host}/.s.PGSQL.${port}`) : connect(port, address ?? host);
  socket.on('error', ignore).setTimeout(CANCEL_TIMEOUT_MS, () => socket.destroy()).resume().write(request);
}

const firstRows = (result: PgResult | PgResult[]): PgResult['rows'] =>
  (Array.isArray(result) ? result[0] : result)?.rows;

/** The JavaScript client emits a notice before the result that follows it. The native client, which has no
 * `connection`, emits none. */
const emitsNotices = (client: PgClient): boolean =>
  can(client, 'prependListener', 'off') && can(client.connection, 'on');

export function pgDriver(client: PgClient): Driver {
  const internals = new PgInternals(client);
  let intercepted = 0;
  const intercept = (): void => {
    patch(client, 'query', (original, args) => {
      ++intercepted;
      const recipient = recipientFor(client, sqlOf(internals, toQuery(args[0])));
      return callAs(undefined, () => recipient ? submit(internals, recipient, original, args) : original(...args));
    });
  };
  intercept();
  let guardedQuery = client.query;
  const gate = new PgGate(internals);
  // Older versions of pg do not keep the status.
  let lastStatus: string | undefined;
  internals.onMessage('readyForQuery', ({status}) => { lastStatus = status; });
  const statusNow = (): string | undefined =>
    internals.ready ? client.getTransactionStatus?.() ?? lastStatus : undefined;
  const send = async <T>(sql: string, read: (result: PgResult | PgResult[]) => T): Promise<T> => {
    if (gate.closed) return read(await gate.pass(sql) as PgResult | PgResult[]);
    const before = intercepted;
    const result = await callAs('unguarded', () => client.query(sql));
    // The application has restored a method that it had saved before the connection was first enlisted.
    if (intercepted === before) intercept();
    guardedQuery = client.query;
    return read(result);
  };
  const run = (sql: string): Promise<PgResult['rows']> => send(sql, firstRows);
  const runWatched = async (sql: string): Promise<Watched> => {
    let warned = false;
    const onNotice = (): void => { warned = true; };
    client.prependListener('notice', onNotice);
    try {
      return await send(sql, (result) => ({results: [result].flat().map(firstRows), warned}));
    } finally {
      client.off('notice', onNotice);
    }
  };
  return {
    connection: client, family: 'pg', run, gate, runWatched: emitsNotices(client) ? runWatched : undefined,
    // Bytes are sent in their text form, which does not depend on a client's support for binary parameters.
    runWith: async (sql, parameters) => callAs('unguarded',
      () => client.query(sql, parameters.map((one) => Buffer.isBuffer(one) ? `\\x${one.toString('hex')}` : one))),
    close: () => client.end?.(),
    cancel: () => { cancel(client, internals); },
    hasFailed: () => statusNow() === 'E',
    isIdle: () => statusNow() === 'I',
    interceptsAll: () => client.query === guardedQuery && internals.queueWorks,
    inTransaction: async () => {
      const status = statusNow();
      if (status) return status !== 'I';
      try {
        return Boolean((await run('SELECT 1 AS busy WHERE now() <> statement_timestamp()'))?.[0]?.busy);
      } catch (error) {
        if (isSessionBusy(error)) return true;
        throw error;
      }
    },
  };
}
