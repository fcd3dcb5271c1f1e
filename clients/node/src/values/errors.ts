// The errors of this package. An application error that escapes a transaction's function is rethrown unchanged.
import type {AbortCause, BranchCause} from '../generated/messages.js';

/** A machine-readable error category. */
export type ErrorCode =
  /** The call or its options are invalid. The message names the value and the remedy. */
  | 'INVALID_ARGUMENT'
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
export class AssentError extends Error {
  override readonly name: string = 'AssentError';
  readonly code: ErrorCode;
  /** Names the transaction in databases, logs and assentctl. */
  declare readonly gtrid?: string;
  /** The database that the error comes from. */
  declare readonly resource?: string;
  /** Why the branch failed: DEADLOCK, LOCK_TIMEOUT, STATEMENT_FAILED, ... */
  declare readonly branchCause?: BranchCause;
  /** The five-character SQLSTATE, such as 23505. */
  declare readonly sqlState?: string;
  /** MySQL and MariaDB: the error number, such as 1062. */
  declare readonly errno?: number;
  /** The error is transient: a retry in a new transaction may succeed. */
  readonly retryable: boolean;

  constructor(code: ErrorCode, message: string, details: ErrorDetails = {}) {
    super(message, details.cause === undefined ? undefined : {cause: details.cause});
    this.code = code;
    this.retryable = details.retryable ?? false;
    const {gtrid, resource, branchCause, databaseCode = ''} = details;
    const [errno, state] = databaseCode.includes('/') ? databaseCode.split('/') : [undefined, databaseCode];
    // Unknown fields are omitted, so that a printed error shows only the known ones.
    if (gtrid) this.gtrid = gtrid;
    if (resource) this.resource = resource;
    if (branchCause && branchCause !== 'UNSPECIFIED') this.branchCause = branchCause;
    // Agents set a code of their own if the error does not come from a database.
    if (state && /^[0-9A-Z]{5}$/.test(state)) this.sqlState = state;
    if (errno !== undefined) this.errno = Number(errno);
  }
}

/** A database rejected a statement. Unless it ran with `keepOnError`, the transaction can only roll back. */
export class StatementError extends AssentError {
  override readonly name: string = 'StatementError';
  constructor(message: string, details: ErrorDetails) { super('STATEMENT_FAILED', message, details); }
}

/** No database keeps any change of the transaction. This outcome is final. */
export class AbortedError extends AssentError {
  override readonly name: string = 'AbortedError';
  readonly reason: AbortCause;
  /** For `client.batch`: the index of the statement that failed or missed its `expect`. */
  declare readonly failedStatement?: number;
  constructor(message: string, reason: AbortCause, details: ErrorDetails) {
    super('ABORTED', message, details);
    this.reason = reason;
  }
}

/** Commit was sent, but no outcome arrived. The transaction may have committed, so do not repeat the work. Call
 * `client.outcomeOf(error.gtrid)`, from any process. */
export class UnknownOutcomeError extends AssentError {
  override readonly name: string = 'UnknownOutcomeError';
  /** Empty if the reply to `client.batch` was lost. */
  declare readonly gtrid: string;
  constructor(message: string, gtrid: string, cause?: unknown) {
    super('UNKNOWN_OUTCOME', message, {cause});
    this.gtrid = gtrid;
  }
}

/** The databases may disagree: a local COMMIT or ROLLBACK bypassed the guard, or a prepared branch was ended outside
 * Assent. Check `resource`; do not retry. */
export class AtomicityViolatedError extends AssentError {
  override readonly name: string = 'AtomicityViolatedError';
  constructor(gtrid: string, resource: string, cause?: unknown, message?: string) {
    super('ATOMICITY_VIOLATED', message ?? `transaction ${gtrid} was not committed, but data may have been kept in ` +
      `${resource}: a local COMMIT or ROLLBACK ended its branch. Check that database before you retry`,
    {gtrid, resource, cause});
  }
}

export const heuristicOutcome = (gtrid: string, resource = ''): AtomicityViolatedError =>
  new AtomicityViolatedError(gtrid, resource, undefined, `transaction ${gtrid} may be partly committed: a prepared ` +
    `branch${resource && ` in ${resource}`} was ended outside Assent. Do not retry; see \`assentctl show ${gtrid}\``);

export const isAccessDenied = (error: unknown): boolean =>
  error instanceof AssentError && error.code === 'ACCESS_DENIED';

export const invalid = (message: string): AssentError => new AssentError('INVALID_ARGUMENT', message);

/** Also true for the errors of another realm, such as those of Node.js inside Jest. */
export const isError = (value: unknown): value is Error => value instanceof Error || Error.isError(value);

export const messageOf = (error: unknown): string => isError(error) ? error.message : String(error);
