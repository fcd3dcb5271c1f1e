"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.fingerprintOf = fingerprintOf;
exports.discardUnreadBody = discardUnreadBody;
// A digest of an HTTP request, which detects an idempotency key that is reused for another request.
const node_crypto_1 = require("node:crypto");
const node_util_1 = require("node:util");
const errors_js_1 = require("../../values/errors.js");
const BODY_BYTES_MAX = 1 << 20;
/** Reads the first bytes of the body, and puts them back for the handler. */
function peek(request, bytes) {
    return new Promise((resolve, reject) => {
        const closed = () => { reject((0, errors_js_1.invalid)('the request ended before its body was complete')); };
        const read = () => {
            const start = request.read(bytes);
            if (!start)
                return;
            request.off('readable', read).off('close', closed).unshift(start);
            resolve(start);
        };
        if (request.destroyed)
            closed();
        else
            request.on('readable', read).on('close', closed);
    });
}
async function bodyOf(request) {
    const { body = '', headers } = request;
    if (request.readableDidRead) {
        return node_util_1.types.isUint8Array(body) ? body :
            JSON.stringify(body, (_, value) => typeof value === 'bigint' ? String(value) : value);
    }
    const bytes = Math.min(Number(headers['content-length'] ?? 0), BODY_BYTES_MAX);
    // A retry of a multipart request may use another boundary.
    return bytes === 0 || headers['content-type']?.startsWith('multipart/') ? '' : peek(request, bytes);
}
async function fingerprintOf(request, methodAndUrl) {
    return (0, node_crypto_1.createHash)('sha256').update(`${methodAndUrl}\n`).update(await bodyOf(request)).digest('hex');
}
/** Node.js discards the rest of a body only if none of it was read. Until then the connection accepts no request. */
function discardUnreadBody(request) {
    if (request.listenerCount('data') + request.listenerCount('readable') === 0)
        request.resume();
}
