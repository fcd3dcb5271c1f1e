"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.middleware = middleware;
// Middleware for Express and Fastify that runs a request as a join of its caller's transaction.
const node_async_hooks_1 = require("node:async_hooks");
const join_js_1 = require("../../api/join.js");
const transaction_js_1 = require("../../transaction/transaction.js");
const context_js_1 = require("../../values/context.js");
const errors_js_1 = require("../../values/errors.js");
const options_js_1 = require("../../values/options.js");
const patch_js_1 = require("../../values/patch.js");
const receipts_js_1 = require("../../values/receipts.js");
const scope_js_1 = require("../../values/scope.js");
const time_js_1 = require("../../values/time.js");
const timers_js_1 = require("../../values/timers.js");
const warnings_js_1 = require("../../values/warnings.js");
const fingerprint_js_1 = require("./fingerprint.js");
const hand_off_js_1 = require("./hand-off.js");
const held_response_js_1 = require("./held-response.js");
const hidden_header_js_1 = require("./hidden-header.js");
const OPTIONS = { failsOn: 'function', connections: 'object' };
const STATUS = {
    INVALID_ARGUMENT: 400, ACCESS_DENIED: 403, NOT_ACTIVE: 409, ABORTED: 409, KEY_IN_USE: 409, ALREADY_JOINED: 410,
    KEY_MISMATCH: 422, UNSUPPORTED: 501, UNAVAILABLE: 503, LIMIT: 503, UNKNOWN_OUTCOME: 503,
};
// A request can pass the middleware twice, for example in the application and in a router.
const joined = new WeakSet();
const watchedSockets = new WeakSet();
const destroyListeners = new WeakMap();
class FailingResponse extends Error {
    content;
    constructor(content) {
        super(`the handler responded with status ${content.status}`);
        this.content = content;
    }
}
function responseFor(error) {
    if (error instanceof FailingResponse)
        return error.content;
    if (!(error instanceof errors_js_1.AssentError))
        (0, warnings_js_1.warn)('a joined request failed', error);
    const { code, message } = error instanceof errors_js_1.AssentError ? error : new errors_js_1.AssentError('INTERNAL', 'the handler failed');
    return {
        status: STATUS[code] ?? 500, headers: { 'content-type': 'application/json' },
        body: Buffer.from(JSON.stringify({ code, message })),
    };
}
// Express reports an exception that follows the response's headers only by destroying the socket. Unlike a
// disconnect, that happens in the scope of the join.
function onDestroyedByHandler({ socket }, tx, listener) {
    destroyListeners.set(tx, listener);
    if (watchedSockets.has(socket))
        return;
    watchedSockets.add(socket);
    (0, patch_js_1.patch)(socket, 'destroy', (original, args) => {
        const current = (0, transaction_js_1.currentTransaction)();
        if (current)
            destroyListeners.get(current)?.();
        return original(...args);
    });
}
async function runHandler(tx, request, held, next) {
    tx.enlistments.servesRequest = true;
    const { call, links } = tx.enlistments;
    // With the header, the handler can add work to the transaction that no savepoint of this call undoes.
    const onRead = () => { if (call)
        call.sawHeader = true; };
    (0, hidden_header_js_1.removeCallHeader)(request);
    if (!links.propagateTo.empty)
        (0, hidden_header_js_1.hideHeader)(request, onRead);
    else if (call)
        (0, hidden_header_js_1.watchHeader)(request, onRead);
    // Events come from the socket, so their listeners would run outside the transaction.
    const context = new node_async_hooks_1.AsyncResource('assent.request');
    (0, patch_js_1.patch)(request, 'emit', (original, args) => context.runInAsyncScope(original, undefined, ...args));
    const destroyed = new Promise((_, reject) => {
        onDestroyedByHandler(request, tx, () => {
            reject(new errors_js_1.AssentError('ABORTED', 'the handler failed after it had started its response'));
        });
    });
    const respond = async () => {
        await Promise.all([next(), held.ended]);
        // Express takes up to two turns of the event loop to report an exception that follows the response.
        await (0, timers_js_1.nextTurn)();
        await (0, timers_js_1.nextTurn)();
    };
    const handled = Promise.race([destroyed, respond()]);
    if (!await (0, time_js_1.finishesWithin)(handled, tx.remainingMs)) {
        throw new errors_js_1.AssentError('NOT_ACTIVE', "the handler did not respond before the transaction's deadline");
    }
    await handled;
    return held.content;
}
function forNodeHttp(links, options) {
    (0, options_js_1.checkOptions)('middleware', options, OPTIONS);
    const { connections, failsOn = (status) => status >= 400 } = options;
    const handOff = (0, hand_off_js_1.handOffOf)(links);
    const serve = async (request, held, next, onReceipt) => {
        if (handOff)
            await handOff.listen();
        const target = `${request.method ?? ''} ${request.originalUrl ?? request.url ?? ''}`;
        const key = request.headers['idempotency-key']?.toString();
        // Another service without a name may have the same route, and get the same key and body.
        const host = links.safeguards.on && !links.service ? ` ${request.headers.host ?? ''}` : '';
        const fingerprint = key && await (0, fingerprint_js_1.fingerprintOf)(request, target + host);
        const label = target.replace(/\?.*/s, '').replace(/[^ -~]/g, '?').slice(0, 128);
        const passOn = handOff && (async (holder, forMs) => {
            const content = await handOff.passOn(request, held.response, holder, forMs);
            onReceipt(content.headers[receipts_js_1.RECEIPT_HEADER]);
            return content;
        });
        const call = request.headers[receipts_js_1.CALL_HEADER]?.toString();
        return (0, join_js_1.join)(links, request.headers[context_js_1.TRANSACTION_HEADER], async (tx) => {
            const content = await runHandler(tx, request, held, next);
            if (content.status >= 500 || failsOn(content.status))
                throw new FailingResponse(content);
            if (!key && held.response.destroyed) {
                throw new errors_js_1.AssentError('NOT_ACTIVE', 'the caller disconnected, and a retry would repeat the work: send an ' +
                    'Idempotency-Key header');
            }
            return content;
        }, { connections, key, fingerprint, label, call, onReceipt }, { parks: true, passOn, host: request.headers.host });
    };
    return (request, response, next) => {
        if (joined.has(request)) {
            next();
        }
        else if (request.headers[context_js_1.TRANSACTION_HEADER] === undefined) {
            (0, scope_js_1.unscoped)(next);
        }
        else {
            joined.add(request);
            response.once('finish', () => { (0, fingerprint_js_1.discardUnreadBody)(request); });
            const held = new held_response_js_1.HeldResponse(response);
            let receipt;
            (0, scope_js_1.unscoped)(() => serve(request, held, next, (issued) => { receipt = issued; })).catch(responseFor)
                // It replaces any receipt that the handler has set, or has copied from another service.
                .then((content) => { held.send({ ...content, headers: { ...content.headers, [receipts_js_1.RECEIPT_HEADER]: receipt } }); })
                .catch((error) => {
                (0, warnings_js_1.warn)('the response of a joined request could not be sent', error);
                response.destroy();
            });
        }
    };
}
function middleware(links, options) {
    const handle = forNodeHttp(links, options);
    return (request, response, next) => {
        if (!('raw' in response)) {
            handle(request, response, next);
        }
        else {
            // Fastify keeps the parsed body, which the fingerprint needs, in its own object.
            const { raw, body } = request;
            handle(body === undefined ? raw : Object.assign(raw, { body }), response.raw, next);
        }
    };
}
