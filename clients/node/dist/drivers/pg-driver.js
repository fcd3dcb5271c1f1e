"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.pgDriver = pgDriver;
// Intercepts a client of pg: promises, callbacks, named statements, and submittables such as cursors and streams.
const node_async_hooks_1 = require("node:async_hooks");
const node_net_1 = require("node:net");
const library_internals_js_1 = require("../values/library-internals.js");
const patch_js_1 = require("../values/patch.js");
const borrower_js_1 = require("./borrower.js");
const driver_errors_js_1 = require("./driver-errors.js");
const pg_cursor_js_1 = require("./pg-cursor.js");
const pg_gate_js_1 = require("./pg-gate.js");
const CANCEL_REQUEST = 80877102;
const CANCEL_TIMEOUT_MS = 5000;
function submittable(client, query, sql, send) {
    const context = new node_async_hooks_1.AsyncResource('assent.query');
    const succeed = () => { client.succeed(query); };
    const early = new pg_cursor_js_1.EarlyClose(query, succeed);
    let finished = patch_js_1.ignore;
    (0, library_internals_js_1.wrapReplies)(query, (reply, original, args) => {
        if (reply === 'error')
            finished(args[0]);
        if (reply === 'ready')
            finished();
        context.runInAsyncScope(original, undefined, ...args);
        if (reply !== 'data')
            early.resume();
    });
    return {
        sql, streams: true,
        start: (done) => {
            finished = done;
            if (early.start())
                send(query);
            else
                done();
        },
        succeed,
        fail: (error) => { client.fail(query, error); },
    };
}
const copyValues = (values) => Array.isArray(values) ? values.slice() : values;
/** The statement is sent later, by when the application may have changed its object. */
function snapshot(config) {
    if (typeof config !== 'object' || config === null)
        return config;
    const { text, name, values } = config; // Template libraries define these as getters.
    const copy = { text, name, ...config, values: copyValues(values), callback: undefined };
    // Making an object a prototype is slow, and a plain object has no other members to inherit.
    return (0, patch_js_1.isPlain)(config) ? copy : Object.setPrototypeOf(copy, config);
}
const toQuery = (config) => (typeof config === 'string' ? { text: config } : config ?? {});
function sqlOf(client, query) {
    const text = query.text ?? (0, library_internals_js_1.cursorTextOf)(query) ?? client.textOf(query.name ?? '');
    return typeof text === 'string' ? text : '';
}
function submit(client, recipient, send, [config, ...rest]) {
    const query = toQuery(config);
    const sql = sqlOf(client, query);
    const callback = rest.find((argument) => typeof argument === 'function') ?? query.callback;
    if ((0, patch_js_1.can)(query, 'submit')) {
        query.callback ??= callback;
        recipient.submit(submittable(client, query, sql, send));
        return query;
    }
    const { promise, resolve, reject } = Promise.withResolvers();
    let reply = callback ? node_async_hooks_1.AsyncResource.bind(callback) :
        (error, result) => { if (error)
            reject(error);
        else
            resolve(result); };
    const replyOnce = (error, result) => {
        const first = reply;
        reply = patch_js_1.ignore;
        first(error, result);
    };
    const args = [snapshot(config), ...rest.filter((argument) => typeof argument !== 'function').map(copyValues)];
    recipient.submit({
        sql, values: args[1] ?? args[0]?.values, fromPrisma: (0, library_internals_js_1.isPrismaQuery)(config, rest[0]),
        start: (done) => {
            const finish = (error, result) => {
                done(error);
                replyOnce(error, result);
            };
            // `send` may be a wrapper of the application, which supports only the form that the application uses.
            if (callback)
                send(...args, finish);
            else
                send(...args).then((result) => { finish(null, result); }, finish);
        },
        succeed: () => { replyOnce(null, { command: /\w+/.exec(sql)?.[0].toUpperCase(), rowCount: null, rows: [] }); },
        fail: replyOnce,
    });
    return callback ? undefined : promise.catch((error) => {
        // As pg does: the stack should lead to the application, not to the socket.
        if (error instanceof Error)
            Error.captureStackTrace(error);
        throw error;
    });
}
// A backend that waits for a lock does not notice that its socket was closed, and would keep its other locks.
function cancel({ host, port }, { cancelKey: { processID, secretKey, address } }) {
    if (typeof processID !== 'number' || typeof secretKey !== 'number')
        return;
    const request = Buffer.alloc(16);
    [request.length, CANCEL_REQUEST, processID, secretKey].forEach((value, i) => request.writeInt32BE(value, 4 * i));
    const socket = host.startsWith('/') ? (0, node_net_1.connect)(`${host}/.s.PGSQL.${port}`) : (0, node_net_1.connect)(port, address ?? host);
    socket.on('error', patch_js_1.ignore).setTimeout(CANCEL_TIMEOUT_MS, () => socket.destroy()).resume().write(request);
}
const firstRows = (result) => (Array.isArray(result) ? result[0] : result)?.rows;
/** The JavaScript client emits a notice before the result that follows it. The native client, which has no
 * `connection`, emits none. */
const emitsNotices = (client) => (0, patch_js_1.can)(client, 'prependListener', 'off') && (0, patch_js_1.can)(client.connection, 'on');
function pgDriver(client) {
    const internals = new library_internals_js_1.PgInternals(client);
    let intercepted = 0;
    const intercept = () => {
        (0, patch_js_1.patch)(client, 'query', (original, args) => {
            ++intercepted;
            const recipient = (0, borrower_js_1.recipientFor)(client, sqlOf(internals, toQuery(args[0])));
            return (0, borrower_js_1.callAs)(undefined, () => recipient ? submit(internals, recipient, original, args) : original(...args));
        });
    };
    intercept();
    let guardedQuery = client.query;
    const gate = new pg_gate_js_1.PgGate(internals);
    // Older versions of pg do not keep the status.
    let lastStatus;
    internals.onMessage('readyForQuery', ({ status }) => { lastStatus = status; });
    const statusNow = () => internals.ready ? client.getTransactionStatus?.() ?? lastStatus : undefined;
    const send = async (sql, read) => {
        if (gate.closed)
            return read(await gate.pass(sql));
        const before = intercepted;
        const result = await (0, borrower_js_1.callAs)('unguarded', () => client.query(sql));
        // The application has restored a method that it had saved before the connection was first enlisted.
        if (intercepted === before)
            intercept();
        guardedQuery = client.query;
        return read(result);
    };
    const run = (sql) => send(sql, firstRows);
    const runWatched = async (sql) => {
        let warned = false;
        const onNotice = () => { warned = true; };
        client.prependListener('notice', onNotice);
        try {
            return await send(sql, (result) => ({ results: [result].flat().map(firstRows), warned }));
        }
        finally {
            client.off('notice', onNotice);
        }
    };
    return {
        connection: client, family: 'pg', run, gate, runWatched: emitsNotices(client) ? runWatched : undefined,
        // Bytes are sent in their text form, which does not depend on a client's support for binary parameters.
        runWith: async (sql, parameters) => (0, borrower_js_1.callAs)('unguarded', () => client.query(sql, parameters.map((one) => Buffer.isBuffer(one) ? `\\x${one.toString('hex')}` : one))),
        close: () => client.end?.(),
        cancel: () => { cancel(client, internals); },
        hasFailed: () => statusNow() === 'E',
        isIdle: () => statusNow() === 'I',
        interceptsAll: () => client.query === guardedQuery && internals.queueWorks,
        inTransaction: async () => {
            const status = statusNow();
            if (status)
                return status !== 'I';
            try {
                return Boolean((await run('SELECT 1 AS busy WHERE now() <> statement_timestamp()'))?.[0]?.busy);
            }
            catch (error) {
                if ((0, driver_errors_js_1.isSessionBusy)(error))
                    return true;
                throw error;
            }
        },
    };
}
