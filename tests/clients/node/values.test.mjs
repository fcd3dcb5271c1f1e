// The conversion of statement parameters and result values.
import assert from 'node:assert/strict';
import {test} from 'node:test';
import {decimal} from '../../../clients/node/dist/index.mjs';
import {toValues} from '../../../clients/node/dist/values/parameters.js';
import {readResult} from '../../../clients/node/dist/values/rows.js';
import {Begin, Execute} from '../../../clients/node/dist/generated/messages.js';

process.env.TZ = 'Asia/Kolkata';  // +05:30, regardless of the host's time zone.

const one = (value, {postgres = true, dates = 'local'} = {}) => toValues([value], {postgres, dates})[0];

test('parameters keep their value', () => {
  assert.deepEqual(one(null), {});
  assert.deepEqual(one(true), {boolean: true});
  assert.deepEqual(one(-7), {integer: -7});
  assert.deepEqual(one(2n ** 63n - 1n), {integer: 2n ** 63n - 1n});
  assert.deepEqual(one(2n ** 63n), {text: '9223372036854775808', decimal: true});
  assert.deepEqual(one(0.1), {text: '0.1', decimal: true});
  assert.deepEqual(one(decimal('12.50')), {text: '12.50', decimal: true});
  assert.deepEqual(one({toFixed: () => '0.000000000000000001'}), {text: '0.000000000000000001', decimal: true});
  assert.deepEqual(one(-5.5e-7), {text: '-0.00000055', decimal: true});
  assert.deepEqual(one(1.5e21), {text: '1500000000000000000000', decimal: true});
  assert.deepEqual(one(1e-300), {real: 1e-300});
  assert.deepEqual(['5.0e-5', '1E+3', '1.25e1'].map((text) => decimal(text).digits), ['0.000050', '1000', '12.5']);
  assert.deepEqual(one(1e300), {real: 1e300});
  assert.deepEqual(one(NaN), {real: NaN});
  assert.deepEqual(one("'); DROP TABLE a; -- 💶"), {text: "'); DROP TABLE a; -- 💶"});
  assert.deepEqual(one(Buffer.from([0, 255])), {blob: Buffer.from([0, 255])});
  assert.deepEqual(one({a: [1, 'é']}), {text: '{"a":[1,"é"]}'});
  assert.deepEqual(one([1, null, 'a "b" \\', [true]]), {text: '{"1",NULL,"a \\"b\\" \\\\",{"true"}}'});
});

test('dates are written as each database reads them', () => {
  const date = new Date('2024-02-29T20:00:00.123Z');
  assert.deepEqual(one(date), {text: '2024-03-01 01:30:00.123+05:30'});
  assert.deepEqual(one(date, {postgres: false}), {text: '2024-03-01 01:30:00.123'});
  assert.deepEqual(one(date, {postgres: false, dates: 'utc'}), {text: '2024-02-29 20:00:00.123'});
});

test('parameters that a database would misinterpret are refused', () => {
  assert.throws(() => one(2 ** 53), /parameter 1 is 9007199254740992.*BigInt\('9007199254740992'\)/);
  assert.throws(() => one('half: \ud83d'), /lone surrogate/);
  assert.throws(() => one([1], {postgres: false}), /one \? for each element/);
  assert.throws(() => one(new Map()), /a Map/);
  assert.throws(() => one(new Date('nonsense')), /invalid Date/);
  assert.throws(() => one(() => 0), /a function/);
  assert.throws(() => decimal('12,50'), /decimal number, such as '12.50'/);
});

function read(type, value, dates = 'local') {
  const {rows} = readResult({columns: [{name: 'x', type}], rows: [{values: [value]}], rowsAffected: 0}, dates);
  return rows[0].x;
}

test('results are converted to JavaScript values by column type', () => {
  assert.equal(read('int4', {integer: 7}), 7);
  assert.equal(read('int8', {integer: 7}), 7n);
  assert.equal(read('BIGINT UNSIGNED', {text: '18446744073709551615'}), 18446744073709551615n);
  assert.equal(read('numeric', {text: '0.10'}), '0.10');
  assert.equal(read('text', {}), null);
  assert.deepEqual(read('bytea', {blob: Buffer.from('a')}), Buffer.from('a'));
  assert.deepEqual(read('jsonb', {text: '{"a": 1}'}), {a: 1});
  assert.deepEqual(read('oid 1016', {text: '{1,NULL}'}), [1n, null]);
  assert.deepEqual(read('oid 1009', {text: '{{"a,\\"b\\"",NULL},{"NULL",""}}'}), [['a,"b"', null], ['NULL', '']]);
  assert.deepEqual(read('oid 1007', {text: '[0:1]={7,8}'}), [7, 8]);
});

test('dates in results are Dates, and unrepresentable ones stay text', () => {
  const at = (text) => new Date(text);
  assert.deepEqual(read('timestamptz', {text: '2024-05-06 12:00:00.123456+02'}), at('2024-05-06T10:00:00.123Z'));
  assert.deepEqual(read('timestamptz', {text: '1900-01-01 00:00:00-03:30:10'}), at('1900-01-01T03:30:10Z'));
  assert.deepEqual(read('timestamp', {text: '2024-05-06 12:00:00'}), at('2024-05-06T06:30:00Z'));
  assert.deepEqual(read('DATETIME', {text: '2024-05-06 12:00:00.5'}, 'utc'), at('2024-05-06T12:00:00.5Z'));
  assert.deepEqual(read('date', {text: '2024-05-06'}), new Date(2024, 4, 6));
  assert.equal(read('timestamptz', {text: '2024-05-06 12:00:00.123456+02'}, 'text'), '2024-05-06 12:00:00.123456+02');
  for (const text of ['infinity', '0000-00-00', '0044-03-15 BC']) assert.equal(read('date', {text}), text);
});

test('a column may have any name', () => {
  const columns = [{name: '__proto__', type: 'int4'}];
  const {rows} = readResult({columns, rows: [{values: [{integer: 1}]}], rowsAffected: 0}, 'local');
  assert.deepEqual(Object.entries(rows[0]), [['__proto__', 1]]);
});

test('wire format: numbers of every size, and unknown fields of a newer server', () => {
  const integers = [
    0, 127, 128, 2 ** 31, 2 ** 49, Number.MAX_SAFE_INTEGER, -1, -(2 ** 53 - 1), 2n ** 63n - 1n, -(2n ** 63n)];
  const statements = [{sql: 'é'.repeat(300), parameters: integers.map((integer) => ({integer}))}];
  const bytes = Execute.request.encode({seq: 2n ** 64n - 1n, statements});
  const decoded = Execute.request.decode(bytes);
  assert.equal(decoded.seq, 2n ** 64n - 1n);
  assert.equal(decoded.statements[0].sql, statements[0].sql);
  assert.deepEqual(decoded.statements[0].parameters.map(({integer}) => integer), integers);
  // A number and a text in fields 99, and a protocol that has no name yet.
  const more = Buffer.from([0x98, 0x06, 1, 0x9a, 0x06, 1, 0, 0x28, 99]);
  const {gtrid, protocol} = Begin.reply.decode(Buffer.concat([Begin.reply.encode({gtrid: 'g'}), more]));
  assert.deepEqual([gtrid, protocol], ['g', 'UNSPECIFIED']);
  assert.throws(() => Begin.reply.decode(Buffer.from([0x0a, 9, 1])), /truncated field/);
});
