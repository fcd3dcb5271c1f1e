import type { PendingBranch, Ticket } from '../generated/messages.js';
import type { WorkFailure } from '../transport/work-failure.js';
import type { OutcomeWord } from '../values/outcome.js';
import type { OwnBranch } from './own-branch.js';
export declare class OwnBranches {
    #private;
    get all(): readonly OwnBranch[];
    add(branch: OwnBranch): void;
    /** Moves these branches to a new set. */
    take(which: (branch: OwnBranch) => boolean | undefined): OwnBranches;
    /** The branch that the application has used, if there is exactly one. */
    get onlyUsed(): OwnBranch | undefined;
    /** The open transactions that are not registered with a coordinator. */
    get local(): OwnBranch[];
    get needPreparing(): boolean;
    get firstFailure(): WorkFailure | undefined;
    /** The votes that need no agent. */
    get tickets(): Ticket[];
    /** Notes the sessions that an agent has verified. */
    verify(pending: readonly PendingBranch[]): void;
    open(): Promise<WorkFailure | undefined>;
    /** `keyed`: the transaction has a client key, which the coordinator records only if a branch is prepared. */
    prepare(keyed: boolean): Promise<WorkFailure | undefined>;
    abandon(): Promise<void>;
    /** The gids that were committed here, to be reported; and whether others are left to their agents. */
    finish(outcome: OutcomeWord): Promise<{
        committed: string[];
        failed: boolean;
    }>;
    leave(): void;
}
