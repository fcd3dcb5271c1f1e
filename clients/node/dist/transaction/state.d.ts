import { SharedState } from '../branch/shared-state.js';
import type { Outcome } from '../values/outcome.js';
import type { Obtained } from './begin-calls.js';
export declare class State extends SharedState {
    #private;
    /** Once a Rollback was sent, a later Commit must not be: work may be missing. */
    rollsBack: boolean;
    /** Commit was sent: from then on, only the coordinators can determine the outcome. */
    commitSent: boolean;
    /** The COMMIT of a one-phase commit may have reached the database. Only evidence can then show an abort. */
    localCommitSent: boolean;
    /** Its gtrid is in use, or known to the application, and must not change any more. */
    pinned: boolean;
    /** It has an agent's branch or a named lock, or another service may have joined it. */
    hasOtherWork: boolean;
    /** The coordinator's deadline is later than `deadline`, so this client enforces that one. */
    enforcesDeadline: boolean;
    /** It is not registered with a coordinator, and `gtrid` is only a label for messages. */
    local: boolean;
    /** The coordinator supports receipts. */
    checksAccounts: boolean;
    /** The outcome, once it is known. */
    final: Outcome | undefined;
    /** Binds this state to a transaction that this client has begun. */
    adopt(obtained: Obtained): void;
    /** Unset in a join. */
    get obtained(): Obtained | undefined;
    /** This client has begun it, and it has a one-phase gtrid. */
    get onePhase(): boolean;
    noteOtherWork(): void;
    mayCommit(): boolean;
}
