"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.show = exports.DEFAULT_CONTENT_TYPES = void 0;
exports.checkUnicode = checkUnicode;
exports.encodePayload = encodePayload;
exports.decodePayload = decodePayload;
// Encodes the payload of a message, and refuses values that the encoding would alter.
const node_util_1 = require("node:util");
const errors_js_1 = require("./errors.js");
const patch_js_1 = require("./patch.js");
exports.DEFAULT_CONTENT_TYPES = { bytes: 'application/octet-stream', text: 'text/plain; charset=utf-8', json: 'application/json' };
/** A value in an error message. */
const show = (value) => (0, node_util_1.inspect)(value, { depth: 0, maxStringLength: 70, maxArrayLength: 3, breakLength: Infinity });
exports.show = show;
function checkUnicode(what, text) {
    if (!/\p{Surrogate}/u.test(text))
        return;
    throw (0, errors_js_1.invalid)(`publish: ${what} ${(0, exports.show)(text)} contains a lone surrogate, which is invalid in UTF-8: split strings ` +
        'between code points');
}
/** `value` is the result of `toJSON`, if `original` has that method. */
function survivesJson(original, value, optional) {
    if (ArrayBuffer.isView(original) || (node_util_1.types.isDate(original) && value === null) || (0, patch_js_1.can)(value, 'then'))
        return false;
    switch (typeof value) {
        case 'string':
        case 'boolean': return true;
        case 'number': return Number.isFinite(value);
        case 'undefined': return optional;
        // A Map, for example, would become {}.
        case 'object': return /^\[object (Object|Array|Null)]$/.test(Object.prototype.toString.call(value));
        default: return false;
    }
}
function toJson(payload) {
    function check(name, value) {
        const original = this[name];
        if (survivesJson(original, value, original !== payload && !Array.isArray(this)))
            return value;
        throw (0, errors_js_1.invalid)(`publish: JSON cannot represent ${(0, exports.show)(original)}${name && ` at ${(0, exports.show)(name)}`} in the payload: ` +
            ((0, patch_js_1.can)(value, 'then') ? 'await it' : 'convert it to a string, a finite number, an array or a plain object'));
    }
    try {
        return JSON.stringify(payload, check);
    }
    catch (error) {
        if (error instanceof errors_js_1.AssentError)
            throw error;
        throw (0, errors_js_1.invalid)(`publish: the payload cannot be written as JSON; pass plain data: ${(0, errors_js_1.messageOf)(error)}`);
    }
}
/** The bytes are a copy, because the statement may run after the application has reused its buffer. */
function encodePayload(payload) {
    if (node_util_1.types.isAnyArrayBuffer(payload))
        return encodePayload(new Uint8Array(payload));
    if (ArrayBuffer.isView(payload)) {
        return { form: 'bytes', bytes: Buffer.from(new Uint8Array(payload.buffer, payload.byteOffset, payload.byteLength)) };
    }
    if (typeof payload !== 'string')
        return { form: 'json', bytes: Buffer.from(toJson(payload)) };
    checkUnicode('the payload', payload);
    return { form: 'text', bytes: Buffer.from(payload) };
}
function decodePayload({ form, bytes }) {
    if (form === 'bytes')
        return bytes;
    return form === 'text' ? bytes.toString() : JSON.parse(bytes.toString());
}
