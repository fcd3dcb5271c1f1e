import type { StatementKind } from '../../drivers/borrower.js';
import type { BranchSession } from './local-transactions.js';
export declare const excerpt: (sql: string) => string;
/**
 * Returns the reason for refusing the text, if any. `kind` assumes the default string syntax. If the answer depends on
 * the session's syntax, which any statement can change, it returns a function that asks the server.
 */
export declare function screen(sql: string, kind: StatementKind, session: BranchSession): string | undefined | (() => Promise<string | undefined>);
