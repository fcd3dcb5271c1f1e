// Converts statement parameters from JavaScript values to protocol values. They are sent separately from the SQL, and
// are never interpolated into it.
import {types} from 'node:util';
import type {Value} from '../generated/messages.js';
import type {Draft} from '../wire/codec.js';
import {writeDate, type DateForm} from './dates.js';
import {Decimal, withoutExponent} from './decimal.js';
import {invalid, messageOf} from './errors.js';

/** A statement parameter: null, true, 7, 12.5, 7n, 'text', bytes, a Date, a decimal (also from decimal.js, big.js or
 * bignumber.js), a plain object for a JSON column, or on PostgreSQL an array. */
export type Parameter = null | boolean | number | bigint | string | Uint8Array | Date | Decimal |
  {toFixed(): string} | readonly unknown[] | object;

/** The settings that determine the encoding of a parameter. */
export interface ParameterForm {
  readonly postgres: boolean;
  readonly dates: DateForm;
}

const INT64_MAX = 2n ** 63n - 1n;
const LONE_SURROGATE = /\p{Surrogate}/u;

/** Whether any parameter is encoded differently on PostgreSQL than on MariaDB and MySQL. */
export const needKind = (parameters: readonly unknown[]): boolean =>
  parameters.some((value) => types.isDate(value) || Array.isArray(value));

export const toValues = (parameters: readonly unknown[], form: ParameterForm): Draft<Value>[] =>
  parameters.map((value, index) => toValue(value, `parameter ${index + 1}`, form));

// Each realm, such as a test file of Jest, has its own Object.prototype.
const isPlainObject = (value: object): boolean => {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === null || Object.getPrototypeOf(prototype) === null;
};

// `name` begins the message of an error.
function toValue(value: unknown, name: string, form: ParameterForm): Draft<Value> {
  switch (typeof value) {
    case 'boolean': return {boolean: value};
    case 'bigint': return value <= INT64_MAX && value >= -INT64_MAX - 1n ? {integer: value} : exact(String(value));
    case 'number': return fromNumber(value, name);
    case 'string':
      if (LONE_SURROGATE.test(value)) {
        throw invalid(`${name} contains a lone surrogate, which is invalid in UTF-8: ` +
          'split strings between code points, or pass bytes');
      }
      return {text: value};
    case 'object': return value === null ? {} : fromObject(value, name, form);
    case 'undefined':
      throw invalid(`${name} is undefined: pass null for NULL`);
    default:
      throw invalid(`${name} is a ${typeof value}, which no database can store`);
  }
}

const exact = (digits: string): Draft<Value> => ({text: digits, decimal: true});

function fromNumber(value: number, name: string): Draft<Value> {
  if (Number.isSafeInteger(value)) return {integer: value};
  if (Number.isInteger(value) && Math.abs(value) < 2 ** 63) {
    throw invalid(`${name} is ${value}, which exceeds the safe integer range: pass a bigint, ` +
      `such as BigInt('${BigInt(value)}')`);
  }
  // Send the printed digits as an exact number. Otherwise MariaDB and MySQL would compute in floating point.
  const digits = withoutExponent(String(value));
  return /^-?[\d.]+$/.test(digits) ? exact(digits) : {real: value};
}

function fromObject(value: object, name: string, form: ParameterForm): Draft<Value> {
  if (types.isUint8Array(value)) return {blob: value as Buffer};
  if (types.isDate(value)) {
    if (Number.isNaN(value.getTime())) throw invalid(`${name} is an invalid Date`);
    return {text: writeDate(value, form.dates, form.postgres)};
  }
  if (value instanceof Decimal) return exact(value.digits);
  if ('toFixed' in value) return exact((value as {toFixed(): string}).toFixed());
  if (Array.isArray(value)) {
    if (form.postgres) return {text: toArrayText(value, name, form)};
    throw invalid(`${name} is an array, which MariaDB and MySQL do not support: write one ? for each element, ` +
      'or pass JSON.stringify(value) for a JSON column');
  }
  if (!isPlainObject(value)) {
    throw invalid(`${name} is a ${value.constructor.name}, which no database can store: pass its text, ` +
      'its bytes or a plain object');
  }
  try {
    return {text: JSON.stringify(value)};
  } catch (error) {
    throw invalid(`${name} can't be written as JSON: ${messageOf(error)}`);
  }
}

// PostgreSQL's array literal: {"a","b",NULL}.
function toArrayText(array: readonly unknown[], name: string, form: ParameterForm): string {
  const items = array.map((item, index) => {
    if (Array.isArray(item)) return toArrayText(item, name, form);
    const value = toValue(item, `${name}[${index}]`, form);
    const text = value.blob ? `\\x${Buffer.from(value.blob).toString('hex')}` :
      value.text ?? value.boolean ?? value.integer ?? value.real;
    return text === undefined ? 'NULL' : `"${String(text).replace(/["\\]/g, '\\$&')}"`;
  });
  return `{${items.join(',')}}`;
}
