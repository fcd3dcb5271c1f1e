"use strict";
Object.defineProperty(exports, "__esModule", { value: true });
exports.Message = void 0;
// The part of protobuf's wire format that proto/assent/v1 uses. With a table of fields for each
// message there is no need for a protobuf library, which would take longer to load than all the rest
// of this package.
const node_util_1 = require("node:util");
// The wire types.
const VARINT = 0, FIXED64 = 1, LENGTH = 2, FIXED32 = 5;
function wireOf(kind) {
    if (kind === 'double')
        return FIXED64;
    return kind === 'string' || kind === 'bytes' || kind instanceof Message ? LENGTH : VARINT;
}
class Writer {
    #bytes = Buffer.allocUnsafe(256);
    #length = 0;
    done() { return this.#bytes.subarray(0, this.#length); }
    varint(value) {
        this.#reserve(10);
        let rest = value;
        if (typeof rest === 'number' && rest < 0)
            rest = BigInt(rest);
        if (typeof rest === 'bigint') {
            for (rest = BigInt.asUintN(64, rest); rest > 0x7fn; rest >>= 7n) {
                this.#bytes[this.#length++] = Number(rest & 0x7fn) | 0x80;
            }
        }
        else {
            for (; rest > 0x7f; rest = Math.floor(rest / 128)) {
                this.#bytes[this.#length++] = (rest % 128) | 0x80;
            }
        }
        this.#bytes[this.#length++] = Number(rest);
    }
    double(value) {
        this.#reserve(8);
        this.#length = this.#bytes.writeDoubleLE(value, this.#length);
    }
    block(bytes) {
        this.varint(bytes.length);
        this.#reserve(bytes.length);
        this.#bytes.set(bytes, this.#length);
        this.#length += bytes.length;
    }
    text(value) {
        const length = Buffer.byteLength(value);
        this.varint(length);
        this.#reserve(length);
        this.#length += this.#bytes.write(value, this.#length);
    }
    #reserve(more) {
        if (this.#length + more <= this.#bytes.length)
            return;
        const larger = Buffer.allocUnsafe(2 * (this.#length + more));
        larger.set(this.done());
        this.#bytes = larger;
    }
}
class Reader {
    bytes;
    #at = 0;
    constructor(bytes) {
        this.bytes = bytes;
    }
    get more() { return this.#at < this.bytes.length; }
    unsigned() {
        let value = 0;
        // Seven bytes hold 49 bits, which a number still holds exactly.
        for (let bytes = 0, factor = 1; bytes < 7; ++bytes, factor *= 128) {
            const byte = this.#byte();
            value += (byte & 0x7f) * factor;
            if (byte < 0x80)
                return value;
        }
        let large = BigInt(value);
        for (let shift = 49n;; shift += 7n) {
            const byte = this.#byte();
            large |= BigInt(byte & 0x7f) << shift;
            if (byte < 0x80)
                return narrow(BigInt.asUintN(64, large));
            if (shift > 63n)
                throw new Error('invalid response: a varint exceeds 64 bits');
        }
    }
    signed() {
        const value = this.unsigned();
        return typeof value === 'number' ? value : narrow(BigInt.asIntN(64, value));
    }
    double() { return this.#take(8).readDoubleLE(); }
    block() { return this.#take(Number(this.unsigned())); }
    skip(wire) {
        if (wire === VARINT)
            this.unsigned();
        else if (wire === FIXED64)
            this.#take(8);
        else if (wire === LENGTH)
            this.block();
        else if (wire === FIXED32)
            this.#take(4);
        else
            throw new Error(`invalid response: unknown wire type ${wire}`);
    }
    #byte() {
        const byte = this.bytes[this.#at++];
        if (byte === undefined)
            throw new Error('invalid response: truncated field');
        return byte;
    }
    #take(length) {
        const end = this.#at + length;
        if (end > this.bytes.length)
            throw new Error('invalid response: truncated field');
        const taken = this.bytes.subarray(this.#at, end);
        this.#at = end;
        return taken;
    }
}
function narrow(value) {
    const number = Number(value);
    return Number.isSafeInteger(number) ? number : value;
}
class Message {
    name;
    #fields;
    #byNumber;
    #defaults;
    #lists;
    constructor(name, fields) {
        this.name = name;
        this.#fields = fields;
        this.#byNumber = new Map(fields.map((field) => [field[0], field]));
        this.#defaults = Object.fromEntries(fields.filter((field) => field[3] !== 'optional').map(([, name, kind]) => [name, defaultOf(kind)]));
        this.#lists = fields.filter((field) => field[3] === 'repeated').map(([, name]) => name);
    }
    encode(draft) {
        const writer = new Writer();
        const values = draft;
        for (const field of this.#fields) {
            const [, name, , presence] = field;
            const value = values[name];
            if (value === undefined)
                continue;
            if (presence === 'repeated') {
                for (const item of value)
                    write(writer, field, item);
            }
            else if (presence === 'optional' || !isDefault(value)) {
                write(writer, field, value);
            }
        }
        return writer.done();
    }
    /** Encodes a message whose only field is a message that is already encoded. */
    wrap(name, inner) {
        const [number] = this.#fields.find((field) => field[1] === name);
        const writer = new Writer();
        writer.varint(number * 8 + LENGTH);
        writer.block(inner);
        return writer.done();
    }
    decode(bytes) {
        const values = { ...this.#defaults };
        for (const name of this.#lists)
            values[name] = [];
        const reader = new Reader(bytes);
        while (reader.more) {
            const tag = Number(reader.unsigned());
            const field = this.#byNumber.get(Math.floor(tag / 8));
            // Skip the fields of a newer server.
            if (!field || wireOf(field[2]) !== tag % 8) {
                reader.skip(tag % 8);
                continue;
            }
            const [, name, kind, presence] = field;
            const value = read(reader, kind);
            if (presence === 'repeated')
                values[name].push(value);
            else
                values[name] = value;
        }
        return values;
    }
}
exports.Message = Message;
const isDefault = (value) => value === 0 || value === 0n || value === '' || value === false || value === 'UNSPECIFIED' ||
    (node_util_1.types.isUint8Array(value) && value.length === 0);
function defaultOf(kind) {
    if (kind === 'bool')
        return false;
    if (kind === 'string')
        return '';
    if (kind === 'bytes')
        return Buffer.alloc(0);
    return typeof kind === 'string' ? 0 : kind[0];
}
function write(writer, [number, , kind], value) {
    writer.varint(number * 8 + wireOf(kind));
    if (kind === 'double')
        writer.double(value);
    else if (kind === 'string')
        writer.text(value);
    else if (kind === 'bytes')
        writer.block(value);
    else if (kind === 'bool')
        writer.varint(value === true ? 1 : 0);
    else if (kind instanceof Message)
        writer.block(kind.encode(value));
    else if (typeof kind === 'string')
        writer.varint(value);
    else
        writer.varint(Math.max(kind.indexOf(value), 0));
}
function read(reader, kind) {
    if (kind === 'double')
        return reader.double();
    if (kind === 'string')
        return reader.block().toString('utf8');
    if (kind === 'bytes')
        return reader.block();
    if (kind === 'bool')
        return reader.unsigned() !== 0;
    if (kind === 'int32' || kind === 'int64')
        return reader.signed();
    if (kind instanceof Message)
        return kind.decode(reader.block());
    const value = reader.unsigned();
    // An unknown enumeration value from a newer server is read as the default.
    return typeof kind === 'string' ? value : kind[Number(value)] ?? kind[0];
}
