import type { AbortCause, BranchCause, CommitReply, Outcome as OutcomeName, RollbackReply, Transaction } from '../generated/messages.js';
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
export declare const UNKNOWN: Outcome;
export declare const unknownBecause: (why: string) => Outcome;
/** An unrecognized value from a newer coordinator counts as UNKNOWN. */
export declare const wordOf: (outcome: OutcomeName) => OutcomeWord;
export declare const isSettled: ({ outcome }: {
    outcome: OutcomeName;
}) => boolean;
export declare function isTransientAbort({ reason, branchCause }: Pick<Abort, 'reason' | 'branchCause'>): boolean;
/** Reads the reply to Commit, Batch, Rollback or a call of a join. */
export declare function readReply(reply: CommitReply | RollbackReply): Outcome;
/** Reads the transaction in a reply to Get. */
export declare function readTransaction(transaction: Transaction): Outcome;
