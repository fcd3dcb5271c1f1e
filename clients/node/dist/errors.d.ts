import type { AbortCause, BranchCause } from './wire/messages.js';
/** What an error means, for programs. */
export type ErrorCode = 
/** Mend the call or the options: the message names the value and the remedy. */
'INVALID_ARGUMENT'
/** Nobody answered in time, or not clearly. */
 | 'UNAVAILABLE'
/** Something is at its limit for now; the message names it. */
 | 'LIMIT'
/** The agent serves no resource of that name; the message lists those it serves. */
 | 'UNKNOWN_RESOURCE'
/** A live transaction has this client key: `gtrid` names it. */
 | 'KEY_IN_USE'
/** A join's key was used with another fingerprint. */
 | 'KEY_MISMATCH'
/** A join with this key has finished, but its result was not stored. */
 | 'ALREADY_JOINED'
/** The coordinator is too old for this call. */
 | 'UNSUPPORTED'
/** Another owner holds the named lock. */
 | 'LOCK_HELD'
/** The named lock was released, or its lease has expired. */
 | 'LOCK_LOST'
/** A database did not answer `ask`. */
 | 'INCOMPLETE'
/** A statement changed or returned another number of rows than `expect`. */
 | 'UNEXPECTED_ROW_COUNT'
/** Part of the work may have been committed outside the transaction. */
 | 'ATOMICITY_VIOLATED'
/** A database refused a statement. */
 | 'STATEMENT_FAILED'
/** The transaction takes no more work. */
 | 'NOT_ACTIVE'
/** Nothing of the transaction was kept in any database. */
 | 'ABORTED'
/** Neither committed nor aborted for sure: ask again. */
 | 'UNKNOWN_OUTCOME'
/** This package, or a server, did what it never should. */
 | 'INTERNAL';
export interface ErrorDetails {
    gtrid?: string | undefined;
    resource?: string | undefined;
    branchCause?: BranchCause | undefined;
    /** As the protocol has it: SQLSTATE, or errno/SQLSTATE. */
    databaseCode?: string | undefined;
    retryable?: boolean | undefined;
    cause?: unknown;
}
/** The base of all errors of this package. */
export declare class AssentError extends Error {
    readonly name: string;
    readonly code: ErrorCode;
    /** Names the transaction in databases, logs and assentctl. */
    readonly gtrid?: string;
    /** The database that the error comes from. */
    readonly resource?: string;
    /** Why that database refused, for programs: DEADLOCK, LOCK_TIMEOUT, STATEMENT_FAILED, ... */
    readonly branchCause?: BranchCause;
    /** The five characters of SQL's standard, such as 23505. */
    readonly sqlState?: string;
    /** MySQL and MariaDB: the server's own number, such as 1062. */
    readonly errno?: number;
    /** The whole work, begun anew as a new transaction, may well succeed. */
    readonly retryable: boolean;
    constructor(code: ErrorCode, message: string, details?: ErrorDetails);
}
/** A database refused a statement. Unless it ran with `keepOnError`, the transaction can only roll
 * back now. */
export declare class StatementError extends AssentError {
    readonly name: string;
    constructor(message: string, details: ErrorDetails);
}
/** No database keeps anything of the transaction: this never changes. */
export declare class AbortedError extends AssentError {
    readonly name: string;
    readonly reason: AbortCause;
    constructor(message: string, reason: AbortCause, details: ErrorDetails);
}
/** Commit was sent, and nobody could say what became of it. This is neither success nor failure: don't
 * do the work again, but ask with `client.outcomeOf(error.gtrid)`, from whichever process. */
export declare class UnknownOutcomeError extends AssentError {
    readonly name: string;
    readonly gtrid: string;
    constructor(message: string, gtrid: string, cause?: unknown);
}
/** A local COMMIT or ROLLBACK bypassed the guard. The transaction was not committed, but `resource` may have kept
 * data. Check that database; do not retry. */
export declare class AtomicityViolatedError extends AssentError {
    readonly name: string;
    constructor(gtrid: string, resource: string, cause?: unknown);
}
export declare const invalid: (message: string) => AssentError;
