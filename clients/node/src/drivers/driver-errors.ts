// What errors of pg and mysql2 say.
import type {BranchCause} from '../generated/messages.js';
import type {Place} from '../transport/work-failure.js';
import {AssentError, messageOf} from '../values/errors.js';

/** The database's code, as the protocol has it: SQLSTATE, or errno/SQLSTATE. Empty: no database has said it. */
export function codeOf(error: unknown): string {
  const {code, errno, sqlState} = (error ?? {}) as {code?: unknown; errno?: unknown; sqlState?: unknown};
  if (typeof sqlState === 'string') return `${String(errno)}/${sqlState}`;
  return typeof code === 'string' && /^[0-9A-Z]{5}$/.test(code) ? code : '';
}

const LOST = new Set(['ECONNRESET', 'ECONNREFUSED', 'EPIPE', 'ETIMEDOUT', 'PROTOCOL_CONNECTION_LOST', 'EHOSTUNREACH',
  'ENETUNREACH', 'ENOTFOUND', 'EAI_AGAIN']);
// Deadlock and serialization failure, lost connections, servers that stop or start; lock time-outs.
const PASSING = /^(?:\d+\/)?(?:40|08|57P)|^(?:25P03|55P03)$|^(?:1020|1205|1412|1927|3032|3572|4031)\//;
// Matches code and message. Error 1290 names the option that prevents the statement; the text is that of checkPrimary.
const NOT_PRIMARY = /^1836\/|^1290\/.*read-only|assent: the server is not the primary/;
// Of connections that a driver has found broken, it has no code.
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
  error instanceof Error && 'sqlMessage' in error;

/** `error` is `original`, or mysql2's copy of it. */
export const isSameError = (error: unknown, original: unknown): boolean => error === original ||
  (mayBeCopy(error) && original instanceof Error && error.message === original.message &&
    error.code === (original as {code?: unknown}).code);

/** mysql2's copy of the error for a statement that followed a failure of its transaction. */
export const isCopiedRefusal = (error: unknown): boolean => mayBeCopy(error) && error.code === 'NOT_ACTIVE';

/** The server is a standby or read-only. */
export const isNotPrimary = (error: unknown): boolean =>
  causesOf(error).some((cause) => cause instanceof Error && NOT_PRIMARY.test(codeOf(cause) + cause.message));

/** The constraint violation of a serializable branch whose database has no commit order guard. */
const isGuardMissing = (error: unknown): boolean =>
  error instanceof Error && error.message.includes('assent_guard_missing');

/** The same work, begun anew, may well succeed. */
export const driverErrorPasses = (error: unknown): boolean => isGuardMissing(error) ||
  PASSING.test(codeOf(error)) || LOST.has(String((error as {code?: unknown} | undefined)?.code)) ||
  (error instanceof Error && (BROKEN.test(error.message) || NOT_PRIMARY.test(codeOf(error) + error.message)));

/** The driver has stopped waiting, but the statement may still be running. */
export const isDriverTimeout = (error: unknown): boolean => /^Query (read|inactivity) timeout$/.test(messageOf(error));

function branchCauseOf(error: unknown): BranchCause {
  const code = codeOf(error);
  if (!driverErrorPasses(error)) return 'STATEMENT_FAILED';
  if (isNotPrimary(error)) return 'NOT_PRIMARY';
  if (isGuardMissing(error)) return 'SERIALIZATION';
  if (/^40P01|^1213\//.test(code)) return 'DEADLOCK';
  if (/^55P03|^(1205|3572)\//.test(code)) return 'LOCK_TIMEOUT';
  return /^(\d+\/)?40...$|^(1020|1412)\//.test(code) ? 'SERIALIZATION' : 'CONNECTION_LOST';
}

export const driverFailure = (what: string, cause: unknown, place: Place): AssentError =>
  new AssentError('STATEMENT_FAILED', `${place.resource}: ${what} failed on your connection: ${messageOf(cause)}`, {
    ...place, branchCause: branchCauseOf(cause), databaseCode: codeOf(cause), retryable: driverErrorPasses(cause),
    cause});
