// What this package throws. An error of yours that leaves the function of a transaction is thrown on
// as it is.
import type {AbortCause, BranchCause} from './wire/messages.js';

/** What an error means, for programs. */
export type ErrorCode =
  /** Mend the call or the options: the message names the value and the remedy. */
  | 'INVALID_ARGUMENT'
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
export class AssentError extends Error {
  override readonly name: string = 'AssentError';
  readonly code: ErrorCode;
  /** Names the transaction in databases, logs and assentctl. */
  declare readonly gtrid?: string;
  /** The database that the error comes from. */
  declare readonly resource?: string;
  /** Why that database refused, for programs: DEADLOCK, LOCK_TIMEOUT, STATEMENT_FAILED, ... */
  declare readonly branchCause?: BranchCause;
  /** The five characters of SQL's standard, such as 23505. */
  declare readonly sqlState?: string;
  /** MySQL and MariaDB: the server's own number, such as 1062. */
  declare readonly errno?: number;
  /** The whole work, begun anew as a new transaction, may well succeed. */
  readonly retryable: boolean;

  constructor(code: ErrorCode, message: string, details: ErrorDetails = {}) {
    super(message, details.cause === undefined ? undefined : {cause: details.cause});
    this.code = code;
    this.retryable = details.retryable ?? false;
    const {gtrid, resource, branchCause, databaseCode = ''} = details;
    const [errno, state] = databaseCode.includes('/') ? databaseCode.split('/') : [undefined, databaseCode];
    // What is not known is left out, so that a printed error shows what there is.
    if (gtrid) this.gtrid = gtrid;
    if (resource) this.resource = resource;
    if (branchCause && branchCause !== 'UNSPECIFIED') this.branchCause = branchCause;
    // Agents put words of their own there, where no database has said anything.
    if (state && /^[0-9A-Z]{5}$/.test(state)) this.sqlState = state;
    if (errno !== undefined) this.errno = Number(errno);
  }
}

/** A database refused a statement. Unless it ran with `keepOnError`, the transaction can only roll
 * back now. */
export class StatementError extends AssentError {
  override readonly name: string = 'StatementError';
  constructor(message: string, details: ErrorDetails) { super('STATEMENT_FAILED', message, details); }
}

/** No database keeps anything of the transaction: this never changes. */
export class AbortedError extends AssentError {
  override readonly name: string = 'AbortedError';
  readonly reason: AbortCause;
  constructor(message: string, reason: AbortCause, details: ErrorDetails) {
    super('ABORTED', message, details);
    this.reason = reason;
  }
}

/** Commit was sent, and nobody could say what became of it. This is neither success nor failure: don't
 * do the work again, but ask with `client.outcomeOf(error.gtrid)`, from whichever process. */
export class UnknownOutcomeError extends AssentError {
  override readonly name: string = 'UnknownOutcomeError';
  declare readonly gtrid: string;
  constructor(message: string, gtrid: string, cause?: unknown) {
    super('UNKNOWN_OUTCOME', message, {gtrid, cause});
  }
}

/** A local COMMIT or ROLLBACK bypassed the guard. The transaction was not committed, but `resource` may have kept
 * data. Check that database; do not retry. */
export class AtomicityViolatedError extends AssentError {
  override readonly name: string = 'AtomicityViolatedError';
  constructor(gtrid: string, resource: string, cause?: unknown) {
    super('ATOMICITY_VIOLATED', `transaction ${gtrid} was not committed, but data may have been kept in ${resource}: ` +
      'a local COMMIT or ROLLBACK ended its branch. Check that database before you retry', {gtrid, resource, cause});
  }
}

export const invalid = (message: string): AssentError => new AssentError('INVALID_ARGUMENT', message);
