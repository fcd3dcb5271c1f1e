"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.toMessage = toMessage;
// Builds a message from the arguments of `publish`, and rejects values that no destination would accept.
const node_crypto_1 = require("node:crypto");
const errors_js_1 = require("./errors.js");
const options_js_1 = require("./options.js");
const payload_js_1 = require("./payload.js");
const OPTIONS = { resource: 'string', key: 'any', contentType: 'string', headers: 'object', route: 'string', tombstone: 'boolean' };
const FIELD_BYTES_MAX = 255;
const HEADER_BYTES_MAX = 8192;
const RESERVED_HEADER = /^(webhook-|assent-|(host|content-length|transfer-encoding|connection|expect|authorization)$)/i;
const CONTROL_CHARACTER = /[^ -~\u0080-\uffff]/;
function keyOf(key) {
    if (key === undefined || key === null)
        return null;
    if (typeof key === 'bigint' || Number.isSafeInteger(key))
        return keyOf(key.toString());
    if (typeof key !== 'string' || key.includes('\0') || Buffer.byteLength(key) > FIELD_BYTES_MAX) {
        throw (0, errors_js_1.invalid)(`publish: the key is ${(0, payload_js_1.show)(key)}: pass an integer, or a string of at most ${FIELD_BYTES_MAX} ` +
            'bytes without NUL');
    }
    (0, payload_js_1.checkUnicode)('the key', key);
    return key;
}
function checkName(what, name) {
    if (typeof name !== 'string' || !name || CONTROL_CHARACTER.test(name) || Buffer.byteLength(name) > FIELD_BYTES_MAX) {
        throw (0, errors_js_1.invalid)(`publish: ${what} is ${(0, payload_js_1.show)(name)}: pass a string of 1 to ${FIELD_BYTES_MAX} bytes without control ` +
            'characters');
    }
    (0, payload_js_1.checkUnicode)(what, name);
}
function checkHeader(name, value) {
    if (!/^[\w.-]{1,64}$/.test(name)) {
        throw (0, errors_js_1.invalid)(`publish: invalid header name ${(0, payload_js_1.show)(name)}: use 1 to 64 letters, digits or any of - _ .`);
    }
    if (RESERVED_HEADER.test(name))
        throw (0, errors_js_1.invalid)(`publish: the header name ${(0, payload_js_1.show)(name)} is reserved: use another`);
    if (typeof value !== 'string' || CONTROL_CHARACTER.test(value)) {
        throw (0, errors_js_1.invalid)(`publish: the header ${name} is ${(0, payload_js_1.show)(value)}: pass a string without control characters`);
    }
    (0, payload_js_1.checkUnicode)(`the header ${name}`, value);
}
/** Moves a header `content-type` to the message's own field. */
function headersOf({ headers: given, contentType }, traceparent) {
    if (given && Object.prototype.toString.call(given) !== '[object Object]') {
        throw (0, errors_js_1.invalid)(`publish: the headers are ${(0, payload_js_1.show)(given)}: pass a plain object of strings`);
    }
    const entries = [];
    let type = contentType ?? null;
    for (const [name, value] of Object.entries(given ?? {})) {
        if (value === undefined)
            continue;
        checkHeader(name, value);
        if (name.toLowerCase() !== 'content-type')
            entries.push([name, value]);
        else if (type === null)
            type = value;
        else
            throw (0, errors_js_1.invalid)(`publish: the content type is both ${(0, payload_js_1.show)(type)} and ${(0, payload_js_1.show)(value)}: remove the header ${name}`);
    }
    if (type !== null && !/^[ -~]{1,255}$/.test(type)) {
        throw (0, errors_js_1.invalid)(`publish: the content type is ${(0, payload_js_1.show)(type)}: use 1 to 255 printable ASCII characters`);
    }
    if (traceparent && !entries.some(([name]) => name.toLowerCase() === 'traceparent')) {
        entries.push(['traceparent', traceparent]);
    }
    const headers = Object.fromEntries(entries);
    const bytes = Buffer.byteLength(JSON.stringify(headers));
    if (bytes > HEADER_BYTES_MAX) {
        throw (0, errors_js_1.invalid)(`publish: the headers have ${bytes} bytes as JSON: use at most ${HEADER_BYTES_MAX}`);
    }
    return { headers, contentType: type };
}
function toMessage(destination, value, options, traceparent) {
    checkName('the destination', destination);
    (0, options_js_1.checkOptions)('publish', options, OPTIONS);
    const { route = null, tombstone } = options;
    const key = keyOf(options.key);
    const missing = value === undefined || value === null;
    if (tombstone && (!missing || key === null)) {
        throw (0, errors_js_1.invalid)('publish: a tombstone needs a key and no payload: write publish(destination, null, ' +
            '{key, tombstone: true})');
    }
    if (missing && !tombstone) {
        throw (0, errors_js_1.invalid)(`publish: the payload is ${(0, payload_js_1.show)(value)}: pass '' for an empty message, or set the option tombstone`);
    }
    if (route !== null)
        checkName('the route', route);
    const payload = tombstone ? null : (0, payload_js_1.encodePayload)(value);
    const { headers, contentType } = headersOf(options, traceparent);
    return {
        id: (0, node_crypto_1.randomUUID)(), destination, key, payload, headers, route,
        contentType: contentType ?? (payload && payload_js_1.DEFAULT_CONTENT_TYPES[payload.form]),
    };
}
