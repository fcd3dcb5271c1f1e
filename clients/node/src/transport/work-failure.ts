// Maps a failed call or statement to its effect on the transaction: the caller may continue, or can only roll back.
import {status} from '@grpc/grpc-js';
import {isRetryable} from '../generated/database-errors.js';
import type {AbortCause, BranchRefusal, StatementError as StatementErrorMessage} from '../generated/messages.js';
import {AssentError, StatementError, type ErrorCode} from '../values/errors.js';
import type {Signal} from '../values/signal.js';
import type {Deadline} from '../values/time.js';
import {deniedWork, isDenied, type Failure} from './failure.js';

export interface WorkFailure {
  readonly error: AssentError;
  /** If set, the transaction can only roll back, and a commit will report this cause. */
  readonly dooms?: AbortCause;
}

/** The transaction for which an agent is called. */
export interface Caller {
  readonly gtrid: string;
  readonly deadline: Deadline;
  readonly signal: Signal;
}

/** The transaction and resource to name in the error. */
export interface Place {
  readonly gtrid: string;
  readonly resource: string;
}

/** Classifies a call that has finally failed. `unclear`: an attempt may have taken effect, so no failure is
 * harmless. */
export function readFailure(failure: Failure, unclear: boolean, retriedMs: number, place: Place): WorkFailure {
  const harmless = (code: ErrorCode): WorkFailure => {
    const retryable = code === 'UNAVAILABLE' || (code === 'LIMIT' && failure.code === status.RESOURCE_EXHAUSTED);
    return {error: new AssentError(code, failure.message, {...place, retryable})};
  };
  const doomed = (dooms: AbortCause, code: ErrorCode, why = ''): WorkFailure =>
    ({dooms, error: new AssentError(code, failure.message + why, {...place, retryable: true})});
  if (isDenied(failure)) return {dooms: 'BRANCH_VOTED_NO', error: deniedWork(failure, place)};
  if (unclear || !failure.clear) {
    return doomed('AGENT_UNREACHABLE', 'UNAVAILABLE',
      ` (no definite reply within ${retriedMs} ms; the request may or may not have been executed)`);
  }
  switch (failure.code) {
    // With these codes, the API guarantees that the request had no effect.
    case status.INVALID_ARGUMENT:
      return harmless(failure.reason === 'LIMIT' ? 'LIMIT' : 'INVALID_ARGUMENT');
    case status.RESOURCE_EXHAUSTED:
      return harmless('LIMIT');
    case status.UNAVAILABLE:
      return harmless('UNAVAILABLE');
    case status.NOT_FOUND:
      if (failure.reason === 'UNKNOWN_RESOURCE') return harmless('UNKNOWN_RESOURCE');
      return doomed('BRANCH_LOST', 'NOT_ACTIVE');
    case status.FAILED_PRECONDITION:
      // Without a reason, the resource cannot provide the protocol or the isolation.
      if (failure.reason !== 'UNSPECIFIED') return doomed('BRANCH_LOST', 'NOT_ACTIVE');
      return {...harmless('NOT_ACTIVE'), dooms: 'BRANCH_LOST'};
    case status.ABORTED:
      return doomed('BRANCH_VOTED_NO', 'UNAVAILABLE');
    default:
      return doomed('BRANCH_LOST', 'NOT_ACTIVE');
  }
}

// Removes the agent's prefix and suffix, which the error repeats: "statement of GID on bank_pg: ERROR: ... (23505)".
const plain = (message: string, code: string): string => {
  const inner = message.replace(/^statement (?:of assent:\S+?(?: on \w+)?|failed): (?:ERROR: +)?/, '');
  return code && inner.endsWith(` (${code})`) ? inner.slice(0, -code.length - 3) : inner;
};

/** Classifies a statement that a database rejected, or a branch that votes no. */
export function readRefusal(refusal: StatementErrorMessage | BranchRefusal, place: Place): WorkFailure {
  const {cause, databaseCode, message} = refusal;
  const statement = 'branchDoomed' in refusal;
  const dooms = !statement || refusal.branchDoomed;
  const said = [cause, databaseCode].filter(Boolean).join(' ');
  const error = new StatementError(
    `${place.resource}${statement ? '' : ' failed to prepare'}: ${said}: ${plain(message, databaseCode)}`,
    {...place, branchCause: cause, databaseCode, retryable: isRetryable(cause)});
  return dooms ? {error, dooms: 'BRANCH_VOTED_NO'} : {error};
}
