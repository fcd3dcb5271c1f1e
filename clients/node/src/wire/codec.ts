// The part of protobuf's wire format that proto/assent/v1 uses. With a table of fields for each
// message there is no need for a protobuf library, which would take longer to load than all the rest
// of this package.
import {types} from 'node:util';

/** The value of a 64-bit field: a number if that is exact, otherwise a bigint. */
export type Integer64 = number | bigint;

type Scalar = 'bool' | 'uint32' | 'int32' | 'uint64' | 'int64' | 'double' | 'string' | 'bytes';
// An enumeration is the list of its names, indexed by number.
type Kind = Scalar | readonly string[] | Message<unknown>;
type Presence = 'single' | 'optional' | 'repeated';
type Field = readonly [number: number, name: string, kind: Kind, presence: Presence];

/** A message to be sent. Omitted fields have their default values. */
export type Draft<T> = T extends Uint8Array ? T
  : T extends readonly (infer Item)[] ? readonly Draft<Item>[]
  : T extends object ? {[Key in keyof T]?: Draft<T[Key]> | undefined}
  : T;

export interface Method<Request, Reply> {
  readonly path: string;
  readonly name: string;
  readonly request: Message<Request>;
  readonly reply: Message<Reply>;
}

// The wire types.
const VARINT = 0, FIXED64 = 1, LENGTH = 2, FIXED32 = 5;

function wireOf(kind: Kind): number {
  if (kind === 'double') return FIXED64;
  return kind === 'string' || kind === 'bytes' || kind instanceof Message ? LENGTH : VARINT;
}

class Writer {
  #bytes = Buffer.allocUnsafe(256);
  #length = 0;

  done(): Buffer { return this.#bytes.subarray(0, this.#length); }

  varint(value: Integer64): void {
    this.#reserve(10);
    let rest = value;
    if (typeof rest === 'number' && rest < 0) rest = BigInt(rest);
    if (typeof rest === 'bigint') {
      for (rest = BigInt.asUintN(64, rest); rest > 0x7fn; rest >>= 7n) {
        this.#bytes[this.#length++] = Number(rest & 0x7fn) | 0x80;
      }
    } else {
      for (; rest > 0x7f; rest = Math.floor(rest / 128)) {
        this.#bytes[this.#length++] = (rest % 128) | 0x80;
      }
    }
    this.#bytes[this.#length++] = Number(rest);
  }

  double(value: number): void {
    this.#reserve(8);
    this.#length = this.#bytes.writeDoubleLE(value, this.#length);
  }

  block(bytes: Uint8Array): void {
    this.varint(bytes.length);
    this.#reserve(bytes.length);
    this.#bytes.set(bytes, this.#length);
    this.#length += bytes.length;
  }

  text(value: string): void {
    const length = Buffer.byteLength(value);
    this.varint(length);
    this.#reserve(length);
    this.#length += this.#bytes.write(value, this.#length);
  }

  #reserve(more: number): void {
    if (this.#length + more <= this.#bytes.length) return;
    const larger = Buffer.allocUnsafe(2 * (this.#length + more));
    larger.set(this.done());
    this.#bytes = larger;
  }
}

class Reader {
  #at = 0;
  constructor(readonly bytes: Buffer) {}

  get more(): boolean { return this.#at < this.bytes.length; }

  unsigned(): Integer64 {
    let value = 0;
    // Seven bytes hold 49 bits, which a number still holds exactly.
    for (let bytes = 0, factor = 1; bytes < 7; ++bytes, factor *= 128) {
      const byte = this.#byte();
      value += (byte & 0x7f) * factor;
      if (byte < 0x80) return value;
    }
    let large = BigInt(value);
    for (let shift = 49n; ; shift += 7n) {
      const byte = this.#byte();
      large |= BigInt(byte & 0x7f) << shift;
      if (byte < 0x80) return narrow(BigInt.asUintN(64, large));
      if (shift > 63n) throw new Error('invalid response: a varint exceeds 64 bits');
    }
  }

  signed(): Integer64 {
    const value = this.unsigned();
    return typeof value === 'number' ? value : narrow(BigInt.asIntN(64, value));
  }

  double(): number { return this.#take(8).readDoubleLE(); }
  block(): Buffer { return this.#take(Number(this.unsigned())); }

  skip(wire: number): void {
    if (wire === VARINT) this.unsigned();
    else if (wire === FIXED64) this.#take(8);
    else if (wire === LENGTH) this.block();
    else if (wire === FIXED32) this.#take(4);
    else throw new Error(`invalid response: unknown wire type ${wire}`);
  }

  #byte(): number {
    const byte = this.bytes[this.#at++];
    if (byte === undefined) throw new Error('invalid response: truncated field');
    return byte;
  }

  #take(length: number): Buffer {
    const end = this.#at + length;
    if (end > this.bytes.length) throw new Error('invalid response: truncated field');
    const taken = this.bytes.subarray(this.#at, end);
    this.#at = end;
    return taken;
  }
}

function narrow(value: bigint): Integer64 {
  const number = Number(value);
  return Number.isSafeInteger(number) ? number : value;
}

export class Message<T> {
  readonly #fields: readonly Field[];
  readonly #byNumber: ReadonlyMap<number, Field>;
  readonly #defaults: Readonly<Record<string, unknown>>;
  readonly #lists: readonly string[];

  constructor(readonly name: string, fields: readonly Field[]) {
    this.#fields = fields;
    this.#byNumber = new Map(fields.map((field) => [field[0], field]));
    this.#defaults = Object.fromEntries(
      fields.filter((field) => field[3] !== 'optional').map(([, name, kind]) => [name, defaultOf(kind)]));
    this.#lists = fields.filter((field) => field[3] === 'repeated').map(([, name]) => name);
  }

  encode(draft: Draft<T>): Buffer {
    const writer = new Writer();
    const values = draft as Record<string, unknown>;
    for (const field of this.#fields) {
      const [, name, , presence] = field;
      const value = values[name];
      if (value === undefined) continue;
      if (presence === 'repeated') {
        for (const item of value as unknown[]) write(writer, field, item);
      } else if (presence === 'optional' || !isDefault(value)) {
        write(writer, field, value);
      }
    }
    return writer.done();
  }

  /** Encodes a message whose only field is a message that is already encoded. */
  wrap(name: keyof T, inner: Buffer): Buffer {
    const [number] = this.#fields.find((field) => field[1] === name) as Field;
    const writer = new Writer();
    writer.varint(number * 8 + LENGTH);
    writer.block(inner);
    return writer.done();
  }

  decode(bytes: Buffer): T {
    const values = {...this.#defaults};
    for (const name of this.#lists) values[name] = [];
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
      if (presence === 'repeated') (values[name] as unknown[]).push(value);
      else values[name] = value;
    }
    return values as T;
  }
}

const isDefault = (value: unknown): boolean =>
  value === 0 || value === 0n || value === '' || value === false || value === 'UNSPECIFIED' ||
  (types.isUint8Array(value) && value.length === 0);

function defaultOf(kind: Kind): unknown {
  if (kind === 'bool') return false;
  if (kind === 'string') return '';
  if (kind === 'bytes') return Buffer.alloc(0);
  return typeof kind === 'string' ? 0 : (kind as readonly string[])[0];
}

function write(writer: Writer, [number, , kind]: Field, value: unknown): void {
  writer.varint(number * 8 + wireOf(kind));
  if (kind === 'double') writer.double(value as number);
  else if (kind === 'string') writer.text(value as string);
  else if (kind === 'bytes') writer.block(value as Uint8Array);
  else if (kind === 'bool') writer.varint(value === true ? 1 : 0);
  else if (kind instanceof Message) writer.block(kind.encode(value));
  else if (typeof kind === 'string') writer.varint(value as Integer64);
  else writer.varint(Math.max(kind.indexOf(value as string), 0));
}

function read(reader: Reader, kind: Kind): unknown {
  if (kind === 'double') return reader.double();
  if (kind === 'string') return reader.block().toString('utf8');
  if (kind === 'bytes') return reader.block();
  if (kind === 'bool') return reader.unsigned() !== 0;
  if (kind === 'int32' || kind === 'int64') return reader.signed();
  if (kind instanceof Message) return kind.decode(reader.block());
  const value = reader.unsigned();
  // An unknown enumeration value from a newer server is read as the default.
  return typeof kind === 'string' ? value : kind[Number(value)] ?? kind[0];
}
