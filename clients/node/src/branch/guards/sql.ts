// Classifies SQL text by its effect on the transaction.
import type {StatementKind} from '../../drivers/borrower.js';

const WORD = String.raw`[\w\u0080-\uffff][\w$\u0080-\uffff]*`;
const POSTGRES_TOKEN = new RegExp(
  String.raw`--[^\n\r]*|/\*|[eE]'|\$(?:[A-Za-z_\u0080-\uffff][\w\u0080-\uffff]*)?\$|${WORD}|\S`, 'g');
// The content of /*! ... */ is executed.
const MYSQL_TOKEN = new RegExp(String.raw`(?:--(?=\s|$)|#)[^\n]*|/\*M?!\d*|/\*|\*/(?!\*)|${WORD}|\S`, 'g');

function endOfQuoted(sql: string, from: number, quote: string, backslashes: boolean): number {
  for (let at = from; at < sql.length; ++at) {
    if (backslashes && sql[at] === '\\') ++at;
    else if (sql[at] === quote && sql[++at] !== quote) return at;
  }
  return sql.length;
}

function endOfComment(sql: string, from: number, nests: boolean): number {
  let at = from;
  for (let depth = 1; depth > 0 && at < sql.length;) {
    const step = sql.startsWith('*/', at) ? -1 : nests && sql.startsWith('/*', at) ? 1 : 0;
    depth += step;
    at += step === 0 ? 1 : 2;
  }
  return at;
}

/**
 * Each statement as upper-case tokens separated by spaces, without comments, and with `_` for quoted text.
 * `withBlocks`: the dollar-quoted body of a DO counts as SQL.
 */
function normalize(sql: string, postgres: boolean, withBlocks = false): string[] {
  const pattern = postgres ? POSTGRES_TOKEN : MYSQL_TOKEN;
  const tokens: string[] = [];
  pattern.lastIndex = 0;
  for (let match = pattern.exec(sql); match; match = pattern.exec(sql)) {
    const token = match[0].toUpperCase();
    const at = pattern.lastIndex;
    if (token === '/*') {
      pattern.lastIndex = endOfComment(sql, at, postgres);
    } else if (token === "'" || token === '"' || token === "E'" || (token === '`' && !postgres)) {
      pattern.lastIndex = endOfQuoted(sql, at, token.slice(-1), postgres ? token === "E'" : token !== '`');
      tokens.push('_');
    } else if (token.length > 1 && token.startsWith('$')) {
      const end = sql.indexOf(match[0], at);
      const block = withBlocks && end >= 0 && tokens.at(tokens.at(-2) === 'LANGUAGE' ? -3 : -1) === 'DO';
      tokens.push(block ? normalize(sql.slice(at, end), postgres, true).join(' ; ') : '_');
      pattern.lastIndex = end < 0 ? sql.length : end + match[0].length;  // Last, because the recursion resets it.
    } else if (!/^(--|#|\/\*|\*\/)/.test(token)) {
      tokens.push(token);
    }
  }
  // The END of a function's SQL body is no COMMIT.
  return tokens.join(' ').replace(/(\bCREATE [^;]* BEGIN ATOMIC) (?!END\b).*?; END\b/g, '$1')
    .split(';').map((statement) => statement.trim()).filter(Boolean);
}

const HARMLESS_CALL = 'SELECT|FROM|JOIN|ON|WHERE|AND|OR|NOT|IN|ANY|AS|EXISTS|COUNT|SUM|MIN|MAX|AVG|COALESCE|CAST';
const SIDE_EFFECT = new RegExp(String.raw` (?:FOR|INTO|LOCK) | (?!(?:${HARMLESS_CALL}) )${WORD} \(`);
const MODES = '( (WORK|TRANSACTION|ISOLATION|LEVEL|SERIALIZABLE|REPEATABLE|READ|(UN)?COMMITTED|ONLY|WRITE|NOT|' +
  'DEFERRABLE|WITH CONSISTENT SNAPSHOT|,))*$';
const RULES: readonly (readonly [RegExp, StatementKind])[] = [
  [new RegExp(`^(BEGIN|START TRANSACTION)${MODES}`), 'begin'],
  [/^(COMMIT|END)( WORK| TRANSACTION)?( AND NO CHAIN)?$/, 'commit'],
  [/^(ROLLBACK|ABORT)( WORK| TRANSACTION)?( AND NO CHAIN)?$/, 'rollback'],
  [/^ROLLBACK( WORK| TRANSACTION)? TO /, 'rollback-to'],
  [/^(COMMIT|END|ROLLBACK|ABORT|PREPARE TRANSACTION|XA(?! RECOVER))\b/, 'forbidden'],
  [new RegExp(`^SET TRANSACTION${MODES}`), 'set-transaction'],
  [/^SET SESSION (CHARACTERISTICS|TRANSACTION) /, 'set-default'],
  [/^SET (@ @ )?(SESSION (\. )?)?(DEFAULT_)?(TRANSACTION|TX)_ISOLATION /, 'set-default'],
  [/^SET (?!STATEMENT )/, 'setting'],
  [/^(SAVEPOINT|RELEASE) |^WITH (?!.*\b(INSERT|UPDATE|DELETE|MERGE)\b)/, 'select'],
];

function kindOf(statement: string, postgres: boolean): StatementKind {
  if (/^(\( )*(SELECT|SHOW)\b/.test(statement)) return SIDE_EFFECT.test(statement) ? 'select' : 'read';
  if (!postgres && statement.startsWith('END')) return 'write';  // Of a compound statement.
  return RULES.find(([pattern]) => pattern.test(statement))?.[1] ?? 'write';
}

export function classify(sql: string, postgres: boolean): StatementKind {
  // Bulk writes can be megabytes long, and need no tokenizing.
  if (/^\s*(INSERT|UPDATE|DELETE)\s/i.test(sql) && !sql.includes(';')) return 'write';
  const kinds = normalize(sql, postgres).map((statement) => kindOf(statement, postgres));
  if (kinds.length <= 1) return kinds[0] ?? 'read';
  if (kinds.some((kind) => ['begin', 'commit', 'rollback', 'forbidden'].includes(kind))) return 'forbidden';
  if (kinds.every((kind) => kind === 'setting')) return 'setting';
  return kinds[0] === 'rollback-to' ? 'rollback-to' : 'write';
}

const POSTGRES_UNTRACKED = [
  [/ ON CONFLICT [^;]*\bDO NOTHING\b/, 'ON CONFLICT DO NOTHING is not serializable, because it does not lock the ' +
    'existing row: use ON CONFLICT (key) DO UPDATE SET key = EXCLUDED.key WHERE false'],
  [/ LO_(GET|OPEN|EXPORT) \(/, 'reading a large object is not serializable: use a bytea column, or a snapshot'],
] as const;
const MYSQL_UNTRACKED = [
  [/ MATCH [^;]* AGAINST \(/,
    'a full-text search is not isolated: search outside this transaction, then read the rows by key'],
] as const;

/** Finds the reads that the database's SERIALIZABLE does not track, as the agents do. */
export function whyNotSerializable(sql: string, postgres: boolean): string | undefined {
  if (!/NOTHING|LO_|AGAINST/i.test(sql)) return undefined;
  const words = normalize(sql, postgres, true).join(' ; ');
  return (postgres ? POSTGRES_UNTRACKED : MYSQL_UNTRACKED).find(([pattern]) => pattern.test(words))?.[1];
}

/** Weakest first. */
export const ISOLATION_LEVELS = ['READ UNCOMMITTED', 'READ COMMITTED', 'REPEATABLE READ', 'SERIALIZABLE'];

/** The strongest isolation level that the text names, in any spelling. */
export function isolationIn(text: string): string | undefined {
  const words = text.toUpperCase().replace(/[\s_-]+/g, ' ');
  return ISOLATION_LEVELS.filter((level) => words.includes(level)).at(-1);
}

export interface Modes {
  readonly isolation?: string | undefined;
  readonly readOnly?: boolean | undefined;
}

export function modesIn(sql: string, postgres: boolean): Modes {
  const words = normalize(sql, postgres).join(' ');
  return {isolation: isolationIn(words.includes('_ISOLATION') ? sql : words), readOnly: words.includes('READ ONLY')};
}
