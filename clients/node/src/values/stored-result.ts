// The result of a join, in the form in which a repeated call receives it.
import {types} from 'node:util';
import {DefaultDeserializer, DefaultSerializer, serialize} from 'node:v8';
import {can} from './patch.js';

function survivesCloning(value: object): boolean {
  // A clone of a Sequelize model has none of its attributes, which are accessors of its class.
  if (can(value, 'getDataValue')) return false;
  try {
    serialize(value);
    return true;
  } catch {
    return false;
  }
}

function cloneable(value: unknown, copies: Map<object, unknown>): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (copies.has(value)) return copies.get(value);
  const convert = (inner: unknown): unknown => cloneable(inner, copies);
  if (can(value, 'toJSON')) return survivesCloning(value) ? value : convert((value as {toJSON(): unknown}).toJSON());
  if (types.isMap(value)) {
    const map = new Map();
    copies.set(value, map);
    for (const [key, inner] of value) map.set(convert(key), convert(inner));
    return map;
  }
  if (types.isSet(value)) {
    const set = new Set();
    copies.set(value, set);
    for (const inner of value) set.add(convert(inner));
    return set;
  }
  if (!Array.isArray(value) && Object.prototype.toString.call(value) !== '[object Object]') return value;
  const copy = (Array.isArray(value) ? Array(value.length) : Object.create(null)) as Record<string, unknown>;
  copies.set(value, copy);
  for (const [name, inner] of Object.entries(value)) copy[name] = convert(inner);
  return copy;
}

/** A structured clone. An object that does not survive one, such as a Decimal of Prisma, is replaced by the result of
 * its `toJSON`. Throws if the value cannot be stored. `note` follows it, where `v8.deserialize` ignores it. */
export function serializeResult(value: unknown, note?: unknown): Buffer {
  const writer = new DefaultSerializer();
  writer.writeHeader();
  writer.writeValue(cloneable(value, new Map()));
  if (note !== undefined) writer.writeValue(note);
  return writer.releaseBuffer();
}

/** Throws unless the bytes are a stored result. */
export function deserializeResult(bytes: Uint8Array): {value: unknown; note?: unknown} {
  const reader = new DefaultDeserializer(bytes);
  reader.readHeader();
  const value: unknown = reader.readValue();
  try {
    return {value, note: reader.readValue()};
  } catch {
    return {value};
  }
}
