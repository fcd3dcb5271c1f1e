"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.rowReader = rowReader;
exports.readMoreResults = readMoreResults;
exports.readResult = readResult;
const dates_js_1 = require("./dates.js");
const pg_array_js_1 = require("./pg-array.js");
// By PostgreSQL's type OIDs, which never change. Results do not name array types.
const ARRAYS = {
    'oid 1000': 'bool', 'oid 1001': 'bytea', 'oid 1005': 'int4', 'oid 1007': 'int4', 'oid 1016': 'int8',
    'oid 1009': 'text', 'oid 1014': 'text', 'oid 1015': 'text', 'oid 1021': 'float8', 'oid 1022': 'float8',
    'oid 1115': 'timestamp', 'oid 1182': 'date', 'oid 1185': 'timestamptz', 'oid 1231': 'numeric',
    'oid 2951': 'uuid', 'oid 199': 'json', 'oid 3807': 'jsonb',
};
// The parser for a value that arrives as text, or is an array element.
function textReader(type, dates) {
    switch (type) {
        case 'date':
        case 'timestamp':
        case 'timestamptz':
        case 'DATE':
        case 'DATETIME':
        case 'TIMESTAMP':
            return (text) => (0, dates_js_1.readDate)(text, dates);
        case 'json':
        case 'jsonb':
        case 'JSON':
            return (text) => JSON.parse(text);
        default:
            return type.startsWith('BIGINT') ? BigInt : undefined;
    }
}
const ELEMENTS = {
    bool: (text) => text === 't',
    bytea: (text) => Buffer.from(text.slice(2), 'hex'),
    int4: Number, float8: Number, int8: BigInt,
};
function reader(type, dates) {
    const element = ARRAYS[type];
    const readElement = element && (ELEMENTS[element] ?? textReader(element, dates) ?? String);
    const readText = readElement ? (text) => (0, pg_array_js_1.readArray)(text, readElement) :
        textReader(type, dates);
    // A number cannot hold 64 bits. These types are always bigint, so that the type does not depend on the value.
    const large = type === 'int8' || type.startsWith('BIGINT');
    return (value) => {
        if (value.integer !== undefined)
            return large ? BigInt(value.integer) : value.integer;
        if (value.text !== undefined)
            return readText ? readText(value.text) : value.text;
        return value.real ?? value.boolean ?? value.blob ?? null;
    };
}
/** Returns a function that converts a row with these columns to an object. */
function rowReader(columns, dates) {
    const readers = columns.map(({ name, type }) => [name, reader(type, dates)]);
    // fromEntries treats a column named __proto__ as an ordinary property.
    return ({ values }) => Object.fromEntries(readers.map(([name, read], index) => [name, read(values[index] ?? NULL)]));
}
const NULL = { decimal: false };
function readMoreResults(sets, dates) {
    if (!sets?.length)
        return {};
    return { moreResults: sets.map((set) => readResult({ ...set, rowsAffected: 0, moreResults: [] }, dates)) };
}
function readResult(result, dates) {
    return {
        rows: result.rows.map(rowReader(result.columns, dates)),
        rowsAffected: Number(result.rowsAffected),
        columns: result.columns,
        ...readMoreResults(result.moreResults, dates),
    };
}
