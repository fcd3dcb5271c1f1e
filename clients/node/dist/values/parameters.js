"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.toValues = exports.needKind = void 0;
// Converts statement parameters from JavaScript values to protocol values. They are sent separately from the SQL, and
// are never interpolated into it.
const node_util_1 = require("node:util");
const dates_js_1 = require("./dates.js");
const decimal_js_1 = require("./decimal.js");
const errors_js_1 = require("./errors.js");
const INT64_MAX = 2n ** 63n - 1n;
const LONE_SURROGATE = /\p{Surrogate}/u;
/** Whether any parameter is encoded differently on PostgreSQL than on MariaDB and MySQL. */
const needKind = (parameters) => parameters.some((value) => node_util_1.types.isDate(value) || Array.isArray(value));
exports.needKind = needKind;
const toValues = (parameters, form) => parameters.map((value, index) => toValue(value, `parameter ${index + 1}`, form));
exports.toValues = toValues;
// Each realm, such as a test file of Jest, has its own Object.prototype.
const isPlainObject = (value) => {
    const prototype = Object.getPrototypeOf(value);
    return prototype === null || Object.getPrototypeOf(prototype) === null;
};
// `name` begins the message of an error.
function toValue(value, name, form) {
    switch (typeof value) {
        case 'boolean': return { boolean: value };
        case 'bigint': return value <= INT64_MAX && value >= -INT64_MAX - 1n ? { integer: value } : exact(String(value));
        case 'number': return fromNumber(value, name);
        case 'string':
            if (LONE_SURROGATE.test(value)) {
                throw (0, errors_js_1.invalid)(`${name} contains a lone surrogate, which is invalid in UTF-8: ` +
                    'split strings between code points, or pass bytes');
            }
            return { text: value };
        case 'object': return value === null ? {} : fromObject(value, name, form);
        case 'undefined':
            throw (0, errors_js_1.invalid)(`${name} is undefined: pass null for NULL`);
        default:
            throw (0, errors_js_1.invalid)(`${name} is a ${typeof value}, which no database can store`);
    }
}
const exact = (digits) => ({ text: digits, decimal: true });
function fromNumber(value, name) {
    if (Number.isSafeInteger(value))
        return { integer: value };
    if (Number.isInteger(value) && Math.abs(value) < 2 ** 63) {
        throw (0, errors_js_1.invalid)(`${name} is ${value}, which exceeds the safe integer range: pass a bigint, ` +
            `such as BigInt('${BigInt(value)}')`);
    }
    // Send the printed digits as an exact number. Otherwise MariaDB and MySQL would compute in floating point.
    const digits = (0, decimal_js_1.withoutExponent)(String(value));
    return /^-?[\d.]+$/.test(digits) ? exact(digits) : { real: value };
}
function fromObject(value, name, form) {
    if (node_util_1.types.isUint8Array(value))
        return { blob: value };
    if (node_util_1.types.isDate(value)) {
        if (Number.isNaN(value.getTime()))
            throw (0, errors_js_1.invalid)(`${name} is an invalid Date`);
        return { text: (0, dates_js_1.writeDate)(value, form.dates, form.postgres) };
    }
    if (value instanceof decimal_js_1.Decimal)
        return exact(value.digits);
    if ('toFixed' in value)
        return exact(value.toFixed());
    if (Array.isArray(value)) {
        if (form.postgres)
            return { text: toArrayText(value, name, form) };
        throw (0, errors_js_1.invalid)(`${name} is an array, which MariaDB and MySQL do not support: write one ? for each element, ` +
            'or pass JSON.stringify(value) for a JSON column');
    }
    if (!isPlainObject(value)) {
        throw (0, errors_js_1.invalid)(`${name} is a ${value.constructor.name}, which no database can store: pass its text, ` +
            'its bytes or a plain object');
    }
    try {
        return { text: JSON.stringify(value) };
    }
    catch (error) {
        throw (0, errors_js_1.invalid)(`${name} can't be written as JSON: ${(0, errors_js_1.messageOf)(error)}`);
    }
}
// PostgreSQL's array literal: {"a","b",NULL}.
function toArrayText(array, name, form) {
    const items = array.map((item, index) => {
        if (Array.isArray(item))
            return toArrayText(item, name, form);
        const value = toValue(item, `${name}[${index}]`, form);
        const text = value.blob ? `\\x${Buffer.from(value.blob).toString('hex')}` :
            value.text ?? value.boolean ?? value.integer ?? value.real;
        return text === undefined ? 'NULL' : `"${String(text).replace(/["\\]/g, '\\$&')}"`;
    });
    return `{${items.join(',')}}`;
}
