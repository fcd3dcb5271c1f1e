"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.serializeResult = serializeResult;
exports.deserializeResult = deserializeResult;
// The result of a join, in the form in which a repeated call receives it.
const node_util_1 = require("node:util");
const node_v8_1 = require("node:v8");
const patch_js_1 = require("./patch.js");
function survivesCloning(value) {
    // A clone of a Sequelize model has none of its attributes, which are accessors of its class.
    if ((0, patch_js_1.can)(value, 'getDataValue'))
        return false;
    try {
        (0, node_v8_1.serialize)(value);
        return true;
    }
    catch {
        return false;
    }
}
function cloneable(value, copies) {
    if (typeof value !== 'object' || value === null)
        return value;
    if (copies.has(value))
        return copies.get(value);
    const convert = (inner) => cloneable(inner, copies);
    if ((0, patch_js_1.can)(value, 'toJSON'))
        return survivesCloning(value) ? value : convert(value.toJSON());
    if (node_util_1.types.isMap(value)) {
        const map = new Map();
        copies.set(value, map);
        for (const [key, inner] of value)
            map.set(convert(key), convert(inner));
        return map;
    }
    if (node_util_1.types.isSet(value)) {
        const set = new Set();
        copies.set(value, set);
        for (const inner of value)
            set.add(convert(inner));
        return set;
    }
    if (!Array.isArray(value) && Object.prototype.toString.call(value) !== '[object Object]')
        return value;
    const copy = (Array.isArray(value) ? Array(value.length) : Object.create(null));
    copies.set(value, copy);
    for (const [name, inner] of Object.entries(value))
        copy[name] = convert(inner);
    return copy;
}
/** A structured clone. An object that does not survive one, such as a Decimal of Prisma, is replaced by the result of
 * its `toJSON`. Throws if the value cannot be stored. `note` follows it, where `v8.deserialize` ignores it. */
function serializeResult(value, note) {
    const writer = new node_v8_1.DefaultSerializer();
    writer.writeHeader();
    writer.writeValue(cloneable(value, new Map()));
    if (note !== undefined)
        writer.writeValue(note);
    return writer.releaseBuffer();
}
/** Throws unless the bytes are a stored result. */
function deserializeResult(bytes) {
    const reader = new node_v8_1.DefaultDeserializer(bytes);
    reader.readHeader();
    const value = reader.readValue();
    try {
        return { value, note: reader.readValue() };
    }
    catch {
        return { value };
    }
}
