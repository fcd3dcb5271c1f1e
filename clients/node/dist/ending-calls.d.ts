import type { Failure } from './failure.js';
import { type Fate } from './fate.js';
import type { Links } from './links.js';
import { type Outcome } from './outcome.js';
import type { OwnBranches } from './own-branches.js';
import { Deadline } from './time.js';
import { type Acknowledgement, type OnePhase, type Ticket } from './wire/messages.js';
interface CommitCall {
    readonly tickets: readonly Ticket[];
    readonly giveUp: Deadline;
    readonly acknowledgement?: Acknowledgement;
    /** Default: NEVER, if the transaction could have committed in one phase. */
    readonly localCommit?: 'WANTED' | 'SENT';
    readonly signal?: AbortSignal;
}
interface CommitAnswer {
    readonly outcome: Outcome;
    readonly onePhase?: OnePhase;
    readonly failure?: Failure;
}
export declare class EndingCalls {
    #private;
    readonly fate: Fate;
    readonly links: Links;
    readonly own: OwnBranches;
    constructor(fate: Fate, links: Links, own: OwnBranches);
    commit(call: CommitCall): Promise<CommitAnswer>;
    rollback(forMs: number): Promise<Outcome>;
}
export {};
