// Decides whether a statement may run on an enlisted connection.
import {inspect} from 'node:util';
import type {StatementKind} from '../../drivers/borrower.js';
import {firstValue} from '../../drivers/session.js';
import {ignore} from '../../values/patch.js';
import type {Syntax} from './lexer.js';
import type {BranchSession} from './local-transactions.js';
import {classify, defaultSyntax, whyNotSerializable} from './sql.js';

export const excerpt = (sql: string): string => JSON.stringify(sql.replace(/'.*/s, '...').slice(0, 60));

/** Undefined if the driver returns no rows. SHOW takes no snapshot. */
async function hasDefaultSyntax(session: BranchSession): Promise<boolean | undefined> {
  if (session.postgres) {
    return {on: true, off: false}[firstValue(await session.run('SHOW standard_conforming_strings'))];
  }
  const rows = inspect(await session.run("SHOW SESSION VARIABLES LIKE 'sql_mode'"));
  return rows.includes("'sql_mode'") ? !rows.includes('NO_BACKSLASH_ESCAPES') : undefined;
}

function whyRefusedIn(syntax: Syntax, sql: string, kind: StatementKind, serializable: boolean): string | undefined {
  if (kind !== 'forbidden') return serializable ? whyNotSerializable(sql, syntax) : undefined;
  return `${excerpt(sql)} is refused on an enlisted connection because it controls the transaction: send a plain ` +
    'BEGIN, COMMIT or ROLLBACK as a statement of its own';
}

/**
 * Returns the reason for refusing the text, if any. `kind` assumes the default string syntax. If the answer depends on
 * the session's syntax, which any statement can change, it returns a function that asks the server.
 */
export function screen(sql: string, kind: StatementKind, session: BranchSession):
  string | undefined | (() => Promise<string | undefined>) {
  const {postgres, serializable} = session;
  if (session.staysReadOnly && kind.startsWith('set') && /READ\s+WRITE|_read_only/i.test(sql)) {
    return `${excerpt(sql)} is refused because the transaction was begun as read-only: omit that option`;
  }
  const usual = defaultSyntax(postgres);
  const byDefault = whyRefusedIn(usual, sql, kind, serializable);
  if (!/\\['"]/.test(sql)) return byDefault;
  const other = {postgres, backslashEscapes: !usual.backslashEscapes};
  const otherwise = whyRefusedIn(other, sql, classify(sql, other), serializable);
  if (byDefault === otherwise) return byDefault;
  return async () => {
    const isDefault = await hasDefaultSyntax(session).catch(ignore);
    if (isDefault === undefined) return byDefault ?? otherwise;
    return isDefault ? byDefault : otherwise;
  };
}
