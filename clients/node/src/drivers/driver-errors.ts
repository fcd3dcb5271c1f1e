// Reads the errors of drivers, and looks them up in the shared table.
import {causeOf, has, isRetryable, type Condition, type Phase} from '../generated/database-errors.js';
import type {BranchCause} from '../generated/messages.js';
import type {Place} from '../transport/work-failure.js';
import {AssentError, isError, messageOf} from '../values/errors.js';

/** The database's error code in the protocol's format: SQLSTATE, or errno/SQLSTATE. Empty if the error does not come
 * from a database. */
export function codeOf(error: unknown): string {
  const {code, errno, sqlState} = (error ?? {}) as {code?: unknown; errno?: unknown; sqlState?: unknown};
  if (error instanceof AssentError) return '';
  if (typeof sqlState === 'string') return typeof errno === 'number' ? `${errno}/${sqlState}` : sqlState;
  return typeof code === 'string' && /^[0-9A-Z]{5}$/.test(code) && !LOST.has(code) ? code : '';
}

const LOST = new Set(['ECONNRESET', 'ECONNREFUSED', 'EPIPE', 'ETIMEDOUT', 'PROTOCOL_CONNECTION_LOST', 'EHOSTUNREACH',
  'ENETUNREACH', 'ENOTFOUND', 'EAI_AGAIN']);
// A driver's errors for a broken connection have no code, so they are recognized by their message.
const BROKEN = /^Connection terminated|is not queryable$|connection is in closed state$/;

/** The error and those that it wraps: Drizzle uses `cause`, TypeORM `driverError`, and Sequelize `original`. */
export function causesOf(error: unknown): unknown[] {
  const chain: unknown[] = [];
  for (let next = error; next && !chain.includes(next);) {
    chain.push(next);
    const {cause, driverError, original} = next as Record<string, unknown>;
    next = driverError ?? original ?? cause;
  }
  return chain;
}

// The promise API of older releases of mysql2 rejects with a copy of each error, including those of this package.
// The copy loses the class and the cause, and always has the property sqlMessage.
const mayBeCopy = (error: unknown): error is Error & {code?: unknown} =>
  isError(error) && 'sqlMessage' in error;

/** `error` is `original`, or mysql2's copy of it. */
export const isSameError = (error: unknown, original: unknown): boolean => error === original ||
  (mayBeCopy(error) && isError(original) && error.message === original.message &&
    error.code === (original as {code?: unknown}).code);

/** mysql2's copy of the error for a statement that followed a failure of its transaction. */
export const isCopiedRefusal = (error: unknown): boolean => mayBeCopy(error) && error.code === 'NOT_ACTIVE';

const isLost = (error: unknown): boolean => LOST.has(String((error as {code?: unknown} | undefined)?.code)) ||
  (isError(error) && !codeOf(error) && BROKEN.test(error.message));

/** Whether the error is known to come from a database or its driver, and not from the application. */
const isFromDriver = (error: unknown): boolean => codeOf(error) !== '' || isLost(error);

/** An OwnConnection may wrap the errors of its driver. */
function unwrapError(error: unknown): unknown {
  const causes = causesOf(error);
  return causes.find(isFromDriver) ?? causes.at(-1);
}

function branchCauseOf(phase: Phase, error: unknown): BranchCause {
  const inner = unwrapError(error);
  return isLost(inner) ? 'CONNECTION_LOST' : causeOf(phase, codeOf(inner), messageOf(inner));
}

export function hasCondition(condition: Condition, phase: Phase, error: unknown): boolean {
  const inner = unwrapError(error);
  return has(condition, phase, codeOf(inner), messageOf(inner));
}

/** The session is in another transaction, or in a failed one. Phase FINISH has the codes for both. */
export const isSessionBusy = (error: unknown): boolean => hasCondition('IN_TRANSACTION', 'FINISH', error);

/** MariaDB and MySQL may have rolled back more than the statement. */
export const mayEndTransaction = (error: unknown): boolean =>
  hasCondition('BRANCH_ROLLED_BACK', 'STATEMENT', error) || hasCondition('LOCK_WAIT_EXPIRED', 'STATEMENT', error);

/** The server is a standby or read-only. */
export const isNotPrimary = (error: unknown): boolean => branchCauseOf('STATEMENT', error) === 'NOT_PRIMARY';

/** For the error of a statement that this package has sent. */
export const hasTransientCause = (phase: Phase, error: unknown): boolean => isRetryable(branchCauseOf(phase, error));

/** For an error of any origin: whether a new transaction may succeed. */
export const isTransientError = (phase: Phase, error: unknown): boolean =>
  isFromDriver(error) && hasTransientCause(phase, error);

export const isTransientConnectError = (error: unknown): boolean => isTransientError('CONNECT', error);

/** The driver has stopped waiting, but the statement may still be running. */
export const isDriverTimeout = (error: unknown): boolean => /^Query (read|inactivity) timeout$/.test(messageOf(error));

export function driverFailure(what: string, cause: unknown, place: Place, phase: Phase = 'STATEMENT'): AssentError {
  const branchCause = branchCauseOf(phase, cause);
  const message = `${place.resource}: ${what} failed on your connection: ${messageOf(cause)}`;
  return new AssentError('STATEMENT_FAILED', message,
    {...place, branchCause, databaseCode: codeOf(unwrapError(cause)), retryable: isRetryable(branchCause), cause});
}
