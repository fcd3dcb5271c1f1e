// Converts result rows to JavaScript values, according to the type of each column.
import type {Column as ColumnMessage, ResultSet, Row as RowMessage, StatementResult, Value}
  from '../generated/messages.js';
import {readDate, type DateForm} from './dates.js';
import {readArray} from './pg-array.js';

export interface Column {
  readonly name: string;
  /** The database's type name: int8, BIGINT UNSIGNED, ... */
  readonly type: string;
}

// Callers can declare their column types: `execute<{balance: bigint}>(...)`.
// eslint-disable-next-line @typescript-eslint/no-explicit-any
export type AnyRow = Record<string, any>;

/** The result of one statement. */
export interface Result<Row = AnyRow> {
  readonly rows: Row[];
  /** How many rows were changed. */
  readonly rowsAffected: number;
  readonly columns: readonly Column[];
  /** The result sets of a CALL after the first, if there are any. Its OUT values form the last result set. */
  readonly moreResults?: readonly Result[];
}

export interface RowStream<Row = AnyRow> extends AsyncGenerator<Row, void, void> {
  /** As in Result, once all rows have been read. */
  readonly moreResults?: readonly Result[];
}

type Read = (value: Value) => unknown;
type ReadText = (text: string) => unknown;

// By PostgreSQL's type OIDs, which never change. Results do not name array types.
const ARRAYS: Readonly<Record<string, string>> = {
  'oid 1000': 'bool', 'oid 1001': 'bytea', 'oid 1005': 'int4', 'oid 1007': 'int4', 'oid 1016': 'int8',
  'oid 1009': 'text', 'oid 1014': 'text', 'oid 1015': 'text', 'oid 1021': 'float8', 'oid 1022': 'float8',
  'oid 1115': 'timestamp', 'oid 1182': 'date', 'oid 1185': 'timestamptz', 'oid 1231': 'numeric',
  'oid 2951': 'uuid', 'oid 199': 'json', 'oid 3807': 'jsonb',
};

// The parser for a value that arrives as text, or is an array element.
function textReader(type: string, dates: DateForm): ReadText | undefined {
  switch (type) {
    case 'date': case 'timestamp': case 'timestamptz': case 'DATE': case 'DATETIME': case 'TIMESTAMP':
      return (text) => readDate(text, dates);
    case 'json': case 'jsonb': case 'JSON':
      return (text): unknown => JSON.parse(text);
    default:
      return type.startsWith('BIGINT') ? BigInt : undefined;
  }
}

const ELEMENTS: Readonly<Record<string, ReadText>> = {
  bool: (text) => text === 't',
  bytea: (text) => Buffer.from(text.slice(2), 'hex'),
  int4: Number, float8: Number, int8: BigInt,
};

function reader(type: string, dates: DateForm): Read {
  const element = ARRAYS[type];
  const readElement = element && (ELEMENTS[element] ?? textReader(element, dates) ?? String);
  const readText = readElement ? (text: string): unknown => readArray(text, readElement) :
    textReader(type, dates);
  // A number cannot hold 64 bits. These types are always bigint, so that the type does not depend on the value.
  const large = type === 'int8' || type.startsWith('BIGINT');
  return (value) => {
    if (value.integer !== undefined) return large ? BigInt(value.integer) : value.integer;
    if (value.text !== undefined) return readText ? readText(value.text) : value.text;
    return value.real ?? value.boolean ?? value.blob ?? null;
  };
}

/** Returns a function that converts a row with these columns to an object. */
export function rowReader(columns: readonly ColumnMessage[], dates: DateForm): (row: RowMessage) => AnyRow {
  const readers = columns.map(({name, type}) => [name, reader(type, dates)] as const);
  // fromEntries treats a column named __proto__ as an ordinary property.
  return ({values}) => Object.fromEntries(
    readers.map(([name, read], index) => [name, read(values[index] ?? NULL)]));
}

const NULL: Value = {decimal: false};

export function readMoreResults(sets: readonly ResultSet[] | undefined, dates: DateForm): Pick<Result, 'moreResults'> {
  if (!sets?.length) return {};
  return {moreResults: sets.map((set) => readResult({...set, rowsAffected: 0, moreResults: []}, dates))};
}

export function readResult<Row>(result: StatementResult, dates: DateForm): Result<Row> {
  return {
    rows: result.rows.map(rowReader(result.columns, dates)) as Row[],
    rowsAffected: Number(result.rowsAffected),
    columns: result.columns,
    ...readMoreResults(result.moreResults, dates),
  };
}
