// Splits SQL text into statements and tokens, as the server does.

export interface Syntax {
  readonly postgres: boolean;
  /** A backslash in an ordinary string escapes the next character. */
  readonly backslashEscapes: boolean;
}

export const WORD = String.raw`[\w\u0080-\uffff][\w$\u0080-\uffff]*`;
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

// PostgreSQL joins two strings that are separated by a newline.
const CONTINUATION = /[ \t\f\v]*(?:--[^\n\r]*)?[\n\r](?:[ \t-\r]|--[^\n\r]*[\n\r])*'/y;
// The END of a routine's SQL body is not a COMMIT.
const ROUTINE = /((?:^|; )CREATE (?:OR REPLACE )?(?:FUNCTION|PROCEDURE) [^;]* BEGIN ATOMIC) (?!END\b|[,)]).*?; END\b/g;

function unescapeOne(escape: string): string {
  if (/^\\[0-7]/.test(escape)) return String.fromCharCode(parseInt(escape.slice(1), 8));
  if (escape.length > 2) return String.fromCharCode(parseInt(escape.slice(2), 16));
  return {n: '\n', r: '\r', t: '\t', f: '\f'}[escape.charAt(1)] ?? escape.charAt(1);
}

/** Reads the PostgreSQL string that `opening` has begun. */
function readString(sql: string, from: number, opening: string, syntax: Syntax): {end: number; text: () => string} {
  if (opening.startsWith('$')) {
    const end = sql.indexOf(opening, from);
    return {end: end < 0 ? sql.length : end + opening.length, text: () => sql.slice(from, end)};
  }
  const backslashes = syntax.backslashEscapes || opening !== "'";
  const escapes = backslashes ? /''|\\(?:[0-7]{1,3}|x\p{Hex}{1,2}|u\p{Hex}{4}|U\p{Hex}{8}|.)/gsu : /''/g;
  let raw = '';
  for (let at = from; ; at = CONTINUATION.lastIndex) {
    const end = CONTINUATION.lastIndex = endOfQuoted(sql, at, "'", backslashes);
    raw += sql.slice(at, end - 1);
    if (!CONTINUATION.test(sql)) return {end, text: () => raw.replace(escapes, unescapeOne)};
  }
}

/**
 * Each statement as upper-case tokens separated by spaces, without comments, and with `_` for quoted text.
 * `withBlocks`: the body of a DO counts as SQL.
 */
export function normalize(sql: string, syntax: Syntax, withBlocks = false): string[] {
  const {postgres, backslashEscapes} = syntax;
  const pattern = postgres ? POSTGRES_TOKEN : MYSQL_TOKEN;
  const tokens: string[] = [];
  pattern.lastIndex = 0;
  for (let match = pattern.exec(sql); match; match = pattern.exec(sql)) {
    const token = match[0].toUpperCase();
    const at = pattern.lastIndex;
    if (token === '/*') {
      pattern.lastIndex = endOfComment(sql, at, postgres);
    } else if (postgres && (token === "'" || token === "E'" || (token.length > 1 && token.startsWith('$')))) {
      const {end, text} = readString(sql, at, match[0], syntax);
      const block = withBlocks && tokens.at(tokens.at(-2) === 'LANGUAGE' ? -3 : -1) === 'DO';
      tokens.push(block ? normalize(text(), syntax, true).join(' ; ') : '_');
      pattern.lastIndex = end;  // Last, because the recursion resets it.
    } else if (token === "'" || token === '"' || (token === '`' && !postgres)) {
      pattern.lastIndex = endOfQuoted(sql, at, token, backslashEscapes && !postgres && token !== '`');
      tokens.push('_');
    } else if (!/^(--|#|\/\*|\*\/)/.test(token)) {
      tokens.push(token);
    }
  }
  return tokens.join(' ').replace(ROUTINE, '$1').split(';').map((statement) => statement.trim()).filter(Boolean);
}
