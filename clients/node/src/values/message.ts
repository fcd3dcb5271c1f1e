// Builds a message from the arguments of `publish`, and rejects values that no destination would accept.
import {randomUUID} from 'node:crypto';
import {invalid} from './errors.js';
import {checkOptions, type OptionTypes} from './options.js';
import {checkUnicode, DEFAULT_CONTENT_TYPES, encodePayload, show, type Payload} from './payload.js';

export interface PublishOptions {
  /** The database whose outbox takes the message. Default: the only source of the innermost scope, or else the only
   * database of the transaction. */
  resource?: string | undefined;
  /** Messages with one key are delivered in commit order. At most 255 bytes; an integer is sent as its digits. */
  key?: string | number | bigint | undefined;
  /** Default: `application/octet-stream` for bytes, `text/plain; charset=utf-8` for a string, or `application/json`. */
  contentType?: string | undefined;
  headers?: Readonly<Record<string, string | undefined>> | undefined;
  /** The Kafka topic or RabbitMQ routing key. The destination's `routes` must allow it. */
  route?: string | undefined;
  /** Kafka: deletes the key from a compacted topic. The payload must be null. */
  tombstone?: boolean | undefined;
}

interface Envelope {
  readonly id: string;
  readonly destination: string;
  readonly key: string | null;
  readonly contentType: string | null;
  /** Without `content-type`. */
  readonly headers: Readonly<Record<string, string>>;
  readonly route: string | null;
}

/** A tombstone has no payload. */
export interface Message extends Envelope { readonly payload: Payload | null }

/** A message that the test mode has recorded. */
export interface PublishedMessage extends Envelope {
  readonly resource: string;
  /** A Buffer, a string or the parsed JSON, depending on the argument of `publish`. Null in a tombstone. */
  readonly payload: unknown;
  /** The encoded payload. */
  readonly bytes: Buffer | null;
  readonly tombstone: boolean;
}

const OPTIONS: OptionTypes<PublishOptions> =
  {resource: 'string', key: 'any', contentType: 'string', headers: 'object', route: 'string', tombstone: 'boolean'};
const FIELD_BYTES_MAX = 255;
const HEADER_BYTES_MAX = 8192;
const RESERVED_HEADER =
  /^(webhook-|assent-|(host|content-length|transfer-encoding|connection|expect|authorization)$)/i;
const CONTROL_CHARACTER = /[^ -~\u0080-\uffff]/;

function keyOf(key: unknown): string | null {
  if (key === undefined || key === null) return null;
  if (typeof key === 'bigint' || Number.isSafeInteger(key)) return keyOf((key as bigint | number).toString());
  if (typeof key !== 'string' || key.includes('\0') || Buffer.byteLength(key) > FIELD_BYTES_MAX) {
    throw invalid(`publish: the key is ${show(key)}: pass an integer, or a string of at most ${FIELD_BYTES_MAX} ` +
      'bytes without NUL');
  }
  checkUnicode('the key', key);
  return key;
}

function checkName(what: string, name: unknown): void {
  if (typeof name !== 'string' || !name || CONTROL_CHARACTER.test(name) || Buffer.byteLength(name) > FIELD_BYTES_MAX) {
    throw invalid(`publish: ${what} is ${show(name)}: pass a string of 1 to ${FIELD_BYTES_MAX} bytes without control ` +
      'characters');
  }
  checkUnicode(what, name);
}

function checkHeader(name: string, value: unknown): asserts value is string {
  if (!/^[\w.-]{1,64}$/.test(name)) {
    throw invalid(`publish: invalid header name ${show(name)}: use 1 to 64 letters, digits or any of - _ .`);
  }
  if (RESERVED_HEADER.test(name)) throw invalid(`publish: the header name ${show(name)} is reserved: use another`);
  if (typeof value !== 'string' || CONTROL_CHARACTER.test(value)) {
    throw invalid(`publish: the header ${name} is ${show(value)}: pass a string without control characters`);
  }
  checkUnicode(`the header ${name}`, value);
}

/** Moves a header `content-type` to the message's own field. */
function headersOf({headers: given, contentType}: PublishOptions, traceparent: string | undefined):
  Pick<Envelope, 'headers' | 'contentType'> {
  if (given && Object.prototype.toString.call(given) !== '[object Object]') {
    throw invalid(`publish: the headers are ${show(given)}: pass a plain object of strings`);
  }
  const entries: [string, string][] = [];
  let type = contentType ?? null;
  for (const [name, value] of Object.entries(given ?? {})) {
    if (value === undefined) continue;
    checkHeader(name, value);
    if (name.toLowerCase() !== 'content-type') entries.push([name, value]);
    else if (type === null) type = value;
    else throw invalid(`publish: the content type is both ${show(type)} and ${show(value)}: remove the header ${name}`);
  }
  if (type !== null && !/^[ -~]{1,255}$/.test(type)) {
    throw invalid(`publish: the content type is ${show(type)}: use 1 to 255 printable ASCII characters`);
  }
  if (traceparent && !entries.some(([name]) => name.toLowerCase() === 'traceparent')) {
    entries.push(['traceparent', traceparent]);
  }
  const headers = Object.fromEntries(entries);
  const bytes = Buffer.byteLength(JSON.stringify(headers));
  if (bytes > HEADER_BYTES_MAX) {
    throw invalid(`publish: the headers have ${bytes} bytes as JSON: use at most ${HEADER_BYTES_MAX}`);
  }
  return {headers, contentType: type};
}

export function toMessage(destination: string, value: unknown, options: PublishOptions,
  traceparent: string | undefined): Message {
  checkName('the destination', destination);
  checkOptions('publish', options, OPTIONS);
  const {route = null, tombstone} = options;
  const key = keyOf(options.key);
  const missing = value === undefined || value === null;
  if (tombstone && (!missing || key === null)) {
    throw invalid('publish: a tombstone needs a key and no payload: write publish(destination, null, ' +
      '{key, tombstone: true})');
  }
  if (missing && !tombstone) {
    throw invalid(`publish: the payload is ${show(value)}: pass '' for an empty message, or set the option tombstone`);
  }
  if (route !== null) checkName('the route', route);
  const payload = tombstone ? null : encodePayload(value);
  const {headers, contentType} = headersOf(options, traceparent);
  return {
    id: randomUUID(), destination, key, payload, headers, route,
    contentType: contentType ?? (payload && DEFAULT_CONTENT_TYPES[payload.form]),
  };
}
