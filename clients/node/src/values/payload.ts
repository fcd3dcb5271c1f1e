// Encodes the payload of a message, and refuses values that the encoding would alter.
import {inspect, types} from 'node:util';
import {AssentError, invalid, messageOf} from './errors.js';
import {can} from './patch.js';

export interface Payload {
  readonly form: 'bytes' | 'text' | 'json';
  readonly bytes: Buffer;
}

export const DEFAULT_CONTENT_TYPES: Readonly<Record<Payload['form'], string>> =
  {bytes: 'application/octet-stream', text: 'text/plain; charset=utf-8', json: 'application/json'};

/** A value in an error message. */
export const show = (value: unknown): string =>
  inspect(value, {depth: 0, maxStringLength: 70, maxArrayLength: 3, breakLength: Infinity});

export function checkUnicode(what: string, text: string): void {
  if (!/\p{Surrogate}/u.test(text)) return;
  throw invalid(`publish: ${what} ${show(text)} contains a lone surrogate, which is invalid in UTF-8: split strings ` +
    'between code points');
}

/** `value` is the result of `toJSON`, if `original` has that method. */
function survivesJson(original: unknown, value: unknown, optional: boolean): boolean {
  if (ArrayBuffer.isView(original) || (types.isDate(original) && value === null) || can(value, 'then')) return false;
  switch (typeof value) {
    case 'string': case 'boolean': return true;
    case 'number': return Number.isFinite(value);
    case 'undefined': return optional;
    // A Map, for example, would become {}.
    case 'object': return /^\[object (Object|Array|Null)]$/.test(Object.prototype.toString.call(value));
    default: return false;
  }
}

function toJson(payload: unknown): string {
  function check(this: Record<string, unknown>, name: string, value: unknown): unknown {
    const original = this[name];
    if (survivesJson(original, value, original !== payload && !Array.isArray(this))) return value;
    throw invalid(`publish: JSON cannot represent ${show(original)}${name && ` at ${show(name)}`} in the payload: ` +
      (can(value, 'then') ? 'await it' : 'convert it to a string, a finite number, an array or a plain object'));
  }
  try {
    return JSON.stringify(payload, check);
  } catch (error) {
    if (error instanceof AssentError) throw error;
    throw invalid(`publish: the payload cannot be written as JSON; pass plain data: ${messageOf(error)}`);
  }
}

/** The bytes are a copy, because the statement may run after the application has reused its buffer. */
export function encodePayload(payload: unknown): Payload {
  if (types.isAnyArrayBuffer(payload)) return encodePayload(new Uint8Array(payload));
  if (ArrayBuffer.isView(payload)) {
    return {form: 'bytes', bytes: Buffer.from(new Uint8Array(payload.buffer, payload.byteOffset, payload.byteLength))};
  }
  if (typeof payload !== 'string') return {form: 'json', bytes: Buffer.from(toJson(payload))};
  checkUnicode('the payload', payload);
  return {form: 'text', bytes: Buffer.from(payload)};
}

export function decodePayload({form, bytes}: Payload): unknown {
  if (form === 'bytes') return bytes;
  return form === 'text' ? bytes.toString() : JSON.parse(bytes.toString());
}
