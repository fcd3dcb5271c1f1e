import type { AbortCause, BranchCause } from '../generated/messages.js';
/** A machine-readable error category. */
export type ErrorCode = 
/** The call or its options are invalid. The message names the value and the remedy. */
'INVALID_ARGUMENT'
/** The access policy does not allow the call. The message names the missing grant. */
 | 'ACCESS_DENIED'
/** No definite reply arrived before the timeout. */
 | 'UNAVAILABLE'
/** A limit was reached; the message names it. */
 | 'LIMIT'
/** The agent serves no resource of that name; the message lists those it serves. */
 | 'UNKNOWN_RESOURCE'
/** An active transaction, named by `gtrid`, has this idempotency key. */
 | 'KEY_IN_USE'
/** A join's key was used with another fingerprint. */
 | 'KEY_MISMATCH'
/** A join with this key has finished, but its result was not stored. */
 | 'ALREADY_JOINED'
/** The coordinator is too old for this call, or the version of a library is not supported. */
 | 'UNSUPPORTED'
/** Another owner holds the named lock. */
 | 'LOCK_HELD'
/** The named lock was released, or its lease has expired. */
 | 'LOCK_LOST'
/** A database did not answer `ask`. */
 | 'INCOMPLETE'
/** The number of rows that a statement changed or returned differs from `expect`. */
 | 'UNEXPECTED_ROW_COUNT'
/** Part of the work may have been committed outside the transaction. */
 | 'ATOMICITY_VIOLATED'
/** A database refused a statement. */
 | 'STATEMENT_FAILED'
/** The transaction accepts no more work. */
 | 'NOT_ACTIVE'
/** Nothing of the transaction was kept in any database. */
 | 'ABORTED'
/** The transaction may have committed or aborted: call `client.outcomeOf`. */
 | 'UNKNOWN_OUTCOME'
/** A bug in this package or in a server. */
 | 'INTERNAL';
export interface ErrorDetails {
    gtrid?: string | undefined;
    resource?: string | undefined;
    branchCause?: BranchCause | undefined;
    /** SQLSTATE, or errno/SQLSTATE. */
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
    /** Why the branch failed: DEADLOCK, LOCK_TIMEOUT, STATEMENT_FAILED, ... */
    readonly branchCause?: BranchCause;
    /** The five-character SQLSTATE, such as 23505. */
    readonly sqlState?: string;
    /** MySQL and MariaDB: the error number, such as 1062. */
    readonly errno?: number;
    /** The error is transient: a retry in a new transaction may succeed. */
    readonly retryable: boolean;
    constructor(code: ErrorCode, message: string, details?: ErrorDetails);
}
/** A database rejected a statement. Unless it ran with `keepOnError`, the transaction can only roll back. */
export declare class StatementError extends AssentError {
    readonly name: string;
    constructor(message: string, details: ErrorDetails);
}
/** No database keeps any change of the transaction. This outcome is final. */
export declare class AbortedError extends AssentError {
    readonly name: string;
    readonly reason: AbortCause;
    /** For `client.batch`: the index of the statement that failed or missed its `expect`. */
    readonly failedStatement?: number;
    constructor(message: string, reason: AbortCause, details: ErrorDetails);
}
/** Commit was sent, but no outcome arrived. The transaction may have committed, so do not repeat the work. Call
 * `client.outcomeOf(error.gtrid)`, from any process. */
export declare class UnknownOutcomeError extends AssentError {
    readonly name: string;
    /** Empty if the reply to `client.batch` was lost. */
    readonly gtrid: string;
    constructor(message: string, gtrid: string, cause?: unknown);
}
/** The databases may disagree: a local COMMIT or ROLLBACK bypassed the guard, or a prepared branch was ended outside
 * Assent. Check `resource`; do not retry. */
export declare class AtomicityViolatedError extends AssentError {
    readonly name: string;
    constructor(gtrid: string, resource: string, cause?: unknown, message?: string);
}
export declare const heuristicOutcome: (gtrid: string, resource?: string) => AtomicityViolatedError;
export declare const isAccessDenied: (error: unknown) => boolean;
export declare const invalid: (message: string) => AssentError;
/** Also true for the errors of another realm, such as those of Node.js inside Jest. */
export declare const isError: (value: unknown) => value is Error;
export declare const messageOf: (error: unknown) => string;
