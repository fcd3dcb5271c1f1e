// The outcome of a transaction, as the coordinators report it.
import {isRetryable} from '../generated/database-errors.js';
import type {Abort as AbortMessage, AbortCause, BranchCause, CommitReply, Outcome as OutcomeName,
  PendingBranch as PendingMessage, RollbackReply, Transaction} from '../generated/messages.js';

/** COMMITTED and ABORTED are final. EXPIRED: the outcome is no longer retained; inspect the databases. */
export type OutcomeWord = 'COMMITTED' | 'ABORTED' | 'UNKNOWN' | 'EXPIRED';

/** A branch of a committed transaction that its database has not committed yet. */
export interface PendingBranch {
  readonly resource: string;
  readonly gid: string;
  /** A human-readable reason for the delay. */
  readonly reason: string;
}

/** Why a transaction was aborted. */
export interface Abort {
  readonly reason: AbortCause;
  /** The resource that caused the abort, if any. */
  readonly resource: string;
  readonly branchCause: BranchCause;
  /** SQLSTATE, or errno/SQLSTATE; may be empty. */
  readonly databaseCode: string;
  readonly message: string;
}

export interface Outcome {
  readonly outcome: OutcomeWord;
  /** With COMMITTED: every database is known to have committed. */
  readonly applied: boolean;
  /** With COMMITTED and not applied: the remaining branches, which commit automatically. */
  readonly pending: readonly PendingBranch[];
  /** A database or an operator ended a branch independently; see `assentctl show`. */
  readonly heuristic: boolean;
  /** With ABORTED. */
  readonly abort?: Abort | undefined;
  /** With UNKNOWN: a human-readable reason. */
  readonly why?: string | undefined;
}

export const UNKNOWN: Outcome = {outcome: 'UNKNOWN', applied: false, pending: [], heuristic: false};
export const unknownBecause = (why: string): Outcome => ({...UNKNOWN, why});

/** An unrecognized value from a newer coordinator counts as UNKNOWN. */
export const wordOf = (outcome: OutcomeName): OutcomeWord =>
  outcome === 'UNSPECIFIED' ? 'UNKNOWN' : outcome;

export const isSettled = ({outcome}: {outcome: OutcomeName}): boolean => wordOf(outcome) !== 'UNKNOWN';

export function isTransientAbort({reason, branchCause}: Pick<Abort, 'reason' | 'branchCause'>): boolean {
  switch (reason) {
    case 'DEADLINE_PASSED':
    case 'PREPARE_TIMEOUT':
    case 'AGENT_UNREACHABLE':
    case 'PRESUMED':
    case 'LOG_REFUSED':
    case 'CLIENT_GONE':
    case 'DEADLOCK':
    case 'JOIN_UNFINISHED':
      return true;
    // Also reported for a branch that a failed statement has ended.
    case 'BRANCH_LOST':
      return branchCause === 'UNSPECIFIED' || isRetryable(branchCause);
    case 'BRANCH_VOTED_NO':
      return isRetryable(branchCause);
    case 'UNSPECIFIED':
    case 'CLIENT_ROLLBACK':
    case 'KEY_CONFLICT':
    case 'SELF_DEADLOCK':
      return false;
  }
}

const readAbort = (abort: AbortMessage | undefined): Abort => ({
  reason: abort?.cause ?? 'UNSPECIFIED',
  resource: abort?.resource ?? '',
  branchCause: abort?.branchCause ?? 'UNSPECIFIED',
  databaseCode: abort?.databaseCode ?? '',
  message: abort?.message ?? '',
});

const readPending = ({resource, gid, reason}: PendingMessage): PendingBranch => ({resource, gid, reason});

/** Reads the reply to Commit, Batch, Rollback or a call of a join. */
export function readReply(reply: CommitReply | RollbackReply): Outcome {
  const outcome = wordOf(reply.outcome);
  const commit = 'applied' in reply ? reply : undefined;
  return {
    outcome,
    applied: commit?.applied ?? false,
    pending: (commit?.pending ?? []).map(readPending),
    heuristic: commit?.heuristic ?? false,
    abort: outcome === 'ABORTED' ? readAbort(reply.abort) : undefined,
  };
}

/** Reads the transaction in a reply to Get. */
export function readTransaction(transaction: Transaction): Outcome {
  const outcome = wordOf(transaction.outcome);
  const committing = outcome === 'COMMITTED' ?
    transaction.branches.filter(({state}) => state === 'COMMITTING') : [];
  return {
    outcome,
    applied: outcome === 'COMMITTED' && transaction.state === 'ENDED',
    pending: committing.map(({resource, gid, detail}) => ({resource, gid, reason: detail})),
    heuristic: transaction.state === 'HEURISTIC',
    abort: outcome === 'ABORTED' ? readAbort(transaction.abort) : undefined,
    why: outcome === 'UNKNOWN' ? 'it is not decided yet' : undefined,
  };
}
